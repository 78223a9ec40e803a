import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { formatTime, parseZone, utc } from '../../../../src/tools/archive/time-zones.ts';
import { durationIn } from '../../../../src/tools/archive/typed-time.ts';
import { UsageError } from '../../../../src/tools/plugin/flags/flag.ts';
import {
  formatDuration,
  MOMENTS,
  type MomentOrUndo,
  momentIn,
} from '../../../../src/tools/plugin/flags/moment-words.ts';

const now = Date.parse('2026-12-22T15:00:00Z');
const snapshots = ['nightly-1', '2h', 'undo'];
const read = (text: string) => momentIn(text.split(' '), now, { zone: utc, snapshots });
const at = (time: string, name?: string) =>
  ({ time: Date.parse(time), ...(name && { zone: expect.objectContaining({ name }) }) }) as MomentOrUndo;

test.each<[string, MomentOrUndo]>([
  ['10 minutes ago', at('2026-12-22T14:50:00Z')],
  ['to 1h30m ago', at('2026-12-22T13:30:00Z')],
  ['An hour and 5 seconds ago', at('2026-12-22T13:59:55Z')],
  ['14:03 UTC', at('2026-12-22T14:03:00Z')],
  ['23:50Z', at('2026-12-21T23:50:00Z')],
  ['yesterday at 6:00 pm +01:00', at('2026-12-21T17:00:00Z', 'UTC+01:00')],
  ['10m', at('2026-12-22T14:50:00Z')],
  ['10 MINUTES', at('2026-12-22T14:50:00Z')],
  ['1H30M ago', at('2026-12-22T13:30:00Z')],
  ['1.5 hours ago', at('2026-12-22T13:30:00Z')],
  ['half an hour ago', at('2026-12-22T14:30:00Z')],
  ['2 weeks ago', at('2026-12-08T15:00:00Z')],
  ['2pm', at('2026-12-22T14:00:00Z')],
  ['6 PM yesterday', at('2026-12-21T18:00:00Z')],
  ['before 14:00', at('2026-12-22T14:00:00Z')],
  ['before 2h', at('2026-12-22T13:00:00Z')],
  ['14:00 Europe/Berlin', at('2026-12-22T13:00:00Z', 'Europe/Berlin')],
  ['2026-07-01 14:00 europe/berlin', at('2026-07-01T12:00:00Z', 'Europe/Berlin')],
  ['9:00 America/St_Johns', at('2026-12-22T12:30:00Z', 'America/St_Johns')],
  ['14:00 Asia/Kolkata', at('2026-12-22T08:30:00Z', 'Asia/Kolkata')],
  ['2pm Asia/Kathmandu', at('2026-12-22T08:15:00Z', 'Asia/Kathmandu')],
  // There it is the 23rd already.
  ['today 3:00 Pacific/Auckland', at('2026-12-22T14:00:00Z', 'Pacific/Auckland')],
  ['14:00 UTC+1', at('2026-12-22T13:00:00Z', 'UTC+01:00')],
  ['14:00 GMT+5:30', at('2026-12-22T08:30:00Z', 'UTC+05:30')],
  ['04:00 UTC-05:00', at('2026-12-22T09:00:00Z', 'UTC-05:00')],
  // As date and other programs print them.
  ['2026-12-22T04:00-05:00', at('2026-12-22T09:00:00Z', 'UTC-05:00')],
  ['2026-12-22 04:00:00-05:00', at('2026-12-22T09:00:00Z', 'UTC-05:00')],
  ['2026-12-22 04:00 -0330', at('2026-12-22T07:30:00Z', 'UTC-03:30')],
  ['09:00-05:00', at('2026-12-22T14:00:00Z', 'UTC-05:00')],
  ['9:00am-0500', at('2026-12-22T14:00:00Z', 'UTC-05:00')],
  ['2:00pmZ', at('2026-12-22T14:00:00Z')],
  ['nightly-1', { snapshot: 'nightly-1' }],
  ['12:10 am utc', at('2026-12-22T00:10:00Z')],
  ['2026-12-22T14:03:07.123456Z', at('2026-12-22T14:03:07Z')],
  ['revision 812,344', { revision: 812_344 }],
  ['before rev 812345', { revision: 812_344 }],
  ['before the deletion of /My  Key', { deletionOf: '/My  Key' }],
  ['before /a was deleted', { deletionOf: '/a' }],
  ['snapshot nightly-1', { snapshot: 'nightly-1' }],
  ['latest', { last: true }],
  ['latest backup', { newest: {} }],
  ['newest backup before 2h ago', { newest: { notAfter: now - 7_200_000 } }],
  ['undo', { undo: true }],
])('%s', (text, moment) => {
  expect(read(text)).toEqual(moment);
});

