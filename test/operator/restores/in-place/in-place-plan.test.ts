import { describe, expect, test } from '@jest/globals';
import type { RaftCluster, RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftRestore, RaftRestoreStatus } from '../../../../src/api/restore.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { CONFIRMED, LINEAGE, RESTORES } from '../../../../src/operator/resources/labels.ts';
import { goalOf } from '../../../../src/operator/restores/in-place/goal.ts';
import type { AnyRestoreObserved } from '../../../../src/operator/restores/restore-plan.ts';
import { planRestore } from '../../../../src/operator/restores/restore-plan.ts';
import { observeSafety, safetyName } from '../../../../src/operator/restores/source/safety-snapshot.ts';
import { hashOf } from '../../../../src/operator/runtime/manifests.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  archiveResult,
  clusterOf,
  completeJob,
  condition,
  diskOf,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  memberPod,
  meta,
  now,
  ownerOf,
  recoveryOf,
  restoreOf,
  runningVerb,
  settings,
  snapshotOf,
  storeOf,
  view,
} from '../../resources/objects.ts';

const serving: RaftClusterStatus = {
  ...formedStatus,
  sizeBytes: 1_000_000,
  conditions: [condition('Available', 'True', 'QuorumServes')],
};
type Source = RaftRestore['spec']['source'];

function restoreInto(source: Source, status?: RaftRestoreStatus, cluster: object = {}): Live<RaftRestore> {
  const { spec, ...rest } = restoreOf(source, { orderedFor: { uid: 'uid-of-c', lineage: 1 }, ...status });
  return { ...rest, spec: { ...spec, target: { cluster: { name: 'c', ...cluster } } } } as Live<RaftRestore>;
}

const moment: Source = { moment: { clusterName: 'c', before: { deletionOf: '/a' } } };

function look(more: Partial<AnyRestoreObserved> = {}): AnyRestoreObserved {
  return {
    restore: restoreInto(moment),
    target: clusterOf('c', {}, serving) as Live<RaftCluster>,
    jobs: [],
    pods: [],
    disks: [],
    inherited: [],
    fingerprints: new Map(),
    settings,
    ...more,
  };
}

const actionsOf = (observed: AnyRestoreObserved) => planRestore(observed, now).actions;
const completeIn = (observed: AnyRestoreObserved) => {
  const status = actionsOf(observed).find((action) => action.kind === 'status')?.status;
  return findCondition(status?.conditions, 'Complete');
};
const target = (spec: object, status: RaftClusterStatus = serving) =>
  ({ target: clusterOf('c', spec, status) as Live<RaftCluster> }) as const;

const verified = { conditions: [condition('Verified', 'True', 'Found')], archive: { revision: 41 } };
const disksOf = (storage: string, more: object = {}) =>
  [0, 1, 2].map((ordinal) => ({ ...diskOf('c', ordinal, 't', true, more), status: { capacity: { storage } } }));
const reporting = (report: object) => ({
  reports: new Map([['c-1', { freeBytes: 2 ** 40, presentBytes: 1_000_000, aside: [], isOld: false, ...report }]]),
  silent: [],
  isPending: false,
});

describe('an archive of 80 MB is judged by the disks that its data will get', () => {
  const judge = (size: string, capacities: readonly (string | undefined)[], more: object = {}) => {
    const job = jobOf('r-verify', ownerOf('RaftRestore', 'r'), completeJob);
    const { actions } = planRestore(
      look({
        restore: restoreInto({ archive: { storeName: 's', key: archiveResult.key } }),
        ...target({ storage: { size } }),
        store: storeOf(),
        disks: capacities.flatMap((storage, at) =>
          storage ? [{ ...diskOf('c', at, 't', true, at === 1 ? more : {}), status: { capacity: { storage } } }] : [],
        ),
        jobs: [job],
        pods: [endedPod(job, JSON.stringify({ ...archiveResult, stateBytes: 80e6 }))],
      }),
      now,
    );
    const { conditions } = actions.find((action) => action.kind === 'status')?.status ?? {};
    const { reason, message } = findCondition(conditions, 'Complete') ?? {};
    const note = findCondition(conditions, 'Verified')?.message.split('. Note: ')[1];
    return reason === 'Rejected' ? `Rejected: ${message}` : [reason, note].filter(Boolean).join(': ');
  };

  // biome-ignore format: a table
  test.each<[string, string, (string | undefined)[], RegExp]>([
    ['enlarged volumes take it', '64Mi', ['2Gi', '2Gi', '2Gi'], /^Restoring$/],
    ['the smallest volume decides', '64Mi', ['2Gi', '70Mi', '2Gi'], /^Rejected: the volume of c-1 has 70Mi.*Set spec\.storage\.size to 1Gi/],
    ['the claim of a removed member does not count', '64Mi', ['2Gi', '2Gi', '2Gi', '64Mi'], /^Restoring$/],
    ['a lost disk has the size in the spec', '64Mi', ['2Gi', undefined, '2Gi'], /^Rejected: spec\.storage\.size is 64Mi/],
    ['so have all, if all are lost', '64Mi', [], /^Rejected: spec\.storage\.size is 64Mi/],
    ['a tight volume is named', '64Mi', ['2Gi', '2Gi', '200Mi'], /^Restoring: .*while the volume of c-2 has 200Mi/],
    ['a volume that has yet to grow is no reason to refuse', '2Gi', ['2Gi', '64Mi', '2Gi'], /^Restoring: .*while the volume of c-1 has 64Mi/],
  ])('%s', (_, size, capacities, said) => {
    expect(judge(size, capacities)).toMatch(said);
  });

  test('a claim that is being deleted counts as lost', () => {
    const deleted = { deletionTimestamp: '2026-11-22T02:00:00Z' };
    expect(judge('64Mi', ['2Gi', '2Gi', '2Gi'], deleted)).toMatch(/^Rejected: spec\.storage\.size is 64Mi/);
  });
});

