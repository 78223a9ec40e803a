/**
 * Plans what to do for a RaftRecovery.
 *
 * Nothing is changed until a user has acknowledged what may be lost. From then on there is no way back: whatever the
 * operator finds after it has restarted, it goes on from the step that the status has (recovering.ts).
 */

import { hibernates, isExternal, productOf, type RaftCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftRecovery } from '../../../api/recovery.ts';
import { knowsLeader, quorumOf } from '../../../engines/engine.ts';
import type { Live } from '../../../kube/objects.ts';
import { formatCure, lastMoment } from '../../health/outage-cures.ts';
import { mayHaveRun, pastOf } from '../../resources/conditions/outcome.ts';
import type { RunExplanation } from '../../resources/conditions/run-reasons.ts';
import { findDeletedClaim } from '../../resources/members/used-claims.ts';
import { holdsLock, lockedAgainst, releaseLock, takeLock } from '../../resources/replacement/lock.ts';
import { notFound } from '../../resources/words/not-found.ts';
import { note } from '../../runtime/event-words.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import { COMES_BACK, LOOK_AGAIN_MS, planQuestion, restoreInstead } from './asking.ts';
import { explainNoMajority } from './no-majority.ts';
import { beginRecovery, planNextStep, unrecoveredLineage } from './recovering.ts';
import { planStatus } from './recovery-status.ts';
import type { RecoveryObserved, RecoveryPlan } from './recovery-types.ts';
import { planGrowth } from './regrowing.ts';
import { acknowledgementFor, type Left, whatIsLeft } from './what-is-left.ts';

/** The last answers of members that have just ended count for some seconds more. */
const SURE_MS = 20_000;
/** So long a recovery waits for members that seem to be a majority, and may be none. */
const ELECTS_MS = 5 * 60_000;

export function planRecovery(observed: RecoveryObserved, now: Date): RecoveryPlan {
  const { recovery, cluster } = observed;
  const past = pastOf<RaftRecovery>(recovery);
  if (past) {
    const text =
      'this recovery ran before the object was deleted and created again. It has its status back, and nothing is recovered. For another loss, create a RaftRecovery with another name';
    return {
      actions: [
        ...(past.write ? [{ kind: 'status', status: past.write } as const] : []),
        ...(past.kind === 'returned'
          ? [{ kind: 'event', event: note('RecoveryReturned', 'Recover', text) } as const]
          : []),
      ],
    };
  }
  const { conditions, startTime, state } = recovery.status ?? {};
  const earlierRun = conditions === undefined ? mayHaveRun(recovery) : undefined;
  if (earlierRun !== undefined) {
    const message = `this recovery may have run before, and how it ended is unknown: ${earlierRun}. Nothing was changed. To recover the cluster now, create another RaftRecovery`;
    return planStatus(observed, { state: 'Rejected', message }, now);
  }
  if (startTime === undefined) return planBeforeBegin(observed, now);
  // A cluster that was created after the recovery began is another one. The recovery would hold up the deletion of its
  // namespace.
  const isGone =
    !cluster ||
    cluster.metadata.deletionTimestamp !== undefined ||
    Date.parse(cluster.metadata.creationTimestamp) > Date.parse(startTime);
  if (isGone) {
    const message = `RaftCluster "${recovery.spec.clusterName}" was deleted while it was recovered`;
    return planStatus(observed, { state: 'Failed', message }, now);
  }
  const own = cluster as Live<RaftCluster>;
  return state === 'Growing' ? planGrowth(observed, own, now) : planNextStep(observed, own, now);
}

interface Obstacle extends RunExplanation {
  /** It does not pass. */
  readonly isFinal?: boolean;
}