test.each([
  ['812344', 'is no moment. For a revision, say "revision 812344"'],
  ['14', 'is no moment'],
  ['yesterday', 'is no moment. Add the time of day'],
  ['nightly-2', 'is no moment. Did you mean the RaftSnapshot "nightly-1"?'],
  ['2h', 'may be a time or the RaftSnapshot: say "before 2h" or "snapshot 2h"'],
  ['2 months ago', 'months and years differ in length'],
  ['1M ago', 'M may mean minutes, months or millions'],
  ['1.000s ago', 'is no moment'],
  ['14:00-14:30', 'reads as a range'],
  ['yesterday 10:00-11:00', 'reads as a range'],
  ['10:00-11', 'reads as a range'],
  ['23:30-00:30', 'reads as a range'],
  ['14:00 - 14:30', 'reads as a range'],
  ['14:00-02:00 UTC', 'reads as a range'],
  ['1pm-2:00', 'reads as a range'],
  ['14:00 +99:99', 'no time zone has the offset "+99:99"'],
  ['14:00 +01:60', 'no time zone has the offset'],
  ['14:00:00-14:30', 'no time zone has the offset'],
  ['14:00 IST', '"IST" does not name one time zone: use UTC, an offset'],
  ['14:00 Europe/Berlni', 'does not name one time zone'],
  ['14:00 Etc/GMT+1', 'has the opposite sign'],
  ['13pm', 'there is no such time'],
  ['24:00', 'there is no such time'],
  ['12/11/2026 14:00', 'is no moment'],
  ['today 16:00 UTC', 'is in the future'],
  ['15:14 UTC', 'is in the future: it is 2026-12-22 15:00:00 UTC. For the day before, say "yesterday 15:14 UTC"'],
  ['2026-02-30 10:00 UTC', 'there is no such time'],
  ['25:00 UTC', 'there is no such time'],
  ['before revision 1', 'the first revision is 1'],
])('%s is refused, and not guessed', (text, words) => {
  expect(() => read(text)).toThrow(words);
});

test('each example of the help is understood', () => {
  for (const example of MOMENTS.trim().split(/, |\n +/)) expect(() => read(example)).not.toThrow();
});

test.each([
  ['2026-03-29 02:30 Europe/Berlin', 'there is no such time', ['2026-03-29T01:30:00Z', '2026-03-29T00:30:00Z']],
  ['2026-10-25 02:30 Europe/Berlin', 'occurred twice', ['2026-10-25T00:30:00Z', '2026-10-25T01:30:00Z']],
  // Its clocks change by half an hour.
  ['2026-04-05 01:45 Australia/Lord_Howe', 'occurred twice', ['2026-04-04T14:45:00Z', '2026-04-04T15:15:00Z']],
  ['2026-09-06 00:30 America/Santiago', 'there is no such time', ['2026-09-06T04:30:00Z', '2026-09-06T03:30:00Z']],
])('%s is refused (%s), with two times that can be typed instead', (text, why, times) => {
  let message = '';
  try {
    read(text);
  } catch (error) {
    message = (error as Error).message;
  }
  expect(message).toContain(why);
  const [, ...offered] = [...message.matchAll(/"(.*?)"/g)].map(([, one]) => one!);
  expect(offered.map(read)).toMatchObject(times.map((time) => at(time)));
});

