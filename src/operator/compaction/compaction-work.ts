/** Decides what a compaction still has to do to its cluster, one step at a time. */

import {
  type CompactedMember,
  deletesHistory,
  type RaftCompaction,
  type RaftCompactionSpec,
  type RaftCompactionStatus,
} from '../../api/compaction.ts';
import { timestamp } from '../../api/timestamp.ts';
import { type Alarm, type Member, type MemberStatus, NEAR_ENTRIES, quorumOf } from '../../engines/engine.ts';
import { chooseSuccessor } from '../resources/members/successor.ts';
import { MORE_HEAP } from '../resources/pods/sizing.ts';
import { DISARM_BELOW_PERCENT, describeFullVolumes, isAlmostFull, isHeapFull } from '../resources/space/space.ts';
import { counted, formatSize } from '../resources/words/units.ts';
import { currentBefore, type Samples } from './revision-history.ts';

export interface PresentMember {
  readonly name: string;
  readonly status: MemberStatus;
}

/** The members as they answered a moment ago. */
export interface LiveView {
  readonly present: readonly PresentMember[];
  /** Absent where only the other members can reach it. */
  readonly leader?: PresentMember;
  /** The list that the leader and a quorum have. */
  readonly list: readonly Member[];
  /**
   * By ID: why a request may reach another member than this one. Nothing is done to such a member alone, and it need
   * not answer.
   */
  readonly elusive?: ReadonlyMap<string, string>;
}

/** The member with the newest data. */
export function foremost({ leader, present }: LiveView): PresentMember {
  return (
    leader ??
    present.reduce((member, other) => (other.status.appliedIndex > member.status.appliedIndex ? other : member))
  );
}

export interface WorkInput {
  readonly spec: RaftCompactionSpec;
  /** How far the run is. It lists the members from the beginning. */
  readonly status: RaftCompactionStatus;
  readonly live: LiveView;
  readonly samples: Samples;
  /** Bytes in use by member at the previous look, if there was one. While they fall, space is still being freed. */
  readonly inUseBefore?: ReadonlyMap<string, number>;
  readonly quota: Quota;
  readonly archiving?: readonly Archiving[] | undefined;
  /** Members whose data differ. As a leader, such a member would send them to others. */
  readonly oddMembers?: readonly string[];
  readonly now: Date;
}

/** How far a policy has archived the cluster's changes. */
export interface Archiving {
  readonly policy: string;
  readonly clusterId?: string | undefined;
  readonly archivedRevision?: number | undefined;
}

export interface Quota {
  /** In bytes, for members that do not report their own. */
  readonly bytes: number;
  /** Which of a member's sizes it bounds. */
  readonly bounds: 'sizeBytes' | 'sizeInUseBytes';
  /** How people raise it. */
  readonly raise: string;
}

export type CompactionWork =
  /** `revision` absent: the history stays as it is. `history`: why no more and no less is removed. */
  | { readonly kind: 'compact'; readonly revision?: number; readonly history: string }
  /** Records why these members are not defragmented, and does nothing else to them. */
  | { readonly kind: 'skip'; readonly members: readonly CompactedMember[] }
  | { readonly kind: 'moveLeader'; readonly from: string; readonly to: string; readonly toId: string }
  | { readonly kind: 'defragment'; readonly member: string; readonly why: string }
  | { readonly kind: 'disarm'; readonly alarms: readonly Alarm[] }
  /** Something has to settle by itself, in seconds rather than minutes. */
  | { readonly kind: 'wait'; readonly reason: WaitReason; readonly message: string; readonly waitMs: number }
  | { readonly kind: 'done'; readonly remarks: readonly string[] };

/** A change to the cluster. Its outcome is recorded in the run's status before anything else is done. */
export type CompactionStep = Exclude<CompactionWork, { kind: 'skip' | 'wait' | 'done' }>;

type WaitReason = 'WaitingForHistory' | 'WaitingForChanges' | 'MembersNotReady' | 'Settling';

/** A revision that will be known this soon is worth waiting for. */
const WAIT_FOR_HISTORY_MS = 60_000;
/** After this long, a gap in the archived changes is the lesser harm: the history would fill the cluster. */
const WAIT_FOR_CHANGES_MS = 3_600_000;
const LOOK_AGAIN_MS = 1_000;
/** etcd keeps the last deletions until a write, which the alarm refuses. So any room counts if no more can be made. */
const LAST_ROOM_PERCENT = 98;
/** An urgent run waits no longer for a member, since the history cannot be compacted again until the run has ended. */
const MAX_URGENT_WAIT_MS = 10_000;
/** Begins the message of a member that an urgent run has skipped for that reason. */
export const NOT_ALL_SERVE = 'not all members serve';

