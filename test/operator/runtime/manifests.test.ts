import { expect, test } from '@jest/globals';
import { same } from '../../../src/operator/runtime/manifests.ts';

test.each<[string, unknown, unknown, boolean]>([
  ['fields in another order', { a: 1, b: { c: 2, d: 3 } }, { b: { d: 3, c: 2 }, a: 1 }, true],
  ['a field that is undefined', { a: 1, b: undefined }, { a: 1 }, true],
  ['other text of the same length', { a: 'x' }, { a: 'y' }, false],
  ['fields that have changed places', { a: 'x', b: 'y' }, { a: 'y', b: 'x' }, false],
  ['a list in another order', [1, 2], [2, 1], false],
  ['nothing', undefined, {}, false],
  ['no object on either side', undefined, undefined, true],
])('%s', (_, one, other, isSame) => {
  expect(same(one, other)).toBe(isSame);
});
