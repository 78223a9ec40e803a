/** CRC-32C (Castagnoli), sixteen bytes per step. Node's zlib has only the other CRC-32. */
import { foldBy, foldedFrom } from './fold.ts';

const polynomial = 0x82f63b78;
const fold = foldBy([209, 144, 54, 39, 14, 0]);
const steps = 16;
/** 256 remainders for each byte of a step. Those of its last byte come first. */
const table = new Int32Array(steps * 256);
let isFilled = false;

/**
 * Called at the first use: a member at rest never needs the table, and V8 would spend effort on optimising these loops.
 */
function fillTable(): void {
  isFilled = true;
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
    table[byte] = crc;
  }
  for (let at = 256; at < table.length; at++) {
    const before = table[at - 256]!;
    table[at] = (before >>> 8) ^ table[before & 255]!;
  }
}

/** From this length on, reading words is faster than reading bytes, though it takes a view of them. */
const worthIt = 64;
const isLittleEndian = new Uint8Array(Uint32Array.of(1).buffer)[0] === 1;

/** Extends the checksum `crc` by `bytes[start..end)`. Begin with 0, the checksum of no bytes. */
export function crc32c(crc: number, bytes: Uint8Array, start = 0, end = bytes.length): number {
  if (end - start >= foldedFrom) return crc32c(~0, fold(BigInt(~crc >>> 0), bytes.subarray(start, end)));
  if (!isFilled) fillTable();
  let c = ~crc;
  let i = start;
  // Words can only be read at offsets that are multiples of four.
  const aligned = i + (-(bytes.byteOffset + i) & 3);
  if (isLittleEndian && end - i >= worthIt) {
    for (; i < aligned; i++) c = table[(c ^ bytes[i]!) & 255]! ^ (c >>> 8);
    const count = ((end - i) >> 4) * 4;
    const words = new Int32Array(bytes.buffer, bytes.byteOffset + i, count);
    for (let at = 0; at < count; at += 4) {
      const first = c ^ words[at]!;
      // Constants instead of an array: until V8 has optimised it away, an array costs as much as all the rest.
      const second = words[at + 1]!;
      const third = words[at + 2]!;
      const fourth = words[at + 3]!;
      c =
        table[3840 + (first & 255)]! ^
        table[3584 + ((first >>> 8) & 255)]! ^
        table[3328 + ((first >>> 16) & 255)]! ^
        table[3072 + (first >>> 24)]! ^
        table[2816 + (second & 255)]! ^
        table[2560 + ((second >>> 8) & 255)]! ^
        table[2304 + ((second >>> 16) & 255)]! ^
        table[2048 + (second >>> 24)]! ^
        table[1792 + (third & 255)]! ^
        table[1536 + ((third >>> 8) & 255)]! ^
        table[1280 + ((third >>> 16) & 255)]! ^
        table[1024 + (third >>> 24)]! ^
        table[768 + (fourth & 255)]! ^
        table[512 + ((fourth >>> 8) & 255)]! ^
        table[256 + ((fourth >>> 16) & 255)]! ^
        table[fourth >>> 24]!;
    }
    i += count * 4;
  }
  for (; i < end; i++) c = table[(c ^ bytes[i]!) & 255]! ^ (c >>> 8);
  return ~c >>> 0;
}

/** The product of two remainders. As everywhere in a checksum, the lowest bit is the highest power. */
function product(a: number, b: number): number {
  let sum = 0;
  let shifted = b;
  for (let bit = 31; bit >= 0; bit--) {
    if ((a >>> bit) & 1) sum ^= shifted;
    shifted = shifted & 1 ? (shifted >>> 1) ^ polynomial : shifted >>> 1;
  }
  return sum;
}

/**
 * Joins checksums without reading the bytes again: that of `a` followed by `b` is
 * `followed(crc32c(0, a), b.length) ^ crc32c(0, b)`.
 */
export function followed(crc: number, bytes: number): number {
  let result = crc;
  // x to the power of 8, squared for each further bit of the length.
  let power = 1 << 23;
  for (let rest = bytes; rest > 0; rest = Math.floor(rest / 2)) {
    if (rest % 2 === 1) result = product(power, result);
    power = product(power, power);
  }
  return result >>> 0;
}

/** Undoes `followed`, a bit at a time: only for short lengths. */
export function preceded(crc: number, bytes: number): number {
  let result = crc | 0;
  for (let bit = 0; bit < 8 * bytes; bit++) result = result < 0 ? ((result ^ polynomial) << 1) | 1 : result << 1;
  return result >>> 0;
}
