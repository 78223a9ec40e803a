import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { durationIn, MOMENTS, type Moment, momentIn } from '../../src/plugin/moment-words.ts';
import { UsageError } from '../../src/plugin/usage.ts';

const now = Date.parse('2026-12-22T15:00:00Z');
const read = (text: string) => momentIn(text.split(' '), now);
const at = (time: string) => ({ time: Date.parse(time) });

test.each<[string, Moment]>([
  ['10 minutes ago', at('2026-12-22T14:50:00Z')],
  ['to 1h30m ago', at('2026-12-22T13:30:00Z')],
  ['An hour and 5 seconds ago', at('2026-12-22T13:59:55Z')],
  ['14:03 UTC', at('2026-12-22T14:03:00Z')],
  ['23:50Z', at('2026-12-21T23:50:00Z')],
  ['yesterday at 6:00 pm +01:00', at('2026-12-21T17:00:00Z')],
  ['12:10 am utc', at('2026-12-22T00:10:00Z')],
  ['2026-12-22T14:03:07.123456Z', at('2026-12-22T14:03:07Z')],
  ['revision 812,344', { revision: 812_344 }],
  ['before rev 812345', { revision: 812_344 }],
  ['before the deletion of /My  Key', { deletionOf: '/My  Key' }],
  ['before /a was deleted', { deletionOf: '/a' }],
  ['snapshot nightly-1', { snapshot: 'nightly-1' }],
  ['latest backup', { newest: {} }],
  ['newest backup before 2h ago', { newest: { notAfter: now - 7_200_000 } }],
  ['undo', { undo: true }],
])('%s', (text, moment) => {
  expect(read(text)).toEqual(moment);
});

test.each([
  ['10 minutes', 'is no moment'],
  ['812344', 'is no moment'],
  ['yesterday', 'is no moment'],
  ['2 months ago', 'is no moment'],
  ['12/11/2026 14:00', 'is no moment'],
  ['today 16:00 UTC', 'is in the future'],
  ['15:14 UTC', 'is in the future: it is 2026-12-22 15:00 UTC. For the day before, say "yesterday 15:14 utc"'],
  ['2026-02-30 10:00 UTC', 'there is no such time'],
  ['25:00 UTC', 'there is no such time'],
  ['before revision 1', 'the first revision is 1'],
])('%s is refused, and not guessed', (text, words) => {
  expect(() => read(text)).toThrow(words);
});

test('each example of the help is understood', () => {
  for (const example of MOMENTS.trim().split(/, |\n +/)) expect(() => read(example)).not.toThrow();
});

test('a time without a zone is local, and one that clocks skip or repeat is refused', () => {
  const script = `import { momentIn } from ${JSON.stringify(join(import.meta.dirname, '../../src/plugin/moment-words.ts'))};
    for (const text of ['14:03', '2026-07-01 14:03', '2026-03-29 02:30', '2026-10-25 02:30'])
      try { console.log(new Date(momentIn([text], ${now}).time).toISOString()); } catch (error) { console.log(error.message); }`;
  const said = execFileSync(process.execPath, ['--input-type=module', '--eval', script], {
    env: { TZ: 'Europe/Berlin' },
  });
  expect(`${said}`.trim().split('\n')).toEqual([
    '2026-12-22T13:03:00.000Z',
    '2026-07-01T12:03:00.000Z',
    expect.stringContaining('there is no such time'),
    expect.stringContaining('occurred twice'),
  ]);
});

test('any words give a moment in the past, or a message', () => {
  const word = fc.oneof(
    fc.constantFrom(...`${MOMENTS} 0 99:99 999999d -99:99 0000-01-01 pm`.split(/[\s,]+/)),
    fc.string(),
  );
  const isGood = (words: string[]) => {
    try {
      const moment = momentIn(words, now);
      return !('time' in moment) || moment.time <= now;
    } catch (error) {
      return error instanceof UsageError;
    }
  };
  fc.assert(fc.property(fc.array(word, { maxLength: 4 }), isGood), { seed: 37, numRuns: 5_000 });
});

test('a time or a duration that is printed is read again', () => {
  const again = (seconds: number) => {
    expect(read(new Date(now - seconds * 1000).toISOString())).toEqual({ time: now - seconds * 1000 });
    expect(durationIn(`${Math.floor(seconds / 3600)}h ${seconds % 3600} seconds`)).toBe(seconds * 1000);
  };
  fc.assert(fc.property(fc.nat(1e9), again), { seed: 37 });
});
