/**
 * Keeps bytes on the disk that would otherwise take memory. Only this process needs them, since log and snapshots hold all of them, too. So
 * nothing is synced here, and the file has no name. Reads are checked against checksums, because the next snapshot is made from them.
 */
import { closeSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { type DiskRoom, diskRoom, diskRoomNow, writeFully } from './disk.ts';
import { StorageError } from './storage-errors.ts';

/** Bytes that share a checksum, and so are read together. */
const blockBytes = 4_096;
const mebibyte = 1 << 20;
/** The share of the disk that stays free. */
const freeShare = 1 / 8;

/**
 * How many bytes of a disk the file may take. Log and snapshots need four times the data and 512 MiB (docs/start/production.md),
 * and the file may take the rest. If that is little, it may still be a small file.
 */
export const mostBytes = (diskBytes: number, dataBytes: number): number =>
  Math.max(Math.min(diskBytes / 16, 128 * mebibyte), diskBytes - 4 * dataBytes - 512 * mebibyte);

/** Bytes that are read ahead when a client reads in order. Keys that were written one after the other are mostly read like this. */
const aheadBytes = 15 * blockBytes;
/** The bytes that were read last. All reads share this memory, since new memory makes V8 collect garbage. */
let lastRead = Buffer.allocUnsafeSlow(aheadBytes + 2 * blockBytes);
const last = { of: undefined as StoredValues | undefined, from: 0, to: 0 };

const inBlocks = (length: number): number => Math.ceil(length / blockBytes) * blockBytes;

export interface ValueFileOptions {
  readonly folder: string;
  /** The largest size that the state may have. */
  readonly dataBytes: number;
  /** Called if bytes cannot be read back as they were written: then nothing can be relied on any more. */
  readonly onFailure: (error: StorageError) => void;
  readonly look?: (folder: string) => Promise<DiskRoom | undefined>;
  readonly lookNow?: (folder: string) => DiskRoom | undefined;
}

/** For a member with these flags. */
export const valueFileOf = (
  { dataDir: folder, quotaBackendBytes: quota }: { readonly dataDir: string; readonly quotaBackendBytes: number },
  onFailure: ValueFileOptions['onFailure'],
): ValueFile => new ValueFile({ folder, dataBytes: quota < 0 ? Number.POSITIVE_INFINITY : quota, onFailure });

export class ValueFile {
  readonly #options: ValueFileOptions;
  #fd: number | undefined;
  #closed = false;
  /** The newest write. */
  #writing: Promise<unknown> = Promise.resolve();
  #end = 0;
  /** Positions whose bytes are no longer used, by their length in whole blocks. */
  readonly #free = new Map<number, number[]>();
  readonly #held = new FinalizationRegistry<{ readonly position: number; readonly room: number }>(
    ({ position, room }) => this.#release(position, room),
  );

  constructor(options: ValueFileOptions) {
    this.#options = options;
  }

  /** Writes one after the other. `bytes` must not change until this resolves. Undefined if the disk has no room to spare. */
  write(bytes: Uint8Array): Promise<StoredValues | undefined> {
    const written = this.#writing.then(() => this.#write(bytes));
    this.#writing = written;
    return written;
  }

  async #write(bytes: Uint8Array): Promise<StoredValues | undefined> {
    const room = inBlocks(bytes.length);
    let position: number | undefined;
    try {
      const { folder, look = diskRoom } = this.#options;
      position = this.#takeFree(room) ?? this.#takeNew(room, await look(folder));
      if (position === undefined) return undefined;
      await writeFully({ fd: this.#open() }, bytes, position);
    } catch {
      if (position !== undefined) this.#release(position, room);
      return undefined;
    }
    return this.#keep(position, bytes);
  }

  /** As `write`, while everything else waits. */
  writeNow(bytes: Uint8Array): StoredValues | undefined {
    const room = inBlocks(bytes.length);
    let position: number | undefined;
    try {
      const { folder, lookNow = diskRoomNow } = this.#options;
      position = this.#takeFree(room) ?? this.#takeNew(room, lookNow(folder));
      if (position === undefined) return undefined;
      if (writeSync(this.#open(), bytes, 0, bytes.length, position) < bytes.length) throw new Error('the disk is full');
    } catch {
      if (position !== undefined) this.#release(position, room);
      return undefined;
    }
    return this.#keep(position, bytes);
  }

  #keep(position: number, bytes: Uint8Array): StoredValues {
    const stored = new StoredValues(this, position, bytes);
    this.#held.register(stored, { position, room: inBlocks(bytes.length) });
    return stored;
  }

  /**
   * Fills `into` with the bytes at `position`, and checks them. `sums` has the checksums of all blocks, and `firstSum` is the place of the
   * first one that is read.
   */
  read(into: Buffer, position: number, sums: Uint32Array, firstSum: number): void {
    try {
      for (let at = 0; at < into.length; ) {
        const length = readSync(this.#fd!, into, at, into.length - at, position + at);
        if (length === 0) throw new Error('the file is too short');
        at += length;
      }
      for (let at = 0, n = firstSum; at < into.length; at += blockBytes, n++) {
        if (crc32(into.subarray(at, at + blockBytes)) !== sums[n])
          throw new Error('a checksum is not that of the bytes');
      }
    } catch (error) {
      const why = `the disk of ${this.#options.folder} does not give back what was written: ${(error as Error).message}`;
      const failure = new StorageError('VALUES_UNREADABLE', why, error);
      this.#options.onFailure(failure);
      throw failure;
    }
  }

  /** Nothing can be read afterwards. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#writing;
    const fd = this.#fd;
    this.#fd = undefined;
    if (fd !== undefined) closeSync(fd);
  }

  /** The file has no name, so that it disappears with this process, even after a crash. */
  #open(): number {
    if (this.#closed) throw new Error('the file is closed');
    if (this.#fd !== undefined) return this.#fd;
    const path = join(this.#options.folder, 'values.tmp');
    rmSync(path, { force: true });
    this.#fd = openSync(path, 'wx+', 0o600);
    rmSync(path);
    return this.#fd;
  }

  #takeFree(room: number): number | undefined {
    return this.#free.get(room)?.pop();
  }

  #takeNew(room: number, disk: DiskRoom | undefined): number | undefined {
    if (disk === undefined || disk.free - room < disk.total * freeShare) return undefined;
    if (this.#end + room > mostBytes(disk.total, this.#options.dataBytes)) return undefined;
    this.#end += room;
    return this.#end - room;
  }

  #release(position: number, room: number): void {
    const free = this.#free.get(room);
    if (free === undefined) this.#free.set(room, [position]);
    else free.push(position);
  }
}

class StoredValues {
  readonly #file: ValueFile;
  readonly #position: number;
  readonly #length: number;
  readonly #sums: Uint32Array;

  constructor(file: ValueFile, position: number, bytes: Uint8Array) {
    this.#file = file;
    this.#position = position;
    this.#length = bytes.length;
    this.#sums = new Uint32Array(Math.ceil(bytes.length / blockBytes));
    for (let n = 0; n < this.#sums.length; n++)
      this.#sums[n] = crc32(bytes.subarray(n * blockBytes, (n + 1) * blockBytes));
  }

  read(at: number, length: number): Uint8Array {
    if (last.of !== this || at < last.from || at + length > last.to) this.#load(at, length);
    return new Uint8Array(lastRead.subarray(at - last.from, at - last.from + length));
  }

  #load(at: number, length: number): void {
    const readsOn = last.of === this ? at >= last.from && at <= last.to : at < blockBytes;
    const from = at - (at % blockBytes);
    const to = Math.min(inBlocks(at + length + (readsOn ? aheadBytes : 0)), this.#length);
    if (lastRead.length < to - from) lastRead = Buffer.allocUnsafeSlow(to - from);
    last.of = undefined;
    this.#file.read(lastRead.subarray(0, to - from), this.#position + from, this.#sums, from / blockBytes);
    last.of = this;
    last.from = from;
    last.to = to;
  }

  readAll(into: Uint8Array): void {
    const all = Buffer.from(into.buffer, into.byteOffset, this.#length);
    this.#file.read(all, this.#position, this.#sums, 0);
  }
}
