/**
 * Clusters of both engines on three nodes, as in a cloud: every volume attaches to one node at a time, also that of
 * their one store. Clients write all the time. Each test leaves the clusters whole, so `-t` can choose any of them.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { attachedFolder } from '../../hack/kubernetes/places.ts';
import { isTrue } from '../../src/api/conditions.ts';
import { apiVersion } from '../../src/api/meta.ts';
import type { RaftRestoreStatus } from '../../src/api/restore.ts';
import { parseFollowReport, REPORT_PATH } from '../../src/archives/contract/follow-report.ts';
import { progressPort } from '../../src/engines/member-containers.ts';
import { lineageOn } from '../../src/operator/resources/labels.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { refuseRequests } from './admission.ts';
import { findFollowPod, isCompacted, policyWithChanges, untilArchived } from './archiving.ts';
import { type KeyValue, readData, writeData } from './data.ts';
import { install } from './install.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, localName, newNamespace } from './namespace.ts';
import { localValues, release } from './operator.ts';
import { recipe } from './pages.ts';
import { newPluginUser, type PluginUser } from './plugin-user.ts';
import { orderRestore, outcomeOf, runRestore } from './restoring.ts';
import { image } from './setup.ts';
import { machineOf, nodesOfMembers, threeNodes } from './three-nodes.ts';
import { type Acknowledged, WRITTEN, Writers } from './writers.ts';

const HOSTNAME = 'kubernetes.io/hostname';
const engines = ['Embedded', 'Etcd'] as const;

let kubectl: Kubectl;
let user: PluginUser;
let clusters: LiveCluster[] = [];

function manifestOf(name: string): string {
  const spec = {
    replicas: 3,
    engine: { type: engines.find((engine) => engine.toLowerCase() === name) },
    storage: { size: '1Gi' },
    autoRestore: { storeName: 'backups' },
    // By default, Kubernetes gives up the pods of a silent node only after five minutes.
    podTemplate: {
      tolerations: [
        { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 0 },
      ],
    },
  };
  return JSON.stringify({ apiVersion, kind: 'RaftCluster', metadata: { name }, spec });
}

/** Waits for both before it fails, so that the next test does not begin beside the other one. */
async function withEach<T>(work: (cluster: LiveCluster) => Promise<T>): Promise<T[]> {
  const works = clusters.map(work);
  await Promise.allSettled(works);
  return Promise.all(works);
}

beforeAll(async () => {
  // The operator has to outlive the node that dies.
  const values = [...localValues, `nodeSelector.${HOSTNAME.replace('.', '\\.')}=node`];
  await install({ ...release(), image, values }, patienceMs);
  kubectl = await newNamespace('e2e-three-nodes');
  user = await newPluginUser(kubectl);
  // The store's Jobs stay away from the first node, which cannot be switched off.
  const elsewhere = {
    nodeSelectorTerms: [{ matchExpressions: [{ key: HOSTNAME, operator: 'NotIn', values: ['node'] }] }],
  };
  const podTemplate = { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: elsewhere } } };
  await kubectl.apply(
    example('store-volume.yaml', { '  volume:\n': `  podTemplate: ${JSON.stringify(podTemplate)}\n  volume:\n` }),
  );
  clusters = await Promise.all(engines.map((engine) => LiveCluster.of(kubectl, engine.toLowerCase(), 'operator')));
  await withEach(async (cluster) => {
    await kubectl.apply(manifestOf(cluster.name));
    await kubectl.apply(policyWithChanges(cluster.name, 2));
    await cluster.calm(3);
    await untilArchived(kubectl, cluster.name);
  });
}, 2 * patienceMs);

afterAll(async () => {
  await withEach((cluster) => cluster.close());
  user.reader.leave();
});

const targetOf = async (cluster: LiveCluster) => ({ url: (await cluster.urls())[0]!, ...cluster.connection() });

/** The data of each member. */
const readMembers = (cluster: LiveCluster): Promise<KeyValue[][]> =>
  until(`the members of ${cluster.name} to be read`, async () => {
    const read = async (url: string) => (await readData({ url, ...cluster.connection() })).items;
    return Promise.all((await cluster.urls()).map(read));
  });

