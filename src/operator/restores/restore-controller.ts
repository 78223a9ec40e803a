/** Reconciles RaftRestores: verify, create, compare. */

import { fillChangesDefaults } from '../../api/changes.ts';
import { awaitsData, isExternal, type RaftCluster } from '../../api/cluster.ts';
import { raftCluster, raftRestore, raftSnapshot, raftSnapshotStore } from '../../api/kinds.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import {
  isPutBack,
  type RaftRestore,
  type RaftRestoreStatus,
  storeNameIn,
  storeNameOf,
  targetName,
} from '../../api/restore.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { isAlreadyExists, isInvalid } from '../../kube/errors.ts';
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../kube/finalizers.ts';
import { jobs, type Pod, persistentVolumeClaims, pods } from '../../kube/kinds.ts';
import { type Key, type KubeObject, keyBeside, keyOf, type Live, type Manifest, refOf } from '../../kube/objects.ts';
import { actOnServer, listServers } from '../archive-server/server-writes.ts';
import { goodCopies } from '../backups/snapshot/archive-readers.ts';
import { RevisionMemory } from '../compaction/revision-history.ts';
import { writeRecord } from '../resources/conditions/outcome.ts';
import { anyCluster, byLabel, type Dependencies, selections, type Views } from '../resources/dependencies.ts';
import { type JobsObserved, runningPods } from '../resources/jobs/job-state.ts';
import { OwnedJobs, type OwnerAction } from '../resources/jobs/owned-jobs.ts';
import { ARCHIVE_SERVER, CLUSTER, isMember, RESTORE } from '../resources/labels.ts';
import { jobNames } from '../resources/names.ts';
import { holdsLock, REPLACING_FINALIZER, writeLock } from '../resources/replacement/lock.ts';
import { changesUse, isReadable } from '../resources/stores/store-readiness.ts';
import { hasNewCa } from '../resources/tls/ca-seed.ts';
import { secretNames } from '../resources/tls/certificates.ts';
import { messageOf } from '../runtime/event-words.ts';
import { readAgain } from '../runtime/latest.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../runtime/runtime-types.ts';
import { createOnce } from '../runtime/writes.ts';
import type { InPlaceObserver } from './in-place/observe-members.ts';
import { inPlaceObserver } from './in-place/observe-members.ts';
import { isOfRestore } from './new-cluster/cluster-name.ts';
import { isForFirstStart } from './new-cluster/first-start.ts';
import { withLabelsCure } from './new-cluster/new-cluster-plan.ts';
import { type RestoredMembers, restoredMembers } from './new-cluster/new-members.ts';
import { observePutBack } from './put-back/observe-put-back.ts';
import { isWriting } from './put-back/put-back-status.ts';
import { tellClients } from './put-back/tell-clients.ts';
import type { AnyRestoreObserved } from './restore-plan.ts';
import { planRestore } from './restore-plan.ts';
import { planEnd } from './restore-status.ts';
import type { Archive, RestoreAction } from './restore-types.ts';
import { observeSafety } from './source/safety-snapshot.ts';

const RESTORE_CONTROLLER = 'restore';

export interface RestoreController {
  readonly definition: ControllerDefinition<RaftRestore>;
  close(): void;
}

