/**
 * What any Job tells the operator when it ends: its exit status, and JSON in the container's termination message. The
 * schemas are in `job-result.ts`, which a Job need not load.
 */
import type { ArchiveResult, JobResult } from './job-result.ts';

/** The kubelet keeps no more of a termination message. */
export const terminationMessageLimit = 4096;

/** Exit statuses. 2 is for wrong usage, as everywhere. */
export const exitStatus = { done: 0, failed: 1, usage: 2, permanent: 3 } as const;

/** The code of a `send` that failed before any server had a byte of the archive. */
export const NOT_SENT = 'ARCHIVE_NOT_SENT';

/** Whether a Job that may find no archive has found one. */
export const isArchiveResult = (result: JobResult): result is ArchiveResult => 'sizeBytes' in result;

/**
 * A result as a termination message stores it. With archived changes, the checksum is only that of their base, and is
 * named so. Each has a key, as in all releases: an operator may be rolled back while a Job runs.
 */
export function toWritten(result: JobResult): object {
  if (!isArchiveResult(result) || result.changes === undefined) return { key: '', ...result };
  const { checksum: baseChecksum, ...rest } = result;
  return { ...rest, baseChecksum };
}
