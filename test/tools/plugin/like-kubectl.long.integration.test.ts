/** A kubeconfig means to the plugin what it means to kubectl: each case is run by both, against one server. */
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { createProxyAgent } from '../../../src/kube/api-proxy.ts';
import { until } from '../../setup/until.ts';
import {
  ann,
  ask,
  base64,
  bob,
  type Case,
  intermediate,
  makeConfig,
  makeJwt,
  RENEWED,
  root,
  SERVER,
  type Seen,
  type Stage,
  startStage,
  trusted,
} from './like-kubectl.ts';

let stage: Stage;
beforeAll(async () => {
  stage = await startStage();
});
afterAll(() => stage?.stop());

const at = (config: string | Record<string, unknown>, more: Case = {}): Case => ({
  ...more,
  files: { '.kube/config': config, ...more.files },
});
const withUser = (user: object, more?: Case) => at(makeConfig(user), more);
const withCluster = (cluster: object, more?: Case) => at(makeConfig(undefined, cluster), more);
const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
const inNamespace = (name: string) => ({ path: expect.stringContaining(`/namespaces/${name}/`) });
const ofAnn = { 'client-certificate-data': base64(ann.certificate), 'client-key-data': base64(ann.key) };
/** Not a loopback address, for which no proxy is used, and yet this machine. */
const remote = { ...trusted, server: 'https://0.0.0.0:<PORT>' };
const PROXY = 'http://127.0.0.1:<PROXY>';
const throughProxy = { proxy: expect.stringMatching(/^CONNECT/) };
/** The server answers each step of the handshake before the plugin goes on. */
const STALL = `const tls = require('node:tls');
const { connect } = tls;
const stall = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
tls.connect = (...given) => {
  const socket = connect(...given).on('secureConnect', stall);
  stall();
  return socket;
};`;
const onBusyMachine = { files: { 'stall.cjs': STALL }, env: { NODE_OPTIONS: '--require <HOME>/stall.cjs' } };

const V1 = 'client.authentication.k8s.io/v1';
const printCredential = (status: object, apiVersion = V1) =>
  `printf '%s' '${JSON.stringify({ apiVersion, kind: 'ExecCredential', status })}'`;
const PRINT_TOKEN = `printf '{"apiVersion":"${V1}","kind":"ExecCredential","status":{"token":"%s"}}'`;
const exec = { apiVersion: V1, command: 'login', interactiveMode: 'IfAvailable' };
const makeLogin = (script: string) => `#!/bin/sh\necho "$KUBERNETES_EXEC_INFO" >> "$HOME/runs"\n${script}\n`;
const withLogin = (script: string, fields: object = {}, more: Case = {}) =>
  withUser({ exec: { ...exec, ...fields } }, { ...more, files: { 'bin/login': makeLogin(script), ...more.files } });
const readRuns = (home: string): unknown[] =>
  readFileSync(join(home, 'runs'), 'utf8')
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
const withOidc = (token: string) => {
  const idp = { 'idp-issuer-url': SERVER, 'idp-certificate-authority-data': base64(root.certificate) };
  const config = { ...idp, 'client-id': 'k', 'id-token': token, 'refresh-token': 'first' };
  return withUser({ 'auth-provider': { name: 'oidc', config } });
};

const several = {
  ...makeConfig(),
  contexts: [...makeConfig().contexts, { name: 'two', context: { cluster: 'd', user: 'v', namespace: 'second' } }],
  clusters: [...makeConfig().clusters, { name: 'd', cluster: { ...trusted, server: `${SERVER}/d` } }],
  users: [...makeConfig().users, { name: 'v', user: { token: 'v' } }],
};
const listed = (files: Case['files'], KUBECONFIG = 'a/config:b/config'): Case => ({ files, env: { KUBECONFIG } });

