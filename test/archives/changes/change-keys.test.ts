import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  changesPrefix,
  formatChangeKey,
  formatFolder,
  parseChangeKey,
  parseFolder,
  seekRevision,
  toArchivesPrefix,
  toChangesPrefix,
} from '../../../src/archives/changes/change-keys.ts';
import { checkKey, isKeyOfChanges, readingsOf } from '../../../src/archives/stores/archive-key.ts';
import { parseStoredArchive } from '../../../src/archives/stores/survey-archives.ts';

const anyFolder = fc.record(
  {
    prefix: fc.constantFrom(changesPrefix('prod', 'demo'), changesPrefix('a-1', 'my.changes')),
    clusterId: fc.stringMatching(/^[0-9a-f]{1,16}$/),
    beginning: fc.integer({ min: 1, max: 30 }),
  },
  { noNullPrototype: true },
);
const anyName = fc
  .tuple(anyFolder, fc.maxSafeNat(), fc.nat(), fc.integer({ min: 0, max: 4e12 }), fc.stringMatching(/^[0-9a-f]{8}$/))
  .map(([folder, most, count, safeUntil, random]) => {
    const last = Math.floor(most / 2);
    return { folder: formatFolder(folder), first: Math.max(1, last + 1 - count), last, safeUntil, random };
  });

test('a key tells its name again, can be written to every store, and is no archive', async () => {
  const property = fc.property(anyName, anyFolder, (name, folder) => {
    const key = checkKey(formatChangeKey(name));
    expect(parseChangeKey(key)).toEqual(name);
    expect([isKeyOfChanges(key), parseStoredArchive({ key, sizeBytes: 1 })]).toEqual([true, undefined]);
    expect(parseFolder(formatFolder(folder))).toEqual(folder);
    expect(toChangesPrefix(toArchivesPrefix(formatFolder(folder)))).toBe(folder.prefix);
  });
  await fc.assert(property, { seed: 1 });
});

test('a key sorts after the place of a revision exactly if its object reaches that revision', async () => {
  const property = fc.property(anyName, fc.integer({ min: -2, max: 2 }), fc.maxSafeNat(), (name, near, far) => {
    for (const revision of [Math.max(0, name.last + near), far])
      expect(formatChangeKey(name) > seekRevision(name.folder, revision)).toBe(name.last >= revision);
  });
  await fc.assert(property, { seed: 2 });
});

const good = 'prod.changes/demo/c1/0000000000000007-from-5-20261222T140330.000Z-0badcafe.log';

test.each([
  ['prod.changes', 'prod'],
  ['c1/', 'c1-1/'],
  ['c1/', 'c1/more/'],
  ['from-5', 'from-9'],
  ['from-5', 'from-0'],
  ['from-5', 'from-05'],
  ['0000000000000007', '9999999999999999'],
  ['1222T', '0230T'],
  ['1222T', '1322T'],
  ['2026', '1969'],
  ['.log', '.log.partial'],
])('a key with %s replaced by %s is not ours', (part, other) => {
  expect(parseChangeKey(good)).toBeDefined();
  expect(parseChangeKey(good.replace(part, other))).toBeUndefined();
});

test('a namespace may read its own changes, and not those of another', () => {
  expect(readingsOf(`backups/${good}`, 'backups', 'prod')).toEqual([good]);
  for (const namespace of ['pro', 'prod2', 'demo']) expect(readingsOf(good, undefined, namespace)).toEqual([]);
});