describe('a restore that has waited', () => {
  const at = (minutes: number) => new Date(now.getTime() + minutes * 60_000);
  const source = { archive: { storeName: 's', key: archiveResult.key } };
  const broken = { store: storeOf('s', false) };
  const written = target({}, { ...serving, revision: 8 });
  const ordered = (revision?: number) => restoreInto(source, { orderedFor: { uid: 'uid-of-c', lineage: 1, revision } });

  /** Plans until the status rests, or a Job is created. */
  function settle(first: Live<RaftRestore>, minutes: number, more: Partial<AnyRestoreObserved> = {}) {
    let restore = first;
    for (let round = 0; round < 3; round++) {
      const { actions } = planRestore(look({ restore, store: storeOf(), ...written, ...more }), at(minutes));
      restore = { ...restore, status: actions.find((action) => action.kind === 'status')?.status ?? restore.status };
      if (actions.some(({ kind }) => kind === 'createJob')) break;
    }
    return restore;
  }
  const reasonOf = ({ status }: RaftRestore) => findCondition(status?.conditions, 'Complete')?.reason;
  const answer = (restore: Live<RaftRestore>) => ({
    ...restore,
    spec: { ...restore.spec, acknowledge: restore.status?.acknowledge },
  });

  test.each([
    [9, 7, 'Verifying'],
    [10, 7, 'NeedsAcknowledgement'],
    [10, 8, 'Verifying'],
    [10, undefined, 'NeedsAcknowledgement'],
  ])('for %i minutes since revision %s, with the cluster at 8: %s', (minutes, revision, reason) => {
    const waiting = settle(settle(ordered(revision), 0, broken), minutes, broken);
    expect(reasonOf(waiting)).toBe('StoreNotReady');
    expect(reasonOf(settle(waiting, minutes))).toBe(reason);
  });

  test('asks with a new value after each long wait, and the time for the answer is none', () => {
    const first = settle(settle(ordered(7), 0, broken), 10);
    const going = settle(answer(settle(first, 60)), 60);
    expect(reasonOf(going)).toBe('Verifying');
    const second = settle(settle(going, 61, broken), 71);
    expect(reasonOf(second)).toBe('NeedsAcknowledgement');
    expect(second.status?.acknowledge).not.toBe(first.status?.acknowledge);
  });

  test.each([
    ['works', {}, 'Verifying'],
    ['gets no pod', { 'uid-of-r-verify': 'serviceaccount "backup" not found' }, 'NeedsAcknowledgement'],
  ])('while its Job %s: then %j, %s', (_, refusedPods, reason) => {
    const jobs = [jobOf('r-verify', ownerOf('RaftRestore', 'r'))];
    const begun = settle(settle(ordered(7), 0), 0, { jobs, refusedPods });
    expect(reasonOf(settle(begun, 30, { jobs }))).toBe(reason);
  });

  test.each([
    [9, 0, 'Verifying'],
    [10, 0, 'NeedsAcknowledgement'],
    [60, 55, 'Verifying'],
  ])('for the operator, %i minutes by a clock that is %i ahead: %s', (minutes, ahead, reason) => {
    const { status: _, ...unseen } = restoreInto(source);
    const restore = { ...unseen, metadata: { ...unseen.metadata, creationTimestamp: now.toISOString() } };
    expect(reasonOf(settle(restore, minutes, { clockAheadMs: ahead * 60_000 }))).toBe(reason);
  });

  test('under an earlier release counts from its creation', () => {
    const stored = restoreInto(source, { conditions: [condition('Complete', 'False', 'StoreNotReady')] });
    const createdAt = (Date.parse(stored.metadata.creationTimestamp) - now.getTime()) / 60_000;
    expect(reasonOf(settle(stored, createdAt + 10))).toBe('NeedsAcknowledgement');
  });
});

