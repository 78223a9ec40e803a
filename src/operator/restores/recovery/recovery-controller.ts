/** Reconciles RaftRecoveries: say what may be lost, and bring the cluster back once a user has accepted that. */

import type { RaftCluster } from '../../../api/cluster.ts';
import { raftCluster, raftRecovery } from '../../../api/kinds.ts';
import type { RaftRecovery } from '../../../api/recovery.ts';
import type { MemberStatus } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import { isConflict } from '../../../kube/errors.ts';
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../../kube/finalizers.ts';
import { type Pod, pods } from '../../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import { isInProgress, writeRecord } from '../../resources/conditions/outcome.ts';
import { allClusters, anyCluster, byLabel, type Dependencies, selections } from '../../resources/dependencies.ts';
import { CLUSTER, isMember } from '../../resources/labels.ts';
import { holdsLock, REPLACING_FINALIZER, releaseLock, writeLock } from '../../resources/replacement/lock.ts';
import { carryOut } from '../../runtime/carry-out.ts';
import { Polls } from '../../runtime/polls.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../../runtime/runtime-types.ts';
import { reachMembers, replacedMembers, WHOLE_READ_MS } from '../replacement/replaced-members.ts';
import { findFurthest } from './changes-instead.ts';
import { findChosen, questionsOf } from './recovering.ts';
import { planRecovery } from './recovery-plan.ts';
import type { RecoveryAction, RecoveryObserved } from './recovery-types.ts';
import { oldDataOf } from './regrowing.ts';

const RECOVERY_CONTROLLER = 'recovery';

export interface RecoveryController {
  readonly definition: ControllerDefinition<RaftRecovery>;
  close(): void;
}

const CONFLICT_RETRY_MS = 50;

/** What the controller of clusters knows of their members. */
export interface Polled {
  /** Their last answers. */
  members(cluster: Key): ReadonlyMap<string, MemberStatus>;
  unreachable(cluster: Key): ReadonlySet<string>;
}

