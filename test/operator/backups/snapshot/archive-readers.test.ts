/**
 * Retention keeps an archive that a restore reads, also when the restore names no RaftSnapshot, and one that it may
 * need.
 */
import { expect, test } from '@jest/globals';
import type { RaftRestore, RaftRestoreStatus } from '../../../../src/api/restore.ts';
import { keyOf } from '../../../../src/kube/objects.ts';
import { snapshotPolicyController } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { differing, replaced } from '../../clusters/comparison/verdicts.ts';
import { contextOf, fakeDependencies } from '../../resources/fake-dependencies.ts';
import {
  clusterOf,
  condition,
  formedStatus,
  now,
  policyOf,
  restoreOf,
  snapshotOf,
  storeOf,
  view,
} from '../../resources/objects.ts';

const key = (name: string) => `default/c/${name}-0badcafe.snap`;

/** Which of two snapshots is deleted by a policy that keeps one. */
async function deleted(source: RaftRestore['spec']['source'], status: RaftRestoreStatus, cluster = {}) {
  const snapshots = ['old', 'new'].map((name, at) =>
    snapshotOf(
      name,
      {},
      {
        key: key(name),
        completionTime: `2026-11-21T0${at}:00:00Z`,
        conditions: [condition('Complete', 'True', 'Succeeded')],
      },
    ),
  );
  const policy = policyOf({ retention: { last: 1 } }, { lastScheduleTime: now.toISOString() });
  const gone: string[] = [];
  const deps = fakeDependencies({
    client: {
      replace: async (_: unknown, object: object) => object,
      patch: async () => snapshots[0],
      delete: async (_: unknown, { name }: { name: string }) => gone.push(name),
    },
    views: {
      clusters: view(clusterOf('c', {}, { ...formedStatus, ...cluster })),
      stores: view(storeOf()),
      snapshots: { ...view(...snapshots), byIndex: (index: string) => (index === 'policy' ? snapshots : []) },
      policies: view(policy),
      restores: { byIndex: (index: string) => (index === 'store' ? [restoreOf(source, status)] : []) },
    },
  });
  await snapshotPolicyController(deps).reconcile(keyOf(policy), contextOf(deps));
  return gone;
}

const newest = { newest: { storeName: 's', clusterName: 'c', verified: false } };
const startTime = '2026-11-22T02:13:00Z';
const refused = [condition('Complete', 'False', 'JobRefused')] as RaftRestoreStatus['conditions'];

test.each<[string, string[], RaftRestore['spec']['source'], RaftRestoreStatus]>([
  ['waits', ['old'], newest, {}],
  ['looks for the newest archive', [], newest, { startTime }],
  ['may not look for it yet', ['old'], newest, { startTime, conditions: refused }],
  ['looks for one of another cluster', ['old'], { newest: { ...newest.newest, clusterName: 'd' } }, { startTime }],
  ['has found this archive, and reads it', [], newest, { startTime, archive: { storeName: 's', key: key('old') } }],
  ['has found another one', ['old'], newest, { startTime, archive: { storeName: 's', key: key('new') } }],
  ['has ended', ['old'], newest, { startTime, completionTime: startTime }],
  ['names this archive', [], { archive: { storeName: 's', key: key('old') } }, {}],
  ['names it with the bucket’s prefix', [], { archive: { storeName: 's', key: `prod/${key('old')}` } }, {}],
])('while a restore %s, retention deletes %j', async (_, expected, source, status) => {
  expect(await deleted(source, status)).toEqual(expected);
});

test.each([
  ['before they differed', '2026-11-21T00:00:00Z', []],
  ['after they last agreed', '2026-11-20T23:00:00Z', ['old']],
])('members differ, and the old snapshot was taken %s', async (_, agreedTime, expected) => {
  const status = differing(['c-1']);
  const cluster = { ...status, comparison: { ...status.comparison!, agreedTime } };
  expect(await deleted(newest, {}, cluster)).toEqual(expected);
  expect(await deleted(newest, {}, replaced(cluster, 'c-1'))).toEqual(['old']);
});