/** Nothing is changed here, and no pod is touched: the last survivor might not come back. */
function planBeforeBegin(observed: RecoveryObserved, now: Date): RecoveryPlan {
  const { cluster } = observed;
  const obstacle = obstacleOf(observed);
  if (obstacle) {
    const { reason, message, isFinal } = obstacle;
    const plan = planStatus(observed, { state: isFinal ? 'Rejected' : 'Looking', reason, message }, now, nothing);
    return withRelease(observed, { ...plan, ...(isFinal ? {} : { requeueAfterMs: LOOK_AGAIN_MS }) });
  }
  const own = cluster as Live<RaftCluster>;
  const voters = votersOf(observed, own);
  const isNew = now.getTime() - Date.parse(observed.recovery.metadata.creationTimestamp) < SURE_MS;
  if ([...observed.answers.values()].filter(knowsLeader).length >= quorumOf(voters)) {
    if (isNew) return keepLooking(observed, own, undefined, now);
    const message = `RaftCluster "${own.metadata.name}" has a majority of its members, and a leader: there is nothing to recover. Nothing was changed`;
    return withRelease(observed, planStatus(observed, { state: 'NotNeeded', message }, now, nothing));
  }
  const left = whatIsLeft(own, observed, now);
  if (!left && hasLookedLong(observed, own, now)) return giveUpLooking(observed, own, now);
  if (!left || waitsFor(observed, own, left, now)) return keepLooking(observed, own, left, now);
  const problem = seemsMajority(observed, own, left)
    ? `${describeSeeming(left)}, but no leader is elected: ${explainNoMajority(observed, left)}. If kubectl describe raftcluster ${own.metadata.name} shows another cause, fix that instead. `
    : describeDisarmed(left);
  return (
    beginIfAcknowledged(observed, own, left, now) ??
    withRelease(observed, planQuestion(observed, own, left, now, { problem }))
  );
}

/** The cluster's controller records a lost majority within a minute or so, if it can tell at all. */
function hasLookedLong({ recovery }: RecoveryObserved, { status }: Live<RaftCluster>, now: Date): boolean {
  const { lastTransitionTime = '' } = findCondition(status?.conditions, 'Available') ?? {};
  const since = Math.max(Date.parse(recovery.metadata.creationTimestamp), Date.parse(lastTransitionTime) || 0);
  const wasLooking = findCondition(recovery.status?.conditions, 'Complete')?.reason === 'Looking';
  return wasLooking && now.getTime() - since >= ELECTS_MS;
}

function giveUpLooking(observed: RecoveryObserved, cluster: Live<RaftCluster>, now: Date): RecoveryPlan {
  const why = findCondition(cluster.status?.conditions, 'Ready')?.message ?? 'its members do not answer';
  const message = `after five minutes, it is still not known that RaftCluster "${cluster.metadata.name}" has lost its majority: ${why}. Nothing was changed. Fix that, and create another RaftRecovery if the cluster stays down`;
  return withRelease(observed, planStatus(observed, { state: 'Rejected', message }, now, nothing));
}

const describeSeeming = ({ survivors }: Left): string =>
  `${joinNames(survivors)} ${survivors.length === 1 ? 'seems' : 'seem'} to be a majority`;

const describeDisarmed = ({ disarmed }: Left): string =>
  disarmed === undefined
    ? ''
    : 'the members keep the data of a failed restore, because a client has ended its alarm and may have written. ';

function keepLooking(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  left: Left | undefined,
  now: Date,
): RecoveryPlan {
  const { reason = 'Looking', message } = waitsFor(observed, cluster, left, now) ?? {
    message: `the members of RaftCluster "${cluster.metadata.name}" are asked what they have`,
  };
  const { survivors, others } = left ?? {};
  const plan = planStatus(observed, { state: 'Looking', reason, message }, now, { ...nothing, survivors, others });
  return withRelease(observed, { ...plan, requeueAfterMs: LOOK_AGAIN_MS });
}

/** What was said about an earlier loss does not count any more. */
const nothing = {
  best: undefined,
  mayLose: undefined,
  acknowledge: undefined,
  survivors: undefined,
  others: undefined,
  archivedChanges: undefined,
};

