/** A clone without backups and a hibernated cluster say how to get out of that state. */
import { expect, test } from '@jest/globals';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { clusterOf, formedStatus, now, storeOf } from '../resources/objects.ts';

function listFindings(spec: object, status: object) {
  const cluster = clusterOf('c', spec, { ...formedStatus, lastSnapshot: undefined, ...status });
  return clusterDetails(cluster, { runs: [], policies: [], stores: [storeOf('s')] }, now.getTime()).findings;
}

test('only a restored cluster without a backup is told how to do without one', () => {
  const explain = (status: object) => listFindings({}, status).find(({ title }) => title === 'No backup')!.message;
  expect(explain({ restoredFrom: { storeName: 's', key: 'k' } })).toContain('raftsman.dev/skip-snapshots=true');
  expect(explain({})).not.toContain('skip-snapshots');
});

test('a hibernated cluster names its size, and the command that wakes it', () => {
  expect(listFindings({ replicas: 0 }, { size: 5 })).toContainEqual(
    expect.objectContaining({
      message: expect.stringContaining('To wake it, set that to 5'),
      command: 'kubectl edit raftcluster c -n default',
    }),
  );
});
