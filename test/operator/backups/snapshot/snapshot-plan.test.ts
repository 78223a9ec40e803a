import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import type { RequestOf } from '../../../../src/archives/contract/job-requests.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import { failedWith } from '../../../../src/operator/backups/snapshot/snapshot-status.ts';
import type { SnapshotObserved } from '../../../../src/operator/backups/snapshot/snapshot-types.ts';
import { OUTCOME, outcomeOf } from '../../../../src/operator/resources/conditions/outcome.ts';
import { expectGolden } from '../../resources/golden.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  archiveResult,
  checksumHex,
  clusterOf,
  completeJob,
  condition,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  jobPod,
  now,
  ownerOf,
  restoreOf,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

const owner = ownerOf('RaftSnapshot', 'n');
const key = 'default/c/n-uid-of-n.snap';

function look(more: Partial<SnapshotObserved> = {}): SnapshotObserved {
  const cluster = clusterOf('c', {}, formedStatus);
  return { snapshot: snapshotOf(), cluster, store: storeOf(), jobs: [], pods: [], settings, ...more };
}

const kinds = (observed: SnapshotObserved) => planSnapshot(observed, now).actions.map(({ kind }) => kind);
const statusOf = (observed: SnapshotObserved): RaftSnapshotStatus | undefined =>
  planSnapshot(observed, now).actions.find((action) => action.kind === 'status')?.status;
const complete = (observed: SnapshotObserved) => findCondition(statusOf(observed)?.conditions, 'Complete');
const events = (observed: SnapshotObserved) =>
  planSnapshot(observed, now).actions.flatMap((action) => (action.kind === 'event' ? [action.event.reason] : []));
const jobs = (observed: SnapshotObserved) =>
  planSnapshot(observed, now).actions.flatMap((action) => (action.kind === 'createJob' ? [action.job] : []));
const without = <K extends keyof SnapshotObserved>(field: K): SnapshotObserved => {
  const { [field]: _, ...rest } = look();
  return rest as unknown as SnapshotObserved;
};

test.each([
  ['has succeeded', { step: 'Opening', undoUntil: '2026-12-22T00:00:00Z' }, true],
  ['has failed', { step: 'Returning' }, false],
] as const)('the store learns whether a restore %s, before the cluster’s status says so', (_, end, isRestored) => {
  const time = now.toISOString();
  const replacement = { ...end, since: time, lineage: { number: 2 }, before: { lineage: 1, revision: 70 } };
  const restores = [restoreOf({ snapshotName: 'old' }, { startTime: time, completionTime: time, replacement })];
  const [job] = jobs(look({ cluster: clusterOf('c', {}, { ...formedStatus, lineage: 2 }), restores }));
  expect(findRequest(job)).toMatchObject({ descent: { isRestored } });
});

test.each([
  ['autoRestore has chosen its data', {}, { id: 'a', revision: 20, time: '2026-01-01T00:00:00Z' }],
  ['a loss was accepted since', { acceptedUntil: '2026-01-02T00:00:00Z' }, undefined],
])('the fork that the store learns if %s', (_, more, fork) => {
  const firstStart = { taken: { clusterId: 'a', revision: 20, time: '2026-01-01T00:00:00Z' }, ...more } as never;
  const [job] = jobs(look({ cluster: clusterOf('c', {}, { ...formedStatus, lineage: 2, firstStart }) }));
  expect((findRequest(job) as RequestOf<'save'>).descent?.fork).toEqual(fork);
});