// biome-ignore format: a table
const equal: [string, Case, Seen][] = [
  ['a token', withUser({ token: 't' }), { ...bearer('t'), ...inNamespace('default') }],
  ['tokenFile, beside the kubeconfig', withUser({ tokenFile: 'token' }, { files: { '.kube/token': 'filed\n' } }), bearer('filed')],
  ['tokenFile and token', withUser({ token: 't', tokenFile: 'token' }, { files: { '.kube/token': 'filed' } }), bearer('filed')],
  ['a token and a missing tokenFile', withUser({ token: 't', tokenFile: 'token' }), bearer('t')],
  ['a password', withUser({ username: 'ann', password: 'p:ä' }), { authorization: `Basic ${base64('ann:p:ä')}` }],
  ['a certificate and a token', withUser({ ...ofAnn, token: 't' }), { certificate: 'ann', ...bearer('t') }],
  ['certificates in files', at(makeConfig({ 'client-certificate': '../a.crt', 'client-key': 'a.key' }, { server: SERVER, 'certificate-authority': 'ca' }), { files: { 'a.crt': ann.certificate, '.kube/a.key': ann.key, '.kube/ca': root.certificate } }), { certificate: 'ann' }],
  ['as, with groups, UID and extra fields', withUser({ token: 't', as: 'jürgen', 'as-uid': '7', 'as-groups': ['a,b', 'c'], 'as-user-extra': { 'acme.com/Project%': ['x', 'z'] } }), { 'impersonate-group': ['a,b', 'c'], 'impersonate-extra-acme.com%2fproject%25': ['x', 'z'] }],
  ['http://, without credentials', at(makeConfig({ token: 't', as: 'ann' }, { server: 'http://127.0.0.1:<PLAIN>' })), { 'impersonate-user': ['ann'] }],
  ['a server with a path', withCluster({ ...trusted, server: `${SERVER}/k8s/clusters/c-1/` }), { path: expect.stringMatching('^/k8s/clusters/c-1/apis/') }],
  ['tls-server-name', withCluster({ ...trusted, 'tls-server-name': 'api.test' }), { serverName: 'api.test' }],
  ['an intermediate CA', withCluster({ server: SERVER, 'certificate-authority-data': base64(intermediate.certificate) }), bearer('t')],
  ["the machine's CAs", withCluster({ server: SERVER }, { files: { ca: root.certificate }, env: { SSL_CERT_FILE: '<HOME>/ca' } }), bearer('t')],
  ['YAML 1.1, null and unknown fields', at(`${stringify(makeConfig({ token: 't', exec: null, colour: 1 }, { server: SERVER, 'insecure-skip-tls-verify': 'yes' }))}preferences: {}\n`), bearer('t')],
  ['JSON', at(JSON.stringify(makeConfig(), null, '\t')), bearer('t')],
  ['UTF-16', { files: { '.kube/config': (fill) => Buffer.from(`\ufeff${fill(stringify(makeConfig()))}`, 'utf16le') } }, bearer('t')],

  ['proxy-url with a password', withCluster({ ...trusted, 'proxy-url': 'http://me:p%40ss@127.0.0.1:<PROXY>' }, { env: { NO_PROXY: '*' } }), { proxy: expect.stringContaining(`Basic ${base64('me:p@ss')}`) }],
  ['proxy-url with SOCKS', at(makeConfig(ofAnn, { ...trusted, server: 'https://localhost:<PORT>', 'proxy-url': 'socks5://127.0.0.1:<SOCKS>' })), { proxy: 'SOCKS localhost', certificate: 'ann' }],
  ['proxy-url on a busy machine', withCluster({ ...trusted, 'proxy-url': PROXY }, onBusyMachine), throughProxy],
  ['SOCKS on a busy machine', withCluster({ ...trusted, 'proxy-url': 'socks5://127.0.0.1:<SOCKS>' }, onBusyMachine), { proxy: 'SOCKS an address' }],
  ['HTTPS_PROXY', at(makeConfig(ofAnn, remote), { env: { HTTPS_PROXY: PROXY, NO_PROXY: '10.0.0.0/8,.test' } }), { ...throughProxy, certificate: 'ann' }],
  ['https_proxy without a scheme, and an intermediate CA', withCluster({ ...remote, 'certificate-authority-data': base64(intermediate.certificate) }, { env: { https_proxy: '127.0.0.1:<PROXY>' } }), throughProxy],
  ['NO_PROXY with a range', withCluster(remote, { env: { HTTPS_PROXY: PROXY, NO_PROXY: 'a.test, 0.0.0.0/8' } }), { proxy: undefined }],
  ['HTTP_PROXY, which is not for https://', withCluster(remote, { env: { HTTP_PROXY: PROXY } }), { proxy: undefined }],
  ['HTTPS_PROXY, which is not for this machine', withCluster(trusted, { env: { HTTPS_PROXY: PROXY } }), { proxy: undefined }],

  ['several files: the first entry counts, whole', listed({ 'a/config': makeConfig({ token: 'first' }), 'b/config': { ...several, 'current-context': 'two', users: [{ name: 'u', user: { token: 'second', as: 'x' } }] } }), bearer('first')],
  ['several files: missing, empty and repeated ones', listed({ empty: '', 'b/config': makeConfig() }, 'absent::empty:b/config:b/config'), bearer('t')],
  ['several files: each path belongs to its file', listed({ 'a/config': { ...makeConfig(), users: null }, 'b/config': { users: [{ name: 'u', user: { tokenFile: 'token' } }] }, 'a/token': 'wrong', 'b/token': 'right' }), bearer('right')],
  ['an empty KUBECONFIG', at(makeConfig(), { env: { KUBECONFIG: '' } }), bearer('t')],
  ['--kubeconfig before KUBECONFIG', { ...listed({ 'a/config': makeConfig(), own: makeConfig({ token: 'own' }) }), flags: '--kubeconfig own' }, bearer('own')],

  ['in a pod, ~/.kube/config', at(makeConfig(undefined, trusted, { namespace: 'shop' }), { inPod: true }), { ...bearer('t'), ...inNamespace('shop') }],
  ['in a pod, a context without a namespace', at(makeConfig(), { inPod: true }), { ...bearer('t'), ...inNamespace('runners') }],
  ['in a pod, no kubeconfig', { inPod: true }, { ...bearer('of-the-pod'), ...inNamespace('runners') }],
  ['in a pod, a missing KUBECONFIG, and POD_NAMESPACE', { inPod: true, env: { KUBECONFIG: 'absent', POD_NAMESPACE: 'named' } }, { ...bearer('of-the-pod'), ...inNamespace('named') }],
  ['in a pod, --token', { inPod: true, flags: '--token=given' }, bearer('given')],

  ['exec with arguments and variables', withLogin(`${PRINT_TOKEN} "$1-$A-$B"`, { args: ['a b'], env: [{ name: 'A', value: 'own' }] }, { env: { A: 'outer', B: 'outer' } }), bearer('a b-own-outer')],
  ['exec with a relative command', withUser({ exec: { ...exec, command: './tools/login', args: null, env: null } }, { files: { '.kube/tools/login': makeLogin(`${PRINT_TOKEN} beside`) } }), bearer('beside')],
  ['exec with a certificate', withLogin(printCredential({ clientCertificateData: bob.certificate, clientKeyData: bob.key })), { certificate: 'bob' }],
  ['exec of v1beta1', withLogin(printCredential({ token: 'b' }, `${V1}beta1`), { apiVersion: `${V1}beta1`, interactiveMode: undefined }), bearer('b')],
  ['exec with an expired token that the server takes', withLogin(printCredential({ token: 'old', expirationTimestamp: '2020-01-01T00:00:00Z' })), bearer('old')],
  ['exec that asks on a terminal', withLogin(`echo Code: >&2; read code; ${PRINT_TOKEN} "$code"`, {}, { typed: '123456\n' }), bearer('123456')],
  ['exec, and --token in its place', withLogin('exit 1', {}, { flags: '--token given' }), bearer('given')],
  ['exec, and a certificate in its place', withUser({ ...ofAnn, exec: { ...exec, command: 'false' } }), { certificate: 'ann' }],
  ['auth-provider oidc', withOidc(makeJwt(4_000_000_000)), bearer(makeJwt(4_000_000_000))],
  ['auth-provider oidc with an expired token', withOidc(makeJwt(1)), bearer(RENEWED)],

  ['--context', at(several, { flags: '--context two' }), { ...bearer('v'), ...inNamespace('second') }],
  ['--cluster and -n', at(several, { flags: '--cluster d -n third' }), { ...bearer('t'), path: expect.stringMatching('^/d/.*/third/') }],
  ['--user', at(several, { flags: '--user v' }), bearer('v')],
  ['--as and --as-uid', withUser({ token: 't', as: 'x', 'as-groups': ['kept'] }, { flags: '--as ann --as-uid=1' }), { 'impersonate-user': ['ann'], 'impersonate-group': ['kept'] }],
  ['--server', withCluster({ ...trusted, 'tls-server-name': 'other.test' }, { flags: `-s ${SERVER}/s` }), { path: expect.stringMatching('^/s/') }],
  ['--insecure-skip-tls-verify', withCluster({ server: SERVER, 'certificate-authority-data': base64(ann.certificate) }, { flags: '--insecure-skip-tls-verify' }), bearer('t')],
  ['--as-group, repeated', withUser({ token: 't', as: 'x', 'as-groups': ['old'] }, { flags: '--as-group a,b --as-group=c' }), { 'impersonate-group': ['a,b', 'c'] }],
  ['--insecure-skip-tls-verify=true', withCluster({ server: SERVER }, { flags: '--insecure-skip-tls-verify=true' }), bearer('t')],
  ['flags without a kubeconfig', { files: { ca: root.certificate, crt: bob.certificate, key: bob.key }, flags: `--server=${SERVER} --certificate-authority=ca --client-certificate=crt --client-key=key --tls-server-name=api.test --request-timeout=1m` }, { certificate: 'bob', serverName: 'api.test' }],
];