/** `revisions`: which revision each cluster has reached at what time. */
export function restoreController(
  deps: Dependencies,
  revisions: Pick<RevisionMemory, 'ofAllLineages'> = new RevisionMemory(),
): RestoreController {
  const { client, views } = deps;
  const own = new OwnedJobs<RaftRestore>(deps, {
    controller: RESTORE_CONTROLLER,
    index: 'restore',
    names: Object.values(jobNames),
    isDone: hasEnded,
  });
  const wake = (key: Key) => deps.manager.enqueue(RESTORE_CONTROLLER, key);
  const members = restoredMembers(deps, wake);
  const inPlace = inPlaceObserver(deps, revisions, wake);

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const { log, signal } = context;
    const now = new Date(context.now);
    const restore = views.restores.get(key);
    if (!restore || (restore.metadata.deletionTimestamp !== undefined && !isNeeded(views, restore))) {
      if (restore) await removeFinalizer(client, raftRestore, restore, REPLACING_FINALIZER);
      members.forget(key);
      inPlace.forget(key);
      own.forget(key);
      return {};
    }
    if (hasEnded(restore) && !isNeeded(views, restore) && hasFinalizer(restore, REPLACING_FINALIZER))
      await removeFinalizer(client, raftRestore, restore, REPLACING_FINALIZER);
    const unconfirmed = findTargetToConfirm(views, restore);
    if (unconfirmed && !(await readAgain(client, raftCluster, unconfirmed, signal))) return {};
    /** Why the API server will always refuse the cluster. */
    let refused: string | undefined;
    const perform = async (
      action: Exclude<RestoreAction, OwnerAction>,
      current: Live<RaftRestore>,
    ): Promise<Live<RaftRestore>> => {
      switch (action.kind) {
        case 'status': {
          if (!hasEnded(current)) await tellClients(deps, { ...current, status: action.status });
          const begins = isChanging(action.status) && !isUnderway(current);
          const finalized = begins ? await addFinalizer(client, raftRestore, current, REPLACING_FINALIZER) : current;
          return writeRecord(client, raftRestore, views.restores, finalized, action.status);
        }
        case 'createCluster':
          refused = await createCluster(deps, action.cluster);
          if (refused === undefined)
            log.info('restored cluster created', { restore: key, cluster: action.cluster.metadata.name });
          return current;
        case 'createSnapshot':
          await createOnce<RaftSnapshot>(client, raftSnapshot, views.snapshots, current, action.snapshot);
          return current;
        case 'lock':
          await writeLock(deps, observed.target, action);
          return current;
        case 'createServer':
        case 'deleteServer':
          await actOnServer(deps, current, action, signal);
          return current;
      }
    };
    const observed = await observe(deps, own, { members, inPlace, revisions }, restore, now, signal);
    const result = await own.carryOut(restore, planRestore(observed, now), context, perform);
    if (refused === undefined) return result;
    const current = views.restores.get(key) ?? restore;
    return own.carryOut(
      current,
      planEnd({ ...observed, restore: current }, 'Rejected', refused, now),
      context,
      perform,
    );
  }

  return {
    definition: {
      name: RESTORE_CONTROLLER,
      kind: raftRestore,
      selector: selections(deps.namespace).own,
      watches: watchesOf(deps),
      workers: deps.workers,
      reconcile,
    },
    close: () => {
      own.close();
      members.close();
      inPlace.close();
    },
  };
}

/**
 * The cluster that the restore has locked, and is about to change. Only the API server knows whether it still exists.
 */
function findTargetToConfirm(views: Views, restore: Live<RaftRestore>): Live<RaftCluster> | undefined {
  if (!restore.status?.orderedFor || hasEnded(restore) || isUnderway(restore)) return undefined;
  const target = anyCluster(views, keyBeside(restore, targetName(restore))) as Live<RaftCluster> | undefined;
  return holdsLock(target, restore) ? target : undefined;
}

interface Observers {
  readonly members: RestoredMembers;
  readonly inPlace: InPlaceObserver;
  readonly revisions: Pick<RevisionMemory, 'ofAllLineages'>;
}

