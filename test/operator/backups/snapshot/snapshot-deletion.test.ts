import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import type { SnapshotObserved } from '../../../../src/operator/backups/snapshot/snapshot-types.ts';
import { ARCHIVE_FINALIZER, asDeletedIfExpired } from '../../../../src/operator/resources/stores/expired-snapshots.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  clusterOf,
  completeJob,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  jobPod,
  ownerOf,
  runningVerb,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

const owner = ownerOf('RaftSnapshot', 'n');
const key = 'default/c/n-uid-of-n.snap';
const deleted = '2026-11-22T02:00:00Z';
/** The time so many seconds after the deletion. */
const after = (seconds: number) => new Date(Date.parse(deleted) + seconds * 1000);

function deleting(status: RaftSnapshotStatus = { key }) {
  const more = { deletionTimestamp: deleted, finalizers: [ARCHIVE_FINALIZER] };
  return snapshotOf('n', { deletionPolicy: 'Delete' }, status, more);
}
function look(more: Partial<SnapshotObserved> = {}): SnapshotObserved {
  const cluster = clusterOf('c', {}, formedStatus);
  return { snapshot: deleting(), cluster, store: storeOf(), jobs: [], pods: [], settings, ...more };
}
const plan = (observed: SnapshotObserved, seconds = 0) => planSnapshot(observed, after(seconds));
const kinds = (observed: SnapshotObserved, seconds = 0) => plan(observed, seconds).actions.map(({ kind }) => kind);
const statusOf = (observed: SnapshotObserved, seconds = 0) =>
  plan(observed, seconds).actions.find((action) => action.kind === 'status')?.status;
const said = (observed: SnapshotObserved, seconds = 0) =>
  findCondition(statusOf(observed, seconds)?.conditions, 'Deleting');
/** The Job that deletes the archive, created so many seconds after the deletion. */
const removal = (seconds: number, status = failedJob()) => {
  const job = jobOf('n-delete', owner, status, runningVerb('delete'));
  return { ...job, metadata: { ...job.metadata, creationTimestamp: after(seconds).toISOString() } };
};
const wayOut = 'kubectl -n default annotate raftsnapshot n raftsman.dev/keep-archive=true';

test('with deletionPolicy Retain the archive stays', () => {
  expect(kinds(look({ snapshot: snapshotOf('n', {}, { key }, { deletionTimestamp: deleted }) }))).toEqual([]);
});

test('a Job that still writes is deleted first, and its pod waited for', () => {
  const job = jobOf('n-save', owner);
  expect(kinds(look({ jobs: [job] }))).toEqual(['deleteJob']);
  expect(kinds(look({ pods: [jobPod(job, { phase: 'Running' })] }))).toEqual([]);
});

test('a pod on a dead node is waited for until a minute after it should have ended, and so is a Job that waits for it', () => {
  const pod = jobPod(jobOf('n-save', owner), { phase: 'Running' });
  const left = { ...pod, metadata: { ...pod.metadata, deletionTimestamp: after(30).toISOString() } };
  const going = jobOf('n-save', owner);
  const held = { ...going, metadata: { ...going.metadata, deletionTimestamp: deleted } };
  const observed = look({ pods: [left], jobs: [held] });
  expect(kinds(observed, 89)).toEqual([]);
  expect(kinds(observed, 90)).toEqual(['createJob']);
});

test('then a Job deletes the archive, and only then the object is removed', () => {
  const [create] = plan(look()).actions;
  expect(create).toMatchObject({ kind: 'createJob', job: { metadata: { name: 'n-delete' } } });
  expect(findRequest(create)).toEqual({ verb: 'delete', key });
  const done = removal(1, completeJob);
  expect(kinds(look({ jobs: [done], pods: [endedPod(done, JSON.stringify({ key }))] }))).toEqual(['removeFinalizer']);
});

test('one that never started has nothing to delete', () => {
  expect(kinds(look({ snapshot: deleting({}) }))).toEqual(['removeFinalizer']);
});

