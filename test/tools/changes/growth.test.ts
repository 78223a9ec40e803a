import { expect, test } from '@jest/globals';
import { addPortion, countBytesAfter, hasOutgrown, type Portion } from '../../../src/tools/changes/growth.ts';

const MIB = 1 << 20;

/** One mebibyte for each revision from 1. */
function write(revisions: number): Portion[] {
  let portions: Portion[] = [];
  for (let first = 1; first <= revisions; first++) portions = addPortion(portions, { first, bytes: MIB });
  return portions;
}

test.each([
  ['are below the minimum', 60, [[0, 1]], false],
  ['are above it', 70, [[0, 1]], true],
  ['are smaller than the data', 400, [[0, 500]], false],
  ['are larger than the data', 600, [[0, 500]], true],
  [
    'have a newer snapshot',
    600,
    [
      [590, 1],
      [0, 1],
    ],
    false,
  ],
  ['have no snapshot', 600, [], false],
])('changes that %s', (_, revisions, snapshots, expected) => {
  const bases = snapshots.map(([revision = 0, size = 0]) => ({ revision, stateBytes: size * MIB }));
  expect(hasOutgrown(write(revisions), bases)).toBe(expected);
});

test.each([100, 3_000, 50_000])('after %i MiB, a short note has over half of the bytes since any revision', (last) => {
  const portions = write(last);
  expect(JSON.stringify(portions).length).toBeLessThan(1_200);
  const shares = Array.from({ length: last - 16 }, (_, at) => countBytesAfter(portions, at) / MIB / (last - at));
  expect(shares.filter((share) => share < 0.5 || share > 1)).toEqual([]);
});
