/** What a connection does over time. test/tools/plugin/like-kubectl compares its first request with that of kubectl. */
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { issue, newAuthority } from '../../hack/kubernetes/certificates.ts';
import { systemClock } from '../../src/base/clock.ts';
import { connect } from '../../src/kube/api-connection.ts';
import { createTransport } from '../../src/kube/api-transport.ts';
import type { KubeConnection } from '../../src/kube/contract.ts';
import { fromKubeconfig } from '../../src/kube/kubeconfig.ts';
import { newFolder } from '../setup/folder.ts';

let home: string;
let env: Record<string, string>;
beforeEach(() => {
  home = newFolder();
  mkdirSync(join(home, '.kube'));
  env = { HOME: home, PATH: `${home}:/usr/bin:/bin` };
});
afterEach(() => void jest.restoreAllMocks());

const write = (name: string, text: string) => writeFileSync(join(home, name), text, { mode: 0o700 });
const writeConfig = (user: object, { current = 'one', server = 'https://127.0.0.1:1' } = {}) =>
  write(
    '.kube/config',
    JSON.stringify({
      'current-context': current,
      contexts: ['one', 'two'].map((name) => ({ name, context: { cluster: 'c', user: name } })),
      clusters: [{ name: 'c', cluster: { server, 'insecure-skip-tls-verify': true } }],
      users: [
        { name: 'one', user },
        { name: 'two', user: { token: 'of-two' } },
      ],
    }),
  );
const readToken = async (connection: KubeConnection) => (await connection.credentials()).headers['authorization'];

/** Its tokens are t1, t2 and so on. */
function writeLogin(expires: string) {
  const status = `{"token":"t%s","expirationTimestamp":"${expires}"}`;
  write('login', `#!/bin/sh\necho >> "$HOME/runs"\nprintf '{"status":${status}}' $(wc -l < "$HOME/runs")\n`);
  return { exec: { apiVersion: 'client.authentication.k8s.io/v1', command: 'login', interactiveMode: 'Never' } };
}

test('in a pod, the plugin takes ~/.kube/config, and the operator its service account unless KUBECONFIG is set', async () => {
  writeConfig({ token: 'of-the-file' });
  for (const name of ['token', 'ca.crt', 'namespace']) write(name, 'of-the-pod');
  const inPod = (more = {}) => ({
    env: { ...env, KUBERNETES_SERVICE_HOST: '127.0.0.1', ...more },
    serviceAccount: home,
  });
  expect(await readToken(fromKubeconfig({ ...inPod(), orPod: true }))).toBe('Bearer of-the-file');
  expect(await readToken(await connect(inPod()))).toBe('Bearer of-the-pod');
  expect(await readToken(await connect(inPod({ KUBECONFIG: join(home, '.kube/config') })))).toBe('Bearer of-the-file');
  await expect(connect(inPod({ KUBECONFIG: join(home, 'absent') }))).rejects.toThrow('does not exist');
});

test('eight requests at once share one login, and one more when the server refuses them', async () => {
  const { certificate: cert, key } = issue(newAuthority('ca'), { commonName: 'api', hosts: ['127.0.0.1'] });
  const server = createServer({ cert, key }, ({ headers: { authorization } }, response) => {
    response.writeHead(authorization === 'Bearer t1' ? 401 : 200).end(JSON.stringify(authorization));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  writeConfig(writeLogin('2020-01-01T00:00:00Z'), {
    server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
  });
  const transport = createTransport(await connect({ env }), systemClock);
  try {
    const get = () => transport.json({ method: 'GET', path: '/', timeoutMs: 50_000, repeatable: true });
    expect(await Promise.all(Array.from({ length: 8 }, get))).toEqual(Array(8).fill('Bearer t2'));
    expect(readFileSync(join(home, 'runs'), 'utf8')).toBe('\n\n');
  } finally {
    transport.close();
    server.close();
  }
});

test('a login lasts until its token expires', async () => {
  const expires = '2100-01-01T00:00:00Z';
  writeConfig(writeLogin(expires));
  const connection = await connect({ env });
  const tokens = [];
  for (const fromEnd of [-60_000, -1, 0]) {
    jest.spyOn(Date, 'now').mockReturnValue(Date.parse(expires) + fromEnd);
    tokens.push(await readToken(connection));
  }
  expect(tokens).toEqual(['Bearer t1', 'Bearer t1', 'Bearer t2']);
});

test('after a refusal, a new token of the same context is used, but never one for another context or server', async () => {
  writeConfig({ token: 'first' });
  const connection = await connect({ env });
  writeConfig({ token: 'second' }, { current: 'two' });
  connection.forget();
  expect(await readToken(connection)).toBe('Bearer second');
  writeConfig({ token: 'third' }, { server: 'https://127.0.0.1:2' });
  connection.forget();
  expect(await readToken(connection)).toBe('Bearer second');
});

test.each([
  ['credentialPluginPolicy: DenyAll', false],
  ['credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{name: other}]', false],
  ['credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{command: HOME/login}]', true],
  ['aliases: []', true],
])('with the kuberc %j, the login program runs: %s', async (kuberc, runs) => {
  writeConfig(writeLogin('2100-01-01T00:00:00Z'));
  write('.kube/kuberc', kuberc.replace('HOME', home));
  const said = await readToken(await connect({ env })).catch((error: Error) => error.message);
  expect(said).toMatch(runs ? 'Bearer t1' : /credentialPluginPolicy in .* does not allow login/);
});

test('token-file, which only client-node understands, works too', async () => {
  write('token', 'filed');
  writeConfig({ 'token-file': join(home, 'token') });
  expect(await readToken(await connect({ env }))).toBe('Bearer filed');
});

test.each(['gcp', 'azure', 'exec', 'tokenFile'])(
  'the auth-provider %s, which kubectl does not know, is refused with the cure',
  async (name) => {
    writeConfig({ 'auth-provider': { name, config: { 'access-token': 'old' } } });
    await expect(connect({ env }).then(readToken)).rejects.toThrow(
      `auth-provider ${name} is not supported: use exec with a login program`,
    );
  },
);