const withoutWriters = (items: readonly KeyValue[]) => items.filter(({ key }) => !key.startsWith(WRITTEN));

/** Resolves to the revision of the last write, and to all keys but those of the writers. */
async function writeBatch(cluster: LiveCluster, batch: string) {
  const { revision } = await writeData(await targetOf(cluster), batch, 30);
  return { revision, items: withoutWriters((await readMembers(cluster))[0]!) };
}

/** Resolves to the last of some writes that are sent from now on. */
async function awaitWrites({ acknowledged }: Writers): Promise<Acknowledged> {
  const now = Date.now();
  return until('more writes', () => acknowledged.filter(({ sentAt }) => sentAt > now).at(10));
}

async function underWriters<T>(cluster: LiveCluster, work: (writers: Writers) => Promise<T>): Promise<T> {
  await cluster.calm(3);
  const writers = new Writers(cluster);
  try {
    await awaitWrites(writers);
    return await work(writers);
  } finally {
    await writers.end();
  }
}

/**
 * Each member has exactly these keys beside those of the writers, and all their writes that `mustSurvive`. Writers of
 * an earlier test used the same keys, so a write is known by its revision.
 */
async function expectData(
  cluster: LiveCluster,
  writers: Writers,
  items: readonly KeyValue[],
  mustSurvive: (write: Acknowledged) => boolean = () => true,
): Promise<void> {
  await cluster.calm(3);
  await awaitWrites(writers);
  await writers.end();
  const members = await readMembers(cluster);
  expect(members.map(withoutWriters)).toEqual([items, items, items]);
  for (const member of members) {
    const revisions = new Map(member.map(({ key, modRevision }) => [key, modRevision]));
    const isHeld = ({ key, revision }: Acknowledged) => revisions.get(key) === revision;
    expect(writers.acknowledged.filter((write) => mustSurvive(write) && !isHeld(write))).toEqual([]);
  }
}

/** A restore gives the cluster a new ID. It keeps the writes up to its revision, and those to the restored cluster. */
const survivingRestore =
  ({ acknowledged }: Writers, restoredRevision: number) =>
  ({ clusterId, revision }: Acknowledged) =>
    clusterId !== acknowledged[0]!.clusterId || revision <= restoredRevision;

/**
 * Asks the store's Job, since the policy's status can be a minute old. Its pod may be replaced meanwhile. Resolves to
 * its report.
 */
function untilStored(cluster: LiveCluster, revision: number) {
  let report: unknown;
  const look = async () => {
    const { podIP } = (await cluster.pod((await findFollowPod(kubectl, cluster.name)).name))!.status!;
    const answer = await fetch(`http://${podIP}:${progressPort}${REPORT_PATH}`, { signal: AbortSignal.timeout(5_000) });
    const own = parseFollowReport(await answer.text())?.clusters.find(({ name }) => name === cluster.name);
    report = own;
    return own?.state === 'Following' && (own.archivedRevision ?? 0) >= revision && own;
  };
  return until(`revision ${revision} of ${cluster.name} in the store`, look, {
    everyMs: 500,
    seen: () => JSON.stringify(report),
  });
}

async function expectBackupToGoOn(cluster: LiveCluster): Promise<void> {
  const { revision } = await writeBatch(cluster, `archived-${Date.now()}`);
  const { clusterId } = (await cluster.get()).status!;
  expect(await untilStored(cluster, revision)).toMatchObject({ clusterId, gapCount: 0 });
}

async function expectSpread(cluster: LiveCluster): Promise<void> {
  expect(await nodesOfMembers(kubectl, cluster.name)).toEqual(threeNodes);
}

/** Resolves to its name. */
async function orderSnapshot({ name: clusterName }: LiveCluster, title: string): Promise<string> {
  const metadata = { name: `${clusterName}-${title}` };
  const spec = { clusterName, storeName: 'backups' };
  await kubectl.apply(JSON.stringify({ apiVersion, kind: 'RaftSnapshot', metadata, spec }));
  return metadata.name;
}

const untilSaved = (snapshot: string) =>
  kubectl.untilCondition('raftsnapshot', snapshot, { type: 'Complete', status: 'True' }, patienceMs);