test.each([
  // The second 02:30 is still to come.
  ['02:30', 'Europe/Berlin', '2026-10-25T00:45:00Z', '2026-10-25T00:30:00Z'],
  ['01:30', 'Europe/Berlin', '2026-10-25T03:00:00Z', '2026-10-24T23:30:00Z'],
  ['yesterday 23:30', 'Europe/Berlin', '2026-03-29T22:10:00Z', '2026-03-29T21:30:00Z'],
  // Today's 23:30 will occur twice, but yesterday's is meant.
  ['23:30', 'America/Santiago', '2026-04-04T03:10:00Z', '2026-04-04T02:30:00Z'],
])('around a change of clocks, %s in %s at %s is clear', (text, name, present, time) => {
  expect(momentIn([text], Date.parse(present), { zone: parseZone(name) })).toEqual(at(time));
});

test.each([
  ['Europe/Berlin', '2026-12-22 14:03:00 Europe/Berlin = 13:03:00 UTC'],
  ['Australia/Adelaide', '2026-12-22 14:03:00 Australia/Adelaide = 03:33:00 UTC'],
  ['Pacific/Kiritimati', '2026-12-22 14:03:00 Pacific/Kiritimati = 00:03:00 UTC'],
  ['Pacific/Honolulu', '2026-12-21 14:03:00 Pacific/Honolulu = 2026-12-22 00:03:00 UTC'],
  ['JST-9', '2026-12-22 14:03:00 UTC+09:00 = 05:03:00 UTC'],
  ['UTC', '2026-12-22 14:03:00 UTC'],
])('with TZ=%s, a time without a zone is local, and is said back in both zones', (TZ, said) => {
  const file = (name: string) => JSON.stringify(join(import.meta.dirname, `../../../../src/tools/${name}.ts`));
  const script = `import { momentIn } from ${file('plugin/flags/moment-words')}; import { formatTime } from ${file('archive/time-zones')};
    console.log(formatTime(momentIn(['14:03'], ${now}).time));`;
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', script], { env: { TZ } });
  expect(`${printed}`.trim()).toBe(said);
});

test('both halves of a time that is said back are read again as that time, in any zone', async () => {
  const zone = fc.constantFrom(...Intl.supportedValuesOf('timeZone'), 'UTC+5:45', '-12:00', '+14').map(parseZone);
  const again = (seconds: number, one: ReturnType<typeof parseZone>) => {
    const time = now - seconds * 1000;
    const [local = '', universal = local] = formatTime(time, one).split(' = ');
    expect(read(/^\d{4}-/.test(universal) ? universal : `${local.slice(0, 10)} ${universal}`)).toEqual({ time });
    try {
      expect(read(local)).toMatchObject({ time });
    } catch (error) {
      expect((error as Error).message).toContain('occurred twice');
    }
  };
  await fc.assert(fc.property(fc.nat(3e8), zone, again), { seed: 37, numRuns: 500 });
});

test('any words give a moment in the past, or a message', async () => {
  const word = fc.oneof(
    fc.constantFrom(
      ...`${MOMENTS} 0 99:99 999999d -99:99 0000-01-01 9999-12-31 pm 1M - Etc/GMT-14 UTC+`.split(/[\s,]+/),
    ),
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
  await fc.assert(fc.property(fc.array(word, { maxLength: 4 }), isGood), { seed: 37, numRuns: 5_000 });
});

test('a time or a duration that is printed is read again', async () => {
  const again = (seconds: number) => {
    expect(read(new Date(now - seconds * 1000).toISOString())).toEqual({ time: now - seconds * 1000 });
    expect(durationIn(`${Math.floor(seconds / 3600)}h ${seconds % 3600} seconds`)).toBe(seconds * 1000);
    expect(durationIn(formatDuration(seconds + 1))).toBe((seconds + 1) * 1000);
  };
  await fc.assert(fc.property(fc.nat(1e9), again), { seed: 37 });
});
