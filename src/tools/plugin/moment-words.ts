/** Reads a moment as people say it. It never guesses: a wrong guess would drop writes. Pure, but for the zone of this machine. */

import { nearest } from '../../base/did-you-mean.ts';
import { counted } from '../../operator/resources/units.ts';
import type { Bound } from '../archive/history-flags.ts';
import {
  DAY_MS,
  findTimes,
  formatClock,
  formatOffset,
  formatTime,
  machineZone,
  parseZone,
  utc,
  type Zone,
} from './time-zones.ts';
import { UsageError } from './usage.ts';

export const MOMENTS = `  10 minutes ago, 10m, 1.5 hours ago
  14:03, 2pm, yesterday 18:00
  2026-12-22 14:03 UTC, 14:03 Europe/Berlin, 14:03 UTC+1
  before deletion of /some/key
  revision 812344, before revision 812345
  last moment
  snapshot NAME
  newest backup, newest backup before 14:00
  undo, undo NAME`;

/** Times are in milliseconds. `zone`: the one that the user has named, unless that is UTC. */
export type PastMoment =
  | { readonly revision: number }
  | { readonly time: number; readonly zone?: Zone }
  | { readonly deletionOf: string }
  /** The newest revision in the store, with archived changes. */
  | { readonly last: true }
  | { readonly snapshot: string }
  | { readonly newest: { readonly notAfter?: number; readonly zone?: Zone } };

/** `of`: the RaftRestore to undo. Default: the last one. */
export type Moment = PastMoment | { readonly undo: true; readonly of?: string };

const HOUR_MS = 3_600_000;

const units = [
  { name: 'week', spelling: /^(w|wks?|weeks?)$/i, ms: 7 * DAY_MS },
  { name: 'day', spelling: /^(d|days?)$/i, ms: DAY_MS },
  { name: 'hour', spelling: /^(h|hrs?|hours?)$/i, ms: HOUR_MS },
  { name: 'minute', spelling: /^(m|mins?|minutes?)$/i, ms: 60_000 },
  { name: 'second', spelling: /^(s|secs?|seconds?)$/i, ms: 1_000 },
] as const;

/**
 * `90s`, `1h30m`, `1.5 hours`, `2 hours and 5 minutes`, `an hour`, in milliseconds. Undefined if it is no such text. Throws UsageError if
 * it has several meanings.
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
    sum += Number(count) * (units.find(({ spelling }) => spelling.test(unit))?.ms ?? Number.NaN);
  }
  return Number.isNaN(sum) ? undefined : Math.round(sum);
}

/** Exact to the second: `2 hours 30 minutes`. */
export function formatDuration(seconds: number): string {
  let rest = seconds * 1000;
  const parts = units.flatMap(({ name, ms }) => {
    const count = Math.floor(rest / ms);
    rest %= ms;
    return count === 0 ? [] : counted(count, name);
  });
  return parts.join(' ');
}

/** `812344` or `812,344`. Undefined if it is no such text. */
export function parseCount(text: string): number | undefined {
  return /^(\d{1,3}(,\d{3}){1,4}|\d{1,15})$/.test(text) ? Number(text.replaceAll(',', '')) : undefined;
}

interface Surroundings {
  /** That of a time without a zone. Default: this machine's. */
  readonly zone?: Zone;
  /** The names of the RaftSnapshots. Each of them alone is a moment. */
  readonly snapshots?: readonly string[];
}

/** `words`: as the shell has split them. Throws UsageError. */
export function momentIn(words: readonly string[], now: number, around: Surroundings = {}): Moment {
  const { zone = machineZone(), snapshots = [] } = around;
  const typed = words.join(' ').replace(/^\s*(to +)?/i, '');
  // A key is taken as it is, with its spaces and capitals.
  const key =
    /^before +(?:the +)?deletion +of (.+)$/is.exec(typed)?.[1] ?? /^before (.+) was deleted$/is.exec(typed)?.[1];
  if (key !== undefined) return { deletionOf: key };
  const text = typed.trim().replace(/\s+/g, ' ');
  if (/^undo$/i.test(text)) return { undo: true };
  const undone = /^undo (?:of )?(?:raftrestore[ /])?(\S+)$/i.exec(text)?.[1];
  if (undone !== undefined) return { undo: true, of: undone };
  const snapshot = /^(?:snapshot|backup) (\S+)$/i.exec(text)?.[1];
  if (snapshot !== undefined) return { snapshot: snapshot.toLowerCase() };
  const [, before, digits = ''] = /^(before )?rev(?:ision)? (\S+)$/i.exec(text) ?? [];
  const revision = parseCount(digits);
  if (revision !== undefined) {
    const wanted = revision - (before ? 1 : 0);
    if (wanted < 1) throw new UsageError('the first revision is 1');
    return { revision: wanted };
  }
  if (snapshots.includes(text)) {
    if (/^(\d+[wdhms])+$|^\d\d?[ap]m$/.test(text))
      throw new UsageError(`"${text}" may be a time or the RaftSnapshot: say "before ${text}" or "snapshot ${text}"`);
    return { snapshot: text };
  }
  if (/^(?:the )?(?:newest|latest|last) (?:archived )?(?:moment|change|revision)$/i.test(text)) return { last: true };
  const newest = /^(?:the )?(?:newest|latest|last) (?:backup|snapshot)(?: before (.+))?$/i.exec(text);
  if (newest && newest[1] === undefined) return { newest: {} };
  // The data of a time have no later write, so they are also those before it.
  const found = parseTime(newest?.[1] ?? text.replace(/^before /i, ''), now, zone);
  if (!found) throw new UsageError(`"${text}" is no moment. ${suggestMoment(text, snapshots)}`);
  const { time, ...named } = found;
  return newest ? { newest: { notAfter: time, ...named } } : found;
}