test('an archive that another object wrote stays, and an event says so', () => {
  const observed = look({ snapshot: deleting({ key: 'default/c/n-01234567.snap' }) });
  expect(kinds(observed)).toEqual(['event', 'removeFinalizer']);
  expect(plan(observed).actions[0]).toMatchObject({ event: { reason: 'ArchiveLeft' } });
  expect(JSON.stringify(plan(observed))).toContain('default/c/n-01234567.snap\\" was written by another object');
});

describe('an archive that its store refuses to delete', () => {
  const refused = (at: number) => {
    const job = removal(at);
    const message = JSON.stringify({
      error: { code: 'STORE_ACCESS_DENIED', message: 'locked until May', permanent: true },
    });
    return look({ jobs: [job], pods: [endedPod(job, message, 3)] });
  };

  test('is tried again after as long as it has been refused, which is a few times a day', () => {
    const tries = [1];
    while (tries.at(-1)! < 30 * 86_400) {
      const last = tries.at(-1)!;
      // An earlier reconcile for another reason does not replace the Job.
      const { requeueAfterMs = 0 } = plan(refused(last), last + 5);
      expect(requeueAfterMs).toBeGreaterThan(0);
      const next = last + 5 + requeueAfterMs / 1000;
      expect(kinds(refused(last), next - 1)).not.toContain('deleteJob');
      expect(kinds(refused(last), next)).toEqual(['deleteJob']);
      tries.push(next);
    }
    const within = (days: number) => tries.filter((at) => at <= days * 86_400).length;
    expect(within(1)).toBeLessThan(18);
    expect(within(30) - within(1)).toBeLessThanOrEqual(4 * 29);
  });

  test('is reported with the time of the next try, the store’s reason, and how to give up', () => {
    const condition = said(refused(3600), 3610);
    expect(condition).toMatchObject({ status: 'False', reason: 'ArchiveNotDeleted' });
    for (const part of ['at 2026-11-22T04:00:00Z', 'locked until May', wayOut])
      expect(condition?.message).toContain(part);
  });

  test('is tried at once when its store has become ready since', () => {
    const store = storeOf();
    const conditions = [{ ...store.status!.conditions![0]!, lastTransitionTime: after(7200).toISOString() }];
    expect(kinds(refused(3601), 7201)).not.toContain('deleteJob');
    expect(kinds({ ...refused(3601), store: { ...store, status: { conditions } } }, 7201)).toEqual(['deleteJob']);
  });

  test('is reported in one event, however often it is tried', () => {
    const first = { ...refused(10), snapshot: deleting({ key, ...statusOf(refused(1), 2) }) };
    expect(kinds(refused(1), 2)).toEqual(['status', 'event']);
    expect(kinds(first, 11)).toEqual(['status']);
  });
});

describe('a missing store', () => {
  const { store: _, ...without } = look();

  test('is waited for for a minute; then the archive stays, and the object is removed', () => {
    expect(kinds(without, 5)).toEqual(['status', 'event']);
    expect(said(without, 5)).toMatchObject({ status: 'Unknown', reason: 'StoreNotFound' });
    const told = { ...without, snapshot: deleting({ key, ...statusOf(without, 5) }) };
    expect(plan(told, 20)).toEqual({ actions: [], requeueAfterMs: 45_000 });
    expect(kinds(told, 65)).toEqual(['event', 'removeFinalizer']);
    expect(JSON.stringify(plan(told, 65))).toContain('it stays in RaftSnapshotStore \\"s\\"');
  });

  test('long after the deletion gets the same minute, since it may be created again', () => {
    const locked = { ...statusOf(look({ jobs: [removal(10)] }), 11) };
    const told = { ...without, snapshot: deleting({ key, ...locked }) };
    expect(plan(told, 86_400)).toMatchObject({ requeueAfterMs: 60_000 });
  });

  test('counts as missing while it is being deleted', () => {
    const store = storeOf();
    const going = { ...store, metadata: { ...store.metadata, deletionTimestamp: deleted } };
    expect(said(look({ store: going }))).toMatchObject({ reason: 'StoreNotFound' });
  });
});

