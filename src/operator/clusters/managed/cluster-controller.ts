/** Reconciles RaftClusters: observes, asks the plan, does what it says. */

import { clusterKeyOf } from '../../../api/client.ts';
import { awaitsData, type RaftCluster } from '../../../api/cluster.ts';
import {
  raftClient,
  raftCluster,
  raftCompaction,
  raftCompactionPolicy,
  raftRecovery,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../../api/kinds.ts';
import { isFleet, listStoreNames, type RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftRecovery } from '../../../api/recovery.ts';
import { type RaftRestore, targetName } from '../../../api/restore.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { MemberStatus } from '../../../engines/engine.ts';
import { isConflict, isInvalid, isNotFound } from '../../../kube/errors.ts';
import {
  configMaps,
  jobs,
  networkPolicies,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  services,
  statefulSets,
} from '../../../kube/kinds.ts';
import { type Key, type KubeObject, keyOf, type Manifest, type ResourceType, refOf } from '../../../kube/objects.ts';
import { actOnServer } from '../../archive-server/server-writes.ts';
import { changesHealth, changesProblem } from '../../health/health.ts';
import { hasAnswered } from '../../rebuild/missed-data.ts';
import { surveyName } from '../../rebuild/survey-store.ts';
import { troubleOf } from '../../resources/backups/cluster-backups.ts';
import { watchRelated } from '../../resources/backups/related.ts';
import { byLabel, type Dependencies, selections } from '../../resources/dependencies.ts';
import { actForOwner } from '../../resources/jobs/owned-jobs.ts';
import { ARCHIVE_SERVER, CLUSTER, CONFIRMED, isMember } from '../../resources/labels.ts';
import { waitsForLock } from '../../resources/replacement/lock.ts';
import { PodRefusals, shortOfPods, withoutPods } from '../../resources/scheduling/refused-pods.ts';
import { changesUse } from '../../resources/stores/store-readiness.ts';
import { carryOut } from '../../runtime/carry-out.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { isApiRefusal, Refusals } from '../../runtime/refusals.ts';
import { MAX_REFUSED_MS, REQUEUE_NOW } from '../../runtime/retry.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../../runtime/runtime-types.ts';
import { WakeUps } from '../../runtime/wake-ups.ts';
import { createOnce, writeStatus } from '../../runtime/writes.ts';
import { DeletedClusters, FirstSights, observeBackups } from './auto-restore/observe-backups.ts';
import type { ClusterObserved, Part } from './cluster-observe.ts';
import { ClusterMemory, observeCluster, partsOf } from './cluster-observe.ts';
import { type ClusterAction, planCluster } from './cluster-plan.ts';
import { MemberPolls, type Postponed } from './members/ask-members.ts';
import { statusesIn, unreachableIn } from './members/cluster-members.ts';
import { deleteLeftPods, endPods, performStep, proveSize } from './perform-step.ts';
import { stopCopy } from './stop-copy.ts';
import { UpdatingClusters } from './updates/operator-update.ts';
import type { LabelPod } from './updates/revision-label.ts';

export const CLUSTER_CONTROLLER = 'cluster';

export interface ClusterController {
  readonly definition: ControllerDefinition<RaftCluster>;
  /** The last answers of a cluster's members that still count, by name. */
  members(cluster: Key): ReadonlyMap<string, MemberStatus>;
  /** The members of a cluster whose machines do not answer. */
  unreachable(cluster: Key): ReadonlySet<string>;
  close(): void;
}

export function clusterController(deps: Dependencies): ClusterController {
  const { views } = deps;
  const polls = new MemberPolls(deps, (key) => deps.manager.enqueue(CLUSTER_CONTROLLER, key));
  const memories = new Map<Key, ClusterMemory>();
  const refusals = new Refusals(deps.clock);
  const deleted = new DeletedClusters();
  const sights = new FirstSights(deps.clock);
  const updating = new UpdatingClusters(deps, (key) => deps.manager.enqueue(CLUSTER_CONTROLLER, key));
  const refusedPods = new PodRefusals(deps, CLUSTER_CONTROLLER);
  const wakeUps = new WakeUps(deps.clock, (key) => deps.manager.enqueue(CLUSTER_CONTROLLER, key));

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const now = new Date(context.now);
    await stopCopy(deps, key, context);
    const cluster = views.clusters.get(key);
    deleted.note(key, cluster, context.now);
    sights.note(key, cluster);
    if (!cluster || cluster.metadata.deletionTimestamp !== undefined) {
      polls.forget(key);
      memories.delete(key);
      refusals.forget(key);
      updating.forget(key, now);
      refusedPods.of(key, []);
      wakeUps.set(key, undefined);
      await deleteLeftPods(deps, key, context.signal);
      return {};
    }
    const memory = memories.get(key) ?? new ClusterMemory();
    memories.set(key, memory);
    const seen = await observeCluster(deps, polls, memory, cluster, context.signal);
    if (seen === undefined) return {};
    const remembered = { deleted, sights };
    const backups = await observeBackups(deps, seen.cluster, seen.children.statefulSet, remembered, context.signal);
    const jobPods = backups?.jobPods ?? seen.serving?.pods ?? [];
    const idle = withoutPods([...(backups?.jobs ?? []), ...(seen.serving?.jobs ?? [])], jobPods);
    const lacking = [...shortOfPods(seen.children.statefulSet, seen.pods), ...idle];
    const observed = {
      ...seen,
      backups,
      ...refusals.of(key),
      refusedPods: refusedPods.of(key, lacking, [...seen.pods, ...jobPods]),
      pace: () => updating.paceOf(key, now),
      lastHeard: () => polls.lastHeard(key),
    };
    const { actions, operatorUpdate, healthChangesAt, requeueAfterMs } = planCluster(observed, now);
    const { forecast } = observed;
    wakeUps.set(key, forecast ? Math.min(forecast.endsAt, healthChangesAt ?? forecast.endsAt) : healthChangesAt);
    updating.planned(key, operatorUpdate, now);
    let postponed: Postponed | undefined;
    try {
      postponed = await act(deps, memory, observed, actions, context);
    } catch (error) {
      return refusals.note(key, error);
    }
    // The entry that wakes a learner changes the members' answers, and each changed answer would lead to the next
    // entry.
    if (actions.some((action) => action.kind === 'step' && action.step.kind !== 'wakeLearner')) polls.refresh(key);
    const wait = memory.retryMs(postponed, requeueAfterMs);
    if (observed.refused === undefined) return { requeueAfterMs: wait };
    // The API server has accepted what it refused before. The next reconcile comes at once, and takes the refusal out
    // of the status.
    refusals.forget(key);
    return { requeueAfterMs: REQUEUE_NOW };
  }

  return {
    definition: {
      name: CLUSTER_CONTROLLER,
      kind: raftCluster,
      selector: selections(deps.namespace).own,
      watches: watchesOf(deps),
      workers: deps.workers,
      reconcile,
    },
    members: (cluster) => statusesIn(polls.answers(cluster)),
    unreachable: (cluster) => unreachableIn(polls.answers(cluster)),
    close: () => {
      polls.close();
      refusedPods.close();
      wakeUps.close();
    },
  };
}

