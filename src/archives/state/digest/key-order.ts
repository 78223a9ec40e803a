/**
 * Sorts millions of keys in bounded memory. What does not fit is sorted in pieces, written to a file, and merged from
 * there. Of a key that comes several times only the last one counts.
 */
import { readSync, writeSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { EngineError } from '../../../base/engine-error.ts';
import { openNameless, withPlace } from '../../format/file.ts';
import type { KeySort, RecordPlace } from './key-sort.ts';

const headBytes = 16;
const bufferBytes = 128 * 1024;

export class KeyOrder {
  readonly #folder: string;
  readonly #file: FileHandle;
  readonly #sort: KeySort;
  readonly #runs: { readonly from: number; readonly to: number }[] = [];
  #written = 0;

  private constructor(folder: string, file: FileHandle, sort: KeySort) {
    this.#folder = folder;
    this.#file = file;
    this.#sort = sort;
  }

  static async open(folder: string, sort: KeySort): Promise<KeyOrder> {
    return new KeyOrder(folder, await openNameless(folder), sort);
  }

  async close(): Promise<void> {
    await this.#file.close();
  }

  /** The key is in the buffer between `keyAt` and `keyEnd`. */
  add(buffer: Buffer, keyAt: number, keyEnd: number, position: number, length: number): void {
    if (this.#sort.add(buffer, keyAt, keyEnd, position, length)) return;
    this.#spill();
    if (!this.#sort.add(buffer, keyAt, keyEnd, position, length))
      throw new EngineError('ENGINE_SNAPSHOT_CORRUPT', `in the snapshot a key has ${keyEnd - keyAt} bytes`);
  }

  /** Yields the last place of each key, in the order of keys. No key can be added after that. */
  *places(): Generator<RecordPlace, void, undefined> {
    if (this.#runs.length === 0) {
      yield* this.#sort.places();
      return;
    }
    this.#spill();
    // The next key of each run, in descending order: the last one is taken first. Of equal keys, that of the latest run
    // is taken first.
    const waiting: Run[] = [];
    const put = (run: Run) => {
      if (!run.next()) return;
      let low = 0;
      let high = waiting.length;
      while (low < high) {
        const middle = (low + high) >>> 1;
        if (run.compare(waiting[middle]!) > 0) high = middle;
        else low = middle + 1;
      }
      waiting.splice(low, 0, run);
    };
    for (const [at, { from, to }] of this.#runs.entries()) put(new Run(this.#file.fd, from, to, at));
    const last = { key: Buffer.alloc(1024), length: -1 };
    for (let run = waiting.pop(); run !== undefined; run = waiting.pop()) {
      const { key } = run;
      if (key.length !== last.length || key.compare(last.key, 0, last.length) !== 0) {
        if (key.length > last.key.length) last.key = Buffer.alloc(2 * key.length);
        last.length = key.copy(last.key);
        yield run;
      }
      put(run);
    }
  }

  #spill(): void {
    const from = this.#written;
    let buffer = Buffer.allocUnsafe(bufferBytes);
    let used = 0;
    const flush = () => {
      for (let at = 0; at < used;) {
        const bytes = writeSync(this.#file.fd, buffer, at, used - at, this.#written);
        at += bytes;
        this.#written += bytes;
      }
      used = 0;
    };
    try {
      for (const { position, length } of this.#sort.places()) {
        const key = this.#sort.key;
        const size = headBytes + key.length;
        if (used + size > buffer.length) flush();
        if (size > buffer.length) buffer = Buffer.allocUnsafe(size);
        buffer.writeUInt32LE(key.length, used);
        buffer.writeUInt32LE(length, used + 4);
        buffer.writeDoubleLE(position, used + 8);
        key.copy(buffer, used + headBytes);
        used += size;
      }
      flush();
    } catch (error) {
      throw withPlace(error, `the keys of the snapshot in ${this.#folder}`);
    }
    this.#runs.push({ from, to: this.#written });
    this.#sort.clear();
  }
}

/** One sorted piece of the file, a key at a time. */
class Run implements RecordPlace {
  key = Buffer.alloc(0);
  position = 0;
  length = 0;
  readonly #fd: number;
  readonly #number: number;
  readonly #to: number;
  #buffer = Buffer.allocUnsafe(bufferBytes);
  #from: number;
  #at = 0;
  #filled = 0;

  constructor(fd: number, from: number, to: number, number: number) {
    this.#fd = fd;
    this.#from = from;
    this.#to = to;
    this.#number = number;
  }

  next(): boolean {
    if (!this.#has(headBytes)) return false;
    const size = this.#buffer.readUInt32LE(this.#at);
    this.#has(headBytes + size);
    const buffer = this.#buffer;
    const at = this.#at;
    this.length = buffer.readUInt32LE(at + 4);
    this.position = buffer.readDoubleLE(at + 8);
    this.key = buffer.subarray(at + headBytes, at + headBytes + size);
    this.#at += headBytes + size;
    return true;
  }

  compare(other: Run): number {
    return this.key.compare(other.key) || other.#number - this.#number;
  }

  #has(size: number): boolean {
    const left = this.#filled - this.#at;
    if (left >= size) return true;
    if (left === 0 && this.#from === this.#to) return false;
    const buffer = size > this.#buffer.length ? Buffer.allocUnsafe(2 * size) : this.#buffer;
    this.#buffer.copy(buffer, 0, this.#at, this.#filled);
    this.#buffer = buffer;
    this.#at = 0;
    this.#filled = left;
    while (this.#filled < size) {
      const wanted = Math.min(buffer.length - this.#filled, this.#to - this.#from);
      const bytes = readSync(this.#fd, buffer, this.#filled, wanted, this.#from);
      if (bytes === 0) throw new Error('the file of sorted keys has lost its end');
      this.#from += bytes;
      this.#filled += bytes;
    }
    return true;
  }
}
