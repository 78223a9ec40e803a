/**
 * Turns the users of members on and off as a RaftCluster says, and makes sure that the operator and the RaftClients are
 * among them.
 */

import { clusterKeyOf } from '../../api/client.ts';
import type { RaftCluster } from '../../api/cluster.ts';
import { findCondition } from '../../api/conditions.ts';
import { raftClient, raftCluster, raftRecovery, raftRestore, raftSnapshotPolicy } from '../../api/kinds.ts';
import type { RaftRecovery } from '../../api/recovery.ts';
import type { RaftRestore } from '../../api/restore.ts';
import { type Key, keyOf, type Live } from '../../kube/objects.ts';
import { type Dependencies, selections } from '../resources/dependencies.ts';
import { warning } from '../runtime/event-words.ts';
import { MAX_REFUSED_MS, retryDelay } from '../runtime/retry.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  watch,
} from '../runtime/runtime-types.ts';
import { type DeclaredUsers, hasSeenUsersChange } from './clients/declared-users.ts';
import { loadRootPassword, useRootPassword } from './users-actions.ts';
import { type Memory, observeUsers, recall, remember } from './users-observe.ts';
import { type Pace, planUsers, type Verdict } from './users-plan.ts';
import { UsersSteps } from './users-steps.ts';

export const USERS_CONTROLLER = 'users';

const CALM_MS = 30_000;
/** While all is well, at most ten clusters are checked a second: with more than 300, each is checked less often. */
const EACH_MS = 100;
const TIMEOUT_MS = 5_000;
const delaysMs = { atOnce: 250, inASecond: 1_000, soon: 5_000 };

/** `wake` is called with a cluster when the report on its users has changed. */
export function usersController(
  deps: Dependencies,
  declared: DeclaredUsers,
  wake: (key: Key) => void,
): ControllerDefinition<RaftCluster> {
  const memories = new Map<Key, Memory>();

  async function reconcile(key: Key, { now, signal }: ReconcileContext): Promise<ReconcileResult> {
    const cluster = deps.views.clusters.get(key);
    const users = cluster && deps.engine(cluster.spec.engine.type).users;
    if (!cluster || !users || cluster.metadata.deletionTimestamp !== undefined) {
      deps.users.forget(key);
      memories.delete(key);
      declared.forgetCluster(key);
      deps.certificates.forgetRoot(key);
      return {};
    }
    // The password is not tried first: that needs a majority, and other controllers have work to do also without one.
    if (deps.certificates.awaitsRoot(cluster)) {
      useRootPassword(deps, cluster, await loadRootPassword(deps, cluster, signal));
      wake(key);
    }
    const memory = recall(deps, cluster, memories.get(key));
    memories.set(key, memory);
    const { observed, endpoints } = observeUsers(deps, cluster, memory);
    const options = { signal, timeoutMs: TIMEOUT_MS };
    const target = { cluster, users, endpoints, options, isRenewed: observed.isRenewed };
    const steps = new UsersSteps(deps, declared, memory, observed.turn, target);
    for (let { found } = observed; ;) {
      const { step, ...verdict } = planUsers({ ...observed, found });
      publish(cluster, verdict);
      if (step.kind === 'rest') {
        remember(deps, cluster, memory, found);
        return step.pace === 'whenWoken' ? {} : { requeueAfterMs: delayOf(step.pace, cluster, now) };
      }
      found = await steps.perform(step.kind, found);
    }
  }

  function publish(cluster: Live<RaftCluster>, verdict: Verdict): void {
    const previous = deps.users.of(cluster) ?? findCondition(cluster.status?.conditions, 'UsersReady');
    if (!deps.users.set(cluster, verdict)) return;
    const { report } = verdict;
    if (report?.status === 'False' && report.reason !== previous?.reason)
      deps.events.record(cluster, warning(report.reason, 'WatchUsers', report.message));
    wake(keyOf(cluster));
  }

  function delayOf(pace: Exclude<Pace, 'whenWoken'>, cluster: RaftCluster, now: number): number {
    if (pace === 'calmly') return Math.max(CALM_MS, memories.size * EACH_MS);
    if (pace !== 'backOff') return delaysMs[pace];
    const shown = findCondition(cluster.status?.conditions, 'UsersReady');
    const since = shown?.status === 'False' ? Date.parse(shown.lastTransitionTime) : now;
    return retryDelay(now - since, MAX_REFUSED_MS);
  }

  return {
    name: USERS_CONTROLLER,
    kind: raftCluster,
    selector: selections(deps.namespace).own,
    changed: concernsUsers,
    watches: [
      watch({
        kind: raftRestore,
        selector: selections(deps.namespace).own,
        keys: (restore) => keysOf(restore, restore.spec.target.cluster?.name),
        changed: hasNewStep,
      }),
      watch({
        kind: raftRecovery,
        selector: selections(deps.namespace).own,
        keys: (recovery) => keysOf(recovery, recovery.spec.clusterName),
        changed: hasNewStep,
      }),
      watch({
        kind: raftSnapshotPolicy,
        selector: selections(deps.namespace).own,
        keys: (policy) => (hasSeenUsersChange(policy) ? keysOf(policy, policy.spec.clusterName) : []),
        changed: (before, after) => hasSeenUsersChange(before) !== hasSeenUsersChange(after),
      }),
      // A change of its status counts too: a client whose Secret was deleted waits for a user with a new password.
      watch({ kind: raftClient, selector: selections(deps.namespace).own, keys: (client) => [clusterKeyOf(client)] }),
    ],
    workers: deps.workers,
    reconcile,
  };
}

type Holder = Live<RaftRestore> | Live<RaftRecovery>;

const keysOf = ({ metadata: { namespace = '' } }: Live, name: string | undefined): Key[] =>
  name === undefined ? [] : [keyOf({ namespace, name })];

const hasNewStep = (before: Holder, after: Holder): boolean =>
  before.status?.replacement?.step !== after.status?.replacement?.step;

/**
 * The clusters' controller is the first to see that a member refuses the operator, or no longer does. Its conditions
 * wake this controller.
 */
function concernsUsers(before: Live<RaftCluster>, after: Live<RaftCluster>): boolean {
  const facts = ({ metadata, status }: Live<RaftCluster>) =>
    JSON.stringify([
      metadata.uid,
      metadata.generation,
      metadata.unknownFields,
      status?.formed || status?.readyReplicas,
      status?.lineage,
      status?.autoRestore?.from !== undefined,
      status?.operation?.type === 'Restore' && status.operation.holder,
      status?.conditions?.filter(({ reason }) => reason === 'AuthenticationRequired').map(({ type }) => type),
    ]);
  return facts(before) !== facts(after);
}
