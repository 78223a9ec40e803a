/**
 * Takes records in any order, and gives them back in the order of their ranks. Each record goes to the pile of its
 * neighbours in a temporary file, and a pile fits into memory. So the disk sees only large reads and writes.
 */
import { writeSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { writeAll } from '../../base/durable-files.ts';
import { openNameless, withPlace } from './file.ts';

/** Up to this size, no file is needed. */
export const PILE_BYTES = 16 << 20;
const MIN_WRITE_BYTES = 64 << 10;
const BATCH_BYTES = 256 << 10;

interface Pile {
  /** Its ranks begin here. */
  readonly first: number;
  end: number;
  sizeBytes: number;
  position: number;
  written: number;
  /** Holds the bytes from `written` to `filled`. */
  waiting: Buffer;
  filled: number;
}

export class Piles implements AsyncDisposable {
  readonly #folder: string;
  readonly #lengths: Uint32Array;
  readonly #piles: Pile[] = [];
  /** By rank: the number of the record's pile, and after `put` its place in that pile. */
  readonly #places: Uint32Array;
  #file: FileHandle | undefined;

  /** `lengths`: of all records, by rank. */
  constructor(lengths: Uint32Array, folder: string, pileBytes = PILE_BYTES) {
    this.#folder = folder;
    this.#lengths = lengths;
    this.#places = new Uint32Array(lengths.length);
    const piles = this.#piles;
    for (let rank = 0; rank < lengths.length; rank++) {
      if ((piles.at(-1)?.sizeBytes ?? pileBytes) >= pileBytes)
        piles.push({ first: rank, end: 0, sizeBytes: 0, position: 0, written: 0, waiting: Buffer.of(), filled: 0 });
      const pile = piles.at(-1)!;
      pile.sizeBytes += lengths[rank]!;
      pile.end = rank + 1;
      this.#places[rank] = piles.length - 1;
    }
    // The first pile lies last, so that the file shrinks while it is read.
    let position = 0;
    const writeBytes = Math.max(Math.min(pileBytes, MIN_WRITE_BYTES), Math.floor(pileBytes / 2 / piles.length));
    for (const pile of piles.toReversed()) {
      pile.position = position;
      pile.waiting = Buffer.allocUnsafeSlow(piles.length === 1 ? pile.sizeBytes : writeBytes);
      position += pile.sizeBytes;
    }
  }

  /** Call it once for each rank. If it returns a promise, wait for that before the next call. */
  put(rank: number, record: Uint8Array): Promise<void> | undefined {
    const writes = this.#place(rank, record);
    return writes && this.#write(writes);
  }

  /** As `put`, while everything else waits. Call `open` first. */
  putNow(rank: number, record: Uint8Array): void {
    for (const [bytes, position] of this.#place(rank, record) ?? [])
      for (let at = 0; at < bytes.length;) at += writeSync(this.#file!.fd, bytes, at, bytes.length - at, position + at);
  }

  async open(): Promise<void> {
    if (this.#piles.length > 1) this.#file ??= await openNameless(this.#folder);
  }

  /** Undefined if the record only waits in memory. */
  #place(rank: number, record: Uint8Array): Writes | undefined {
    const pile = this.#piles[this.#places[rank]!]!;
    const used = pile.filled - pile.written;
    this.#places[rank] = pile.filled;
    pile.filled += record.length;
    if (used + record.length > pile.waiting.length) return spill(pile, used, record);
    pile.waiting.set(record, used);
    return undefined;
  }

  async #write(writes: Writes): Promise<void> {
    await this.open();
    try {
      for (const [bytes, position] of writes) await writeAll(this.#file!, bytes, position);
    } catch (error) {
      throw withPlace(error, `the records that are sorted in ${this.#folder}`);
    }
  }

  /** Waits until the disk has what was written so far. */
  async sync(): Promise<void> {
    await this.#file?.datasync();
  }

  /** Yields some records at a time. They are valid until the next ones are asked for. */
  async *take(): AsyncGenerator<Buffer[], void, undefined> {
    const memory = Buffer.allocUnsafeSlow(this.#file ? Math.max(...this.#piles.map(({ sizeBytes }) => sizeBytes)) : 0);
    for (const pile of this.#piles) {
      const bytes = pile.written === 0 ? pile.waiting : await this.#read(pile, memory);
      for (let rank = pile.first; rank < pile.end;) {
        const batch: Buffer[] = [];
        for (let size = 0; rank < pile.end && size < BATCH_BYTES; size += this.#lengths[rank++]! + 64)
          batch.push(bytes.subarray(this.#places[rank], this.#places[rank]! + this.#lengths[rank]!));
        yield batch;
      }
    }
  }

  async #read({ position, written, waiting, filled }: Pile, into: Buffer): Promise<Buffer> {
    for (let at = 0; at < written;) {
      const { bytesRead } = await this.#file!.read(into, at, written - at, position + at);
      if (bytesRead === 0) throw new Error(`a temporary file in ${this.#folder} has lost its end`);
      at += bytesRead;
    }
    await this.#file!.truncate(position);
    waiting.copy(into, written, 0, filled - written);
    return into;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }
}

/** Each must be done before the next is asked for. */
type Writes = Iterable<readonly [bytes: Uint8Array, position: number]>;

function* spill(pile: Pile, used: number, record: Uint8Array): Writes {
  const fits = record.length <= pile.waiting.length;
  for (const bytes of [pile.waiting.subarray(0, used), ...(fits ? [] : [record])]) {
    yield [bytes, pile.position + pile.written];
    pile.written += bytes.length;
  }
  if (fits) pile.waiting.set(record);
}
