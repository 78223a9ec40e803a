/** States that are taken back to an earlier revision, against the store that had that revision. */
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { KeyHash } from '../../../src/archives/format/key-hash.ts';
import { openEmbeddedHistory } from '../../../src/archives/state/embedded/embedded-history.ts';
import { EtcdFile } from '../../../src/archives/state/embedded/etcd-file.ts';
import { openEtcdHistory } from '../../../src/archives/state/etcd/etcd-history.ts';
import type { StateHistory } from '../../../src/archives/state/state-history.ts';
import { writeAll } from '../../../src/base/durable-files.ts';
import { restoreStore } from '../../../src/member/mvcc/restore.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { readEtcdState } from '../../../src/member/state/etcd-state.ts';
import { cutDatabase } from '../../../src/tools/jobs/prepare/cut-database.ts';
import { all, anyDelete, anyPut, anyTxn, hashOf, put, range } from '../../member/mvcc/operations.ts';
import { newFolder } from '../../setup/folder.ts';
import { sampleMeta } from '../format/samples.ts';

const folder = newFolder();

const anyLease = fc.constantFrom('7', '-8');
const anyChange = fc.oneof(
  { weight: 5, arbitrary: anyPut },
  { weight: 2, arbitrary: anyDelete },
  { weight: 3, arbitrary: anyTxn },
  { weight: 1, arbitrary: anyLease.map((lease) => ({ kind: 'grant' as const, lease })) },
  { weight: 1, arbitrary: anyLease.map((lease) => ({ kind: 'revoke' as const, lease })) },
  { weight: 1, arbitrary: fc.integer({ min: 1, max: 100 }).map((percent) => ({ kind: 'compact' as const, percent })) },
);
type AnyChange = typeof anyChange extends fc.Arbitrary<infer T> ? T : never;

function change(store: MvccStore, one: AnyChange): void {
  if (one.kind === 'put') store.put(one);
  else if (one.kind === 'delete') store.deleteRange(one);
  else if (one.kind === 'txn') store.txn(one);
  else if (one.kind === 'grant') store.grantLease(one.lease, 300);
  else if (one.kind === 'revoke') store.revokeLease(one.lease);
  // Nothing happens before revision 2.
  else store.compact(Math.max(2, Math.ceil((store.revision * one.percent) / 100)));
}

function storeOf(changes: readonly AnyChange[], isSwept: boolean): MvccStore {
  const store = new MvccStore();
  store.grantLease('7', 300);
  for (const each of changes) {
    try {
      change(store, each);
    } catch {
      // What the store refuses changes nothing.
    }
  }
  while (isSwept && store.sweep());
  return store;
}

const keysAt = (store: MvccStore, revision: number) =>
  store.range(range(all, { revision })).records.map(({ key, value, createRevision, modRevision, version, lease }) => ({
    ...{ key, createRevision, modRevision, version, lease },
    value: Buffer.from(value).toString(),
  }));

function fingerprintAt(store: MvccStore, revision: number) {
  const hash = new KeyHash();
  const { records } = store.page('', revision, 1_000);
  for (const record of records) hash.add(record, Buffer.from(record.key, 'latin1'), record.value);
  return { keys: hash.keys, hash: hash.digest() };
}

/** What must hold for `cut`, which `store` was taken back to at `revision`. */
function expectCut(cut: MvccStore, store: MvccStore, revision: number): void {
  expect(cut.revision).toBe(revision);
  const keys = keysAt(store, revision);
  expect(keysAt(cut, 0)).toEqual(keys);
  expect(hashOf(cut)).toEqual(hashOf(store, revision));
  // Each lease that a key names exists, so that the key expires.
  for (const { key, lease } of keys) {
    if (lease === '0') continue;
    const known = store.leases.get(lease)?.ttl ?? 60;
    expect(cut.leases.get(lease)).toMatchObject({ ttl: known, keys: expect.objectContaining(new Set([key])) });
    expect(cut.leases.get(lease)!.keys.has(key)).toBe(true);
  }
  // It can be written to.
  cut.put(put('a', 'next'));
  expect(cut.revision).toBe(revision + 1);
}

async function withFile<T>(bytes: Uint8Array, use: (file: FileHandle, path: string) => Promise<T>): Promise<T> {
  const path = join(folder, 'state');
  const file = await open(path, 'w+');
  try {
    if (bytes.length > 0) await writeAll(file, bytes);
    return await use(file, path);
  } finally {
    await file.close();
  }
}

test('any state can be taken back to any revision since its last compaction, with its keys, hashes and leases', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(anyChange, { maxLength: 40 }), fc.boolean(), async (changes, isSwept) => {
      const store = storeOf(changes, isSwept);
      const state = Buffer.concat([...store.snapshot({ index: 7, term: 2, attachment: {} }).slices()]);
      for (let at = Math.max(1, store.compactRevision); at <= store.revision; at++) {
        const { store: cut } = await restoreStore([state]);
        cut.rewind(at, 60);
        expectCut(cut, store, at);
        const expected = fingerprintAt(store, at);
        const { store: raised } = await restoreStore([state]);
        raised.rewind(at, 60);
        raised.restoreRevisions(at + 1e9, at + 1e9);
        while (raised.sweep());
        const recordsHash = hashOf(raised).hash;
        const read = async (history: StateHistory) => {
          const live = history.places();
          const fingerprint = await history.fingerprint(at, { folder, live });
          return { ...fingerprint, recordsHash: await history.recordsHash(at, live) };
        };
        const whole = { revision: at, ...expected, recordsHash };
        expect(await withFile(state, async (file) => read(await openEmbeddedHistory(file)))).toEqual(whole);
        await withFile(new Uint8Array(0), async (file, path) => {
          const etcd = new EtcdFile(sampleMeta(0), file);
          await etcd.write(state);
          await etcd.end();
          await cutDatabase(file, at);
          const history = await openEtcdHistory(file);
          expect(await read(history)).toEqual(whole);
          expect(history.oldest).toBe(Math.max(1, store.compactRevision));
          const again = await readEtcdState(path, at);
          expectCut(again.store, store, at);
        });
      }
    }),
    { seed: 20261223, numRuns: 30 },
  );
});
