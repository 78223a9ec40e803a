import { describe, expect, test } from '@jest/globals';
import { expectNoFailures, runMain, runSeeds } from './process.ts';

describe('the operator in a simulated Kubernetes', () => {
  test('keeps its promises among users and faults: seeds 1 to 45, and each gives the same history again', async () => {
    const reports = await runSeeds(1, 45);
    expectNoFailures(reports);
    expect(new Set(reports.map(({ digest }) => digest)).size).toBe(45);
    // Another process, in which other runs have not gone before.
    expect(await runSeeds(41, 5)).toEqual(reports.slice(40));
  });

  test('a deed that does not exist is refused with those that do', async () => {
    const { code, out } = await runMain('--only', 'moments');
    expect([code, out]).toEqual([2, expect.stringMatching(/^world: moments is none of moment, archive, /)]);
  });
});
