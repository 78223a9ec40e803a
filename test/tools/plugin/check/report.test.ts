import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { raftCompactionPolicy, withDefaults } from '../../../../src/api/kinds.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import { extraFlags } from '../../../../src/engines/member-containers.ts';
import { keyOfArchive } from '../../../../src/operator/resources/backups/archive-ownership.ts';
import { clusterMarks, FLEET } from '../../../../src/operator/resources/labels.ts';
import { clusterDetails } from '../../../../src/operator/screens/cluster-details.ts';
import { asTheyAre, describeRoot, foundOn } from '../../../../src/operator/users/users-messages.ts';
import type { CheckFacts } from '../../../../src/tools/plugin/check/finding.ts';
import { type CheckReport, checkCluster, formatReport } from '../../../../src/tools/plugin/check/report.ts';
import { differing } from '../../../operator/clusters/comparison/verdicts.ts';
import { marked } from '../../../operator/resources/backups.ts';
import {
  clusterOf,
  condition,
  formedStatus,
  memberPod,
  meta,
  now,
  policyOf,
  snapshotOf,
  storeOf,
} from '../../../operator/resources/objects.ts';

const ago = (seconds: number) => new Date(now.getTime() - 1000 * seconds).toISOString().replace('.000', '');
const limits = [...Array.from({ length: 14 }, (_, at) => 0.001 * 2 ** at), Number.POSITIVE_INFINITY];
const samples = (count: number, ms: number) => limits.map((limit) => [limit, limit >= ms / 1000 ? count : 0]);
const ready = condition('Ready', 'True', 'Scheduled');
const works = { id: '1', lists: true, ranges: true, writeOnce: true };

function store(name: string, spec: Record<string, object> = {}, trial: object = works) {
  const made = storeOf(name, true, 'volume' in spec ? spec : { ...spec, s3: { bucket: name, ...spec['s3'] } });
  return { ...made, status: { ...made.status, trial } };
}

const snapshot = (name: string, spec = {}, status = {}) =>
  snapshotOf(name, spec, {
    conditions: [condition('Complete', 'True', 'Succeeded')],
    completionTime: ago(600),
    ...status,
  });
const tested = { verification: { mode: 'Restore', time: ago(500), restoreSeconds: 51 } };
const changes = { atRiskSeconds: 4, updateTime: ago(5), anyMomentSince: ago(600) };
const behindGap = {
  ...changes,
  archivedRevision: 40,
  safeUntil: ago(130),
  lastGaps: [{ afterRevision: 9, nextRevision: 41, from: ago(490), until: ago(130) }],
};
const policy = (spec = {}, status = {}) =>
  policyOf(
    { changes: {}, copies: [{ storeName: 'far' }], ...spec },
    { conditions: [ready, condition('ChangesArchived', 'True', 'Archiving')], changes, ...status },
  );
const compaction = (spec: object = { keepSeconds: 3600, nearQuota: {} }, conditions = [ready], status = {}) =>
  withDefaults(raftCompactionPolicy, {
    apiVersion,
    kind: 'RaftCompactionPolicy',
    metadata: meta('tidy'),
    spec: { clusterName: 'c', schedule: '@hourly', ...spec },
    status: { conditions, lastSuccessfulTime: ago(600), ...status },
  });

type Change = Partial<
  Record<'on' | 'free' | 'hidden', string[]> &
    Record<'spec' | 'status' | 'external', object> &
    Record<'runs' | 'policies' | 'stores', object[]> &
    Record<'member' | 'times', Record<number, Record<string, unknown>>> & {
      down: number[];
      unreadyPod: number;
      leavingPod: number;
      /** What the last member has, whatever the spec says. */
      last: { memory?: string | undefined; capacity?: string | undefined; args?: string[] };
      mayGrow: boolean;
      node: Record<string, object>;
    }
>;

/** A cluster in good order, but for `change`. A node's first letter is its zone, and `x` is none. */
function factsOf(change: Change = {}) {
  const { on = ['a1', 'b1', 'c1'], free = [], down = [], hidden = [], spec, status, member, times, node } = change;
  const members = on.map((node, at) => ({
    name: `c-${at}`,
    id: `${at}a`,
    role: at === 0 ? ('Leader' as const) : ('Follower' as const),
    ready: !down.includes(at),
    node,
    ...member?.[at],
  }));
  const sized = { storage: { size: '20Gi' }, podTemplate: { resources: { limits: { memory: '2Gi' } } } };
  const own = clusterOf(
    'c',
    { ...sized, ...spec },
    { ...formedStatus, members, lastSnapshot: { name: 'n', time: ago(600) }, ...status },
  );
  const cluster = change.external
    ? ({ ...own, spec: { external: { endpoints: [], ...change.external } } } as never)
    : own;
  const {
    runs = [snapshot('n', {}, tested), snapshot('copy', { copyOf: 'n', storeName: 'far' })],
    policies = [policy(), compaction()],
    stores = [store('s'), store('far')],
  } = change;
  const around = { runs, policies, stores } as never;
  const nodes = [...new Set([...on, ...free])].map((name) => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, ...(name[0] !== 'x' && { labels: { 'topology.kubernetes.io/zone': name[0]! } }) },
    spec: node?.[name],
  }));
  const quick = {
    startedAt: Date.parse(ago(3 * 86_400)),
    syncs: samples(1000, 4),
    newSyncs: [],
    roundTrips: new Map(members.map(({ id }) => [`0${id}`, samples(50, 2)])),
    newRoundTrips: new Map(),
    unreached: [],
  };
  const running = on.map((_, at) => ({
    memory: own.spec.podTemplate?.resources?.limits?.['memory'],
    capacity: own.spec.storage.size,
    args: extraFlags({ 'election-timeout': '1000', ...own.spec.engine.flags }),
    ...(at === on.length - 1 && change.last),
  }));
  const pods = running.map(({ memory, args }, at) => ({
    ...memberPod('c', at, { ready: at !== change.unreadyPod, deleting: at === change.leavingPod }),
    spec: { containers: [{ args, resources: { limits: { ...(memory && { memory: `${memory}` }) } } }] },
  }));
  // The last claim is left from a member that was removed.
  const claims = [...running, { capacity: '1Mi' }].map(({ capacity }, at) => ({
    metadata: meta(`data-c-${at}`),
    spec: { storageClassName: 'local' },
    status: { capacity: { storage: capacity } },
  }));
  return {
    cluster,
    around,
    details: clusterDetails(cluster, around, now.getTime()),
    pods,
    claims: claims as never,
    storageClasses: [{ metadata: { name: 'local' }, allowVolumeExpansion: change.mayGrow ?? true }] as never,
    nodes: hidden.includes('nodes') ? [] : nodes,
    times: members.map(
      ({ name }, at) => ({ name, ...(times?.[at]?.['whyUnknown'] ? {} : quick), ...times?.[at] }) as never,
    ),
    hidden: new Set(hidden),
    now: now.getTime(),
  };
}