export function nextWork(input: WorkInput): CompactionWork {
  const { spec, status, live } = input;
  if (deletesHistory(spec) && status.compactedAt === undefined)
    return spareChanges(input, chooseRevision(spec, foremost(live).status.revision, input.samples, input.now));
  const falling = stillFalling(input);
  if (falling !== undefined) return settling(`space is still being freed in ${falling}`);
  if (spec.defragment) {
    const next = defragmentation(input, spec.defragment);
    if (next) return next;
  }
  const alarms = noSpaceAlarms(live);
  if (spec.disarm && alarms.length > 0 && status.disarmed === undefined) {
    const why = nearQuota(input) ?? (isUrgent(spec) ? undefined : findReasonToWait(live));
    if (why === undefined) return { kind: 'disarm', alarms };
    return { kind: 'done', remarks: [`the alarm NoSpace stays active: ${why}`] };
  }
  return { kind: 'done', remarks: [] };
}

const noSpaceAlarms = (live: LiveView): Alarm[] =>
  foremost(live).status.alarms.filter(({ type }) => type === 'NoSpace');

const isUrgent = ({ urgentBecause }: RaftCompactionSpec): boolean => urgentBecause !== undefined;

/**
 * Whether the free space in members decides the next step. It does until the first member is defragmented, which
 * changes the figures.
 */
export function weighsFreeSpace({ spec, status }: Pick<RaftCompaction, 'spec' | 'status'>): boolean {
  if (!spec.defragment || (deletesHistory(spec) && status?.compactedAt === undefined)) return false;
  return !status?.members?.some(({ result }) => result !== undefined);
}

function nearQuota({ spec, live, samples, now, quota: { bytes, bounds, raise } }: WorkInput): string | undefined {
  const { revision } = foremost(live).status;
  const isSpent = deletesHistory(spec) ? findTarget(spec, revision, samples, now) === revision : isUrgent(spec);
  const percent = isSpent && bounds === 'sizeBytes' ? LAST_ROOM_PERCENT : DISARM_BELOW_PERCENT;
  for (const { name, status } of live.present) {
    if (status.room?.isDiskFull) return describeFullVolumes([name]);
    if (isHeapFull(status))
      return `${name} uses more than ${DISARM_BELOW_PERCENT} % of its limit on versions: delete keys, keep fewer old revisions, or raise ${MORE_HEAP}`;
    const quota = status.quotaBytes ?? bytes;
    if (quota < 0 || status[bounds] <= (quota / 100) * percent) continue;
    const cure = `delete keys, keep fewer old revisions, defragment, or ${raise}`;
    return `${name} uses ${formatSize(status[bounds])}, more than ${DISARM_BELOW_PERCENT} % of its quota: ${cure}`;
  }
  return undefined;
}

function settling(message: string): CompactionWork {
  return { kind: 'wait', reason: 'Settling', message, waitMs: LOOK_AGAIN_MS };
}

type Kept = Pick<RaftCompactionSpec, 'keepRevisions' | 'keepSeconds'>;

/** Up to which revision a cluster may be compacted now that has reached `revision`. 0: not at all. */
export function findTarget(kept: Kept, revision: number, samples: Samples, now: Date): number {
  const work = deletesHistory(kept) ? chooseRevision(kept, revision, samples, now) : undefined;
  return (work?.kind === 'compact' && work.revision) || 0;
}

function chooseRevision(spec: Kept, revision: number, samples: Samples, now: Date): CompactionWork {
  if (spec.keepRevisions !== undefined) {
    const target = revision - spec.keepRevisions;
    if (target <= 1)
      return { kind: 'compact', history: `the cluster has ${counted(revision, 'revision')}: all are kept` };
    return {
      kind: 'compact',
      revision: target,
      history: `${spec.keepRevisions} revisions before ${revision} are kept`,
    };
  }
  const { keepSeconds = 0 } = spec;
  const known = currentBefore(samples, keepSeconds, now);
  if (known.kind === 'known') {
    const { time, revision: then } = known.sample;
    const target = Math.min(then, revision);
    if (target <= 1) return { kind: 'compact', history: `at ${time} there was nothing yet: all revisions are kept` };
    return { kind: 'compact', revision: target, history: `revision ${target} was reached by ${time}` };
  }
  if (known.from === undefined)
    return { kind: 'compact', history: `the operator does not know which revision was current ${keepSeconds} s ago` };
  const waitMs = known.from.getTime() - now.getTime();
  const message = `the revision that was current ${keepSeconds} s ago is known from ${timestamp(known.from)} on`;
  if (waitMs > WAIT_FOR_HISTORY_MS)
    return {
      kind: 'compact',
      history: `the operator does not know which revision was current ${keepSeconds} s ago, so nothing was compacted: ${message}`,
    };
  return { kind: 'wait', reason: 'WaitingForHistory', message, waitMs };
}