/**
 * Collects what the plan of a restore needs: from the caches, from Jobs and members and, if a cache may be behind, from
 * the API server.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
async function observe(
  deps: Dependencies,
  own: OwnedJobs<RaftRestore>,
  { members, inPlace, revisions }: Observers,
  restore: Live<RaftRestore>,
  now: Date,
  signal: AbortSignal,
): Promise<AnyRestoreObserved> {
  const { views } = deps;
  const key = keyOf(restore);
  const { source } = restore.spec;
  const snapshot =
    source.snapshotName === undefined ? undefined : views.snapshots.get(keyBeside(restore, source.snapshotName));
  const storeName = storeNameOf(restore.status?.archive) ?? storeNameIn(source) ?? snapshot?.spec.storeName;
  const store = storeName === undefined ? undefined : views.stores.get(keyBeside(restore, storeName));
  const targetKey = keyBeside(restore, targetName(restore));
  const isNew = restore.spec.target.cluster === undefined && !isPutBack(restore);
  const target = isNew
    ? await targetOf(deps, restore, targetKey, signal)
    : (anyCluster(views, targetKey) as Live<RaftCluster> | undefined);
  const mine = target && !hasEnded(restore) && isOfRestore(restore, target) ? target : undefined;
  const memberPods = mine ? views.pods.byIndex('cluster', targetKey).filter(isMember) : [];
  const newest = source.moment?.last ? source.moment : source.newest;
  const sourceCluster = newest && anyCluster(views, keyBeside(restore, newest.clusterName));
  const jobs = own.of(restore);
  const isFirst = isForFirstStart(restore, target);
  const isInPlace = !isNew && !isFirst && target !== undefined && !isExternal(target) && !hasEnded(restore);
  if (!isInPlace) inPlace.forget(key);
  return {
    ...jobs,
    servers: listServers(views, restore, targetKey),
    restore,
    snapshot,
    inStore: store && !hasEnded(restore) ? views.snapshots.cache.byIndex('store', keyOf(store)) : [],
    others: hasEnded(restore)
      ? []
      : [
          ...(source.snapshotName === undefined || snapshot ? [] : views.snapshots.cache.list()),
          ...(store ? [] : views.stores.cache.list()),
        ],
    copies: source.snapshotName === undefined ? [] : copiesOf(views, restore, source.snapshotName),
    store,
    target,
    hasNewCa: mine && hasNewCa(mine, views.secrets.get(keyBeside(mine, secretNames.authority(mine.metadata.name)))),
    clockAheadMs: deps.client.aheadMs,
    targetClients: views.clients.byIndex('cluster', targetKey),
    newestOf: sourceCluster && !awaitsData(sourceCluster) ? sourceCluster : undefined,
    sourcePolicies: newest && views.policies.cache.byIndex('cluster', keyBeside(restore, newest.clusterName)),
    changesStoreName: findChangesPolicy(views, targetKey)?.spec.storeName,
    policyStores: views.policies.cache.byIndex('cluster', targetKey).map(({ spec }) => spec.storeName),
    changesStores: isInPlace ? listChangesStores(views, target) : [],
    report:
      source.moment &&
      deps.changes
        .inStores(keyBeside(restore, source.moment.clusterName))
        .find((archived) => archived.storeName === storeName)?.report,
    earlierRestores: views.restores
      .byIndex('target', targetKey)
      .filter(({ metadata }) => metadata.uid !== restore.metadata.uid),
    disks: views.disks.byIndex('cluster', targetKey),
    // The Job reads the archive, and later each member fetches it.
    progress: own.progress(key, mine ? memberPods.filter(isFetching) : hasEnded(restore) ? [] : listReading(jobs, now)),
    ...(mine ? members.poll(key, restore, mine, memberPods) : members.forget(key)),
    ...(isNew ? {} : observeSafety(views, restore)),
    ...(isInPlace ? inPlace.observe(restore, target) : {}),
    ...(isPutBack(restore) && target && !hasEnded(restore) ? observePutBack(deps, revisions, restore, target) : {}),
  };
}

/** Whether clients may be kept out of a cluster for this restore, or its Job may write. */
const isUnderway = ({ status }: RaftRestore): boolean =>
  status !== undefined && isChanging(status) && status.completionTime === undefined;

const isChanging = ({ replacement, putBack, completionTime }: RaftRestoreStatus): boolean =>
  replacement !== undefined || (putBack !== undefined && isWriting(putBack) && completionTime === undefined);

/**
 * After its end, the cluster's controller still has to record what the restore has kept aside. It does so when it
 * releases the lock.
 */
function isNeeded(views: Views, restore: Live<RaftRestore>): boolean {
  if (isUnderway(restore)) return true;
  const cluster = views.clusters.get(keyBeside(restore, targetName(restore)));
  const isLocking = holdsLock(cluster, restore) && cluster?.metadata.deletionTimestamp === undefined;
  return isLocking && restore.status?.replacement !== undefined;
}

/** An archive server has no progress to tell. */
const listReading = (jobs: JobsObserved, now: Date) =>
  runningPods(jobs, now).filter(({ metadata }) => metadata.labels?.[ARCHIVE_SERVER] === undefined);

function isFetching({ status }: Live<Pod>): boolean {
  return status?.initContainerStatuses?.some(({ state }) => state?.running !== undefined) ?? false;
}

function copiesOf(views: Views, restore: Live<RaftRestore>, snapshotName: string): readonly Archive[] {
  return goodCopies(views, keyBeside(restore, snapshotName)).flatMap(({ spec: { storeName }, status }) => {
    const store = views.stores.get(keyBeside(restore, storeName));
    const { key, checksum } = status ?? {};
    return store && isReadable(store) && key !== undefined ? [{ storeName, key, checksum }] : [];
  });
}

function hasEnded({ status }: Live<RaftRestore>): boolean {
  return status?.completionTime !== undefined;
}

/**
 * The RaftCluster with the target's name. A restore ends if another cluster has that name, or if its own cluster is
 * deleted. Before that, the API server is asked, since a cache may be behind.
 */