describe('members that would ignore the rules for leases and users', () => {
  const judge = (engine: object, image: string, own: string = settings.image) =>
    completeIn(look({ ...target({ engine }, { ...serving, image }), settings: { ...settings, image: own } }));

  // biome-ignore format: a table
  test.each([
    ['a pin that has not reached the members', { image: 'r:0.10.0' }, 'r:0.12.0', /r:0\.10\.0.*Remove spec\.engine\.image/],
    ['a pin with a digest', { image: 'r:v0.9.0@sha256:ab' }, 'r:v0.9.0@sha256:ab', /Remove spec\.engine\.image/],
    ['an update that has not ended', {}, 'r:0.10.0, r:0.12.0', /r:0\.10\.0.*Let the operator update/],
  ])('%s is refused', (_, engine, image, cure) => {
    expect(judge(engine, image)).toMatchObject({ reason: 'Rejected', message: expect.stringMatching(cure) });
  });

  test.each([
    ['the last release', { image: 'r:0.11.0' }, 'r:0.11.0', undefined],
    ['a build of the last release', {}, 'r:0.11.0-2', undefined],
    ['a tag that is no version', { image: 'r:own' }, 'r:own', undefined],
    ['the operator’s own image with a low tag', {}, 'own:0.1.0', 'own:0.1.0'],
    ['an etcd with a low tag', { type: 'Etcd', image: 'own/etcd:0.1.0' }, 'own/etcd:0.1.0', undefined],
  ])('%s is not', (_, engine, image, own) => {
    expect(judge(engine, image, own)?.reason).toBe('Verifying');
  });
});

