/**
 * Whether members are fit (ready, voting and up to date), and whether enough of them are to write. If not, why; and
 * what each one has, if a majority does not come back.
 */

import type { ClusterOperation, QuorumLoss, RaftCluster } from '../../../../api/cluster.ts';
import { findCondition } from '../../../../api/conditions.ts';
import { timestamp } from '../../../../api/timestamp.ts';
import { knowsLeader, NEAR_ENTRIES, quorumOf } from '../../../../engines/engine.ts';
import type { Pod } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { namedAs, pluginCommand } from '../../../health/cluster-state.ts';
import {
  describeDivergedLoss,
  formatCure,
  lastMoment,
  lastMomentElsewhere,
  recovery,
} from '../../../health/outage-cures.ts';
import { endsOf, findOwn, obstacleOf, podReady, runsUnready } from '../../../resources/pods/pods.ts';
import { defined } from '../shared-status.ts';
import type { LastHeard } from './ask-members.ts';
import { describeLack, findLack, isPrepared, type Lack, type MemberObserved, STEADY_MS } from './cluster-members.ts';

export interface Fitness {
  readonly cluster: Live<RaftCluster>;
  readonly members: readonly MemberObserved[];
  readonly leader?: string;
  readonly formed: boolean;
  /**
   * The data of some members may be the only copy of what was acknowledged last: no member that may start is touched.
   */
  readonly isFrozen?: boolean;
  readonly now: Date;
}

/**
 * How long the quorum must have been lost before the operator replaces members that still run in order to restore it.
 */
export const LOST_AFTER_MS = 15_000;

/** Why a member is not fit. */
export interface UnfitMember {
  readonly member: MemberObserved;
  /**
   * away: its pod does not exist, or is being deleted. broken: it cannot start. slow: it runs, but is not ready or not
   * up to date yet.
   */
  readonly kind: 'away' | 'broken' | 'slow';
  readonly why: string;
}

/**
 * To be ready is not enough: the member must know the leader, vote, and have applied nearly all that the leader has.
 */
export function unfit(member: MemberObserved, { members, leader, now }: Fitness): UnfitMember | undefined {
  const { pod, ready, status, message } = member;
  const trouble = (kind: UnfitMember['kind'], why: string): UnfitMember => ({ member, kind, why });
  if (pod === undefined || pod.metadata.deletionTimestamp !== undefined)
    return trouble('away', message ?? 'its pod is not there yet');
  if (!ready) return trouble(cannotStart(pod, now) ? 'broken' : 'slow', message ?? 'it is not ready yet');
  if (status === undefined) return trouble('slow', 'it has not answered yet');
  if (status.isLearner) return trouble('slow', 'it is a learner');
  const leads = members.find(({ name }) => name === leader)?.status;
  if (status.leaderId === undefined || leads === undefined) return trouble('slow', 'it knows no leader');
  const behind = leads.appliedIndex - status.appliedIndex;
  return behind > NEAR_ENTRIES ? trouble('slow', `it is ${behind} entries behind the leader`) : undefined;
}

/**
 * A process that cannot start is restarted again and again, and runs for a moment each time. So a short run after a
 * restart proves nothing.
 */
function cannotStart(pod: Live<Pod>, now: Date): boolean {
  const restless = pod.status?.containerStatuses?.some(({ restartCount = 0, state }) => {
    const since = Date.parse(state?.running?.startedAt ?? '');
    return restartCount > 0 && !(now.getTime() - since >= STEADY_MS);
  });
  return obstacleOf(pod) !== undefined || restless === true;
}

/** Whether the pod will not start without a change. A single restart may be chance. */
export function isHopeless(pod: Live<Pod>): boolean {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const ends = Math.max(
    0,
    ...[...initContainerStatuses, ...containerStatuses].map(({ restartCount = 0 }) => restartCount),
  );
  return !podReady(pod) && obstacleOf(pod) !== undefined && ends !== 1;
}

/** Whether the member may be serving, or about to serve: to replace it could then do harm. */
export function isAlive({ pod, status }: MemberObserved): boolean {
  return status !== undefined || (pod !== undefined && podReady(pod));
}