const linesOf = (change: Change) => checkCluster(factsOf(change)).lines;
const screenOf = (change?: Change) =>
  formatReport(checkCluster(factsOf(change)), { columns: 100, toned: (_, text) => text, formatCommand: String });

test('a cluster in good order gets a tick and one line for each question', () => {
  expect(screenOf({ status: { comparison: differing([]).comparison } })).toMatchInlineSnapshot(`
[
  "If you lose",
  "  ✓ a member        clients would keep writing",
  "  ✓ a node          clients would keep writing: 3 members on 3 nodes",
  "  ✓ a zone          clients would keep writing: 3 members in 3 zones",
  "  ✓ all disks       you would lose 4 seconds of writes. A restore test took 51 seconds, 8 minutes",
  "                    ago",
  "  ✓ the namespace   store s has the backups. You would need no Secret",
  "  ✓ this Kubernetes the same",
  "  ✓ the bucket      store far has a snapshot of 10 minutes ago",
  "",
  "Is it fast and large enough?",
  "  ✓ disks           the slowest took 4 ms for 1 in 100 syncs in the last 3 days",
  "  ✓ network         a usual round trip took 2 ms in the last 3 days",
  "  ✓ memory, volume  fit the quota of 2.0 GiB",
  "  ✓ compaction      keeps 60 minutes, also at 80 % of the quota",
  "  ✓ store           s and far: lists, ranges and write-once work",
  "  ✓ equal data      members last agreed 3 hours ago",
  "",
  "0 problems, 0 notes",
]
`);
});

test('K4: for the etcd of a Kubernetes, it names the files to keep, and advises no compaction', () => {
  const change = { external: {}, policies: [policy()] };
  const { controlPlane, compaction } = linesOf({ ...change, runs: [snapshot('n', {}, { kubernetes: true })] });
  expect(controlPlane).toMatchObject({
    result: 'Note',
    advice: expect.stringMatching(/\/etc\/kubernetes and.*encryption.*token.*Talos/),
  });
  expect(compaction).toEqual({ result: 'Note', message: expect.stringContaining('kube-apiserver compacts') });
  expect(linesOf(change)).not.toHaveProperty('controlPlane');
  expect(linesOf(change).compaction?.advice).toContain('add a RaftCompactionPolicy');
});

const slow = { syncs: samples(1000, 128) };
const slowAmongFew = (count: number) => ({ syncs: limits.map((limit) => [limit, limit >= 0.256 ? 20 : 20 - count]) });
const withoutChanges = policy({ changes: undefined }, { changes: undefined });
const secret = (name: string) => ({ s3: { credentialsSecret: { name } } });
const volume = { volume: { claimName: 'archives' } };

const servedAt = (endpoint?: string, name = 's') => store(name, { s3: { bucket: 'one', endpoint } });
const edited = <T extends { metadata: object }>(one: T, more: object = { generation: 2 }) => ({
  ...one,
  metadata: { ...one.metadata, ...more },
});

const etcd = { engine: { type: 'Etcd' } };
const busy = { newSyncs: samples(20, 2) };
const mixed = (...all: number[]) => limits.map((limit) => [limit, all.filter((ms) => ms / 1000 <= limit).length]);
const tripsTo = (id: string, trips: number[][]) => ({ roundTrips: new Map([[id, trips]]) });

type Row = [string, Change, keyof CheckReport['lines'], RegExp];

const oneBucket = [
  ['http://s3.s3.svc:7070', 'http://s3.s3.svc:7070/'],
  ['http://s3.s3.svc:7070', 'http://s3.s3.svc.cluster.local.:7070'],
  ['http://s3.s3.svc:7070', 'http://s3.s3:7070'],
  ['https://S3.example.org:443', 'http://s3.example.org'],
  [undefined, 'https://s3.eu-west-1.amazonaws.com'],
];