describe('before the data of a cluster are replaced', () => {
  test.each<[string, Partial<AnyRestoreObserved>, string, RegExp]>([
    [
      'there must be a cluster',
      { target: undefined as never, restore: restoreInto(moment, { orderedFor: undefined }) },
      'ClusterNotFound',
      /"c" does not exist/,
    ],
    ['it must not be paused', target({ paused: true }), 'ClusterPaused', /goes on once it is not/],
    [
      'a majority must keep its claims',
      target(
        {},
        {
          ...serving,
          members: [0, 1, 2].map((at) => ({
            name: `c-${at}`,
            ready: true,
            claimDeletedTime: at > 0 ? '2026-11-22T02:10:00Z' : undefined,
          })),
        },
      ),
      'ClaimDeleted',
      /data-c-1, data-c-2 are being deleted/,
    ],
    ['it must run', target({ replicas: 0 }), 'ClusterHibernated', /goes on once it runs/],
    ['it must have formed', target({}, { ...serving, formed: false }), 'ClusterNotReady', /goes on after that/],
    [
      'nothing else may change it',
      target({}, { ...serving, operation: { type: 'ScaleUp', since: '2026-11-22T02:10:00Z' } }),
      'WaitingForOperation',
      /ScaleUp/,
    ],
    [
      'it must have a majority',
      target({}, { ...serving, conditions: [condition('Available', 'False', 'QuorumLost', '1 of 3 serve')] }),
      'QuorumLost',
      /1 of 3 serve.*newCluster/,
    ],
    [
      'its volumes must have room for the old and the new data',
      { restore: restoreInto(moment, verified), disks: disksOf('2Mi') },
      'VolumesTooSmall',
      /are free on the volume of c-0: set spec.storage.size/,
    ],
    [
      'with users, they must have room to make the data twice',
      {
        ...target({ engine: { type: 'Etcd', etcd: { users: { enabled: true } } } }, serving),
        restore: restoreInto(moment, verified),
        disks: disksOf('200Mi'),
      },
      'VolumesTooSmall',
      /need 278/,
    ],
    [
      'so must members that have had to do that before',
      {
        ...target(
          { engine: { type: 'Etcd' } },
          {
            ...serving,
            pastRestores: [
              {
                name: 'r0',
                uid: 'r0',
                time: '2020-01-01T00:00:00Z',
                source: '',
                lineage: 3,
                from: { lineage: 1, revision: 5 },
              },
            ],
          },
        ),
        restore: restoreInto(moment, verified),
        disks: disksOf('200Mi'),
      },
      'VolumesTooSmall',
      /need 278/,
    ],
    [
      'a member that says that its volume is full is believed',
      { restore: restoreInto(moment, verified), disks: disksOf('1Ti'), volumes: reporting({ freeBytes: 1_000 }) },
      'VolumesTooSmall',
      /are free on the volume of c-1/,
    ],
    [
      'the file of an etcd must be smaller than its quota',
      {
        restore: restoreInto(moment, verified),
        ...target({ engine: { type: 'Etcd', quotaBytes: 20_000_000 } }, { ...serving, sizeBytes: 21_000_000 }),
      },
      'QuotaTooSmall',
      /Set spec.engine.quotaBytes/,
    ],
    [
      'the keys must fit the memory of the members',
      {
        restore: restoreInto(moment, { ...verified, archive: { revision: 41, keys: 200_000 } }),
        volumes: reporting({ maxHeapBytes: 44e6, heapBytesPerKey: 300 }),
      },
      'MemoryTooSmall',
      /Set spec.podTemplate.resources.limits.memory of RaftCluster "c" to 512Mi/,
    ],
    [
      'the members must be able to fetch the archive',
      {
        restore: restoreInto(
          { snapshotName: 'n' },
          { ...verified, archive: { revision: 41, storeName: 's', key: 'k' } },
        ),
      },
      'StoreNotFound',
      /could not fetch the archive/,
    ],
    [
      'Kubernetes must accept its objects',
      target(
        {},
        {
          ...serving,
          conditions: [...serving.conditions!, condition('Progressing', 'False', 'Refused', 'a webhook says no')],
        },
      ),
      'ClusterNotReady',
      /a webhook says no/,
    ],
    [
      'a member must have served with its template',
      { isTemplateUntried: true },
      'WaitingForOperation',
      /change spec back/,
    ],
  ])('%s', (_, more, reason, words) => {
    const complete = completeIn(look(more));
    expect(complete).toMatchObject({ status: 'False', reason });
    expect(complete?.message).toMatch(words);
    expect(complete?.message).toMatch(/may run by itself: delete it if you do not want that$/);
  });

  test.each<[string, Partial<AnyRestoreObserved>]>([
    ['a volume of 512Mi is enough for little data', { disks: disksOf('512Mi') }],
    [
      'data that are given up count as room',
      {
        disks: disksOf('2Mi').slice(1, 2),
        volumes: reporting({ freeBytes: 0, aside: [{ lineage: 1, bytes: 2 ** 30 }] }),
      },
    ],
    [
      'a volume counts as large as it has become since an etcd reported it',
      { disks: disksOf('1Gi'), volumes: reporting({ freeBytes: 0, isOld: true }) },
    ],
    [
      'an operation of the cluster yields after ten minutes',
      target({}, { ...serving, operation: { type: 'ScaleUp', since: '2026-11-22T02:00:00Z' } }),
    ],
  ])('%s', (_, more) => {
    expect(actionsOf(look({ restore: restoreInto(moment, verified), ...more }))).toMatchObject([
      { kind: 'lock', operation: { holder: 'RaftRestore/r' } },
    ]);
  });

  test('the status shows how much of the members’ history the Job has read', () => {
    const jobs = [jobOf('r-verify', ownerOf('RaftRestore', 'r'))];
    const progress = { phase: 'Verifying', bytes: 50, totalBytes: 100, percent: 50 } as const;
    const status = actionsOf(look({ jobs, progress })).find((action) => action.kind === 'status')?.status;
    expect(status?.progress).toEqual({ percent: 20, bytes: 50, totalBytes: 100 });
  });

  test('a Job looks for the moment in the members’ own history, and what it finds is recorded', () => {
    const [, create] = actionsOf(look()).filter(({ kind }) => kind !== 'event');
    expect(create).toMatchObject({ kind: 'createJob' });
    expect(findRequest(create)).toMatchObject({ moment: { kind: 'beforeDeletion', key: '/a' } });
    const job = jobOf('r-verify', ownerOf('RaftRestore', 'r'), completeJob, runningVerb('moment'));
    const result = {
      key: '',
      revision: 41,
      keys: 7,
      hash: 'h',
      stateBytes: 9,
      recordsHash: 5,
      oldestRevision: 3,
      newestRevision: 90,
    };
    const pods = [endedPod(job, JSON.stringify(result))];
    const status = actionsOf(look({ jobs: [job], pods })).find((action) => action.kind === 'status')?.status;
    expect(status).toMatchObject({
      archive: { revision: 41, keys: 7, hash: 'h', stateBytes: 9 },
      moment: { revision: 41 },
    });
    expect(findCondition(status?.conditions, 'Verified')?.message).toMatch(/still have revision 41, with 7 keys/);
  });

  test('a cluster that is deleted in the middle holds up nothing', () => {
    const replacement = { step: 'Replacing', since: '2026-11-22T02:14:00Z', lineage: { number: 2 } } as const;
    const deleted = clusterOf('c', {}, serving, { deletionTimestamp: '2026-11-22T02:14:00Z' }) as Live<RaftCluster>;
    const restore = restoreInto(moment, { replacement });
    for (const target of [undefined as never, deleted])
      expect(completeIn(look({ restore, target }))).toMatchObject({ reason: 'Failed' });
  });

  test('the members of one cluster cannot tell the past of another', () => {
    const restore = restoreInto({ moment: { clusterName: 'other', last: true } });
    expect(completeIn(look({ restore }))).toMatchObject({
      reason: 'Rejected',
      message: expect.stringMatching(/storeName.*other/),
    });
  });

  test('a snapshot of the present data is taken first where a store is named for it', () => {
    const restore = restoreInto(moment, verified, { safetyStoreName: 's' });
    expect(actionsOf(look({ restore }))).toContainEqual(
      expect.objectContaining({
        kind: 'createSnapshot',
        snapshot: expect.objectContaining({ spec: { clusterName: 'c', storeName: 's' } }),
      }),
    );
    const annotations = { 'raftsman.dev/restore-uid': restore.metadata.uid };
    const failed = { completionTime: 'x', conditions: [condition('Complete', 'False', 'Failed', 'disk full')] };
    const safety = snapshotOf(safetyName('r'), {}, failed, { annotations });
    expect(completeIn(look({ restore, safety }))).toMatchObject({
      reason: 'Failed',
      message: expect.stringMatching(/disk full/),
    });
  });

  test('the snapshot gets another name if the store has an archive of the first, and that only once', () => {
    const restore = restoreInto(moment, verified, { safetyStoreName: 's' });
    const annotations = { 'raftsman.dev/restore-uid': restore.metadata.uid };
    const rejected = { completionTime: 'x', conditions: [condition('Complete', 'False', 'Rejected', 'taken before')] };
    const first = snapshotOf('r-before', {}, rejected, { annotations });
    const lookWith = (...all: (typeof first)[]) =>
      look({ restore, ...observeSafety(fakeDependencies({ views: { snapshots: view(...all) } }).views, restore) });
    const name = actionsOf(lookWith(first)).find((one) => one.kind === 'createSnapshot')?.snapshot.metadata.name ?? '';
    expect(name).toMatch(/^r-before-\w{5}$/);
    const complete = { completionTime: 'x', conditions: [condition('Complete', 'True', 'Succeeded')] };
    expect(actionsOf(lookWith(first, snapshotOf(name, {}, complete, { annotations }))).map(({ kind }) => kind)).toEqual(
      actionsOf(look({ restore: restoreInto(moment, verified) })).map(({ kind }) => kind),
    );
    expect(completeIn(lookWith(first, snapshotOf(name, {}, rejected, { annotations })))?.reason).toBe('Failed');
  });

  test('a full etcd waits only if the moment does not fit either, and then says that compactions wait too', () => {
    const lookWith = (stateBytes: number) =>
      completeIn(
        look({
          restore: restoreInto(moment, { ...verified, startTime: before, archive: { revision: 41, stateBytes } }),
          ...target({ engine: { type: 'Etcd', quotaBytes: 20_000_000 } }, { ...serving, sizeBytes: 21_000_000 }),
        }),
      );
    expect(lookWith(100_000)?.reason).not.toBe('QuotaTooSmall');
    expect(lookWith(20_500_000)).toMatchObject({
      reason: 'QuotaTooSmall',
      message: expect.stringContaining('compactions of the cluster wait'),
    });
  });

  test('the snapshot gets another name if an earlier restore has left one', () => {
    const restore = restoreInto(moment, verified, { safetyStoreName: 's' });
    const [created] = actionsOf(look({ restore, isSafetyNameTaken: true })).filter(
      (one) => one.kind === 'createSnapshot',
    );
    expect(created?.snapshot.metadata.name).toMatch(/^r-before-\w{5}$/);
  });
});