/**
 * Whether it is proven that no client can write, for a longer time than an election takes. Before a cluster has formed,
 * no client ever could, so there is nothing to wait for.
 */
export function quorumLost({ cluster, members, formed, now }: Fitness): boolean {
  if (judgeQuorum(members) !== 'lost') return false;
  if (!formed) return true;
  const available = findCondition(cluster.status?.conditions, 'Available');
  return available?.status === 'False' && now.getTime() - Date.parse(available.lastTransitionTime) >= LOST_AFTER_MS;
}

/**
 * Whether members can write, as far as that is proven.
 *
 * serves: a voter knows a leader, and a leader that reaches no quorum steps down. lost: no member that answers knows a
 * leader, and the others that Kubernetes finds ready are too few. unknown: the members that Kubernetes finds ready, and
 * that the operator cannot ask, may be a quorum.
 */
export type QuorumEvidence = 'serves' | 'lost' | 'unknown';

export function judgeQuorum(members: readonly MemberObserved[]): QuorumEvidence {
  if (members.some(({ status }) => knowsLeader(status))) return 'serves';
  const unseen = members.filter(({ pod, status }) => status === undefined && pod !== undefined && podReady(pod));
  return unseen.length >= quorumOf(members.length) ? 'unknown' : 'lost';
}

/**
 * How long a pod may exist after its deletion time, and how long a member may take to listen after its pod was created.
 * A kubelet that is done with a pod removes it at once, however much time the pod was given.
 */
const GRACE_MS = 30_000;

/** Whether a pod exists for longer than it was given, as on a node that is dead or slow. */
export function isStuck({ metadata: { deletionTimestamp } }: Live<Pod>, now: Date): boolean {
  return deletionTimestamp !== undefined && now.getTime() - Date.parse(deletionTimestamp) > GRACE_MS;
}

/**
 * A finalizer or a slow volume also keeps a deleted pod. But then the kubelet has reported that its container has
 * ended.
 */
export const awaitsKubelet = (pod: Live<Pod>, now: Date): boolean =>
  isStuck(pod, now) &&
  pod.metadata.deletionGracePeriodSeconds !== 0 &&
  findOwn(pod.status?.containerStatuses)?.state?.terminated === undefined;

/** No watch reports that a pod has become stuck. Undefined unless it is about to. */
export function timeUntilStuck({ metadata: { deletionTimestamp = '' } }: Live<Pod>, now: Date): number | undefined {
  const leftMs = Date.parse(deletionTimestamp) + GRACE_MS - now.getTime();
  return leftMs >= 0 ? leftMs + 1 : undefined;
}

/** Whether the update is replacing this member, and nothing that is known keeps it from coming back. */
export function isBeingReplaced(
  { name, pod, state }: MemberObserved,
  operation: ClusterOperation | undefined,
  now: Date,
): boolean {
  if (operation?.type !== 'Update' || operation.member !== name) return false;
  if (pod === undefined) return true;
  if (pod.metadata.deletionTimestamp !== undefined) return !isStuck(pod, now);
  const isLate = now.getTime() - Date.parse(pod.metadata.creationTimestamp) > GRACE_MS;
  return ['Serving', 'Starting', 'Slow'].includes(state) || (obstacleOf(pod) === undefined && !isLate);
}

/**
 * How long the members of a cluster that did not serve before, such as one that wakes from hibernation, may take to do
 * so.
 */
export const WAKES_MS = 60_000;

export interface LossInput extends Pick<Fitness, 'cluster' | 'members' | 'formed' | 'now'> {
  /** The names of the voting members, as far as a member tells them. */
  readonly voters: readonly string[] | undefined;
  /** The IDs of voters that are no pods of this cluster. They cannot be asked, so they count as silent. */
  readonly strangers?: readonly string[];
  /** The store with its newest backup. Absent without a good snapshot. */
  readonly storeName?: string | undefined;
  /** The members whose claims stay, and are known to have had their data. */
  readonly onUsedClaims?: readonly string[];
  readonly heard: () => ReadonlyMap<string, LastHeard>;
}

