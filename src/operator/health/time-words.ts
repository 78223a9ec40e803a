/** Spans of time as people say them. The browser runs this too. */

const units = [
  ['year', 365 * 86_400_000],
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
] as const;

/** In the largest unit of which there are at least two: `90 minutes`, `2 hours`. */
export function spanWords(milliseconds: number): string {
  const [unit, size] = units.find(([, size]) => milliseconds >= 2 * size) ?? units[4];
  const count = Math.floor(milliseconds / size);
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}

/** `5 minutes ago`, `in 3 hours`. */
export function fromNow(time: string, now: number): string {
  const ahead = Date.parse(time) - now;
  if (Math.abs(ahead) < 2_000) return 'now';
  return ahead < 0 ? `${spanWords(-ahead)} ago` : `in ${spanWords(ahead)}`;
}

/** `full in about 3 hours`. Nothing once the time has passed, as when no operator runs. */
export function describeTimeLeft(fullTime: string | undefined, now: number): string[] {
  const leftMs = Date.parse(fullTime ?? '') - now;
  if (!(leftMs > 0)) return [];
  const size = units.slice(0, -1).find(([, size]) => leftMs >= 2 * size)?.[1];
  return [`full in about ${size ? spanWords(Math.round(leftMs / size) * size) : 'a minute'}`];
}

/** `2026-12-22 14:03:00 UTC`, which the plugin takes as a moment. */
export const formatUtc = (time: string): string =>
  Number.isNaN(Date.parse(time)) ? time : `${new Date(time).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