const rows: Row[] = [
  ...oneBucket.map(
    ([a, b]): Row => [
      `${b} is ${a ?? 'AWS'}`,
      { stores: [servedAt(a), servedAt(b, 'far')] },
      'bucket',
      /^Note all backups would be lost/,
    ],
  ),
  [
    'one name on two hosts',
    { stores: [servedAt('https://a.example.org'), servedAt('https://b.example.org', 'far')] },
    'bucket',
    /^Note store far.*may be the same/,
  ],
  [
    'one name in two clouds',
    { stores: [servedAt(), servedAt('https://storage.googleapis.com', 'far')] },
    'bucket',
    /^Good/,
  ],
  [
    'a volume is no bucket',
    { stores: [store('s', volume)] },
    'bucket',
    /^Note store s has no bucket. Without its volume, all backups would/,
  ],
  ...['http://minio:9000', 'http://minio-0.minio.default.svc', 'http://minio.Default'].map(
    (at): Row => [`a server at ${at}`, { stores: [servedAt(at)] }, 'namespace', /^Problem/],
  ),
  ['a server in another namespace', { stores: [servedAt('http://s3.s3.svc:7070')] }, 'namespace', /^Good/],
  [
    'a server in another namespace',
    { stores: [servedAt('http://s3.s3.svc:7070')] },
    'kubernetes',
    /^Note the backups would be lost too: store s keeps them in this Kubernetes/,
  ],
  ['a copy outside', { stores: [servedAt('http://s3.s3.svc:7070'), store('far')] }, 'kubernetes', /^Good store far/],
  ...['http://s3.s3:7070', 'http://10.96.0.7', 'http://[fd00::7]', 'http://a:b'].map(
    (at): Row => [`a server at ${at}`, { stores: [servedAt(at)] }, 'kubernetes', /^Unknown/],
  ),
  [
    'the store was ready before an edit',
    { stores: [edited(store('s'))] },
    'data',
    /^Unknown the operator has not checked store s/,
  ],
  [
    'the only copy outside gets no new ones',
    {
      stores: [store('s', volume), store('far')],
      policies: [policy({}, { conditions: [condition('Copied', 'False', 'CopiesFail')] })],
    },
    'namespace',
    /^Note store far has a snapshot of 10 minutes ago/,
  ],
  [
    'snapshots fail',
    { status: { conditions: [condition('BackedUp', 'False', 'RunsFail')] } },
    'bucket',
    /^Note.*status c/,
  ],
  ...(['data', 'bucket'] as const).map(
    (id): Row => [
      'a suspended policy is named',
      { policies: [edited(policy({ suspend: true }), { name: 'nightly' })] },
      id,
      /resume policy nightly.*kubectl raftsman resume nightly -n default/,
    ],
  ),
  [
    'a suspended fleet',
    { policies: [edited(policy({ suspend: true }), { labels: { 'raftsman.dev/fleet': 'all' } })] },
    'data',
    /raftsman resume all /,
  ],
  ['a pod is being deleted', { leavingPod: 1 }, 'member', /^Problem writes would stop: c-1/],
  ['one member', { on: ['a1'] }, 'member', /^Problem.*only one member.*scale raftcluster c -n default --replicas=3/],
  ['a member is down', { down: [1] }, 'zone', /^Problem writes would stop: c-1 does not serve.*status c/],
  ['no operator has seen it yet', { unreadyPod: 1 }, 'member', /^Problem.*c-1 does not serve/],
  ['the majority is down', { down: [1, 2] }, 'member', /^Problem writes have stopped already: c-1 and c-2/],
  ['the operator cannot reach a member', { down: [1], member: { 1: { state: 'Unseen' } } }, 'member', /^Unknown/],
  ['it is full', { status: { alarms: [{ type: 'NoSpace', member: 'c-0', message: 'full' }] } }, 'member', /^Problem/],
  ['a learner has no vote', { member: { 2: { role: 'Learner' } } }, 'member', /^Problem.*two members/],
  ['hibernated', { on: [], spec: { replicas: 0 } }, 'node', /^Unknown the cluster hibernates/],
  ['hibernated', { on: [], spec: { replicas: 0 } }, 'disks', /^Unknown the cluster hibernates/],
  [
    'two on a node',
    { on: ['a1', 'a1', 'b1'], free: ['c1'] },
    'node',
    /^Problem.*c-0 and c-1 are on a1 +kubectl raftsman replace c -n default c-1$/,
  ],
  [
    'the free node is tainted',
    { on: ['a1', 'a1', 'b1'], free: ['c1'], node: { c1: { taints: [{ key: 'k', effect: 'NoSchedule' }] } } },
    'node',
    /need 3 nodes. They can use only 2/,
  ],
  ['a single node', { on: ['a1', 'a1', 'a1'] }, 'node', /autoscaler.*topologySpreadConstraints.*need 3 nodes/],
  [
    'five in two zones',
    { on: ['a1', 'a2', 'a3', 'b1', 'b2'] },
    'zone',
    /^Problem.*c-0, c-1 and c-2 are in a.*need 3 zones/,
  ],
  ['five in three zones', { on: ['a1', 'a2', 'b1', 'b2', 'c1'] }, 'zone', /^Good.*5 members in 3 zones/],
  ['one of them is down', { on: ['a1', 'a2', 'b1', 'b2', 'c1'], down: [4] }, 'zone', /^Problem.*c-4 does not serve/],
  ['a Kubernetes in one zone', { on: ['a1', 'a2', 'a3'] }, 'zone', /^Note writes would stop: all nodes/],
  ['no zones', { on: ['x1', 'x2', 'x3'] }, 'zone', /^Unknown node x1 has no label/],
  ['no right', { hidden: ['nodes'] }, 'zone', /^Unknown you may not list nodes/],
  ['no right for Nodes is needed', { hidden: ['nodes', 'pods'] }, 'node', /^Good/],
  ['no right', { hidden: ['raftsnapshots'], runs: [] }, 'data', /^Unknown you may not list raftsnapshots/],
  ['no snapshot', { runs: [] }, 'data', /^Problem there is no good snapshot.*snapshot c/],
  [
    'a policy that was suspended before a snapshot closed its gap',
    { policies: [policy({ suspend: true }, { changes: behindGap })] },
    'data',
    /you would lose the writes since the backup of 8 minutes ago/,
  ],
  ['no restore test', { runs: [snapshot('n')] }, 'data', /^Note you would lose 4 seconds.*verify c/],
  ['only snapshots', { policies: [withoutChanges] }, 'data', /^Note.*backup of 10 minutes ago.*spec.changes/],
  ['a suspended policy', { policies: [policy({ suspend: true })] }, 'data', /^Note.*10 minutes ago.*resume/],
  [
    'no operator reports',
    { policies: [policy({}, { changes: { ...changes, updateTime: ago(7200) } })] },
    'data',
    /^Problem you would lose 2 hours/,
  ],
  [
    'snapshots fail',
    { status: { conditions: [condition('BackedUp', 'False', 'RunsFail')] } },
    'data',
    /^Problem.*Backups fail/,
  ],
  ['the store is away', { stores: [storeOf('s', false)] }, 'data', /^Problem no backup can be read/],
  [
    'a restore test without its duration',
    { runs: [snapshot('n', {}, { verification: { mode: 'Restore', time: ago(500) } })] },
    'data',
    /^Good.*passed 8 minutes ago/,
  ],
  [
    'stores without a trial',
    { stores: [storeOf('s'), storeOf('far')] },
    'store',
    /^Unknown s and far: ready, but the operator has not tried/,
  ],
  ['a volume', { stores: [store('s', volume)] }, 'namespace', /^Problem the backups would be lost too/],
  [
    'a server beside it',
    { stores: [store('s', { s3: { endpoint: 'http://minio.default.svc:9000' } })] },
    'namespace',
    /^Problem/,
  ],
  [
    'a volume with a copy',
    { stores: [store('s', volume), store('far', secret('far-keys'))] },
    'namespace',
    /^Note store far.*Secret far-keys/,
  ],
  ['the copy is not there yet', { runs: [snapshot('n')] }, 'bucket', /^Note all backups would be lost/],
  [
    'two prefixes of one bucket',
    { stores: [store('s'), store('far', { s3: { bucket: 's', prefix: 'b' } })] },
    'bucket',
    /^Note all backups would be lost/,
  ],
  [
    'copies fail',
    { policies: [policy({}, { conditions: [condition('Copied', 'False', 'CopiesFail')] })] },
    'bucket',
    /^Problem/,
  ],
  [
    'one is slow',
    { times: { 1: slow } },
    'disks',
    /^Problem c-1 took 127 ms for 1 in 100 syncs in the last 3 days for under.*replace c -n default c-1$/,
  ],
  ['all are slow', { times: [slow, slow, slow] }, 'disks', /^Problem.*c-1 and c-2 are slow too.*storageClassName/],
  ['one is slow since today', { times: { 2: { newSyncs: samples(5, 256) } } }, 'disks', /^Problem c-2.*just now/],
  ['one is a little slow', { times: { 2: { syncs: samples(1000, 16) } } }, 'disks', /^Note c-2 took 16 ms/],
  [
    'one is too slow to sync often',
    { times: { 2: slowAmongFew(5) } },
    'disks',
    /^Problem c-2 took 141 ms for 5 of its 20 syncs in/,
  ],
  ['idle after a slow start', { times: { 2: slowAmongFew(4) } }, 'disks', /^Unknown too few writes/],
  ['idle', { times: { 2: { syncs: samples(12, 1) } } }, 'disks', /^Unknown too few writes: c-2 synced 12 times/],
  ['no metrics of one', { times: { 2: { whyUnknown: 'why' } } }, 'disks', /^Unknown why/],
  ['no metrics of one', { times: { 2: { whyUnknown: 'why' } } }, 'network', /^Unknown why/],
  [
    'far apart',
    { times: [{ roundTrips: new Map([['2a', samples(50, 256)]]) }] },
    'network',
    /^Problem.*from c-0 to c-2 took 192 ms.*embedded.electionMilliseconds to 4000/,
  ],
  ['a removed member was far', { times: [{ roundTrips: new Map([['ff', samples(50, 256)]]) }] }, 'network', /^Good/],
  [
    'a small volume',
    { spec: { storage: { size: '1Gi' } } },
    'size',
    /^Problem a volume of 1Gi cannot hold.*spec.storage.size to \d+Gi/,
  ],
  [
    'little memory',
    { spec: { podTemplate: { resources: { limits: { memory: '128Mi' } } } } },
    'size',
    /^Problem 128Mi of memory/,
  ],
  ['no limit', { spec: { podTemplate: {} } }, 'size', /^Note.*no memory limit/],
  [
    'no limit, and live keys that take more heap than as many versions',
    { spec: { podTemplate: {} }, status: { versions: 2.55e6, heapBytes: 2.55e6 * 388 } },
    'size',
    /^Note.*limits.memory to 7Gi .*NODE_OPTIONS/,
  ],
  [
    'no limit, and five million versions',
    { spec: { podTemplate: {} }, status: { versions: 5e6 } },
    'size',
    /^Note.*limits.memory to 8Gi .*NODE_OPTIONS/,
  ],
  [
    'outgrown',
    { status: { conditions: [condition('Undersized', 'True', 'MemoryLow', 'set the limit')] } },
    'size',
    /^Problem set the limit/,
  ],
  ['no policy', { policies: [] }, 'compaction', /^Good keeps all revisions, or 5 minutes at 80 % of the quota/],
  [
    'no policy, and steady growth',
    { policies: [], status: { fullTime: ago(-3 * 3600) } },
    'compaction',
    /^Note.*live keys.*full in about 3 hours.*raftsman usage/,
  ],
  [
    'no policy, and no room',
    { policies: [], status: { nearQuota: { trouble: { reason: 'DataFillQuota', message: 'not enough' } } } },
    'compaction',
    /^Problem not enough.*raftsman usage/,
  ],
  ['it only defragments', { policies: [compaction({})] }, 'compaction', /^Good keeps all revisions, or 5 minutes/],
  [
    'by a flag',
    { policies: [], spec: { engine: { type: 'Etcd', flags: { 'auto-compaction-retention': '1h' } } } },
    'compaction',
    /^Good/,
  ],
  [
    'it fills up',
    { policies: [compaction({})], status: { fullTime: ago(-3 * 3600) } },
    'compaction',
    /^Note.*If live keys are what grows.*full in about 3 hours/,
  ],
  [
    'it fails',
    { policies: [compaction(undefined, [condition('Degraded', 'True', 'RunsFail')])] },
    'compaction',
    /^Problem policy tidy/,
  ],
  ['one is missing', { stores: [store('s')] }, 'store', /^Problem far: it does not exist/],
  ['only the operator has reached it', { runs: [snapshot('n')] }, 'store', /^Unknown far: .*no Job has stored/],
  [
    'no Job has succeeded',
    { runs: [snapshot('n', {}, { conditions: [condition('Complete', 'False', 'Failed')] })] },
    'store',
    /^Unknown s and far: .*no Job has stored/,
  ],
  [
    'snapshots that were found in the bucket',
    { runs: [snapshot('n', {}, { completionTime: ago(1000 * 86_400) })] },
    'store',
    /^Unknown s and far: .*no Job has stored/,
  ],
  ['late lists', { stores: [store('s', {}, { ...works, lists: false }), store('far')] }, 'store', /^Problem s: lists/],
  [
    'refused parts',
    { stores: [store('s', {}, { ...works, fault: 'LargeSaves', message: 'no' }), store('far')] },
    'store',
    /^Problem s: .*over 8 MiB will fail: no/,
  ],
  [
    'a slow trial',
    { stores: [store('s', {}, { ...works, fault: 'Unfinished', message: 'no' }), store('far')] },
    'store',
    /^Unknown s: .*did not finish/,
  ],
  [
    'versions and no write-once',
    { stores: [store('s'), store('far', {}, { ...works, writeOnce: false, keepsVersions: true })] },
    'store',
    /^Note far: .*write-once.*keeps deleted/,
  ],
  ['no write-once', { stores: [store('s'), store('far', {}, { ...works, writeOnce: false })] }, 'store', /^Note far:/],
  [
    'a write-only key',
    { stores: [store('s'), store('far', {}, { id: '1', message: 'denied' })] },
    'store',
    /^Unknown far:.*denied/,
  ],
  ['too slow for three syncs', { times: { 2: { newSyncs: samples(1, 600) } } }, 'disks', /^Problem c-2.*just now/],
  [
    'one stall among quick syncs',
    { times: { 2: { newSyncs: mixed(1, 1, 1, 1, 600) } } },
    'disks',
    /^Note c-2 took 768 ms for one sync just now/,
  ],
  ['a little slow since today', { times: { 2: { newSyncs: samples(30, 32) } } }, 'disks', /^Note c-2.*just now/],
  [
    'a stall does not hide a slow disk',
    { times: { 1: slow, 2: { newSyncs: mixed(1, 1, 600) } } },
    'disks',
    /^Problem c-1(?!.*c-2)/,
  ],
  ['only the others sync', { times: [busy, busy] }, 'disks', /^Unknown c-2 finished no sync/],
  ['writes wait, and none syncs', { times: [{ hasWaitingWrites: true }] }, 'disks', /^Unknown c-0 finished no sync/],
  ['all sync', { times: [busy, busy, busy] }, 'disks', /^Good/],
  [
    'a new cluster gets a step',
    { times: { 2: { syncs: samples(12, 1) } } },
    'disks',
    /after 88 more writes.*connect c/,
  ],
  [
    'every probe of a link failed',
    { spec: etcd, times: [tripsTo('2a', samples(18, 0))] },
    'network',
    /^Unknown c-0 has not reached c-2/,
  ],
  [
    'failed probes hide slow ones',
    { spec: etcd, times: [tripsTo('2a', mixed(0, 0, 0, 0, 256, 256, 256))] },
    'network',
    /^Problem/,
  ],
  ['an embedded member records no failed probes', { times: [tripsTo('2a', samples(18, 0))] }, 'network', /^Good/],
  ['a link has broken', { times: [{ unreached: ['2a'] }] }, 'network', /^Unknown c-0 has not reached c-2/],
  ['a removed member is out of reach', { times: [{ unreached: ['ff'] }] }, 'network', /^Good/],
  [
    'one member has no samples',
    { times: [tripsTo('1a', samples(50, 2)), tripsTo('0a', []), tripsTo('0a', [])] },
    'network',
    /^Unknown.*to c-2/,
  ],
  [
    'slow since today',
    { times: [{ newRoundTrips: new Map([['2a', samples(4, 256)]]) }] },
    'network',
    /^Problem.*just now/,
  ],
  [
    'too slow for three trips',
    { times: [{ newRoundTrips: new Map([['2a', samples(1, 600)]]) }] },
    'network',
    /^Note.*just now/,
  ],
  [
    'only the spec has the longer timeout',
    { spec: { engine: { embedded: { electionMilliseconds: 4000 } } }, times: [tripsTo('2a', samples(50, 256))] },
    'network',
    /^Problem.*status c/,
  ],
  ['no right', { hidden: ['pods'] }, 'network', /^Unknown you may not list pods/],
  [
    'a claim cannot follow the spec',
    { last: { capacity: '1Gi' }, mayGrow: false },
    'size',
    /^Problem a volume of 1Gi.*cannot grow.*replace c -n default c-2$/,
  ],
  ['a claim has not grown yet', { last: { capacity: '1Gi' } }, 'size', /^Problem a volume of 1Gi.*status c/],
  [
    'a larger size would not be enough',
    { spec: { storage: { size: '1Gi' } }, mayGrow: false },
    'size',
    /^Problem.*spec.storage.size to.*replace c/,
  ],
  ['a claim without a volume', { last: { capacity: undefined } }, 'size', /^Unknown c-2 has no volume/],
  ['a pod has the old limit', { last: { memory: '128Mi' } }, 'size', /^Problem 128Mi of memory.*status c/],
  ['a pod has no limit yet', { last: { memory: undefined } }, 'size', /^Note.*c-2 has no memory limit.*status c/],
  [
    'a pod has the old quota',
    { last: { args: [`--quota-backend-bytes=${8 * 2 ** 30}`] } },
    'size',
    /^Problem.*quota of 8.0 GiB/,
  ],
  ['no right', { hidden: ['persistentvolumeclaims'] }, 'size', /^Unknown you may not list persistentvolumeclaims/],
  ['hibernated', { on: [], spec: { replicas: 0 } }, 'size', /^Unknown the cluster hibernates/],
  [
    'a suspended policy is named',
    { policies: [compaction({ keepSeconds: 60, suspend: true })] },
    'compaction',
    /^Note.*resume policy tidy.*raftsman resume raftcompactionpolicy\/tidy/,
  ],
  [
    'it fills up while suspended',
    { policies: [compaction({ keepSeconds: 60, nearQuota: {}, suspend: true })], status: { fullTime: ago(-3600) } },
    'compaction',
    /^Problem the database would be full.*resume policy tidy/,
  ],
  ['the policy was edited', { policies: [edited(compaction())] }, 'compaction', /^Unknown no operator has looked/],
  [
    'it has never run',
    { policies: [compaction(undefined, [ready], { lastSuccessfulTime: undefined })] },
    'compaction',
    /^Unknown policy tidy has not compacted yet/,
  ],
  [
    'it no longer runs',
    { policies: [compaction(undefined, [ready], { nextScheduleTime: ago(7200) })] },
    'compaction',
    /^Note policy tidy was due 2 hours ago/,
  ],
  [
    'only the spec has the flag',
    {
      policies: [],
      spec: { engine: { type: 'Etcd', flags: { 'auto-compaction-retention': '1h' } } },
      last: { args: [] },
    },
    'compaction',
    /^Note c-2 runs without/,
  ],
];