/** Set while a majority does not answer, and no step of the operator explains that. */
export function quorumLoss(input: LossInput): QuorumLoss | undefined {
  const { cluster, members, formed, voters: names, strangers = [], heard, now } = input;
  const { quorumLoss: before, conditions, operation } = cluster.status ?? {};
  const voters = members.filter(({ name }) => names?.includes(name) ?? true);
  const silent = voters.filter(({ status }) => status === undefined);
  const evidence = judgeQuorum(members);
  const hasMajority = voters.length - silent.length >= quorumOf(voters.length + strangers.length);
  if (!formed || evidence === 'serves' || hasMajority) return undefined;
  // If no member answers while Kubernetes finds them ready, it is the operator that cannot see them.
  if (evidence === 'unknown' && silent.length === voters.length) return undefined;
  // The update itself says why a member that it has replaced does not come back.
  const isUpdated = ({ name, pod }: MemberObserved) =>
    operation?.type === 'Update' && operation.member === name && !(pod && isStuck(pod, now));
  // No update brings lost data back, but a recovery can go on with those of another voter.
  const needsRecovery = silent.some(({ state, isDiverged }) => isDiverged || (state === 'Lost' && voters.length > 1));
  const isEmpty = members.length > 0 && members.every(({ lacksData }) => lacksData);
  // If an init container has found the damage before the member ran, the update is not the cause.
  const needsRestore = isEmpty || (isOnlyMemberDamaged(members) && !isPrepared(members[0]!.pod!));
  if (silent.length > 0 && silent.every(isUpdated) && !needsRecovery && !needsRestore) return undefined;
  const known = heard();
  const hasServed =
    before !== undefined ||
    known.size >= quorumOf(voters.length) ||
    findCondition(conditions, 'Available')?.status === 'True';
  const degraded = findCondition(conditions, 'Degraded');
  const isLate = degraded?.status === 'True' && now.getTime() - Date.parse(degraded.lastTransitionTime) >= WAKES_MS;
  return hasServed || isLate || isEmpty ? lossOf(input, voters, known) : undefined;
}

/**
 * What was recorded of a member stays until that one answers otherwise: this operator may have started since, and know
 * less.
 */
function lossOf(
  input: LossInput,
  voters: readonly MemberObserved[],
  heard: ReadonlyMap<string, LastHeard>,
): QuorumLoss {
  const { cluster, now } = input;
  const before = cluster.status?.quorumLoss;
  const ago = (milliseconds: number) => timestamp(new Date(now.getTime() - milliseconds));
  const own = voters.map(({ name, status: answer, state, isDiverged }): QuorumLoss['members'][number] => {
    const answers = answer !== undefined;
    if (state === 'Lost') return { name, answers };
    const known = before?.members.find((member) => member.name === name);
    // Its index is of another history. A pod that a recovery has started does not say again that it has diverged.
    if (isDiverged || (known?.diverged && !answers)) return { name, answers, diverged: true };
    const { seenMs, index = known?.index, hasAllMs } = heard.get(name) ?? {};
    if (known?.answers === answers && known.index === index) return known;
    const isAsFar = index !== undefined && index >= (known?.index ?? Number.POSITIVE_INFINITY);
    return defined<QuorumLoss['members'][number]>({
      name,
      answers,
      lastSeen: answers ? undefined : seenMs === undefined ? known?.lastSeen : ago(seenMs),
      index,
      hasAllUntil: hasAllMs !== undefined ? ago(hasAllMs) : isAsFar ? known?.hasAllUntil : undefined,
    });
  });
  const members = [...own, ...(input.strangers ?? []).map((id) => ({ name: `member ${id}`, answers: false }))];
  const wasSeen = heard.size >= quorumOf(voters.length);
  // Rounded up: the last write may have been acknowledged a moment ago.
  const since = before ? before.since : wasSeen ? ago(-999) : undefined;
  const silent = members.filter(({ answers }) => !answers).map(({ name }) => name);
  const what = `no majority since ${since ?? 'before the operator started'}: ${silent.join(', ')} ${silent.length === 1 ? 'does' : 'do'} not answer`;
  const lack = findCurableLack(voters, before?.lack, now);
  const damaged = isOnlyMemberDamaged(input.members) || undefined;
  const allDataLost = damaged || input.members.every(({ lacksData }) => lacksData) || undefined;
  const restore = `. ${damaged ? 'Its data are damaged' : 'No member has its data any more'}. To restore the backup, ${formatCure(lastMoment(cluster, input.storeName))}`;
  const cure = lack && `. Members ${describeLack(lack, cluster)}: they then return with their data`;
  const next = allDataLost ? restore : (cure ?? waysOut(input, voters));
  return defined<QuorumLoss>({ since, lack, allDataLost, damaged, message: what + next, members });
}

