import { expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import { PageCounts } from '../../../src/member/mvcc/page-counts.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import type { KeyRange } from '../../../src/member/mvcc/types.ts';
import { del, one, put, range, txn } from './operations.ts';

const keyOf = (n: number): string => `k${1_000 + n}`;

function newStore(keys: number): MvccStore {
  const store = new MvccStore();
  for (let n = 0; n < keys; n++) store.put(put(keyOf(n), ''));
  return store;
}

const anyStep = fc.record({
  kind: fc.oneof(
    { weight: 8, arbitrary: fc.constantFrom('read', 'put', 'put', 'delete', 'txn') },
    fc.constantFrom('compact', 'sweep', 'rewind'),
  ),
  key: fc.noBias(fc.nat(30)),
  from: fc.nat(12).map(keyOf),
  to: fc.constantFrom(undefined, keyOf(22)),
  limit: fc.integer({ min: 1, max: 4 }),
  back: fc.oneof(fc.nat(2), fc.nat(30)),
});

test('a page has the count of a plain walk, at any revision and whatever is written between pages', async () => {
  await fc.assert(
    fc.property(fc.array(anyStep, { minLength: 80, maxLength: 80 }), (steps) => {
      const store = newStore(30);
      const [counted, walked]: [number[], number[]] = [[], []];
      for (const { kind, key, from, to, limit, back } of steps) {
        const over: KeyRange = to === undefined ? { kind: 'from', from } : { kind: 'span', from, to };
        const revision = Math.max(1, store.compactRevision, store.revision - back);
        const reads = (revision: number) => [range(over, { limit, revision }), range(over, { revision })];
        const writes = kind === 'txn' ? [put(keyOf(key), ''), ...reads(0), del(one(keyOf(30 - key))), ...reads(0)] : [];
        const { results } = store.txn(txn([], [...writes, ...reads(revision)]));
        for (const [n, { count, records }] of results.filter((result) => result.kind === 'range').entries()) {
          if (n % 2 === 0) counted.push(count);
          else walked.push(records.length);
        }
        if (kind === 'put') store.put(put(keyOf(key), ''));
        if (kind === 'delete') store.deleteRange(del({ kind: 'span', from: keyOf(key), to: keyOf(key + 2) }));
        if (kind === 'compact' && revision > store.compactRevision) store.compact(revision);
        if (kind === 'sweep') store.sweep();
        if (kind === 'rewind') store.rewind(revision, 1);
      }
      expect(counted).toEqual(walked);
    }),
    { seed: 1, numRuns: 200 },
  );
});

test.each([
  ['at one revision', { revision: 1_001 }],
  ['at the newest revision', {}],
  ['sorted by key', { sortOrder: 'ascend' }],
] as const)('only the first page of a list walks its range, though keys are written meanwhile: %s', (_, options) => {
  const store = newStore(1_000);
  const spy = jest.spyOn(PageCounts.prototype, 'recall');
  for (let n = 0, from = 'k'; n < 50; n++) {
    store.put(put(keyOf(2_000 + n), ''));
    const { records } = store.range(range({ kind: 'span', from, to: 'l' }, { limit: 10, ...options }));
    from = `${records.at(-1)!.key}\0`;
  }
  const walks = spy.mock.results.map(({ value }) => value === undefined);
  spy.mockRestore();
  expect(walks).toEqual([true, ...Array(49).fill(false)]);
});

test.each([1, 2])('a read that a compaction overtakes in pause %i takes no count from a later list', (pause) => {
  const store = new MvccStore();
  for (let n = 10_000; n < 40_000; n++) store.put(put(`k${n}`, `v${n}`));
  const keys = { kind: 'span', from: 'k', to: 'l' } as const;
  const steps = store.rangeInSteps(range(keys, { limit: 10, sortTarget: 'value' }));
  for (let n = 0; n < pause; n++) steps.next();
  store.deleteRange(del({ kind: 'span', from: 'k20000', to: 'k21000' }));
  store.put(put('z', 'later'));
  store.compact(store.revision);
  while (store.sweep());
  store.range(range(keys, { limit: 5 }));
  expect(() => [...steps]).toThrow(expect.objectContaining({ code: 'MVCC_COMPACTED' }));
});