test.each(rows.map(([name, change, id, expected]) => ({ name, change, id, expected })))(
  '$id: $name',
  ({ change, id, expected }) => {
    const lines = linesOf(change);
    const { result, message, advice, command } = lines[id]!;
    expect([result, message, advice, command].join(' ')).toMatch(expected);
    expect(Object.values(lines).filter((one) => one.result === 'Problem' && !one.advice && !one.command)).toEqual([]);
    // A command stays on one line, so that it can be copied.
    expect(screenOf(change).filter((line) => line.length > 100 && !/^ +kubectl patch /.test(line))).toEqual([]);
  },
);

test('it names every Secret without which a restore would not start, and no other', () => {
  const env = [true, false].map((optional) => ({
    name: `V${optional}`,
    valueFrom: { secretKeyRef: { name: optional ? 'unneeded' : 'proxy', key: 'k', optional } },
  }));
  const spec = {
    tls: { mode: 'Secrets', secrets: { server: 'tls', peer: 'peer', client: 'tls' } },
    podTemplate: { imagePullSecrets: [{ name: 'pull' }] },
  };
  const s3 = { ...secret('credentials').s3, ca: { secret: { name: 'ca', key: 'ca.crt' } } };
  const stores = [
    store('s', { s3, encryption: { secretName: 'keys' }, podTemplate: { env } }),
    store('far', secret('other')),
    store('of-others', secret('unneeded')),
  ];
  expect(linesOf({ spec, stores }).namespace?.secrets).toEqual([
    'ca',
    'credentials',
    'keys',
    'other',
    'peer',
    'proxy',
    'pull',
    'tls',
  ]);
});

