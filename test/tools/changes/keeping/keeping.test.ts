/**
 * Hours and days beside a follower, in volumes: what the report says, what is copied, and how many requests it takes.
 */
import { expect, test } from '@jest/globals';
import { readFacts, writeFacts } from '../../../../src/archives/stores/archive-facts.ts';
import { readOrigins, writeOrigin } from '../../../../src/archives/stores/history-origins.ts';
import { StoreError } from '../../../../src/archives/stores/store.ts';
import { HOUR_MS, MINUTE_MS } from '../../../../src/base/time-units.ts';
import { withShortLists } from '../../../archives/moments/find.ts';
import { prefix, start } from './names.ts';
import { beginPod, minute } from './pod.ts';

test('a snapshot is asked for at first, after a gap and in a new folder, and is seen within seconds', async () => {
  const { clock, home, pod, store, report } = beginPod();
  await pod();
  expect(report()).toEqual({ gapCount: 0, gaps: [] });
  await store(6, 5, 0);
  expect(report()).toEqual({ gapCount: 0, gaps: [], needsSnapshotAfter: 5 });
  await home.snapshot(5);
  await clock.pass(2000);
  expect(report()).toEqual({ gapCount: 0, gaps: [], anyMomentSince: minute(0) });
  await clock.pass(58_000);
  await store(6, 9);
  await store(20, 22);
  const gap = { afterRevision: 9, nextRevision: 20, from: minute(1), until: minute(2) };
  expect(report()).toEqual({ gapCount: 1, gaps: [gap], anyMomentSince: minute(0), needsSnapshotAfter: 19 });
  await home.snapshot(22, 8);
  await clock.pass(20_000);
  expect(report()).toEqual({ gapCount: 0, gaps: [], anyMomentSince: minute(0) });
  await store(1001, 1000, 0, `${prefix}c2/`);
  expect(report()).toEqual({
    gapCount: 0,
    gaps: [],
    needsSnapshotAfter: 1000,
    earlier: [{ from: minute(0), until: minute(2) }],
  });
});

test.each([
  [7, { gapCount: 0, gaps: [] }],
  [6, { gapCount: 1, gaps: [expect.objectContaining({ afterRevision: 6, nextRevision: 8 })], needsSnapshotAfter: 7 }],
])('a pod begins at revision 8, and the one before it has stored up to %i since the list', async (last, expected) => {
  const { home, pod, store, report } = beginPod();
  await home.snapshot(1);
  await home.write(2, 4);
  await pod();
  await home.write(5, last);
  await store(8, 9, 0);
  expect(report()).toEqual({ ...expected, anyMomentSince: minute(0) });
});

test('no snapshot is asked for that exists already, or while the store does not answer', async () => {
  const { clock, home, pod, store, report } = beginPod();
  await pod();
  await home.snapshot(5);
  home.onCall = () => {
    throw new StoreError('STORE_UNREACHABLE', 'away');
  };
  await store(6, 5, HOUR_MS);
  expect(report()).toEqual({ gapCount: 0, gaps: [] });
  expect(home.calls.length).toBeLessThan(20);
  home.onCall = () => {};
  await clock.pass(15 * MINUTE_MS);
  expect(report()).toEqual({ gapCount: 0, gaps: [], anyMomentSince: minute(0) });
});

test.each([
  ['first', 0, '1|5', 4],
  ['middle', 1, '4|8', 7],
  ['last', 2, '7|9', 9],
])('the loss of the %s object is a gap', async (_, lost, gap, needed) => {
  const { clock, home, pod, store, report } = beginPod();
  await home.snapshot(1);
  await pod();
  const keys = [await store(2, 4), await store(5, 7), await store(8, 9)];
  await home.real.delete(keys[lost]!);
  await clock.pass(23 * MINUTE_MS);
  const { gaps, needsSnapshotAfter } = report();
  expect([gaps.map((one) => `${one.afterRevision}|${one.nextRevision}`), needsSnapshotAfter]).toEqual([[gap], needed]);
});

test('a snapshot is asked for if the list that a restore would get lacks the newest changes', async () => {
  const { clock, home, pod, store, report } = beginPod();
  home.store.list = withShortLists({ ...home.store }, ({ last }, after) => after !== undefined && last === 7).list;
  await home.snapshot(1);
  await pod();
  for (const first of [2, 5, 8]) await store(first, first + 2);
  await clock.pass(23 * MINUTE_MS);
  expect(report().needsSnapshotAfter).toBe(10);
  await home.snapshot(10);
  await store(11, 12, 23 * MINUTE_MS);
  expect(report()).toEqual({ gapCount: 0, gaps: [], anyMomentSince: minute(0) });
});

