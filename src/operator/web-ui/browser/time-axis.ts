/** Where a time lies on the timeline, and which round times its axis names. */
import { DAY_MS, MINUTE_MS } from '../../../base/time-units.ts';

const NOW_PERCENT = 88;
const PAST_PERCENT = 82;
/** Up to this age, the scale is about linear. No axis is shorter. */
const LINEAR_MS = 10 * MINUTE_MS;

/** Between times and percent of the timeline's width. */
export interface Scale {
  toPercent(time: number): number;
  toTime(percent: number): number;
}

/** Older times take less room, as a retention keeps fewer of their snapshots. */
export function scaleFor(times: readonly number[], now: number): Scale {
  const shrink = (time: number) => Math.log1p(Math.max(0, now - time) / LINEAR_MS);
  const whole = shrink(Math.min(now - LINEAR_MS, ...times));
  return {
    toPercent: (time) => NOW_PERCENT - (shrink(time) / whole) * PAST_PERCENT,
    toTime: (percent) => now - Math.expm1(((NOW_PERCENT - percent) / PAST_PERCENT) * whole) * LINEAR_MS,
  };
}

interface Tick {
  readonly time: number;
  readonly text: string;
}

const CLOCK_STEPS = [720, 360, 180, 60, 30, 10, 5, 1].map((minutes) => minutes * MINUTE_MS);
/** Where a minute takes less room than this, the axis names no single minute. The same holds for the other steps. */
const MIN_STEP_PERCENT = 3;
const dayFormat = new Intl.DateTimeFormat('en', { month: 'short', day: 'numeric', timeZone: 'UTC' });

/** The roundest first. They are in UTC, as the commands are. */
export function listTicks({ toPercent }: Scale, now: number): Tick[] {
  const back = (count: number, find: (steps: number) => number) => Array.from({ length: count }, (_, at) => find(at));
  const multiples = (count: number, step: number) => back(count, (steps) => now - (now % step) - steps * step);
  const year = new Date(now).getUTCFullYear();
  const month = new Date(now).getUTCMonth();
  const years = back(10, (steps) => Date.UTC(year - steps));
  const days = [...back(12, (steps) => Date.UTC(year, month - steps)), ...multiples(14, DAY_MS)];
  // A clock time of an earlier day would not say which day that is.
  const clock = CLOCK_STEPS.flatMap((step) =>
    multiples(12, step).filter(
      (time) => now - time < DAY_MS && toPercent(time) - toPercent(time - step) > MIN_STEP_PERCENT,
    ),
  );
  return [
    ...years.filter((time) => now - time > 90 * DAY_MS).map((time) => ({ time, text: formatIso(time, 0, 4) })),
    ...days.map((time) => ({ time, text: dayFormat.format(time) })),
    ...clock.map((time) => ({ time, text: formatIso(time, 11, 16) })),
  ];
}

const formatIso = (time: number, start: number, end: number) => new Date(time).toISOString().slice(start, end);