const managed = { tls: { mode: 'Managed' } };
const withSeed = { tls: { mode: 'Managed', managed: { seedSecret: 'saved' } } };
const caSecret = (name: string, text: string, labels = {}) =>
  ({ metadata: meta(name, { labels }), data: { 'client-ca.crt': btoa(text) } }) as never;
const [authority, ownCopy] = [caSecret('c-ca', 'new'), caSecret('c-ca-seed', 'new', clusterMarks('c'))];

test.each<[string, Change, Partial<CheckFacts>, string[]]>([
  ['the seed of the CA', { spec: managed }, { ca: { authority, copy: ownCopy } }, ['c-ca-seed']],
  ['the seed that should exist, if it may not look', { spec: managed }, {}, ['c-ca-seed']],
  ['a seed, never the CA itself', { spec: managed }, { ca: { authority } }, ['c-ca-seed']],
  [
    "the user's seed",
    { spec: withSeed },
    { ca: { authority, copy: ownCopy, given: caSecret('saved', 'new') } },
    ['saved'],
  ],
  ["the operator's copy, while the user's is missing", { spec: withSeed }, { ca: { copy: ownCopy } }, ['c-ca-seed']],
  ["root's Secret", { spec: { engine: { embedded: { users: { enabled: true } } } } }, {}, ['c-root']],
  ['the heartbeat', { policies: [policy({ heartbeat: { secretName: 'beat' } })] }, {}, ['beat']],
  [
    'the heartbeat of the policy for many clusters that covers it',
    { policies: [{ ...policy(), metadata: meta('all-c', { labels: { [FLEET]: 'all' } }) }] },
    {
      fleets: ['all', 'others'].map((name) => ({
        ...policy({ clusterName: undefined, heartbeat: { secretName: name } }),
        metadata: meta(name),
      })),
    },
    ['all'],
  ],
])('among the Secrets to keep is %s, with the command that saves them', (_, change, more, secrets) => {
  const command = 'kubectl raftsman save-secrets c -n default';
  expect(checkCluster({ ...factsOf(change), ...more }).lines.namespace).toMatchObject({ secrets, command });
});

