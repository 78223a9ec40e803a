/** A pod that catches up after a pause dates all changes of that pause with its end. Only the operator knows more. */

import { POLL_MS, type RevisionTimes, resolveTime } from '../../base/revision-times.ts';
import { describeNearest } from '../changes/nearest-moments.ts';
import { momentMissing } from '../format/moment.ts';

/** A pod that follows a cluster reads its revision at least every five seconds. */
const MAX_APART_MS = 15_000;

/** The samples around a time, if changes between them may be on either side of it. */
export function findUndated(times: RevisionTimes, time: number) {
  const { before, after } = resolveTime(times, time);
  if (before === undefined || after === undefined || before.revision === after.revision) return undefined;
  return after.time - before.time > MAX_APART_MS && time - before.time > POLL_MS ? { before, after } : undefined;
}

/**
 * Adds other samples to the undated stretch around a time. Throws `ARCHIVE_MOMENT_MISSING` if they do not date it
 * either.
 */
export function fillUndated(times: RevisionTimes, time: number, others: RevisionTimes): RevisionTimes {
  const { before, after } = findUndated(times, time)!;
  let reached = 0;
  const filled = [...times, ...others.filter((record) => before.time < record.time && record.time < after.time)]
    .sort((a, b) => a.time - b.time)
    .map((record) => {
      reached = Math.max(reached, record.revision);
      return { time: record.time, revision: reached };
    });
  const left = findUndated(filled, time);
  if (left === undefined) return filled;
  throw momentMissing(
    `it is not known which revision was reached at ${new Date(time).toISOString()}: no pod followed the cluster then. ${describeNearest(left)}. Name one of them, or a revision between them`,
  );
}
