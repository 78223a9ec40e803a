/**
 * Which revision was reached when. The data themselves do not tell that. So an archive carries samples of what the
 * operator saw, and a user can name a moment by its time.
 */

/** At `time` (milliseconds), the newest revision was at least this one. */
export interface RevisionTime {
  readonly time: number;
  readonly revision: number;
}

/** The oldest first. */
export type RevisionTimes = readonly RevisionTime[];

/** The newest revision that was certainly reached at that time. */
export const reachedAt = (times: RevisionTimes, time: number): RevisionTime | undefined =>
  times.findLast((record) => record.time <= time);

/** The first sample that has this revision or a later one. */
export const firstSeen = (times: RevisionTimes, revision: number): RevisionTime | undefined =>
  times.find((record) => record.revision >= revision);

/** The operator asks members every 3 seconds, and rounds times up. A sample that is so near to a time stands for it. */
export const POLL_MS = 4_000;

/** How long before a requested time the nearest sample may have been taken. */
const NEAR_MS = 600_000;

/**
 * The samples around a time, and the revision that stands for it. That is undefined if much may have changed since the
 * sample before.
 */
export function resolveTime(times: RevisionTimes, time: number) {
  const before = reachedAt(times, time);
  const after = times.find((record) => record.time > time);
  const isKnown = before !== undefined && (time - before.time <= NEAR_MS || before.revision === after?.revision);
  return { before, after, revision: isKnown ? before.revision : undefined };
}

/**
 * At most `max` samples, which must be 4 or more. The newest fill half of that. Of the others, samples are left out
 * where the gap that results is small for their age. So the first and last sample of a long quiet time stay.
 */
export function thinTimes(times: RevisionTimes, max: number): RevisionTimes {
  const exact = Math.floor(max / 2);
  const newest = times.at(-1)?.time ?? 0;
  let kept = times;
  for (let share = 1 / 4096; kept.length > max; share *= 1.25) {
    const all = kept;
    let earlier = all[0]!;
    kept = all.filter((record, at) => {
      const isNeeded =
        at === 0 || at >= all.length - exact || all[at + 1]!.time - earlier.time > (newest - record.time + 1) * share;
      if (isNeeded) earlier = record;
      return isNeeded;
    });
  }
  return kept;
}

/**
 * Samples of one cluster, in any order, up to the revision `newest`. If two contradict each other, the lower one
 * counts.
 */
export function joinTimes(samples: readonly RevisionTime[], newest: number): RevisionTimes {
  let lowest = newest;
  return samples
    .filter(({ revision }) => revision <= newest)
    .sort((a, b) => b.time - a.time || b.revision - a.revision)
    .map(({ time, revision }) => {
      lowest = Math.min(lowest, revision);
      return { time, revision: lowest };
    })
    .reverse();
}

/**
 * As few digits as possible: seconds and revision of the first sample, and then what each one adds to the one before.
 */
export function encodeTimes(times: RevisionTimes): number[] {
  let before = { seconds: 0, revision: 0 };
  return times.flatMap(({ time, revision }) => {
    // Rounded up: by then the revision was certainly reached.
    const seconds = Math.ceil(time / 1000);
    const added = [seconds - before.seconds, revision - before.revision];
    before = { seconds, revision };
    return added;
  });
}

/** Whatever is not of this form is left out. */
export function decodeTimes(value: unknown): RevisionTimes {
  if (!Array.isArray(value) || value.length % 2 !== 0) return [];
  const numbers = value as readonly unknown[];
  if (!numbers.every((number): number is number => Number.isSafeInteger(number) && (number as number) >= 0)) return [];
  let seconds = 0;
  let revision = 0;
  return Array.from({ length: numbers.length / 2 }, (_, at) => {
    seconds += numbers[2 * at]!;
    revision += numbers[2 * at + 1]!;
    return { time: seconds * 1000, revision };
  });
}