test.each([
  ['on', foundOn(describeRoot(clusterOf('c'), 'holds')), true],
  ['on, and the Secret is missing', foundOn(describeRoot(clusterOf('c'), 'missing')), true],
  ['off', asTheyAre, false],
])("with TLS, root's Secret is kept only if users that spec leaves alone are on: they are %s", (_, report, isKept) => {
  const conditions = [{ ...condition('UsersReady', 'True', report.reason), ...report }];
  expect(linesOf({ spec: managed, status: { conditions } }).namespace?.secrets?.includes('c-root')).toBe(isKept);
});

test.each<[string, object, CheckFacts['ca'], RegExp]>([
  ['is current', withSeed, { authority, given: caSecret('saved', 'new\r\n') }, /^Good/],
  [
    'is out of date',
    withSeed,
    { authority, given: caSecret('saved', 'old') },
    /^Problem.*saved is out of date.*copy all keys of Secret c-ca/,
  ],
  [
    'is missing',
    withSeed,
    { authority, copy: ownCopy },
    /^Problem.*saved does not exist.*copy all keys of Secret c-ca/,
  ],
  [
    'has the usual name, and is out of date',
    managed,
    { authority, copy: caSecret('c-ca-seed', 'old') },
    /^Problem.*out of date/,
  ],
  ['cannot be read', withSeed, undefined, /^Unknown/],
  ["is none, since the seed is the operator's", managed, { authority, copy: ownCopy }, /^undefined/],
])("the user's seed of the CA %s", (_, spec, ca, words) => {
  const { result, message, advice } = checkCluster({ ...factsOf({ spec }), ca }).lines.ca ?? {};
  expect(`${result} ${message} ${advice}`).toMatch(words);
});