export function recoveryController(deps: Dependencies, polled: Polled): RecoveryController {
  const { client, clock, views } = deps;
  const wake = (key: Key) => deps.manager.enqueue(RECOVERY_CONTROLLER, key);
  const replaced = replacedMembers(deps, wake);
  // Without a majority the data do not change: one answer is enough.
  const hashes = new Polls<string>({
    clock,
    everyMs: ({ failures }) => (failures > 0 ? 1_000 : undefined),
    timeoutMs: WHOLE_READ_MS,
    concurrency: 4,
    wake,
  });
  // A member says only once that it has put old data aside, and its pod may be deleted before the next reconcile. By
  // recovery and member.
  const oldDataPods = new Map<Key, Map<string, Live<Pod>>>();
  const listen = (key: Key, pod: Live<Pod>) => {
    if (oldDataOf(pod)) oldDataPods.set(key, (oldDataPods.get(key) ?? new Map()).set(pod.metadata.name, pod));
  };
  const forget = (key: Key) => {
    oldDataPods.delete(key);
    replaced.forget(key);
    hashes.ask(key, []);
  };

  /** The data of the best survivor are read while the user decides, so that no client has to wait for it later. */
  function hashOf(
    recovery: Live<RaftRecovery>,
    cluster: Live<RaftCluster>,
    members: readonly Live<Pod>[],
    answers: ReadonlyMap<string, MemberStatus>,
  ): string | undefined {
    const { state, replacement, best = '' } = recovery.status ?? {};
    const { type } = cluster.spec.engine;
    const { revision } = answers.get(best) ?? {};
    const comparesItself = profileOf(type).appliesLogFirst;
    const isDue = state === 'NeedsAcknowledgement' && !replacement && revision !== undefined && !comparesItself;
    const survivor = members.filter(({ metadata }) => isDue && metadata.name === best);
    hashes.ask(
      keyOf(recovery),
      reachMembers(deps, cluster, survivor).map(({ id, of, endpoint }) => ({
        id,
        of: `${of} ${revision}`,
        ask: async (signal) =>
          (await deps.engine(type).fingerprint(endpoint, revision, { signal, timeoutMs: WHOLE_READ_MS })).hash,
      })),
    );
    return hashes.answer(keyOf(recovery), best)?.value;
  }

  function observe(recovery: Live<RaftRecovery>): RecoveryObserved {
    const key = keyOf(recovery);
    const clusterKey = keyBeside(recovery, recovery.spec.clusterName);
    const cluster = anyCluster(views, clusterKey);
    const own = views.clusters.get(clusterKey);
    const { status } = recovery;
    if (!own || status?.completionTime !== undefined) forget(key);
    const members = views.pods.byIndex('cluster', clusterKey).filter(isMember);
    const answers = polled.members(clusterKey);
    const isHolder = holdsLock(own, recovery);
    const member = status && findChosen(status);
    const wanted = member === undefined ? members : members.filter(({ metadata }) => metadata.name === member);
    return {
      settings: deps.settings,
      recovery,
      cluster,
      others: cluster ? [] : allClusters(views),
      pods: members,
      disks: views.disks.byIndex('cluster', clusterKey),
      oldDataPods: [...(oldDataPods.get(key)?.values() ?? [])],
      unreachable: polled.unreachable(clusterKey),
      answers,
      ...(own && status?.completionTime === undefined
        ? {
            changes: findFurthest(own, deps.changes.inStores(clusterKey)),
            hash: hashOf(recovery, own, members, answers),
            replaced: replaced.poll(key, isHolder ? questionsOf(recovery) : undefined, own, wanted),
          }
        : {}),
    };
  }

  async function reconcile(key: Key, { now }: ReconcileContext): Promise<ReconcileResult> {
    const recovery = views.recoveries.get(key);
    if (!recovery || (recovery.metadata.deletionTimestamp !== undefined && !isUnderway(recovery))) {
      if (recovery) await release(recovery);
      forget(key);
      return {};
    }
    if (!isUnderway(recovery) && hasFinalizer(recovery, REPLACING_FINALIZER))
      await removeFinalizer(client, raftRecovery, recovery, REPLACING_FINALIZER);
    const observed = observe(recovery);
    const { actions, requeueAfterMs } = planRecovery(observed, new Date(now));
    let current = recovery;
    try {
      await carryOut(actions, async (action) => {
        current = await perform(action, current, observed);
      });
    } catch (error) {
      if (isConflict(error)) return { requeueAfterMs: CONFLICT_RETRY_MS };
      throw error;
    }
    return { requeueAfterMs };
  }

  /** A user has deleted the object. It may hold the lock without having begun. */
  async function release(recovery: Live<RaftRecovery>): Promise<void> {
    const cluster = views.clusters.get(keyBeside(recovery, recovery.spec.clusterName));
    for (const action of releaseLock(cluster, recovery)) await writeLock(deps, cluster, action);
    await removeFinalizer(client, raftRecovery, recovery, REPLACING_FINALIZER);
  }

  async function perform(
    action: RecoveryAction,
    current: Live<RaftRecovery>,
    { cluster }: RecoveryObserved,
  ): Promise<Live<RaftRecovery>> {
    switch (action.kind) {
      case 'event':
        deps.events.record(current, action.event);
        return current;
      case 'lock':
        await writeLock(deps, cluster, action);
        return current;
      case 'status': {
        const begins = isUnderway(action) && !isUnderway(current);
        const finalized = begins ? await addFinalizer(client, raftRecovery, current, REPLACING_FINALIZER) : current;
        return writeRecord(client, raftRecovery, views.recoveries, finalized, action.status);
      }
    }
  }

  return {
    definition: {
      name: RECOVERY_CONTROLLER,
      kind: raftRecovery,
      selector: selections(deps.namespace).own,
      watches: watchesOf(deps, listen),
      workers: deps.workers,
      reconcile,
    },
    close: () => {
      replaced.close();
      hashes.close();
    },
  };
}

/** Whether the cluster may depend on this recovery to take writes again. */
const isUnderway = ({ status }: Pick<RaftRecovery, 'status'>): boolean =>
  isInProgress({ status }) && status?.state !== 'Growing';

/** `listen` gets each state of a pod, with each recovery that it concerns. */
function watchesOf({ namespace, views }: Dependencies, listen: (recovery: Key, pod: Live<Pod>) => void): Watch[] {
  const { own, managed } = selections(namespace);
  const ofCluster = (cluster: Key): readonly Key[] =>
    views.recoveries.cache
      .byIndex('cluster', cluster)
      .filter(({ status }) => status?.completionTime === undefined)
      .map(keyOf);
  return [
    watch({ kind: raftCluster, selector: own, keys: (cluster) => ofCluster(keyOf(cluster)) }),
    watch({
      kind: pods,
      selector: managed,
      keys: (pod) => {
        const keys = byLabel(CLUSTER)(pod).flatMap(ofCluster);
        for (const key of keys) listen(key, pod);
        return keys;
      },
    }),
  ];
}
