/** Snapshots that may have been taken before their object was created again: a Job looks into the store first. */

import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import type { SnapshotObserved } from '../../../../src/operator/backups/snapshot/snapshot-types.ts';
import { MADE_AT, OUTCOME } from '../../../../src/operator/resources/conditions/outcome.ts';
import { ARCHIVE_FINALIZER } from '../../../../src/operator/resources/stores/expired-snapshots.ts';
import { runName } from '../../../../src/operator/schedule/index.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  archiveResult,
  clusterOf,
  completeJob,
  condition,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  now,
  ownerOf,
  runningVerb,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

const velero = { labels: { 'velero.io/restore-name': 'monday' } };
const scheduled = '2026-11-20T02:00:00Z';
const nightly = runName('nightly', new Date(scheduled));
const ofPolicy = (madeAt?: string) => ({
  labels: { 'raftsman.dev/policy': 'nightly' },
  annotations: { 'raftsman.dev/scheduled-at': scheduled, ...(madeAt ? { [MADE_AT]: madeAt } : {}) },
});

function look(name = 'n', more: object = velero, rest: Partial<SnapshotObserved> = {}): SnapshotObserved {
  const snapshot = snapshotOf(name, {}, undefined, more);
  return { snapshot, store: storeOf(), jobs: [], pods: [], settings, ...rest };
}
const job = (name: string, status = completeJob) =>
  jobOf(`${name}-find`, ownerOf('RaftSnapshot', name), status, runningVerb('find'));
const found = (name: string, result: object) => ({
  jobs: [job(name)],
  pods: [endedPod(job(name), JSON.stringify(result))],
});
const cluster = clusterOf('c', {}, formedStatus);
const made = (observed: SnapshotObserved) =>
  planSnapshot(observed, now).actions.flatMap((action) =>
    action.kind === 'createJob' ? [action.job.metadata.name] : [],
  );
const status = (observed: SnapshotObserved) =>
  planSnapshot(observed, now).actions.find((action) => action.kind === 'status')?.status;
const complete = (observed: SnapshotObserved) => findCondition(status(observed)?.conditions, 'Complete');

describe('a Job looks into the store first', () => {
  test.each([
    ['restored from a backup', 'n', velero],
    ['with our finalizer, which only a snapshot that has begun has', 'n', { finalizers: [ARCHIVE_FINALIZER] }],
    ['with an outcome that cannot be read', 'n', { annotations: { [OUTCOME]: '{"kind":' } }],
    ['created long after its policy made it', nightly, ofPolicy('2026-11-20T02:00:00Z')],
    ['created long after its time, by a released version', nightly, ofPolicy()],
  ])('for one %s, even without a cluster', (_, name, more) => {
    expect(made(look(name, more))).toEqual([`${name}-find`]);
    expect(complete(look(name, more))?.reason).toBe('LookingForArchive');
  });

  test('for one that has begun and whose Job is gone: its own archive may exist, and is kept', () => {
    const begun = (reason: string) =>
      snapshotOf('n', {}, { startTime: '2026-11-22T02:13:00Z', conditions: [condition('Complete', 'False', reason)] });
    expect(made(look('n', {}, { cluster, snapshot: begun('Running') }))).toEqual(['n-find']);
    const own = found('n', { ...archiveResult, createdAt: '2026-11-22T02:13:05Z' });
    expect(complete(look('n', {}, { cluster, snapshot: begun('Running'), ...own }))?.reason).toBe('Succeeded');
    const soon = planSnapshot(look('n', {}, { cluster, snapshot: begun('Running') }), new Date('2026-11-22T02:13:30Z'));
    expect(JSON.stringify(soon)).toContain('n-save');
    // A refused Job has never run.
    expect(made(look('n', {}, { cluster, snapshot: begun('JobRefused') }))).toEqual(['n-save']);
    expect(made(look('n', {}, { cluster, snapshot: begun('JobStarting'), refused: 'quota' }))).toEqual(['n-save']);
  });

  test('for a policy’s snapshot that has begun, only under its own key, since another Kubernetes may have written one for that minute', () => {
    const begun = { startTime: '2026-11-22T02:13:00Z', conditions: [condition('Complete', 'False', 'Running')] };
    const mine = snapshotOf(nightly, {}, begun, ofPolicy('2026-11-22T00:00:00Z'));
    const observed = look(nightly, {}, { cluster, snapshot: mine });
    const asked = findRequest(planSnapshot(observed, now));
    expect(asked).toEqual({ verb: 'verify', key: `default/c/${nightly}-uid-of-n.snap` });
    const dead = job(nightly, failedJob());
    const missing = { error: { code: 'STORE_KEY_MISSING', message: 'there is none', permanent: true } };
    const none = { jobs: [dead], pods: [endedPod(dead, JSON.stringify(missing), 3)] };
    expect(made({ ...observed, ...none })).toEqual([`${nightly}-save`]);
  });

  test('not for a new one', () => {
    expect(made(look('n', {}, { cluster }))).toEqual(['n-save']);
    expect(made(look(nightly, ofPolicy('2026-11-22T00:00:00Z'), { cluster }))).toEqual([`${nightly}-save`]);
  });

  test('and waits for a missing store', () => {
    const { store: _, ...without } = look();
    expect(complete(without)?.reason).toBe('StoreNotFound');
    expect(made(without)).toEqual([]);
  });
});

