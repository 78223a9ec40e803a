import { createHash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { checkName, needsTrial } from '../../../../src/operator/backups/store/store-check.ts';
import {
  countFailures,
  hasReachedPlace,
  jobPace,
  nextLookMs,
  ownPace,
  planStore,
  type StoreFinding,
} from '../../../../src/operator/backups/store/store-plan.ts';
import { isReadable, isUsable } from '../../../../src/operator/resources/stores/store-readiness.ts';
import { now, storeOf } from '../../resources/objects.ts';

const ready: StoreFinding = { kind: 'ready', location: 's3://snaps', notes: [] };
const plan = (finding: StoreFinding, store = storeOf('s', null), afterMs = 1_000) =>
  planStore(store, finding, afterMs, now);
const statusOf = (...given: Parameters<typeof plan>) =>
  plan(...given).find((action) => action.kind === 'status')?.status;
const conditionOf = (...given: Parameters<typeof plan>) => findCondition(statusOf(...given)?.conditions, 'Ready');

describe('a RaftSnapshotStore', () => {
  test.each<[StoreFinding, string, string]>([
    [
      { kind: 'claimMissing', claim: 'pvc', isDeleted: true },
      'ClaimNotFound',
      '"pvc" is being deleted. To keep its archives',
    ],
    [{ kind: 'claimMissing', claim: 'pvc' }, 'ClaimNotFound', 'spec.volume.claimName: PersistentVolumeClaim "pvc"'],
    [{ kind: 'claimLost', claim: 'pvc' }, 'ClaimLost', 'has lost its volume'],
    [{ kind: 'memberDisk', claim: 'data-c-0', cluster: 'c' }, 'DiskOfMember', 'disk of a member of RaftCluster "c"'],
    [{ kind: 'secretMissing', secret: 'cred' }, 'SecretNotFound', 'spec.s3.credentialsSecret.name: Secret "cred"'],
    [
      { kind: 'secretKeyMissing', secret: 'cred', keys: ['K'], field: 'accessKeyIdKey' },
      'SecretKeyNotFound',
      'Secret "cred" has no key K: add it, or name the one that it has in spec.s3.credentialsSecret.accessKeyIdKey',
    ],
    [{ kind: 'secretRefused', secret: 'cred', why: 'its type is x' }, 'SecretRefused', 'a Secret of their own'],
    [
      { kind: 'secretRefused', secret: 'cred', why: 'its type is x', remedy: 'kubectl label' },
      'SecretRefused',
      'its type is x. If they are the credentials of the store: kubectl label',
    ],
    [{ kind: 'refused', code: 'STORE_BUCKET_MISSING', message: 'create it' }, 'BucketNotFound', 'create it'],
    [{ kind: 'refused', code: 'STORE_ACCESS_DENIED', message: 'no' }, 'AccessDenied', 'no'],
    [{ kind: 'refused', code: 'STORE_ANSWER_INVALID', message: 'HTML' }, 'WrongServer', 'HTML'],
    [{ kind: 'refused', code: 'SOMETHING', message: 'odd' }, 'CheckFailed', 'odd'],
  ])('%j gives advice', (finding, reason, words) => {
    expect(conditionOf(finding)).toMatchObject({ status: 'False', reason, message: expect.stringContaining(words) });
    expect(plan(finding).at(-1)).toMatchObject({ event: { type: 'Warning', reason: 'StoreUnavailable' } });
  });

  test('that works has notes for its owner', () => {
    expect(conditionOf({ ...ready, notes: ['it is plain http', 'label it'] })).toMatchObject({
      status: 'True',
      message: 's3://snaps can be used. it is plain http. label it',
    });
  });

  test('asks about earlier archives only at the first check', () => {
    expect(statusOf(ready)?.earlierArchives).toBe('Awaited');
    expect(statusOf({ ...ready, notes: ['new'] }, storeOf())?.earlierArchives).toBeUndefined();
  });

  test('shows its contents until the next count', () => {
    const contents = { count: 2, bytes: 9, pages: 1, newest: now };
    const status = statusOf({ ...ready, contents });
    expect(status?.archives).toEqual({ count: 2, bytes: 9, size: '9 bytes', newestTime: '2026-11-22T02:14:00Z' });
    const later = statusOf({ ...ready, notes: ['new'] }, { ...storeOf(), status });
    expect(later?.archives).toEqual(status?.archives);
  });

  test('that is being checked is Unknown, without an event', () => {
    expect(conditionOf({ kind: 'checking', message: 'a Job looks' })).toMatchObject({ status: 'Unknown' });
    expect(plan({ kind: 'checking', message: 'a Job looks' }).map(({ kind }) => kind)).toEqual(['status']);
  });

  test('that works is checked at intervals, one that does not at least every five minutes, and sooner when it is needed', () => {
    const looks = (awaited: boolean, pace = ownPace) =>
      [0, 1, 2, 3, 4, 9, 12, 99].map((failures) => nextLookMs(pace, failures, awaited) / 1000);
    expect(looks(false)).toEqual([300, 1, 2, 4, 8, 256, 300, 300]);
    expect(looks(true)).toEqual([300, 1, 2, 4, 8, 120, 120, 120]);
    for (const awaited of [false, true])
      expect(looks(awaited, jobPace)).toEqual([21_600, 60, 120, 240, 300, 300, 300, 300]);
  });

  test('names a long pause before the next check, and no time that could pass', () => {
    const missing: StoreFinding = { kind: 'secretMissing', secret: 'cred' };
    expect(conditionOf(missing)?.message).not.toContain('next check');
    expect(conditionOf(missing, undefined, 600_000)?.message).toContain(
      'The next check is within 10 minutes, or as soon as the store or what it names changes',
    );
  });

  test('without a change sends no request and no event', () => {
    expect(plan(ready, { ...storeOf('s', null), status: statusOf(ready)! })).toEqual([]);
  });
});

describe('the trial of a store', () => {
  const passed = { id: '1', lists: true, ranges: true, writeOnce: true };
  const failed = { id: '1', fault: 'Saves', message: 'odd answer' } as const;
  const untried = storeOf('s', null);

  test('counts as a failed check while it keeps the store from being ready', () => {
    expect([failed, passed, undefined].map((trial) => countFailures({ ...ready, trial }, 2))).toEqual([3, 0, 0]);
  });

  test('makes it not ready until another one passes, and holds up no snapshot or restore', () => {
    const store = { ...untried, status: statusOf({ ...ready, trial: failed }) };
    const condition = { status: 'False', reason: 'TrialFailed', message: expect.stringContaining('odd answer') };
    expect(findCondition(store.status?.conditions, 'Ready')).toMatchObject(condition);
    expect([isUsable(store), isReadable(store)]).toEqual([true, true]);
    expect(plan(ready, store)).toEqual([]);
    expect(conditionOf({ ...ready, trial: passed }, store)).toMatchObject({ status: 'True' });
  });

  test.each([
    [{ fault: 'LargeSaves', message: 'no parts' } as const, 'over 8 MiB will fail: no parts'],
    [{ keepsVersions: true }, 'keeps deleted archives'],
  ])('warns of %j', (more, words) => {
    expect(conditionOf({ ...ready, trial: { ...passed, ...more } })?.message).toContain(words);
  });

  test('ends a doubt about the right to read', () => {
    const notes = ['either this, or its server refuses only objects that do not exist'];
    expect(conditionOf({ ...ready, notes })?.message).toContain(notes[0]);
    expect(conditionOf({ ...ready, notes, trial: passed })?.message).toBe('s3://snaps can be used');
  });

  test('is made again if it has failed, or if 0.6.0 has made it', () => {
    const name = checkName(untried, '');
    const id = name.slice(-16);
    const released = createHash('sha256')
      .update(`${untried.metadata.uid} ${JSON.stringify(untried.spec)}`)
      .digest('hex');
    const trials = [
      { ...passed, id },
      { ...failed, id },
      { ...passed, id: released.slice(0, 16) },
    ];
    expect(trials.map((trial) => needsTrial({ ...untried, status: { trial } }, name))).toEqual([false, true, true]);
  });
});

test.each([
  ['limits', 'False'],
  ['requests', 'True'],
])("a wrong unit in the %s of a store's Jobs is named, and Ready is %s", (part, status) => {
  const store = storeOf('s', null);
  const spec = { ...store.spec, podTemplate: { resources: { [part]: { memory: '512m' } } } };
  const message = expect.stringContaining(`spec.podTemplate.resources.${part}.memory is 512m`);
  expect(conditionOf(ready, { ...store, spec })).toMatchObject({ status, message });
});

test.each([true, false])(
  'a full bucket is told that deleting frees nothing, if it keeps versions: %s',
  (keepsVersions) => {
    const store = { ...storeOf('s', null), status: { observedGeneration: 1, trial: { id: '1', keepsVersions } } };
    const { message = '' } = conditionOf({ kind: 'refused', code: 'STORE_FULL', message: 'no room' }, store) ?? {};
    expect(/deleting frees nothing.*lifecycle rule/.test(message)).toBe(keepsVersions);
  },
);

describe('whether the archives of a bucket or claim that is not found count as missing', () => {
  const refused = (code: string): StoreFinding => ({ kind: 'refused', code, message: 'no' });
  const away = refused('STORE_UNREACHABLE');
  const noBucket = refused('STORE_BUCKET_MISSING');
  const noKey = refused('STORE_KEY_ABSENT');
  const checking: StoreFinding = { kind: 'checking', message: 'soon' };
  const unseen: StoreFinding = { kind: 'unseen', message: 'no pod' };
  const bucket = { s3: { bucket: 'snaps' } };
  const claim = { volume: { claimName: 'pvc' } };

  test.each<[string, object, (StoreFinding | 'edit')[], boolean]>([
    ['a bucket that worked', bucket, [ready], true],
    ['a bucket that was full', bucket, [refused('STORE_FULL')], true],
    ['a bucket that worked before an outage', bucket, [ready, away, away], true],
    ['the same in a read-only store', { ...bucket, readOnly: true }, [ready, away, away], true],
    ['a bucket that worked before the operator started again', bucket, [ready, checking], true],
    ['a claim whose Job could not run', claim, [unseen], true],
    ['a new store', bucket, [], false],
    ['a mistyped bucket', bucket, [ready, 'edit'], false],
    ['the same at the next look', bucket, [ready, 'edit', noBucket], false],
    ['the same once its server answers', bucket, [ready, 'edit', away], false],
    ['the same once its Job can run', bucket, [ready, 'edit', unseen], false],
    ['a bucket that was mistyped in an outage', bucket, [ready, away, 'edit', away], false],
    ['a mistyped claim, once its encryption key exists', claim, [ready, 'edit', noKey], false],
  ])('%s', (_, spec, story, isLost) => {
    let store = { ...storeOf('s', null), spec } as ReturnType<typeof storeOf>;
    for (const step of story)
      store =
        step === 'edit'
          ? { ...store, metadata: { ...store.metadata, generation: 2 } }
          : { ...store, status: statusOf(step, store) ?? store.status };
    expect(hasReachedPlace(store)).toBe(isLost);
  });
});