test('a damaged object is a gap once its hour is merged, also for the next pod', async () => {
  const { clock, home, pod, store, report } = beginPod();
  await home.snapshot(1);
  await pod();
  await store(2, 4);
  await home.damage(await store(5, 7));
  await store(8, 9, 3 * HOUR_MS);
  expect(report()).toMatchObject({ gaps: [{ afterRevision: 4, nextRevision: 8 }], needsSnapshotAfter: 7 });
  await pod();
  await store(10, 9);
  await clock.pass();
  expect(report()).toMatchObject({ gaps: [{ afterRevision: 4, nextRevision: 8 }], needsSnapshotAfter: 7 });
});

test('a cluster at rest takes 30 requests an hour', async () => {
  const { home, pod, store } = beginPod();
  await home.snapshot(1);
  await pod();
  for (let markers = 0; markers < 48; markers++) {
    if (markers === 36) [home.calls, home.heads] = [[], 0];
    await store(2, 1, 5 * MINUTE_MS);
  }
  const counts = Object.entries(Object.groupBy(home.calls, (verb) => verb)).map(([verb, all]) => [verb, all.length]);
  expect(Object.fromEntries(counts)).toEqual({ list: 2, get: 13, put: 1, delete: 12 });
  expect(home.heads).toBe(2);
});

test('a copy follows at once, catches up after an outage, and gets again what its store has lost', async () => {
  const { clock, home, copy, pod, store, report } = beginPod();
  await home.write(2, 3);
  await pod({}, {});
  await clock.pass(MINUTE_MS);
  await store(4, 5, 0);
  expect(await copy.describe()).toBe('2-3 4-5');
  await clock.pass(MINUTE_MS);
  copy.onCall = () => {
    throw new StoreError('STORE_ACCESS_DENIED', 'no right');
  };
  await store(6, 7);
  await store(8, 9, 3 * HOUR_MS);
  expect(report().copies).toEqual([{ store: 1, archivedRevision: 5, code: 'STORE_ACCESS_DENIED' }]);
  expect(await home.describe()).toBe('[2-9]');
  copy.onCall = () => {};
  await clock.pass(2 * HOUR_MS);
  expect(report().copies).toEqual([{ store: 1, archivedRevision: 9, code: undefined }]);
  expect(await copy.describe()).toBe('[2-9]');
  await copy.real.delete((await copy.objects())[0]!.key);
  await clock.pass(HOUR_MS);
  await copy.expectWhole(1, 9);
});

test('a damaged object and one of a newer format are not copied, and the report says so', async () => {
  const { home, copy, pod, store, report } = beginPod();
  await home.renew((await home.write(2, 3)).key);
  await pod({}, {});
  await store(4, 5);
  expect(report().copies).toEqual([{ store: 1, archivedRevision: 5, code: 'ARCHIVE_VERSION_UNSUPPORTED' }]);
  await home.damage((await home.write(6, 7)).key);
  await pod({}, {});
  expect(report().copies).toMatchObject([{ code: 'ARCHIVE_CHANGES_INVALID' }]);
  expect(await copy.describe()).toBe('4-5');
});

test.each([true, false])('a copy of encrypted changes is encrypted (its store has a key: %s)', async (hasKey) => {
  const { home, copy, pod, store } = beginPod();
  const [first, second] = [home, copy].map((one, at) => {
    const key = Buffer.alloc(32, at);
    if (one === home || hasKey) one.packing = { key: { id: 'k', key } };
    return { place: 'a Secret', held: async () => new Map([['k', key]]) };
  });
  await pod({ keys: first }, hasKey ? { keys: second } : {});
  await store(2, 3);
  await store(4, 5, 4 * HOUR_MS);
  expect(await copy.describe()).toBe('[2-5]');
  await copy.expectWhole(1, 5, hasKey ? second : first);
  await expect(copy.expectWhole(1, 5)).rejects.toMatchObject({ code: 'ARCHIVE_KEY_MISSING' });
});

test('a busy hour takes 361 writes, 361 reads, 360 deletions and 12 lists', async () => {
  const { clock, home, pod, store } = beginPod();
  await home.snapshot(1);
  await pod();
  await store(2, 2, 10_000);
  home.calls = [];
  for (let revision = 3; revision < 362; revision++) await store(revision, revision, 10_000);
  const lists = home.calls.filter((verb) => verb === 'list').length;
  await clock.pass(3 * HOUR_MS);
  const count = (verb: string) => home.calls.filter((one) => one === verb).length;
  expect([360 + count('put'), count('get'), count('delete')]).toEqual([361, 361, 360]);
  expect(lists).toBeLessThanOrEqual(12);
});

function holdKeys() {
  const held = new Map<string, Buffer>();
  const add = (id: string, byte: number) => {
    held.set(id, Buffer.alloc(32, byte));
    return { key: { id, key: held.get(id)! } };
  };
  return { held, add, keys: { place: 'a Secret', held: async () => held } };
}

