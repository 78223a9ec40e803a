/** States that are taken back to an earlier revision, against the store that had that revision. */
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { openEmbeddedHistory } from '../../../src/archives/state/embedded/embedded-history.ts';
import { EtcdFile } from '../../../src/archives/state/embedded/etcd-file.ts';
import { cutDatabase } from '../../../src/archives/state/etcd/cut-database.ts';
import { openEtcdHistory } from '../../../src/archives/state/etcd/etcd-history.ts';
import type { StateHistory } from '../../../src/archives/state/state-history.ts';
import { writeAll } from '../../../src/base/durable-files.ts';
import { restoreStore } from '../../../src/member/mvcc/restore.ts';
import type { MvccStore } from '../../../src/member/mvcc/store.ts';
import { readEtcdState } from '../../../src/member/state/etcd-state.ts';
import { hashOf, put } from '../../member/mvcc/operations.ts';
import { newFolder } from '../../setup/folder.ts';
import { sampleMeta } from '../format/samples.ts';
import { anyChange, fingerprintAt, keysAt, storeOf } from './random-store.ts';

const folder = newFolder();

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
    fc.property(fc.array(anyChange, { maxLength: 40 }), fc.boolean(), async (changes, isSwept) => {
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
