/** A file of its own, so that two workers share the seeds. */
import { describe, test } from '@jest/globals';
import { expectNoFailures, runSeeds } from './process.ts';

describe('the operator in a simulated Kubernetes', () => {
  test('keeps its promises among users and faults: seeds 46 to 100', async () => {
    expectNoFailures(await runSeeds(46, 55));
  });
});
