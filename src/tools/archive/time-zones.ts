/// <reference lib="esnext.temporal" />
/** Time zones as people write them, and times that are shown in a zone and in UTC. */

import { DAY_MS, MINUTE_MS } from '../../base/time-units.ts';
import { UsageError } from './flag-table.ts';

export interface Zone {
  readonly name: string;
  /** How far its clocks are ahead of UTC at a time. Both in milliseconds. */
  offsetAt(time: number): number;
}

export const utc: Zone = { name: 'UTC', offsetAt: () => 0 };

export function machineZone(): Zone {
  const offsetAt = (time: number) => -new Date(time).getTimezoneOffset() * MINUTE_MS;
  // A TZ such as JST-9 sets the clock, but has no name. Temporal takes it for UTC.
  const { timeZone = 'Etc/Unknown' } = new Intl.DateTimeFormat().resolvedOptions();
  return { name: timeZone === 'Etc/Unknown' ? nameOffset(offsetAt(Date.now())) : timeZone, offsetAt };
}

/** `+05:30`. */
export function formatOffset(offsetMs: number): string {
  return `${offsetMs < 0 ? '-' : '+'}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`;
}

const nameOffset = (offsetMs: number): string => (offsetMs === 0 ? utc.name : `UTC${formatOffset(offsetMs)}`);

const HOW = 'use UTC, an offset such as UTC+1 or +05:30, or a place such as Europe/Berlin';

/** `UTC`, `Z`, `UTC+1`, `+0530`, `Europe/Berlin`. Throws UsageError. */
export function parseZone(text: string): Zone {
  if (/^(z|utc|gmt)$/i.test(text)) return utc;
  const [, sign, hours, minutes = '0'] = /^(?:utc|gmt)? ?([+-])(\d\d?)(?::?(\d\d))?$/i.exec(text) ?? [];
  if (sign !== undefined) {
    const offsetMs = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS;
    if (Number(minutes) > 59 || offsetMs < -12 * 60 * MINUTE_MS || offsetMs > 14 * 60 * MINUTE_MS)
      throw new UsageError(`no time zone has the offset "${text}": offsets are from -12:00 to +14:00`);
    return { name: nameOffset(offsetMs), offsetAt: () => offsetMs };
  }
  if (/^etc\/gmt[+-]/i.test(text))
    throw new UsageError(`"${text}" has the opposite sign of the offset that it stands for: ${HOW}`);
  // IST is India's, Ireland's and Israel's. And people say CET in summer, too.
  const place = text.includes('/') ? findPlace(text) : undefined;
  if (place) return place;
  throw new UsageError(`"${text}" does not name one time zone: ${HOW}`);
}

function findPlace(name: string): Zone | undefined {
  const clockAt = (time: number, zone = name) => Temporal.Instant.fromEpochMilliseconds(time).toZonedDateTimeISO(zone);
  try {
    if (clockAt(0).equals(clockAt(0, utc.name))) return utc;
  } catch {
    return undefined;
  }
  return { name: clockAt(0).timeZoneId, offsetAt: (time) => clockAt(time).offsetNanoseconds / 1e6 };
}

/** What the zone's clocks show: `2026-12-22 21:20:28`. */
export function formatClock(time: number, zone: Zone): string {
  return new Date(time + zone.offsetAt(time)).toISOString().slice(0, 19).replace('T', ' ');
}

/**
 * The times at which the zone's clocks show `shown`, which is counted as if it were UTC. The earlier one comes first.
 * When clocks change, there are two or none.
 */
export function findTimes(shown: number, zone: Zone): number[] {
  const offsets = new Set([-DAY_MS, DAY_MS].map((shift) => zone.offsetAt(shown + shift)));
  return [...offsets].map((offset) => shown - offset).filter((time) => time + zone.offsetAt(time) === shown);
}

/** `2026-12-22 21:20:28 Europe/Berlin = 20:20:28 UTC`. UTC has a date of its own if that differs. */
export function formatTime(time: number, zone: Zone = machineZone()): string {
  const local = formatClock(time, zone);
  const universal = formatClock(time, utc);
  if (zone.name === utc.name) return `${universal} UTC`;
  const isSameDay = local.slice(0, 10) === universal.slice(0, 10);
  return `${local} ${zone.name} = ${isSameDay ? universal.slice(11) : universal} UTC`;
}
