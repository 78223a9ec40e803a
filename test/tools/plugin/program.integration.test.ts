/**
 * The plugin as the one file that people install: exit statuses, messages, and `connect`, which runs other programs.
 */
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { NAMESPACE_LEASE } from '../../../src/api/operator-leases.ts';
import { version } from '../../../src/base/version.ts';
import { configMaps, leases, persistentVolumeClaims, pods, secrets, services } from '../../../src/kube/kinds.ts';
import { CLUSTER } from '../../../src/operator/resources/labels.ts';
import { clusterNames } from '../../../src/operator/resources/names.ts';
import { encodeRecord } from '../../../src/operator/resources/space/revision-record.ts';
import { connect } from '../../../src/tools/plugin/connect.ts';
import { changes } from '../../../src/tools/plugin/history/changes.ts';
import { TestCluster } from '../../member/members.ts';
import { kinds, type Plane, plane } from '../../operator/resources/plane.ts';
import { Place, small } from '../../operator/web-ui/world.ts';
import { newFolder } from '../../setup/folder.ts';
import { mainFile } from '../../setup/program.ts';
import { until } from '../../setup/until.ts';
import { forwardingTo, launchWith, oneFile } from './launch.ts';
import { external, kubeconfigWith, serving, start } from './typing.ts';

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

const launch = (args: readonly string[], more?: NodeJS.ProcessEnv, file?: string) =>
  launchWith(server.kubeconfig, args, more, file);
const plugin = (line: string, env?: NodeJS.ProcessEnv) =>
  launch(line.replace('HERE', here.namespace).split(' '), env).ended;