function watchesOf({ namespace, views, clock }: Dependencies): Watch[] {
  const { own, managed } = selections(namespace);
  const ofCluster = <T extends KubeObject>(kind: ResourceType<T>): Watch<T> => ({
    kind,
    selector: managed,
    keys: byLabel(CLUSTER),
  });
  const isAwaited = ({ metadata }: KubeObject, key: Key) => {
    const cluster = views.clusters.get(key);
    if (metadata.labels?.[ARCHIVE_SERVER] !== undefined) return true;
    return cluster !== undefined && (awaitsData(cluster) || metadata.name.startsWith(surveyName(cluster)));
  };
  const awaitsAnswer = (cluster: RaftCluster | undefined, store: RaftSnapshotStore) => {
    const { firstStart } = cluster?.status ?? {};
    return firstStart !== undefined && !hasAnswered(firstStart, store);
  };
  const listAsking = (store: RaftSnapshotStore) =>
    views.policies.cache
      .byIndex('anyStore', keyOf(store))
      .map((policy) => keyOf({ ...refOf(keyOf(policy)), name: policy.spec.clusterName }))
      .filter((key) => awaitsAnswer(views.clusters.get(key), store));
  return [
    ...watchRelated({ namespace, views }),
    ofCluster(statefulSets),
    ofCluster(services),
    ofCluster(configMaps),
    ofCluster(podDisruptionBudgets),
    ofCluster(networkPolicies),
    { ...ofCluster(pods), keys: (pod) => byLabel(CLUSTER)(pod).filter((key) => isMember(pod) || isAwaited(pod, key)) },
    { ...ofCluster(jobs), keys: (job) => byLabel(CLUSTER)(job).filter((key) => isAwaited(job, key)) },
    ofCluster(persistentVolumeClaims),
    watch({ kind: raftClient, selector: own, keys: (client) => [clusterKeyOf(client)] }),
    watch({
      kind: raftSnapshotStore,
      selector: own,
      keys: (store) => [
        ...views.clusters.cache.byIndex('store', keyOf(store)).map((cluster) => keyOf(cluster)),
        ...views.clusters.cache.byIndex('awaitsData', store.metadata.namespace ?? '').map((cluster) => keyOf(cluster)),
        ...listAsking(store),
      ],
      changed: changesUse,
    }),
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: (snapshot) => [keyOf({ ...refOf(keyOf(snapshot)), name: snapshot.spec.clusterName })],
      changed: (before, after) =>
        before.status?.completionTime !== after.status?.completionTime || changesHealth(before, after, clock.now()),
    }),
    watch({
      // A deletion also releases the cluster's lock (lock.ts).
      kind: raftCompaction,
      selector: own,
      keys: (compaction) => [keyOf({ ...refOf(keyOf(compaction)), name: compaction.spec.clusterName })],
      changed: (before, after) =>
        waitsForLock(before) !== waitsForLock(after) || changesHealth(before, after, clock.now()),
    }),
    watch({
      kind: raftCompactionPolicy,
      selector: own,
      keys: (policy) => [keyOf({ ...refOf(keyOf(policy)), name: policy.spec.clusterName })],
      changed: changesProblem,
    }),
    watch({
      kind: raftRecovery,
      selector: own,
      keys: (recovery) => [keyOf({ ...refOf(keyOf(recovery)), name: recovery.spec.clusterName })],
      changed: (before, after) => replaces(before, after) || changesHealth(before, after, clock.now()),
    }),
    watch({
      kind: raftRestore,
      selector: own,
      keys: (restore) => [keyOf({ ...refOf(keyOf(restore)), name: targetName(restore) })],
      changed: (before, after) =>
        after.status?.orderedFor?.firstStart === true ||
        replaces(before, after) ||
        changesHealth(before, after, clock.now()),
    }),
    watch({
      kind: raftSnapshotPolicy,
      selector: own,
      keys: (policy) => (isFleet(policy) ? [] : [keyOf({ ...refOf(keyOf(policy)), name: policy.spec.clusterName })]),
      changed: (before, after) => !same(protectionBy(before), protectionBy(after)) || changesProblem(before, after),
    }),
  ];
}