/**
 * Keeps the history that is not archived yet. The run waits only for the revision with which it began: on a busy
 * cluster, the newest one is never archived. A full cluster takes no writes until it is compacted, so its compaction
 * does not wait.
 */
function spareChanges(
  { spec, archiving = [], live, quota, status, now }: WorkInput,
  work: CompactionWork,
): CompactionWork {
  if (work.kind !== 'compact' || work.revision === undefined) return work;
  const slowest = findSlowest(archiving, foremost(live).status.clusterId);
  if (slowest === undefined || slowest.archived >= work.revision) return work;
  const { policy, archived } = slowest;
  const name = `RaftSnapshotPolicy "${policy}"`;
  const isFull = noSpaceAlarms(live).length > 0;
  const isPressed = live.present.some((member) => isAlmostFull(member.status, quota.bytes));
  if (isUrgent(spec) ? !isPressed : archived >= (status.revision ?? work.revision))
    return {
      kind: 'compact',
      revision: archived || undefined,
      history: `${name} has archived the changes up to revision ${archived}: later ones are kept`,
    };
  const waitedMs = Math.abs(now.getTime() - Date.parse(status.startTime ?? timestamp(now)));
  if (isFull || isUrgent(spec) || waitedMs >= WAIT_FOR_CHANGES_MS) {
    const hurry = isUrgent(spec) ? 'the cluster is almost full' : 'the compaction has waited for an hour';
    const why = isFull ? 'the cluster is full' : hurry;
    return { ...work, history: `${work.history}. ${name} had not archived all earlier changes, but ${why}` };
  }
  const message = `${name} has not archived all changes that would be removed. The compaction waits for that, for an hour at most. If it takes long, read the policy's condition ChangesArchived`;
  return {
    kind: 'wait',
    reason: 'WaitingForChanges',
    message,
    waitMs: waitedMs < 60_000 ? 2 * LOOK_AGAIN_MS : 15 * LOOK_AGAIN_MS,
  };
}

/** The policy that has archived the least of this cluster's present data, and up to which revision. */
export function findSlowest(archiving: readonly Archiving[], clusterId: string | undefined) {
  return archiving
    .map((source) => ({
      policy: source.policy,
      archived: (source.clusterId === clusterId && source.archivedRevision) || 0,
    }))
    .sort((a, b) => a.archived - b.archived)[0];
}

export const sumDefragmentingMs = ({ members = [] }: RaftCompactionStatus): number =>
  members.reduce((sum, { durationMilliseconds = 0 }) => sum + durationMilliseconds, 0);

/** A member that was defragmented gets as long again to catch up. */
function hasWaitedEnough({ spec, status, now }: WorkInput): boolean {
  const { startTime = timestamp(now), compactedAt = startTime } = status;
  const workedMs = sumDefragmentingMs(status);
  return isUrgent(spec) && Math.abs(now.getTime() - Date.parse(compactedAt)) > MAX_URGENT_WAIT_MS + 2 * workedMs;
}

/**
 * A member whose space in use has shrunk since the last look. Members carry out a compaction little by little, no
 * matter which client asked for it, and count the result later still.
 */
function stillFalling(input: WorkInput): string | undefined {
  if (!weighsFreeSpace(input)) return undefined;
  const { live, inUseBefore } = input;
  const alone = live.present.filter(({ status: { memberId } }) => !live.elusive?.has(memberId));
  if (inUseBefore === undefined) return alone[0]?.name;
  return alone.find(({ name, status: { sizeInUseBytes } }) => {
    const before = inUseBefore.get(name);
    return before === undefined || sizeInUseBytes < before;
  })?.name;
}

/** Why members must be left alone for now, if so: one is away, is a learner, or has yet to catch up. */
function findReasonToWait(live: LiveView): string | undefined {
  const { present, list, elusive } = live;
  const { status: best } = foremost(live);
  for (const { id, name, isLearner } of list) {
    const member = present.find(({ status }) => status.memberId === id);
    // A learner that does not run is part of no majority, and receives nothing.
    if (!member && (isLearner || elusive?.has(id))) continue;
    const who = member?.name ?? (name === '' ? `the member ${id}` : name);
    if (!member) return `${who} does not answer`;
    const { status } = member;
    if (status.isLearner) return `${who} is still a learner`;
    if (status.leaderId !== best.leaderId)
      return `${who} does not follow ${nameOf(live, best.leaderId) ?? 'the leader of the others'}`;
    if (best.index - status.appliedIndex > NEAR_ENTRIES) return `${who} has not caught up yet`;
  }
  return undefined;
}