const [before, after] = ['2026-11-21T23:00:00Z', '2026-11-22T01:00:00Z'];
const pastOf = (name: string, source: Source, time = before) => ({
  name,
  uid: `uid-of-${name}`,
  time,
  source: hashOf(source),
  lineage: 2,
  from: { lineage: 1, revision: 90 },
});
const notingDisk = (note: string) => diskOf('c', 0, 'token', true, { annotations: { [RESTORES]: note } });
const inSecond = { orderedFor: { uid: 'uid-of-c', lineage: 2 } };
const replaced = { ...serving, lineage: 2, keptAside: [] };

describe('a restore that has not begun', () => {
  test('first records which data it was made for', () => {
    const restore = restoreInto(moment, { orderedFor: undefined });
    expect(actionsOf(look({ restore, ...target({}, replaced) }))).toMatchObject([{ kind: 'status', status: inSecond }]);
  });

  test('was not made for the data of a restore that has not ended', () => {
    const more = {
      restore: restoreInto(moment, { orderedFor: undefined }),
      ...target({}, replaced),
      replacedLineage: 1,
    };
    expect(actionsOf(look(more))).toMatchObject([{ status: { orderedFor: { lineage: 1 } } }]);
  });

  test.each<[string, Partial<AnyRestoreObserved>, RegExp]>([
    ['its cluster was deleted', { target: undefined as never }, /was deleted while this restore waited/],
    ['its cluster was created again', { target: clusterOf('c', {}, serving, { uid: 'other' }) }, /was deleted while/],
    ['a recovery has begun', { recoveries: [recoveryOf({}, { startTime: after })] }, /RaftRecovery.y began while/],
    [
      'a recovery has run and was deleted',
      target({}, { ...replaced, keptAside: [{ lineage: 1, since: after, record: 'RaftRecovery/gone' }] }),
      /RaftRecovery.gone began while/,
    ],
    [
      'its time is in the future',
      { restore: restoreInto({ moment: { clusterName: 'c', time: '2026-11-22T03:14:00Z' } }) },
      /is in the future: it is 2026-11-22T02:14:00Z now/,
    ],
  ])('is rejected if %s', (_, more, words) =>
    expect(completeIn(look(more))).toMatchObject({ reason: 'Rejected', message: expect.stringMatching(words) }),
  );

  test.each<[string, RaftRestoreStatus, Partial<AnyRestoreObserved>, RegExp]>([
    [
      'one with its name and source has run before',
      inSecond,
      target({}, { ...replaced, pastRestores: [pastOf('r', moment)] }),
      /already, at 2026-11-21/,
    ],
    [
      'its disks note such a restore from before the cluster was created again',
      inSecond,
      { ...target({}, replaced), disks: [notingDisk(`${before}/r/${hashOf(moment)}`)] },
      /already, at 2026-11-21/,
    ],
    [
      'one with its name has given the cluster its first data',
      {},
      target(
        {},
        { ...serving, autoRestore: { restoreName: 'r', from: { restoreUid: 'u', storeName: 's', key: 'k' } } },
      ),
      /its first data/,
    ],
    ['the data were replaced meanwhile', {}, target({}, replaced), /while this restore waited/],
    [
      'another one ended after it was made',
      inSecond,
      target({}, { ...replaced, pastRestores: [pastOf('other', moment, after)] }),
      /"other" has replaced/,
    ],
    [
      'its cluster is newer',
      {},
      { target: clusterOf('c', {}, serving, { creationTimestamp: after }) },
      /was created after this restore/,
    ],
  ])('asks if %s, and goes on with the answer', (_, known, more, words) => {
    const restore = restoreInto(moment, { ...verified, ...known });
    const { status } = actionsOf(look({ restore, ...more })).find((action) => action.kind === 'status')!;
    const { reason, message } = findCondition(status.conditions, 'Complete')!;
    expect([reason, message]).toEqual(['NeedsAcknowledgement', expect.stringMatching(words)]);
    expect(message).toContain(`{"spec":{"acknowledge":"${status.acknowledge}"}}`);
    const answering = (acknowledge?: string) =>
      actionsOf(look({ restore: { ...restore, spec: { ...restore.spec, acknowledge } }, ...more }))[0]?.kind;
    expect([answering('replace-000000'), answering(status.acknowledge)]).toEqual(['status', 'lock']);
  });

  test.each([
    ['does not ask if an operator has seen it wait for a cluster that came half a minute later', '00:00:01', 'lock'],
    ['asks if no operator looked in that time, since an earlier cluster may have been there', '00:05:00', 'status'],
    ['asks if the operator looked so late that an earlier cluster may have been deleted', '00:00:10', 'status'],
  ])('%s', (_, time, kind) => {
    const waited = { ...condition('Complete', 'False', 'Restoring'), lastTransitionTime: `2026-11-22T${time}Z` };
    const restore = restoreInto(moment, { ...verified, conditions: [condition('Verified', 'True', 'Found'), waited] });
    const later = clusterOf('c', {}, serving, { creationTimestamp: '2026-11-22T00:00:30Z' });
    expect(actionsOf(look({ restore, target: later }))[0]).toMatchObject({ kind });
  });

  test('does not ask because of an earlier one with its name and another source', () => {
    const more = target({}, { ...replaced, pastRestores: [pastOf('r', { snapshotName: 'n' })] });
    expect(actionsOf(look({ restore: restoreInto(moment, { ...verified, ...inSecond }), ...more }))).toMatchObject([
      { kind: 'lock' },
    ]);
  });
});

