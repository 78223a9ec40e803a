import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Store, StoredObject } from '../../../src/archives/stores/store.ts';
import { parseStoredArchive, survey } from '../../../src/archives/stores/survey-archives.ts';

const at = (minute: number) => new Date(Date.UTC(2026, 0, 1) + minute * 60_000);
const minutesOf = (date: Date) => Math.floor(date.getTime() / 60_000);
const keyOf = (cluster: string, minute: number) => `ns/${cluster}/nightly-${minutesOf(at(minute))}-0badcafe.snap`;

/** A store whose list has these objects. */
function listing(objects: () => Iterable<StoredObject>): Store {
  const list = async function* () {
    yield* objects();
  };
  return { location: 's3://bucket', list } as unknown as Store;
}

describe('the archives of a store', () => {
  test('are found among a hundred thousand keys, in any order, with any other files', async () => {
    const all = 100_000;
    const store = listing(function* () {
      for (let one = 0; one < all; one += 1) {
        // Each number once, in a mixed order.
        const minute = (one * 7919) % all;
        const key = keyOf(minute % 2 === 0 ? 'even' : 'odd', minute);
        yield { key, sizeBytes: 10, modifiedAt: at(all) };
        if (one % 1000 === 0) yield { key: key.replace('.snap', '.json'), sizeBytes: 300 };
        if (one % 10_000 === 0) yield { key: `ns/${minute}/readme.txt`, sizeBytes: 1 };
      }
    });
    const { newest, ...sums } = await survey(store, { max: 2, group: ({ cluster }) => cluster });
    expect(sums).toEqual({ count: all, bytes: 10 * all, others: 10, pages: 101 });
    expect(newest.map(({ key }) => key)).toEqual(
      [4, 3, 2, 1].map((before) => keyOf(before % 2 === 0 ? 'even' : 'odd', all - before)),
    );
  });

  test('are counted once if a server repeats its pages, from any page on', async () => {
    await fc.assert(
      fc.property(fc.nat({ max: 40 }), fc.integer({ min: 1, max: 40 }), async (before, circle) => {
        const store = listing(function* () {
          for (let one = 0; ; one = one + 1 < before + circle ? one + 1 : before)
            yield { key: keyOf('demo', one), sizeBytes: 1 };
        });
        await expect(survey(store, { max: 1 })).rejects.toMatchObject({ code: 'STORE_ANSWER_INVALID' });
      }),
      { seed: 20261221, numRuns: 100 },
    );
  });

  test.each<[string, StoredObject, object | undefined]>([
    [
      'finds the time in the name, also in a copied store',
      { key: 'ns/demo/nightly-29400870-1f3c9a20.snap', sizeBytes: 5, modifiedAt: new Date('2027-05-01') },
      { snapshot: 'nightly-29400870', takenAt: new Date(29_400_870 * 60_000) },
    ],
    [
      'takes no date for a minute',
      { key: 'ns/demo/before-20261221-1f3c9a20.snap', sizeBytes: 5, modifiedAt: at(7) },
      { snapshot: 'before-20261221', takenAt: at(7) },
    ],
    [
      'does not believe a time in the future',
      { key: 'ns/demo/nightly-99400870-1f3c9a20.snap', sizeBytes: 5, modifiedAt: at(7) },
      { takenAt: at(7) },
    ],
    ['counts a malformed size as zero', { key: 'a/b/c-1f3c9a20.snap', sizeBytes: Number.NaN }, { sizeBytes: 0 }],
    ['leaves out files in deeper folders', { key: 'a/b/c/d-1f3c9a20.snap', sizeBytes: 1 }, undefined],
    ['leaves out files without a uid', { key: 'a/b/snapshot.snap', sizeBytes: 1 }, undefined],
  ])('%s', (_, object, expected) => {
    const held = parseStoredArchive(object);
    if (expected === undefined) expect(held).toBeUndefined();
    else expect(held).toMatchObject(expected);
  });
});
