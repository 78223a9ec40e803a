/** The hash of a state is the same, however much room there is to sort its values. */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { engineTypes } from '../../../../src/api/engine.ts';
import { chooseSortBuffer } from '../../../../src/archives/state/digest/sort-buffer.ts';
import { EtcdFile } from '../../../../src/archives/state/embedded/etcd-file.ts';
import { stateForms } from '../../../../src/archives/state/state-forms.ts';
import { MvccStore } from '../../../../src/member/mvcc/store.ts';
import { hashKeysAt } from '../../../../src/member/state/hash-keys.ts';
import { ValueFile } from '../../../../src/member/storage/value-file.ts';
import { hashOf, put } from '../../../member/mvcc/operations.ts';
import { newFolder } from '../../../setup/folder.ts';
import { sampleMeta } from '../../format/samples.ts';
import { fingerprintAt } from '../random-store.ts';

const [MB, GB] = [1e6, 1e9];
const folder = newFolder();

/** 40 MB of live values, in another order than that of their keys. */
function fill(store = new MvccStore()): MvccStore {
  for (let n = 0; n < 1_100; n++)
    store.put({ ...put(`k${(n * 337) % 1_000}`, ''), value: Buffer.alloc((n % 3) * 40_000, `${n} `) });
  return store;
}
const store = fill();
const expected = fingerprintAt(store, store.revision);

function expectProgress(shares: readonly number[]): void {
  expect(shares).toEqual(shares.toSorted((a, b) => a - b));
  expect(new Set(shares.map((share) => share.toFixed(1))).size).toBeGreaterThan(5);
  expect(shares.at(-1)).toBeLessThanOrEqual(1);
}

test.each(engineTypes)('in a file of %s', async (engine) => {
  await using file = await open(join(folder, engine), 'w+');
  const converted = engine === 'Etcd' ? new EtcdFile(sampleMeta(0), file) : undefined;
  for (const slice of store.snapshot({ index: 1, term: 1, attachment: {} }).slices())
    await (converted?.write(slice) ?? file.write(slice));
  await converted?.end();
  const history = await stateForms[engine].openHistory(file);
  for (const sortBufferBytes of [0, 25 * MB, GB]) {
    const shares: number[] = [];
    expect(
      await history.fingerprint(store.revision, {
        folder,
        sortBufferBytes: sortBufferBytes,
        onHashed: (share) => shares.push(share),
      }),
    ).toMatchObject(expected);
    expectProgress(shares);
  }
});

test.each([
  ['room', 100 * GB, folder],
  // Any temporary file would fail there.
  ['only the room that its log needs', 12 * GB, '/nowhere'],
])('in a member with %s', async (_, free, lentFolder) => {
  const room = { free: 100 * GB, total: 100 * GB };
  const options = { folder, dataBytes: 2 * GB, keptBytes: MB, look: () => room };
  await using values = new ValueFile(options);
  const own = new MvccStore();
  own.leaveValuesTo(values);
  fill(own);
  [room.free, options.folder] = [free, lentFolder];
  const shares: number[] = [];
  const hashing = hashKeysAt(own, own.revision, values, {
    onHashed: (share) => shares.push(share),
    withRecordsHash: true,
  });
  own.put(put('k1', 'later'));
  own.compact(own.revision);
  while (own.sweep());
  const restored = fill();
  restored.compact(restored.revision);
  expect(await hashing).toMatchObject({ hash: expected.hash, recordsHash: hashOf(restored).hash });
  expectProgress(shares);
});

test.each<[string, object, unknown]>([
  ['a large disk', {}, 30 * GB],
  ['memory for the whole file', { memoryBytes: 16 * GB }, 'cached'],
  ['a node that is near eviction', { freeBytes: 20.5 * GB }, 'lacking'],
  ['a limit for one copy of the data', { limitBytes: 5.5 * GB }, 'lacking'],
  ['a limit for two', { limitBytes: 10 * GB }, 2.5 * GB],
])('a Job with 5 GB and %s', (_, more, room) => {
  const usual = {
    memoryBytes: 512 << 20,
    freeBytes: 80 * GB,
    diskBytes: 100 * GB,
    limitBytes: Number.POSITIVE_INFINITY,
  };
  expect(chooseSortBuffer(5 * GB, { ...usual, ...more })).toBe(room);
});
