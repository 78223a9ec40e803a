/** How much of their quotas, and of their limits on versions, the members of a cluster use. */
import { type AnyCluster, engineTypeOf, quotaOf } from '../../../api/cluster.ts';
import type { RaftCompaction } from '../../../api/compaction.ts';
import type { MemberStatus } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import { diskOf } from '../names.ts';

export interface MemberSpace {
  readonly name: string;
  /** The heap is nearer to its limit than the size is to the quota. */
  readonly isOfHeap?: true;
  /** With `isOfHeap`, the size at which data like the present ones fill the heap. */
  readonly quotaBytes: number;
  /** The size that the quota limits. With etcd, it includes the free space in the file. */
  readonly countedBytes: number;
  readonly inUseBytes: number;
}

/** Undefined if the member has no quota, or the operator does not know it. */
export function findQuota(cluster: AnyCluster, answer: MemberStatus): number | undefined {
  const quota = answer.quotaBytes ?? quotaOf(cluster);
  return quota > 0 && Number.isFinite(quota) ? quota : undefined;
}

/** A member that is cut off, or has the data from before a restore, reports sizes and alarms of the past. */
export const selectCurrent = ({ status }: AnyCluster, answers: ReadonlyMap<string, MemberStatus>) =>
  new Map(
    answers
      .entries()
      .filter(([, { clusterId, leaderId }]) => clusterId === status?.clusterId && leaderId !== undefined),
  );

/** The member that uses the largest share of one of its limits. One full member stops the writes of all. */
export function findFullest(cluster: AnyCluster, answers: ReadonlyMap<string, MemberStatus>): MemberSpace | undefined {
  const type = engineTypeOf(cluster);
  if (type === undefined) return undefined;
  const { quotaBounds } = profileOf(type);
  const members = [...answers].flatMap(([name, answer]) => {
    const quotaBytes = findQuota(cluster, answer);
    const inUseBytes = answer.sizeInUseBytes;
    const share = answer.room?.heapShare;
    const spaces: MemberSpace[] = [];
    if (quotaBytes) spaces.push({ name, quotaBytes, countedBytes: answer[quotaBounds], inUseBytes });
    if (share)
      spaces.push({ name, isOfHeap: true, quotaBytes: inUseBytes / share, countedBytes: inUseBytes, inUseBytes });
    return spaces;
  });
  return members.sort((a, b) => percentOf(b) - percentOf(a))[0];
}

export const percentOf = ({ countedBytes, quotaBytes }: MemberSpace): number => (100 * countedBytes) / quotaBytes;

export const heapPercentOf = ({ room }: MemberStatus): number => 100 * (room?.heapShare ?? 0);

export const describeFullVolumes = (members: readonly string[]): string =>
  `${members.length === 1 ? 'the volume' : 'the volumes'} ${members.map(diskOf).join(', ')} ${members.length === 1 ? 'is' : 'are'} full. Raise spec.storage.size: the alarm then ends by itself`;

/** If more than this share of the quota is used, a disarmed alarm would be back at once. */
export const DISARM_BELOW_PERCENT = 90;

export const isHeapFull = (status: MemberStatus): boolean => heapPercentOf(status) > DISARM_BELOW_PERCENT;

export const reportsSpaceAlarm = ({ alarms }: MemberStatus): boolean => alarms.some(({ type }) => type === 'NoSpace');

/** From this share of a limit on, a compaction waits for no backup. Soon after, writes would stop. */
export const MAX_SPARING_PERCENT = 95;

/** `quota`: for a member that does not report its own. etcd reuses the free space in its file. */
export function isAlmostFull(status: MemberStatus, quota: number): boolean {
  const { sizeInUseBytes, quotaBytes = quota } = status;
  const ofQuota = quotaBytes > 0 ? (100 * sizeInUseBytes) / quotaBytes : 0;
  return reportsSpaceAlarm(status) || Math.max(ofQuota, heapPercentOf(status)) >= MAX_SPARING_PERCENT;
}

export const hasSpaceAlarm = (cluster: Pick<AnyCluster, 'status'> | undefined): boolean =>
  cluster?.status?.alarms?.some(({ type }) => type === 'NoSpace') ?? false;

/** Whether writes have stopped, or soon will, unless this compaction runs. */
export const isCure = ({ spec }: RaftCompaction, cluster: AnyCluster | undefined): boolean =>
  spec.urgentBecause !== undefined || hasSpaceAlarm(cluster);