test('an external etcd and a product get the lines that apply', () => {
  const common = ['member', 'data', 'namespace', 'kubernetes', 'bucket'];
  expect(Object.keys(linesOf({ external: { engine: 'Etcd' } }))).toEqual([...common, 'compaction', 'store']);
  const ofVault = linesOf({ external: { engine: 'Vault', secretNames: ['token'] }, policies: [withoutChanges] });
  expect(Object.keys(ofVault)).toEqual([...common, 'store']);
  expect(ofVault).toMatchObject({ data: { result: 'Good' }, namespace: { secrets: ['token'] } });
});

test('a node or zone gets a tick exactly if a majority serves after each such loss', async () => {
  const nodes = fc.array(fc.constantFrom('a1', 'a2', 'b1', 'b2', 'c1', 'd1', 'e1'), { minLength: 1, maxLength: 9 });
  const holds = (on: string[], down: number[]) => {
    const survives = (letters: number, absent = down) =>
      on.every(
        (lost) =>
          2 * on.filter((node, at) => !absent.includes(at) && !node.startsWith(lost.slice(0, letters))).length >
          on.length,
      );
    const { node, zone } = linesOf({ on, down });
    expect([node?.result === 'Good', zone?.result === 'Good']).toEqual([survives(2), survives(1)]);
    expect(factsOf({ on }).details.crowding !== undefined).toBe(on.length >= 3 && !survives(2, []));
  };
  await fc.assert(fc.property(nodes, fc.array(fc.nat(12), { maxLength: 2 }), holds), { seed: 1, numRuns: 300 });
});

const near = snapshot('n', {}, { ...tested, key: 'n' });
const far = snapshot('copy', { copyOf: 'n', storeName: 'far' }, { key: 'copy' });
const monthly = snapshot('monthly', {}, { key: 'monthly', completionTime: ago(40 * 86_400) });
const noRoom = snapshot('full', {}, { conditions: [], completionTime: ago(9), failureCode: 'STORE_FULL' });

test.each([
  ['no archive is left', [marked(near, 'Missing')], 'Problem Problem Problem Problem', 'it has lost 1 archive'],
  ['only the copy is left', [marked(near, 'Missing'), far], 'Problem Note Note Problem', 'store far has a snapshot'],
  ['the copy is cold', [near, marked(far, 'Cold')], 'Good Good Note Note', 'no second bucket has a copy'],
  ['an old archive is cold', [near, far, marked(monthly, 'Cold')], 'Good Good Good Note', '1 archive in cold storage'],
  ['no store tells', [near, far].map((one) => marked(one, 'Unknown')), 'Unknown Unknown Unknown Good', 'does not tell'],
  [
    'the second store does not tell',
    [near, marked(far, 'Unknown')],
    'Good Good Unknown Good',
    'store far does not tell',
  ],
  ['the last snapshot found no room', [near, far, noRoom], 'Good Good Good Problem', 'it had no room'],
])('the lines on backups rest on what the stores have: %s', (_, runs, results, words) => {
  const { data, namespace, bucket, store } = linesOf({ runs });
  const lines = [data!, namespace!, bucket!, store!];
  expect(lines.map(({ result }) => result).join(' ')).toBe(results);
  expect(lines.map(({ message }) => message).join()).toContain(words);
});

test('for a full bucket with versions, the advice is not to delete archives', () => {
  const [found, oldest, older] = ['found', 'held', 'last'].map((keptFor, at) => {
    const own = snapshot(keptFor, { deletionPolicy: 'Delete' }, { keptFor, completionTime: ago(900_000 - at) });
    // An earlier cluster has written the first, so marking it would free nothing.
    return { ...own, status: { ...own.status, key: at === 0 ? 'default/c/found-0badcafe.snap' : keyOfArchive(own) } };
  });
  const adviseOn = (trial: object) =>
    JSON.stringify(
      linesOf({ runs: [found!, oldest!, older!, near, far, noRoom], stores: [store('s', {}, trial), store('far')] })
        .store,
    );
  expect(adviseOn(works)).toContain('kubectl annotate raftsnapshot last -n default raftsman.dev/expired=true');
  expect(adviseOn({ ...works, keepsVersions: true })).not.toContain('expired=true');
  expect(adviseOn({ ...works, keepsVersions: true })).toMatch(/deleting frees nothing.*lifecycle rule/);
});

