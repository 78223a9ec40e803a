/**
 * Runs production.yaml under kube-router, which admits a new pod late. Its namespace and the operator's deny by
 * default.
 */
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../hack/kubernetes/command.ts';
import { startEnforcer } from '../../hack/kubernetes/enforcer.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { s3 } from '../../hack/kubernetes/s3.ts';
import type { Part } from '../../hack/kubernetes/sandbox.ts';
import type { RaftCluster } from '../../src/api/cluster.ts';
import { progressPort } from '../../src/engines/member-containers.ts';
import { released } from '../setup/last-release.ts';
import { patienceMs, until } from '../setup/until.ts';
import { untilArchived, watchArchiving } from './archiving.ts';
import { differences, readData, type Written, writeData } from './data.ts';
import { systemNamespace } from './install.ts';
import { lacksServerTime, recordJobPods } from './job-pods.ts';
import { condition, type Kubectl } from './kubectl.ts';
import {
  anywhere,
  archiveKeys,
  example,
  kubeconfig,
  localName,
  newNamespace,
  productionOnOneNode,
  ready,
  removeNamespace,
  root,
} from './namespace.ts';
import { withOperator } from './operator.ts';
import { newPluginUser, type PluginUser } from './plugin-user.ts';
import { image } from './setup.ts';
import { asOperator } from './target.ts';
import { localNode } from './theirs/local.ts';

const denyAll = JSON.stringify({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'deny-all' },
  spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
});
const storePort = { '[{port: 443}]': `[{port: ${s3.port}}]` };
const production = productionOnOneNode({
  'mycompany-backups': s3.bucket,
  '# endpoint: https://s3.example.com': `endpoint: http://${s3.service}.${s3.namespace}.svc:${s3.port}`,
  '# forcePathStyle': 'forcePathStyle',
});
const credentials = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'archive-credentials' },
  stringData: { AWS_ACCESS_KEY_ID: s3.accessKeyId, AWS_SECRET_ACCESS_KEY: s3.secretAccessKey },
});
const members = ['demo-0', 'demo-1', 'demo-2'];
const REFUSED = 'ECONNREFUSED';

let enforcer: Part;
let kubectl: Kubectl;
let user: PluginUser;
let jobPods: Awaited<ReturnType<typeof recordJobPods>>;
let written: Written;

beforeAll(async () => {
  enforcer = await startEnforcer(localName(), toStderr());
  const system = await newNamespace(systemNamespace);
  await system.apply(denyAll);
  await system.apply(example('network-policy-operator.yaml', storePort));
  await withOperator();
  kubectl = await newNamespace('e2e-denying');
  await kubectl.apply(denyAll);
  jobPods = await recordJobPods(kubectl);
  user = await newPluginUser(kubectl);
});

afterEach(() => {
  enforcer.check();
  expect(jobPods.list().filter(({ hasFailed }) => hasFailed)).toEqual([]);
});

afterAll(() => jobPods?.stop());

const runIn = (where: Kubectl, pod: string, script: string) => where.run(['exec', pod, '--', 'node', '-e', script]);

/** Resolves to `connected`, or to the code of the error. */
function connectFrom(where: Kubectl, pod: string, host: string, port: number): Promise<string> {
  const end = 'const end = (text) => process.stdout.write(text, () => process.exit());';
  return runIn(
    where,
    pod,
    `${end} net.connect(${port}, '${host}', () => end('connected')).on('error', ({ code }) => end(code))`,
  );
}

const fieldOf = (object: string, path: string) => kubectl.run(['get', object, `--output=jsonpath={${path}}`]);

async function expectWritten(): Promise<void> {
  const { items } = await until('the data', () => asOperator(kubectl, 'demo', readData));
  expect(differences(written.expected, items)).toEqual([]);
}

