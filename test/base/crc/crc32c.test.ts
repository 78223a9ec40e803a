import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { crc32c, followed } from '../../../src/base/crc/crc32c.ts';
import { foldedFrom } from '../../../src/base/crc/fold.ts';

/** Follows the definition in RFC 3720, bit by bit. */
function slowly(bytes: Uint8Array): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return ~crc >>> 0;
}

test('equals that of RFC 3720, however the bytes are aligned and divided', async () => {
  expect(crc32c(0, Buffer.from('123456789'))).toBe(0xe3069283);
  const some = fc.uint8Array({ maxLength: 300 });
  const place = fc.nat({ max: 20 });
  await fc.assert(
    fc.property(some, place, place, (bytes, before, cut) => {
      const larger = new Uint8Array(before + bytes.length + 5).fill(7);
      larger.set(bytes, before);
      const end = before + bytes.length;
      const middle = Math.min(end, before + cut);
      expect(crc32c(crc32c(0, larger, before, middle), larger, middle, end)).toBe(slowly(bytes));
    }),
    { seed: 32, numRuns: 300 },
  );
});

test('equals it for bytes that are folded first, wherever their pieces end', async () => {
  const bytes = Uint8Array.from({ length: 60_000 }, (_, at) => Math.imul(at + 1, 2_654_435_761) >>> 24);
  // With 18,056 bytes, the first piece is full.
  const near = fc.tuple(fc.constantFrom(foldedFrom, 18_056, 34_440), fc.integer({ min: -9, max: 9 }));
  const length = fc.oneof(
    fc.integer({ min: foldedFrom, max: 59_000 }),
    near.map(([edge, by]) => edge + by),
  );
  await fc.assert(
    fc.property(fc.nat({ max: 20 }), length, (before, length) => {
      const end = before + length;
      expect(crc32c(crc32c(0, bytes, 0, before), bytes, before, end)).toBe(slowly(bytes.subarray(0, end)));
    }),
    { seed: 34, numRuns: 200 },
  );
});

test('of two parts can be combined to that of the whole, however long the second part is', async () => {
  const [one, other] = [fc.uint8Array({ maxLength: 50 }), fc.uint8Array({ maxLength: 300 })];
  await fc.assert(
    fc.property(one, other, (a, b) => {
      expect((followed(crc32c(0, a), b.length) ^ crc32c(0, b)) >>> 0).toBe(crc32c(crc32c(0, a), b));
    }),
    { seed: 33, numRuns: 300 },
  );
  // Lengths above 32 bits are exact, too.
  const [first, far] = [crc32c(0, Buffer.from('first')), 2 ** 33 + 5];
  expect(followed(followed(first, 2 ** 33), 5)).toBe(followed(first, far));
  expect(followed(first, far)).not.toBe(followed(first, 5));
});