/** Whether the cluster's data, or the time for which earlier ones are kept, may depend on what has changed. */
function replaces<T extends RaftRestore | RaftRecovery>(before: T, after: T): boolean {
  return (
    !same(before.status?.replacement, after.status?.replacement) ||
    before.status?.completionTime !== after.status?.completionTime ||
    before.metadata.annotations?.[CONFIRMED] !== after.metadata.annotations?.[CONFIRMED]
  );
}

/** The fields of a policy that a cluster's status and NetworkPolicy depend on. */
function protectionBy(policy: RaftSnapshotPolicy): unknown {
  const { spec, status } = policy;
  const isFollowed = spec.changes !== undefined;
  return [
    spec.suspend,
    listStoreNames(policy),
    isFollowed,
    status?.nextScheduleTime,
    status?.lastSuccessfulTime,
    troubleOf(policy),
  ];
}

/** The cluster serves without these labels. So a refusal, as by an admission rule, is no trouble of the cluster. */
async function labelPod(
  client: Dependencies['client'],
  memory: Pick<ClusterMemory, 'labelRefusedAt'>,
  namespace: string,
  { name, metadata }: LabelPod,
  now: number,
): Promise<void> {
  if (Math.abs(now - (memory.labelRefusedAt ?? 0)) < MAX_REFUSED_MS) return;
  try {
    await client.patch(pods, { namespace, name }, { metadata });
  } catch (error) {
    // The pod was replaced meanwhile. Another uid is invalid.
    if (isConflict(error) || isNotFound(error) || isInvalid(error)) return;
    if (!isApiRefusal(error)) throw error;
    memory.labelRefusedAt = now;
  }
}

