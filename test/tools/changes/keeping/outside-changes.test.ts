/** Beside lifecycle rules that freeze objects, another writer, and a full store for copies. */
import { expect, test } from '@jest/globals';
import { StoreError } from '../../../../src/archives/stores/store.ts';
import { DAY_MS, HOUR_MS } from '../../../../src/base/time-units.ts';
import { folder, prefix } from './names.ts';
import { beginPod, minute } from './pod.ts';

test('a snapshot that freezes is no base until it is thawed', async () => {
  const { clock, home, pod, store, report } = beginPod();
  await home.snapshot(1);
  await pod();
  await store(2, 4);
  home.isCold = (key) => key.startsWith('ns/');
  await clock.pass(2 * HOUR_MS);
  expect(report()).toEqual({ gapCount: 0, gaps: [], needsSnapshotAfter: 1 });
  // A new pod cannot read the facts either.
  await pod();
  await store(5, 6);
  expect(report()).toEqual({ gapCount: 0, gaps: [], needsSnapshotAfter: 1 });
  home.isThawed = true;
  await clock.pass(HOUR_MS);
  expect(report()).toEqual({ gapCount: 0, gaps: [], anyMomentSince: minute(0) });
});

test('a cold object of changes is a gap until it is thawed, and later ones are merged and copied', async () => {
  const { clock, home, copy, pod, store, report } = beginPod();
  await home.snapshot(1);
  await home.write(2, 4);
  const cold = await home.write(5, 7);
  home.isCold = (key) => key === cold.key;
  await pod({}, {});
  await store(8, 9, 4 * HOUR_MS);
  expect(report()).toMatchObject({ gaps: [{ afterRevision: 4, nextRevision: 8 }], needsSnapshotAfter: 7 });
  expect(await home.describe()).toBe('[2-4] 5-7 [8-9]');
  await copy.expectWhole(7, 9);
  home.isThawed = true;
  await clock.pass(3 * HOUR_MS);
  expect(report()).toMatchObject({ gaps: [], anyMomentSince: minute(0) });
  await copy.expectWhole(1, 9);
});

test('the history of another writer is reported, and does not expire, also under a new pod', async () => {
  const { home, pod, store, report } = beginPod();
  const other = `${prefix}c2/`;
  for (let revision = 2; revision < 12; revision++) {
    await home.write(revision, revision, { into: other });
    await pod({ keepDays: 1 });
    await store(revision, revision, DAY_MS / 2);
  }
  const objects = await home.objects();
  expect(objects.find((one) => one.folder === other)?.first).toBe(2);
  expect(objects.find((one) => one.folder === folder)?.first).toBeGreaterThan(2);
  expect(report().foreignFolder).toBe(other);
  await store(12, 12, HOUR_MS);
  expect(report().foreignFolder).toBeUndefined();
});

test('changes expire in a full store for copies', async () => {
  const { copy, pod, store } = beginPod();
  await pod({}, { keepDays: 1 });
  await store(2, 4, 3 * HOUR_MS);
  await copy.snapshot(4);
  await store(5, 6, 3 * HOUR_MS);
  copy.onCall = (verb) => {
    if (verb === 'put') throw new StoreError('STORE_FULL', 'full');
  };
  await store(7, 8, 2.2 * DAY_MS);
  await copy.expectWhole(4, 6);
  expect(await copy.describe()).not.toContain('2-4');
});
