import { expect, test } from '@jest/globals';
import { Crc64 } from '../../../src/base/crc/crc64.ts';
import { foldedFrom } from '../../../src/base/crc/fold.ts';

/** Follows the definition, one bit at a time. */
function bitwise(bytes: Uint8Array): string {
  let crc = 0xffffffffffffffffn;
  for (const byte of bytes) {
    crc ^= BigInt(byte);
    for (let bit = 0; bit < 8; bit++) crc = crc & 1n ? (crc >> 1n) ^ 0xc96c5795d7870f42n : crc >> 1n;
  }
  return (crc ^ 0xffffffffffffffffn).toString(16).padStart(16, '0');
}

test('has the published check value, and that of an empty input', () => {
  expect(new Crc64().update(Buffer.from('123456789')).digest()).toBe('995dc9bbdf1939fa');
  expect(new Crc64().digest()).toBe('0000000000000000');
});

test('gives the same result however the bytes are divided and aligned', () => {
  const bytes = Uint8Array.from({ length: 70_001 }, (_, at) => Math.imul(at + 1, 2_654_435_761) >>> 24);
  const whole = bitwise(bytes);
  for (const length of [
    1,
    15,
    16,
    17,
    4_099,
    foldedFrom - 1,
    foldedFrom,
    foldedFrom + 3,
    18_264,
    18_265,
    65_536,
    65_537,
    bytes.length,
  ]) {
    const crc = new Crc64();
    const joined = new Crc64();
    for (let at = 0; at < bytes.length; at += length) {
      const part = bytes.subarray(at, at + length);
      crc.update(part);
      if (length < 4_000) continue;
      joined.append(new Crc64().update(part).sum, part.length);
    }
    expect(crc.digest()).toBe(whole);
    if (length >= 4_000) expect(joined.append(0n, 0).digest()).toBe(whole);
  }
});
