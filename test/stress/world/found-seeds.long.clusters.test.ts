/** Seeds that have found a fault. One whose fix has no quicker test belongs in first-seeds.clusters.test.ts. */
import { describe, expect, test } from '@jest/globals';
import { expectNoFailures, runSeeds } from './process.ts';

describe('the operator in a simulated Kubernetes', () => {
  test('lets a user replace a cluster that came back paused', async () => {
    expectNoFailures(await runSeeds(270_030_920, 1));
  });

  test('asks before it repeats a restore on the disks of a cluster that was created again', async () => {
    expectNoFailures(await runSeeds(270_040_208, 1));
  });

  test.each([
    ['ends an undelete whose cluster was created again before it began', 270_050_197],
    ['lets a user begin anew after a cluster came back paused', 270_050_400],
    ['ends the alarm of a full cluster that has a dead node', 270_050_474],
    ['keeps a working store ready when it starts again in a restore', 270_050_879],
    ['keeps status short if two members have long messages in a restore', 270_060_119],
    ['ends an undo although the restore that it undoes is created again', 270_108_044],
  ])('%s', async (_, seed) => {
    expectNoFailures(await runSeeds(seed, 1));
  });

  test('serves the data of the volumes if the objects come back from before a restore', async () => {
    expectNoFailures(await runSeeds(1, 8, '--only', 'comeBack,archive,moment'));
  });

  test('leaves no pod of a cluster that is deleted while its StatefulSet is created again', async () => {
    expectNoFailures(await runSeeds(766, 1, '--also', 'changeStorage,replaceMember'));
  });

  test('gives members smaller disks if a growth is taken back before the StatefulSet has its size', async () => {
    expectNoFailures(await runSeeds(418, 1, '--also', 'changeStorage,replaceMember'));
  });

  test.each(['Embedded', 'Etcd'])(
    'keeps a write to %s after a user ends the alarm of a cancelled restore',
    async (engine) => {
      const reports = await runSeeds(1, 2, '--only', 'losePatience', '--engine', engine);
      expectNoFailures(reports);
      for (const { reached } of reports) expect(reached).toContain('RaftRestore Returning');
    },
  );

  test.each([1, 8])(
    'recovers with such a write if no pod starts until the restore has failed: seed %i',
    async (seed) => {
      const reports = await runSeeds(seed, 1, '--only', 'losePatience,recover');
      expectNoFailures(reports);
      expect(reports[0]!.reached).toContain('RaftRecovery Complete');
    },
  );

  test.each(['Embedded', 'Etcd'])('compacts %s near its quota, so that no write is refused', async (engine) => {
    const reports = await runSeeds(1, 2, '--only', 'rewriteKeys', '--engine', engine);
    expectNoFailures(reports);
    for (const { reached } of reports) expect(reached).toContain('RaftCompaction Succeeded');
  });
});
