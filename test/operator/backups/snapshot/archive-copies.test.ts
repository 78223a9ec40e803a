import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshot, RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import type { SnapshotObserved } from '../../../../src/operator/backups/snapshot/snapshot-types.ts';
import { ARCHIVE_FINALIZER } from '../../../../src/operator/resources/stores/expired-snapshots.ts';
import { expectGolden } from '../../resources/golden.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  checksumHex,
  completeJob,
  condition,
  jobOf,
  now,
  ownerOf,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

const good: RaftSnapshotStatus = {
  completionTime: '2026-11-22T00:00:00Z',
  conditions: [condition('Complete', 'True', 'Succeeded')],
  key: 'default/c/first-uid-of-f.snap',
  checksum: checksumHex,
  sizeBytes: 4096,
};
const secret = (name: string) => ({ s3: { bucket: name, credentialsSecret: { name } } });
const young = { creationTimestamp: now.toISOString() };

function look(more: Partial<SnapshotObserved> = {}, spec: object = {}, metadata: object = {}): SnapshotObserved {
  return {
    snapshot: snapshotOf('n', { copyOf: 'first', storeName: 'away', ...spec }, undefined, metadata),
    store: storeOf('away', true, secret('away')),
    first: snapshotOf('first', {}, good),
    firstStore: storeOf('s', true, secret('near')),
    jobs: [],
    pods: [],
    settings,
    ...more,
  };
}
const without = (field: 'first' | 'firstStore' | 'store', metadata: object = {}): SnapshotObserved => {
  const { [field]: _, ...rest } = look({}, {}, metadata);
  return rest;
};
const firstWith = (status: Partial<RaftSnapshotStatus> | undefined, spec: object = {}, metadata: object = {}) =>
  look({ first: snapshotOf('first', spec, status && { ...good, ...status }, metadata) });

const actions = (observed: SnapshotObserved) => planSnapshot(observed, now).actions;
const complete = (observed: SnapshotObserved) => {
  const written = actions(observed).find((action) => action.kind === 'status');
  return findCondition(written?.status.conditions, 'Complete');
};
const jobs = (observed: SnapshotObserved) =>
  actions(observed).flatMap((action) => (action.kind === 'createJob' ? [action.job] : []));

test('golden: the Job of a copy, which has the credentials of both stores under different names, and asks no cluster', () => {
  expectGolden('copy-job.yaml', jobs(look()));
});

test.each<[string, string, SnapshotObserved]>([
  ['SnapshotNotFound', 'RaftSnapshot "first" does not exist in namespace "default" yet', without('first', young)],
  ['WaitingForSnapshot', 'copied once it is complete', firstWith(undefined)],
  [
    'StoreNotFound',
    'RaftSnapshotStore "s" does not exist in namespace "default", and RaftSnapshot "first" is stored there',
    without('firstStore'),
  ],
  ['StoreNotReady', 'RaftSnapshotStore "s" is not ready', look({ firstStore: storeOf('s', false) })],
  ['StoreNotFound', 'RaftSnapshotStore "away" does not exist', without('store')],
  ['StoreNotReady', 'RaftSnapshotStore "away" is not ready', look({ store: storeOf('away', false) })],
])('a copy that cannot be made yet waits: %s, %s', (reason, message, observed) => {
  expect(complete(observed)).toMatchObject({ status: 'False', reason, message: expect.stringContaining(message) });
  expect(jobs(observed)).toEqual([]);
});

const failed = { conditions: [condition('Complete', 'False', 'Failed', 'the store is full')] };
const unsound = { conditions: [...good.conditions!, condition('Verified', 'False', 'Other', 'a key is missing')] };
test.each<[string, SnapshotObserved]>([
  ['RaftSnapshot "first" does not exist', without('first')],
  ['RaftSnapshot "first" is being deleted', firstWith({}, {}, { deletionTimestamp: 'x' })],
  ['RaftSnapshot "first" has no archive: the store is full', firstWith(failed)],
  ['RaftSnapshot "first" does not hold what it should: a key is missing', firstWith(unsound)],
  ['is of RaftCluster "other": name that one in spec.clusterName', firstWith({}, { clusterName: 'other' })],
  ['is already in RaftSnapshotStore "away": name another one', firstWith({}, { storeName: 'away' })],
  [
    'archives in RaftSnapshotStore "s" are encrypted, but RaftSnapshotStore "away" does not encrypt: set its spec.encryption',
    look({ firstStore: storeOf('s', true, { ...secret('near'), encryption: { secretName: 'keys' } }) }),
  ],
  ['names this very snapshot', look({}, { copyOf: 'n' })],
])('a copy fails without an archive to copy: %s', (message, observed) => {
  expect(complete(observed)).toMatchObject({ reason: 'Failed', message: expect.stringContaining(message) });
  expect(complete(observed)?.message).toContain('the copy of');
  expect(jobs(observed)).toEqual([]);
});

describe('the first snapshot', () => {
  const deleted: Live<RaftSnapshot> = snapshotOf('first', { deletionPolicy: 'Delete' }, good, {
    deletionTimestamp: now.toISOString(),
    finalizers: [ARCHIVE_FINALIZER],
  });
  const removal = (copiedBy: readonly string[]) =>
    actions({ snapshot: deleted, store: storeOf(), jobs: [], pods: [], copiedBy, settings });

  test('keeps its archive while that is copied, with the reason, and deletes it afterwards', () => {
    const held = removal(['n']);
    expect(held.map(({ kind }) => kind)).toEqual(['status', 'event']);
    expect(JSON.stringify(held)).toContain('once RaftSnapshot n has been copied from it');
    expect(removal([]).map(({ kind }) => kind)).toEqual(['createJob']);
  });
});

test('a Job whose result was lost is followed by one that reads the copy', () => {
  const saved = jobOf('n-save', ownerOf('RaftSnapshot', 'n'), completeJob);
  const [again] = jobs(look({ jobs: [saved] }));
  expect(findRequest(again)).toEqual({ verb: 'verify', key: 'default/c/n-uid-of-n.snap' });
});