test('a difference between clocks is named', () => {
  expect(linesOf({ status: { operatorClockAheadSeconds: -120 } }).clocks).toMatchObject({
    result: 'Note',
    message: expect.stringContaining("120 s behind the API server's"),
  });
  const conditions = [ready, condition('ChangesArchived', 'True', 'ClockDiffers')];
  expect(linesOf({ policies: [policy({}, { conditions })] }).clocks?.result).toBe('Problem');
});

const backupOf = (id: string, seconds: number, revision = 40) => {
  const until = Date.parse(ago(seconds));
  return { kind: 'One', clusterId: id, datedAt: until, writtenAt: until, spans: [{ id, from: 0, until, revision }] };
};
const none = { kind: 'None' };

test.each<[string, Change, object, string, RegExp]>([
  [
    'the newest data',
    {},
    { s: backupOf('a', 5), far: backupOf('a', 600, 9) },
    'Good',
    /^it would restore the data of 5 seconds ago, from store s$/,
  ],
  [
    'a backup, but without whenEmpty: Wait',
    { spec: { autoRestore: { storeName: 's' } } },
    { s: backupOf('a', 5), far: none },
    'Note',
    /from store s$/,
  ],
  [
    'data that have outgrown the size of new disks',
    { status: { sizeBytes: 2 ** 42 } },
    { s: backupOf('a', 5), far: none },
    'Problem',
    /^it would be refused: .*new disks.*spec\.storage\.size/,
  ],
  ['only the copy', {}, { s: none, far: backupOf('a', 600) }, 'Good', /10 minutes ago, from store far$/],
  [
    'a rival',
    {},
    { s: backupOf('a', 5), far: backupOf('b', 600) },
    'Problem',
    /wait for your choice.*a .* does not continue b/,
  ],
  ['another cluster’s data', {}, { s: backupOf('b', 5), far: none }, 'Problem', /of history b, and this cluster has a/],
  [
    'empty stores, whatever the records say',
    { spec: { autoRestore: { storeName: 's' } } },
    { s: none, far: none },
    'Problem',
    /start empty/,
  ],
  ['a store that is gone', { stores: [store('far')] }, {}, 'Problem', /wait for store s/],
  [
    'a copy that is gone',
    { stores: [store('s')] },
    { s: backupOf('a', 5) },
    'Note',
    /without an answer from store far/,
  ],
  [
    'stores that only pods can read',
    { runs: [snapshot('n', {}, { clusterId: 'a', revision: 9, startTime: ago(600) })] },
    {},
    'Unknown',
    /10 minutes ago, from store s. This rests on the operator's records/,
  ],
  [
    'stores that only pods can read, and without whenEmpty: Wait',
    {
      spec: { autoRestore: { storeName: 's' } },
      runs: [snapshot('n', {}, { clusterId: 'a', revision: 9, startTime: ago(600) })],
    },
    {},
    'Unknown',
    /This rests on the operator's records/,
  ],
  [
    'a store that only pods can read, and a copy that is gone',
    { stores: [store('s')], runs: [snapshot('n', {}, { clusterId: 'a', revision: 9, startTime: ago(600) })] },
    {},
    'Note',
    /without an answer from store far.*This rests on the operator's records/,
  ],
  [
    'records of two histories, and a status that has lost its restore',
    {
      runs: [
        snapshot('n', {}, { clusterId: 'a', revision: 9, startTime: ago(600) }),
        snapshot('old', {}, { clusterId: 'b', revision: 5, startTime: ago(1000 * 86_400) }),
      ],
    },
    {},
    'Unknown',
    /^the operator's records do not say whether .* stores s and far were not read from here$/,
  ],
])('a rebuild with %s', (_, change, answers, result, words) => {
  const autoRestore = { storeName: 's', whenEmpty: 'Wait' };
  const facts = factsOf({ spec: { autoRestore }, status: { clusterId: 'a' }, ...change });
  const { rebuild } = checkCluster({ ...facts, backups: new Map(Object.entries(answers)) }).lines;
  expect(rebuild).toMatchObject({ result, message: expect.stringMatching(words) });
});

test.each([
  ['Note', undefined],
  ['Problem', { storeName: 's' }],
])('the annotation that would start a rebuilt cluster empty is a %s with autoRestore %j', (result, autoRestore) => {
  const facts = factsOf({ spec: { autoRestore } });
  const metadata = { ...facts.cluster.metadata, annotations: { 'raftsman.dev/accept-loss': 'all' } };
  const { rebuild } = checkCluster({ ...facts, cluster: { ...facts.cluster, metadata } }).lines;
  expect(rebuild).toMatchObject({
    result,
    command: 'kubectl annotate raftcluster c -n default raftsman.dev/accept-loss-',
  });
});

test.each([
  ['Good', [condition('Heartbeat', 'True', 'HeartbeatSent')]],
  ['Note', [condition('Heartbeat', 'False', 'HeartbeatWithheld')]],
  ['Problem', [condition('Heartbeat', 'False', 'HeartbeatSecretInvalid')]],
  ['Problem', [condition('Heartbeat', 'False', 'HeartbeatFailed')]],
  ['Unknown', []],
])('the heartbeat is %s with %j', (result, conditions) => {
  const policies = [policy({ heartbeat: { secretName: 'h' } }, { conditions: [ready, ...conditions] })];
  expect(linesOf({ policies }).heartbeat?.result).toBe(result);
  expect(screenOf({ policies })).toContain('If backups stop');
});

test('a suspended policy comes before a missing restore test', () => {
  const { data } = linesOf({ runs: [snapshot('n')], policies: [policy({ suspend: true })] });
  expect(data).toMatchObject({
    message: expect.stringMatching(/No restore test/),
    command: 'kubectl raftsman resume p -n default',
  });
});