const nameOf = ({ present, list }: LiveView, id: string | undefined): string | undefined =>
  present.find(({ status }) => status.memberId === id)?.name ?? (list.find((member) => member.id === id)?.name || id);

/** Why a member is never defragmented, however much space that would free. */
export function untouchable(live: LiveView, id: string): string | undefined {
  const { present, list, elusive } = live;
  const why = elusive?.get(id);
  if (why !== undefined) return why;
  const voters = list.filter((member) => !member.isLearner);
  const isHere = (member: Member) => present.some(({ status }) => status.memberId === member.id);
  const hidden = voters.filter((member) => member.id !== id && !isHere(member) && elusive?.has(member.id));
  const others = voters.filter((member) => member.id !== id && isHere(member));
  if (hidden.length === 0 || others.length >= quorumOf(voters.length)) return undefined;
  const names = hidden.map((member) => nameOf(live, member.id)).join(', ');
  return `a member does not serve while it is defragmented, and the operator cannot tell whether ${names} would serve meanwhile: ${elusive?.get(hidden[0]!.id)}`;
}

function defragmentation(
  input: WorkInput,
  wanted: NonNullable<RaftCompactionSpec['defragment']>,
): CompactionWork | undefined {
  const { live, status } = input;
  const done = new Map((status.members ?? []).map((member) => [member.name, member]));
  const isDone = ({ name }: PresentMember) => done.get(name)?.result !== undefined;
  const left = live.present.filter((member) => !isDone(member)).sort((a, b) => (a.name < b.name ? -1 : 1));
  if (left.length === 0) return undefined;
  const isFull = cannotCount(input);
  const skipped = left.flatMap((member) => {
    const message = untouchable(live, member.status.memberId) ?? (isFull ? undefined : notWorth(member.status, wanted));
    return message === undefined ? [] : [{ ...findMemberAtStart(member, done), result: 'Skipped' as const, message }];
  });
  if (skipped.length > 0) return { kind: 'skip', members: skipped };
  const unready = findReasonToWait(live);
  if (unready !== undefined && hasWaitedEnough(input)) {
    const message = `${NOT_ALL_SERVE}: ${unready}`;
    return {
      kind: 'skip',
      members: left.map((member) => ({ ...findMemberAtStart(member, done), result: 'Skipped', message })),
    };
  }
  if (unready !== undefined)
    return { kind: 'wait', reason: 'MembersNotReady', message: unready, waitMs: LOOK_AGAIN_MS };
  const next = left.find(({ name }) => name !== live.leader?.name) ?? left[0]!;
  const free = next.status.sizeBytes - next.status.sizeInUseBytes;
  const why = isFull
    ? 'the alarm NoSpace is active'
    : `${formatSize(free)} of ${formatSize(next.status.sizeBytes)} were free`;
  if (next.name !== live.leader?.name) return { kind: 'defragment', member: next.name, why };
  // A member does nothing else while it is defragmented: without its leader the cluster would stand still.
  const others = live.present.filter(({ name }) => name !== next.name);
  const successor = chooseSuccessor(others, input.oddMembers);
  if (!successor) return { kind: 'defragment', member: next.name, why };
  return { kind: 'moveLeader', from: next.name, to: successor.name, toId: successor.status.memberId };
}

/**
 * Whether members cannot tell how much was freed. They count it at their next write, and the alarm NoSpace keeps them
 * from writing. If the quota limits the file, only a smaller file ends that. It does not matter which client compacted
 * them: etcd also does so by itself if it is told to.
 */
function cannotCount({ live, quota }: WorkInput): boolean {
  return quota.bounds === 'sizeBytes' && noSpaceAlarms(live).length > 0;
}

function notWorth(
  { sizeBytes, sizeInUseBytes }: MemberStatus,
  { freeRatioPercent, minReclaimBytes }: NonNullable<RaftCompactionSpec['defragment']>,
): string | undefined {
  const free = Math.max(0, sizeBytes - sizeInUseBytes);
  if (free < minReclaimBytes || free === 0)
    return `${formatSize(free)} are free, less than defragment.minReclaimBytes (${formatSize(minReclaimBytes)})`;
  const percent = (free / sizeBytes) * 100;
  if (percent < freeRatioPercent)
    return `${percent.toFixed(1)} % are free, less than defragment.freeRatioPercent (${freeRatioPercent} %)`;
  return undefined;
}

/** A member as the run found it, or as it is now if it joined later. */
export function findMemberAtStart(
  { name, status }: PresentMember,
  known: ReadonlyMap<string, CompactedMember>,
): CompactedMember {
  return known.get(name) ?? { name, sizeBytesBefore: status.sizeBytes, inUseBytesBefore: status.sizeInUseBytes };
}