test('a moment that the present history lacks is looked for on a volume, and restored from the data that are kept there', () => {
  const keptAside = [{ lineage: 1, since: after, members: ['c-1'] }];
  const memberPods = [0, 1].map((ordinal) => ({ ...memberPod('c', ordinal), spec: { nodeName: `node-${ordinal}` } }));
  const known = {
    restore: restoreInto(moment, inSecond),
    ...target({}, { ...replaced, keptAside }),
    disks: disksOf('1Gi'),
    memberPods,
  };
  const ended = (name: string, outcome: object) => {
    const made = jobOf(
      name,
      ownerOf('RaftRestore', 'r'),
      'error' in outcome ? failedJob() : completeJob,
      runningVerb('moment'),
    );
    const job = { ...made, metadata: { ...made.metadata, labels: { ...made.metadata.labels, [LINEAGE]: '2' } } };
    return { jobs: [job], pods: [endedPod(job, JSON.stringify(outcome))] };
  };
  const missing = { error: { code: 'ARCHIVE_MOMENT_MISSING', message: 'it is not there', permanent: true } };
  const second = JSON.stringify(actionsOf(look({ ...known, ...ended('r-verify', missing) })).at(-1));
  for (const part of ['r-verify-3', 'lineages\\":[1]', 'data-c-1', 'node-1']) expect(second).toContain(part);
  expect(completeIn(look({ ...known, ...ended('r-verify-3', missing) }))).toMatchObject({ reason: 'Rejected' });

  const result = {
    key: '',
    revision: 41,
    keys: 7,
    hash: 'h',
    recordsHash: 5,
    oldestRevision: 3,
    newestRevision: 90,
    lineage: 1,
  };
  const { status } = actionsOf(look({ ...known, ...ended('r-verify-3', result) })).find(
    (one) => one.kind === 'status',
  )!;
  expect(goalOf({ ...look(known), ...known, restore: restoreInto(moment, status) })).toMatchObject({
    origin: { aside: 1, until: 41 },
    members: ['c-1'],
  });
});