async function restoreInPlace(cluster: LiveCluster, name: string, source: object): Promise<RaftRestoreStatus> {
  expect(await runRestore(cluster, name, source)).toMatchObject({ reason: 'Succeeded' });
  return (await kubectl.get('raftrestore', name))!.status as RaftRestoreStatus;
}

/** Starts a pod on this node that adds its name to a file of the claim, and prints that file. */
function startWithClaim(name: string, claimName: string, node: string): Promise<string> {
  const program = `fs.appendFileSync('/data/pods', '${name} '); console.log(fs.readFileSync('/data/pods', 'utf8')); setInterval(() => {}, 1e6)`;
  const container = {
    name,
    image,
    command: ['node', '-e', program],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const spec = {
    nodeSelector: { [HOSTNAME]: node },
    terminationGracePeriodSeconds: 1,
    securityContext: { fsGroup: 1234, runAsUser: 1000, runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [container],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
  };
  return kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }));
}

test.each([
  ['ReadWriteOnce', 'node-3', 'Multi-Attach error'],
  ['ReadWriteOncePod', 'node-2', 'ReadWriteOncePod'],
  ['ReadWriteMany', 'node-3', undefined],
])(
  'the class gives a %s volume of node-2 to a second pod on %s as Kubernetes defines it',
  async (mode, node, refusal) => {
    const name = mode.toLowerCase();
    const [first, second] = [`${name}-first`, `${name}-second`];
    const spec = { accessModes: [mode], resources: { requests: { storage: '1Gi' } } };
    const readLog = (pod: string) =>
      until(`the log of ${pod}`, async () => (await kubectl.run(['logs', pod])).trim() || undefined);
    await kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec }));
    await startWithClaim(first, name, 'node-2');
    await readLog(first);
    await startWithClaim(second, name, node);
    if (refusal !== undefined) {
      const readEvents = () => kubectl.run(['events', `--for=pod/${second}`]);
      await until(`${second} to be refused`, async () => (await readEvents()).includes(refusal), { seen: readEvents });
      await kubectl.run(['delete', 'pod', first]);
    }
    expect(await readLog(second)).toBe(`${first} ${second}`);

    const volume = (await kubectl.get('pvc', name))!.spec!['volumeName'] as string;
    await kubectl.run(['delete', `pod/${first}`, `pod/${second}`, `pvc/${name}`, '--ignore-not-found']);
    await until('the data to be deleted', () => !existsSync(join(attachedFolder(localName()), volume)));
  },
);

test('a snapshot is restored in place', () =>
  withEach(async (cluster) => {
    const { name } = cluster;
    await expectSpread(cluster);
    await underWriters(cluster, async (writers) => {
      const good = await writeBatch(cluster, 'before-snapshot');
      const snapshotName = await orderSnapshot(cluster, 'good');
      await untilSaved(snapshotName);
      await writeBatch(cluster, 'after-snapshot');
      await restoreInPlace(cluster, `${name}-to-snapshot`, { snapshotName });
      await expectData(cluster, writers, good.items, survivingRestore(writers, good.revision));
    });
    await expectSpread(cluster);
    await expectBackupToGoOn(cluster);
  }));

test('a moment that only the store has is restored in place', () =>
  withEach(async (cluster) => {
    const { name } = cluster;
    await expectSpread(cluster);
    await underWriters(cluster, async (writers) => {
      const good = await writeBatch(cluster, 'before-moment');
      const bad = await writeBatch(cluster, 'after-moment');
      await untilStored(cluster, bad.revision);
      const target = await targetOf(cluster);
      const client = patientClient({ endpoints: [target.url], ...cluster.connection() });
      await client.compact(bad.revision, true).finally(() => client.close());
      expect(await isCompacted(target, good.revision)).toBe(true);

      const moment = { clusterName: name, revision: good.revision };
      const { archive } = await restoreInPlace(cluster, `${name}-to-moment`, { moment });
      expect(archive?.changes).toBeDefined();
      await expectData(cluster, writers, good.items, survivingRestore(writers, good.revision));
    });
    await expectSpread(cluster);
    await expectBackupToGoOn(cluster);
  }));