test('an archive in a full store is deleted as well, and the store checked again', () => {
  const conditions = [{ ...storeOf().status!.conditions![0]!, status: 'False' as const, reason: 'Full' }];
  const store = { ...storeOf(), status: { conditions } };
  expect(kinds(look({ store }))).toEqual(['createJob']);
  const done = removal(1, completeJob);
  const pods = [endedPod(done, JSON.stringify({ key }))];
  expect(kinds(look({ store, jobs: [done], pods }))).toEqual(['recheckStore', 'removeFinalizer']);
});

test('a store that is not ready is waited for, with its own reason and the way out', () => {
  const condition = said(look({ store: storeOf('s', false) }));
  expect(condition?.reason).toBe('ArchiveNotDeleted');
  for (const part of ['BucketNotFound', wayOut]) expect(condition?.message).toContain(part);
});

test('a Job that Kubernetes refuses is reported as well, and tried again', () => {
  const observed = look({ refused: 'exceeded quota' });
  expect(kinds(observed)).toEqual(['status', 'event', 'createJob']);
  expect(said(observed)?.message).toContain('exceeded quota');
});

describe.each([
  ["a policy's snapshot", { labels: { 'raftsman.dev/policy': 'p' } }],
  ["a policy's copy", { labels: { 'raftsman.dev/copied-by': 'p' } }],
  ['a snapshot that its store has found', { annotations: { 'raftsman.dev/found-by-store': 'uid' } }],
])('%s', (_, metadata) => {
  const ofPolicy = (status: object, more: object = {}) =>
    snapshotOf('n', { deletionPolicy: 'Delete' }, status, { ...metadata, ...more });
  const done = { key, completionTime: deleted };
  const marked = (value: string, status: object = done, annotations: object = {}) =>
    asDeletedIfExpired(
      ofPolicy(status, { annotations: { 'raftsman.dev/expired': value, ...annotations } }),
      Date.parse(deleted),
    );

  test('gets no finalizer, and loses a stored one', () => {
    expect(kinds(look({ snapshot: ofPolicy({}) }))).not.toContain('addFinalizer');
    expect(kinds(look({ snapshot: ofPolicy(done, { finalizers: [ARCHIVE_FINALIZER] }) }))).toContain('removeFinalizer');
  });

  test('leaves its archive if it is deleted with a stored finalizer', () => {
    const snapshot = ofPolicy(done, { finalizers: [ARCHIVE_FINALIZER], deletionTimestamp: deleted });
    expect(kinds(look({ snapshot }))).toEqual(['removeFinalizer']);
  });

  test.each([deleted, 'true', 'True'])('loses its archive with the mark %s', (value) =>
    expect(kinds(look({ snapshot: marked(value) }))).toEqual(['createJob']),
  );

  test.each([
    ['false', false],
    ['no', true],
    ['0', true],
    ['', true],
    ['2099-12-31', true],
    ['2026-11-22T23:00:00Z', true],
  ])('stays with the mark "%s", and warns: %s', (value, warns) => {
    const { actions } = plan(look({ snapshot: marked(value) }));
    expect(actions.map(({ kind }) => kind).filter((kind) => kind !== 'status')).toEqual(warns ? ['event'] : []);
  });

  test('keeps a marked archive that is locked, kept, written by another object, or in a read-only store', () => {
    const locked = marked('true', { ...done, lockedUntil: after(60).toISOString() });
    expect(said(look({ snapshot: locked }))?.reason).toBe('Locked');
    for (const more of [
      { snapshot: marked('true', done, { 'raftsman.dev/keep-archive': 'true' }) },
      { snapshot: marked('true', { ...done, key: 'default/c/n-01234567.snap' }) },
      { snapshot: marked('true'), store: { ...storeOf(), spec: { ...storeOf().spec, readOnly: true } } },
    ])
      expect(kinds(look(more)).filter((kind) => kind !== 'event')).toEqual(['removeFinalizer']);
  });
});
