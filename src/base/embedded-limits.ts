/** The flags for which embedded members accept fewer values than etcd. */

/** etcd advises against more. Members send a request to each other in one piece, and heartbeats wait behind it. */
export const MAX_REQUEST_BYTES = 10 * 1024 ** 2;

const modes = {
  AES_128_CBC_SHA: 'AES128-SHA',
  AES_128_CBC_SHA256: 'AES128-SHA256',
  AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
  AES_256_CBC_SHA: 'AES256-SHA',
  AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
} as const;

/** Suites of TLS 1.3: always accepted, as in Go, whatever else is chosen. */
export const newestSuites = ['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256'];

/** OpenSSL's name for each cipher suite, by its name in Go. */
export const knownSuites = new Map<string, string>();
for (const [mode, name] of Object.entries(modes)) {
  knownSuites.set(`TLS_RSA_WITH_${mode}`, name);
  for (const signer of ['RSA', 'ECDSA']) knownSuites.set(`TLS_ECDHE_${signer}_WITH_${mode}`, `ECDHE-${signer}-${name}`);
}
for (const signer of ['RSA', 'ECDSA']) {
  const name = `ECDHE-${signer}-CHACHA20-POLY1305`;
  knownSuites.set(`TLS_ECDHE_${signer}_WITH_CHACHA20_POLY1305_SHA256`, name);
  knownSuites.set(`TLS_ECDHE_${signer}_WITH_CHACHA20_POLY1305`, name);
}

/** Whether a value that etcd accepts would keep an embedded member from starting. */
export function exceedsEmbedded(flag: string, value: string): boolean {
  if (flag === 'max-request-bytes') return Number(value) > MAX_REQUEST_BYTES;
  if (flag !== 'cipher-suites') return false;
  const names = value.split(',').map((name) => name.trim());
  return names.some((name) => name !== '' && !newestSuites.includes(name) && !knownSuites.has(name));
}
