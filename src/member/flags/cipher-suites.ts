/** Cipher suites by their names in Go, and so in etcd. Pure. */

import { nearest } from '../../base/did-you-mean.ts';
import { wrongFlag } from './node-error.ts';

const modes = {
  AES_128_CBC_SHA: 'AES128-SHA',
  AES_128_CBC_SHA256: 'AES128-SHA256',
  AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
  AES_256_CBC_SHA: 'AES256-SHA',
  AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
} as const;

/** Suites of TLS 1.3: always accepted, as in Go, whatever else is chosen. */
const newest = ['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256'];

const known = new Map<string, string>();
for (const [mode, name] of Object.entries(modes)) {
  known.set(`TLS_RSA_WITH_${mode}`, name);
  for (const signer of ['RSA', 'ECDSA']) known.set(`TLS_ECDHE_${signer}_WITH_${mode}`, `ECDHE-${signer}-${name}`);
}
for (const signer of ['RSA', 'ECDSA']) {
  const name = `ECDHE-${signer}-CHACHA20-POLY1305`;
  known.set(`TLS_ECDHE_${signer}_WITH_CHACHA20_POLY1305_SHA256`, name);
  known.set(`TLS_ECDHE_${signer}_WITH_CHACHA20_POLY1305`, name);
}

/** As OpenSSL wants them; undefined if none are chosen. Throws NODE_FLAG_INVALID. */
export function ciphersOf(names: readonly string[]): string | undefined {
  const chosen = names.filter((name) => !newest.includes(name));
  if (names.length === 0) return undefined;
  const found = chosen.map((name) => {
    const its = known.get(name);
    if (its !== undefined) return its;
    const near = nearest(name, known.keys());
    throw wrongFlag(
      'cipher-suites',
      `${name} is unknown here, or not safe any more${near === undefined ? '' : `: the nearest is ${near}`}`,
    );
  });
  return [...newest, ...found].join(':');
}