/** The lock is only taken to begin. If the facts have changed since, it is released. */
function withRelease({ recovery, cluster }: RecoveryObserved, plan: RecoveryPlan): RecoveryPlan {
  return { ...plan, actions: [...plan.actions, ...releaseLock(cluster, recovery)] };
}

const votersOf = ({ answers }: RecoveryObserved, { spec, status }: Live<RaftCluster>): number =>
  Math.max(
    ...[...answers.values()].map(({ members }) => members.filter(({ isLearner }) => !isLearner).length),
    status?.quorumLoss?.members.length ?? 0,
  ) || spec.replicas;

/** Why the cluster cannot be recovered now, whatever its members have. */
function obstacleOf({ recovery, cluster, others }: RecoveryObserved): Obstacle | undefined {
  const { clusterName } = recovery.spec;
  const name = `RaftCluster "${clusterName}"`;
  if (!cluster || cluster.metadata.deletionTimestamp !== undefined)
    return {
      reason: 'ClusterNotFound',
      message: `spec.clusterName: ${notFound('RaftCluster', { ...recovery.metadata, name: clusterName }, others)}. If the RaftCluster was deleted, create it again: it takes over the volumes that it left`,
    };
  if (isExternal(cluster)) {
    const product = productOf(cluster);
    const instead = product
      ? `Start a new ${product}, and restore the newest snapshot into it: create a RaftRestore with spec.target.cluster`
      : 'Restore its last moment into a new cluster: create a RaftRestore with spec.source.moment.last and spec.target.newCluster';
    return {
      reason: 'ClusterIsExternal',
      message: `${name} runs outside of this operator, which cannot recover it. ${instead}. Nothing was changed`,
      isFinal: true,
    };
  }
  const { metadata, spec, status } = cluster;
  const unknown = recovery.metadata.unknownFields ?? metadata.unknownFields;
  if (unknown !== undefined) return { reason: 'SpecNotKnown', message: unknown };
  if (spec.paused)
    return {
      reason: 'ClusterPaused',
      message: `${name} is paused: set spec.paused of the RaftCluster to false, and the recovery goes on`,
    };
  if (hibernates(cluster))
    return {
      reason: 'ClusterHibernated',
      message: `${name} hibernates: set spec.replicas of the RaftCluster to more than 0, and see whether its members start`,
    };
  if (!status?.formed)
    return {
      reason: 'ClusterNotReady',
      message: `${name} has never served, so there is nothing to recover yet: kubectl describe raftcluster ${clusterName} says what it waits for`,
    };
  const operation = lockedAgainst(cluster, recovery);
  if (operation)
    return {
      reason: 'WaitingForOperation',
      message: `${operation.holder} is in progress for ${name}: the recovery goes on after that, if it is still needed`,
    };
  return undefined;
}

const seemsMajority = (
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  { survivors, others, disarmed, areDiverged }: Left,
): boolean =>
  disarmed === undefined &&
  !areDiverged &&
  survivors.length >= quorumOf(survivors.length + others.length) &&
  unrecoveredLineage(observed, cluster) === undefined;

/**
 * Why members that seem to be a majority need no recovery, or none yet. Undefined once a doubtful majority has had its
 * time.
 */
function describeWait(observed: RecoveryObserved, cluster: Live<RaftCluster>, left: Left, now: Date) {
  const { survivors } = left;
  const { name } = cluster.metadata;
  const more = `kubectl describe raftcluster ${name} says what they wait for`;
  const earlierRun = explainNoMajority(observed, left);
  if (earlierRun === undefined)
    return `${joinNames(survivors)} still ${survivors.length === 1 ? 'has its' : 'have their'} data, which is a majority of RaftCluster "${name}": without any loss, it serves again once they do. ${more}`;
  if (now.getTime() - Date.parse(observed.recovery.metadata.creationTimestamp) >= ELECTS_MS) return undefined;
  return `${describeSeeming(left)} of RaftCluster "${name}", but ${earlierRun}. So the recovery waits five minutes for a leader, and then asks. ${more}`;
}

