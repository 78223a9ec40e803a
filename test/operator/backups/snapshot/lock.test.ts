import { expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import type { SnapshotObserved } from '../../../../src/operator/backups/snapshot/snapshot-types.ts';
import { ARCHIVE_FINALIZER } from '../../../../src/operator/resources/stores/expired-snapshots.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  archiveResult,
  clusterOf,
  completeJob,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  now,
  ownerOf,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

const dayMs = 86_400_000;
const owner = ownerOf('RaftSnapshot', 'n');
const inDays = (days: number) => new Date(now.getTime() + days * dayMs).toISOString().replace(/\.\d+/, '');

function look(more: Partial<SnapshotObserved> = {}, status?: RaftSnapshotStatus, metadata: object = {}) {
  const snapshot = snapshotOf('n', { lockDays: 30, deletionPolicy: 'Delete' }, status, metadata);
  const cluster = clusterOf('c', {}, formedStatus);
  return { snapshot, cluster, store: storeOf(), jobs: [], pods: [], settings, ...more } as SnapshotObserved;
}
const statusOf = (observed: SnapshotObserved) =>
  planSnapshot(observed, now).actions.find((action) => action.kind === 'status')?.status;

test('a lock begins with the snapshot, stays with its archive, and ends with a failure', () => {
  const begun = look();
  expect(findRequest(planSnapshot(begun, now))).toMatchObject({ lockDays: 30 });
  const started = statusOf(begun)!;
  expect(started.lockedUntil).toBe(inDays(30));
  const saved = jobOf('n-save', owner, completeJob);
  const done = look({ jobs: [saved], pods: [endedPod(saved, JSON.stringify(archiveResult))] }, started);
  expect(statusOf(done)).toMatchObject({ lockedUntil: inDays(30), sizeBytes: archiveResult.sizeBytes });
  // The store refuses requests from a node whose clock is wrong. So the Job's date is right, also when the operator's
  // is not.
  const told = JSON.stringify({ ...archiveResult, lockedUntil: inDays(31) });
  expect(statusOf(look({ jobs: [saved], pods: [endedPod(saved, told)] }, started))?.lockedUntil).toBe(inDays(31));
  const failed = statusOf(look({ jobs: [jobOf('n-save', owner, failedJob())] }, started));
  expect(failed?.completionTime).toBeDefined();
  expect(failed?.lockedUntil).toBeUndefined();
});

test('a volume cannot lock archives, which is reported before a Job is created', () => {
  const observed = look({ store: storeOf('s', true, { volume: { claimName: 'archives' } }) });
  expect(planSnapshot(observed, now).actions.map(({ kind }) => kind)).not.toContain('createJob');
  expect(findCondition(statusOf(observed)?.conditions, 'Complete')).toMatchObject({
    reason: 'Failed',
    message: expect.stringContaining('spec.lockDays: RaftSnapshotStore "s" is a volume, which cannot lock archives'),
  });
});

test('a deleted snapshot waits for the end of its lock without a Job, and shows the date', () => {
  const deleted = { deletionTimestamp: now.toISOString(), finalizers: [ARCHIVE_FINALIZER] };
  const status = (days: number) => ({ key: 'default/c/n-uid-of-n.snap', lockedUntil: inDays(days) });
  const held = look({}, status(2), deleted);
  expect(planSnapshot(held, now).actions.map(({ kind }) => kind)).toEqual(['status', 'event']);
  expect(planSnapshot(held, now).requeueAfterMs).toBeGreaterThan(0);
  expect(findCondition(statusOf(held)?.conditions, 'Deleting')).toMatchObject({
    reason: 'Locked',
    message: expect.stringContaining(`until ${inDays(2)}. It is deleted then`),
  });
  expect(planSnapshot(look({}, status(-1), deleted), now).actions.map(({ kind }) => kind)).toEqual(['createJob']);
});
