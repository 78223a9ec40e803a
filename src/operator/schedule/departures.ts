/** Which snapshots are deleted, now and next. */

import { DAY_MS } from '../../base/time-units.ts';
import { goesOf, judge, type Kept, type Retention } from './retention.ts';

/**
 * How many future moments are considered. If a policy still keeps all snapshots after these, it deletes none for a long
 * time.
 */
const MAX_MOMENTS = 64;

/** The snapshots to delete, oldest first. */
export function expired<T extends Kept>(snapshots: readonly T[], retention: Retention, now: Date): readonly T[] {
  return goesOf(judge(snapshots, retention, now));
}

/**
 * The snapshots to delete if there is no room for the next one: also those that the next one would push out, but never
 * the last good one. Interim snapshots make room too.
 */
export function expiredForSpace<T extends Kept>(
  snapshots: readonly T[],
  retention: Retention,
  now: Date,
): readonly T[] {
  const today = judge(snapshots, retention, now);
  const good = [...today.keys()].filter(({ outcome, absence }) => outcome === 'succeeded' && absence === undefined);
  const newest = [good[0], good.find(({ isInterim }) => !isInterim), good.find(({ lacksKey }) => !lacksKey)];
  const judged = [...judge(snapshots, retention, now, [now])].map(
    // A missing or cold archive takes no room that a new one could use.
    ([snapshot, reasons]) =>
      [snapshot, snapshot.absence ? today.get(snapshot)! : reasons.filter((why) => why !== 'interim')] as const,
  );
  return goesOf(new Map(judged)).filter((snapshot) => !newest.includes(snapshot));
}

export interface Departure<T extends Kept> {
  readonly snapshot: T;
  readonly at: Date;
}

/** The next good snapshot to be deleted, and when, if a good one is taken at each of the times in `runs`. */
export function nextToGo<T extends Kept>(
  snapshots: readonly T[],
  retention: Retention,
  now: Date,
  runs: readonly Date[],
): Departure<T> | undefined {
  const stay = [...judge(snapshots, retention, now)].flatMap(([snapshot, reasons]) =>
    reasons.length > 0 ? [snapshot] : [],
  );
  const good = stay.filter(({ outcome }) => outcome === 'succeeded');
  const { maxAgeDays, momentDays } = retention;
  const limits = [
    ...(maxAgeDays === undefined ? [] : [maxAgeDays]),
    ...(momentDays === undefined ? [] : [momentDays, momentDays + 1]),
  ];
  const ages = limits.flatMap((days) => good.map(({ at }) => new Date(at.getTime() + days * DAY_MS)));
  const unlocked = good.flatMap(({ lockedUntil }) => lockedUntil ?? []);
  const moments = [...runs, ...ages, ...unlocked]
    .filter((at) => at > now)
    .sort((a, b) => a.getTime() - b.getTime())
    .slice(0, MAX_MOMENTS);
  const goneBy = (at: Date) => {
    const gone = goesOf(
      judge(
        good,
        retention,
        at,
        runs.filter((run) => run > now && run <= at),
      ),
    );
    return gone[0];
  };
  // Time and further snapshots only take reasons away: a snapshot without a reason at one moment has none later. The
  // exception is one that becomes the newest before the window of moments: then the forecast may name a later time.
  let from = 0;
  let until = moments.length;
  while (from < until) {
    const middle = (from + until) >> 1;
    if (goneBy(moments[middle]!)) until = middle;
    else from = middle + 1;
  }
  const at = moments[from];
  const snapshot = at && goneBy(at);
  return at && snapshot && { snapshot, at };
}
