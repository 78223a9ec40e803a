/** What a RaftCompaction's status says. */

import type {
  CompactedMember,
  RaftCompaction,
  RaftCompactionSpec,
  RaftCompactionStatus,
} from '../../api/compaction.ts';
import { type ConditionStatus, setRun } from '../../api/conditions.ts';
import { timestamp } from '../../api/timestamp.ts';
import type { Live } from '../../kube/objects.ts';
import type { RunExplanation } from '../resources/conditions/run-reasons.ts';
import { formatSize } from '../resources/words/units.ts';
import { type LiveView, NOT_ALL_SERVE, type PresentMember, untouchable } from './compaction-work.ts';

export interface CompactionReport extends RunExplanation {
  readonly status: ConditionStatus;
}

export function compactionStatus(
  { metadata, status: old }: Live<RaftCompaction>,
  report: CompactionReport,
  now: Date,
  facts: Partial<RaftCompactionStatus> = {},
): RaftCompactionStatus {
  return {
    ...old,
    ...facts,
    observedGeneration: metadata.generation,
    conditions: setRun(
      old?.conditions,
      { ...report, observedGeneration: metadata.generation },
      facts.completionTime !== undefined,
      now,
    ) as NonNullable<RaftCompactionStatus['conditions']>,
  };
}

/** The list of members, with the changed ones in place of their earlier entries. */
export function withMembers(
  before: readonly CompactedMember[] | undefined,
  changed: readonly CompactedMember[],
): CompactedMember[] {
  const byName = new Map((before ?? []).map((member) => [member.name, member]));
  for (const member of changed) byName.set(member.name, member);
  return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** How much space the run has freed, by member and in total. */
export function measureFreedSpace(
  members: readonly CompactedMember[] | undefined,
  present: readonly PresentMember[],
): Pick<RaftCompactionStatus, 'members' | 'reclaimedBytes' | 'reclaimed'> {
  const measured = (members ?? []).map((member) => {
    const found = present.find(({ name }) => name === member.name)?.status;
    if (!found) return member;
    return { ...member, sizeBytesAfter: found.sizeBytes, inUseBytesAfter: found.sizeInUseBytes };
  });
  const won = measured.map(
    ({ sizeBytesBefore, sizeBytesAfter }) => sizeBytesBefore - (sizeBytesAfter ?? sizeBytesBefore),
  );
  const reclaimedBytes = Math.max(
    0,
    won.reduce((sum, each) => sum + each, 0),
  );
  return { members: measured, reclaimedBytes, reclaimed: formatSize(reclaimedBytes) };
}

export const started = (now: Date) => ({ startTime: timestamp(now) });
export const completed = (now: Date) => ({ completionTime: timestamp(now) });

const were = (names: readonly string[]): string => `${names.join(', ')} ${names.length === 1 ? 'was' : 'were'}`;

/** The message of a compaction that has ended: what it did. `remarks` are added to it. */
export function whatWasDone(
  spec: RaftCompactionSpec,
  status: RaftCompactionStatus,
  live: LiveView,
  remarks: readonly string[],
): string {
  const history =
    status.compactedRevision === undefined
      ? (status.history ?? 'no old revisions were deleted')
      : `the oldest revision is ${status.compactedRevision}`;
  return [
    history,
    ...(spec.defragment === undefined ? [] : defragmented(status, live)),
    ...(status.disarmed ? ['the alarm NoSpace was disarmed'] : []),
    ...remarks,
    ...(spec.urgentBecause === undefined ? [] : [`the reason for this run: ${spec.urgentBecause}`]),
  ].join('; ');
}

function defragmented({ members = [], reclaimedBytes = 0 }: RaftCompactionStatus, live: LiveView): string[] {
  const done = members.filter(({ result }) => result === 'Defragmented').map(({ name }) => name);
  const unrest = members.find(({ message }) => message?.startsWith(NOT_ALL_SERVE))?.message;
  const judged = live.list.map(({ id, name }) => ({
    name: live.present.find(({ status }) => status.memberId === id)?.name ?? (name || id),
    why: untouchable(live, id) ?? unrest,
  }));
  const left = judged.filter((verdict) => verdict.why !== undefined && !done.includes(verdict.name));
  const byReason = Map.groupBy(left, ({ why }) => why);
  return [
    ...(done.length > 0 ? [`${were(done)} defragmented, ${formatSize(reclaimedBytes)} freed`] : []),
    ...(done.length === 0 && left.length < judged.length
      ? ['no member had enough free space to be worth defragmenting']
      : []),
    ...[...byReason].map(([why, some]) => `${were(some.map(({ name }) => name))} not defragmented: ${why}`),
  ];
}
