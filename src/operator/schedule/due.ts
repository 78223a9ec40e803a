/**
 * When a schedule is due. Its fields name times that clocks show, and each of these times counts once. A time that is
 * skipped when clocks change runs when the change is over. A time that clocks show twice runs the first time. A
 * schedule for every hour of the day means a rhythm instead, and keeps it through the change.
 */

import { DAY_SECONDS, HOUR_SECONDS, MINUTE_SECONDS } from '../../base/time-units.ts';
import type { Schedule } from './cron.ts';

const second = 1000;

/** How many years ahead to look. Every date that comes at all is nearer, except 29 February around 2100. */
const yearsAhead = 5;

function isDueOn({ months, daysOfMonth, daysOfWeek, bothDays }: Schedule, date: Date): boolean {
  if (!months.has(date.getUTCMonth() + 1)) return false;
  const ofMonth = daysOfMonth.has(date.getUTCDate());
  const ofWeek = daysOfWeek.has(date.getUTCDay());
  return bothDays ? ofMonth && ofWeek : ofMonth || ofWeek;
}

/** The first due time of a day that is not before `from`, both in seconds since midnight. */
function nextOfDay({ hours, minutes }: Schedule, from: number): number | undefined {
  for (let at = Math.ceil(from / MINUTE_SECONDS) * MINUTE_SECONDS; at < DAY_SECONDS;) {
    if (!hours.has(Math.floor(at / HOUR_SECONDS))) at += HOUR_SECONDS - (at % HOUR_SECONDS);
    else if (minutes.has((at % HOUR_SECONDS) / MINUTE_SECONDS)) return at;
    else at += MINUTE_SECONDS;
  }
  return undefined;
}

/** The first due wall time that is not before `from`, and before `until`. */
function nextWall(schedule: Schedule, from: number, until: number): number | undefined {
  for (let midnight = from - (from % DAY_SECONDS); midnight < until; midnight += DAY_SECONDS) {
    if (!isDueOn(schedule, new Date(midnight * second))) continue;
    const time = nextOfDay(schedule, Math.max(0, from - midnight));
    if (time !== undefined) return midnight + time;
  }
  return undefined;
}

/** The first due time after an instant; undefined where there is none within five years, such as on 30 February. */
export function nextAfter(schedule: Schedule, after: Date): Date | undefined {
  const { zone, hours } = schedule;
  const keepsRhythm = hours.size === 24;
  const since = Math.floor(after.getTime() / second);
  const last = since + yearsAhead * 366 * DAY_SECONDS;
  let period = zone.periodAt(since);
  for (let instant = since + 1; instant < last; instant = period.from) {
    const { from, until, offset } = period;
    // Times that clocks showed before they were set back have already run.
    const shown = keepsRhythm || !Number.isFinite(from) ? 0 : from + zone.periodAt(from - 1).offset;
    const wall = nextWall(schedule, Math.max(instant + offset, shown), last + DAY_SECONDS);
    if (wall === undefined) return undefined;
    if (wall < until + offset) return new Date((wall - offset) * second);
    period = zone.periodAt(until);
    // A rhythm is not disturbed if clocks skip whole hours. It is if they skip half an hour.
    const disturbed = !keepsRhythm || (period.offset - offset) % HOUR_SECONDS !== 0;
    if (wall < until + period.offset && disturbed) return new Date(until * second);
  }
  return undefined;
}

/**
 * The latest due time in `(after, now]`. This takes some twenty evaluations, however long ago `after` is: weeks of
 * missed runs are not counted one by one.
 */
export function latestDue(schedule: Schedule, after: Date, now: Date): Date | undefined {
  const dueWithin = (from: number): Date | undefined => {
    const due = nextAfter(schedule, new Date(from));
    return due !== undefined && due <= now ? due : undefined;
  };
  let latest = dueWithin(after.getTime());
  if (latest === undefined) return undefined;
  // Something is due in (low, now] and nothing in (high, now]; due times are whole minutes, so one minute decides.
  let low = after.getTime();
  let high = now.getTime();
  while (high - low > MINUTE_SECONDS * second) {
    const middle = low + Math.floor((high - low) / 2);
    const due = dueWithin(middle);
    if (due === undefined) high = middle;
    else {
      latest = due;
      // Nothing is due between the middle and what was found.
      low = Math.max(middle, Math.min(due.getTime() - 1, high - 1));
    }
  }
  return latest;
}

/** How many times were due in `(after, until)`, counted to `limit` and no further. */
export function countDue(schedule: Schedule, after: Date, until: Date, limit: number): number {
  let count = 0;
  for (let due = nextAfter(schedule, after); due !== undefined && due < until && count < limit; count += 1) {
    due = nextAfter(schedule, due);
  }
  return count;
}

/** The time that is the `count`th to be due after an instant, if it comes before `until`. */
export function nthAfter(schedule: Schedule, after: Date, count: number, until: Date): Date | undefined {
  let due: Date | undefined = after;
  for (let n = 0; n < count && due !== undefined && due < until; n++) due = nextAfter(schedule, due);
  return due !== undefined && due < until ? due : undefined;
}
