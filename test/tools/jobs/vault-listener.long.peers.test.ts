/** One real Vault with a listener for each setting. Each setting works, or gets a message that names it. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { startBalancer } from '../../engines/products/balancer.ts';
import { startFront } from '../../engines/products/front.ts';
import { RealServer } from '../../engines/products/real-servers.ts';
import { run } from '../../member/members.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { folder, job, newKey, save, secret, status } from './product-jobs.ts';

const root = newAuthority('root');
const intermediate = newAuthority('intermediate', root);
const pair = issue(intermediate, { commonName: 'server', hosts: ['127.0.0.1'] });
const client = issue(root, { commonName: 'client' });
const stranger = issue(newAuthority('other'), { commonName: 'client' });
const files = secret({ chain: pair.certificate + intermediate.certificate, key: pair.key, root: root.certificate });
const tls = { tls_disable: false, tls_cert_file: join(files, 'chain'), tls_key_file: join(files, 'key') };
const verifying = { ...tls, tls_require_and_verify_client_cert: true, tls_client_ca_file: join(files, 'root') };
const redacting = { redact_addresses: true, redact_version: true, redact_cluster_name: true };

const listeners = {
  redact: redacting,
  require_request_header: { require_request_header: true },
  custom_response_headers: {
    custom_response_headers: { default: { Connection: ['close'], 'Content-Security-Policy': ['a'.repeat(20_000)] } },
  },
  'chroot_namespace, without Enterprise': { chroot_namespace: 'team' },
  max_request_size: { max_request_size: 1024 },
  max_json: {
    max_json_depth: 3,
    max_json_string_value_length: 64,
    max_json_object_entry_count: 3,
    max_json_array_element_count: 3,
  },
  http_idle_timeout: { http_idle_timeout: '200ms', http_read_header_timeout: '5s' },
  'disable_*, cors_*, telemetry and profiling': {
    disable_replication_status_endpoints: true,
    disable_request_limiter: true,
    cors_enabled: true,
    cors_allowed_origins: ['https://ui.test'],
    telemetry: { unauthenticated_metrics_access: true },
    profiling: { unauthenticated_pprof_access: true },
  },
  'proxy_protocol_behavior use_always': { proxy_protocol_behavior: 'use_always' },
  'proxy_protocol_behavior allow_authorized': {
    proxy_protocol_behavior: 'allow_authorized',
    proxy_protocol_authorized_addrs: '127.9.9.9',
  },
  'x_forwarded_for, if optional': {
    x_forwarded_for_authorized_addrs: '127.9.9.9',
    x_forwarded_for_reject_not_present: false,
  },
  tls_min_version: { ...tls, tls_min_version: 'tls13', tls_disable_client_certs: true },
  tls_cipher_suites: { ...tls, tls_max_version: 'tls12', tls_cipher_suites: 'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA' },
  verify: verifying,
  verifyOld: { ...verifying, tls_max_version: 'tls12' },
  tooOld: { ...tls, tls_min_version: 'tls10', tls_max_version: 'tls11' },
  denying: { proxy_protocol_behavior: 'deny_unauthorized', proxy_protocol_authorized_addrs: '127.9.9.9' },
  forwarded: { x_forwarded_for_authorized_addrs: '127.9.9.9', x_forwarded_for_reject_not_present: true },
  shortToken: { max_token_header_size: 10 },
  duration: { max_request_duration: '2s' },
  timeouts: { http_read_timeout: '2s', http_write_timeout: '60s' },
  writeTimeout: { http_write_timeout: '2s' },
} satisfies Record<string, object>;
type Name = keyof typeof listeners;

const urls = {} as Record<Name, string>;
const socket = join(folder, 'vault.sock');
let vault: RealServer;

const listen = async (settings: object) => ({
  address: `127.0.0.1:${await freePort()}`,
  cluster_address: `127.0.0.1:${await freePort()}`,
  tls_disable: true,
  ...settings,
});

beforeAll(async () => {
  const all: object[] = [{ unix: { address: socket } }];
  for (const [name, settings] of Object.entries(listeners)) {
    const tcp = await listen(settings);
    urls[name as Name] = `${tcp.tls_disable ? 'http' : 'https'}://${tcp.address}`;
    all.push({ tcp });
  }
  vault = await RealServer.start('Vault', { listeners: all });
  await vault.begin();
  await vault.put('item', 'secret-value');
});
afterAll(() => vault.stop());

const withClient = ({ certificate, key }: typeof client) => ({ 'tls.crt': certificate, 'tls.key': key });
const through = (url: string, more: Record<string, string> = {}) =>
  ({
    engine: 'Vault',
    endpoints: [url],
    credentialsDirs: [secret({ token: vault.token, 'ca.crt': root.certificate, ...more })],
  }) as const;
const saveAt = (url: string, more?: Record<string, string>) =>
  job({ verb: 'save', key: newKey(), ...through(url, more) });

async function expectRestore(url: string, key: string, more?: Record<string, string>): Promise<void> {
  await vault.put('item', 'wrong');
  expect(await job({ verb: 'send', key, ...through(url, more) })).toMatchObject({ key });
  await until('the data', async () => (await vault.all())['item'] === 'secret-value');
}

test.each<Name>([
  'redact',
  'require_request_header',
  'custom_response_headers',
  'chroot_namespace, without Enterprise',
  'max_request_size',
  'max_json',
  'http_idle_timeout',
  'disable_*, cors_*, telemetry and profiling',
  'proxy_protocol_behavior use_always',
  'proxy_protocol_behavior allow_authorized',
  'x_forwarded_for, if optional',
  'tls_min_version',
  'tls_cipher_suites',
  'verify',
])('%s: the status shows a leader, and a snapshot is taken and restored', async (name) => {
  const certificates = { ca: root.certificate, cert: client.certificate, key: client.key };
  expect(await status('Vault', [urls[name]], [], certificates)).toMatchObject({
    members: [{ name: expect.stringMatching(/^127.0.0.1:\d+$/), role: 'Leader', state: 'Serving' }],
  });
  const saved = await saveAt(urls[name], withClient(client));
  expect(saved).toMatchObject({ engine: 'Vault', engineVersion: '2.0.1' });
  await expectRestore(urls[name], saved.key, withClient(client));
});

test.each<[string, Name, Record<string, string>, RegExp]>([
  [
    'no client certificate',
    'verify',
    {},
    /verify their clients.* put a client certificate .* tls.crt and tls.key|tls_require_and_verify_client_cert/,
  ],
  [
    'a client certificate of another CA',
    'verify',
    withClient(stranger),
    /put a client certificate that they trust|tls_require_and_verify_client_cert/,
  ],
  ['no client certificate with TLS 1.2', 'verifyOld', {}, /verify their clients.* put a client certificate/],
  ['tls_max_version tls11', 'tooOld', {}, /allow TLS 1.2 or later \(tls_max_version/],
  ['proxy_protocol_behavior deny_unauthorized', 'denying', {}, /check the listener: proxy_protocol_behavior/],
  ['x_forwarded_for_reject_not_present', 'forwarded', {}, /refuses this client .* x_forwarded_for_authorized_addrs/],
  ['max_token_header_size', 'shortToken', {}, /token exceeds maximum allowed header size of 10 bytes/],
  [
    'a key that is none',
    'verify',
    { ...withClient(client), 'tls.key': 'junk' },
    /cannot be used: .* Check the key ca.crt/,
  ],
])('%s is explained', async (_, name, more, words) => {
  expect((await saveAt(urls[name], more)).error.message).toMatch(words);
});

test('an intermediate CA is enough in ca.crt, and an IP address may be the name of the server', async () => {
  const url = urls.tls_min_version;
  expect(await saveAt(url, { 'ca.crt': intermediate.certificate })).toMatchObject({ engine: 'Vault' });
  const certificates = { ca: intermediate.certificate, serverName: '127.0.0.1' };
  expect(await status('Vault', [url.replace('127.0.0.1', 'localhost')], [], certificates)).toHaveProperty('led');
  expect(await status('Vault', [url], [], { ca: newAuthority('intermediate', root).certificate })).toMatchObject({
    obstacle: { reason: 'CertificateNotTrusted' },
  });
});

test('a listener on a Unix socket serves the command line', async () => {
  const env = { VAULT_ADDR: `unix://${socket}`, VAULT_TOKEN: vault.token };
  expect(await run(['archive', 'save', '--engine=Vault', join(folder, 'socket.snap')], env)).toMatchObject({ code: 0 });
});

test('redact_addresses: a standby still leads to the active server, and shows it', async () => {
  const tcp = await listen(redacting);
  await using standby = await RealServer.start('Vault', { listeners: [{ tcp }] });
  await standby.follow(vault);
  expect(await saveAt(`http://${tcp.address}`)).toMatchObject({ engine: 'Vault' });
  expect(await status('Vault', [`http://${tcp.address}`])).toMatchObject({ members: [{ role: 'Leader' }] });
});

test('max_request_duration does not end a slow restore', async () => {
  using slow = await startBalancer([urls.duration], { afterBytes: 6000, ms: 3000 });
  await expectRestore(slow.url, (await save(vault)).key);
});

test('a slow restore names http_read_timeout and changes nothing, and a slow snapshot names http_write_timeout', async () => {
  using upload = await startBalancer([urls.timeouts], { afterBytes: 6000, ms: 4000 });
  const small = await save(vault);
  // More than the buffers of the system hold.
  for (let n = 0; n < 40; n++) await vault.put(`large-${n}`, randomBytes(400_000).toString('base64'));
  const large = await save(vault);
  await vault.put('item', 'newer');
  for (const { key } of [small, large])
    expect((await job({ verb: 'send', key, ...through(upload.url) })).error.message).toContain(
      'Raise http_read_timeout',
    );
  expect((await vault.ask('GET', 'shop/item')).data.value).toBe('newer');
  using download = await startBalancer([urls.writeTimeout], { afterBytes: 6000, ms: 4000 });
  expect((await saveAt(download.url)).error.message).toContain('raise http_write_timeout');
});

// Vault 2.0.1 has no namespaces, and takes an archive of any size. A proxy gives the statuses for these.
test('a namespace without snapshots, and a limit on the size of a restore, are named', async () => {
  const { key } = await save(vault);
  using front = await startFront({
    next: () => vault.url,
    instead: (incoming) =>
      incoming.url?.endsWith('/snapshot')
        ? buffer(incoming).then(() => ({ status: incoming.method === 'GET' ? 404 : 413 }))
        : undefined,
  });
  expect((await saveAt(front.url)).error.message).toContain('use a listener without chroot_namespace');
  expect((await job({ verb: 'send', key, ...through(front.url) })).error.message).toContain('Raise max_request_size');
  const env = { VAULT_ADDR: front.url, VAULT_TOKEN: vault.token, VAULT_NAMESPACE: 'team' };
  const { stderr } = await run(['archive', 'save', '--engine=Vault', join(folder, 'none.snap')], env);
  expect(stderr).toContain('Only the root namespace has snapshots: unset VAULT_NAMESPACE');
});