/** With several members, a user may still find a good copy on another disk. */
const isOnlyMemberDamaged = (members: readonly MemberObserved[]): boolean =>
  members.length === 1 && members[0]!.isDamaged === true;

/** How long a member may take to read its log after a start. */
const RETURNS_MS = 300_000;

/**
 * What silent members ran out of, if a majority still has its data. New pods do not tell, so `before` stays a while.
 */
function findCurableLack(voters: readonly MemberObserved[], before: Lack | undefined, now: Date): Lack | undefined {
  const withData = voters.filter(({ state, isDiverged }) => state !== 'Lost' && !isDiverged);
  if (withData.length < quorumOf(voters.length)) return undefined;
  const isOld = (time = '') => now.getTime() - Date.parse(time) > RETURNS_MS;
  const pods = withData.filter(({ status }) => status === undefined).map(({ pod }) => pod);
  const ends = pods
    .flatMap((pod) => (pod && !isStuck(pod, now) ? pod : []))
    .filter(({ status }) => !isOld(findOwn(status?.containerStatuses)?.state?.running?.startedAt))
    .flatMap(endsOf);
  const isReturning = pods.some((pod) => !isOld(pod?.metadata.creationTimestamp));
  return ends.map(findLack).find(Boolean) ?? (isReturning ? before : undefined);
}

function waysOut(input: LossInput, voters: readonly MemberObserved[]): string {
  const { cluster, storeName, strangers = [], onUsedClaims = [] } = input;
  const recover = formatCure(recovery(cluster));
  const diverged = voters.filter(({ isDiverged }) => isDiverged).map(({ name }) => name);
  if (diverged.length > 0) return `. ${describeDivergedLoss(diverged, voters.length)} ${recover}`;
  // One command may delete a pod with its claim, and the cache may show the pod's deletion first.
  const isJustDeleted = ({ pod }: MemberObserved) =>
    voters.length === 1 && pod?.metadata.deletionTimestamp !== undefined && !isStuck(pod, input.now);
  const mayBeEmpty = (member: MemberObserved) =>
    member.status === undefined && (isJustDeleted(member) || !onUsedClaims.includes(member.name));
  // The cure depends on whether any data are left, and only the members' next start tells that.
  if (voters.every(mayBeEmpty))
    return `. Bring ${voters.length === 1 ? 'it' : 'them'} back, and delete no claim. For the next step: ${pluginCommand('status', namedAs(cluster))}`;
  if (voters.length + strangers.length !== 1 || voters[0]!.state === 'Lost')
    return `. Bring them back. If that is impossible, ${recover}`;
  const otherwise = storeName
    ? `If that is impossible, ${formatCure(lastMomentElsewhere(cluster, storeName))}`
    : 'The cluster has no good RaftSnapshot';
  // A recovery helps the only member in one case alone, and a member that is silent cannot tell whether this is that
  // case.
  const rolledBack = `. After a rollback of Kubernetes to before this cluster grew, it waits for members that no longer exist. Only then, ${recover}`;
  return `. Bring it back. ${otherwise}${runsUnready(voters[0]!.pod) ? rolledBack : ''}`;
}

/**
 * Whether members that have served may now have the only copy of what was acknowledged last. The operator then leaves
 * them as they are.
 */
export const isFrozen = (loss: QuorumLoss | undefined): boolean =>
  loss?.members.some(({ index }) => index !== undefined) ?? false;