async function changeClaim(
  client: Dependencies['client'],
  namespace: string,
  action: Extract<ClusterAction, { kind: 'ownDisk' | 'dropClaim' | 'markDisk' }>,
  signal: AbortSignal,
): Promise<void> {
  switch (action.kind) {
    case 'ownDisk': {
      const { kind: _, name, ...metadata } = action;
      try {
        await client.patch(persistentVolumeClaims, { namespace, name }, { metadata }, { signal });
      } catch (error) {
        // Another client changed or deleted the claim. The watch reports it, and the next reconcile looks again.
        if (!isConflict(error) && !isNotFound(error)) throw error;
      }
      return;
    }
    case 'dropClaim': {
      const { name, uid, resourceVersion } = action;
      try {
        const preconditions = { uid, resourceVersion };
        await client.delete(persistentVolumeClaims, { namespace, name }, { preconditions, signal });
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
      return;
    }
    case 'markDisk': {
      const { kind: _, name, ...metadata } = action;
      await client.patch(persistentVolumeClaims, { namespace, name }, { metadata }, { signal });
      return;
    }
  }
}

/** Carries out the actions. Returns what a postponed step waits for, if there is one. */
export async function act(
  deps: Dependencies,
  memory: Pick<ClusterMemory, 'revisionWrittenAt' | 'removed' | 'labelRefusedAt'>,
  { cluster, children }: Pick<ClusterObserved, 'cluster' | 'children'>,
  actions: readonly ClusterAction[],
  { log, now, signal }: Pick<ReconcileContext, 'log' | 'now' | 'signal'>,
): Promise<Postponed | undefined> {
  const { client, views } = deps;
  const { namespace = '' } = cluster.metadata;
  const parts = partsOf(views);
  let postponed: Postponed | undefined;

  const apply = async (part: Part, object: Manifest): Promise<void> => {
    const { type, latest } = parts[part];
    const live = children[part];
    if (live) await deps.applier.apply<KubeObject>(type, object, live);
    else latest.wrote(await client.apply<KubeObject>(type, object));
  };

  await carryOut(actions, async (action) => {
    switch (action.kind) {
      case 'ownDisk':
      case 'dropClaim':
      case 'markDisk':
        return changeClaim(client, namespace, action, signal);
      case 'status':
        try {
          await writeStatus(client, raftCluster, views.clusters, cluster, action.status);
        } catch (error) {
          // Refusals are reported in the status. If the API server refuses the status itself, only the log can say so,
          // as for other errors.
          throw isApiRefusal(error) ? new Error(`the status is refused: ${messageOf(error)}`, { cause: error }) : error;
        }
        memory.revisionWrittenAt = now;
        return;
      case 'apply':
        return apply(action.part, action.object);
      case 'endPods':
        return endPods(deps, namespace, action, signal);
      case 'labelPod':
        return labelPod(client, memory, namespace, action, now);
      case 'shrink': {
        // Asks the members for their list again, not a cache: Kubernetes may delete disks together with the pods above
        // the new size.
        const evidence = await proveSize(deps, cluster, action.replicas, signal);
        if (evidence === 'done') await apply('statefulSet', action.object);
        else if (typeof evidence === 'object') postponed = evidence;
        return;
      }
      case 'withdraw': {
        const { type, latest } = parts[action.part];
        const ref = { namespace, name: action.name };
        await client.delete(type, ref, { preconditions: { uid: action.uid } });
        latest.gone(keyOf(ref));
        return;
      }
      case 'createRestore':
        await createOnce<RaftRestore>(client, raftRestore, views.restores, cluster, action.restore);
        return;
      case 'createServer':
      case 'deleteServer':
        return actOnServer(deps, cluster, action, signal);
      case 'event':
      case 'createJob':
      case 'deleteJob':
      case 'expireJob':
      case 'endPod':
        return actForOwner(deps, cluster, action, signal);
      case 'step': {
        const outcome = await performStep(deps, cluster, action.step, signal);
        if (outcome === 'done') {
          if (action.step.kind === 'removeMember') memory.removed = action.step.id;
          log.info('step', { cluster: keyOf(cluster), ...action.step });
          for (const event of action.events ?? []) deps.events.record(cluster, event);
        } else if (outcome !== 'already') {
          log.debug('step must wait', { cluster: keyOf(cluster), ...action.step, ...outcome });
          postponed = outcome;
        }
      }
    }
  });
  return postponed;
}
