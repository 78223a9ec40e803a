/** The plugin as the one file that people install: exit statuses, messages, and `connect`, which runs other programs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { secrets } from '../../src/kube/kinds.ts';
import { connect } from '../../src/plugin/connect.ts';
import { version } from '../../src/version.ts';
import { kinds, type Plane, plane } from '../controllers/plane.ts';
import { newFolder } from '../folder.ts';
import { TestCluster } from '../node/members.ts';
import { Place, small } from '../page/world.ts';
import { compiled } from '../program.ts';
import { until } from '../until.ts';
import { external, kubeconfigWith, serving, start } from './typing.ts';

const oneFile = join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'kubectl-raftsman');

let server: Plane;
let here: Place;
let members: TestCluster;

beforeAll(async () => {
  [server, members] = await Promise.all([plane('plugin-program'), TestCluster.create(1)]);
  here = await Place.in(server, 'plugin-program');
  const tls = { mode: 'Secrets', secrets: { server: 'a', peer: 'b', client: 'own-client' } };
  const leaderless = [
    { name: 'own-0', ready: false },
    { name: 'own-1', ready: false, role: 'Follower' },
  ];
  const stringData = { 'ca.crt': 'authority,', 'tls.crt': 'certificate,', 'tls.key': 'key' };
  await Promise.all([
    members.start(),
    here.put(kinds.cluster, 'orders', small, serving('orders')),
    here.put(kinds.cluster, 'managed', { storage: small.storage }, serving('managed')),
    here.put(kinds.cluster, 'own', { ...small, tls }, { members: leaderless }),
    here.put(kinds.cluster, 'silent', small, { members: [{ name: 'silent-0', ready: false }] }),
    here.put(kinds.cluster, 'theirs', external),
    ...['managed-client-tls', 'own-client'].map((name) => here.create(secrets, name, { stringData })),
  ]);
});

afterAll(async () => {
  await members?.end();
  await server?.stop();
});

/** Its variables are only those that are given here, so it finds no kubeconfig and no program of this machine. */
function launch(args: readonly string[], more: NodeJS.ProcessEnv = {}, file = oneFile) {
  const env = { ...compiled, KUBECONFIG: server.kubeconfig, PATH: newFolder(), ...more };
  const child = spawn(process.execPath, [file, ...args], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = Promise.all([once(child, 'close'), text(child.stdout), text(child.stderr)]);
  return { child, ended: ended.then(([[code], stdout, stderr]) => ({ code, stdout, stderr })) };
}
const plugin = (line: string, env?: NodeJS.ProcessEnv) =>
  launch(line.replace('HERE', here.namespace).split(' '), env).ended;

describe('the program', () => {
  test.each([
    ['version', `${version}\n`],
    ['restore --help', expect.stringMatching(/^usage: kubectl raftsman restore .*--into NAME/s)],
  ])('%s needs no Kubernetes', async (line, stdout) => {
    expect(await plugin(line, { KUBECONFIG: join(newFolder(), 'absent') })).toEqual({ code: 0, stdout, stderr: '' });
  });

  test.each([
    ['stauts', 2, /^raftsman: unknown command .* \(--help says more\)\n$/],
    ['status absent -n HERE', 1, /^raftsman: RaftCluster "absent" does not exist.*\n$/],
    ['status --context absent', 1, /^raftsman: .*has no context absent.*\n$/],
    ['connect silent -n HERE', 1, /^raftsman: no member .*\n {2}kubectl raftsman status silent -n \S+\n$/],
    ['connect orders -n HERE', 1, /^raftsman: connect needs kubectl on the PATH\n$/],
  ])('%s ends with status %i and a sentence, and prints no result', async (line, code, words) => {
    expect(await plugin(line)).toEqual({ code, stdout: '', stderr: expect.stringMatching(words) });
  });

  test("tells a wrong token from a missing right, and takes the namespace of the kubeconfig's context", async () => {
    const as = async (token: string) =>
      plugin('status', { KUBECONFIG: await kubeconfigWith(server, token, here.namespace) });
    expect(await as('made-up')).toMatchObject({ code: 1, stderr: expect.stringContaining('log in again') });
    expect(await as((await here.account('nobody')).token)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(`^raftsman: Kubernetes refuses: .*cannot list.* namespace "${here.namespace}"`),
    });
  });

  test('ends with status 130 at Ctrl-C, and leaves the run to go on', async () => {
    const { child, ended } = launch(['recover', 'orders', '--name=begun', '-n', here.namespace]);
    await until(() => server.client.find(kinds.recovery, here.ref('begun')));
    child.kill('SIGINT');
    expect(await ended).toMatchObject({ code: 130, stdout: '' });
    expect(await server.client.find(kinds.recovery, here.ref('begun'))).toBeDefined();
  });

  test('completes words if it is called by the name that kubectl uses for that', async () => {
    const link = join(newFolder(), 'kubectl_complete-raftsman');
    symlinkSync(oneFile, link);
    expect((await launch(['sna'], {}, link).ended).stdout).toMatch(/^snapshot\t.*\n:4\n$/);
  });
});

