import { expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { backedUp, lastSnapshot } from '../../../../src/operator/resources/backups/cluster-backups.ts';
import { clusterOf, condition, formedStatus, now, policyOf, snapshotOf } from '../objects.ts';

function taken(name: string, clusterId: string, revision: number, time: string) {
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  return snapshotOf(name, {}, { conditions, startTime: time, completionTime: time, clusterId, revision });
}

/** The cluster was created on 22 November, at midnight. */
const ofEarlierCluster = taken('earlier', 'dead', 5, '2026-11-21T23:00:00Z');
const good = taken('good', 'cafe', 60, '2026-11-22T01:00:00Z');
const safety = taken('oops-before', 'cafe', 90, '2026-11-22T02:11:00Z');
const after = taken('after', 'f00d', 1_000_000_070, '2026-11-22T02:13:00Z');
const time = '2026-11-22T02:12:00Z';
const oops = {
  name: 'oops',
  uid: 'u',
  time,
  source: 's',
  lineage: 2,
  revision: 70,
  from: { lineage: 1, revision: 90 },
};

const observed = (status: RaftClusterStatus, ...snapshots: (typeof good)[]) => ({
  cluster: clusterOf('c', {}, { ...formedStatus, lineage: 2, ...status }),
  policies: [],
  snapshots,
});

test('after a recovery the last snapshot stays, marked, until the new data have one', () => {
  expect(lastSnapshot(observed({}, ofEarlierCluster, good), 'f00d')).toEqual({
    name: 'good',
    time: '2026-11-22T01:00:00Z',
    revision: 60,
    beforeRestore: true,
  });
  const later = lastSnapshot(observed({}, good, after), 'f00d');
  expect([later?.name, later?.beforeRestore]).toEqual(['after', undefined]);
});

test('a snapshot of an earlier cluster with this name does not count after a restore either', () => {
  expect(lastSnapshot(observed({}, ofEarlierCluster), 'f00d')).toBeUndefined();
});

test('a snapshot that a restore gave up is the last one only if there is no other', () => {
  const named = (...snapshots: (typeof good)[]) =>
    lastSnapshot(observed({ pastRestores: [oops] }, ...snapshots), 'f00d');
  expect(named(good, safety)).toMatchObject({ name: 'good', beforeRestore: true });
  expect(named(safety)).toMatchObject({ name: 'oops-before', beforeRestore: true });
});

test('a snapshot from before a restore does not stand in for the first one of a policy', () => {
  const policies = [policyOf({}, { conditions: [condition('Ready', 'True', 'Scheduled')] })];
  expect(backedUp({ ...observed({}, safety), policies }, 'f00d', now)?.status).toBe('Unknown');
  expect(backedUp({ ...observed({}, after), policies }, 'f00d', now)?.status).toBe('True');
});
