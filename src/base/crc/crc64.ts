/**
 * CRC-64 with the ECMA-182 polynomial, reflected, as in Go's `crc64.ECMA` and XZ. The description of a stored snapshot
 * has this checksum (HR-34).
 */
import { foldBy, foldedFrom } from './fold.ts';

const polynomial = 0xc96c5795d7870f42n;
const allOnes = 0xffffffffffffffffn;
const fold = foldBy([235, 209, 175, 149, 133, 75, 63, 57, 48, 35, 27, 0]);

/** The remainder of each byte, in two halves: the low one, then the high one. */
let table: Int32Array | undefined;

function newTable(): Int32Array {
  const halves = new Int32Array(2 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = BigInt(byte);
    for (let bit = 0; bit < 8; bit++) crc = crc & 1n ? (crc >> 1n) ^ polynomial : crc >> 1n;
    halves.set(halvesOf(crc), 2 * byte);
  }
  return halves;
}

const halvesOf = (crc: bigint): [number, number] => [Number(crc & 0xffffffffn) | 0, Number(crc >> 32n) | 0];

function byTable(register: bigint, bytes: Uint8Array): bigint {
  table ??= newTable();
  let [low, high] = halvesOf(register);
  for (let at = 0; at < bytes.length; at++) {
    const entry = 2 * ((low ^ bytes[at]!) & 255);
    low = ((low >>> 8) | (high << 24)) ^ table[entry]!;
    high = (high >>> 8) ^ table[entry + 1]!;
  }
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

/** The product of two remainders. As everywhere in a checksum, the highest power is in the lowest bit. */
function product(a: bigint, b: bigint): bigint {
  let sum = 0n;
  let shifted = b;
  for (let rest = a; rest !== 0n; rest = BigInt.asUintN(64, rest << 1n)) {
    if (rest >> 63n) sum ^= shifted;
    shifted = shifted & 1n ? (shifted >> 1n) ^ polynomial : shifted >> 1n;
  }
  return sum;
}

/** The factor for the last length: most parts have the same length. */
let lastShift = { bytes: 0, by: 1n << 63n };

/** The factor for a checksum that this many bytes follow. */
function shiftOf(bytes: number): bigint {
  if (lastShift.bytes === bytes) return lastShift.by;
  let by = 1n << 63n;
  // x to the power of 8, squared for each further bit of the length.
  let power = 1n << 55n;
  for (let rest = bytes; rest > 0; rest = Math.floor(rest / 2)) {
    if (rest % 2 === 1) by = product(power, by);
    power = product(power, power);
  }
  lastShift = { bytes, by };
  return by;
}

export class Crc64 {
  #crc = allOnes;

  update(bytes: Uint8Array): this {
    this.#crc = bytes.length < foldedFrom ? byTable(this.#crc, bytes) : byTable(0n, fold(this.#crc, bytes));
    return this;
  }

  /** As `update` with this many bytes, whose checksum `sum` is known. */
  append(sum: bigint, bytes: number): this {
    this.#crc = product(shiftOf(bytes), this.sum) ^ sum ^ allOnes;
    return this;
  }

  get sum(): bigint {
    return this.#crc ^ allOnes;
  }

  /** 16 lowercase hex digits. */
  digest(): string {
    return this.sum.toString(16).padStart(16, '0');
  }
}
