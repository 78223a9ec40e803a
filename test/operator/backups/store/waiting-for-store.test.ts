/** Which objects lead to another check of a store that does not work. */
import { expect, test } from '@jest/globals';
import { keyOf } from '../../../../src/kube/objects.ts';
import { StoreWaiters } from '../../../../src/operator/backups/store/waiting-for-store.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { snapshotOf, storeOf, view } from '../../resources/objects.ts';

test('a copy needs the store that it is read from, as well as its own', () => {
  const first = snapshotOf('first', {}, { completionTime: '2026-11-22T00:00:00Z' });
  const copy = snapshotOf('copy', { copyOf: 'first', storeName: 'away' });
  let isMade = false;
  const byIndex = (index: string, key: string) => {
    if (index === 'store') return key === keyOf(storeOf('s')) ? [first] : [];
    return index === 'copyOf' && isMade && key === keyOf(first) ? [copy] : [];
  };
  const awaited = new StoreWaiters(
    fakeDependencies({
      views: { snapshots: { ...view(first, copy), cache: { byIndex } }, clusters: { cache: { byIndex: () => [] } } },
    }).views,
  );
  expect(awaited.storesOf(copy)).toEqual([keyOf(storeOf('away')), keyOf(storeOf('s'))]);
  expect(awaited.isNewly(keyOf(storeOf('s')))).toBe(false);
  isMade = true;
  expect(awaited.isNewly(keyOf(storeOf('s')))).toBe(true);
  expect(awaited.isNewly(keyOf(storeOf('s')))).toBe(false);
});