describe('a snapshot that cannot be taken yet waits, with what to do', () => {
  const forming = clusterOf('c', {}, { ...formedStatus, formed: false });
  const operation = { type: 'Compaction', holder: 'RaftCompaction/x', since: '2026-11-22T00:00:00Z' } as const;
  const compacting = clusterOf('c', {}, { ...formedStatus, operation });
  const noQuorum = clusterOf('c', {}, { ...formedStatus, readyReplicas: 1 });
  const asleep = { ...formedStatus, readyReplicas: 0, conditions: [condition('Available', 'False', 'Hibernated')] };
  test.each([
    ['ClusterNotFound', without('cluster')],
    ['ClusterNotFound', look({ cluster: clusterOf('c', {}, formedStatus, { deletionTimestamp: 'x' }) })],
    ['ClusterNotReady', look({ cluster: forming })],
    ['ClusterNotReady', look({ cluster: noQuorum })],
    ['ClusterHibernated', look({ cluster: clusterOf('c', { replicas: 0 }, formedStatus) })],
    ['ClusterHibernated', look({ cluster: clusterOf('c', {}, asleep) })],
    ['WaitingForCompaction', look({ cluster: compacting })],
    ['StoreNotFound', without('store')],
    ['StoreNotReady', look({ store: storeOf('s', false) })],
    ['StoreNotReady', look({ store: storeOf('s', null) })],
  ])('%s', (reason, observed) => {
    expect(complete(observed)).toMatchObject({ status: 'False', reason });
    expect(events(observed)).toEqual([reason]);
    expect(jobs(observed)).toEqual([]);
    expect(statusOf(observed)?.completionTime).toBeUndefined();
  });

  test.each([
    ['a new cluster', 'Normal', look({ cluster: forming })],
    ['a new store', 'Normal', look({ store: storeOf('s', null) })],
    ['a lost quorum', 'Warning', look({ cluster: noQuorum })],
    ['a broken store', 'Warning', look({ store: storeOf('s', false) })],
  ])('the event for %s is %s', (_, type, observed) => {
    expect(planSnapshot(observed, now).actions.find(({ kind }) => kind === 'event')).toMatchObject({ event: { type } });
  });

  test.each<[string, SnapshotObserved]>([
    ['RaftCluster "c" does not exist in namespace "default" (did you mean "c1"?)', without('cluster')],
    ['RaftSnapshotStore "s" does not exist in namespace "default" (did you mean "s3"?)', without('store')],
  ])('%s', (message, observed) => {
    const others = [clusterOf('c1'), storeOf('s3')];
    expect(complete({ ...observed, others })?.message).toContain(message);
  });

  test('a cluster that wakes up is reported in the same way as one that hibernates', () => {
    const sleeps = look({ cluster: clusterOf('c', { replicas: 0 }, formedStatus) });
    const snapshot = { ...sleeps.snapshot, status: statusOf(sleeps)! };
    expect(events(look({ snapshot, cluster: clusterOf('c', {}, asleep) }))).toEqual([]);
    expect(events(look({ snapshot, cluster: noQuorum }))).toEqual([]);
    expect(jobs(look({ snapshot }))).toHaveLength(1);
  });

  test('a cluster that grows is no obstacle, since its voters serve', () => {
    const conditions = [condition('Available', 'True', 'QuorumServes')];
    const growing = clusterOf('c', { replicas: 5 }, { ...formedStatus, readyReplicas: 1, conditions });
    expect(jobs(look({ cluster: growing }))).toHaveLength(1);
  });

  test('and is reported in one event', () => {
    const observed = without('cluster');
    const told = { ...observed, snapshot: { ...observed.snapshot, status: statusOf(observed)! } };
    expect(planSnapshot(told, now)).toEqual({ actions: [] });
  });
});