test.each(equal)('%s: the requests are equal', async (_, given, expected) => {
  const theirs = await ask(stage, 'kubectl', given).ended;
  expect(theirs).toMatchObject({ code: 0, request: expected });
  const ours = await ask(stage, 'plugin', given).ended;
  expect(ours.code === 0 || ours.said).toBe(true);
  expect(ours.request).toEqual(theirs.request);
});

test('a connection through SOCKS has no limit for silence, which would cut a quiet watch', async () => {
  const server = new URL(`https://127.0.0.1:${stage.places.PORT}`);
  const agent = await createProxyAgent(server, new URL(`socks5://127.0.0.1:${stage.places.SOCKS}`), {
    ca: root.certificate,
  });
  const request = get(server, { agent });
  const [[tunnel], [response]] = await Promise.all([once(request, 'proxy'), once(request, 'response')]);
  expect([response.statusCode, tunnel.socket.timeout || 0, response.socket.timeout || 0]).toEqual([200, 0, 0]);
  request.destroy();
});

// biome-ignore format: a table
const refused: [string, Case, string][] = [
  ['no kubeconfig', {}, '.kube/config cannot be read: it does not exist'],
  ['a missing --kubeconfig, in a pod', { inPod: true, flags: '--kubeconfig=absent' }, 'absent cannot be read'],
  ['an unknown context, in a pod', at({ ...makeConfig(), 'current-context': 'gone' }, { inPod: true }), 'has no context gone'],
  ['an unknown --user', at(makeConfig(), { flags: '--user=x' }), 'has no user x'],
  ['an unknown --cluster', at(makeConfig(), { flags: '--cluster=demo' }), 'has no cluster demo'],
  ['a context whose user is missing', at({ ...makeConfig(), users: [] }), 'has no user u'],
  ['a name twice', at({ ...makeConfig(), users: [...makeConfig().users, ...makeConfig().users] }), 'the name u twice'],
  ['broken YAML', at('users: [{token: hunter2'), 'is not YAML: line 1'],
  ['a field of another type', withUser({ token: 't', as: 'a', 'as-groups': 'admins' }), 'users.0.user.as-groups must be array'],
  ['groups without a user', withUser({ token: 't', 'as-groups': ['a'] }), 'add --as'],
  ['a missing tokenFile', withUser({ tokenFile: 'absent' }), '.kube/absent cannot be read (ENOENT)'],
  ['an empty tokenFile', withUser({ tokenFile: 'token' }, { files: { '.kube/token': '\n' } }), 'token is empty'],
  ['a token with a line break', withUser({ token: 'hunter2\nmore' }), 'the token has a line break'],
  ['a token and a password', withUser({ token: 't', username: 'ann' }), 'both token and username'],
  ['a certificate without its key', withUser({ 'client-certificate-data': base64(ann.certificate) }), 'no client-key'],
  ['a certificate with another key', withUser({ ...ofAnn, 'client-key-data': base64(bob.key) }), 'certificate and key cannot be used'],
  ['a CA that is not in base64', withCluster({ server: SERVER, 'certificate-authority-data': root.certificate }), 'certificate-authority-data is not PEM in base64'],
  ['a CA, and no check', withCluster({ ...trusted, 'insecure-skip-tls-verify': true }), 'and insecure-skip-tls-verify'],
  ['an unknown CA', withCluster({ server: SERVER }), 'certificate'],
  ['a wrong tls-server-name, through a proxy', withCluster({ ...trusted, 'tls-server-name': 'other.test', 'proxy-url': PROXY }), 'other.test'],
  ['an unknown kind of proxy', withCluster({ ...trusted, 'proxy-url': 'ftp://me:hunter2@127.0.0.1:<PROXY>' }), 'proxy-url'],
  ['an unknown auth-provider', withUser({ 'auth-provider': { name: 'openstack' } }), 'auth-provider openstack is not supported'],
  ['exec that is not installed', withUser({ exec: { ...exec, command: 'absent', installHint: 'Ask Ann.' } }), 'absent is not installed. Ask Ann.'],
  ['exec that fails', withLogin('echo Session expired >&2; exit 3'), 'Session expired\nraftsman: the user of the kubeconfig cannot be authenticated: login has failed with exit status 3'],
  ['exec that asks without a terminal', withLogin('echo Code: >&2; read code'), 'Code:'],
  ['exec that needs a terminal', withLogin(`${PRINT_TOKEN} t`, { interactiveMode: 'Always' }), 'needs a terminal'],
  ['exec that prints a bare token', withLogin('echo hunter2'), 'no ExecCredential'],
  ['exec that prints no token', withLogin(printCredential({})), 'neither a token nor a certificate'],
  ['exec of another version', withLogin(printCredential({ token: 't' }, `${V1}beta1`)), 'but exec.apiVersion is'],
  ['exec with an expired token that the server refuses', withLogin(printCredential({ token: 'refused', expirationTimestamp: '2020-01-01T00:00:00Z' })), 'log in again'],
  ['--request-timeout and a silent server', withUser({ token: 'slow' }, { flags: '--request-timeout=0.2s' }), 'no answer within 200 ms'],
  ['--request-timeout that is no time', at(makeConfig(), { flags: '--request-timeout=soon' }), '--request-timeout is "soon"'],
];

