import { describe, expect, test } from '@jest/globals';
import type { Report } from './main.ts';
import { expectNoFailures, runMain, runSeeds } from './process.ts';

describe('the operator in a simulated Kubernetes', () => {
  const reports: Report[] = [];

  test.each([1, 21])('keeps its promises among users and faults: 20 seeds from %i on', async (first) => {
    const ran = await runSeeds(first, 20);
    reports.push(...ran);
    expectNoFailures(ran);
  });

  test('each seed has a history of its own, and gives it again', async () => {
    expect(new Set(reports.map(({ digest }) => digest)).size).toBe(40);
    // Another process, in which other runs have not gone before.
    expect(await runSeeds(36, 5)).toEqual(reports.slice(35));
  });

  test.each([450, 1375, 1382, 2468, 2618, 2664, 2970, 3398, 3503, 4213, 4228, 4406, 4584, 20270976])(
    'keeps them with seed %i, which has found a rare fault',
    async (seed) => expectNoFailures(await runSeeds(seed, 1)),
  );

  test('a deed that does not exist is refused with those that do', async () => {
    const { code, out } = await runMain('--only', 'moments');
    expect([code, out]).toEqual([2, expect.stringMatching(/^world: moments is none of moment, archive, /)]);
  });
});
