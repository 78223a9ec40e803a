/** Encrypted archives in a volume after their key was replaced or removed: the trial of the keys, and restores. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Keys } from '../../../src/archives/format/types.ts';
import { findBackups } from '../../../src/archives/moments/find-backups.ts';
import { keyOfFacts } from '../../../src/archives/stores/archive-facts.ts';
import { type KeyResult, tryKeys } from '../../../src/archives/stores/key-trial.ts';
import { packKeyTrial, unpackKeyTrial } from '../../../src/archives/stores/packed-archives.ts';
import { StoreError } from '../../../src/archives/stores/store.ts';
import { BaseList } from '../../../src/tools/changes/keeping/list-bases.ts';
import { newFolder } from '../../setup/folder.ts';
import { ArchivedCluster, Bucket } from '../changes/archived-cluster.ts';
import { find, findNewest, last, whole } from '../moments/find.ts';

const { signal } = new AbortController();
const [old, present] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const holding = (entries: Record<string, Uint8Array>): Keys => ({
  place: 'Secret "keys"',
  held: async () => new Map(Object.entries(entries)),
});

/** A plain snapshot, and a newer one with the old key `k`. */
async function begin() {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  const plain = await cluster.write('a=1').snapshot();
  cluster.packing = { key: { id: 'k', key: old } };
  return { bucket, cluster, plain, newest: await cluster.write('a=2').snapshot() };
}

test.each([
  ['its own entry', { k: old }, true],
  ['another name, beside entries that are no keys', { note: Buffer.from('hello'), k: present, 'k-old': old }, true],
  ['a replaced value', { k: present }, 'k'],
  ['a value that is no key', { k: Buffer.from('password') }, 'k'],
  ['a removed entry', { other: present }, 'k'],
])('the trial and a restore agree: %s', async (_, entries, result) => {
  const { bucket, cluster, plain, newest } = await begin();
  const keys = holding(entries);
  const trial = await tryKeys(bucket.store, [plain, newest], keys, { signal });
  expect(trial).toEqual({ entries: Object.keys(entries), results: [true, result] });
  const found = find(bucket, last, { keys });
  if (result === true) expect(await found).toMatchObject(whole(cluster, 3));
  else await expect(found).rejects.toThrow('"k"');
});

test('a missing, damaged, cold or refused archive has no result, and a store that is away is an error', async () => {
  const { bucket, newest } = await begin();
  writeFileSync(join(bucket.path, newest), 'raftsman-encrypted 1 k AAAA 00000000\n');
  expect((await tryKeys(bucket.store, [newest, 'gone'], undefined, {})).results).toEqual([null, null]);
  const failing = (code: StoreError['code']) => ({ get: () => Promise.reject(new StoreError(code, code)) });
  for (const code of ['STORE_KEY_COLD', 'STORE_ACCESS_DENIED'] as const)
    expect((await tryKeys(failing(code), ['a'], undefined, {})).results).toEqual([null]);
  await expect(tryKeys(failing('STORE_UNREACHABLE'), ['a'], undefined, {})).rejects.toThrow();
});

test.each([true, false])(
  'no restore takes older data in place of the newest (with its facts: %s)',
  async (hasFacts) => {
    const { bucket, newest } = await begin();
    if (!hasFacts) await bucket.remove(keyOfFacts(newest)!);
    const [keys, folder] = [holding({ k: present }), join(newFolder(), 'keys')];
    mkdirSync(folder);
    writeFileSync(join(folder, 'k'), present);
    const wrong = { code: 'ARCHIVE_KEY_WRONG', message: expect.stringMatching(/"k".*keep the present ones/) };
    expect(await findNewest({ ...bucket, keys: folder })).toMatchObject({ error: wrong });
    await expect(find(bucket, last, { keys })).rejects.toMatchObject(wrong);
    // autoRestore never hears that there is no backup.
    const surveyed = await findBackups(bucket.store, 'prod/demo/', { keys, signal }).catch((error) => error);
    expect(surveyed).toMatchObject(hasFacts ? { kind: 'One' } : wrong);
    // The pod that archives changes still knows of it, and so keeps the changes after it.
    expect(await new BaseList(bucket.store, 'prod/demo/', keys).list(signal)).toHaveLength(2);
  },
);

test('the result of a Job has room for 4,000 archives, and otherwise loses only its last results', async () => {
  const results = Array.from({ length: 4000 }, (_, at): KeyResult => (at % 40 < 25 ? '2026-12' : true));
  expect(unpackKeyTrial(packKeyTrial({ entries: ['2026-12'], results }))?.results).toEqual(results);
  const anyId = fc.stringMatching(/^[a-z0-9]{1,250}$/);
  const anyResults = fc.array(fc.oneof(anyId, fc.constantFrom<KeyResult>(true, null)), { maxLength: 300, size: 'max' });
  const anyTrial = fc.record({
    entries: fc.option(fc.array(anyId, { maxLength: 120, size: 'max' }), { nil: undefined }),
    results: anyResults,
  });
  const property = fc.property(anyTrial, fc.string(), (trial, junk) => {
    const packed = packKeyTrial(trial);
    const { entries, results } = unpackKeyTrial(packed)!;
    expect(packed.length).toBeLessThanOrEqual(1000);
    expect([entries, results]).toEqual([
      trial.entries?.slice(0, entries?.length),
      trial.results.slice(0, results.length),
    ]);
    expect(unpackKeyTrial(junk)).toBeUndefined();
  });
  await fc.assert(property, { seed: 9, numRuns: 40 });
});
