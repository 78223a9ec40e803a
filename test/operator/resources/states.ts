/**
 * Objects of every kind in each state that users see, with the status that the operator writes, and the conclusion of a
 * program that waits for them.
 */
import type { AnyCluster } from '../../../src/api/cluster.ts';
import type { RaftCompaction } from '../../../src/api/compaction.ts';
import { raftClient, raftCompaction, raftCompactionPolicy, withDefaults } from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import type { KubeObject, Live } from '../../../src/kube/objects.ts';
import { compactionRuns } from '../../../src/operator/backups/policy/compaction-policy.ts';
import { findPolicyObstacle } from '../../../src/operator/backups/policy/policy-controller.ts';
import { planPolicy } from '../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotObstacle, snapshotRuns } from '../../../src/operator/backups/policy/snapshot-policy.ts';
import { planSnapshot } from '../../../src/operator/backups/snapshot/snapshot-plan.ts';
import type { SnapshotObserved } from '../../../src/operator/backups/snapshot/snapshot-types.ts';
import { planStore, type StoreFinding } from '../../../src/operator/backups/store/store-plan.ts';
import type { ClusterObserved } from '../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../src/operator/clusters/managed/cluster-plan.ts';
import { type CompactionObserved, planCompaction } from '../../../src/operator/compaction/compaction-plan.ts';
import { compactionStatus, completed } from '../../../src/operator/compaction/compaction-status.ts';
import { planRecovery } from '../../../src/operator/restores/recovery/recovery-plan.ts';
import type { RecoveryObserved } from '../../../src/operator/restores/recovery/recovery-types.ts';
import type { AnyRestoreObserved } from '../../../src/operator/restores/restore-plan.ts';
import { planRestore } from '../../../src/operator/restores/restore-plan.ts';
import { restoreStatus } from '../../../src/operator/restores/restore-status.ts';
import { type ClientReport, reportClient } from '../../../src/operator/users/clients/client-status.ts';
import { look, running } from '../clusters/managed/scene.ts';
import type { Verdict } from '../start/kstatus.ts';
import {
  archiveResult,
  clusterOf,
  completeJob,
  diskOf,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  memberPod,
  meta,
  now,
  ownerOf,
  policyOf,
  recoveryOf,
  restoreOf,
  settings,
  snapshotOf,
  storeOf,
  viewsOf,
} from './objects.ts';

export type State = readonly [kind: string, state: string, verdict: Verdict, object: Live<KubeObject>];

/** The object with the status from this plan. */
function after(object: Live, actions: readonly { readonly kind: string }[]): Live {
  const written = actions.find((action): action is { kind: 'status'; status: object } => action.kind === 'status');
  return written ? ({ ...object, status: written.status } as Live) : object;
}

const cluster = (observed: ClusterObserved): Live => after(observed.cluster, planCluster(observed, now).actions);
const asleep = running({ spec: { replicas: 0 } });
const operation = { type: 'Compaction', holder: 'RaftCompaction/x', since: '2026-11-22T02:00:00Z' } as const;
const replacement = { step: 'Replacing', since: '2026-11-22T02:00:00Z', lineage: { number: 2 } } as const;

/**
 * The default of `status` in the schema: the API server returns it for an object that no operator has reconciled yet.
 */
const unseen = { observedGeneration: 0 };
const edited = { ...cluster(running()), metadata: { ...meta('c'), generation: 2 } } as Live;

const clusters: readonly (readonly [string, Verdict, Live])[] = [
  ['not reconciled yet', 'InProgress', clusterOf('c', {}, unseen)],
  ['its members start', 'InProgress', cluster({ ...running({ formed: false }), pods: [], views: new Map() })],
  ['it serves', 'Current', cluster(running())],
  ['its spec was changed a moment ago', 'InProgress', edited],
  ['members are replaced', 'InProgress', cluster({ ...running(), pods: [0, 1, 2].map((i) => memberPod('c', i)) })],
  ['a member is away', 'InProgress', cluster({ ...running(), pods: running().pods.slice(1), views: viewsOf('c', 1) })],
  ['it is compacted', 'Current', cluster(running({ status: { ...formedStatus, operation } }))],
  ['its data are replaced', 'InProgress', cluster(running({ status: { ...formedStatus, operation }, replacement }))],
  ['it is paused', 'Current', cluster(running({ spec: { paused: true } }))],
  ['it falls asleep', 'InProgress', cluster(asleep)],
  ['it hibernates', 'Current', cluster({ ...asleep, pods: [], views: new Map() })],
  ['Kubernetes refuses a change', 'Failed', cluster({ ...running(), refused: 'exceeded quota' })],
  [
    'its engine does not accept a setting',
    'Failed',
    cluster(look({ spec: { engine: { type: 'Etcd', version: 'new' } } })),
  ],
  ['disks of another cluster are in its place', 'Failed', cluster(look({ disks: [diskOf('c', 4, 'another', true)] }))],
  ['it is deleted', 'Terminating', cluster(look({ more: { deletionTimestamp: '2026-11-22T02:00:00Z' } }))],
];