/** Why the members that are left are not enough to begin, or why none is needed yet. */
function waitsFor(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  left: Left | undefined,
  now: Date,
): Obstacle | undefined {
  const { metadata } = cluster;
  const name = `RaftCluster "${metadata.name}"`;
  if (!left) return undefined;
  const { survivors, unseen, starting, refused, others } = left;
  const all = survivors.length + others.length;
  const wait = seemsMajority(observed, cluster, left) ? describeWait(observed, cluster, left, now) : undefined;
  if (wait !== undefined) return { reason: 'MembersStarting', message: wait };
  if (refused.length > 0 && survivors.length + refused.length >= quorumOf(all))
    return {
      reason: 'PodsRefused',
      message: `${joinNames(refused)} still ${refused.length === 1 ? 'has its volume, but no pod' : 'have their volumes, but no pods'}. ${refused[0]!.member}: ${refused[0]!.message}. Fix that, and ${name} serves again without any loss. A recovery would need new pods too`,
    };
  if (unseen.length > 0)
    return {
      reason: 'MembersUnseen',
      message: `${unseen.join(' and ')} ${unseen.length === 1 ? 'does' : 'do'} not answer the operator, but Kubernetes finds ${unseen.length === 1 ? 'it' : 'them'} ready, so clients may still write there. If their machines are dead, Kubernetes finds out within a minute, and the recovery goes on. Otherwise let the operator reach the members: check NetworkPolicies and certificates`,
    };
  if (starting.length > 0)
    return {
      reason: 'MembersStarting',
      message: `${starting.join(' and ')} ${starting.length === 1 ? 'has a new pod' : 'have new pods'}, and may come back with data: the operator waits for up to a minute and a half`,
    };
  const doomed = survivors.find(({ member }) => findDeletedClaim(observed.disks, member));
  if (doomed)
    return {
      reason: 'ClaimDeleted',
      message: `a recovery restarts ${doomed.member}, whose claim is being deleted, so its data would be lost. First keep its volume: see "A claim that is being deleted" in docs/run/disks.md. ${restoreInstead(observed)}`,
    };
  if (survivors.length > 0) return undefined;
  const cure = cluster.status?.quorumLoss?.allDataLost
    ? `To restore the backup, ${formatCure(lastMoment(cluster, observed.changes?.storeName))}`
    : `${restoreInstead(observed)}. Once every member has started on an empty volume, a restore can also keep the name, with spec.target.cluster`;
  return { reason: 'NoSurvivor', message: `no member of ${name} has its data any more. ${cure}. ${COMES_BACK}` };
}

const joinNames = (members: readonly { readonly member: string }[]) =>
  members.map(({ member }) => member).join(' and ');

/** Begins, if the user has accepted what may be lost by what is known now. */
function beginIfAcknowledged(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  left: Left,
  now: Date,
): RecoveryPlan | undefined {
  const { recovery } = observed;
  if (recovery.spec.acknowledge !== acknowledgementFor(cluster, left)) return undefined;
  if (!holdsLock(cluster, recovery)) {
    const message = 'the cluster has lost its majority, and goes on with the data of a member that is left';
    return { actions: [takeLock(recovery, { type: 'Restore', message }, now)], requeueAfterMs: REQUEUE_NOW };
  }
  // The members are asked once more, now that nothing else changes the cluster.
  const asked = observed.replaced?.members.filter(({ name }) => observed.answers.has(name)) ?? [];
  if (asked.some(({ status }) => status?.hasLeader))
    return withRelease(observed, keepLooking(observed, cluster, left, now));
  const hasAnswered = observed.replaced !== undefined && asked.every(({ status }) => status !== undefined);
  return hasAnswered ? beginRecovery(observed, cluster, left, now) : { actions: [], requeueAfterMs: LOOK_AGAIN_MS };
}
