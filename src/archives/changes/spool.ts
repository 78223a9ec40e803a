import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { writeAll } from '../../base/durable-files.ts';
import { openNameless, readAt, readBytes, withPlace } from '../format/file.ts';

/** Keeps bytes to read them again: few in memory, and more in a temporary file. */
export class Spool {
  sizeBytes = 0;
  readonly #folder: string;
  #waiting: Buffer[] = [];
  #writtenBytes = 0;
  #file: FileHandle | undefined;

  constructor(folder = tmpdir()) {
    this.#folder = folder;
  }

  async add(bytes: Uint8Array): Promise<void> {
    this.#waiting.push(Buffer.from(bytes));
    this.sizeBytes += bytes.length;
    if (this.sizeBytes - this.#writtenBytes < readBytes) return;
    try {
      this.#file ??= await openNameless(this.#folder);
      await writeAll(this.#file, Buffer.concat(this.#waiting));
    } catch (error) {
      throw withPlace(error, `archived changes in ${this.#folder}`);
    }
    this.#waiting = [];
    this.#writtenBytes = this.sizeBytes;
  }

  /** The caller may keep each piece. */
  async *pieces(): AsyncGenerator<Uint8Array, void, undefined> {
    for (let at = 0; at < this.#writtenBytes; at += readBytes) yield await readAt(this.#file!, at, readBytes);
    yield* this.#waiting;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}
