/** How much of the heap the state may take, and what it counts. */
import { expect, test } from '@jest/globals';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { noLease } from '../../../src/member/mvcc/types.ts';
import { limitStateHeap } from '../../../src/member/serve/heap-limit.ts';

const MiB = 2 ** 20;

test.each([
  ['a large machine', 4192, 24_000, 1828],
  ['a container of 1Gi', 536, 1024, 205],
  ['a small heap on a large machine', 160, 24_000, 14],
  ['a heap with next to no room', 112, 24_000, 4],
])('%s: a heap of %i MiB with %i MiB of memory holds %i MiB of state', (_, heap, memory, state) => {
  expect(Math.floor(limitStateHeap(heap * MiB, memory * MiB) / MiB)).toBe(state);
});

test('versions, keys with their names, and leases count until they are gone', () => {
  const store = new MvccStore();
  const put = (key: string) => {
    const before = store.heapBytes;
    store.put({
      kind: 'put',
      key,
      value: new Uint8Array(500),
      lease: noLease,
      previous: false,
      ignoreValue: false,
      ignoreLease: false,
    });
    return store.heapBytes - before;
  };
  expect([put('k'), put('k'), put('k'.repeat(1001))]).toEqual([289, 128, 1289]);
  store.deleteRange({ kind: 'delete', range: { kind: 'from', from: 'k' }, previous: false });
  put('z');
  store.compact(store.revision);
  while (store.sweep());
  expect(store.heapBytes).toBe(289);
  store.grantLease('1', 60);
  expect(store.heapBytes).toBe(609);
});