test('autoRestore brings back a cluster that was deleted with its disks', () =>
  withEach(async (cluster) => {
    const { name } = cluster;
    await underWriters(cluster, async (writers) => {
      const last = await writeBatch(cluster, 'before-loss');
      await untilStored(cluster, last.revision);
      const disks = (await cluster.disks()).map(({ metadata }) => `pvc/${metadata.name}`);
      await kubectl.run(['delete', 'raftcluster', name, '--cascade=foreground']);
      await kubectl.run(['delete', ...disks, '--ignore-not-found']);
      await kubectl.apply(manifestOf(name));
      await expectData(cluster, writers, last.items, survivingRestore(writers, last.revision));
    });
    expect((await cluster.get()).status?.autoRestore?.restoreName).toBeDefined();
    await expectSpread(cluster);
    await expectBackupToGoOn(cluster);
  }));

async function findNodeOfStore(cluster: LiveCluster): Promise<'node-2' | 'node-3'> {
  const { name } = await findFollowPod(kubectl, cluster.name);
  return (await cluster.pod(name))!.spec.nodeName as 'node-2' | 'node-3';
}

/** `work` takes a node away. Its members must continue on other nodes with their volumes, and no write may be lost. */
async function expectMembersToMove(node: string, work: () => Promise<void>): Promise<void> {
  const readIds = async (cluster: LiveCluster) => (await cluster.calm(3)).status!.members!.map(({ id }) => id);
  const before = await withEach(async (cluster) => {
    expect(await nodesOfMembers(kubectl, cluster.name)).toContain(node);
    return { ids: await readIds(cluster), ...(await writeBatch(cluster, `before-losing-${Date.now()}`)) };
  });
  const writers = clusters.map((cluster) => new Writers(cluster));
  try {
    await Promise.all(writers.map(awaitWrites));
    await work();
    await withEach(async (cluster) => {
      const at = clusters.indexOf(cluster);
      const hasMoved = async () => !(await nodesOfMembers(kubectl, cluster.name)).includes(node);
      await cluster.until(`to leave ${node}`, patienceMs, hasMoved);
      await expectData(cluster, writers[at]!, before[at]!.items);
      expect(await readIds(cluster)).toEqual(before[at]!.ids);
    });
  } finally {
    await Promise.all(writers.map((each) => each.end()));
  }
  await withEach(async (cluster) => {
    await until(`the store's Job to leave ${node}`, async () => (await findNodeOfStore(cluster)) !== node);
    await expectBackupToGoOn(cluster);
  });
}

/** Kubernetes moves no pod back by itself. So one of the two members that share a node is deleted. */
async function spreadAgain(cluster: LiveCluster): Promise<void> {
  const pods = await cluster.pods();
  const nodes = pods.map(({ spec }) => spec.nodeName);
  const crowded = pods.find(({ spec }, at) => nodes.indexOf(spec.nodeName) < at);
  if (!crowded) return;
  await kubectl.run(['delete', 'pod', crowded.metadata.name]);
  const isSpread = async () => `${await nodesOfMembers(kubectl, cluster.name)}` === `${threeNodes}`;
  await cluster.until('to be on three nodes', patienceMs, isSpread);
  await cluster.calm(3);
}

test('after a node has died, the cure that status prints moves its members and the backup', async () => {
  const node = await findNodeOfStore(clusters[0]!);
  const machine = machineOf(node);
  let taintedAt = 0;
  let snapshots: string[] = [];
  await expectMembersToMove(node, async () => {
    await machine.switchOff();
    // Kubernetes has not noticed yet, so their Jobs are sent to the dead node.
    snapshots = await withEach((cluster) => orderSnapshot(cluster, 'meanwhile'));
    const cures = await withEach(async (cluster) => {
      const summary = `Node ${node} does not answer`;
      await cluster.until(`to say "${summary}"`, patienceMs, ({ status }) => status?.health?.summary === summary);
      // The plugin's exit status says that the cluster needs its user.
      const screen = await user.type(`status ${cluster.name}`).catch((error: Error) => error.message);
      return /^ +(kubectl .*\n)/m.exec(screen)?.[1];
    });
    const cure = recipe('taint-dead-node').replace('NODE', node);
    expect(cures).toEqual([cure, cure]);
    for (const printed of cures) await user.reader.type(printed!);
    taintedAt = Date.now();
  });
  // Without the taint, Kubernetes detaches a volume only after six minutes.
  expect(Date.now() - taintedAt).toBeLessThan(5 * 60_000);
  // A policy may have had one under way, too.
  const open = (await kubectl.list('raftsnapshots')).filter(({ status }) => status?.['completionTime'] === undefined);
  for (const snapshot of [...snapshots, ...open.map(({ metadata }) => metadata.name)]) await untilSaved(snapshot);

  await machine.switchOn();
  await user.reader.type(recipe('untaint-node').replace('NODE', node));
  await until(
    `${node} to lose its taints`,
    async () => (await kubectl.get('node', node))?.spec?.['taints'] === undefined,
  );
  await withEach(spreadAgain);
});

