import { expect, test } from '@jest/globals';
import { chooseRaisedRevision } from '../../../src/archives/format/raised-revision.ts';
import { indexAt } from '../../../src/base/lineage.ts';

const now = Date.parse('2027-01-03T00:00:00Z');
const MINUTE = 60_000;

test('a cluster that was never restored begins at the clock', () => {
  expect(chooseRaisedRevision([{ revision: 7_000_000, time: now - MINUTE }], now, true)).toBe(indexAt(now));
});

test.each([now, Date.parse('2056-01-01T00:00:00Z')])(
  'data that are no Kubernetes get 14 digits at most at %i',
  (time) => {
    const revision = chooseRaisedRevision([{ revision: 7_000_000, time: time - MINUTE }], time, false);
    expect(Number(revision.toPrecision(14))).toBe(revision);
    expect(revision).toBeLessThan(1e14);
  },
);

test('data that have 15 digits already go on with that clock', () => {
  const known = [{ revision: indexAt(now - 600 * MINUTE), time: now - MINUTE }];
  expect(chooseRaisedRevision(known, now, false)).toBe(indexAt(now));
});

test.each([
  ['right', now],
  ['a year behind', now - 525_600 * MINUTE],
  ['at 1970', 0],
])('with a clock that is %s, it is a step above all that the store knows', (_, clock) => {
  const known = [indexAt(now) + 3e9, 2_000_007_484].map((revision) => ({ revision, time: now - MINUTE }));
  expect(chooseRaisedRevision(known, clock, false)).toBeGreaterThanOrEqual(indexAt(now) + 4e9);
});

test.each([true, false])(
  'K1: each of many restores is above the writes of the one before, whether or not that was archived (Kubernetes: %s)',
  (isKubernetes) => {
    for (let archived = 0; archived < 64; archived++) {
      const known = [{ revision: 5000, time: now - MINUTE }];
      let seen = 0;
      for (let round = 0; round < 6; round++) {
        const time = now + round * 5 * MINUTE;
        const revision = chooseRaisedRevision(known, time, isKubernetes);
        expect(revision).toBeGreaterThan(seen);
        // 20,000 writes a second until the next restore.
        seen = revision + 6_000_000;
        if (archived & (1 << round)) known.push({ revision, time: time + 2 * MINUTE });
      }
    }
  },
);

test('a point without a time does not double the revision', () => {
  expect(chooseRaisedRevision([{ revision: indexAt(now), time: 0 }], now, true)).toBe(indexAt(now) + 1e9);
});

test.each([
  [[], Date.parse('2300-01-01T00:00:00Z'), 'Set the clock'],
  [[{ revision: 2 ** 52, time: now }], now, 'too high to raise'],
])('it stays far below 2^53: %j at %i', (known, clock, words) => {
  expect(() => chooseRaisedRevision(known, clock, true)).toThrow(words);
});