describe('connect', () => {
  /** Without a kubelet, kubectl cannot forward a port. This one notes its arguments, and names the port of a real member. */
  async function connected(words: string, script: string, env: NodeJS.ProcessEnv = {}) {
    const folder = newFolder();
    const { port } = new URL(members.members[0]!.clientUrl);
    const kubectl = [
      '#!/bin/sh',
      `echo "$@" > '${folder}/asked'`,
      `echo 'Forwarding from 127.0.0.1:${port} -> 2379'`,
      'exec /bin/sleep 600',
    ];
    writeFileSync(join(folder, 'kubectl'), kubectl.join('\n'), { mode: 0o700 });
    const args = ['connect', ...words.split(' '), '-n', here.namespace, '--', '/bin/sh', '-c', script];
    const result = await launch(args, { PATH: folder, ...env }).ended;
    expect(result.stderr).toBe('');
    return { ...result, port, asked: readFileSync(join(folder, 'asked'), 'utf8') };
  }

  test.each([
    ['connect theirs', 'They are at https://etcd.invalid:2379'],
    ['connect orders --member orders-7', 'has no member orders-7: it has orders-0, orders-1, orders-2'],
  ])('%s is refused', async (line, words) => {
    await expect(start(here, connect, line).ended).rejects.toThrow(words);
  });

  test("leads an etcdctl of ours to the leader, without another etcd's variables, and ends as the command does", async () => {
    const script = 'etcdctl put greeting hello; echo "$ETCDCTL_CERT|"; exit 7';
    const { code, stdout, asked } = await connected('orders', script, { ETCDCTL_CERT: 'other.crt' });
    expect([code, stdout]).toEqual([7, 'OK\n|\n']);
    expect(asked).toBe(`--namespace=${here.namespace} port-forward --address=127.0.0.1 pod/orders-1 :client\n`);
  });

  test('gives the command the certificates in files that only the user can read, and removes them afterwards', async () => {
    const script = `echo "$ETCDCTL_KEY"; echo "$ETCDCTL_ENDPOINTS|$ETCDCTL_INSECURE_SKIP_TLS_VERIFY"
      /bin/ls -l "$ETCDCTL_KEY"; /bin/cat "$ETCDCTL_CACERT" "$ETCDCTL_CERT" "$ETCDCTL_KEY"`;
    const words = `managed --member managed-2 --kubeconfig=${server.kubeconfig}`;
    const { stdout, port, asked } = await connected(words, script, { ETCDCTL_INSECURE_SKIP_TLS_VERIFY: 'true' });
    const [key, ...lines] = stdout.split('\n');
    expect(lines).toEqual([
      `https://localhost:${port}|`,
      expect.stringMatching(/^-rw-------/),
      'authority,certificate,key',
    ]);
    expect(existsSync(dirname(key!))).toBe(false);
    expect(asked).toContain(`--kubeconfig=${server.kubeconfig} `);
    expect(asked).toContain(' pod/managed-2 ');
  });

  test("without a leader it takes a member that answers, and with the user's own certificates it expects no name localhost", async () => {
    const script = 'echo "$ETCDCTL_INSECURE_SKIP_TLS_VERIFY $RAFTSMAN_SERVER_NAME"; kill -TERM $$';
    const { code, stdout, asked } = await connected('own', script);
    expect(asked).toContain(' pod/own-1 ');
    expect(stdout).toMatch(new RegExp(`^true own-0\\.[\\w-]+\\.${here.namespace}\\.svc\n$`));
    // As a shell reports the end by that signal.
    expect(code).toBe(143);
  });
});
