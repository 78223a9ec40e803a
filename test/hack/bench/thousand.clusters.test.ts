/**
 * `make bench ARGS=thousand` with a few clusters. Its API server and pods are stand-ins, which can fall behind what the
 * operator needs. No time is judged here.
 *
 * @needs linux
 */
import { expect, test } from '@jest/globals';
import { promises, thousand } from '../../../hack/bench/figures.ts';
import { runClusters } from '../../../hack/bench/thousand.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { patienceMs } from '../../setup/until.ts';

test('the benchmark of a thousand clusters runs to its end with six, and its figures come from real work', async () => {
  const { figures, readyClusters, snapshots, writes } = await runClusters({
    clusters: 6,
    groups: { few: 2, many: 3 },
    places: 2,
    jobMs: 100,
    pauseMs: 0,
    restMs: 100,
    calmSeconds: 1,
    due: 'atOnce',
    hasLooks: false,
    patienceMs,
  });
  expect(readyClusters).toBe(6);
  expect(
    snapshots.map(({ spec, status }) => [spec.clusterName, isTrue(status?.conditions, 'Complete')]).sort(),
  ).toEqual([0, 1, 2, 3, 4].map((n) => [`etcd-${n}`, true]));
  // The same record shows the writes for the snapshots, so it would have shown those of the restart.
  expect(figures.get(promises.idleWrites)).toBe(0);
  expect(writes).toBeGreaterThan(snapshots.length);
  for (const limit of [thousand.settled, thousand.memory, thousand.places, promises.snapshotCost])
    expect({ what: limit.what, isPositive: figures.get(limit)! > 0 }).toEqual({ what: limit.what, isPositive: true });
  expect(figures.size).toBe(8);
  expect([...figures].filter(([, figure]) => !Number.isFinite(figure))).toEqual([]);
});