describe('taking a snapshot', () => {
  test('its Job is told when revisions were reached, and is the same Job otherwise', () => {
    const revisions = [
      { time: '2026-11-22T00:00:00Z', revision: 40 },
      { time: '2026-11-22T00:01:00Z', revision: 45 },
    ];
    const [job, plain] = [...jobs(look({ revisions })), ...jobs(look())].map((one) => JSON.stringify(one));
    const times = `\\"times\\":[${Date.parse(revisions[0]!.time) / 1000},40,60,5],`;
    expect(job).toContain(times);
    expect(job!.replace(times, '')).toBe(plain);
  });

  test('golden: the Job', () => {
    expectGolden('snapshot-job.yaml', jobs(look()));
  });

  test('the key is recorded with the start', () => {
    expect(statusOf(look())).toMatchObject({ key, startTime: '2026-11-22T02:14:00Z' });
    expect(events(look())).toEqual(['SnapshotStarted']);
  });

  test('with deletionPolicy Delete the finalizer is set before the first byte', () => {
    const observed = look({ snapshot: snapshotOf('n', { deletionPolicy: 'Delete' }) });
    // The controller carries the actions out in this order. A finalizer without a start time means that the object was
    // created again.
    expect(kinds(observed)).toEqual(['status', 'addFinalizer', 'createJob', 'event']);
    expect(kinds(look())).toEqual(['status', 'createJob', 'event']);
  });

  test('a Job that cannot be created is reported, and tried again', () => {
    const observed = look({ refused: 'exceeded quota' });
    const message = expect.stringMatching(/exceeded quota.*change spec\.podTemplate of RaftSnapshotStore "s":/);
    expect(complete(observed)).toMatchObject({ reason: 'JobRefused', message });
    expect(jobs(observed)).toHaveLength(1);
  });

  test('a Job whose node is dead is replaced, or only deleted while the cluster cannot give a snapshot', () => {
    const pod = jobPod(jobOf('n-save', owner), { phase: 'Running' });
    const left = { ...pod, metadata: { ...pod.metadata, deletionTimestamp: '2026-11-22T02:00:00Z' } };
    const gone = { jobs: [jobOf('n-save', owner)], pods: [left] };
    expect(kinds(look(gone))).toEqual(['status', 'deleteJob', 'createJob']);
    expect(kinds({ ...without('cluster'), ...gone })).toEqual(['status', 'deleteJob']);
  });

  test('progress is shown while it runs, and never decreases', () => {
    const job = jobOf('n-save', owner);
    const pods = [jobPod(job, { phase: 'Running', podIP: '10.0.0.9' })];
    const progress = { phase: 'Saving', bytes: 512, totalBytes: 1024, percent: 50 } as const;
    const running = look({ jobs: [job], pods, progress });
    expect(complete(running)).toMatchObject({ reason: 'Running', message: 'saving, 50 % done' });
    expect(statusOf(running)?.progress).toEqual({ percent: 50, bytes: 512, totalBytes: 1024 });
    const again = {
      ...running,
      snapshot: snapshotOf('n', {}, statusOf(running)),
      progress: { ...progress, bytes: 1, percent: 0 },
    };
    expect(statusOf(again)?.progress).toEqual({ percent: 50, bytes: 1, totalBytes: 1024 });
  });

  test('between two tries it shows how the last one ended', () => {
    const job = jobOf('n-save', owner, {}, { backoffLimit: 2 });
    const error = { code: 'STORE_UNREACHABLE', message: 'no answer from s3.example', permanent: false };
    const observed = look({ jobs: [job], pods: [endedPod(job, JSON.stringify({ error }), 1)] });
    expect(complete(observed)).toMatchObject({
      reason: 'Retrying',
      message: 'the last try failed, and another one follows: no answer from s3.example',
    });
    expect(events(observed)).toContain('Retrying');
  });

  test('one key is not "1 keys"', () => {
    const job = jobOf('n-save', owner, completeJob);
    const pods = [endedPod(job, JSON.stringify({ ...archiveResult, keys: 1 }))];
    expect(complete(look({ jobs: [job], pods }))?.message).toContain(
      'at revision 7 with 1 key is stored in RaftSnapshotStore "s"',
    );
  });

  test('a pod that cannot start is reported in the condition', () => {
    const job = jobOf('n-save', owner);
    const waiting = { reason: 'ImagePullBackOff', message: 'not found' };
    const pods = [jobPod(job, { phase: 'Pending', containerStatuses: [{ name: 'job', state: { waiting } }] })];
    expect(complete(look({ jobs: [job], pods }))?.message).toContain('ImagePullBackOff: not found');
  });

  test('a Job of the same name that belongs to another object does not count', () => {
    const foreign = jobOf('n-save', ownerOf('RaftSnapshot', 'n', 'another-uid'), completeJob);
    expect(jobs(look({ jobs: [foreign] }))).toHaveLength(1);
  });

  test('success records the contents of the archive, before its Job may be deleted', () => {
    const job = jobOf('n-save', owner, completeJob);
    const observed = look({ jobs: [job], pods: [endedPod(job, JSON.stringify(archiveResult))] });
    expect(kinds(observed)).toEqual(['status', 'event', 'expireJob']);
    expect(statusOf(observed)).toMatchObject({
      completionTime: '2026-11-22T02:13:50Z',
      progress: { percent: 100, bytes: 999, totalBytes: 999 },
      index: 12,
      term: 2,
      revision: 7,
      keys: 5,
      hash: '0badcafe',
      sizeBytes: 999,
      checksum: checksumHex,
      clusterId: 'cafe',
      engine: 'Embedded',
      key,
    });
    expect(complete(observed)).toMatchObject({ status: 'True', reason: 'Succeeded' });
    expect(events(observed)).toEqual(['SnapshotCompleted']);
  });

  test.each([
    ['STORE_FULL', true, true],
    ['STORE_FULL', undefined, false],
    ['STORE_ACCESS_DENIED', true, false],
  ])('after %s, with keepsVersions %s, it says that deleting frees nothing: %s', (code, keepsVersions, says) => {
    const job = jobOf('n-save', owner, failedJob());
    const pod = endedPod(job, JSON.stringify({ error: { code, message: 'no', permanent: false } }), 1);
    const store = { ...storeOf(), status: { ...storeOf().status, trial: { id: '1', keepsVersions } } };
    const { message = '' } = complete(look({ jobs: [job], pods: [pod], store })) ?? {};
    expect(/deleting frees nothing.*lifecycle rule/.test(message)).toBe(says);
  });

  test('failure is final and has the Job’s message', () => {
    const job = jobOf('n-save', owner, failedJob());
    const message = JSON.stringify({ error: { code: 'STORE_FULL', message: 'no room left', permanent: false } });
    const observed = look({ jobs: [job], pods: [endedPod(job, message, 1)] });
    expect(complete(observed)).toMatchObject({ status: 'False', reason: 'Failed' });
    expect(complete(observed)?.message).toContain('no room left (STORE_FULL)');
    expect(complete(observed)?.message).toContain('annotate raftsnapshot NAME -n default raftsman.dev/expired=true');
    const stored = {
      ...complete(observed),
      message: 'no room (STORE_FULL). To try again, create another RaftSnapshot',
    };
    expect(failedWith({ status: { conditions: [stored] } } as never, 'STORE_FULL')).toBe(true);
    expect(statusOf(observed)).toMatchObject({ completionTime: expect.any(String), failureCode: 'STORE_FULL' });
    expect(events(observed)).toEqual(['SnapshotFailed']);
  });

  test('a lost result is read from the archive: today’s data are never written over it', () => {
    const [spec] = jobs(look({ cluster: clusterOf('c', { engine: { type: 'Etcd' } }, formedStatus) }));
    const job = { ...jobOf('n-save', owner, completeJob), spec: spec?.['spec'] as never };
    const later = new Date(now.getTime() + 60_000);
    const { cluster: _, ...gone } = look({ jobs: [job] });
    const again = planSnapshot(gone, later).actions.find((action) => action.kind === 'createJob');
    expect(again).toMatchObject({ job: { metadata: { name: 'n-save-2' } } });
    expect(findRequest(again)).toEqual({ verb: 'verify', key });

    const read = jobOf('n-save-2', owner, { ...completeJob, completionTime: '2026-11-22T02:14:55Z' });
    const found = look({ jobs: [job, read], pods: [endedPod(read, JSON.stringify(archiveResult))] });
    expect(statusOf(found)).toMatchObject({ completionTime: '2026-11-22T02:13:50Z', revision: 7 });
    const lost = planSnapshot(look({ jobs: [job, read] }), new Date(later.getTime() + 60_000));
    expect(lost.actions.map(({ kind }) => kind)).toEqual(['status', 'event', 'expireJob', 'expireJob', 'recheckStore']);

    // With credentials that may write and not read, the Job succeeded, so the archive exists.
    const refused = { error: { code: 'STORE_ACCESS_DENIED', message: 'it needs s3:GetObject', permanent: false } };
    const reading = jobOf('n-save-2', owner, failedJob());
    const unread = look({ jobs: [job, reading], pods: [endedPod(reading, JSON.stringify(refused), 1)] });
    expect(complete(unread)).toMatchObject({ status: 'True', reason: 'Succeeded' });
    expect(complete(unread)?.message).toContain('the archive cannot be read: it needs s3:GetObject');
    expect(statusOf(unread)?.completionTime).toBe('2026-11-22T02:13:50Z');
    // Retention must know the cluster of these data, to distinguish it from another one of the same name.
    const begun = (startTime: string) =>
      statusOf({ ...unread, snapshot: snapshotOf('n', {}, { startTime }) })?.clusterId;
    expect(begun('2026-11-22T02:13:00Z')).toBe('cafe');
    expect(begun('2026-11-21T23:59:00Z')).toBeUndefined();
  });
});

