import { createHash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { checkName, needsTrial } from '../../../../src/operator/backups/store/store-check.ts';
import {
  hasLostPlace,
  jobPace,
  nextLookMs,
  ownPace,
  planStore,
  type StoreFinding,
} from '../../../../src/operator/backups/store/store-plan.ts';
import { isReadable, isUsable } from '../../../../src/operator/resources/stores/store-readiness.ts';
import { now, storeOf } from '../../resources/objects.ts';

const ready: StoreFinding = { kind: 'ready', location: 's3://snaps', notes: [] };
const nextIn = (afterMs: number) => ({ at: new Date(now.getTime() + afterMs), afterMs });
const plan = (finding: StoreFinding, store = storeOf('s', null), afterMs = 1_000) =>
  planStore(store, finding, nextIn(afterMs), now);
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
    expect(status?.archives).toEqual({ count: 2, bytes: 9, newestTime: '2026-11-22T02:14:00Z' });
    const later = statusOf({ ...ready, notes: ['new'] }, { ...storeOf(), status });
    expect(later?.archives).toEqual(status?.archives);
  });

  test('that is being checked is Unknown, without an event', () => {
    expect(conditionOf({ kind: 'checking', message: 'a Job looks' })).toMatchObject({ status: 'Unknown' });
    expect(plan({ kind: 'checking', message: 'a Job looks' }).map(({ kind }) => kind)).toEqual(['status']);
  });

  test('that works is checked at intervals, one that does not less and less often, but sooner when it is needed', () => {
    const looks = (awaited: boolean, pace = ownPace) =>
      [0, 1, 2, 3, 4, 9, 12, 99].map((failures) => nextLookMs(pace, failures, awaited) / 1000);
    expect(looks(false)).toEqual([300, 1, 2, 4, 8, 256, 1200, 1200]);
    expect(looks(true)).toEqual([300, 1, 2, 4, 8, 120, 120, 120]);
    expect(looks(false, jobPace)).toEqual([21_600, 60, 120, 240, 480, 3600, 3600, 3600]);
  });

  test('shows the time of the next check if the wait is long', () => {
    const missing: StoreFinding = { kind: 'secretMissing', secret: 'cred' };
    expect(conditionOf(missing)?.message).not.toContain('next look');
    expect(conditionOf(missing, undefined, 600_000)?.message).toContain(
      'The next check is at 2026-11-22T02:24:00Z, or as soon as the store or what it names changes',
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

test.each([
  ['a bucket that was reachable is deleted', ['True', 'Reachable', 2], true],
  ['the spec names another bucket', ['True', 'Reachable', 1], false],
  ['that bucket is still missing at the next look', ['False', 'BucketNotFound', 2], false],
  ['a new store names no bucket that exists', undefined, false],
])('whether archives count as missing if %s', (_, before, isLost) => {
  const storeWith = ([status, reason, observedGeneration]: readonly unknown[] = []) =>
    ({
      metadata: { generation: 2 },
      spec: { s3: {} },
      status: { conditions: status ? [{ type: 'Ready', status, reason, observedGeneration }] : [] },
    }) as never;
  expect(hasLostPlace(storeWith(before), storeWith(['False', 'BucketNotFound', 2]))).toBe(isLost);
});

test.each([
  ['a mistyped bucket, once its server answers', 's3', undefined, false],
  ['a bucket that had worked before an outage', 's3', { id: '1' }, true],
  ['a claim whose Job could not run', 'volume', undefined, true],
])('whether archives count as missing in %s', (_, place, trial, isLost) => {
  const storeWith = (reason: string) =>
    ({
      metadata: { generation: 2 },
      spec: { [place]: {} },
      status: { trial, conditions: [{ type: 'Ready', status: 'False', reason, observedGeneration: 2 }] },
    }) as never;
  const [was, is] = place === 's3' ? ['Unreachable', 'BucketNotFound'] : ['NotChecked', 'ClaimNotFound'];
  expect(hasLostPlace(storeWith(was), storeWith(is))).toBe(isLost);
});
