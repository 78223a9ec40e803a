import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { formatChangeKey } from '../../../src/archives/changes/change-keys.ts';
import { addEarlierChanges } from '../../../src/archives/changes/earlier-changes.ts';
import { packContents, unpacked } from '../../../src/archives/stores/packed-archives.ts';
import { type Store, StoreError } from '../../../src/archives/stores/store.ts';
import { parseStoredArchive } from '../../../src/archives/stores/survey-archives.ts';
import { VolumeStore } from '../../../src/archives/stores/volume/volume.ts';
import { newFolder } from '../../setup/folder.ts';

const archive = (name: string, revision: number) => ({
  held: {
    ...parseStoredArchive({ key: `shop/c/${name}-0badcafe.snap`, sizeBytes: 1 })!,
    takenAt: new Date(revision * 1000),
  },
  facts: { sizeBytes: 1, revision, clusterId: 'cafe' },
});
const contents = { count: 2, bytes: 2, pages: 1, earlier: [archive('old', 5), archive('new', 10)] };

type Stored = readonly [folder: string, first: number, last: number];

function storeWith(objects: readonly Stored[]): Store {
  const mount = newFolder();
  for (const [id, first, last] of objects) {
    const key = formatChangeKey({
      folder: `shop.changes/c/${id}/`,
      first,
      last,
      safeUntil: last * 1000,
      random: '0badcafe',
    });
    mkdirSync(dirname(join(mount, key)), { recursive: true });
    writeFileSync(join(mount, key), 'changes');
  }
  return new VolumeStore(mount);
}

test.each<[string, readonly Stored[], number | undefined]>([
  ['there are none', [], undefined],
  ['they end with it', [['cafe', 6, 10]], undefined],
  [
    'they go on',
    [
      ['cafe', 6, 12],
      ['cafe', 13, 20],
    ],
    20,
  ],
  [
    'they go on until a gap',
    [
      ['cafe', 6, 12],
      ['cafe', 14, 20],
    ],
    12,
  ],
  ['they are of another history', [['beef', 6, 20]], undefined],
])(
  'the newest archive says how far changes go after it, also in the result of a Job: %s',
  async (_, objects, revision) => {
    const found = await addEarlierChanges(storeWith(objects), contents, {});
    const expected = [undefined, revision && { revision, safeUntil: revision * 1000 }];
    for (const each of [found, unpacked(packContents(found))])
      expect(each?.earlier?.map(({ changes }) => changes)).toEqual(expected);
  },
);

test('archives come back although the credentials may not list changes, but not while the store is away', async () => {
  const failing = (code: StoreError['code']) =>
    Object.assign(storeWith([]), {
      list() {
        throw new StoreError(code, 'no');
      },
    });
  expect(await addEarlierChanges(failing('STORE_ACCESS_DENIED'), contents, {})).toEqual(contents);
  await expect(addEarlierChanges(failing('STORE_UNREACHABLE'), contents, {})).rejects.toThrow('no');
});
