import { describe, expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../src/api/cluster.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { RaftRestoreStatus } from '../../../src/api/restore.ts';
import { OUTCOME, outcomeOf } from '../../../src/operator/resources/conditions/outcome.ts';
import { listBulkVariables } from '../../../src/operator/resources/pods/bulk-variables.ts';
import { withNamespaceGuard } from '../../../src/operator/resources/pods/guarded-container.ts';
import type { Ancestor } from '../../../src/operator/resources/pods/inheritance.ts';
import type { MemberFingerprint } from '../../../src/operator/restores/new-cluster/new-cluster-types.ts';
import type { AnyRestoreObserved } from '../../../src/operator/restores/restore-plan.ts';
import { planRestore } from '../../../src/operator/restores/restore-plan.ts';
import { membersJob } from '../../../src/operator/restores/source/source-jobs.ts';
import { expectGolden } from '../resources/golden.ts';
import { findRequest } from '../resources/jobs/requests.ts';
import {
  archiveResult as anyResult,
  checksumHex,
  clusterOf,
  completeJob,
  condition,
  diskOf,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  jobPod,
  now,
  ownerOf,
  restoreOf,
  runningVerb,
  settings,
  snapshotOf,
  storeOf,
} from '../resources/objects.ts';

const owner = ownerOf('RaftRestore', 'r');
const key = 'default/c/n.snap';
const archiveResult = { ...anyResult, key };
const fromSnapshot = { snapshotName: 'n' };
const fromArchive = { archive: { storeName: 's', key } };
const done = {
  key,
  checksum: checksumHex,
  completionTime: 'x',
  conditions: [condition('Complete', 'True', 'Succeeded')],
};

function look(more: Partial<AnyRestoreObserved> = {}): AnyRestoreObserved {
  return {
    restore: restoreOf(fromSnapshot),
    snapshot: snapshotOf('n', {}, done),
    store: storeOf(),
    jobs: [],
    pods: [],
    disks: [],
    inherited: [],
    fingerprints: new Map(),
    settings,
    ...more,
  };
}

const plan = (observed: AnyRestoreObserved) => planRestore(observed, now).actions;
const kinds = (observed: AnyRestoreObserved) => plan(observed).map(({ kind }) => kind);
const statusOf = (observed: AnyRestoreObserved): RaftRestoreStatus | undefined =>
  plan(observed).find((action) => action.kind === 'status')?.status;
const complete = (observed: AnyRestoreObserved) => findCondition(statusOf(observed)?.conditions, 'Complete');
const events = (observed: AnyRestoreObserved) =>
  plan(observed).flatMap((action) => (action.kind === 'event' ? [action.event.reason] : []));
const without = <K extends keyof AnyRestoreObserved>(observed: AnyRestoreObserved, field: K): AnyRestoreObserved => {
  const { [field]: _, ...rest } = observed;
  return rest as unknown as AnyRestoreObserved;
};
/** Nothing was created, and nothing will be. */
const ended = (observed: AnyRestoreObserved, reason: 'Rejected' | 'Failed') => {
  expect(complete(observed)).toMatchObject({ status: 'False', reason });
  expect(statusOf(observed)?.completionTime).toBeDefined();
  expect(kinds(observed)).not.toContain('createCluster');
  expect(kinds(observed)).not.toContain('createJob');
};

describe('a moment of a cluster', () => {
  const moment = { storeName: 's', clusterName: 'lost', before: { deletionOf: '/registry/$(a) b' } };
  const restore = restoreOf({ moment });
  const found = { ...archiveResult, revision: 41, reachedAt: '2026-11-20T10:00:00.000Z', notes: ['deleted twice'] };

  test('is looked for by a Job, and is in the status and in the new cluster', () => {
    const [, , create] = plan(look({ restore }));
    expect(findRequest(create)).toEqual({
      verb: 'moment',
      prefix: 'default/lost/',
      moment: { kind: 'beforeDeletion', key: '/registry/$(a) b' },
      hints: {},
      compactAbove: 214748364,
      engine: 'Embedded',
      highestOf: 'default/c2/',
    });
    const job = jobOf('r-verify', owner, completeJob);
    const observed = look({ restore, jobs: [job], pods: [endedPod(job, JSON.stringify(found))] });
    const status = statusOf(observed)!;
    expect(status.moment).toEqual({ revision: 41, time: '2026-11-20T10:00:00.000Z' });
    expect(findCondition(status.conditions, 'Verified')?.message).toContain(
      `archive "${key}" is whole, and contains revision 41, which was reached by 2026-11-20T10:00:00.000Z, with 5 keys; users and roles are those of the archive. deleted twice`,
    );
    const [created] = plan(look({ restore: restoreOf({ moment }, status) }));
    expect(created).toMatchObject({
      kind: 'createCluster',
      cluster: { spec: { bootstrap: { restore: { storeName: 's', key, checksum: checksumHex, until: 41 } } } },
    });
  });

  const ofStore = { labels: { team: 'platform', tier: '1' }, annotations: { 'example.com/copy-to': 'all' } };
  const [labels, annotations] = [{ team: 'shop' }, { owner: 'shop' }];
  test.each<[string, object | undefined, object | undefined, object | undefined]>([
    ["its store's labels, and no annotation", undefined, ofStore, { labels: ofStore.labels }],
    ['only its own labels', { labels }, ofStore, { labels }],
    ['no labels, if it says so', { labels: {} }, ofStore, { labels: {} }],
    [
      "its store's labels beside its own annotations",
      { annotations },
      ofStore,
      { labels: ofStore.labels, annotations },
    ],
    ['nothing of a store without labels', undefined, { annotations }, undefined],
  ])('a new cluster inherits %s', (_, own, inheritedMetadata, wanted) => {
    const job = jobOf('r-verify', owner, completeJob);
    const verified = statusOf(look({ jobs: [job], pods: [endedPod(job, JSON.stringify(archiveResult))] }));
    const [restore, store] = [restoreOf(fromSnapshot, verified), storeOf()];
    Object.assign(restore.spec.target.newCluster!.spec, own && { inheritedMetadata: own });
    Object.assign(store.spec, { inheritedMetadata });
    const created = plan(look({ restore, store })).find((action) => action.kind === 'createCluster');
    expect((created!.cluster as { spec?: Ancestor }).spec?.inheritedMetadata).toEqual(wanted);
  });

  test('a new cluster that a rule for labels refuses has a cure', () => {
    const job = jobOf('r-verify', owner, completeJob);
    const verified = statusOf(look({ jobs: [job], pods: [endedPod(job, JSON.stringify(archiveResult))] }));
    const refused = 'admission webhook denied the request: the label team is required';
    expect(complete(look({ restore: restoreOf(fromSnapshot, verified), refused }))?.message).toContain(
      'add it to spec.inheritedMetadata of the store',
    );
  });

  test.each([
    [
      { revision: 7 },
      { kind: 'revision', revision: 7 },
      'revision 7 of cluster "lost" in RaftSnapshotStore "s" is looked for',
    ],
    [
      { time: '2026-11-20T10:00:00Z' },
      { kind: 'time', time: Date.parse('2026-11-20T10:00:00Z') },
      'cluster "lost" as it was at 2026-11-20T10:00:00Z in',
    ],
    [{ last: true }, { kind: 'last' }, 'the newest state of cluster "lost"'],
  ])('%j is the moment %j', (which, moment, words) => {
    const observed = look({ restore: restoreOf({ moment: { storeName: 's', clusterName: 'lost', ...which } }) });
    expect(findRequest(plan(observed))).toMatchObject({ moment });
    expect(complete(observed)?.message).toContain(words);
  });

  test('that no archive has ends the restore, and says why', () => {
    const error = { code: 'ARCHIVE_MOMENT_MISSING', message: 'revision 7 was compacted', permanent: true };
    const job = jobOf('r-verify', owner, failedJob());
    const observed = look({ restore, jobs: [job], pods: [endedPod(job, JSON.stringify({ error }), 3)] });
    ended(observed, 'Rejected');
    expect(complete(observed)?.message).toContain(
      'cluster "lost" as it was before key "/registry/$(a) b" was deleted in RaftSnapshotStore "s" is refused: revision 7 was compacted',
    );
  });
});

test('a moment of a running cluster is looked for by a Job that connects to its members, and needs no store', () => {
  const moment = { clusterName: 'c', revision: 41 };
  const restore = restoreOf({ moment });
  const cluster = clusterOf('c', {}, formedStatus);
  const revisions = [{ time: '2026-11-22T00:00:00Z', revision: 40 }];
  const job = membersJob({ name: 'r-look', restore, owner, cluster, moment, revisions, settings });
  const { containers, volumes } = job.spec.template.spec!;
  const urls = [0, 1, 2].map((at) => `http://c-${at}.c-peers.default.svc:2379`);
  expect(findRequest(job)).toEqual({
    verb: 'moment',
    endpoints: urls,
    engine: 'Embedded',
    moment: { kind: 'revision', revision: 41 },
    times: [Date.parse(revisions[0]!.time) / 1000, 40],
    rootPasswordFile: '/etc/raftsman/tls/0/password',
  });
  expect(containers![0]!['env']).toEqual(
    withNamespaceGuard({ name: 'job', env: listBulkVariables({}, '/tmp') }, 'default').env,
  );
  expect(volumes!.map(({ name }) => name)).toEqual(['job-tmp', 'certificates']);
});

describe('the newest archive of a cluster', () => {
  const newest = { storeName: 's', clusterName: 'lost', notAfter: '2026-11-21T00:00:00Z', verified: true };
  const restore = restoreOf({ newest });
  const job = jobOf('r-verify', owner, completeJob, runningVerb('find'));
  const ends = (result: object) =>
    look({ restore, snapshot: undefined, jobs: [job], pods: [endedPod(job, JSON.stringify(result))] });

  test('is found in the store by the Job that verifies it', () => {
    const [, , create] = plan(look({ restore, snapshot: undefined }));
    expect(findRequest(create)).toMatchObject({
      verb: 'find',
      prefix: 'default/lost/',
      newest: { notAfter: newest.notAfter, proven: true },
    });
  });

  test('is in the status once it is found, with the skipped ones', () => {
    const found = { ...archiveResult, key: 'default/lost/a-0badcafe.snap', notes: ['b is bad'] };
    const status = statusOf(ends(found));
    expect(status?.archive).toMatchObject({ storeName: 's', key: found.key, checksum: checksumHex });
    expect(findCondition(status?.conditions, 'Verified')?.message).toMatch(
      /it is the newest verified archive of cluster "lost" in RaftSnapshotStore "s" and not later than .*skipped: b is bad/,
    );
  });

  test('may not exist', () => {
    const none = ends({ key: '', notes: ['3 have not been verified'] });
    ended(none, 'Rejected');
    expect(complete(none)?.message).toContain(
      'there is no good verified archive of cluster "lost" in RaftSnapshotStore "s"',
    );
    expect(complete(none)?.message).toContain('3 have not been verified');
  });
});

describe('a snapshot with a copy in another store', () => {
  const copies = [{ storeName: 'away', key: 'default/c/copy-0badcafe.snap', checksum: checksumHex }];
  const job = jobOf('r-verify', owner, failedJob());
  const bad = { error: { code: 'ARCHIVE_TRUNCATED', message: 'cut', permanent: true } };
  const broken = look({ copies, jobs: [job], pods: [endedPod(job, JSON.stringify(bad), 3)] });

  test.each([
    ['whose archive is bad', broken, 'cut'],
    ['whose store is gone', without(look({ copies }), 'store'), 'does not exist'],
    ['whose store fails', look({ copies, store: storeOf('s', false) }), 'is not ready'],
  ])('%s is restored from the copy, with the reason', (_, observed, why) => {
    const status = statusOf(observed);
    expect(status?.archive).toEqual(copies[0]);
    expect(status?.passedOver).toEqual([{ storeName: 's', key, message: expect.stringContaining(why) }]);
    expect(complete(observed)?.message).toContain('its copy in RaftSnapshotStore "away" is read instead');
    // The copy has its own Job, and there is no further copy after it.
    const then = { ...observed, store: storeOf('away'), restore: { ...observed.restore, status } };
    expect(JSON.stringify(plan(then).find(({ kind }) => kind === 'createJob'))).toContain('"r-verify-3"');
    const last = jobOf('r-verify-3', owner, failedJob());
    ended({ ...then, jobs: [last], pods: [endedPod(last, JSON.stringify(bad), 3)] }, 'Rejected');
  });

  test('that was deleted is restored from its copy', () => {
    expect(statusOf(without(look({ copies, store: storeOf('away') }), 'snapshot'))?.archive).toEqual(copies[0]);
  });
});

describe('a restore waits while something is missing', () => {
  test.each([
    ['SnapshotNotFound', without(look(), 'snapshot')],
    ['SnapshotNotComplete', look({ snapshot: snapshotOf('n') })],
    ['StoreNotFound', without(look(), 'store')],
    ['StoreNotReady', look({ store: storeOf('s', false) })],
    ['TargetTerminating', look({ target: clusterOf('c2', {}, undefined, { deletionTimestamp: 'x' }) })],
    ['TargetTerminating', look({ disks: [diskOf('c2', 0, 't', true, { deletionTimestamp: 'x' })] })],
    ['TargetDisksLeft', look({ disks: [diskOf('c2', 0, 't', true)] })],
  ])('%s', (reason, observed) => {
    expect(complete(observed)).toMatchObject({ status: 'False', reason });
    expect(statusOf(observed)?.completionTime).toBeUndefined();
    expect(kinds(observed)).toEqual(['status', 'event']);
  });

  test.each([
    ['Running', false],
    ['ClusterNotReady', true],
  ])('a snapshot with the reason %s causes no warning. An older one is advised: %s', (reason, isAdvised) => {
    const observed = look({ snapshot: snapshotOf('n', {}, { conditions: [condition('Complete', 'False', reason)] }) });
    expect(planRestore(observed, now).actions.at(-1)).toMatchObject({ event: { type: 'Normal' } });
    expect(complete(observed)?.message.includes('an older RaftSnapshot')).toBe(isAdvised);
  });

  test('disks of other clusters do not matter; one beyond the ordered members would block the new cluster', () => {
    expect(kinds(look({ disks: [diskOf('other', 0, 't')] }))).toContain('createJob');
    expect(complete(look({ disks: [diskOf('c2', 3, 't')] }))).toMatchObject({ reason: 'TargetDisksLeft' });
  });
});

test('the advice to delete disks also says what they contain', () => {
  const message = complete(look({ disks: [diskOf('c2', 0, 't', true)] }))?.message;
  expect(message).toContain('may be newer than the archive');
  expect(message).toContain('delete PersistentVolumeClaims data-c2-0 for good');
});

describe('rejected, without creating anything', () => {
  test('an existing cluster, which is never changed', () => {
    const observed = look({ target: clusterOf('c2', {}, formedStatus) });
    ended(observed, 'Rejected');
    const message = complete(observed)?.message;
    expect(message).toContain('RaftCluster "c2" exists');
    // Deleting the cluster destroys its data, and does not help, since its disks stay.
    expect(message).not.toMatch(/delete/i);
    expect(message).toContain('Choose another name in a new RaftRestore. docs/recover/restore.md');
    expect(events(observed)).toEqual(['RestoreRejected']);
  });

  test('a missing object, with its namespace and a similar name', () => {
    const missing = (observed: AnyRestoreObserved) => complete(observed)?.message;
    expect(missing(look({ snapshot: undefined, others: [snapshotOf('m')] }))).toContain(
      'spec.source.snapshotName: RaftSnapshot "n" does not exist in namespace "default" (did you mean "m"?): create it',
    );
    expect(missing(look({ store: undefined }))).toContain(
      'RaftSnapshotStore "s" does not exist in namespace "default"',
    );
  });

  test('a failed snapshot, which has no archive', () => {
    ended(look({ snapshot: snapshotOf('n', {}, { completionTime: 'x' }) }), 'Rejected');
  });

  test('a cluster without members, which would never have the data', () => {
    const observed = look({ restore: restoreOf(fromSnapshot, undefined, { replicas: 0 }) });
    ended(observed, 'Rejected');
    expect(complete(observed)?.message).toContain('spec.target.newCluster.spec.replicas is 0');
  });

  test('flags that no member accepts', () => {
    const engine = { type: 'Etcd', flags: { 'data-dir': '/tmp' } } as never;
    const observed = look({ restore: restoreOf(fromSnapshot, undefined, { engine }) });
    ended(observed, 'Rejected');
    expect(complete(observed)?.message).toContain('spec.target.newCluster.spec.engine.flags: data-dir');
  });

  test('an archive of another namespace, when the store allows only its own', () => {
    const s3 = { bucket: 'snaps' };
    const store = storeOf('s', true, { s3, archives: 'OwnNamespace' });
    const foreign = restoreOf({ archive: { storeName: 's', key: 'other/c/n.snap' } });
    ended(look({ restore: foreign, store }), 'Rejected');
    expect(complete(look({ restore: foreign, store }))?.message).toContain('spec.archives');
    // A key from a snapshot's status is refused in the same way.
    const told = snapshotOf('n', {}, { ...done, key: 'other/c/n.snap' });
    ended(look({ snapshot: told, store }), 'Rejected');
    expect(kinds(look({ restore: foreign }))).toContain('createJob');
    expect(kinds(look({ store }))).toContain('createJob');
  });

  test('a snapshot that is being deleted with its archive', () => {
    const going = snapshotOf('n', { deletionPolicy: 'Delete' }, done, { deletionTimestamp: 'x' });
    ended(look({ snapshot: going }), 'Rejected');
  });
});

describe('the whole archive is verified before anything is created', () => {
  const verifying = (status: Parameters<typeof jobOf>[2], message?: string, exitCode = 0) => {
    const job = jobOf('r-verify', owner, status);
    return look({ jobs: [job], pods: message === undefined ? [] : [endedPod(job, message, exitCode)] });
  };
  const failure = (code: string) =>
    verifying(failedJob(), JSON.stringify({ error: { code, message: 'it is cut short', permanent: true } }), 3);

  test('golden: the Job', () => {
    const actions = plan(look());
    expectGolden(
      'verify-job.yaml',
      actions.flatMap((action) => (action.kind === 'createJob' ? [action.job] : [])),
    );
    expect(actions.map(({ kind }) => kind)).toEqual(['status', 'event', 'createJob']);
  });

  test('the archive is recorded in the status, so its snapshot may be deleted meanwhile', () => {
    const status = statusOf(look())!;
    expect(status.archive).toEqual({ storeName: 's', key, checksum: checksumHex });
    const alone = without(look({ restore: restoreOf(fromSnapshot, status) }), 'snapshot');
    expect(kinds(alone)).toContain('createJob');
  });

  test('an archive by its key needs no snapshot', () => {
    expect(kinds(without(look({ restore: restoreOf(fromArchive) }), 'snapshot'))).toContain('createJob');
  });

  test('progress shows in percent and bytes', () => {
    const job = jobOf('r-verify', owner);
    const observed = look({
      jobs: [job],
      pods: [jobPod(job, { phase: 'Running', podIP: '10.0.0.9' })],
      progress: { phase: 'Verifying', bytes: 50, totalBytes: 100, percent: 50 },
    });
    expect(statusOf(observed)?.progress).toEqual({ percent: 20, bytes: 50, totalBytes: 100 });
  });

  test.each(['ARCHIVE_TRUNCATED', 'ARCHIVE_TRAILING_BYTES', 'ARCHIVE_HASH_MISMATCH', 'STORE_KEY_MISSING'])(
    '%s is final: rejected, nothing created',
    (code) => {
      const observed = failure(code);
      ended(observed, 'Rejected');
      expect(findCondition(statusOf(observed)?.conditions, 'Verified')).toMatchObject({ status: 'False' });
      expect(complete(observed)?.message).toContain(`it is cut short (${code}). Nothing was created`);
    },
  );

  test.each(['STORE_UNREACHABLE', 'ARCHIVE_READ_FAILED', 'JOB_STOPPED', 'JOB_FAILED'])(
    '%s is no verdict on the archive: only this try fails',
    (code) => {
      ended(failure(code), 'Failed');
    },
  );

  test('an archive of another program cannot be proven and is rejected', () => {
    const { revision: _, keys: __, hash: ___, ...foreign } = archiveResult;
    ended(verifying(completeJob, JSON.stringify(foreign)), 'Rejected');
  });

  test('a file of another program is restored, and the condition says whether it has a checksum of its own', () => {
    const found = {
      ...archiveResult,
      engine: 'Etcd',
      engineVersion: '',
      clusterId: '',
      cluster: '',
      index: 0,
      term: 0,
    };
    for (const [sealed, words] of [
      [true, 'its own checksum is right'],
      [false, 'without the checksum'],
    ] as const) {
      const observed = verifying(completeJob, JSON.stringify({ ...found, sealed }));
      expect(findCondition(statusOf(observed)?.conditions, 'Verified')).toMatchObject({
        status: 'True',
        message: expect.stringContaining(words),
      });
      const told = plan(observed).flatMap((action) => (action.kind === 'event' ? [action.event] : []));
      expect(told).toMatchObject([{ reason: 'RestoreVerified', note: expect.stringContaining(words) }]);
    }
  });

  test('for a missing key the message names the store’s prefix', () => {
    const store = storeOf('s', true, { s3: { bucket: 'snaps', prefix: 'prod' } });
    expect(complete({ ...failure('STORE_KEY_MISSING'), store })?.message).toContain('only what is below prod/');
    expect(complete(failure('STORE_KEY_MISSING'))?.message).not.toContain('only what is below');
  });

  test('another archive than the snapshot wrote is rejected', () => {
    const other = { ...archiveResult, checksum: `sha-256=${Buffer.alloc(32).toString('base64')}` };
    ended(verifying(completeJob, JSON.stringify(other)), 'Rejected');
  });

  test('the Job compares the archive with the checksum in the spec', () => {
    const archive = { storeName: 's', key, checksum: checksumHex };
    const observed = without(look({ restore: restoreOf({ archive }) }), 'snapshot');
    const job = plan(observed).find((action) => action.kind === 'createJob')?.job;
    expect(findRequest(job)).toMatchObject({ checksum: checksumHex });
  });

  test('a complete archive that the ordered cluster could not use is rejected, and recorded', () => {
    const observed = verifying(completeJob, JSON.stringify({ ...archiveResult, stateBytes: 3 * 1024 ** 3 }));
    ended(observed, 'Rejected');
    expect(findCondition(statusOf(observed)?.conditions, 'Verified')).toMatchObject({ status: 'True' });
    expect(statusOf(observed)?.archive).toMatchObject({ revision: 7, hash: '0badcafe' });
    expect(complete(observed)?.message).toContain('Nothing was created; create another RaftRestore');
  });

  test('data of a nearly full cluster are restored, with an event that names the field to raise before writes are refused', () => {
    const restore = restoreOf(fromSnapshot, undefined, { storage: { size: '10Gi' } } as never);
    const observed = verifying(completeJob, JSON.stringify({ ...archiveResult, stateBytes: 1.9 * 1024 ** 3 }));
    expect(events({ ...observed, restore })).toEqual(['RestoreVerified', 'RestoreMayNeedYou']);
    expect(JSON.stringify(plan({ ...observed, restore }))).toContain(
      'set spec.engine.quotaBytes of RaftCluster \\"c2\\"',
    );
  });

  test('a key with the bucket’s prefix is replaced by the store’s own, which members get', () => {
    const observed = verifying(completeJob, JSON.stringify({ ...archiveResult, key: 'c/n.snap' }));
    expect(statusOf(observed)?.archive?.key).toBe('c/n.snap');
  });

  test('a good one is recorded with its contents', () => {
    const observed = verifying(completeJob, JSON.stringify(archiveResult));
    expect(kinds(observed)).toEqual(['status', 'event', 'expireJob']);
    expect(events(observed)).toEqual(['RestoreVerified']);
    expect(statusOf(observed)).toMatchObject({
      archive: { storeName: 's', key, checksum: checksumHex, revision: 7, keys: 5, hash: '0badcafe' },
    });
    expect(findCondition(statusOf(observed)?.conditions, 'Verified')).toMatchObject({ status: 'True' });
  });
});

describe('after verification', () => {
  const verified: RaftRestoreStatus = {
    archive: { storeName: 's', key, checksum: checksumHex, revision: 7, keys: 5, hash: '0badcafe', engine: 'Embedded' },
    conditions: [condition('Verified', 'True', 'ArchiveWhole'), condition('Complete', 'False', 'Restoring')],
    progress: { percent: 40, bytes: 999 },
  };
  const restore = restoreOf(fromSnapshot, verified);
  const target = (status?: RaftClusterStatus, uid = restore.metadata.uid, more: object = {}) =>
    clusterOf('c2', {}, status, { annotations: { 'raftsman.dev/restore-uid': uid }, ...more });
  const created = { restore: restoreOf(fromSnapshot, { ...verified, clusterName: 'c2' }) };

  test('golden: the cluster is created, bound to exactly the verified archive', () => {
    const actions = plan(look({ restore }));
    expect(actions.map(({ kind }) => kind)).toEqual(['createCluster']);
    expectGolden(
      'restored-cluster.yaml',
      actions.flatMap((action) => (action.kind === 'createCluster' ? [action.cluster] : [])),
    );
  });

  test('a cluster that another user created meanwhile is not changed', () => {
    ended(look({ restore, target: clusterOf('c2') }), 'Rejected');
    expect(complete(look({ restore, disks: [diskOf('c2', 0, 't', true)] }))).toMatchObject({
      reason: 'TargetDisksLeft',
    });
  });

  test('the restore waits for its members, with their condition', () => {
    const status = {
      readyReplicas: 1,
      conditions: [condition('Ready', 'False', 'MembersStarting', '1 of 3 members serve')],
    };
    const young = target(status, restore.metadata.uid, { creationTimestamp: '2026-11-22T02:13:00Z' });
    const observed = look({ ...created, target: young });
    expect(complete(observed)).toMatchObject({
      reason: 'Restoring',
      message: 'RaftCluster "c2": 1 of 3 members serve',
    });
    expect(statusOf(observed)?.progress?.percent).toBe(58);
  });

  test('a cluster that is deleted meanwhile ends the restore', () => {
    ended(look(created), 'Failed');
    ended(
      look({ ...created, target: target(formedStatus, restore.metadata.uid, { deletionTimestamp: 'x' }) }),
      'Failed',
    );
  });

  const fingerprints = (...hashes: (string | MemberFingerprint)[]) =>
    new Map(
      hashes.map((proof, ordinal) => [
        `c2-${ordinal}`,
        typeof proof === 'string' ? { fingerprint: { revision: 7, keys: 5, hash: proof } } : proof,
      ]),
    );
  const equal = fingerprints('0badcafe', '0badcafe', '0badcafe');
  const serving = { ...created, target: target(formedStatus) };

  test('it succeeds only when the data of every member are those of the archive', () => {
    const two = look({ ...serving, fingerprints: fingerprints('0badcafe', '0badcafe') });
    expect(complete(two)).toMatchObject({ status: 'False', reason: 'Comparing' });
    expect(complete(two)?.message).toContain('waiting for c2-2');
    const all = look({ ...serving, fingerprints: equal, write: { taken: true } });
    expect(complete(all)).toMatchObject({ status: 'True', reason: 'Succeeded' });
    expect(statusOf(all)).toMatchObject({
      restored: { revision: 7, keys: 5, hash: '0badcafe' },
      progress: { percent: 100 },
    });
    expect(events(all)).toEqual(['RestoreCompleted']);
  });

  test.each([
    ['default/c2/a.snap', { ca: true, users: 0 }],
    ['default/other/a.snap', undefined],
  ])('the result of a rebuild from changes after %s tells what is new: %j', (baseKey, renewed) => {
    const { key: _, ...facts } = created.restore.status!.archive!;
    const archive = { ...facts, storeName: 's', changes: { baseKey, key: 'default/c2/changes/', count: 2 } };
    const source = { moment: { clusterName: 'c2', storeName: 's', last: true } };
    const restore = restoreOf(source, { ...created.restore.status, archive } as never);
    const ended = look({ ...serving, restore, fingerprints: equal, write: { taken: true }, hasNewCa: true });
    expect([complete(ended)?.reason, statusOf(ended)?.renewed]).toEqual(['Succeeded', renewed]);
  });

  test('and only when the cluster accepts writes; until then it gives the reason and what to do', () => {
    const tried = look({ ...serving, fingerprints: equal });
    expect(complete(tried)).toMatchObject({ status: 'False', reason: 'ProvingWrite' });
    expect(statusOf(tried)?.completionTime).toBeUndefined();
    const error = 'etcdserver: mvcc: database space exceeded';
    const alarms = [{ type: 'NoSpace', member: 'c2-0', message: 'c2-0: raise spec.engine.quotaBytes' }] as const;
    const full = target({ ...formedStatus, alarms: [...alarms] });
    const refused = look({ ...serving, target: full, fingerprints: equal, write: { taken: false, error } });
    expect(complete(refused)).toMatchObject({ status: 'False', reason: 'WritesRefused' });
    expect(complete(refused)?.message).toContain(`${error}. NoSpace: c2-0: raise spec.engine.quotaBytes`);
    expect(statusOf(refused)?.completionTime).toBeUndefined();
  });

  test('data are compared only once, since clients may compact them afterwards', () => {
    const restored = statusOf(look({ ...serving, fingerprints: equal }))!;
    expect(restored.restored).toEqual({ revision: 7, keys: 5, hash: '0badcafe' });
    const later = look({ ...serving, restore: restoreOf(fromSnapshot, restored), write: { taken: true } });
    expect(complete(later)).toMatchObject({ status: 'True', reason: 'Succeeded' });
  });

  test('answers of members that have been replaced do not count', () => {
    // The cluster was scaled to 0 a moment ago, and its status still describes the three members.
    const asleep = clusterOf('c2', { replicas: 0 }, formedStatus, {
      annotations: { 'raftsman.dev/restore-uid': restore.metadata.uid },
      generation: 2,
    });
    expect(complete(look({ ...created, target: asleep, write: { taken: true } }))).toMatchObject({
      reason: 'Restoring',
    });
  });

  test('members that refuse the operator are no failure: the message has the command that adds it', () => {
    const shut = { code: 'ENGINE_FORBIDDEN', error: 'etcdserver: user name not found' };
    const observed = look({ ...serving, fingerprints: fingerprints('0badcafe', shut, shut) });
    expect(complete(observed)).toMatchObject({ status: 'False', reason: 'AuthenticationRequired' });
    expect(complete(observed)?.message).toContain('etcdctl user add raftsman-operator --no-password');
    expect(statusOf(observed)?.completionTime).toBeUndefined();
    // The cluster's own message is more exact.
    const users = condition('UsersReady', 'False', 'AuthenticationRequired', 'as root run this line');
    const unformed = target({ conditions: [condition('Ready', 'False', 'MembersUnseen'), users] });
    expect(complete(look({ ...created, target: unformed }))).toMatchObject({
      reason: 'AuthenticationRequired',
      message: expect.stringContaining('as root run this line'),
    });
  });

  test('message and percentage move while members are compared, and stay below 100', () => {
    const statuses = [0, 0.5, 1].map(
      (hashedShare) =>
        plan(look({ ...serving, hashedShare, fingerprints: fingerprints() })).find((one) => one.kind === 'status')!
          .status,
    );
    const [none, half, all] = statuses.map(({ progress }) => progress!.percent!);
    expect([none! < half!, half! < all!, all]).toEqual([true, true, 99]);
    expect(complete(look({ ...serving, hashedShare: 0.5, fingerprints: fingerprints() }))?.message).toContain(
      '(50 % done)',
    );
  });

  test('one member with other data fails the restore', () => {
    const observed = look({ ...serving, fingerprints: fingerprints('0badcafe', 'deadbeef', '0badcafe') });
    expect(complete(observed)).toMatchObject({ status: 'False', reason: 'Failed' });
    expect(complete(observed)?.message).toContain('c2-1 has 5 keys with hash deadbeef');
    expect(complete(observed)?.message).toContain('Do not use this cluster');
  });

  test('a member that cannot answer now is asked again; one without the revision fails the restore', () => {
    const away = { code: 'ENGINE_UNAVAILABLE', error: 'no connection' };
    expect(complete(look({ ...serving, fingerprints: fingerprints('0badcafe', away) }))).toMatchObject({
      reason: 'Comparing',
    });
    const lacks = { code: 'ENGINE_REVISION_UNAVAILABLE', error: 'required revision is a future revision' };
    expect(complete(look({ ...serving, fingerprints: fingerprints('0badcafe', lacks) }))).toMatchObject({
      reason: 'Failed',
    });
  });

  test('a revision that a client has compacted is not reported as a difference', () => {
    const gone = { code: 'ENGINE_REVISION_UNAVAILABLE', error: 'required revision has been compacted' };
    const ended = complete(look({ ...serving, fingerprints: fingerprints('0badcafe', gone) }));
    expect(ended).toMatchObject({ reason: 'Failed', message: expect.stringContaining('No difference was seen') });
    expect(ended?.message).not.toContain('Do not use this cluster');
  });

  test('a refusal by Kubernetes is reported while it is tried again', () => {
    const refused = look({ restore, refused: 'exceeded quota: objects' });
    expect(kinds(refused)).toEqual(['status', 'event', 'createCluster']);
    expect(complete(refused)).toMatchObject({ reason: 'ClusterRefused' });
    expect(complete(refused)?.message).toContain('exceeded quota: objects');
  });

  test('an obstacle of the cluster is reported beside that of its members, and after a while what to do', () => {
    const status = {
      conditions: [
        condition('Ready', 'False', 'MembersStarting', '0 of 3 members serve'),
        condition('Progressing', 'False', 'Paused', 'spec.paused is true'),
      ],
    };
    const young = target(status, restore.metadata.uid, { creationTimestamp: '2026-11-22T02:13:00Z' });
    expect(complete(look({ ...created, target: young }))?.message).toBe(
      'RaftCluster "c2": 0 of 3 members serve; spec.paused is true',
    );
    expect(planRestore(look({ ...created, target: young }), now).requeueAfterMs).toBe(240_000);
    expect(complete(look({ ...created, target: target(status) }))?.message).toContain('correct what it names');
  });

  test('the time that a cluster has waited for its data does not count against its members', () => {
    const conditions = [
      { ...condition('Verified', 'True', 'ArchiveWhole'), lastTransitionTime: '2026-11-22T02:13:00Z' },
    ];
    const late = restoreOf(fromSnapshot, { ...verified, conditions });
    expect(complete(look({ restore: late, target: target() }))?.message).toBe(
      'RaftCluster "c2": its members are being created',
    );
  });

  test('an alarm from the old cluster’s data is reported while the operator disarms it', () => {
    const inherited = [{ type: 'Corrupt', memberId: 'beef', error: 'no leader' } as const];
    const status = { conditions: [condition('Ready', 'False', 'MembersStarting', '0 of 3 members serve')] };
    expect(complete(look({ ...created, target: target(status), inherited }))?.message).toContain(
      'the alarm Corrupt of member beef (memberID:48879 in etcdctl alarm list) came with the data, and the operator disarms it, which has failed so far: no leader',
    );
  });
});

describe('a restore that has run does not run again', () => {
  const over: RaftRestoreStatus = {
    observedGeneration: 1,
    completionTime: '2026-11-22T01:00:00Z',
    conditions: [condition('Complete', 'True', 'Succeeded')],
  };
  const bearing = (outcome: string, labels = {}) => {
    const restore = restoreOf(fromSnapshot);
    return { ...restore, metadata: { ...restore.metadata, labels, annotations: { [OUTCOME]: outcome } } };
  };

  test('one that has ended keeps its result, also in its metadata', () => {
    const ended = restoreOf(fromSnapshot, over);
    expect(plan(look({ restore: ended, target: clusterOf('c2') }))).toEqual([{ kind: 'status', status: over }]);
    const kept = { ...bearing(outcomeOf(ended, over)), status: over };
    expect(plan(look({ restore: kept, target: clusterOf('c2') }))).toEqual([]);
  });

  test('one that lost its status gets it back, and nothing is created', () => {
    const restore = bearing(outcomeOf(restoreOf(fromSnapshot), over));
    expect(kinds(look({ restore }))).toEqual(['status', 'event']);
    expect(statusOf(look({ restore }))).toMatchObject(over);
  });

  test('one from a backup without a proof of its outcome is rejected, with the clusters that exist', () => {
    const restore = restoreOf(fromSnapshot);
    const back = { ...restore, metadata: { ...restore.metadata, labels: { 'velero.io/restore-name': 'night' } } };
    ended(look({ restore: back }), 'Rejected');
    expect(complete(look({ restore: back }))?.message).toContain('there is no RaftCluster "c2"');
    const annotations = { 'raftsman.dev/restore': 'r', 'raftsman.dev/restore-uid': 'the one before' };
    const target = clusterOf('c2', {}, formedStatus, { annotations });
    expect(complete(look({ restore: back, target }))?.message).toContain(
      'RaftCluster "c2" exists and was created by an earlier RaftRestore of this name',
    );
    // A restore that has begun since then goes on.
    expect(kinds(look({ restore: { ...back, status: { conditions: [] } } }))).toContain('createJob');
  });

  test('a cluster of an earlier restore of the same name is reported as such', () => {
    const annotations = { 'raftsman.dev/restore': 'r', 'raftsman.dev/restore-uid': 'the one before' };
    const observed = look({ target: clusterOf('c2', {}, formedStatus, { annotations }) });
    ended(observed, 'Rejected');
    expect(complete(observed)?.message).toContain('created by an earlier RaftRestore of this name');
    expect(complete(look({ target: clusterOf('c2') }))?.message).not.toContain('earlier RaftRestore');
  });
});

test('a restore with a dropped field chooses no archive until its manifest is applied again', () => {
  const restore = restoreOf(fromSnapshot);
  const unknownFields = 'spec.source.moment.namespace was dropped';
  const observed = look({ restore: { ...restore, metadata: { ...restore.metadata, unknownFields } } });
  expect([kinds(look()).includes('createJob'), kinds(observed)]).toEqual([true, ['status', 'event']]);
  expect(complete(observed)).toMatchObject({ reason: 'SpecNotKnown', message: unknownFields });
  expect(statusOf(observed)?.completionTime).toBeUndefined();
});
