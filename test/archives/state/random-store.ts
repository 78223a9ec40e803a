/** Stores of the embedded engine with random histories, and what they hold at a revision. */
import * as fc from 'fast-check';
import { KeyHash } from '../../../src/archives/format/key-hash.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { all, anyDelete, anyPut, anyTxn, range } from '../../member/mvcc/operations.ts';

const anyLease = fc.constantFrom('7', '-8');
export const anyChange = fc.oneof(
  { weight: 5, arbitrary: anyPut },
  { weight: 2, arbitrary: anyDelete },
  { weight: 3, arbitrary: anyTxn },
  { weight: 1, arbitrary: anyLease.map((lease) => ({ kind: 'grant' as const, lease })) },
  { weight: 1, arbitrary: anyLease.map((lease) => ({ kind: 'revoke' as const, lease })) },
  { weight: 1, arbitrary: fc.integer({ min: 1, max: 100 }).map((percent) => ({ kind: 'compact' as const, percent })) },
);
export type AnyChange = typeof anyChange extends fc.Arbitrary<infer T> ? T : never;

function change(store: MvccStore, one: AnyChange): void {
  if (one.kind === 'put') store.put(one);
  else if (one.kind === 'delete') store.deleteRange(one);
  else if (one.kind === 'txn') store.txn(one);
  else if (one.kind === 'grant') store.grantLease(one.lease, 300);
  else if (one.kind === 'revoke') store.revokeLease(one.lease);
  // Nothing happens before revision 2.
  else store.compact(Math.max(2, Math.ceil((store.revision * one.percent) / 100)));
}

export function applyChanges(store: MvccStore, changes: readonly AnyChange[]): void {
  for (const each of changes) {
    try {
      change(store, each);
    } catch {
      // What the store refuses changes nothing.
    }
  }
}

export function storeOf(changes: readonly AnyChange[], isSwept: boolean): MvccStore {
  const store = new MvccStore();
  store.grantLease('7', 300);
  applyChanges(store, changes);
  while (isSwept && store.sweep());
  return store;
}

export const keysAt = (store: MvccStore, revision: number) =>
  store.range(range(all, { revision })).records.map(({ key, value, createRevision, modRevision, version, lease }) => ({
    ...{ key, createRevision, modRevision, version, lease },
    value: Buffer.from(value).toString(),
  }));

export function fingerprintAt(store: MvccStore, revision: number) {
  const hash = new KeyHash();
  const { records } = store.page('', revision, 1_000);
  for (const record of records) hash.add(record, Buffer.from(record.key, 'latin1'), record.value);
  return { keys: hash.keys, hash: hash.digest() };
}
