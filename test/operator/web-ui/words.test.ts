import { expect, test } from '@jest/globals';
import { formatTimes, splitMessage } from '../../../src/operator/web-ui/browser/message-words.ts';
import { describeSchedule } from '../../../src/operator/web-ui/browser/schedule-words.ts';

const now = Date.parse('2026-11-22T02:20:00Z');

test('a message gets a paragraph for each statement, and times for people', () => {
  expect(splitMessage('c-0: pod "c-0" cannot start; no majority since 2026-11-22T02:14:00Z', now)).toEqual([
    'pod "c-0" cannot start',
    'no majority since 02:14:00 UTC (6 minutes ago)',
  ]);
});

test('both ends of a span are times for people', () => {
  expect(formatTimes('revisions 1 to 9 (from 2026-11-22T02:14:00Z to 2026-11-22T02:15:00Z)')).toBe(
    'revisions 1 to 9 (from 2026-11-22 02:14:00 UTC to 2026-11-22 02:15:00 UTC)',
  );
});

test.each(['key "a; b" (c; d) e;f', 'use --at 2026-11-22T02:14:00Z or {time: 2026-11-22T02:14:00Z}', 'a " and a ('])(
  '%s stays as it is',
  (message) => expect(splitMessage(message, now)).toEqual([message]),
);

test.each([
  ['@hourly', 'Every hour'],
  ['@midnight', 'At 00:00 every day'],
  ['*/15 * * * *', 'Every 15 minutes'],
  ['30 14 ? * 7', 'At 14:30, only on Sunday'],
  ['often', undefined],
  ['0 22-2 * * *', undefined],
  ['0 0 3 * * *', undefined],
  ['0 */48 * * *', undefined],
  ['*/45 * * * *', undefined],
])('the schedule %s reads %s', (schedule, words) => expect(describeSchedule(schedule)).toBe(words));
