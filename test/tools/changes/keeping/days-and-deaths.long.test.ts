/** Keeping over days, and with a pod that dies at each call to its store. */
import { expect, test } from '@jest/globals';
import { StoreError } from '../../../../src/archives/stores/store.ts';
import { DAY_MS } from '../../../../src/base/time-units.ts';
import { beginPod, minute } from './pod.ts';
import { storeHour } from './stored-hour.ts';

test('over days, each store keeps its own days with their base, and no gap is told', async () => {
  const { home, copy, pod, store, report } = beginPod();
  await pod({ keepDays: 2 }, { keepDays: 1 });
  for (let half = 0; half < 10; half++) {
    await Promise.all([home, copy].map((one) => one.snapshot(half + 1)));
    await store(half + 2, half + 2, DAY_MS / 2);
    expect(report()).toMatchObject({
      gapCount: 0,
      copies: [{ store: 1, archivedRevision: half + 2, code: undefined }],
    });
  }
  expect(await home.describe()).toBe('[5-5] [6-6] [7-7] [8-8] [9-9] [10-10] [11-11]');
  expect(await copy.describe()).toBe('[7-7] [8-8] [9-9] [10-10] [11-11]');
  expect(report().anyMomentSince).toBe(minute(36 * 60));
  await home.expectWhole(4, 11);
  await copy.expectWhole(6, 11);
});

test('a pod that dies at any call loses nothing, and the next one finishes', async () => {
  for (let calls = 0; calls < 17; calls++) {
    const { home, pod, twice } = await storeHour();
    const die = () => {
      if (home.calls.length > calls) throw new StoreError('STORE_UNREACHABLE', 'dead');
    };
    home.onCall = die;
    await twice(pod()).catch(() => {});
    await home.expectWhole(1, 9);
    home.onCall = () => {};
    await twice(pod());
    expect(await home.describe()).toBe('[2-9]');
    await home.expectWhole(1, 9);
  }
});
