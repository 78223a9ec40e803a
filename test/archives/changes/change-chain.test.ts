import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { coverRevisions, findGaps, findRuns } from '../../../src/archives/changes/change-chain.ts';

const anyObjects = fc.array(
  fc
    .tuple(fc.integer({ min: 1, max: 30 }), fc.nat(8), fc.nat(99))
    .map(([first, count, safeUntil]) => ({ first, last: first + count - 1, safeUntil })),
  { maxLength: 10 },
);
type Links = readonly { first: number; last: number }[];
const has = (objects: Links, revision: number) =>
  objects.some(({ first, last }) => first <= revision && revision <= last);
const between = (after: number, until: number) => Array.from({ length: until - after }, (_, at) => after + 1 + at);

test('runs have exactly the revisions of the objects, and gaps the others between them', async () => {
  const property = fc.property(anyObjects, (objects) => {
    const runs = findRuns(objects);
    for (const revision of between(0, 40)) expect(has(runs, revision)).toBe(has(objects, revision));
    expect(runs.flatMap((run) => run.objects)).toHaveLength(objects.length);
    for (const { afterRevision, nextRevision } of findGaps(runs)) {
      expect(nextRevision).toBeGreaterThan(afterRevision + 1);
      expect(between(afterRevision, nextRevision - 1).filter((one) => has(objects, one))).toEqual([]);
    }
  });
  await fc.assert(property, { seed: 3 });
});

test('a cover has every revision, and no fewer objects would do', async () => {
  const property = fc.property(anyObjects, fc.nat(25), fc.nat(12), (objects, after, count) => {
    const covers = (some: Links) => between(after, after + count).every((one) => has(some, one));
    const subsets = between(-1, 2 ** objects.length - 1).map((bits) => objects.filter((_, at) => bits & (1 << at)));
    const fewest = Math.min(...subsets.filter(covers).map(({ length }) => length));
    const cover = coverRevisions(objects, after, after + count);
    expect(cover?.length ?? Number.POSITIVE_INFINITY).toBe(fewest);
    if (cover) expect(covers(cover)).toBe(true);
  });
  await fc.assert(property, { seed: 4, numRuns: 200 });
});

test('a marker shows a gap, which ends at the first safe time behind it', () => {
  const objects = [
    { first: 1, last: 4, safeUntil: 10 },
    { first: 9, last: 9, safeUntil: 10 },
    { first: 10, last: 9, safeUntil: 50 },
    { first: 21, last: 20, safeUntil: 90 },
  ];
  expect(findGaps(findRuns(objects))).toEqual([
    { afterRevision: 4, nextRevision: 9, from: 10, until: 50 },
    { afterRevision: 9, nextRevision: 21, from: 50, until: 90 },
  ]);
});
