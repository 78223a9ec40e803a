/** `raftsman archive` reads times as the plugin does. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { UsageError } from '../../../src/tools/archive/flag-table.ts';
import { parseGet } from '../../../src/tools/archive/history-flags.ts';
import { parseBound } from '../../../src/tools/plugin/flags/moment-words.ts';

const now = Date.parse('2026-12-22T15:00:00Z');
const read = (at: string) => parseGet({ at }, ['file'], now).at;

test.each([
  ['2026-12-22 14:03:00 UTC', '2026-12-22T14:03:00Z'],
  ['2026-12-22T14:03:07.5+01:00', '2026-12-22T13:03:07.500Z'],
  ['yesterday  6pm Europe/Berlin', '2026-12-21T17:00:00Z'],
  ['1h30m', '2026-12-22T13:30:00Z'],
  ['99999d', '1970-01-01T00:00:00Z'],
])('%s is %s', (text, time) => {
  expect(read(text)).toEqual({ time: Date.parse(time) });
});

test('a day that does not exist is refused', () => {
  expect(() => read('2026-11-31T10:00:00Z')).toThrow('--at: there is no such time');
});

test('a local time that occurred twice is refused, with both readings', () => {
  const file = JSON.stringify(join(import.meta.dirname, '../../../src/tools/archive/history-flags.ts'));
  const script = `(await import(${file})).parseGet({ at: '2026-10-25T02:30:00' }, ['file'], ${now})`;
  const options = { env: { TZ: 'Europe/Berlin' }, stdio: 'pipe' } as const;
  expect(() => execFileSync(process.execPath, ['--input-type=module', '--eval', script], options)).toThrow(
    /occurred twice.*02:30:00 \+02:00.*02:30:00 \+01:00/,
  );
});

test('a printed time is read again to the millisecond, also in the future', async () => {
  const again = (time: number) => expect(read(new Date(time).toISOString())).toEqual({ time });
  await fc.assert(fc.property(fc.integer({ min: 0, max: 2 * now }), again), { seed: 20261229 });
});

test('both commands give the same time for a past date, or both refuse it', async () => {
  const digits = (max: number) => fc.nat(max).map((one) => String(one).padStart(2, '0'));
  const zone = fc.constantFrom('', 'Z', ' UTC', '+05:30', '-0800', ' Europe/Berlin', ' CET', '+25');
  const typed = fc
    .tuple(digits(13), digits(32), fc.constantFrom('T', ' '), digits(24), digits(60), zone)
    .map(([month, day, gap, hour, minute, end]) => `2025-${month}-${day}${gap}${hour}:${minute}:00${end}`);
  const outcome = (parse: () => unknown) => {
    try {
      return (parse() as { time: number }).time;
    } catch (error) {
      if (error instanceof UsageError) return 'refused';
      throw error;
    }
  };
  const agree = (text: string) => outcome(() => read(text)) === outcome(() => parseBound('at', text, now));
  await fc.assert(fc.property(typed, agree), { seed: 20261229, numRuns: 1000 });
});
