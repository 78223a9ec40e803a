/** The quick digest by which a restore is compared with its archive (ADR 9). */
import { expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Change } from '../../../src/member/mvcc/history.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { hashKeysAt } from '../../../src/member/state/hash-keys.ts';
import { anyChange, storeOf } from '../../archives/state/random-store.ts';
import { del, hashOf, one, put, txn } from './operations.ts';

/** A restored member has compacted all before its first revision. */
function hashAsRestored(store: MvccStore, revision: number): number {
  if (store.compactRevision < revision) store.compact(revision);
  return hashOf(store, revision).hash;
}
const recordsHashOf = async (store: MvccStore, revision: number) =>
  (await hashKeysAt(store, revision, undefined, { withRecordsHash: true })).recordsHash;

test('the recordsHash of a snapshot is the hash of a member that begins with it, whatever follows', async () => {
  const changes = fc.array(anyChange, { maxLength: 40, size: 'max' });
  await fc.assert(
    fc.asyncProperty(changes, fc.boolean(), async (all, isSwept) => {
      const store = storeOf(all, isSwept);
      const { revision } = store;
      const archived = await recordsHashOf(store, revision);
      // As the end of a short lease does.
      store.deleteRange(del(one('a')));
      expect(hashAsRestored(store, revision)).toBe(archived);
    }),
    { seed: 1, numRuns: 200 },
  );
});

test('that holds for more revisions, and more changes in one, than a pass of the sort orders', async () => {
  const store = new MvccStore();
  const scattered = (n: number) => `${Math.imul(n, 0x9e3779b1) >>> 0}`;
  const puts = Array.from({ length: 140_000 }, (_, n) => put(scattered(n), ''));
  store.txn(txn([], puts.slice(70_000)));
  for (const each of puts.slice(0, 70_000)) store.put(each);
  expect(await recordsHashOf(store, store.revision)).toBe(hashAsRestored(store, store.revision));
});

test.each<[string, (records: Change[]) => Change[]]>([
  ['is out of order', (records) => records.toReversed()],
  ['lacks a key', (records) => records.slice(1)],
  ['has a key in place of another', (records) => records.with(0, records[1]!)],
])('a restored member whose index %s has another hash', (_, damage) => {
  const store = new MvccStore();
  for (const key of 'abc') store.put(put(key, 'v'));
  const right = hashAsRestored(store, store.revision);
  const page = store.page('', store.revision, 3);
  jest.spyOn(store, 'page').mockReturnValue({ ...page, records: damage(page.records) });
  expect(hashOf(store).hash).not.toBe(right);
});

test('a compaction while the index is checked does not change the hash', () => {
  const store = new MvccStore();
  for (let n = 0; n < 10_000; n++) store.put(put(`k${n}`, 'v'));
  const right = hashAsRestored(store, store.revision);
  const reading = jest.spyOn(store, 'page');
  const steps = store.hash();
  while (reading.mock.calls.length === 0) steps.next();
  store.deleteRange(del(one('k9999')));
  store.compact(store.revision);
  while (store.sweep());
  let step = steps.next();
  while (!step.done) step = steps.next();
  expect(step.value.hash).toBe(right);
});
