/** Notices that the clock of the pod that archived changes was wrong. Their times are by that clock. */

import { type RevisionTime, type RevisionTimes, reachedAt } from '../../base/revision-times.ts';
import type { StoredChanges } from '../changes/list-changes.ts';
import { describeNearest } from '../changes/nearest-moments.ts';
import { momentMissing } from '../format/moment.ts';

/** Clocks that are nearer to each other than this count as right. */
const TOLERATED_MS = 60_000;

/** By how many milliseconds the pod's clock was at least ahead, or 0: an object is written after its safe time. */
export function findLead(objects: readonly StoredChanges[]): number {
  const lead = objects.reduce(
    (max, object) => Math.max(max, object.safeUntil - (object.modifiedAt?.getTime() ?? object.safeUntil)),
    0,
  );
  return lead > TOLERATED_MS ? lead : 0;
}

/**
 * By how many milliseconds it was at least behind, or 0: a change that a snapshot lacks is received after the snapshot
 * began.
 */
export function findLag(base: RevisionTime, times: readonly RevisionTime[]): number {
  const lag = times.reduce(
    (max, record) => (record.revision > base.revision ? Math.max(max, base.time - record.time) : max),
    0,
  );
  return lag > TOLERATED_MS ? lag : 0;
}

/**
 * Throws `ARCHIVE_MOMENT_MISSING` unless a time means the same revision by both clocks. `skewMs`: how far the pod's
 * clock, which gave `times`, was ahead.
 */
export function expectOneRevision(times: RevisionTimes, time: number, skewMs: number): void {
  if (skewMs === 0) return;
  const early = Math.min(time, time + skewMs);
  const late = Math.max(time, time + skewMs);
  const before = reachedAt(times, early) ?? times[0];
  const after = reachedAt(times, late) ?? times[0];
  if (before?.revision === after?.revision && late <= (times.at(-1)?.time ?? 0)) return;
  const other = skewMs > 0 ? "ahead of the store's" : 'behind that of the snapshot';
  throw momentMissing(
    `it is not known which revision was reached at ${new Date(time).toISOString()}: the clock of the pod that archived the changes was ${Math.round(Math.abs(skewMs) / 1000)} s ${other}. ${describeNearest({ before, after })}, by the pod's clock. Name a revision`,
  );
}
