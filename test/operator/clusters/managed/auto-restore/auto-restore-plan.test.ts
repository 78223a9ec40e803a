import { expect, test } from '@jest/globals';
import { findCondition } from '../../../../../src/api/conditions.ts';
import { timestamp } from '../../../../../src/api/timestamp.ts';
import type { BackupsObserved } from '../../../../../src/operator/clusters/managed/auto-restore/observe-backups.ts';
import { automaticName } from '../../../../../src/operator/resources/backups/first-data.ts';
import {
  clusterOf,
  completeJob,
  condition,
  diskOf,
  endedPod,
  failedJob,
  jobOf,
  meta,
  now,
  ownerOf,
  policyOf,
  restoreOf,
  runningVerb,
  snapshotOf,
  storeOf,
} from '../../../resources/objects.ts';
import { actionsOf, look } from '../scene.ts';

type Scene = NonNullable<Parameters<typeof look>[0]> & {
  readonly seen?: Partial<BackupsObserved & Pick<BackupsObserved['stores'][number], 'store'>>;
};

const ago = (seconds: number) => now.getTime() - seconds * 1000;
const createdAgo = (seconds: number) => ({ creationTimestamp: timestamp(new Date(ago(seconds))) });

function plan({ seen, spec, ...rest }: Scene) {
  const { store, ...more } = { store: storeOf(), ...seen };
  const stores = [{ name: 's', field: 'spec.autoRestore.storeName', namedAt: ago(10), store }];
  const backups = { stores, jobs: [], jobPods: [], restores: [], deletedIds: [], isFollowed: false, ...more };
  return actionsOf(
    look({ spec: { autoRestore: { storeName: 's' }, ...spec }, more: createdAgo(10), backups, ...rest }),
  );
}

/** The Job, with this result. */
function answered(result: object, seconds = 5) {
  const { name, annotations } = plan({}).find((one) => one.kind === 'createJob')!.job.metadata;
  const isFailure = 'error' in result;
  const made = jobOf(name, ownerOf('RaftCluster', 'c'), isFailure ? failedJob() : completeJob, runningVerb('survey'));
  const job = { ...made, metadata: { ...made.metadata, annotations, ...createdAgo(seconds) } };
  return {
    jobs: [job],
    jobPods: [endedPod(job, JSON.stringify(isFailure ? result : { key: '', backups: result }), isFailure ? 3 : 0)],
  };
}

const none = { kind: 'None' };
const denied = { error: { code: 'STORE_ACCESS_DENIED', message: 'may not list', permanent: true } };
const spanOf = (id: string, seconds = 1000) => ({ id, from: ago(seconds), until: ago(seconds), revision: 7 });
const written = (seconds: number) => ({
  kind: 'One',
  clusterId: 'old',
  writtenAt: ago(seconds),
  datedAt: ago(seconds),
  spans: [spanOf('old', seconds)],
});
const quiet = answered(written(1000));
const confirm = { autoRestore: { storeName: 's', mode: 'Confirm' } };
const complete = { conditions: [condition('Complete', 'True', 'Succeeded')], completionTime: timestamp(now) };

function restoreNamed(name: string, status: object, uid = 'uid-of-c') {
  const orderedFor = { uid, lineage: 1, firstStart: true };
  return { ...restoreOf({ snapshotName: 'n' }, { orderedFor, ...status }), metadata: meta(name) };
}
const own = automaticName(clusterOf());
const verified = {
  conditions: [condition('Verified', 'True', 'ArchiveWhole')],
  archive: { storeName: 's', key: 'a.snap', revision: 7 },
};
const failed = { conditions: [condition('Complete', 'False', 'Failed')], completionTime: timestamp(now) };

