/**
 * Sorts keys in memory, by their bytes. Keys in etcd share long beginnings, which a sort by comparisons reads again and
 * again. This is Bentley and Sedgewick's quicksort for strings, six bytes at a time, which reads each beginning once.
 */

/** Where the record of a key is. Valid until the next one. */
export interface RecordPlace {
  position: number;
  /** 0: the key is deleted. */
  length: number;
}

/** As many bytes as fit into an exact number, with three bits that tell where the key ends. */
const wordBytes = 6;
const ends = 8;
const goesOn = 7;
/** Below this many keys comparing them one by one is faster. */
const few = 12;

interface Part {
  readonly low: number;
  readonly high: number;
  readonly depth: number;
  /** `#words` already holds the words at this depth. */
  readonly isRead?: true;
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
  readonly #order: Uint32Array;
  /** The words to compare, in the same order. */
  readonly #words: Float64Array;
  #count = 0;
  #at = 0;

  /** `bytes`: room for all keys together. */
  constructor(bytes: number, keys: number) {
    this.#bytes = Buffer.allocUnsafeSlow(bytes);
    this.#starts = new Uint32Array(keys + 1);
    this.#positions = new Float64Array(keys);
    this.#lengths = new Uint32Array(keys);
    this.#order = new Uint32Array(keys);
    this.#words = new Float64Array(keys);
  }

  /** False when there is no room for it. */
  add(buffer: Buffer, keyAt: number, keyEnd: number, position: number, length: number): boolean {
    const number = this.#count;
    const start = this.#starts[this.#count]!;
    const end = start + keyEnd - keyAt;
    if (number === this.#order.length || end > this.#bytes.length) return false;
    buffer.copy(this.#bytes, start, keyAt, keyEnd);
    this.#starts[number + 1] = end;
    this.#positions[number] = position;
    this.#lengths[number] = length;
    this.#order[number] = number;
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
    this.#sort();
    const place = { position: 0, length: 0 };
    for (let at = 0; at < this.#count;) {
      let last = this.#order[at]!;
      for (at += 1; at < this.#count && this.#isEqual(last, this.#order[at]!); at++)
        last = Math.max(last, this.#order[at]!);
      this.#at = last;
      place.position = this.#positions[last]!;
      place.length = this.#lengths[last]!;
      yield place;
    }
  }

  #isEqual(a: number, b: number): boolean {
    const bytes = this.#bytes;
    const starts = this.#starts;
    const from = starts[a]!;
    const to = starts[a + 1]!;
    const start = starts[b]!;
    const end = starts[b + 1]!;
    return to - from === end - start && bytes.compare(bytes, start, end, from, to) === 0;
  }

  #sort(): void {
    const words = this.#words;
    const order = this.#order;
    // Keys from `low` to below `high` are the same in their first `depth` bytes.
    const parts: Part[] = [{ low: 0, high: this.#count, depth: 0 }];
    for (let part = parts.pop(); part !== undefined; part = parts.pop()) {
      const { low, high, depth } = part;
      if (part.isRead !== true) for (let at = low; at < high; at++) words[at] = this.#word(order[at]!, depth);
      if (high - low <= few) {
        this.#insert(part);
        continue;
      }
      // Random, so that no order of keys is slow.
      const pivot = words[low + Math.floor(Math.random() * (high - low))]!;
      let less = low;
      let at = low;
      let more = high;
      while (at < more) {
        const word = words[at]!;
        const number = order[at]!;
        const to = word < pivot ? less++ : word > pivot ? --more : at;
        if (to !== at) {
          words[at] = words[to]!;
          order[at] = order[to]!;
          words[to] = word;
          order[to] = number;
        }
        if (word <= pivot) at += 1;
      }
      parts.push({ low, high: less, depth, isRead: true }, { low: more, high, depth, isRead: true });
      if (pivot % ends === goesOn) parts.push({ low: less, high: more, depth: depth + wordBytes });
    }
  }

  #insert({ low, high, depth }: Part): void {
    const bytes = this.#bytes;
    const starts = this.#starts;
    const words = this.#words;
    const order = this.#order;
    for (let at = low + 1; at < high; at++) {
      const word = words[at]!;
      const number = order[at]!;
      let hole = at;
      for (; hole > low && words[hole - 1]! >= word; hole--) {
        const other = order[hole - 1]!;
        if (words[hole - 1] === word) {
          if (word % ends !== goesOn) break;
          const from = starts[other]! + depth;
          const to = starts[other + 1]!;
          if (bytes.compare(bytes, starts[number]! + depth, starts[number + 1]!, from, to) <= 0) break;
        }
        words[hole] = words[hole - 1]!;
        order[hole] = other;
      }
      words[hole] = word;
      order[hole] = number;
    }
  }

  /**
   * The next bytes of a key as a number, which also tells how many bytes there are: a key sorts before longer keys that
   * begin with it.
   */
  #word(number: number, depth: number): number {
    const at = this.#starts[number]! + depth;
    const left = this.#starts[number + 1]! - at;
    if (left > wordBytes) return this.#bytes.readUIntBE(at, wordBytes) * ends + goesOn;
    return left === 0 ? 0 : this.#bytes.readUIntBE(at, left) * 256 ** (wordBytes - left) * ends + left;
  }
}
