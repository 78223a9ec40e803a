/** Reads chosen records of a large file in any order, while the disk reads that file only once, in large pieces. */
import type { FileHandle } from 'node:fs/promises';
import { Piles } from '../format/piles.ts';
import { readWhole } from '../format/read-whole.ts';

const WINDOW_BYTES = 1 << 20;

export interface RecordListOptions {
  /** For a temporary file with the size of the records. */
  readonly folder: string;
  readonly signal?: AbortSignal | undefined;
}

export class RecordList {
  #positions = new Float64Array(1024);
  #lengths = new Uint32Array(1024);
  #count = 0;
  sizeBytes = 0;

  get count(): number {
    return this.#count;
  }

  /** Call it in the order in which the records are wanted. */
  add(position: number, length: number): void {
    if (this.#count === this.#lengths.length) {
      const positions = this.#positions;
      const lengths = this.#lengths;
      [this.#positions, this.#lengths] = [new Float64Array(2 * this.#count), new Uint32Array(2 * this.#count)];
      this.#positions.set(positions);
      this.#lengths.set(lengths);
    }
    this.#positions[this.#count] = position;
    this.#lengths[this.#count++] = length;
    this.sizeBytes += length;
  }

  /** Yields the records as `Piles.take` does. Before that, `onDealt` gets how many of their bytes were read. */
  async *readFrom(
    fd: number,
    { folder, signal }: RecordListOptions,
    onDealt: (bytes: number) => void,
  ): AsyncGenerator<Buffer[], void, undefined> {
    await using piles = new Piles(this.#lengths.subarray(0, this.#count), folder);
    for await (const { dealtBytes } of this.#deal(fd, piles)) {
      signal?.throwIfAborted();
      onDealt(dealtBytes);
    }
    yield* piles.take();
  }

  /**
   * Empties the file, and then yields the records as `Piles.take` does. The file shrinks as the temporary one grows. So
   * a caller can write them back without room for a second copy.
   */
  async *takeFrom(file: FileHandle, { folder, signal }: RecordListOptions): AsyncGenerator<Buffer[], void, undefined> {
    await using piles = new Piles(this.#lengths.subarray(0, this.#count), folder);
    for await (const { from } of this.#deal(file.fd, piles)) {
      signal?.throwIfAborted();
      await file.truncate(from);
    }
    await file.truncate(0);
    yield* piles.take();
  }

  /** Works from the end of the file to its beginning, and yields where the records begin that it has dealt. */
  async *#deal(fd: number, piles: Piles): AsyncGenerator<{ from: number; dealtBytes: number }, void, undefined> {
    const positions = this.#positions;
    const lengths = this.#lengths;
    // The ranks of each window are a linked list.
    const next = new Int32Array(this.#count);
    const windows = new Map<number, { first: number; from: number; end: number }>();
    for (let rank = this.#count - 1; rank >= 0; rank--) {
      const position = positions[rank]!;
      const number = Math.floor(positions[rank]! / WINDOW_BYTES);
      const window = windows.get(number) ?? { first: -1, from: position, end: 0 };
      if (window.first === -1) windows.set(number, window);
      next[rank] = window.first;
      window.first = rank;
      window.from = Math.min(window.from, position);
      window.end = Math.max(window.end, position + lengths[rank]!);
    }
    let bytes = Buffer.of();
    let dealtBytes = 0;
    for (const { first, from, end } of [...windows.values()].sort((a, b) => b.from - a.from)) {
      if (bytes.length < end - from) bytes = Buffer.allocUnsafeSlow(2 * (end - from));
      readWhole(fd, bytes.subarray(0, end - from), from);
      for (let rank = first; rank !== -1; rank = next[rank]!) {
        const at = positions[rank]! - from;
        const writing = piles.put(rank, bytes.subarray(at, at + lengths[rank]!));
        if (writing) await writing;
        dealtBytes += lengths[rank]!;
      }
      yield { from, dealtBytes };
    }
  }
}