const finding = (found: StoreFinding): Live => {
  const store = storeOf('s', null);
  return after(store, planStore(store, found, 1_000, now));
};
const refused = (code: string): Live => finding({ kind: 'refused', code, message: 'it says no' });

const stores: readonly (readonly [string, Verdict, Live])[] = [
  ['not reconciled yet', 'InProgress', { ...storeOf('s', null), status: unseen } as Live],
  ['it is being checked', 'InProgress', finding({ kind: 'checking', message: 'a Job looks' })],
  ['it works', 'Current', finding({ kind: 'ready', location: 's3://snaps', notes: [] })],
  ['its Secret does not exist yet', 'InProgress', finding({ kind: 'secretMissing', secret: 'keys' })],
  ['its server does not answer', 'InProgress', refused('STORE_UNREACHABLE')],
  ['it is full', 'InProgress', refused('STORE_FULL')],
  ['its key has no right', 'Failed', refused('STORE_ACCESS_DENIED')],
  ['its bucket does not exist', 'Failed', refused('STORE_BUCKET_MISSING')],
];

const snapshot = (more: Partial<SnapshotObserved> = {}): Live => {
  const observed = { snapshot: snapshotOf(), cluster: clusterOf('c', {}, formedStatus), store: storeOf() };
  const all = { ...observed, jobs: [], pods: [], settings, ...more };
  return after(all.snapshot, planSnapshot(all, now).actions);
};
const save = (status: Parameters<typeof jobOf>[2]) => jobOf('n-save', ownerOf('RaftSnapshot', 'n'), status);
const saved = save(completeJob);
const taken = failedJob();
const said = (code: string) => JSON.stringify({ error: { code, message: 'no room left', permanent: true } });

const snapshots: readonly (readonly [string, Verdict, Live])[] = [
  ['not reconciled yet', 'InProgress', snapshotOf('n', {}, unseen)],
  ['it waits for its store', 'InProgress', snapshot({ store: storeOf('s', false) })],
  ['it runs', 'InProgress', snapshot()],
  ['it is good', 'Current', snapshot({ jobs: [saved], pods: [endedPod(saved, JSON.stringify(archiveResult))] })],
  ['it failed', 'Failed', snapshot({ jobs: [save(taken)], pods: [endedPod(save(taken), said('STORE_FULL'), 1)] })],
  [
    'it is rejected',
    'Failed',
    snapshot({ jobs: [save(taken)], pods: [endedPod(save(taken), said('JOB_TAKEN_BEFORE'), 1)] }),
  ],
  [
    'it failed under a released version',
    'Failed',
    snapshot({
      snapshot: snapshotOf(
        'n',
        {},
        {
          observedGeneration: 1,
          completionTime: '2026-11-22T02:00:00Z',
          conditions: [
            {
              type: 'Complete',
              status: 'False',
              reason: 'Failed',
              message: 'no room',
              lastTransitionTime: '2026-11-22T02:00:00Z',
            },
          ],
        },
      ),
    }),
  ],
];

const fromArchive = restoreOf({ archive: { storeName: 's', key: 'default/c/n.snap' } });
const restore = (more: Partial<AnyRestoreObserved> = {}): Live => {
  const observed = { restore: fromArchive, store: storeOf(), jobs: [], pods: [], disks: [], inherited: [] };
  return after(fromArchive, planRestore({ ...observed, fingerprints: new Map(), settings, ...more }, now).actions);
};
const equal = { type: 'Complete', status: 'True', reason: 'Succeeded', message: 'it takes writes' } as const;

const restores: readonly (readonly [string, Verdict, Live])[] = [
  ['not reconciled yet', 'InProgress', { ...fromArchive, status: unseen } as Live],
  ['it waits for its store', 'InProgress', restore({ store: storeOf('s', false) })],
  ['it runs', 'InProgress', restore()],
  [
    'it is good',
    'Current',
    { ...fromArchive, status: restoreStatus(fromArchive, [equal], now, { completed: true }) } as Live,
  ],
  ['it is rejected', 'Failed', restore({ target: clusterOf('c2', {}, formedStatus) })],
];

const recovery = recoveryOf();
const recovering = (more: Partial<RecoveryObserved> = {}): Live => {
  const observed = { recovery, pods: [], answers: new Map(), ...more };
  return after(recovery, planRecovery(observed, now).actions);
};
const external = {
  ...clusterOf('c'),
  spec: { external: { endpoints: ['http://e:2379'] } },
} as unknown as Live<AnyCluster>;

