/** Holds keys outside the heap, and gives the places of their records in the order of the keys. */
import { type ByteAt, compareKeys, sortKeys } from '../../../base/sort-keys.ts';

/** Where the record of a key is. Valid until the next one. */
export interface RecordPlace {
  position: number;
  /** 0: the key is deleted. */
  length: number;
}

/** How many bytes and keys are held at a time: 32 MiB, with the numbers that belong to each key. */
export const maxBytes = 20 * 1024 * 1024;
export const maxKeys = 400_000;

export class KeySort {
  readonly #bytes: Buffer;
  /** Where each key begins, and after the last one where it ends. */
  readonly #starts: Uint32Array;
  readonly #positions: Float64Array;
  readonly #lengths: Uint32Array;
  #count = 0;
  #at = 0;

  /** `bytes`: room for all keys together. */
  constructor(bytes: number, keys: number) {
    this.#bytes = Buffer.allocUnsafeSlow(bytes);
    this.#starts = new Uint32Array(keys + 1);
    this.#positions = new Float64Array(keys);
    this.#lengths = new Uint32Array(keys);
  }

  /** False when there is no room for it. */
  add(buffer: Buffer, keyAt: number, keyEnd: number, position: number, length: number): boolean {
    const number = this.#count;
    const start = this.#starts[this.#count]!;
    const end = start + keyEnd - keyAt;
    if (number === this.#lengths.length || end > this.#bytes.length) return false;
    buffer.copy(this.#bytes, start, keyAt, keyEnd);
    this.#starts[number + 1] = end;
    this.#positions[number] = position;
    this.#lengths[number] = length;
    this.#count = number + 1;
    return true;
  }

  clear(): void {
    this.#count = 0;
  }

  /** The key whose place `places` has yielded last. */
  get key(): Buffer {
    return this.#bytes.subarray(this.#starts[this.#at], this.#starts[this.#at + 1]);
  }

  /** The place of the last one of each key, in the order of keys. */
  *places(): Generator<RecordPlace, void, undefined> {
    const [bytes, starts] = [this.#bytes, this.#starts];
    const byteAt: ByteAt = (number, at) =>
      starts[number]! + at < starts[number + 1]! ? bytes[starts[number]! + at]! : -1;
    const order = sortKeys(this.#count, byteAt);
    const place = { position: 0, length: 0 };
    for (let rank = 0; rank < order.length; rank++) {
      const number = order[rank]!;
      if (rank + 1 < order.length && compareKeys(byteAt, number, order[rank + 1]!) === 0) continue;
      this.#at = number;
      place.position = this.#positions[number]!;
      place.length = this.#lengths[number]!;
      yield place;
    }
  }
}