async function targetOf(
  { client, views }: Dependencies,
  restore: Live<RaftRestore>,
  key: Key,
  signal: AbortSignal,
): Promise<Live<RaftCluster> | undefined> {
  const cached = anyCluster(views, key) as Live<RaftCluster> | undefined;
  const expected = cached ? isOfRestore(restore, cached) : restore.status?.clusterName === undefined;
  if (hasEnded(restore) || (expected && restore.status !== undefined)) return cached;
  return client.find<RaftCluster>(raftCluster, refOf(key), { signal });
}

/**
 * Why the API server refuses the cluster, if it will always do so. If the name was taken meanwhile, the next reconcile
 * sees that.
 */
async function createCluster({ client, views }: Dependencies, cluster: Manifest): Promise<string | undefined> {
  try {
    views.clusters.wrote(await client.create<RaftCluster>(raftCluster, cluster as unknown as RaftCluster));
  } catch (error) {
    if (isInvalid(error)) return `Kubernetes refuses spec.target.newCluster: ${withLabelsCure(messageOf(error))}`;
    if (!isAlreadyExists(error)) throw error;
    // Another operator or a user has created it. The watch will show it soon, and then the plan knows which.
    const there = await client.find<RaftCluster>(raftCluster, refOf(keyOf(cluster)));
    if (there) views.clusters.wrote(there);
  }
  return undefined;
}

function watchesOf({ namespace, views }: Dependencies): Watch[] {
  const { own, managed } = selections(namespace);
  const where = (index: string) => (object: Live<KubeObject>) =>
    views.restores.cache.byIndex(index, keyOf(object)).map(keyOf);
  const ofTarget = (object: Live<KubeObject>) =>
    byLabel(CLUSTER)(object).flatMap((target) => views.restores.cache.byIndex('target', target).map(keyOf));
  return [
    { kind: jobs, selector: managed, keys: byLabel(RESTORE) },
    { kind: pods, selector: managed, keys: (pod) => [...byLabel(RESTORE)(pod), ...ofTarget(pod)] },
    { kind: persistentVolumeClaims, selector: managed, keys: ofTarget },
    watch({ kind: raftCluster, selector: own, keys: where('target') }),
    // An undo waits for the end of the restore that it takes back.
    watch({
      kind: raftRestore,
      selector: own,
      keys: (restore) =>
        views.restores.cache
          .byIndex('target', keyBeside(restore, targetName(restore)))
          .filter(({ spec }) => spec.source.undoOf === restore.metadata.name)
          .map(keyOf),
      changed: (before, after) => hasEnded(before) !== hasEnded(after),
    }),
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: (snapshot) => {
        const savedFor = snapshot.metadata.annotations?.[RESTORE];
        return [...where('snapshot')(snapshot), ...(savedFor === undefined ? [] : [keyBeside(snapshot, savedFor)])];
      },
      changed: (before, after) =>
        before.status?.completionTime !== after.status?.completionTime ||
        before.metadata.deletionTimestamp !== after.metadata.deletionTimestamp,
    }),
    watch({
      kind: raftSnapshotStore,
      selector: own,
      // A restore that waits for its snapshot's store has not recorded yet which one that is, so it looks at every
      // change.
      keys: (store) =>
        views.restores.cache
          .list()
          .filter(({ metadata, status }) => metadata.namespace === store.metadata.namespace && !status?.completionTime)
          .map(keyOf),
      changed: changesUse,
    }),
  ];
}

/**
 * Undefined unless a policy archives the changes of this cluster. Of several, the one that keeps them longest counts.
 */
export function findChangesPolicy({ policies }: Pick<Views, 'policies'>, cluster: Key) {
  const keepDays = ({ spec }: RaftSnapshotPolicy) => fillChangesDefaults(spec.changes ?? {}).keepDays;
  return policies
    .byIndex('cluster', cluster)
    .filter(({ spec }) => spec.changes !== undefined)
    .sort((a, b) => keepDays(b) - keepDays(a) || a.metadata.name.localeCompare(b.metadata.name))[0];
}

function listChangesStores({ policies, stores }: Views, cluster: Live<RaftCluster>) {
  const names = policies
    .byIndex('cluster', keyOf(cluster))
    .flatMap(({ spec }) => (spec.changes ? [spec, ...(spec.copies ?? [])] : []))
    .map(({ storeName }) => storeName);
  return [...new Set(names)].sort().flatMap((name) => stores.get(keyBeside(cluster, name)) ?? []);
}
