/** What the plans do with a store that has `spec.readOnly`. */

import { expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { planPolicy } from '../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotObstacle, snapshotRuns } from '../../../src/operator/backups/policy/snapshot-policy.ts';
import { planDeletion } from '../../../src/operator/backups/snapshot/snapshot-deletion.ts';
import { checkJob, needsTrial } from '../../../src/operator/backups/store/store-check.ts';
import { keyOfArchive } from '../../../src/operator/resources/backups/archive-ownership.ts';
import { ARCHIVE_FINALIZER } from '../../../src/operator/resources/stores/expired-snapshots.ts';
import { storeEnvironment } from '../../../src/operator/resources/stores/store-access.ts';
import { explainReadOnly } from '../../../src/operator/resources/stores/store-readiness.ts';
import { observe, plan, policy, report, start, withStores } from '../changes/observed.ts';
import { backup, copyOf, hoursAgo } from '../resources/backups.ts';
import { clusterOf, formedStatus, now, policyOf, settings, storeOf } from '../resources/objects.ts';

const readOnly = (name = 's') => storeOf(name, true, { s3: { bucket: 'snaps' }, readOnly: true });
const runs = [1, 2, 3].map((hours) => backup(`n${hours}`, hours));
const copies = [{ storeName: 'far', retention: { last: 1 } }];

test.each([
  ['runs', clusterOf('c', {}, formedStatus)],
  ['waits for its data', clusterOf()],
])('a policy takes, copies, verifies and deletes nothing while its cluster %s', (_, cluster) => {
  const policy = policyOf({ retention: { last: 1 }, copies, verification: { mode: 'Restore' } });
  const obstacle = snapshotObstacle(policy, cluster, readOnly());
  const observed = { policy, runs, obstacle, copies: { made: [], obstacles: new Map(), readySince: new Map() } };
  expect(planPolicy(snapshotRuns, observed, now).actions).toMatchObject([
    { status: { conditions: [{ type: 'Ready', status: 'True', reason: 'StoreReadOnly' }] } },
  ]);
});

test('a store for copies gets none, and loses none', () => {
  const made = [copyOf(runs[1]!, 2), copyOf(runs[2]!, 3)];
  const obstacles = new Map([['far', explainReadOnly(readOnly('far'))!]]);
  const observed = { policy: policyOf({ copies }), runs, copies: { made, obstacles, readySince: new Map() } };
  const { actions } = planPolicy(snapshotRuns, observed, now);
  expect(actions.filter(({ kind }) => kind === 'copy' || kind === 'delete')).toEqual([]);
  const { status } = actions.find((one) => one.kind === 'status')!;
  expect(findCondition(status.conditions, 'Copied')?.reason).toBe('StoreReadOnly');
});

test.each(['s', 'far'])(
  'the Job for changes ends when store %s becomes read-only, even if changes wait in it',
  (name) => {
    const stores = [storeOf(), storeOf('far')];
    const waiting = [report({ state: 'StoreAway', waitingBytes: 9 })];
    const running = start(observe({ ...withStores(...stores), policies: [policy({ copies })] }), waiting);
    const { deleted, created } = plan({ ...running, ...withStores(...stores, readOnly(name)) });
    expect(deleted).toEqual([running.jobs[0]!.metadata.name]);
    expect(created !== undefined).toBe(name === 'far');
  },
);

test('a deleted snapshot leaves its archive, and does not wait', () => {
  const metadata = {
    finalizers: [ARCHIVE_FINALIZER],
    deletionTimestamp: hoursAgo(0),
    annotations: { 'raftsman.dev/expired': 'true' },
  };
  const snapshot = backup('n1', 1, {
    spec: { deletionPolicy: 'Delete' },
    status: { key: keyOfArchive(runs[0]!) },
    metadata,
  });
  expect(planDeletion({ snapshot, store: readOnly(), jobs: [], pods: [], settings }, now).actions).toMatchObject([
    { event: { reason: 'ArchiveLeft' } },
    { kind: 'removeFinalizer' },
  ]);
});

test('a check makes no trial, and mounts a volume read-only', () => {
  expect(needsTrial(readOnly(), 'store-check-1')).toBe(false);
  const job = checkJob(storeOf('s', true, { volume: { claimName: 'v' }, readOnly: true }), 'j', settings);
  expect(JSON.stringify(job)).toContain('{"claimName":"v","readOnly":true}');
});

test('the field replaces no member that was restored from the store', () => {
  expect(storeEnvironment(readOnly().spec, true)).toEqual(storeEnvironment(storeOf().spec, true));
});