describe('a disk with kept data is deleted', () => {
  const owner = ownerOf('RaftRestore', 'r');
  const missing = JSON.stringify({ error: { code: 'ARCHIVE_MOMENT_MISSING', message: 'not there', permanent: true } });
  const found = JSON.stringify({
    key: '',
    revision: 41,
    keys: 7,
    hash: 'h',
    recordsHash: 5,
    oldestRevision: 3,
    newestRevision: 90,
  });
  const jobWith = (name: string, status: Parameters<typeof jobOf>[2], spec: object) => {
    const job = jobOf(name, owner, status, runningVerb('moment'));
    return { ...job, metadata: { ...job.metadata, labels: { [LINEAGE]: '2' } }, spec: { ...job.spec, ...spec } };
  };
  const first = jobWith('r-verify', failedJob(), {});
  const planned = (deleted: string, more: Partial<AnyRestoreObserved> = {}) =>
    actionsOf(
      look({
        restore: restoreInto(moment, inSecond),
        ...target({}, { ...replaced, keptAside: [{ lineage: 1, since: after, members: ['c-0', 'c-1'] }] }),
        disks: disksOf('1Gi').map((disk) =>
          disk.metadata.name === deleted ? { ...disk, metadata: { ...disk.metadata, deletionTimestamp: after } } : disk,
        ),
        memberPods: [0, 1].map((ordinal) => ({ ...memberPod('c', ordinal), spec: { nodeName: 'node' } })),
        jobs: [first],
        pods: [endedPod(first, missing)],
        ...more,
      }),
    );
  const specAfter = (deleted: string) =>
    planned(deleted).find((one) => one.kind === 'createJob')!.job['spec'] as object;

  test('the next Job reads another disk', () => {
    expect(JSON.stringify(specAfter('none'))).toContain('data-c-0');
    expect(JSON.stringify(specAfter('data-c-0'))).toContain('data-c-1');
  });

  const recorded = { ttlSecondsAfterFinished: 300 };
  test.each([
    ['has not started', 'goes', {}, {}, 'Pending'],
    ['runs', 'stays', {}, {}, 'Running'],
    ['has failed', 'goes', failedJob(), {}, missing],
    ['has a result that is not recorded yet', 'stays', completeJob, {}, found],
    ['has a recorded result', 'goes', completeJob, recorded, found],
  ])('its Job that %s %s, and the Job of another disk stays', (_, fate, status, spec, end) => {
    const job = jobWith('r-verify-3', status, { ...specAfter('none'), ...spec });
    const pod = endedPod(job, end);
    const pods = [end === 'Pending' || end === 'Running' ? ({ ...pod, status: { phase: end } } as const) : pod];
    const deletions = (deleted: string) =>
      planned(deleted, { jobs: [first, job], pods }).filter(({ kind }) => kind === 'deleteJob');
    expect(deletions('data-c-0')).toMatchObject(fate === 'goes' ? [{ name: 'r-verify-3' }] : []);
    expect(deletions('data-c-1')).toEqual([]);
  });
});

