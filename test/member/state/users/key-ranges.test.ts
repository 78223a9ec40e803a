import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { KeyRange } from '../../../../src/member/mvcc/types.ts';
import { KeyRanges } from '../../../../src/member/state/users/key-ranges.ts';

const letters = 'abcdef';
const one = (key: string): KeyRange => ({ kind: 'one', key });
const span = (from: string, to: string): KeyRange => ({ kind: 'span', from, to });
const from = (key: string): KeyRange => ({ kind: 'from', from: key });

describe('key ranges', () => {
  test.each([
    ['two that touch cover a range across both', [span('a', 'c'), span('c', 'e')], span('b', 'd'), true],
    ['two with a gap do not', [span('a', 'c'), span('d', 'f')], span('b', 'e'), false],
    ['a key is not a prefix', [one('a')], one('ab'), false],
    ['a key covers no other key before the next one', [one('a')], span('a', 'b'), false],
    ['a range without an end covers every end', [from('b')], span('c', 'zzz'), true],
    ['a range with an end does not cover one without', [span('a', 'zzz')], from('b'), false],
    ['an open end includes every later range', [from('b'), span('c', 'd')], from('b'), true],
    ['nothing covers nothing', [], one('a'), false],
    ['a range that ends before it begins needs both ends covered', [span('a', 'f')], span('d', 'b'), true],
    ['… and is not covered by what begins between them', [span('c', 'f')], span('d', 'b'), false],
  ] as const)('%s', (_, ranges, asked, isCovered) => {
    expect(new KeyRanges(ranges).covers(asked)).toBe(isCovered);
  });

  test('cover a range exactly when every key of it is in one of them', async () => {
    const letter = fc.constantFrom(...letters);
    const range = fc.oneof(
      letter.map(one),
      letter.map(from),
      fc
        .tuple(letter, letter)
        .filter(([a, b]) => a < b)
        .map(([a, b]) => span(a, b)),
    );
    // Each letter, the key directly after it, and a key after all of them.
    const keys = [...[...letters].flatMap((key) => [key, `${key}\0`, `${key}x`]), 'zz'];
    const holds = (asked: KeyRange, key: string): boolean => {
      if (asked.kind === 'one') return key === asked.key;
      return key >= asked.from && (asked.kind === 'from' || key < asked.to);
    };
    await fc.assert(
      fc.property(fc.array(range, { maxLength: 6 }), range, (ranges, asked) => {
        const isCovered = keys.filter((key) => holds(asked, key)).every((key) => ranges.some((r) => holds(r, key)));
        expect(new KeyRanges(ranges).covers(asked)).toBe(isCovered);
      }),
      { seed: 19, numRuns: 3000 },
    );
  });
});
