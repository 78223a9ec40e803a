/**
 * The long run of the simulated operator. Add a seed that finds a fault to those in found-seeds.long.clusters.test.ts.
 */
import { describe, expect, test } from '@jest/globals';
import { recoveryStatus } from '../../../src/api/recovery.ts';
import { restoreStatus } from '../../../src/api/restore.ts';
import { searchSeed } from '../../setup/seeds.ts';
import type { Report } from './main.ts';
import { expectNoFailures, runSeeds } from './process.ts';

const SEEDS = 1_000;
const IN_ONE_TEST = 100;

const choicesOf = (schema: unknown) => (schema as { readonly enum: readonly string[] }).enum;

describe('the operator in a simulated Kubernetes, with more seeds', () => {
  const firsts = Array.from({ length: SEEDS / IN_ONE_TEST }, (_, at) => searchSeed() + at * IN_ONE_TEST);
  const reports: Report[] = [];

  test.each(firsts)(`keeps its promises among users and faults: ${IN_ONE_TEST} seeds from %i on`, async (first) => {
    const half = IN_ONE_TEST / 2;
    const ran = (await Promise.all([runSeeds(first, half), runSeeds(first + half, half)])).flat();
    reports.push(...ran);
    expectNoFailures(ran);
  });

  test('these seeds have reached every step of a restore and of a recovery', () => {
    const reached = new Set(reports.flatMap((report) => report.reached));
    const steps = [
      ...choicesOf(restoreStatus.properties.replacement.properties.step).map((step) => `RaftRestore ${step}`),
      ...choicesOf(recoveryStatus.properties.replacement.properties.step).map((step) => `RaftRecovery ${step}`),
      ...['Succeeded', 'Failed', 'Rejected'].map((end) => `RaftRestore ${end}`),
      ...['Growing', 'NotNeeded', 'NeedsAcknowledgement'].map((state) => `RaftRecovery ${state}`),
    ];
    expect(steps.filter((step) => !reached.has(step))).toEqual([]);
  });
});