describe('the program', () => {
  test.each([
    ['version', `${version}\n`],
    ['help restore', expect.stringMatching(/^usage: kubectl raftsman restore .*--into NAME.*As in kubectl: .*--as,/s)],
    ['restore --help', expect.stringMatching(/^usage: kubectl raftsman restore .*--into NAME/s)],
  ])('%s needs no Kubernetes', async (line, stdout) => {
    expect(await plugin(line, { KUBECONFIG: join(newFolder(), 'absent') })).toEqual({ code: 0, stdout, stderr: '' });
  });

  test.each([
    ['stauts', 2, /^raftsman: unknown command .* \(--help says more\)\n$/],
    ['status absent -n HERE', 1, /^raftsman: RaftCluster "absent" does not exist.*status -A.*\n$/],
    ['status --context absent', 1, /^raftsman: .*has no context absent.*\n$/],
    ['connect silent -n HERE', 1, /^raftsman: no member .*\n {2}kubectl raftsman status silent -n \S+\n$/],
    ['connect orders -n HERE', 1, /^raftsman: connect needs kubectl on the PATH\n$/],
  ])('%s ends with status %i and a sentence, and prints no result', async (line, code, words) => {
    expect(await plugin(line)).toEqual({ code, stdout: '', stderr: expect.stringMatching(words) });
  });

  test('refuses an older Node.js, and says where to get another', async () => {
    const older = "--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'24.1.0'})";
    expect(await plugin('version', { NODE_OPTIONS: older })).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(/needs Node.js 26 or newer.*https:\/\/nodejs.org/),
    });
  });

  test('says to apply a deleted cluster again if it has left a disk', async () => {
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await here.put(persistentVolumeClaims, 'data-pruned-0', claim, undefined, { labels: { [CLUSTER]: 'pruned' } });
    for (const name of ['a', 'b']) await here.put(kinds.snapshot, name, { clusterName: 'pruned', storeName: 's' });
    expect((await plugin('status pruned -n HERE')).stderr).toMatch(
      /disks\s+still\s+exist.\s+Apply\s+its\s+RaftCluster\s+again/,
    );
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

  test.each([
    ['help restore', /^usage: kubectl raftsman restore /],
    ['help archive', /^usage: raftsman archive /],
    ['help --help', /^raftsman \S+: runs Raft clusters/],
    ['version', new RegExp(`^${version}\n$`)],
  ])('raftsman %s, of the whole program, prints %s', async (line, stdout) => {
    const said = await launch(line.split(' '), {}, mainFile).ended;
    expect(said).toEqual({ code: 0, stdout: expect.stringMatching(stdout), stderr: '' });
  });

  test.each(['help', 'help changes', 'help restore', 'help undelete'])('%s fits 60 columns', async (line) => {
    expect((await plugin(line, { COLUMNS: '60' })).stdout.split('\n').filter(({ length }) => length > 60)).toEqual([]);
  });

  test("version tells the operator's beside its own, which is all that a script reads", async () => {
    const own = await Place.in(server, 'plugin-version');
    const asked = (flags = '') => plugin(`version -n ${own.namespace}${flags}`);
    const told = (words: string) => ({ code: 0, stdout: `${version}\n`, stderr: expect.stringContaining(words) });
    const labelled = (label: string) => ({ labels: { 'app.kubernetes.io/version': label } });
    expect(await asked()).toEqual(told("The operator's version is not known: no operator is found"));
    await own.put(kinds.cluster, 'demo', small, { operator: 'system/boss' });
    await own.put(services, clusterNames('demo').client, { clusterIP: 'None' }, undefined, labelled('0.2.0'));
    expect(await asked()).toEqual(told(`The operator system/boss has version 0.2.0, and this plugin has ${version}.`));
    const renewTime = new Date().toISOString().replace('Z', '000Z');
    const held = { holderIdentity: 'system/next', renewTime, leaseDurationSeconds: 3600 };
    await own.put(leases, NAMESPACE_LEASE, held, undefined, labelled('9.0.0'));
    expect(JSON.parse((await asked(' -o json')).stdout)).toEqual({
      plugin: { version },
      operator: { name: 'system/next', version: '9.0.0' },
    });
    expect(await asked(' --context absent')).toEqual(told('has no context absent'));
    expect(await asked(' --client')).toEqual({ code: 0, stdout: `${version}\n`, stderr: '' });
  });

  test('logs of many containers prints no warning', async () => {
    const containers = Array.from({ length: 12 }, (_, at) => ({ name: `c${at}`, image: 'raftsman:test' }));
    const containerStatuses = containers.map((one) => ({
      ...one,
      imageID: '',
      ready: true,
      restartCount: 0,
      state: { running: {} },
    }));
    const spec = { serviceAccountName: (await here.account('runner')).name, containers };
    await here.put(pods, 'orders-0', spec, { containerStatuses }, { labels: { [CLUSTER]: 'orders' } });
    expect(await plugin('logs orders -n HERE')).toMatchObject({ code: 0, stderr: '' });
  });

  test('completes words if it is called by the name that kubectl uses for that', async () => {
    const link = join(newFolder(), 'kubectl_complete-raftsman');
    symlinkSync(oneFile, link);
    expect((await launch(['sna'], {}, link).ended).stdout).toMatch(/^snapshot\t.*\nsnapshots\t.*\n:4\n$/);
  });
});

