/**
 * What a RaftSnapshotPolicy adds to a policy: it takes snapshots, copies them into other stores, and has archives
 * verified.
 */

import { CHANGES_ARCHIVED, fillChangesDefaults } from '../../../api/changes.ts';
import type { AnyCluster } from '../../../api/cluster.ts';
import { type Explanation, findCondition, isTrue } from '../../../api/conditions.ts';
import {
  raftCluster,
  raftCompaction,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../../api/kinds.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import { storeNameIn, targetName } from '../../../api/restore.ts';
import { fillRetention } from '../../../api/retention.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { type Key, type KubeObject, keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import { planSnapshotForChanges } from '../../changes/snapshot-for-changes.ts';
import { awaitsBackup, chooseSaver } from '../../compaction/await-backup.ts';
import { mayHaveMissedData } from '../../rebuild/missed-data.ts';
import { markExpired } from '../../resources/backups/archive-ownership.ts';
import { findRestorable, judgeArchive, newestFirst, usesWithKey } from '../../resources/backups/restorable.ts';
import { continueSeries } from '../../resources/backups/snapshot-series.ts';
import { MADE_AT } from '../../resources/conditions/outcome.ts';
import { allClusters, anyCluster, byLabel, type Dependencies, selections } from '../../resources/dependencies.ts';
import {
  BASE,
  BEFORE_COMPACTION,
  CLUSTER,
  COPIED_BY,
  FLEET,
  INTERIM,
  MANAGED_BY,
  POLICY,
  SCHEDULED_AT,
} from '../../resources/labels.ts';
import { findDifference } from '../../resources/members/odd-members.ts';
import { explainReadOnly, isFull, readySince, storeFor } from '../../resources/stores/store-readiness.ts';
import { same } from '../../runtime/manifests.ts';
import { type ControllerDefinition, type Watch, watch } from '../../runtime/runtime-types.ts';
import { copiedBy, isBeingRestored } from '../snapshot/archive-readers.ts';
import { failedWith } from '../snapshot/snapshot-status.ts';
import { awaitedSince } from '../store/existing-archives.ts';
import { listOfOtherWriters } from '../store/other-writers.ts';
import { chooseArchive } from './choose-archive.ts';
import { planCopies } from './copies-plan.ts';
import { planFirstSnapshot } from './first-snapshot.ts';
import { FleetQueues, waitOf, wokenBy } from './fleet-queue.ts';
import { setFormerAside } from './former-cluster.ts';
import { listHeld, planHolds } from './holds-plan.ts';
import { keptOf, toRetention } from './kept-runs.ts';
import { listForDrops } from './key-drops.ts';
import { awaitsKey, listStandIns, planMakeUp } from './make-up.ts';
import { clusterWatch, findPolicyObstacle, policyController } from './policy-controller.ts';
import { hasEnded } from './policy-failures.ts';
import { no, type PolicyVerdict, yes } from './policy-status.ts';
import type { ExtraRun, ObservedCopies, PolicyObserved, RunKind } from './policy-types.ts';
import { listRestoreTimes } from './restore-times.ts';
import { planSnapshotsForCount } from './snapshot-for-count.ts';

export const POLICY_CONTROLLER = 'policy';

export const snapshotRuns: RunKind<RaftSnapshotPolicy, RaftSnapshot> = {
  run: 'snapshot',
  scheduledReason: 'SnapshotScheduled',
  lastName: 'lastSnapshotName',
  retention: (policy) => toRetention(fillRetention(policy.spec.retention), policy),
  /** The message of a rejected snapshot has the keys of archives with its name. No other object has them any more. */
  stays: ({ status }) => findCondition(status?.conditions, 'Complete')?.reason === 'Rejected',
  kept: (observed, now) => {
    const { runs, ofCluster = [] } = observed;
    const held = listHeld(observed, now);
    const restorable = findRestorable(
      [...runs, ...ofCluster.filter(({ spec }) => spec.copyOf !== undefined)],
      usesWithKey,
    );
    const forDrops = listForDrops(observed, now);
    return (run) => ({
      ...keptOf(run, restorable.has(run)),
      isHeld: held.has(run.metadata.name),
      showsDrop: forDrops.includes(run),
    });
  },
  setAside: setFormerAside,
  standIns: listStandIns,
  shown: {
    // Retention rules that this operator does not know may keep snapshots that the others would delete.
    isDryRun: ({ metadata, spec }) => spec.retention.dryRun === true || metadata.unknownFields !== undefined,
    keptFor: ({ status }) => status?.keptFor,
  },
  extra: (observed, now, failures) =>
    snapshotAfterRestore(observed) ??
    snapshotBeforeCompaction(observed, now) ??
    planSnapshotsForCount(observed, now).reduce(
      preferEarlier,
      chooseExtra(planMakeUp(observed, now, failures), snapshotForChanges(observed, now)),
    ) ??
    planFirstSnapshot(observed),
  steps: (observed, expired, now) => {
    const copying = planCopies(observed, expired, now);
    return [
      copying,
      chooseArchive(observed, now),
      planHolds(observed, expired, copying, now),
      // The policy may have selected several clusters before.
      { status: { clusters: undefined } },
      observed.policy.spec.changes ? {} : { status: { snapshotsForChanges: undefined } },
    ];
  },
  /** Without an owner: a user who deletes a policy does not mean to delete its backups. */
  make: ({ metadata, spec, status }, name, scheduled, now) => ({
    apiVersion,
    kind: 'RaftSnapshot',
    metadata: {
      name,
      namespace: metadata.namespace ?? 'default',
      labels: {
        [MANAGED_BY]: 'raftsman',
        [POLICY]: metadata.name,
        [CLUSTER]: spec.clusterName,
        ...(metadata.labels?.[FLEET] === undefined ? {} : { [FLEET]: metadata.labels[FLEET] }),
      },
      annotations: {
        [SCHEDULED_AT]: timestamp(scheduled),
        [MADE_AT]: timestamp(now),
        // It may be the first snapshot after a gap, or the first with some users or times.
        ...(spec.changes &&
          (!isTrue(status?.conditions, CHANGES_ARCHIVED) ||
            ['Users', 'Times'].includes(status?.changes?.wantsSnapshotFor ?? '')) && {
            [BASE]: 'true',
          }),
      },
    },
    spec: {
      clusterName: spec.clusterName,
      storeName: spec.storeName,
      deletionPolicy: spec.deletionPolicy,
      ...(spec.lockDays === undefined ? {} : { lockDays: spec.lockDays }),
    },
  }),
};

export function snapshotObstacle(
  policy: RaftSnapshotPolicy,
  cluster: Live<AnyCluster> | undefined,
  store: Live<RaftSnapshotStore> | undefined,
  others?: readonly KubeObject[],
): PolicyVerdict | undefined {
  const readOnly = explainReadOnly(store);
  if (readOnly) return yes(readOnly.reason, `the policy rests: ${readOnly.message}`);
  const missing = findPolicyObstacle(policy, cluster, 'snapshots', others);
  if (missing) return missing;
  const found = storeFor('write', store, { ...policy.metadata, name: policy.spec.storeName }, others);
  if (found.reason === 'StoreNotFound')
    return no(found.reason, `spec.storeName: ${found.message}: snapshots continue once it exists`);
  return found.reason && no(found.reason, found.message);
}

/** On the snapshot that a policy takes after a restore or a recovery: the ID that this gave the cluster. */
const RESTORED_ID = 'raftsman.dev/restored-cluster-id';

/** Until it is taken, no archive has the data that the cluster has now. */
function snapshotAfterRestore(observed: PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>): ExtraRun | undefined {
  const { policy, runs, restoredClusterId } = observed;
  if (restoredClusterId === undefined || restoredClusterId === policy.status?.restoredClusterId) return undefined;
  // Changes cannot build on a snapshot from before their pod began, so a second one would follow. A late pod gets
  // another reason.
  if (findCondition(policy.status?.conditions, CHANGES_ARCHIVED)?.reason === 'Starting') return undefined;
  const isTaken = runs.some(({ metadata, status }) =>
    [metadata.annotations?.[RESTORED_ID], status?.clusterId].includes(restoredClusterId),
  );
  return {
    // The restore may be long past when a policy is new. Then `planFirstSnapshot` decides.
    isDue: policy.status !== undefined && !isTaken,
    why: 'a restore or a recovery has replaced the data of the cluster',
    annotations: { [RESTORED_ID]: restoredClusterId, ...(policy.spec.changes && { [BASE]: 'true' }) },
    status: { restoredClusterId },
  };
}

function snapshotBeforeCompaction(
  { policy, isAwaited }: PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>,
  now: Date,
): ExtraRun | undefined {
  if (!isAwaited) return undefined;
  return {
    isDue: true,
    why: 'a compaction near the quota is about to delete old revisions',
    annotations: { [INTERIM]: BEFORE_COMPACTION },
    status: { snapshotsNearQuota: continueSeries(policy.status?.snapshotsNearQuota, [], now).next },
  };
}

function snapshotForChanges(
  observed: PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>,
  now: Date,
): ExtraRun | undefined {
  const due = planSnapshotForChanges(observed.policy, observed.runs, now);
  if (due === undefined) return undefined;
  const annotations = { [due.isInterim ? INTERIM : BASE]: 'true', ...(awaitsKey(observed) && { [INTERIM]: 'true' }) };
  return { ...due, isDue: !due.isTaken, annotations };
}

/**
 * One snapshot serves both needs, so the earlier one is taken. But an interim one does not make up for a scheduled one.
 */
function chooseExtra(makeUp: ExtraRun | undefined, forChanges: ExtraRun | undefined): ExtraRun | undefined {
  if (!makeUp || !forChanges?.isDue) return makeUp ?? forChanges;
  const isEarlier = (forChanges.notBefore?.getTime() ?? 0) <= (makeUp.notBefore?.getTime() ?? 0);
  return isEarlier && !(INTERIM in forChanges.annotations) ? forChanges : makeUp;
}

/** Any snapshot counts the keys, so the one for a count is taken only if no other comes first. */
const preferEarlier = (other: ExtraRun | undefined, forCount: ExtraRun): ExtraRun =>
  other && (other.notBefore?.getTime() ?? 0) <= forCount.notBefore!.getTime() ? other : forCount;

/**
 * The snapshots on which the oldest moments of the cluster's other policies build. The follower cuts changes at any
 * snapshot in its store, also at one of a policy that knows nothing of them.
 */
export function listBasesOfOthers(
  policy: RaftSnapshotPolicy,
  policies: readonly RaftSnapshotPolicy[],
  ofCluster: readonly Live<RaftSnapshot>[],
  now: number,
): Live<RaftSnapshot>[] {
  return policies.flatMap(({ metadata, spec: { changes, storeName } }) => {
    if (changes === undefined || metadata.name === policy.metadata.name) return [];
    const start = timestamp(new Date(now - fillChangesDefaults(changes).keepDays * DAY_MS));
    return ofCluster
      .filter((snapshot) => snapshot.spec.storeName === storeName && usesWithKey(snapshot).isBase)
      .filter((snapshot) => (snapshot.status?.completionTime ?? '') <= start)
      .sort(newestFirst)
      .slice(0, 1);
  });
}

function restoredIdOf(cluster: Live<AnyCluster> | undefined): string | undefined {
  const { lineage, operation, conditions, clusterId, autoRestore } = cluster?.status ?? {};
  const isRestored = (lineage ?? autoRestore?.from) !== undefined;
  return isRestored && operation === undefined && isTrue(conditions, 'Available') ? clusterId : undefined;
}

/** Whether the last snapshot found no room. A store with a little room left is ready all the same. */
export function lastSnapshotFoundStoreFull(made: readonly Live<RaftSnapshot>[]): boolean {
  const last = made
    .filter(({ status }) => status?.completionTime !== undefined)
    // No scheduled snapshot makes room for an interim one.
    .filter(({ metadata }) => metadata.annotations?.[INTERIM] === undefined)
    .reduce<Live<RaftSnapshot> | undefined>(
      (newest, snapshot) =>
        (snapshot.status?.completionTime ?? '') > (newest?.status?.completionTime ?? '') ? snapshot : newest,
      undefined,
    );
  return last !== undefined && failedWith(last, 'STORE_FULL');
}

/** Whether the next snapshot finds no room, and deleting an earlier one makes some. */
export function needsSpaceInStore(
  { spec }: RaftSnapshotPolicy,
  store: Live<RaftSnapshotStore> | undefined,
  made: readonly Live<RaftSnapshot>[],
  obstacle: PolicyVerdict | undefined,
): boolean {
  if (spec.deletionPolicy !== 'Delete' || !store) return false;
  // A deleted archive still counts for the quota of such a bucket.
  if (store.status?.trial?.keepsVersions) return false;
  // With any other obstacle, no new snapshot comes that would replace an old one.
  return obstacle === undefined
    ? lastSnapshotFoundStoreFull(made)
    : obstacle.reason === 'StoreNotReady' && isFull(store);
}

/** Why a store of `spec.copies` accepts no copies at present. */
function copiesObstacle(
  { metadata }: Live<RaftSnapshotPolicy>,
  name: string,
  store: Live<RaftSnapshotStore> | undefined,
  others: readonly KubeObject[],
): Explanation | undefined {
  const found = storeFor('write', store, { ...metadata, name }, others);
  if (found.reason === 'StoreNotFound')
    return { reason: found.reason, message: `spec.copies: ${found.message}: copies continue once it exists` };
  // A new store has not been checked yet.
  const isChecked = findCondition(store?.status?.conditions, 'Ready')?.status === 'False';
  return found.reason && isChecked ? found : explainReadOnly(store);
}

function stageOfCopy({ metadata, status }: Live<RaftSnapshot>): string {
  const reason = findCondition(status?.conditions, 'Complete')?.reason;
  return [metadata.labels?.[COPIED_BY], metadata.deletionTimestamp, status?.completionTime, reason].join(' ');
}

export function snapshotPolicyController(deps: Dependencies): ControllerDefinition<RaftSnapshotPolicy> {
  const { views } = deps;
  const { own } = selections(deps.namespace);
  const queues = new FleetQueues();

  /**
   * Whether a snapshot or a copy must not be deleted: a restore or a copy still reads it, or a field that this operator
   * does not know may protect it. A restore of a snapshot may also read its copies.
   */
  function isNeeded(snapshot: Live<RaftSnapshot>): boolean {
    const { copyOf } = snapshot.spec;
    const key = keyOf(snapshot);
    return (
      snapshot.metadata.unknownFields !== undefined ||
      isBeingRestored(views, key) ||
      (copyOf !== undefined && isBeingRestored(views, keyBeside(snapshot, copyOf))) ||
      copiedBy(views, key).length > 0
    );
  }

  function copiesOf(policy: Live<RaftSnapshotPolicy>): ObservedCopies<RaftSnapshot> {
    const stores = (policy.spec.copies ?? []).map(
      ({ storeName }) => [storeName, views.stores.get(keyBeside(policy, storeName))] as const,
    );
    return {
      made: views.snapshots.byIndex('copiedBy', keyOf(policy)),
      obstacles: new Map(
        stores.flatMap(([name, store]) => {
          const obstacle = copiesObstacle(policy, name, store, views.stores.cache.list());
          return obstacle ? [[name, obstacle]] : [];
        }),
      ),
      readySince: new Map(
        stores.flatMap(([name, store]) => {
          const since = readySince(store);
          return since === undefined ? [] : [[name, since]];
        }),
      ),
    };
  }

  /** The policies that take snapshots into this store, or copies. */
  const ofStore = (store: Live): readonly Key[] => [
    ...views.policies.cache.byIndex('store', keyOf(store)).map(keyOf),
    ...views.policies.cache
      .list()
      .filter(({ metadata }) => metadata.namespace === store.metadata.namespace)
      .filter(({ spec }) => spec.copies?.some(({ storeName }) => storeName === store.metadata.name))
      .map(keyOf),
  ];

  const watches: Watch[] = [
    clusterWatch(raftCluster, own, views.policies),
    watch({
      kind: raftCluster,
      selector: own,
      keys: (cluster) => views.policies.cache.byIndex('cluster', keyOf(cluster)).map(keyOf),
      changed: (before, after) =>
        restoredIdOf(before) !== restoredIdOf(after) || !same(before.status?.firstStart, after.status?.firstStart),
    }),
    watch({
      kind: raftCompaction,
      selector: own,
      keys: (run) => views.policies.cache.byIndex('cluster', keyBeside(run, run.spec.clusterName)).map(keyOf),
      changed: (before, after) => awaitsBackup(before) !== awaitsBackup(after),
    }),
    watch({
      kind: raftSnapshotStore,
      selector: own,
      keys: ofStore,
      changed: (before, after) =>
        findCondition(before.status?.conditions, 'Ready')?.reason !==
          findCondition(after.status?.conditions, 'Ready')?.reason ||
        before.status?.earlierArchives !== after.status?.earlierArchives,
    }),
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: byLabel(COPIED_BY),
      changed: (before, after) => stageOfCopy(before) !== stageOfCopy(after),
    }),
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: (snapshot) =>
        views.policies.cache.byIndex('cluster', keyBeside(snapshot, snapshot.spec.clusterName)).map(keyOf),
      changed: (before, after) => judgeArchive(before) !== judgeArchive(after) || hasEnded(before) !== hasEnded(after),
    }),
    watch({
      // A snapshot has ended: the next in the queue begins at once.
      kind: raftSnapshot,
      selector: own,
      keys: (snapshot) => wokenBy(deps, queues, snapshot),
      changed: (before, after) =>
        before.status?.completionTime !== after.status?.completionTime ||
        before.metadata.deletionTimestamp !== after.metadata.deletionTimestamp,
    }),
    watch({
      // Snapshots that a restore was reading may be deleted once it has ended.
      kind: raftRestore,
      selector: own,
      keys: (restore) => {
        const { snapshotName } = restore.spec.source;
        const snapshot = snapshotName === undefined ? undefined : views.snapshots.get(keyBeside(restore, snapshotName));
        const storeName = storeNameIn(restore.spec.source);
        if (storeName !== undefined)
          return views.policies.cache.byIndex('store', keyBeside(restore, storeName)).map(keyOf);
        return snapshot ? byLabel(POLICY)(snapshot) : [];
      },
      changed: (before, after) => before.status?.completionTime !== after.status?.completionTime,
    }),
    watch({
      // A restore that puts keys back ends the notice of their drop.
      kind: raftRestore,
      selector: own,
      keys: (restore) => views.policies.cache.byIndex('cluster', keyBeside(restore, targetName(restore))).map(keyOf),
      changed: (before, after) => before.status?.completionTime !== after.status?.completionTime,
    }),
  ];
  return policyController(deps, {
    name: POLICY_CONTROLLER,
    runs: snapshotRuns,
    policyType: raftSnapshotPolicy,
    policies: views.policies,
    runType: raftSnapshot,
    made: views.snapshots,
    look: (policy, made) => {
      const store = views.stores.get(keyBeside(policy, policy.spec.storeName));
      const cluster = anyCluster(views, keyBeside(policy, policy.spec.clusterName));
      // Existing objects of the kind that is missing. A missing cluster is reported first.
      const others = cluster ? (store ? undefined : views.stores.cache.list()) : allClusters(views);
      const obstacle = snapshotObstacle(policy, cluster, store, others);
      const copies = copiesOf(policy);
      const clusterKey = keyBeside(policy, policy.spec.clusterName);
      const ofCluster = views.snapshots.byIndex('cluster', clusterKey);
      // While members differ, only an earlier snapshot may have the right data.
      const agreedTime = (cluster && findDifference(cluster) && cluster.status?.comparison?.agreedTime) ?? '';
      const full = needsSpaceInStore(policy, store, made, obstacle);
      const needed = [
        ...made.filter(
          (snapshot) => usesWithKey(snapshot).restores && (snapshot.status?.completionTime ?? '') <= agreedTime,
        ),
        ...[...made, ...copies.made].filter(isNeeded),
        ...listBasesOfOthers(policy, views.policies.byIndex('cluster', clusterKey), ofCluster, deps.clock.now()),
      ];
      return {
        obstacle,
        ofCluster,
        copies,
        needed: new Set(needed.map(({ metadata }) => metadata.name)),
        shared: new Set(
          listOfOtherWriters(policy, store, made, deps.clock.now(), full).map(({ metadata }) => metadata.name),
        ),
        full,
        restoredClusterId: restoredIdOf(cluster),
        searchesSince: store && awaitedSince(store) && readySince(store),
        mayLackData: cluster && store && mayHaveMissedData(cluster, store),
        isAwaited:
          views.compactions.byIndex('cluster', clusterKey).some(awaitsBackup) &&
          chooseSaver(views.policies.byIndex('cluster', clusterKey), new Date(deps.clock.now()))?.metadata.name ===
            policy.metadata.name,
        counted: deps.keys.of(clusterKey),
        followed: deps.changes.inStores(clusterKey).find(({ report }) => report?.noLeaseAfter !== undefined)?.report,
        restoreTimes: listRestoreTimes(cluster, views.restores.byIndex('target', clusterKey)),
      };
    },
    hold: (snapshot) => markExpired(deps, snapshot),
    queue: {
      wait: (policy, run, scheduled) => waitOf(deps, queues, policy, run, scheduled),
      leave: (policy) => queues.leave(policy),
    },
    watches,
  });
}
