import { expect, jest, test } from '@jest/globals';
import { until } from './until.ts';

test('resolves to the first value, also a zero, after looks that found nothing or threw', async () => {
  const looks = [() => undefined, () => false as const, () => JSON.parse('{'), () => 0];
  expect(await until(() => looks.shift()!(), { everyMs: 0 })).toBe(0);
});

test('a failure says what was awaited, what was seen, and the last error', async () => {
  const look = () => Promise.reject(new Error('refused'));
  await expect(until('a leader', look, { withinMs: 0, seen: () => 'two candidates' })).rejects.toThrow(
    'a leader: not within 0 s\ntwo candidates\nrefused',
  );
});

test('a failed check ends the wait at once', async () => {
  const check = () => {
    throw new Error('it has ended');
  };
  await expect(until(() => false, { check })).rejects.toThrow('it has ended');
});

test('looks once more if the time ran out during a look', async () => {
  const now = jest.spyOn(performance, 'now').mockReturnValue(0);
  const stale = () => {
    const wasLate = performance.now() > 0;
    now.mockReturnValue(2_000);
    return wasLate;
  };
  try {
    expect(await until(stale, { withinMs: 1_000 })).toBe(true);
  } finally {
    now.mockRestore();
  }
});