test.each([
  ['is replaced', 'new', false],
  ['gets another value', 'old', false],
  ['is replaced between two pods', 'new', true],
  ['is no longer named by the store', undefined, true],
])('if the key %s, a snapshot is asked for, and the moments begin with it', async (_, id, isNewPod) => {
  const { clock, home, pod, store, report, keeping } = beginPod();
  const { held, add, keys } = holdKeys();
  home.packing = add('old', 1);
  await home.snapshot(1);
  await pod({ keys });
  await store(2, 4);
  expect(report().anyMomentSince).toBe(minute(0));
  held.clear();
  home.packing = id ? add(id, 2) : {};
  if (isNewPod) await pod(id ? { keys } : {});
  else keeping().noteKeysChanged('lost');
  await store(5, 6);
  expect(report()).toEqual({ gapCount: 0, gaps: [], needsSnapshotAfter: 4 });
  await home.snapshot(6);
  await clock.pass(20 * MINUTE_MS);
  expect(report()).toEqual({ gapCount: 0, gaps: [], anyMomentSince: minute(2) });
});

test.each([true, false])('changes without their key are missing until it is back (a new pod: %s)', async (isNewPod) => {
  const { clock, home, pod, store, report, keeping } = beginPod();
  const { held, add, keys } = holdKeys();
  home.packing = add('new', 2);
  await home.snapshot(1);
  await pod({ keys });
  // A running pod sees a new Secret later than the Job of a snapshot does.
  home.packing = add('old', 1);
  await store(2, 4);
  held.delete('old');
  home.packing = add('new', 2);
  if (isNewPod) await pod({ keys });
  else keeping().noteKeysChanged('lost');
  await store(5, 6);
  expect(report().needsSnapshotAfter).toBe(4);
  add('old', 1);
  keeping().noteKeysChanged('added');
  await clock.pass();
  expect(report()).toEqual({ gapCount: 0, gaps: [], anyMomentSince: minute(0) });
});

test.each([
  ['outvoted', { outvoted: true }],
  ['found damaged', { damaged: true }],
  ['found cut short', { damaged: true, sizeBytes: 1_000_000 }],
])('a snapshot that is %s later is no base any more', async (_, noted) => {
  const { clock, home, pod, store, report, keeping } = beginPod();
  await home.snapshot(1);
  await pod();
  await store(2, 4);
  expect(report().anyMomentSince).toBe(minute(0));
  for await (const object of home.real.list('')) {
    const facts = await readFacts(home.real, object);
    if (facts) await writeFacts(home.real, object.key, { ...facts, ...noted });
  }
  keeping().forgetFacts();
  keeping().noteSnapshotsChanged();
  await clock.pass();
  expect(report().anyMomentSince).toBeUndefined();
});

test('a snapshot from before the origin of a further history is no base, and copies get all origins', async () => {
  const { clock, home, copy, pod, store, report, keeping } = beginPod();
  await pod({}, {});
  await store(2, 9);
  await home.snapshot(9);
  await clock.pass(MINUTE_MS);
  await writeOrigin(home.real, prefix, { id: 'c1-2', time: minute(2), revision: 8 });
  await store(8, 12, MINUTE_MS, `${prefix}c1-2/`);
  expect(report().needsSnapshotAfter).toBe(7);
  expect([...(await readOrigins(copy.real, prefix)).keys()]).toEqual(['c1-2']);
  await home.snapshot(13);
  await writeOrigin(home.real, prefix, { id: 'c2', time: minute(3), revision: 99 });
  keeping().noteSnapshotsChanged();
  await clock.pass();
  expect(report().anyMomentSince).toBe(minute(3));
  await clock.pass(10 * 24 * HOUR_MS);
  await store(100, 100, 2 * HOUR_MS, `${prefix}c2/`);
  expect(await home.describe()).not.toContain('8-12');
  for (const { real } of [home, copy]) expect([...(await readOrigins(real, prefix)).keys()]).toEqual(['c1-2', 'c2']);
});

test.each([
  ['all of it', 0, undefined],
  ['its end', 120, [{ from: minute(1), until: minute(2) }]],
  ['none of it', 300, [{ from: minute(1), until: minute(4) }]],
])('an undated stretch asks for one snapshot, which here dates %s', async (_, since, undated) => {
  const { clock, home, pod, store, keeping } = beginPod();
  await home.snapshot(1);
  await pod();
  await store(2, 200, 5 * MINUTE_MS);
  const report = () => keeping().report({ undated: [{ from: start + MINUTE_MS, until: start + 4 * MINUTE_MS }] });
  expect(report()).toMatchObject({ wantsSnapshotFor: 'Times', undated: [{ from: minute(1), until: minute(4) }] });
  const times = Array.from({ length: 101 }, (_, at) => ({ time: start + 3000 * at, revision: 1 + at }));
  await home.snapshot(200, 1, 'c1', times.slice(since / 3));
  keeping().noteSnapshotsChanged();
  await clock.pass();
  expect(report()).toEqual({ gapCount: 0, gaps: [], anyMomentSince: minute(0), undated });
});
