/** A file of its own, so that two workers share the seeds. */
import { describe, test } from '@jest/globals';
import { expectNoFailures, runSeeds } from './process.ts';

describe('the operator in a simulated Kubernetes', () => {
  test.each([41, 61, 81])('keeps its promises among users and faults: 20 seeds from %i on', async (first) => {
    expectNoFailures(await runSeeds(first, 20));
  });
});