const recoveries: readonly (readonly [string, Verdict, Live])[] = [
  ['not reconciled yet', 'InProgress', { ...recovery, status: unseen } as Live],
  ['it waits for its cluster', 'InProgress', recovering()],
  [
    'its cluster has a majority',
    'Current',
    recovering({
      cluster: clusterOf('c', {}, formedStatus),
      answers: new Map([...viewsOf('c')].map(([name, { status }]) => [name, status!])),
    }),
  ],
  ['it is rejected', 'Failed', recovering({ cluster: external })],
];

const ordered = withDefaults(raftCompaction, {
  apiVersion,
  kind: 'RaftCompaction',
  metadata: meta('x'),
  spec: { clusterName: 'c', keepRevisions: 100 },
}) as Live<RaftCompaction>;
const compaction = (more: Partial<CompactionObserved> = {}): Live => {
  const observed = { compaction: ordered, readers: [], quotaBounds: 'sizeBytes', samples: [] } as const;
  return after(ordered, planCompaction({ ...observed, ...more }, now).actions);
};
const failure = { of: 'compact', message: 'the members will not', count: 1, isFinal: true } as const;
const serving = clusterOf('c', {}, formedStatus);
const won = { status: 'True', reason: 'Succeeded', message: 'the oldest revision is 800' } as const;

const compactions: readonly (readonly [string, Verdict, Live])[] = [
  ['not reconciled yet', 'InProgress', { ...ordered, status: unseen } as Live],
  ['it waits for its cluster', 'InProgress', compaction()],
  ['it waits for a snapshot', 'InProgress', compaction({ cluster: serving, readers: ['RaftSnapshot "n"'] })],
  ['it is good', 'Current', { ...ordered, status: compactionStatus(ordered, won, now, completed(now)) } as Live],
  ['it is rejected', 'Failed', compaction({ cluster: serving, failure })],
  ['it failed', 'Failed', compaction({ cluster: serving, failure: { ...failure, isFinal: false, count: 10 } })],
];

const snapshotPolicy = (spec: object = {}, of = serving, store = storeOf()): Live => {
  const policy = policyOf(spec, { lastScheduleTime: '2026-11-22T02:10:00Z' });
  const obstacle = snapshotObstacle(policy, of, store);
  return after(policy, planPolicy(snapshotRuns, { policy, runs: [], obstacle }, now).actions);
};
const compactionPolicy = (spec: object = {}, of = serving): Live => {
  const policy = withDefaults(raftCompactionPolicy, {
    apiVersion,
    kind: 'RaftCompactionPolicy',
    metadata: meta('p'),
    spec: { clusterName: 'c', schedule: '0 3 * * *', keepRevisions: 100, ...spec },
  }) as Live<NonNullable<typeof raftCompactionPolicy.shape>>;
  const obstacle = findPolicyObstacle(policy, of, 'compactions');
  return after(policy, planPolicy(compactionRuns, { policy, runs: [], obstacle }, now).actions);
};
function client(state: ClientReport['state']): Live {
  const spec = { cluster: { name: 'c' }, access: [{ prefix: '/', permission: 'Read' }] };
  const made = withDefaults(raftClient, { apiVersion, kind: 'RaftClient', metadata: meta('api'), spec });
  return { ...made, status: reportClient(made, { state, reason: state, message: state }, now) } as Live;
}
const sleeping = clusterOf('c', { replicas: 0 }, formedStatus);
const forming = clusterOf('c', {}, {});

const policies = (of: typeof compactionPolicy): readonly (readonly [string, Verdict, Live])[] => [
  ['it takes snapshots', 'Current', of()],
  ['it is suspended', 'Current', of({ suspend: true })],
  ['its cluster hibernates', 'Current', of({}, sleeping)],
  ['its cluster starts', 'InProgress', of({}, forming)],
  ['its schedule is invalid', 'Failed', of({ schedule: '0 0 30 2 *' })],
];

const named = (kind: string, states: readonly (readonly [string, Verdict, Live])[]) =>
  states.map(([state, verdict, object]): State => [kind, state, verdict, object]);

export const states: readonly State[] = [
  ...named('RaftCluster', clusters),
  ...named('RaftSnapshotStore', stores),
  ...named('RaftSnapshot', snapshots),
  ...named('RaftRestore', restores),
  ...named('RaftRecovery', recoveries),
  ...named('RaftCompaction', compactions),
  ...named('RaftSnapshotPolicy', policies(snapshotPolicy)),
  ...named('RaftCompactionPolicy', policies(compactionPolicy)),
  ...named('RaftClient', [
    ['its Secret works', 'Current', client('Ready')],
    ['its cluster starts', 'InProgress', client('Reconciling')],
    ['it is refused', 'Failed', client('Stalled')],
  ]),
];
