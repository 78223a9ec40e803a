import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  type ArchiveFacts,
  deleteFacts,
  factsText,
  keyOfFacts,
  parseFacts,
  readFacts,
  writeFacts,
} from '../../../src/archives/stores/archive-facts.ts';
import { VolumeStore } from '../../../src/archives/stores/volume/volume.ts';
import { newFolder } from '../../setup/folder.ts';

const seeded = { seed: 20261221, numRuns: 500 };
const size = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const moment = fc
  .date({ min: new Date('1990-01-01'), max: new Date('2200-01-01'), noInvalidDate: true })
  .map((date) => date.toISOString());
const facts: fc.Arbitrary<ArchiveFacts> = fc.record(
  {
    sizeBytes: size,
    revision: size,
    keys: size,
    hash: fc.string({ maxLength: 64 }),
    engine: fc.constantFrom('Embedded', 'Etcd', 'of tomorrow'),
    cluster: fc.string({ unit: 'grapheme', maxLength: 40 }),
    createdAt: moment,
    verification: fc.record({ mode: fc.constantFrom('Checksum', 'Restore'), time: moment }),
  },
  { requiredKeys: ['sizeBytes'] },
);

describe('the facts beside an archive', () => {
  test('are read as they were written, also by versions that know fewer fields', async () => {
    await fc.assert(
      fc.property(facts, fc.jsonValue(), (one, more) => {
        expect(parseFacts(factsText(one))).toEqual(one);
        expect(parseFacts(JSON.stringify({ ...JSON.parse(factsText(one)), ofTomorrow: more }))).toEqual(one);
      }),
      seeded,
    );
  });

  test('are ignored if the file is cut off, changed, or something else', async () => {
    const cut = fc.tuple(facts, fc.double({ min: 0, max: 0.99, noNaN: true }));
    await fc.assert(
      fc.property(cut, ([one, part]) => {
        const text = factsText(one).trimEnd();
        expect(parseFacts(text.slice(0, Math.floor(text.length * part)))).toBeUndefined();
      }),
      seeded,
    );
    await fc.assert(
      fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
        expect(parseFacts(text)).toBeUndefined();
      }),
      seeded,
    );
    const good = { version: 1, sizeBytes: 7 };
    expect(parseFacts(JSON.stringify(good))).toEqual({ sizeBytes: 7 });
    for (const wrong of [{ version: 2 }, { sizeBytes: -1 }, { sizeBytes: '7' }, { keys: 1.5 }, { createdAt: 'soon' }])
      expect(parseFacts(JSON.stringify({ ...good, ...wrong }))).toBeUndefined();
  });

  test.each([
    ['ns/demo/nightly-29400870-1f3c9a20.snap', 'ns/demo/nightly-29400870-1f3c9a20.json'],
    ['ns/demo/nightly.snap', undefined],
    ['backups/etcd-snapshot-1f3c9a20.zip', undefined],
  ])('of %s are in %s', (key, beside) => {
    expect(keyOfFacts(key)).toBe(beside);
  });

  describe('in a store', () => {
    let folder: string;
    let store: VolumeStore;
    const key = 'ns/demo/one-1f3c9a20.snap';
    beforeAll(async () => {
      folder = newFolder();
      store = new VolumeStore(folder);
    });

    test('count only for an archive of that size', async () => {
      await writeFacts(store, key, { sizeBytes: 9, keys: 3 });
      expect(await readFacts(store, { key, sizeBytes: 9 })).toEqual({ sizeBytes: 9, keys: 3 });
      expect(await readFacts(store, { key, sizeBytes: 8 })).toBeUndefined();
    });

    test('are ignored if another program has a large file under that name', async () => {
      await writeFile(join(folder, 'ns/demo/one-1f3c9a20.json'), ' '.repeat(20_000) + factsText({ sizeBytes: 9 }));
      expect(await readFacts(store, { key, sizeBytes: 9 })).toBeUndefined();
    });

    test('are deleted completely, and what remains after an error is not taken for another program’s file', async () => {
      expect(await store.check({ first: true })).toEqual([]);
      for (const _ of [1, 2]) await deleteFacts(store, key);
      expect(await readdir(join(folder, 'ns/demo'))).toEqual([]);
    });
  });
});