describe('a snapshot that has ended', () => {
  const released = {
    observedGeneration: 1,
    completionTime: '2026-11-22T02:00:00Z',
    conditions: [condition('Complete', 'False', 'Failed')],
  };
  const message = 'condition Complete says why';
  const done = {
    ...released,
    conditions: [
      ...released.conditions,
      { ...condition('Failed', 'True', 'Failed'), message },
      condition('Stalled', 'True', 'Failed'),
    ],
  };
  const proof = (status: RaftSnapshotStatus) => ({ annotations: { [OUTCOME]: outcomeOf(snapshotOf(), status) } });

  test('keeps its result, whatever happens to its cluster, store and Job', () => {
    const ended = snapshotOf('n', {}, done, proof(done));
    expect(planSnapshot({ ...look(), snapshot: ended }, now)).toEqual({ actions: [] });
    const expired = jobOf('n-save', owner, completeJob, { ttlSecondsAfterFinished: 300 });
    expect(planSnapshot(look({ snapshot: ended, jobs: [expired] }), now)).toEqual({ actions: [] });
  });

  test('under a released version, with a failure, gets every condition that tools wait for', () => {
    const ended = snapshotOf('n', {}, released, proof(released));
    expect(planSnapshot({ ...look(), snapshot: ended }, now)).toEqual({ actions: [{ kind: 'status', status: done }] });
  });

  test('with only its status as a record gets the result into its metadata', () => {
    const plan = planSnapshot(look({ snapshot: snapshotOf('n', {}, done) }), now);
    expect(plan).toEqual({ actions: [{ kind: 'status', status: done }] });
  });

  test('and lost its status gets it back, and nothing runs', () => {
    const old = { ...done, key: 'default/c/n-01234567.snap' };
    const observed = look({ snapshot: snapshotOf('n', { deletionPolicy: 'Delete' }, undefined, proof(old)) });
    expect(kinds(observed)).toEqual(['status', 'event']);
    expect(statusOf(observed)).toMatchObject(old);
    expect(events(observed)).toEqual(['SnapshotReturned']);
    expect(JSON.stringify(planSnapshot(observed, now))).toContain('stays when this object is deleted');
  });

  test('but whose operator stopped before it wrote the status, gets it without an event', () => {
    expect(kinds(look({ snapshot: snapshotOf('n', {}, { startTime: 'x' }, proof({ ...done, key })) }))).toEqual([
      'status',
    ]);
  });
});