/**
 * Restores in place, and switches off the store's node once `started` members have the restored data. One of two is on
 * that node. A single one is not, and a later one is sent there.
 */
async function loseStoreInRestore(node: 'node-2' | 'node-3', started: number, snapshots: string[]): Promise<void> {
  const other = node === 'node-2' ? 'node-3' : 'node-2';
  const held = clusters.flatMap(({ name }) => [1, 2].filter((at) => at >= started).map((at) => `${name}-${at}`));
  const rule = { operations: ['CREATE'], resources: ['pods'] };
  const release = await refuseRequests(kubectl, 'late', rule, `!(object.metadata.name in ${JSON.stringify(held)})`);
  await kubectl.run(['cordon', other]);
  const lineages = await withEach(async (cluster) => {
    const name = `${cluster.name}-dead-${started}`;
    const { lineage = 1 } = (await cluster.get()).status!;
    await orderRestore(cluster, name, { snapshotName: snapshots[clusters.indexOf(cluster)] });
    await until('the restore to begin', async () => (await kubectl.get('raftrestore', name))?.status?.['replacement']);
    return lineage + 1;
  });
  if (started === 1) await kubectl.run(['cordon', node]);
  await withEach((cluster) =>
    until(`${started} members of ${cluster.name} to run`, async () => {
      const lineage = lineages[clusters.indexOf(cluster)];
      const pods = (await cluster.pods()).filter(({ metadata }) => lineageOn(metadata) === lineage);
      return pods.filter(({ status }) => status?.containerStatuses?.[0]?.started).length === started;
    }),
  );
  await machineOf(node).switchOff();
  await kubectl.run(['uncordon', node, other]);
  await release();
  // Kubernetes pauses ever longer after refused pods.
  await withEach(({ name }) => kubectl.run(['annotate', 'statefulset', name, `retry=${started}`, '--overwrite']));
}

test.each([
  ['has not started', 1],
  ['has just started', 2],
])("if the store's node dies in a restore, and its member %s, the old data serve again", async (_, started) => {
  const node = await findNodeOfStore(clusters[0]!);
  const snapshots = await withEach((cluster) => orderSnapshot(cluster, `before-death-${started}`));
  for (const snapshot of snapshots) await untilSaved(snapshot);
  const before = await withEach((cluster) => writeBatch(cluster, `after-snapshot-${started}`));
  await loseStoreInRestore(node, started, snapshots);
  const diedAt = Date.now();
  try {
    await withEach(async (cluster) => {
      expect(await outcomeOf(cluster, `${cluster.name}-dead-${started}`)).toMatchObject({
        reason: 'Failed',
        message: expect.stringContaining(`node ${node}, which does not answer`),
      });
      await cluster.until('to serve', patienceMs, ({ status }) => isTrue(status?.conditions, 'Available'));
    });
    // Kubernetes takes a minute to notice. The deadline of the step is ten.
    expect(Date.now() - diedAt).toBeLessThan(4 * 60_000);
  } finally {
    await machineOf(node).switchOn();
  }
  await withEach((cluster) =>
    underWriters(cluster, (writers) => expectData(cluster, writers, before[clusters.indexOf(cluster)]!.items)),
  );
  await withEach(spreadAgain);
  await withEach(expectBackupToGoOn);
});

test('a drain moves the members of a node and the backup', async () => {
  const node = await findNodeOfStore(clusters[0]!);
  await expectMembersToMove(node, async () => {
    await kubectl.run(['drain', node, '--delete-emptydir-data', `--timeout=${patienceMs}ms`]);
  });
  await kubectl.run(['uncordon', node]);
  await withEach(spreadAgain);
});
