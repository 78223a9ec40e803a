import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { sortKeys } from '../../../src/member/mvcc/sort-keys.ts';

const expectSorted = (keys: readonly string[]) =>
  expect(Array.from(sortKeys(keys), (place) => keys[place])).toEqual(keys.toSorted());

test('keys come in the order of their bytes, whatever they share', () => {
  const part = fc.constantFrom('\0', '\u0001', 'a', '\u00fe', '\u00ff', '/registry/', '\0\0\0\0\0', '\u00ff'.repeat(7));
  const key = fc.array(part, { minLength: 1, maxLength: 6 }).map((parts) => parts.join(''));
  fc.assert(fc.property(fc.uniqueArray(key, { maxLength: 2_000, size: 'max' }), expectSorted), {
    seed: 3,
    numRuns: 60,
  });
});

test.each([0, 1, 2, 13, 4_016, 4_017])('%i keys that each begin with the one before need no deep stack', (count) => {
  const keys = Array.from({ length: count }, (_, n) => '\u00ff'.repeat(n + 1));
  expectSorted(keys);
  expectSorted(keys.toReversed());
});
