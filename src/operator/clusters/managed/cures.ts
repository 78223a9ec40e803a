/** Work that only waits holds up no cure: a compaction, a higher quota, more memory or a larger disk passes it. */
import { quorumOf } from '../../../engines/engine.ts';
import { identityOf } from '../../resources/names.ts';
import { endsOf, obstacleOf } from '../../resources/pods/pods.ts';
import { STANDSTILL_MS } from '../../resources/replacement/deadlines.ts';
import { foreignLock, passLock } from '../../resources/replacement/lock.ts';
import { DISARM_BELOW_PERCENT, findFullest, hasSpaceAlarm, percentOf } from '../../resources/space/space.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import type { ClusterObserved } from './cluster-observe.ts';
import type { ClusterWork } from './cluster-step.ts';
import { findLack, type MemberObserved, statusesIn } from './members/cluster-members.ts';
import { hasNode } from './members/listed-members.ts';
import type { UpdatePlan } from './updates/cluster-update.ts';

/** The default of `nearQuota.percent`. */
const NEAR_QUOTA_PERCENT = 80;
/** The scheduler's words for a pod that might fit where another one has just ended. */
const NODE_IS_FULL = /Insufficient|Too many pods|anti-affinity|topology spread|free ports|max volume count/;

/** How an update passes learners that cannot start. */
export interface Bypass {
  /** All members but those. */
  readonly members: readonly MemberObserved[];
  /** The size of the StatefulSet meanwhile. A learner's pod would take the place of a member that restarts. */
  readonly replicas: number;
}

const isUpdating = ({ cluster: { status } }: ClusterObserved): boolean =>
  status?.operation?.type === 'Update' && status.operation.holder === undefined;

function usedPercent({ cluster, views }: ClusterObserved): number {
  const fullest = findFullest(cluster, statusesIn(views));
  return fullest ? percentOf(fullest) : 0;
}

/** Whether members are short of space, or have ended for lack of space or memory. */
export const needsCure = (observed: ClusterObserved): boolean =>
  hasSpaceAlarm(observed.cluster) ||
  usedPercent(observed) >= NEAR_QUOTA_PERCENT ||
  observed.pods.flatMap(endsOf).some(findLack);

/** Whether it is a learner whose pod is missing or has no node. One that crashes may show that the update is bad. */
function isIdle({ cluster, children }: ClusterObserved, { list }: ClusterFacts, member: MemberObserved): boolean {
  const { name, ordinal, pod } = member;
  if (pod && hasNode(pod)) return false;
  if (list) return list.some((listed) => listed.isLearner && identityOf(cluster, listed)?.name === name);
  // No member tells the list while the only voter restarts.
  const hasNeverAnswered =
    cluster.status?.members?.some((known) => known.name === name && known.id === undefined) ?? false;
  return hasNeverAnswered && ordinal >= (children.statefulSet?.spec.replicas || Number.POSITIVE_INFINITY);
}

/** Undefined if an update has to wait for the membership, as it does in a cluster that needs no cure. */
export function findBypass(observed: ClusterObserved, facts: ClusterFacts, now: Date): Bypass | undefined {
  const { cluster, holderEnded } = observed;
  const idle = facts.members.filter((member) => isIdle(observed, facts, member));
  const lock = foreignLock(cluster, holderEnded);
  if (!facts.formed || idle.length === 0 || (lock && lock.type !== 'Compaction')) return undefined;
  if (!isUpdating(observed) && !(facts.list && needsCure(observed) && patienceLeftMs(observed, now) <= 0))
    return undefined;
  const members = facts.members.filter((member) => !idle.includes(member));
  const replicas = 1 + Math.max(0, ...members.map(({ ordinal }) => ordinal));
  // A StatefulSet cannot leave out a lower ordinal.
  const competes = ({ ordinal, pod }: MemberObserved) => {
    const why = pod && obstacleOf(pod);
    return ordinal < replicas && (why === undefined || NODE_IS_FULL.test(why));
  };
  return idle.some(competes) ? undefined : { members, replicas };
}

/** Every new learner is without a pod for a moment. */
function patienceLeftMs({ cluster }: ClusterObserved, now: Date): number {
  const { type, since = '' } = cluster.status?.operation ?? {};
  const isJoining = type === 'ScaleUp' || type === 'ReplaceMember';
  return isJoining ? STANDSTILL_MS - Math.abs(now.getTime() - Date.parse(since)) : 0;
}

/** The update restarts no member before the learners' pods are out of its way. */
export function passLearners(
  { children }: ClusterObserved,
  { members }: ClusterFacts,
  { replicas }: Bypass,
  update: UpdatePlan,
): ClusterWork {
  const isClear = children.statefulSet?.spec.replicas === replicas && !members.slice(replicas).some(({ pod }) => pod);
  return isClear ? update : { operation: update.operation };
}

/** Ends the alarm after an update that has made room, or lets a compaction pass `work`. */
export function withCures(
  observed: ClusterObserved,
  { members, leader }: ClusterFacts,
  { voters = [], outdated }: { readonly voters?: readonly string[] | undefined; readonly outdated: readonly string[] },
  work: ClusterWork,
  now: Date,
): ClusterWork {
  const { cluster, related, waitsFor } = observed;
  const serving = members.filter(({ name, ready, status }) => ready && status && voters.includes(name));
  if (leader === undefined || serving.length < quorumOf(voters.length)) return work;
  const isWhole = serving.length === voters.length;
  const hasUpdated = isUpdating(observed) && work.operation?.type !== 'Update' && outdated.length === 0;
  if (hasUpdated && isWhole && mayDisarm(observed))
    return { operation: work.operation, waiting: work.waiting, step: { kind: 'disarm' }, recheckMs: 1_000 };
  // A removal that seemed to fail may have happened, and the lock is its only record (listed-members.ts).
  const standsStill = work.step === undefined || (waitsFor !== undefined && work.step.kind !== 'removeMember');
  if (work.operation === undefined || !standsStill) return work;
  const { passedLock, recheckMs } = passLock(cluster, related?.runs ?? [], isWhole, now);
  if (passedLock) return { passedLock, waiting: work.waiting };
  const untilBypass = outdated.length > 0 && needsCure(observed) ? patienceLeftMs(observed, now) : undefined;
  const waits = [work.recheckMs, recheckMs, untilBypass].flatMap((ms = 0) => (ms > 0 ? ms : []));
  return waits.length === 0 ? work : { ...work, recheckMs: Math.min(...waits) };
}

/** Asked only once, when an update ends: an alarm with another cause would return again and again. */
function mayDisarm(observed: ClusterObserved): boolean {
  const isForbidden = observed.related?.policies.some(({ spec }) => 'disarm' in spec && !spec.disarm);
  const isDiskFull = [...statusesIn(observed.views).values()].some(({ room }) => room?.isDiskFull);
  const isBelowLimits = !isDiskFull && usedPercent(observed) <= DISARM_BELOW_PERCENT;
  return hasSpaceAlarm(observed.cluster) && !isForbidden && isBelowLimits;
}
