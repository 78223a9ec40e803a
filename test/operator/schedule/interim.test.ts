/** Retention of the snapshots that a policy takes because its changes have outgrown the data. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { HOUR_MS } from '../../../src/base/time-units.ts';
import { expired, expiredForSpace, type Kept, zoneOf } from '../../../src/operator/schedule/index.ts';

const now = new Date('2026-11-22T12:00:00Z');
const taken = (hoursAgo: number, more: Partial<Kept> = {}): Kept => ({
  name: String(hoursAgo),
  outcome: 'succeeded',
  at: new Date(now.getTime() - hoursAgo * HOUR_MS),
  deleting: false,
  sizeBytes: 10,
  of: 'cafe',
  revision: 1000 - hoursAgo,
  ...more,
});

test.each([expired, expiredForSpace])('interim snapshots push no other out: %p', async (listExpired) => {
  const count = fc.integer({ min: 1, max: 4 });
  const traits = fc.record({ isInterim: fc.boolean(), proven: fc.boolean(), of: fc.constantFrom('cafe', 'beef') });
  const rules = fc.record(
    { last: count, daily: count, momentDays: count, maxAgeDays: count, maxTotalBytes: fc.nat(100) },
    { requiredKeys: ['last'] },
  );
  await fc.assert(
    fc.property(fc.array(traits, { maxLength: 30, size: 'max' }), rules, (drawn, { daily, ...rest }) => {
      const retention = { ...rest, failed: 0, periods: { zone: zoneOf('UTC'), daily } };
      const all = drawn.map((one, at) => taken(5 * at, one));
      const others = (list: readonly Kept[]) => list.filter(({ isInterim }) => !isInterim);
      const anyway = listExpired(others(all), retention, now);
      expect(others(listExpired(all, retention, now)).filter((one) => !anyway.includes(one))).toEqual([]);
    }),
    { seed: 1, numRuns: 1000 },
  );
});

test.each([
  ['the newest three', expired, {}, '1 2 3 50'],
  ['those that fit', expired, { maxTotalBytes: 30 }, '1 2 50'],
  ['the newest, though it does not fit', expired, { maxTotalBytes: 10 }, '1 50'],
  ['the first after a gap too', expired, { gapEnds: [{ of: 'cafe', revision: 990 }] }, '1 2 3 10 50'],
  ['only the newest without changes', expired, { momentDays: undefined }, '1 50'],
  ['only the newest in a full store', expiredForSpace, {}, '1 50'],
])('of forty interim snapshots, retention keeps %s', (_, listExpired, more, names) => {
  const all = [...Array.from({ length: 40 }, (_, at) => taken(at + 1, { isInterim: true })), taken(50)];
  const gone = listExpired(all, { last: 1, failed: 0, momentDays: 7, ...more }, now);
  expect(all.flatMap((one) => (gone.includes(one) ? [] : one.name)).join(' ')).toBe(names);
});

test.each([
  [2, '1 10 20 30 40'],
  [1, '1 10 20'],
])(
  'with last: %d, the first snapshot before a compaction stays as long as the scheduled one before it',
  (last, names) => {
    const saver = { isInterim: true, isBeforeCompaction: true };
    const all = [1, 5, 10, 15, 20, 25, 30, 40].map((age) =>
      taken(age, age % 20 === 0 ? {} : age === 15 ? { isInterim: true } : saver),
    );
    const gone = expired(all, { last, failed: 0 }, now);
    expect(all.flatMap((one) => (gone.includes(one) ? [] : one.name)).join(' ')).toBe(names);
  },
);