test("without the example's policy, the status names DNS, egress and port 2380", async () => {
  const cluster = production.split(/^---$/m).find((one) => /^kind: RaftCluster$/m.test(one))!;
  // With autoRestore, no member would start before the store answers. The next test adds both.
  await kubectl.apply(cluster.replace(/^ +autoRestore:.*\n/m, ''));
  const { dns } = localNode(kubeconfig()).addresses;
  const cutOff = async (pod: string) => {
    await until(`${pod} to be cut off`, async () => (await connectFrom(kubectl, pod, dns, 53)) === REFUSED, {
      everyMs: 2_000,
    });
    // kube-router lets a new pod's first connections out, and keeps them. The command may end with its container.
    await runIn(kubectl, pod, 'process.kill(1)').catch(() => {});
    const restarted = '--for=jsonpath={.status.containerStatuses[0].restartCount}=1';
    await kubectl.run(['wait', `pod/${pod}`, restarted, `--timeout=${patienceMs}ms`]);
  };
  await Promise.all(members.map(cutOff));

  const seen = () => user.type('status demo');
  const isExplained = async () => {
    const { status } = (await kubectl.get('raftcluster', 'demo')) as unknown as RaftCluster;
    const named = status?.members?.filter(({ message = '' }) => /DNS.*egress.*2380/.test(message));
    return named?.length === members.length && /DNS.*egress.*2380/s.test(await seen());
  };
  await until('the status to name the cause', isExplained, { seen });
  expect(condition(await kubectl.get('raftcluster', 'demo'), 'Ready')?.status).toBe('False');
});

test('with it, production.yaml gives a cluster with continuous backup and a passed restore test', async () => {
  await kubectl.apply(example('network-policy-cluster.yaml', storePort));
  await ready(kubectl, 'demo');
  for (const file of [credentials, archiveKeys, production]) await kubectl.apply(file);
  await untilArchived(kubectl, 'demo');
  const [first] = await kubectl.list('raftsnapshots');
  const hasPassed = async () => {
    const snapshot = await kubectl.get('raftsnapshot', first!.metadata.name);
    const { mode } = (snapshot?.status?.['verification'] ?? {}) as { mode?: string };
    return mode === 'Restore' && condition(snapshot, 'Verified')?.status === 'True';
  };
  await until('the restore test', hasPassed, { seen: () => kubectl.run(['describe', 'raftsnapshots,raftrestores']) });
});

test("a member admits the operator on the port for progress, and another namespace's pod only for metrics", async () => {
  await anywhere().apply(example('pod-for-archives.yaml', { 'raftsman:dev': image }));
  // A member listens there only while it fetches an archive.
  const listen = `net.createServer((socket) => socket.on('error', () => {})).listen(${progressPort})`;
  await runIn(
    kubectl,
    'demo-0',
    `child_process.spawn('node', ['-e', "${listen}"], { stdio: 'ignore', detached: true }).unref()`,
  );
  const address = await fieldOf('pod/demo-0', '.status.podIP');
  const fromOperator = (port: number) => connectFrom(kubectl.in(systemNamespace), 'deployment/raftsman', address, port);
  const fromStranger = (port: number) => connectFrom(anywhere(), 'archives', address, port);

  await until(async () => (await fromOperator(progressPort)) === 'connected');
  await until(async () => (await fromStranger(2381)) === 'connected');
  for (const port of [2379, 2380, progressPort]) expect([port, await fromStranger(port)]).toEqual([port, REFUSED]);
  expect(await fromOperator(2380)).toBe(REFUSED);
});

test('ten snapshots need one pod each', async () => {
  written = await asOperator(kubectl, 'demo', (target) => writeData(target, '/shop', 100));
  for (let number = 1; number <= 10; number++) {
    const name = `by-hand-${number}`;
    await kubectl.apply(example('snapshot.yaml', { 'demo-first': name }));
    await kubectl.untilCondition('raftsnapshot', name, { type: 'Complete', status: 'True' }, patienceMs);
  }
  expect(jobPods.list().filter(({ name, verb }) => verb === 'save' && name.includes('by-hand'))).toHaveLength(10);
});

