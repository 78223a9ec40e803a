/**
 * Writes a state of the embedded engine with spaces after the JSON of its header. A new member then has room for its
 * own header, and takes the file as its first snapshot without a copy.
 */
import type { FileHandle } from 'node:fs/promises';
import { crc32c, followed } from '../../../base/crc/crc32c.ts';
import { writeAll } from '../../../base/durable-files.ts';
import { readWhole } from '../../format/read-whole.ts';
import { headerLengthAt, preambleBytes } from '../embedded/state-reader.ts';
import { checksumBytes, endState, sizeAt } from './embedded-end.ts';

/** Enough for nine members with the longest names. */
export const HEADER_BYTES = 16 << 10;

export class PaddedState {
  readonly #file: FileHandle;
  #position = HEADER_BYTES;

  constructor(file: FileHandle) {
    this.#file = file;
  }

  async write(chunk: Uint8Array): Promise<void> {
    await writeAll(this.#file, chunk, this.#position);
    this.#position += chunk.length;
  }

  /** Call it after the state was verified. Resolves to the file's size. */
  async end(): Promise<number> {
    const file = this.#file;
    const read = (at: number, length: number) => readWhole(file.fd, Buffer.alloc(length), HEADER_BYTES + at);
    const old = read(0, preambleBytes + read(0, preambleBytes).readUInt32LE(headerLengthAt));
    const checksumAt = Number(old.readBigUInt64LE(sizeAt)) - checksumBytes;
    const head = Buffer.concat([old, Buffer.alloc(HEADER_BYTES, ' ')]);
    head.writeBigUInt64LE(BigInt(HEADER_BYTES + checksumAt + checksumBytes), sizeAt);
    head.writeUInt32LE(head.length - preambleBytes, headerLengthAt);
    // The new checksum follows from the old one, so damage in the records still shows.
    const difference = followed(crc32c(0, old) ^ crc32c(0, head), checksumAt - old.length);
    const checksum = read(checksumAt, checksumBytes).readInt32LE() ^ difference;
    await writeAll(file, head, 0);
    return endState(file, HEADER_BYTES + checksumAt, checksum);
  }
}