describe('connect', () => {
  async function connected(words: string, script: string, env: NodeJS.ProcessEnv = {}, etcdctl?: string) {
    const { clientUrl } = members.members[0]!;
    const [folder, { port }] = [forwardingTo(clientUrl), new URL(clientUrl)];
    if (etcdctl) writeFileSync(join(folder, 'etcdctl'), `#!/bin/sh\n${etcdctl}\n`, { mode: 0o700 });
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
    // The context is named, so that `kubectl config use-context` in another shell does not move the port.
    const context = parse(readFileSync(server.kubeconfig, 'utf8'))['current-context'];
    expect(asked).toBe(
      `--context=${context} --namespace=${here.namespace} port-forward --address=127.0.0.1 pod/orders-1 :client\n`,
    );
  });

  test('sets ETCDCTL_API only for an etcdctl until 3.3, which lacks the command version without it', async () => {
    const old = '[ "$ETCDCTL_API" = 3 ] || exit 3';
    expect((await connected('orders', 'echo "$ETCDCTL_API"', { ETCDCTL_API: '2' }, old)).stdout).toBe('3\n');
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

describe('changes', () => {
  const listed = (flags = '') =>
    plugin(`changes raft/orders -n HERE${flags}`, { PATH: forwardingTo(members.members[0]!.clientUrl) });
  const rows = (stdout: string) =>
    stdout
      .trimEnd()
      .split('\n')
      .map((line) => line.split(/ {2,}/));
  let first: number;

  beforeAll(async () => {
    const client = members.members[0]!.client;
    const put = (key: string) => client.put({ key: Buffer.from(key), value: Buffer.from('a-secret-value') });
    await put('/shop/old');
    first = (await put('/shop/a')).header!.revision;
    await client.compact(first - 1);
    await client.deleteRange({ key: Buffer.from('/shop/a') });
    await put('/other/\u001b[2J');
    const cluster = await server.client.get(kinds.cluster, here.ref('orders'));
    const times = [0, 1, 2].map((at) => ({ time: Date.parse(`2020-01-01T10:00:0${at}Z`), revision: first - 1 + at }));
    await server.client.create(configMaps, encodeRecord(cluster, { times, clusterId: 'a', since: times[0]!.time }));
  });

  test("lists keys with their revisions and the operator's times, and no value", async () => {
    const { code, stdout, stderr } = await listed();
    expect([code, ...rows(stdout)]).toEqual([
      0,
      ['TIME', 'REVISION', 'WHAT', 'KEY'],
      ['2020-01-01T09:59:54Z', `${first}`, 'put', '/shop/a'],
      ['2020-01-01T09:59:56Z', `${first + 1}`, 'delete', '/shop/a'],
      ['-', `${first + 2}`, 'put', '"/other/\\x1b[2J"'],
    ]);
    expect(stderr).toContain('The newest changes have no time yet');
    expect(stderr).toContain(`\n  kubectl raftsman restore orders -n ${here.namespace} revision ${first + 1}\n`);
  });

  test('takes a prefix, a kind of change and times, and says what is compacted', async () => {
    const { stdout, stderr } = await listed(
      ' --prefix /shop/ --what delete --since 1 --until 2020-01-01T10:00:02Z -o json',
    );
    expect(JSON.parse(stdout).changes).toEqual([
      {
        madeAfter: '2020-01-01T09:59:56Z',
        madeBy: '2020-01-01T10:00:02Z',
        what: 'delete',
        key: '/shop/a',
        revision: first + 1,
        version: 1,
      },
    ]);
    expect(stderr).toContain(`Changes until revision ${first - 1} are compacted`);
    expect(await listed(' --prefix /none')).toMatchObject({
      code: 0,
      stdout: '',
      stderr: expect.stringContaining('no such change'),
    });
  });

  test('usage counts the same history, and advises a compaction once most of it is history', async () => {
    const { client, clientUrl } = members.members[0]!;
    const usage = (flags = '') => plugin(`usage orders -n HERE${flags}`, { PATH: forwardingTo(clientUrl) });
    const { total } = JSON.parse((await usage(' --prefix /shop/ -o json')).stdout);
    expect(total).toEqual({ liveBytes: 23, historyBytes: 28, keys: 1, writes: 2 });
    for (let at = 0; at < 4; at++) await client.put({ key: Buffer.from('/big/a'), value: Buffer.alloc(2 ** 19) });
    const { stdout, stderr } = await usage();
    expect(stdout).toMatch(/^\/big\/ +████░{12} +512.0 KiB +1.5 MiB +1 +4$/m);
    expect(stdout).not.toContain('a-secret-value');
    expect(stderr).toContain(`\n  kubectl raftsman compact orders -n ${here.namespace} --keep 0\n`);
  });

  test('get takes a snapshot only for a key that does not exist', async () => {
    const [{ client, clientUrl }] = members.members as [(typeof members.members)[0]];
    const get = (words: string) => plugin(`get orders -n HERE ${words}`, { PATH: forwardingTo(clientUrl) });
    const countSnapshots = async () => {
      const metrics = await (await fetch(`${clientUrl}/metrics`)).text();
      return Number(/^grpc_server_started_total.*"Snapshot".* (\d+)$/m.exec(metrics)?.[1] ?? 0);
    };
    for (const key of ['/present/a', 'bare'])
      await client.put({ key: Buffer.from(key), value: Buffer.from(`of ${key}`) });
    const before = await countSnapshots();
    for (const key of ['/present/a', 'bare'])
      expect(await get(`${key} -o value`)).toMatchObject({ code: 0, stdout: `of ${key}` });
    expect(rows((await get('--prefix /present/')).stdout).map(([key]) => key)).toEqual(['KEY', '/present/a']);
    expect(await countSnapshots()).toBe(before);
    expect(await get('/shop/a')).toMatchObject({ code: 1, stderr: expect.stringContaining('before-deletion') });
    expect(await countSnapshots()).toBe(before + 1);
  });

  test('of an external etcd, lists objects by kind and name, and undelete lists the deleted ones', async () => {
    const { client, clientUrl } = members.members[0]!;
    await here.put(kinds.cluster, 'reachable', { external: { engine: 'Embedded', endpoints: [clientUrl] } });
    const paths = ['namespaces/kube-system', 'events/shop/noise', 'deployments/shop/web'];
    const keys = paths.map((path) => Buffer.from(`/registry/${path}`));
    for (const key of keys) await client.put({ key, value: Buffer.from('a-secret-value') });
    for (const key of keys.slice(1)) await client.deleteRange({ key });
    const command = `kubectl raftsman undelete reachable -n ${here.namespace} deployment/web --in shop`;
    const changed = await plugin('changes reachable -n HERE --prefix /registry/ --what delete');
    expect(changed.stdout).toMatch(/delete +deployment\/web --in shop\n$/);
    expect(changed.stderr).toContain(`\n  ${command}\n`);
    // The operator has saved no times of this cluster so far.
    expect(changed.stderr).toContain('The newest changes have no time yet');
    const { stdout } = await plugin('undelete reachable -n HERE');
    expect(stdout).toMatch(/^DELETED AFTER .*\n- /);
    expect(rows(stdout).map((row) => row.slice(1))).toEqual([
      ['REVISION', 'KIND', 'NAMESPACE', 'NAME', 'STATE'],
      [expect.stringMatching(/^\d+$/), 'Deployment', 'shop', 'web', 'deleted'],
      [command],
    ]);
  });

  test("without the right to read an external etcd's Secret, says what to type", async () => {
    const endpoints = [members.members[0]!.clientUrl];
    await here.put(kinds.cluster, 'guarded', { external: { endpoints, secretNames: ['own-client'] } });
    const account = await here.account('onlooker');
    await here.allow(account, { resources: ['raftclusters'], verbs: ['get'] });
    const kubeconfig = await kubeconfigWith(server, account.token);
    await expect(start(here, changes, 'changes guarded', { kubeconfig }).ended).rejects.toMatchObject({
      message: expect.stringContaining('the right to read the Secret own-client'),
      commands: [`raftsman archive log --endpoints ${endpoints[0]} --what delete`],
    });
  });

  test.each([
    ['changes orders --what get', 'use put, delete or put,delete'],
    ['changes orders --since undo', '--since is "undo": use a revision'],
    ['changes orders --until soon', '--until: "soon"'],
  ])('%s is refused', async (line, words) => {
    await expect(start(here, changes, line).ended).rejects.toThrow(words);
  });
});
