import { beforeAll, describe, expect, test } from '@jest/globals';
import type { Report } from './main.ts';
import { expectNoFailures, runList, runMain } from './process.ts';

const first = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const rare = [450, 1375, 1382, 2468, 2618, 2664, 2970, 3398, 3503, 4213, 4228, 4406, 4584, 20270976];
const named = [
  ['keeps clients out until users are on again, also if the operator was away at the end of a restore', 264_819_070],
  ['names a way out if a first restore names a snapshot that waits for the same cluster', 185_852_036],
  ['names a way out if a restore needs an update that waits for its window', 185_852_207],
  ['names a way out if a flag is mistyped before the first restore has ended', 185_852_616],
] as const;

describe('the operator in a simulated Kubernetes', () => {
  let reports: Map<number, Report>;
  const of = (...seeds: number[]) => seeds.map((seed) => reports.get(seed)!);

  beforeAll(async () => {
    const all = await runList([...first, ...rare, ...named.map(([, seed]) => seed)]);
    reports = new Map(all.map((report) => [report.seed, report]));
  }, 900_000);

  test('keeps its promises among users and faults: the first 10 seeds', () => expectNoFailures(of(...first)));

  test('each seed has a history of its own, and gives it again', async () => {
    expect(new Set(of(...first).map(({ digest }) => digest)).size).toBe(10);
    // Another process, in which other runs have not gone before.
    expect(await runList([8, 9, 10])).toEqual(of(8, 9, 10));
  });

  test.each(rare)('keeps them with seed %i, which has found a rare fault', (seed) => expectNoFailures(of(seed)));

  test.each(named)('%s', (_, seed) => expectNoFailures(of(seed)));

  test('a deed that does not exist is refused with those that do', async () => {
    const { code, out } = await runMain('--only', 'moments');
    expect([code, out]).toEqual([2, expect.stringMatching(/^world: moments is none of moment, archive, /)]);
  });
});
