/** One Kubernetes under one cluster ID, with a snapshot each day and no archived changes. */
import { expect, test } from '@jest/globals';
import { chooseHistory } from '../../../src/archives/moments/choose-history.ts';
import { groupHistories } from '../../../src/archives/moments/histories.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';

const [bump, clock] = [1e9, 1.8e14];

/** Each snapshot is `[revision, index]`. */
function chooseLast(taken: readonly (readonly number[])[]): string | undefined {
  const snapshots = taken.map(([revision = 0, index], day) => ({
    key: `day-${day}`,
    clusterId: 'c',
    time: day * DAY_MS,
    revision,
    index,
  }));
  const kubernetes = { id: 'a', hasDeployments: true };
  const all = groupHistories(snapshots.toReversed(), [], new Map()).map((one) => ({ ...one, kubernetes }));
  expect(all.length).toBeGreaterThan(1);
  return chooseHistory(all, { kind: 'last' }, {})[0]!.history.snapshots[0]!.key;
}

const before = [
  [50_000, 55_000],
  [60_000, 66_000],
];

// biome-ignore format: a table
test.each([
  ['a rollback without a bump', [[52_000, 2_000]]],
  ['one that has passed the old revision since', [[52_000, 2_000], [62_000, 13_000]]],
  ['a second one further back', [[52_000, 2_000], [62_000, 13_000], [55_000, 11_000]]],
  ['both, and time after them', [[52_000, 2_000], [62_000, 13_000], [55_000, 11_000], [65_000, 22_000]]],
  ['two with a fixed bump', [[bump + 56_000, 1_000], [bump + 51_000, 1_000]]],
  ['one from the clock, and one without a bump', [[clock, clock], [51_000, 1_000]]],
])('last is the newest snapshot after %s', (_, after) => {
  expect(chooseLast([...before, ...after])).toBe(`day-${after.length + 1}`);
});

// biome-ignore format: a table
test.each([
  ['a raised copy, and the original', [[bump + 52_000, 2_000], [70_000, 77_000]]],
  ['these, and the copy again', [[bump + 52_000, 2_000], [70_000, 77_000], [bump + 62_000, 13_000]]],
  ['a copy without a bump, the original, and the copy again', [[52_000, 2_000], [70_000, 77_000], [62_000, 13_000]]],
])('last is refused after snapshots of %s', (_, after) => {
  expect(() => chooseLast([...before, ...after])).toThrow('does not continue');
});
