import { expect, test } from '@jest/globals';
import { ago } from '../../../operator/changes/observed.ts';
import { readScreens } from '../../../operator/health/screens.ts';
import { backup } from '../../../operator/resources/backups.ts';
import { clusterOf, condition, formedStatus, now, policyOf, storeOf } from '../../../operator/resources/objects.ts';

test('check tells a single member that is down what it loses, and not to scale', () => {
  const cluster = clusterOf(
    'c',
    { replicas: 1 },
    {
      ...formedStatus,
      members: [{ name: 'c-0', ready: false, state: 'Lost' }],
      conditions: [condition('Available', 'False', 'QuorumLost')],
      quorumLoss: { since: ago(98), allDataLost: true, message: 'no majority', members: [] },
    },
  );
  const changes = { atRiskSeconds: 95, updateTime: ago(5), anyMomentSince: ago(3600) };
  const policy = policyOf(
    { changes: {} },
    { changes, conditions: [condition('ChangesArchived', 'True', 'Archiving')] },
  );
  const around = { runs: [backup('n', 1)], policies: [policy], stores: [storeOf()] };
  const { health, member, data } = readScreens(cluster, around, now.getTime()).check.lines;
  expect(health?.message).toMatch(/^Down/);
  expect(member).toMatchObject({
    message: 'writes have stopped already: c-0 does not serve',
    command: 'kubectl raftsman status c -n default',
  });
  expect(data?.message).toMatch(/^you would lose 2 seconds of writes/);
});
