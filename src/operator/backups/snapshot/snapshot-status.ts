/** What a RaftSnapshot's status says. */

import { type ConditionStatus, findCondition, setRun } from '../../../api/conditions.ts';
import type { RaftSnapshot, RaftSnapshotStatus } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { ArchiveResult, JobProgress } from '../../../archives/contract/job-result.ts';
import type { Live } from '../../../kube/objects.ts';
import type { RunExplanation } from '../../resources/conditions/run-reasons.ts';
import { formatSize } from '../../resources/words/units.ts';

export interface SnapshotFacts {
  readonly startedAt?: Date;
  readonly completedAt?: Date;
  readonly key?: string;
  readonly progress?: JobProgress;
  /** Undefined: the archive is not locked, or not known to be. */
  readonly lockedUntil?: Date | undefined;
  readonly result?: ArchiveResult;
  /** The ID of the cluster, if no result tells it. */
  readonly clusterId?: string | undefined;
  /** What its Job failed with. */
  readonly failureCode?: string | undefined;
}

export function snapshotStatus(
  snapshot: Live<RaftSnapshot>,
  condition: { readonly status: ConditionStatus } & RunExplanation,
  now: Date,
  facts: SnapshotFacts = {},
): RaftSnapshotStatus {
  const { status: old, metadata } = snapshot;
  const { startedAt, completedAt, key, progress, result, clusterId, failureCode, lockedUntil } = facts;
  return {
    ...old,
    observedGeneration: metadata.generation,
    conditions: setRun(
      old?.conditions,
      { ...condition, observedGeneration: metadata.generation },
      completedAt !== undefined,
      now,
    ) as NonNullable<RaftSnapshotStatus['conditions']>,
    ...(startedAt ? { startTime: timestamp(startedAt) } : {}),
    ...(completedAt ? { completionTime: timestamp(completedAt) } : {}),
    ...(key === undefined ? {} : { key }),
    ...(progress ? { progress: progressStatus(progress, old?.progress) } : {}),
    ...('lockedUntil' in facts ? { lockedUntil: lockedUntil && timestamp(lockedUntil) } : {}),
    ...(clusterId === undefined ? {} : { clusterId }),
    ...(failureCode === undefined ? {} : { failureCode }),
    ...(result
      ? { key: result.key, sizeBytes: result.sizeBytes, size: formatSize(result.sizeBytes), ...archiveFacts(result) }
      : {}),
    ...(result?.memberId && { memberId: result.memberId }),
    ...(result?.isKubernetes && { kubernetes: true }),
    ...(result?.kubernetesId && { kubernetesId: result.kubernetesId }),
    ...(result?.leasedKeys && { leasedKeys: result.leasedKeys }),
  };
}

/** Percent never goes back, although a Job that is run again starts over. */
function progressStatus(
  { bytes, totalBytes, percent }: JobProgress,
  before?: RaftSnapshotStatus['progress'],
): NonNullable<RaftSnapshotStatus['progress']> {
  const known = Math.min(100, Math.max(percent ?? 0, before?.percent ?? 0));
  return { percent: known, bytes, totalBytes };
}

/** What an archive holds, in the fields that snapshots and restores share. */
export function archiveFacts(result: ArchiveResult) {
  const { index, term, revision, keys, hash, engine, engineVersion, clusterId, kinds } = result;
  return {
    index,
    term,
    checksum: result.checksum,
    revision,
    keys,
    hash,
    engine,
    engineVersion,
    clusterId,
    kinds,
  };
}

/** Whether the snapshot's Job failed with this code. */
export function failedWith({ status }: RaftSnapshot, code: string): boolean {
  if (status?.failureCode !== undefined) return status.failureCode === code;
  // A stored status may have the code only in its message. Users cannot write text at that place.
  const complete = findCondition(status?.conditions, 'Complete');
  return complete?.reason === 'Failed' && complete.message.endsWith(formatOldFailureEnd(code));
}

/** How such a message ends. It is a stored format, whatever today's messages say. */
const formatOldFailureEnd = (code: string) => ` (${code}). To try again, create another RaftSnapshot`;