describe('an archive that exists', () => {
  const old = { ...archiveResult, key: `default/c/${nightly}-01234567.snap`, createdAt: '2026-11-20T02:00:07Z' };

  test('belongs to a policy’s snapshot, whose name contains the minute, and gives it its status', () => {
    const observed = look(nightly, ofPolicy(), found(nightly, old));
    expect(status(observed)).toMatchObject({ key: old.key, revision: 7, keys: 5, completionTime: old.createdAt });
    expect(complete(observed)).toMatchObject({ status: 'True', reason: 'Succeeded' });
    expect(complete(observed)?.message).toContain('found there, and was taken at 2026-11-20T02:00:07Z');
  });

  test('may belong to another snapshot when a user chose the name: rejected, with its key and both ways to go on', () => {
    const key = 'default/c/n-01234567.snap';
    const observed = look('n', velero, found('n', { ...old, key }));
    expect(complete(observed)).toMatchObject({ status: 'False', reason: 'Rejected' });
    expect(status(observed)?.completionTime).toBeDefined();
    expect(complete(observed)?.message).toContain(key);
    expect(complete(observed)?.message).toContain('create a RaftSnapshot with another name');
    expect(complete(observed)?.message).toContain('spec.source.archive has storeName s');
  });

  test('of a policy’s snapshot is not given to a copy under another name', () => {
    expect(complete(look('copy', ofPolicy(), found('copy', old)))?.reason).toBe('Rejected');
  });
});

test('a policy’s old run without an archive has failed: today’s data do not get its name', () => {
  const observed = look(nightly, ofPolicy(), { cluster, ...found(nightly, { key: '' }) });
  expect(made(observed)).toEqual([]);
  expect(complete(observed)).toMatchObject({ status: 'False', reason: 'Failed' });
  expect(status(observed)?.completionTime).toBe(scheduled);
});

test('without an archive the snapshot is taken, and its Job checks again', () => {
  const observed = look('n', velero, { cluster, ...found('n', { key: '' }) });
  expect(made(observed)).toEqual(['n-save']);
  expect(findRequest(planSnapshot(observed, now))).toMatchObject({ refuseOthers: 'default/c/n-' });
  const late = new Date(now.getTime() + 60_000);
  const lost = look('n', velero, { cluster, jobs: [job('n')] });
  // A lost result does not count as an answer.
  expect(planSnapshot(lost, late).actions.map(({ kind }) => kind)).toEqual(['deleteJob']);
});

test('one that its policy has just created is taken without a check, since other clusters may share store and schedule', () => {
  const fresh = look(nightly, ofPolicy('2026-11-22T00:00:00Z'), { cluster });
  expect(JSON.stringify(planSnapshot(fresh, now))).not.toContain('refuse-others');
});

test('one whose clock is an hour off is taken as new, and its Job checks', () => {
  const skewed = look(nightly, ofPolicy('2026-11-21T23:00:00Z'), { cluster });
  expect(made(skewed)).toEqual([`${nightly}-save`]);
  expect(findRequest(planSnapshot(skewed, now))).toHaveProperty('refuseOthers');
});

describe('a failed check', () => {
  const failed = (code: string, permanent: boolean) => {
    const dead = job('n', failedJob());
    return look('n', velero, {
      jobs: [dead],
      pods: [endedPod(dead, JSON.stringify({ error: { code, message: 'k1, k2', permanent } }), 1)],
    });
  };

  test('for good means that no snapshot is taken', () => {
    expect(complete(failed('JOB_SEVERAL_FOUND', true))).toMatchObject({ reason: 'Rejected' });
    expect(complete(failed('JOB_SEVERAL_FOUND', true))?.message).toContain('k1, k2');
    expect(complete(failed('STORE_ACCESS_DENIED', false))).toMatchObject({ reason: 'Rejected' });
  });

  test('for now is tried again, less and less often', () => {
    const observed = failed('STORE_UNREACHABLE', false);
    expect(planSnapshot(observed, now).actions.map(({ kind }) => kind)).toEqual(['deleteJob']);
    const soon = new Date('2026-11-22T00:00:05Z');
    expect(planSnapshot(observed, soon)).toMatchObject({ requeueAfterMs: 10_000 });
    expect(
      findCondition((planSnapshot(observed, soon).actions[0] as never)['status']['conditions'], 'Complete')?.message,
    ).toContain('again at 2026-11-22T00:00:15Z');
  });
});

test('an archive that the Job finds under this name ends the snapshot: nothing was taken', () => {
  const dead = jobOf('n-save', ownerOf('RaftSnapshot', 'n'), failedJob());
  const message = JSON.stringify({ error: { code: 'JOB_TAKEN_BEFORE', message: 's has k1', permanent: true } });
  const observed = look('n', {}, { cluster, jobs: [dead], pods: [endedPod(dead, message, 3)] });
  expect(complete(observed)).toMatchObject({ status: 'False', reason: 'Rejected' });
  expect(complete(observed)?.message).toContain('s has k1. Nothing was taken');
});

test('a copy that is created again uses the archive that was copied before, since its content is the same', () => {
  const snapshot = snapshotOf('n', { copyOf: 'first' }, undefined, velero);
  const observed = look('n', velero, {
    snapshot,
    ...found('n', { ...archiveResult, key: 'default/c/n-0badcafe.snap' }),
  });
  expect(complete(observed)?.reason).toBe('Succeeded');
  expect(status(observed)?.key).toBe('default/c/n-0badcafe.snap');
});