test.each(refused)('%s: both fail, and the plugin names the cause', async (_, given, words) => {
  expect(await ask(stage, 'kubectl', given).ended).toMatchObject({ code: 1, request: undefined });
  const { code, request, said } = await ask(stage, 'plugin', given).ended;
  expect({ failed: code > 0, request, said }).toEqual({ failed: true, said: expect.stringContaining(words) });
  expect(said).not.toMatch(/hunter2|\n +at /);
});

test.each(['--username=ann', '--password=p', '--cache-dir=x', '--match-server-version', '--kuberc=x'])(
  'the plugin refuses %s by name',
  async (flags) => {
    const said = expect.stringContaining(flags.split('=')[0]!);
    expect(await ask(stage, 'plugin', at(makeConfig(), { flags })).ended).toMatchObject({ code: 2, said });
  },
);

describe('a login program', () => {
  const extensions = [{ name: 'client.authentication.k8s.io/exec', extension: { audience: 'a', since: '2020-01-01' } }];
  const files = { 'bin/login': makeLogin(`${PRINT_TOKEN} t`), '.kube/ca': root.certificate };
  const cluster = { server: SERVER, 'certificate-authority': 'ca', 'tls-server-name': 'api.test', extensions };

  test.each<[string, Case]>([
    ['in a script', withLogin(`${PRINT_TOKEN} t`)],
    ['on a terminal', withLogin(`${PRINT_TOKEN} t`, {}, { typed: '' })],
    ['that never asks', withLogin(`${PRINT_TOKEN} t`, { interactiveMode: 'Never' }, { typed: '' })],
    ['with provideClusterInfo', at(makeConfig({ exec: { ...exec, provideClusterInfo: true } }, cluster), { files })],
  ])('%s runs once, with the KUBERNETES_EXEC_INFO of kubectl', async (_, given) => {
    const [first] = readRuns((await ask(stage, 'kubectl', given).ended).home);
    expect(readRuns((await ask(stage, 'plugin', given).ended).home)).toEqual([first]);
  });

  const hanging = (more?: Case) => withLogin('echo $$ > "$HOME/pid"; exec sleep 600', {}, more);
  const hasEnded = (home: string) => {
    const stat = `/proc/${readFileSync(join(home, 'pid'), 'utf8').trim()}/stat`;
    return until('the login program to end', () => !existsSync(stat) || / Z /.test(readFileSync(stat, 'utf8')));
  };

  test('that hangs ends with the command', async () => {
    const { child, home, ended } = ask(stage, 'plugin', hanging());
    await until('the login program', () => existsSync(join(home, 'pid')) && readFileSync(join(home, 'pid'), 'utf8'));
    child.kill('SIGTERM');
    expect(await ended).toMatchObject({ code: 130 });
    await hasEnded(home);
  });

  test('that hangs in a script ends after --request-timeout', async () => {
    const { code, said } = await ask(stage, 'plugin', hanging({ flags: '--request-timeout=1' })).ended;
    expect([code, said]).toEqual([1, expect.stringContaining('login has not ended within 1 s')]);
  });

  test('that hangs does not hold up the Tab key', async () => {
    expect(await ask(stage, 'plugin', hanging(), 'complete status ').ended).toMatchObject({ code: 0, said: ':4\n' });
  });
});

test('kubectl keeps the next refresh token of auth-provider oidc', async () => {
  const { home } = await ask(stage, 'plugin', withOidc(makeJwt(1))).ended;
  expect(readFileSync(join(home, '.kube/config'), 'utf8')).toContain('refresh-token: next');
});
