import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { sortKeys } from '../../src/base/sort-keys.ts';

function expectSorted(keys: readonly string[]): void {
  const order = sortKeys(keys.length, (place, at) => keys[place]!.codePointAt(at) ?? -1);
  expect([...order]).toEqual(
    [...keys.keys()].sort((a, b) => Number(keys[a]! > keys[b]!) - Number(keys[a]! < keys[b]!)),
  );
}

test('keys come in the order of their bytes, whatever they share, and equal ones keep their order', async () => {
  const part = fc.constantFrom('\0', '\u0001', 'a', '\u00fe', '\u00ff', '/registry/', '\0\0\0\0\0', '\u00ff'.repeat(7));
  const key = fc.array(part, { minLength: 1, maxLength: 6 }).map((parts) => parts.join(''));
  await fc.assert(fc.property(fc.array(key, { maxLength: 2_000, size: 'max' }), expectSorted), {
    seed: 3,
    numRuns: 60,
  });
});

test.each([0, 1, 2, 13, 2_000])('%i keys that each begin with the one before are sorted', (count) => {
  const keys = Array.from({ length: count }, (_, n) => '\u00ff'.repeat(n + 1));
  expectSorted(keys);
  expectSorted(keys.toReversed());
});
