/**
 * Reads a moment as people say it. It takes few forms and never guesses: a wrong guess would drop writes. Times without a zone are those of
 * this machine. Pure.
 */
import { UsageError } from './usage.ts';

export const MOMENTS = `  10 minutes ago, 1h30m ago
  14:03, yesterday 18:00, 2026-12-22 14:03 UTC
  before deletion of /some/key
  revision 812344, before revision 812345
  snapshot NAME
  newest backup, newest backup before 14:00
  undo`;

export type Moment =
  | { readonly revision: number }
  /** In milliseconds. */
  | { readonly time: number }
  | { readonly deletionOf: string }
  | { readonly snapshot: string }
  | { readonly newest: { readonly notAfter?: number } }
  | { readonly undo: true };

const unitMs: readonly (readonly [RegExp, number])[] = [
  [/^(s|secs?|seconds?)$/, 1_000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hrs?|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
];

/** `90s`, `1h30m`, `2 hours and 5 minutes`, `an hour`. Undefined if it is no such text. */
export function durationIn(text: string): number | undefined {
  const spelled = text.toLowerCase().trim().replace(/^an? /, '1 ').replaceAll(' and ', ' ');
  let [sum, end] = [0, 0];
  for (const [whole, count, unit] of spelled.matchAll(/(\d{1,6}) ?([a-z]+) ?/gy)) {
    sum += Number(count) * (unitMs.find(([names]) => names.test(unit!))?.[1] ?? Number.NaN);
    end += whole.length;
  }
  return end === spelled.length && end > 0 && !Number.isNaN(sum) ? sum : undefined;
}

/** `words`: as the shell has split them. Throws UsageError. */
export function momentIn(words: readonly string[], now: number): Moment {
  const typed = words.join(' ').replace(/^\s*(to +)?/i, '');
  // A key is taken as it is, with its spaces and capitals.
  const key =
    /^before +(?:the +)?deletion +of (.+)$/is.exec(typed)?.[1] ?? /^before (.+) was deleted$/is.exec(typed)?.[1];
  if (key !== undefined) return { deletionOf: key };
  const text = typed.trim().replace(/\s+/g, ' ').toLowerCase();
  if (text === 'undo') return { undo: true };
  const snapshot = /^(?:snapshot|backup) (\S+)$/.exec(text)?.[1];
  if (snapshot !== undefined) return { snapshot };
  const revision = /^(before )?rev(?:ision)? (\d{1,3}(?:,\d{3}){1,4}|\d{1,15})$/.exec(text);
  if (revision) {
    const wanted = Number(revision[2]!.replaceAll(',', '')) - (revision[1] ? 1 : 0);
    if (wanted < 1) throw new UsageError('the first revision is 1');
    return { revision: wanted };
  }
  const newest = /^(?:the )?(?:newest|latest|last) (?:backup|snapshot)(?: before (.+))?$/.exec(text);
  if (newest) return { newest: newest[1] === undefined ? {} : { notAfter: timeIn(newest[1], now) } };
  return { time: timeIn(text, now) };
}

const clockForm =
  /^(?:(today|yesterday) |(\d{4})-(\d\d)-(\d\d)[ t])?(?:at )?(\d\d?):(\d\d)(?::(\d\d)(?:\.\d{1,9})?)? ?(am|pm)? ?(z|utc|[+-]\d\d:?\d\d)?$/;

/** A time of day that comes within this time is not taken for yesterday's. */
const SOON_MS = 6 * 3_600_000;

function timeIn(text: string, now: number): number {
  const ago = text.endsWith(' ago') ? durationIn(text.slice(0, -4)) : undefined;
  if (ago !== undefined && ago < now) return now - ago;
  const found = clockForm.exec(text);
  if (!found)
    throw new UsageError(`"${text}" is no moment. Say, for example: ${MOMENTS.trim().replace(/\n +/g, '; ')}`);
  const [, relative, year, month, day, hours, minutes, seconds = '0', half, zone] = found;
  const hour =
    half === undefined
      ? Number(hours)
      : Number(hours) > 12
        ? Number.NaN
        : (Number(hours) % 12) + (half === 'pm' ? 12 : 0);
  const offsetMs = zone === undefined ? undefined : offsetOf(zone);
  const on = (date: readonly number[]) => instantOf([...date, hour, Number(minutes), Number(seconds)], offsetMs, text);
  const daysAgo = (days: number) => {
    const [y = 0, m = 1, d = 1] = fieldsOf(now, offsetMs);
    return fieldsOf(Date.UTC(y, m - 1, d - days), 0).slice(0, 3);
  };
  let time = on(year === undefined ? daysAgo(relative === 'yesterday' ? 1 : 0) : [year, month, day].map(Number));
  const isBare = year === undefined && relative === undefined;
  // Shortly after midnight, 23:50 is yesterday's. At 20:16, 20:30 is more likely a mistake, or of another zone.
  if (isBare && time - now > SOON_MS) time = on(daysAgo(1));
  if (time > now)
    throw new UsageError(
      `"${text}" is in the future: it is ${new Date(now).toISOString().slice(0, 16).replace('T', ' ')} UTC${isBare ? `. For the day before, say "yesterday ${text}"` : ''}`,
    );
  return time;
}

function offsetOf(zone: string): number {
  const [, sign, hours = '0', minutes = '0'] = /([+-])(\d\d):?(\d\d)/.exec(zone) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
}

/** Year, month, day, hour, minute and second. Without an offset, on this machine's clock. */
function fieldsOf(time: number, offsetMs = -new Date(time).getTimezoneOffset() * 60_000): number[] {
  const date = new Date(time + offsetMs);
  return [
    date.getUTCFullYear(),
    date.getUTCMonth() + 1,
    date.getUTCDate(),
    date.getUTCHours(),
    date.getUTCMinutes(),
    date.getUTCSeconds(),
  ];
}

function instantOf(fields: readonly number[], offsetMs: number | undefined, text: string): number {
  const [year = 0, month = 1, ...rest] = fields;
  const asUtc = Date.UTC(year, month - 1, ...rest);
  // When clocks change, a local time occurs twice or never. The offsets of the days around it find both.
  const offsets =
    offsetMs === undefined
      ? [-1, 1].map((days) => -new Date(asUtc + days * 86_400_000).getTimezoneOffset() * 60_000)
      : [offsetMs];
  const [time, other] = new Set(
    offsets.map((offset) => asUtc - offset).filter((one) => `${fieldsOf(one, offsetMs)}` === `${fields}`),
  );
  if (time === undefined || Number.isNaN(time)) throw new UsageError(`there is no such time as "${text}"`);
  if (other !== undefined) throw new UsageError(`"${text}" occurred twice, since clocks were set back: say it in UTC`);
  return time;
}
