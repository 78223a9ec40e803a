import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { wallClock } from '../../../src/operator/runtime/wall-clock.ts';

const start = Date.parse('2030-01-01T10:00:20Z');
beforeEach(() => void jest.useFakeTimers({ now: start }));
afterEach(() => void jest.useRealTimers());

test.each([
  ['runs', 0, ['10:01:00', '10:02:00']],
  ['is set eight minutes ahead', 480_000, ['10:08:59', '10:09:00', '10:10:00']],
  ['is set an hour back', -3_600_000, ['09:00:59', '09:01:00', '09:02:00']],
  ['is set fifty years ahead', 50 * 365 * 86_400_000 + 10_000, ['10:01:09', '10:02:00']],
])('a clock that %s ticks within a minute, and then each minute', async (_, jumpMs, expected) => {
  const ticks: string[] = [];
  const stop = wallClock.everyMinute!(() => ticks.push(new Date().toISOString().slice(11, 19)));
  jest.setSystemTime(start + jumpMs);
  await jest.advanceTimersByTimeAsync(110_000);
  stop();
  expect(ticks).toEqual(expected);
  expect(jest.getTimerCount()).toBe(0);
});
