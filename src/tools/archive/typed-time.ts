/** Reads times and durations as people type them, for every command. It never guesses. */

import { DAY_MS, HOUR_MS } from '../../base/time-units.ts';
import { UsageError } from './flag-table.ts';
import { findTimes, formatClock, formatOffset, formatTime, parseZone, utc, type Zone } from './time-zones.ts';

export const timeUnits = [
  { name: 'week', spelling: /^(w|wks?|weeks?)$/i, ms: 7 * DAY_MS },
  { name: 'day', spelling: /^(d|days?)$/i, ms: DAY_MS },
  { name: 'hour', spelling: /^(h|hrs?|hours?)$/i, ms: HOUR_MS },
  { name: 'minute', spelling: /^(m|mins?|minutes?)$/i, ms: 60_000 },
  { name: 'second', spelling: /^(s|secs?|seconds?)$/i, ms: 1_000 },
] as const;

/**
 * `90s`, `1h30m`, `1.5 hours`, `2 hours and 5 minutes`, `an hour`, in milliseconds. Undefined if it is no such text.
 * Throws UsageError if it has several meanings.
 */
export function durationIn(text: string): number | undefined {
  const spelled = text
    .trim()
    .replace(/^half an? /i, '0.5 ')
    .replace(/^an? /i, '1 ')
    .replace(/ and /gi, ' ');
  // In 1.000, the point may separate thousands.
  const parts = [...spelled.matchAll(/(\d{1,9}(?:\.\d\d?)?) ?([a-z]+) ?/giy)];
  if (parts.length === 0 || parts.map(([whole]) => whole).join('') !== spelled) return undefined;
  // In 1H30M, the hours make clear what M is.
  const hasClockUnit = parts.some(([, , unit]) => /^[hs]/i.test(unit!));
  let sum = 0;
  for (const [, count, unit = ''] of parts) {
    if (unit === 'M' && !hasClockUnit)
      throw new UsageError(
        `in "${text}", M may mean minutes, months or millions: write ${count}m for minutes, or days as in 30d`,
      );
    if (/^(mos?|months?|y|yrs?|years?)$/i.test(unit))
      throw new UsageError(`months and years differ in length: write "${text}" in days, as in 30d`);
    sum += Number(count) * (timeUnits.find(({ spelling }) => spelling.test(unit))?.ms ?? Number.NaN);
  }
  return Number.isNaN(sum) ? undefined : Math.round(sum);
}

const clockForm =
  /^(?:(?<day>today|yesterday|\d{4}-\d\d-\d\d)[ t])?(?:at )?(?<hours>\d\d?)(?::(?<minutes>\d\d)(?::(?<seconds>\d\d)(?:\.(?<fraction>\d+))?)?)? ?(?<half>[ap]m(?![a-z]*\/))? ?(?<zone>(?:utc|gmt)? ?[+-][\d:]+|[a-z][\w/+-]*)?$/i;

type Clock = Partial<Record<'day' | 'hours' | 'minutes' | 'seconds' | 'fraction' | 'half' | 'zone', string>>;

/**
 * Undefined if the text has no form of a time. Throws UsageError if it means no time, or several. `isUnbounded`: a date
 * may be in the future, and a time ago may be of any length.
 */
export function parseTime(
  text: string,
  now: number,
  local: Zone,
  { isUnbounded = false } = {},
): { time: number; zone?: Zone } | undefined {
  const ago = durationIn(text.replace(/ ago$/i, ''));
  if (ago !== undefined) return ago < now || isUnbounded ? { time: Math.max(0, now - ago) } : undefined;
  if (isRange(text))
    throw new UsageError(
      `"${text}" reads as a range: name one time, such as its beginning. For an offset, put UTC before it, as in "14:00 UTC-05:00"`,
    );
  const clock: Clock | undefined = clockForm.exec(text.replace(/^(.+) (today|yesterday)$/i, '$2 $1'))?.groups;
  // A number alone may be anything.
  if (!clock || (clock.minutes ?? clock.half) === undefined) return undefined;
  const named = clock.zone === undefined ? undefined : parseZone(clock.zone);
  const latest = isUnbounded && clock.day !== undefined ? Number.POSITIVE_INFINITY : now;
  const milliseconds = Number((clock.fraction ?? '').padEnd(3, '0').slice(0, 3));
  const time = resolveClock(clock, named ?? local, { now, latest }, text) + milliseconds;
  return named === undefined || named.name === utc.name ? { time } : { time, zone: named };
}