describe('an undo', () => {
  const entry = { lineage: 1, since: after, uid: 'uid-of-first', members: ['c-0', 'c-1'] };
  const kept = { ...replaced, keptAside: [entry], pastRestores: [pastOf('first', moment)] };
  const undo = (more: Partial<AnyRestoreObserved>) =>
    look({ restore: restoreInto({ undoOf: 'first' }, inSecond), ...target({}, kept), disks: disksOf('1Gi'), ...more });
  const undone = (status: RaftRestoreStatus, more: object = {}) => ({
    undone: { ...restoreInto(moment, status), metadata: meta('first', more) },
  });

  test('asks if other restores have followed the one that it undoes', () => {
    const pastRestores = [...kept.pastRestores, pastOf('second', moment)];
    expect(completeIn(undo(target({}, { ...kept, pastRestores })))).toMatchObject({
      reason: 'NeedsAcknowledgement',
      message: expect.stringContaining(
        'RaftRestore "second" has replaced the data of RaftCluster "c" again after "first"',
      ),
    });
  });

  test.each([
    ['3.7.5', '3.6.18', false],
    ['3.6.18, 3.7.5', '3.6.18', false],
    ['3.7.5', '3.7.1', true],
    ['3.6.18', '3.7.5', true],
    [undefined, '3.6.18', true],
  ])('of data that etcd %s has written begins with etcd %s: %s', (wrote, version, begins) => {
    const status = { ...kept, version, keptAside: [{ ...entry, version: wrote }] };
    const observed = undo(target({ engine: { type: 'Etcd', version } }, status));
    expect(actionsOf(observed).some(({ kind }) => kind === 'lock')).toBe(begins);
    const refusal = { reason: 'Rejected', message: expect.stringContaining('Set spec.engine.version to 3.7.5') };
    expect(completeIn(observed)).toEqual(begins ? undefined : expect.objectContaining(refusal));
  });

  test('goes on if the restore that it undoes is created again while clients are kept out', () => {
    const replacement = { step: 'Shutting', since: after } as const;
    const conditions = [condition('Complete', 'False', 'Shutting')];
    const restore = restoreInto({ undoOf: 'first' }, { ...inSecond, conditions, replacement });
    const operation = { type: 'Restore', holder: 'RaftRestore/r', since: after } as const;
    const observed = undo({ restore, ...target({}, { ...kept, operation }), ...undone({}) });
    expect(completeIn(observed)).toMatchObject({ reason: 'Shutting' });
  });

  test('needs only the record of the cluster', () => expect(actionsOf(undo({}))).toMatchObject([{ kind: 'lock' }]));

  test.each<[string, Partial<AnyRestoreObserved>, string, RegExp]>([
    ['that never existed', target({}, replaced), 'RestoreNotFound', /RaftRestore "first" does not exist/],
    ['that still runs', undone({ startTime: 'x' }), 'WaitingForRestore', /is undone after that/],
    [
      'that replaced nothing',
      { ...target({}, replaced), ...undone({ completionTime: 'x' }) },
      'Rejected',
      /has not replaced the data/,
    ],
    [
      'that a user has confirmed',
      undone({ completionTime: 'x' }, { annotations: { [CONFIRMED]: 'yes' } }),
      'Rejected',
      /has the annotation/,
    ],
    ['whose data are given up', target({}, { ...kept, keptAside: [] }), 'Rejected', /do not keep the data/],
    [
      'that is older than all volumes',
      { disks: disksOf('1Gi', { creationTimestamp: '2026-11-22T02:00:00Z' }) },
      'Rejected',
      /no volume/,
    ],
    [
      'whose folder the members do not report',
      { ...target({}, { ...kept, keptAside: [{ ...entry, members: ['c-1'] }] }), volumes: reporting({}) },
      'Rejected',
      /no volume/,
    ],
  ])('of a restore %s keeps no client out', (_, more, reason, words) => {
    expect(completeIn(undo(more))).toMatchObject({ reason, message: expect.stringMatching(words) });
    expect(actionsOf(undo(more)).map(({ kind }) => kind)).not.toContain('lock');
  });
});

describe('after the loss of all disks', () => {
  const down = (allDataLost?: true) =>
    target(
      {},
      {
        ...serving,
        conditions: [condition('Available', 'False', 'QuorumLost')],
        quorumLoss: { message: '', members: [], allDataLost },
      },
    );
  const fromStore = (acknowledge?: string) => {
    const made = restoreInto({ moment: { clusterName: 'c', storeName: 's', last: true } });
    return { restore: { ...made, spec: { ...made.spec, acknowledge } } };
  };
  const asked = () =>
    actionsOf(look({ ...down(true), ...fromStore() })).find((one) => one.kind === 'status')!.status.acknowledge;

  test.each<[string, () => Partial<AnyRestoreObserved>, string, RegExp]>([
    [
      'a restore asks first',
      () => ({ ...down(true), ...fromStore() }),
      'NeedsAcknowledgement',
      /later writes are lost/,
    ],
    ['its source must be a store', () => down(true), 'QuorumLost', /only a store/],
    [
      'members that are only silent may have their data',
      () => ({ ...down(), ...fromStore(asked()) }),
      'QuorumLost',
      /does not serve/,
    ],
    ['it asks again if the volumes come back', () => fromStore(asked()), 'NeedsAcknowledgement', /has its data again/],
  ])('%s', (_, scene, reason, words) => {
    expect(completeIn(look(scene()))).toMatchObject({ reason, message: expect.stringMatching(words) });
  });
});
