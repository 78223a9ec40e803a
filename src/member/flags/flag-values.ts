/** Reads values of flags, variables and keys of the configuration file. */
import { wrongFlag as wrong } from './node-error.ts';

export const listOf = (text: string): string[] =>
  text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');

/** As browsers name them: a user may have copied an address with its path. */
export const parseOrigins = (text: string): string[] =>
  listOf(text).map((part) => {
    if (part === '*') return part;
    if (/^https?:/i.test(part) && URL.canParse(part)) return new URL(part).origin;
    throw wrong('cors', `${JSON.stringify(part)} is no origin: write it like https://ui.example, or *`);
  });

export function whole(flag: string, text: string, min: number, max = Number.MAX_SAFE_INTEGER): number {
  const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(value >= min && value <= max)) {
    throw wrong(
      flag,
      `${JSON.stringify(text)} is not a whole number from ${min}${max < Number.MAX_SAFE_INTEGER ? ` to ${max}` : ' up'}`,
    );
  }
  return value;
}

const milliseconds: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

/** Reads a duration as Go writes it (`1h30m`, `5m0s`, `1.5s`), in milliseconds; undefined if the text is none. */
export function durationOf(text: string): number | undefined {
  if (text === '0') return 0;
  const parts = [...text.matchAll(/(\d+\.?\d*|\.\d+)(ns|us|µs|μs|ms|s|m|h)/g)];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) return undefined;
  const sum = parts.reduce((total, [, count, unit]) => total + Number(count) * milliseconds[unit!]!, 0);
  // Removes rounding errors: most decimal fractions have no exact binary form.
  return Math.round(sum * 1e6) / 1e6;
}

/** In milliseconds. */
export function duration(flag: string, text: string): number {
  const value = durationOf(text);
  if (value === undefined) throw wrong(flag, `${JSON.stringify(text)} is not a duration such as 120s or 1h30m`);
  return value;
}

/** Timers take no more than 2^31 ms. */
export function timer(flag: string, text: string): number {
  const value = duration(flag, text);
  if (value > 2 ** 31 - 1) throw wrong(flag, `${text} is more than 24 days`);
  return value;
}

const switches: Readonly<Record<string, boolean>> = Object.fromEntries([
  ...['1', 't', 'T', 'true', 'TRUE', 'True'].map((word) => [word, true]),
  ...['0', 'f', 'F', 'false', 'FALSE', 'False'].map((word) => [word, false]),
]);

/** As Go reads it; undefined if it is neither true nor false. */
export const switchOf = (text: string): boolean | undefined =>
  Object.hasOwn(switches, text) ? switches[text] : undefined;

export function oneOf<const T extends string>(flag: string, text: string, allowed: readonly T[]): T {
  const found = allowed.find((value) => value === text);
  if (found === undefined) throw wrong(flag, `${JSON.stringify(text)} must be ${allowed.join(' or ')}`);
  return found;
}