/** A time of day that comes within this time is not taken for yesterday's. */
const SOON_MS = 6 * HOUR_MS;

/**
 * `14:00-14:30` has the form of a time with an offset. It is taken for that only where it makes no sense as a range,
 * and in the forms that programs write: with a T, or with seconds.
 */
function isRange(text: string): boolean {
  if (/[\dm]( - | ?– ?| to )\d|\d ?[ap]m-[1-9]\d?(?!\d)|:\d\d-\d\d?:\d\d:\d\d/i.test(text)) return true;
  const found = /(?:^| )(\d\d?)(?::(\d\d))?-(\d\d?)(?::(\d\d))?( ?[a-z]\S*)?$/i.exec(text);
  if (!found) return false;
  const [from = 0, to = 0] = [1, 3].map((at) => (Number(found[at]) * 60 + Number(found[at + 1] ?? 0)) * 60_000);
  // An offset is the last word. A range over midnight is short.
  return found[5] !== undefined || to > from || to + DAY_MS - from <= SOON_MS;
}

function resolveClock(
  clock: Clock,
  zone: Zone,
  { now, latest }: Record<'now' | 'latest', number>,
  text: string,
): number {
  const { hours, minutes = '00', seconds = '00', half } = clock;
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (/pm/i.test(half) ? 12 : 0);
  const timeOfDay = `${String(hour).padStart(2, '0')}:${minutes}:${seconds}`;
  const present = now + zone.offsetAt(now);
  const dateOf = (daysAgo: number) => formatClock(present - daysAgo * DAY_MS, utc).slice(0, 10);
  // Shortly after midnight, 23:50 is yesterday's. At 20:16, 20:30 is more likely a mistake, or of another zone.
  const isFarAhead = Date.parse(`${dateOf(0)}T${timeOfDay}Z`) - present > SOON_MS;
  const day = clock.day?.toLowerCase() ?? (isFarAhead ? 'yesterday' : 'today');
  const date = day === 'today' ? dateOf(0) : day === 'yesterday' ? dateOf(1) : day;
  const shown = Date.parse(`${date}T${timeOfDay}Z`);
  // Date.parse takes February 30 and 24:00.
  if (!(shown >= 0) || formatClock(shown, utc) !== `${date} ${timeOfDay}` || (half && Number(hours) > 12))
    throw new UsageError(`there is no such time as "${text}"`);
  const times = findTimes(shown, zone);
  const spell = (offsetMs: number) => `"${date} ${timeOfDay} ${formatOffset(offsetMs)}"`;
  const [before, after] = [-DAY_MS, DAY_MS].map((shift) => spell(zone.offsetAt(shown + shift)));
  if (times.length === 0)
    throw new UsageError(
      `there is no such time as "${text}" in ${zone.name}, since clocks were set forward. Say ${before} for a clock that was not set yet, or ${after} for one that was`,
    );
  const [time, other] = times.filter((candidate) => candidate <= (times[0]! <= now ? now : latest));
  if (time === undefined) {
    const hint = clock.day === undefined ? `. For the day before, say "yesterday ${text}"` : '';
    throw new UsageError(`"${text}" is in the future: it is ${formatTime(now, zone)}${hint}`);
  }
  if (other !== undefined)
    throw new UsageError(
      `"${text}" occurred twice in ${zone.name}, since clocks were set back. Say ${before} for the first time, or ${after} for the second`,
    );
  return time;
}