test('a restore in place brings back the data of a snapshot', async () => {
  await asOperator(kubectl, 'demo', (target) => writeData(target, '/mistake', 20));
  const spec = {
    source: { snapshotName: 'by-hand-10' },
    target: { cluster: { name: 'demo', safetyStoreName: 'backups' } },
  };
  await kubectl.apply(
    JSON.stringify({ apiVersion: 'raftsman.dev/v1alpha1', kind: 'RaftRestore', metadata: { name: 'back' }, spec }),
  );
  await kubectl.untilCondition('raftrestore', 'back', { type: 'Complete', status: 'True' }, patienceMs);
  await expectWritten();
});

test('replace gives a member a new disk, and keeps the data', async () => {
  // No disk is replaced while it has the data from before the restore.
  await kubectl.run(['annotate', 'raftrestore/back', 'raftsman.dev/confirmed=true']);
  await until(async () => ['', '[]'].includes(await fieldOf('raftcluster/demo', '.status.keptAside')));
  await ready(kubectl, 'demo');
  const before = await fieldOf('pvc/data-demo-1', '.metadata.uid');
  await user.type('replace demo demo-1');
  expect(await fieldOf('pvc/data-demo-1', '.metadata.uid')).not.toBe(before);
  await expectWritten();
  await untilArchived(kubectl, 'demo');
});

test("Jobs have worked by the API server's time", () => {
  const begun = jobPods.list().filter(({ verb, log }) => (verb === 'follow' ? log !== '' : log.includes('job done')));
  const verbs = begun.filter(({ needsTime }) => needsTime).map(({ verb }) => verb);
  expect(verbs).toContain('follow');
  expect(verbs.filter((verb) => verb === 'save').length).toBeGreaterThan(10);
  expect(begun.filter(lacksServerTime)).toEqual([]);
});

test('after the loss of the namespace, the same files bring the data back', async () => {
  await asOperator(kubectl, 'demo', (target) => writeData(target, '/late', 20));
  const before = await asOperator(kubectl, 'demo', readData);
  const pod = await watchArchiving(kubectl, 'demo');
  await pod.untilStored(before.revision).finally(pod.close);
  await removeNamespace(kubectl);
  await newNamespace(kubectl.namespace);
  // The loss may have ended a Job that was at work.
  jobPods.stop();
  jobPods = await recordJobPods(kubectl);
  for (const file of [denyAll, example('network-policy-cluster.yaml', storePort), credentials, archiveKeys, production])
    await kubectl.apply(file);
  await ready(kubectl, 'demo');
  const { items } = await until('the data', () => asOperator(kubectl, 'demo', readData));
  expect(items).toEqual(before.items);
  await untilArchived(kubectl, 'demo');
});

test(`with the example of ${released.version}, members restore from a ReadWriteOnce volume, in place and as a new cluster`, async () => {
  const file = await run('git', ['show', `${released.commit}:examples/network-policy-cluster.yaml`], { cwd: root });
  await kubectl.apply(file.replace(...Object.entries(storePort)[0]!));
  await kubectl.apply(example('store-volume.yaml', { 'name: backups': 'name: volume' }));
  const before = await asOperator(kubectl, 'demo', readData);
  const complete = { type: 'Complete', status: 'True' };
  await kubectl.apply(example('snapshot.yaml', { 'storeName: backups': 'storeName: volume' }));
  await kubectl.untilCondition('raftsnapshot', 'demo-first', complete, patienceMs);
  await asOperator(kubectl, 'demo', (target) => writeData(target, '/another-mistake', 20));

  const spec = { source: { snapshotName: 'demo-first' }, target: { cluster: { name: 'demo' } } };
  await kubectl.apply(
    JSON.stringify({ apiVersion: 'raftsman.dev/v1alpha1', kind: 'RaftRestore', metadata: { name: 'again' }, spec }),
  );
  await kubectl.apply(example('restore.yaml'));
  for (const name of ['again', 'demo-restored'])
    await kubectl.untilCondition('raftrestore', name, complete, patienceMs);
  expect(await fieldOf('raftrestore/again', '.status.replacement.server')).toMatch(/^demo-archive-/);
  for (const name of ['demo', 'demo-restored'])
    expect((await until('the data', () => asOperator(kubectl, name, readData))).items).toEqual(before.items);
});