test.each<[string, Scene, string, string[]]>([
  ['no store', { seen: { store: undefined } }, 'StoreNotFound', []],
  ['a store that does not answer', { seen: { store: storeOf('s', false) } }, 'StoreNotReady', []],
  ['a store that was not asked yet', {}, 'LookingForBackup', ['createJob']],
  ['a paused cluster', { spec: { paused: true } }, 'LookingForBackup', []],
  ['a list that is denied', { seen: answered(denied) }, 'StoreNotListed', []],
  ['the same, a minute later', { seen: answered(denied, 61) }, 'StoreNotListed', ['deleteJob']],
  ['no backup', { seen: answered(none) }, 'StartingMembers', ['apply']],
  [
    'no backup, and a dropped whenEmpty',
    { seen: answered(none), more: { unknownFields: 'spec.autoRestore.whenEmpty was dropped' } },
    'SpecNotKnown',
    [],
  ],
  [
    'a dropped autoRestore',
    { spec: { autoRestore: undefined }, backups: undefined, more: { unknownFields: 'spec.autoRestore was dropped' } },
    'SpecNotKnown',
    [],
  ],
  [
    'no backup, and another dropped field',
    { seen: answered(none), more: { ...createdAgo(10), unknownFields: 'spec.allowedClients was dropped' } },
    'StartingMembers',
    ['apply'],
  ],
  ['no backup, with Confirm', { seen: answered(none), spec: confirm }, 'StartingMembers', ['apply']],
  ['no backup an hour ago', { seen: answered(none, 3600) }, 'LookingForBackup', ['deleteJob']],
  [
    'no backup in the bucket that the store named before',
    { seen: { ...answered(none), store: storeOf('s', true, { s3: { bucket: 'right' } }) } },
    'LookingForBackup',
    ['deleteJob'],
  ],
  [
    'a list that lacks a known archive',
    { seen: answered(none), snapshots: [snapshotOf('n', {}, { ...complete, key: 'a.snap' } as never)] },
    'StoreNotListed',
    [],
  ],
  ['a backup', { seen: quiet }, 'AutoRestoring', ['createRestore']],
  ['a backup, with Confirm', { seen: quiet, spec: confirm }, 'BackupFound', []],
  [
    'two histories',
    { seen: answered({ kind: 'Unclear', why: 'two', histories: ['a', 'b'], spans: [spanOf('a'), spanOf('b')] }) },
    'BackupUnclear',
    [],
  ],
  ['a cluster that may only be idle', { seen: answered(written(290)) }, 'StoreNotQuiet', []],
  [
    'a cluster that archives once an hour',
    { seen: quiet, policies: [policyOf({ changes: { everySeconds: 3600 } })] },
    'StoreNotQuiet',
    [],
  ],
  ['silence that no list has confirmed', { seen: answered(written(400), 390) }, 'StoreNotQuiet', ['deleteJob']],
  ['a bucket that is being copied', { seen: answered({ ...written(9000), writtenAt: ago(6) }) }, 'StoreNotQuiet', []],
  ['a cluster that has written beside this one', { seen: quiet, more: createdAgo(2000) }, 'StoreInUse', []],
  [
    'a cluster that was deleted here',
    { seen: { ...answered(written(12)), deletedIds: ['old'] } },
    'AutoRestoring',
    ['createRestore'],
  ],
  ['a pod with its last changes', { seen: { ...quiet, deletedIds: ['old'], isFollowed: true } }, 'StoreNotQuiet', []],
  ['disks of a restore that was given up', { seen: quiet, disks: [diskOf('c', 0, 'earlier')] }, 'DisksInUse', []],
  ['a restore that has failed', { seen: { restores: [restoreNamed(own, failed)] } }, 'RestoreEnded', []],
  [
    "a person's restore that was deleted, beside the automatic one that it has overruled",
    { status: { autoRestore: { restoreName: 'mine' } }, seen: { restores: [restoreNamed(own, verified)] } },
    'RestoreEnded',
    [],
  ],
  ['a restore that was deleted', { status: { autoRestore: { restoreName: own } } }, 'RestoreEnded', []],
  [
    'the restore of an earlier cluster, back from a backup',
    { seen: { ...quiet, restores: [restoreNamed('c-auto-123456', { ...verified, ...complete }, 'earlier')] } },
    'AutoRestoring',
    ['createRestore'],
  ],
  [
    'a restore that waits for an acknowledgement',
    { seen: { ...quiet, restores: [restoreNamed('left', { acknowledge: 'start-1' })] } },
    'AutoRestoring',
    ['createRestore'],
  ],
])('%s', (_, scene, reason, kinds) => {
  const actions = plan(scene);
  const { status } = actions.find((one) => one.kind === 'status')!;
  expect(findCondition(status.conditions, 'Progressing')?.reason).toBe(reason);
  expect([...new Set(actions.map(({ kind }) => kind))].filter((kind) => kind !== 'status' && kind !== 'event')).toEqual(
    kinds,
  );
  expect(status.autoRestore?.from).toBeUndefined();
});

test('the choice is recorded before members start, and then holds without the restore and the field', () => {
  const choosing = plan({ seen: { restores: [restoreNamed(own, verified)] } });
  expect(choosing.filter(({ kind }) => kind === 'apply')).toEqual([]);
  const { status } = choosing.find((one) => one.kind === 'status')!;
  const starting = actionsOf(look({ status, store: storeOf() }));
  expect(JSON.stringify(starting.find((one) => one.kind === 'apply' && one.part === 'statefulSet'))).toContain(
    '--key=a.snap',
  );
});

test("a person's restore goes ahead of the automatic one, even if that is verified first", () => {
  const actions = plan({ seen: { restores: [restoreNamed(own, verified), restoreNamed('a-mine', {})] } });
  expect(actions.find((one) => one.kind === 'status')!.status.autoRestore).toEqual({ restoreName: 'a-mine' });
});

test('no restore is offered from a store without a snapshot that can be read', () => {
  const actions = plan({
    seen: answered({
      kind: 'Unclear',
      why: 'no snapshot',
      histories: [],
      spans: [{ ...spanOf('a'), lacksSnapshot: true }],
    }),
  });
  const { status } = actions.find((one) => one.kind === 'status')!;
  expect(JSON.stringify(status)).not.toContain('last moment');
  expect(status.health?.state).toBe('NeedsYou');
});

test('only a question to a person lets a later RaftRestore count as the answer', () => {
  const askedTime = (spec: object) =>
    plan({ seen: quiet, spec }).find((one) => one.kind === 'status')!.status.autoRestore?.askedTime;
  expect([askedTime({}), askedTime(confirm)]).toEqual([undefined, timestamp(now)]);
});

test.each<[string, Scene['seen'], string[]]>([
  ['is being asked', {}, []],
  ['comes later in the file', { store: undefined }, ['StoreNotFound']],
  ['is not ready', { store: storeOf('s', false) }, ['StoreNotReady']],
])('a store that %s gets a Warning only once the cluster needs a person', (_, seen, later) => {
  const step = (status?: Scene['status']) => {
    const actions = plan({ seen, status });
    const events = actions.flatMap((one) => (one.kind === 'event' ? one.event : []));
    const warnings = events.filter(({ type }) => type === 'Warning').map(({ reason }) => reason);
    return { status: actions.find((one) => one.kind === 'status')?.status ?? status, warnings };
  };
  const first = step();
  const lastTransitionTime = timestamp(new Date(ago(60)));
  const second = step({
    ...first.status,
    conditions: first.status!.conditions!.map((one) => ({ ...one, lastTransitionTime })),
  });
  expect([first.warnings, second.warnings, step(second.status).warnings]).toEqual([[], later, []]);
});