/** A revision, how long ago it was, or a time as `restore` takes it. */
export function parseBound(flag: string, text: string | undefined, now: number): Bound | undefined {
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return { revision: Number(text) };
  const ago = durationIn(text);
  if (ago !== undefined) return { time: now - ago };
  const cure = 'use a revision, a time such as 14:03, or 10m for a time ago';
  try {
    const moment = momentIn([text], now);
    if ('revision' in moment || 'time' in moment) return moment;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`--${flag}: ${error.message}`);
  }
  throw new UsageError(`--${flag} is "${text}": ${cure}`);
}

function suggestMoment(text: string, snapshots: readonly string[]): string {
  if (parseCount(text) !== undefined) return `For a revision, say "revision ${text}"`;
  if (/^(today|yesterday|\d{4}-\d\d-\d\d)$/i.test(text)) return `Add the time of day, as in "${text} 14:00"`;
  const near = nearest(text, snapshots);
  if (near !== undefined) return `Did you mean the RaftSnapshot "${near}"?`;
  return `Say, for example: ${MOMENTS.trim().replace(/\n +/g, '; ')}`;
}

const clockForm =
  /^(?:(?<day>today|yesterday|\d{4}-\d\d-\d\d)[ t])?(?:at )?(?<hours>\d\d?)(?::(?<minutes>\d\d)(?::(?<seconds>\d\d)(?:\.\d{1,9})?)?)? ?(?<half>[ap]m(?![a-z]*\/))? ?(?<zone>(?:utc|gmt)? ?[+-][\d:]+|[a-z][\w/+-]*)?$/i;

type Clock = Partial<Record<'day' | 'hours' | 'minutes' | 'seconds' | 'half' | 'zone', string>>;

/** Undefined if the text has no form of a time. */
function parseTime(text: string, now: number, local: Zone): { time: number; zone?: Zone } | undefined {
  const ago = durationIn(text.replace(/ ago$/i, ''));
  if (ago !== undefined) return ago < now ? { time: now - ago } : undefined;
  if (isRange(text))
    throw new UsageError(
      `"${text}" reads as a range: name one time, such as its beginning. For an offset, put UTC before it, as in "14:00 UTC-05:00"`,
    );
  const clock: Clock | undefined = clockForm.exec(text.replace(/^(.+) (today|yesterday)$/i, '$2 $1'))?.groups;
  // A number alone may be anything.
  if (!clock || (clock.minutes ?? clock.half) === undefined) return undefined;
  const named = clock.zone === undefined ? undefined : parseZone(clock.zone);
  const time = resolveClock(clock, named ?? local, now, text);
  return named === undefined || named.name === utc.name ? { time } : { time, zone: named };
}

/** A time of day that comes within this time is not taken for yesterday's. */
const SOON_MS = 6 * HOUR_MS;

/**
 * `14:00-14:30` has the form of a time with an offset. It is taken for that only where it makes no sense as a range, and in the forms
 * that programs write: with a T, or with seconds.
 */
function isRange(text: string): boolean {
  if (/[\dm]( - | ?– ?| to )\d|\d ?[ap]m-[1-9]\d?(?!\d)|:\d\d-\d\d?:\d\d:\d\d/i.test(text)) return true;
  const found = /(?:^| )(\d\d?)(?::(\d\d))?-(\d\d?)(?::(\d\d))?( ?[a-z]\S*)?$/i.exec(text);
  if (!found) return false;
  const [from = 0, to = 0] = [1, 3].map((at) => (Number(found[at]) * 60 + Number(found[at + 1] ?? 0)) * 60_000);
  // An offset is the last word. A range over midnight is short.
  return found[5] !== undefined || to > from || to + DAY_MS - from <= SOON_MS;
}

function resolveClock(clock: Clock, zone: Zone, now: number, text: string): number {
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
  const [time, other] = times.filter((one) => one <= now);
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
