/**
 * Keeps values on the disk that would otherwise take memory (ADR 16). Those that a snapshot has are read from its file.
 * Those that a start has replayed are read from the log. Newer ones go to a file without a name. That is never synced,
 * since the log has them, too.
 */

import type { Log } from '../../base/log.ts';
import { collectGarbage } from '../../base/release-memory.ts';
import { CheckedBytes, type CheckedFile, inBlocks } from './checked-bytes.ts';
import { type Disk, type DiskSize, type NamelessFile, type OpenFile, readDiskSizeNow, realDisk } from './disk.ts';
import type { SegmentPart, SummedSegment } from './left-entries.ts';
import { ReadQueue } from './read-queue.ts';
import { retainedSnapshots } from './snapshots.ts';
import { StorageError } from './storage-errors.ts';

const mebibyte = 1 << 20;
/** The share of the disk that stays free. */
const freeShare = 1 / 8;
/** 8 GiB of log. Clients need the other descriptors. */
const MAX_OPEN_FILES = 512;
const warnEveryMs = 600_000;

/**
 * How many bytes of a disk the file may take. Log and snapshots need four times the data and 512 MiB
 * (docs/start/production.md), and the file may take the rest. If that is little, it may still be a small file.
 */
export const computeMaxBytes = (diskBytes: number, dataBytes: number): number =>
  Math.max(Math.min(diskBytes / 16, 128 * mebibyte), diskBytes - 4 * dataBytes - 512 * mebibyte);

export interface ValueFileOptions {
  readonly folder: string;
  /** The largest size that the state may have. */
  readonly dataBytes: number;
  /** Bytes of the disk that stay free, beside the usual share. */
  readonly reservedBytes?: number;
  /**
   * Called if bytes cannot be read back as they were written: then nothing can be relied on any more. The read throws,
   * too.
   */
  readonly onFailure?: ((error: StorageError) => void) | undefined;
  readonly log?: Pick<Log, 'warn'>;
  /**
   * How many bytes of the newest values stay in memory: watchers and clients soon read most of them again. Default: 16
   * MiB.
   */
  readonly keptBytes?: number;
  /** Tests put faults here. */
  readonly disk?: Disk;
  readonly isSlow?: () => boolean;
  readonly look?: (folder: string) => DiskSize | undefined;
}

interface AdoptedFile {
  readonly file: OpenFile;
  readonly sizeBytes: number;
  readonly kind: 'snapshot' | 'segment';
}

export class ValueFile {
  readonly keptBytes: number;
  readonly #options: ValueFileOptions;
  readonly #disk: Disk;
  #file: NamelessFile | undefined;
  readonly #checked: CheckedFile;
  readonly #reads = new ReadQueue();
  #closed = false;
  /** The newest write. */
  #writing: Promise<unknown> = Promise.resolve();
  #end = 0;
  #lentBytes = 0;
  #warnAfter = 0;
  /** Positions whose bytes are no longer used, by their length in whole blocks. */
  readonly #free = new Map<number, number[]>();
  readonly #held = new FinalizationRegistry<{ readonly position: number; readonly room: number }>(
    ({ position, room }) => this.#release(position, room),
  );
  /**
   * Oldest first. A call or a watcher may still read a value that the state has dropped, so only V8 knows when one can
   * be closed.
   */
  readonly #adopted = new Set<AdoptedFile>();
  readonly #unread = new FinalizationRegistry<AdoptedFile>((adopted) => void this.#closeAdopted(adopted));
  /** The part of the log that is being replayed. `stored` is absent if there is no room to keep its segment open. */
  #replayed: (SegmentPart & { readonly stored: CheckedBytes | undefined }) | undefined;

  constructor(options: ValueFileOptions) {
    this.#options = options;
    this.#disk = options.disk ?? realDisk;
    this.keptBytes = options.keptBytes ?? 16 * mebibyte;
    this.#checked = this.#check('the file of newer values', () => this.#file);
  }

  /**
   * Another one, for a state that is only read before the member serves. Closing it frees its room at once. With
   * `snapshotBytes`, it may take all of the disk that a snapshot of that size leaves.
   */
  openScratch(snapshotBytes?: number): ValueFile {
    const rule = snapshotBytes === undefined ? {} : { dataBytes: 0, reservedBytes: snapshotBytes };
    return new ValueFile({ ...this.#options, ...rule, onFailure: undefined });
  }

  /**
   * Writes one after the other. `bytes` must not change until this resolves. Undefined if the disk has no room to
   * spare.
   */
  write(bytes: Uint8Array): Promise<CheckedBytes | undefined> {
    const written = this.#writing.then(async () => {
      const position = this.#take(bytes);
      if (position === undefined) return undefined;
      return this.#file!.write(bytes, position).then(
        () => this.#keep(position, bytes),
        (error: unknown) => this.#giveBack(position, bytes, error),
      );
    });
    this.#writing = written;
    return written;
  }

  /** As `write`, while everything else waits. */
  writeNow(bytes: Uint8Array): CheckedBytes | undefined {
    const position = this.#take(bytes);
    if (position === undefined) return undefined;
    try {
      this.#file!.writeNow(bytes, position);
    } catch (error) {
      return this.#giveBack(position, bytes, error);
    }
    return this.#keep(position, bytes);
  }

  /**
   * Opens a snapshot's file, so that values can be read from it. It stays open, and keeps its room, while any value
   * refers to it.
   */
  adopt(path: string, sizeBytes: number, from = path): CheckedBytes & { close(): Promise<void> } {
    this.#replayed = undefined;
    // V8 has nearly always closed them by now. If not, a pause for clients is better than a full disk.
    if (this.#removedBytes > 0 && !this.#fits(0)) collectGarbage();
    return this.#keepOpen(path.replaceAll('.tmp/', '/'), {
      file: this.#disk.openToRead(from),
      sizeBytes,
      kind: 'snapshot',
    });
  }

  readonly noteLent = (part: SegmentPart): void => {
    const before = this.#replayed;
    this.#replayed = {
      ...part,
      stored: before?.segment === part.segment ? before.stored : this.#adoptSegment(part.segment),
    };
  };

  /** Where the log has a value, if that is a view of the part that is being replayed. */
  findInLog({ buffer, byteOffset }: Uint8Array): { readonly stored: CheckedBytes; readonly at: number } | undefined {
    const part = this.#replayed;
    if (part?.stored === undefined || buffer !== part.bytes.buffer) return undefined;
    return { stored: part.stored, at: part.from + byteOffset - part.bytes.byteOffset };
  }

  /** A segment may stay open for a while after the log has removed it. So it counts as much as a copy of its values. */
  #adoptSegment({ path, blocks }: SummedSegment): CheckedBytes | undefined {
    if (this.#closed || this.#adopted.size >= MAX_OPEN_FILES || !this.#fits(blocks.length)) return undefined;
    const stored = this.#keepOpen(path, {
      file: this.#disk.openToRead(path),
      sizeBytes: blocks.length,
      kind: 'segment',
    });
    stored.takeSums(blocks);
    return stored;
  }

  #keepOpen(name: string, adopted: AdoptedFile): CheckedBytes & { close(): Promise<void> } {
    this.#adopted.add(adopted);
    const checked = this.#check(name, () => (this.#adopted.has(adopted) ? adopted.file : undefined));
    const stored = new CheckedBytes(checked, 0, adopted.sizeBytes);
    this.#unread.register(stored, adopted);
    return Object.assign(stored, { close: () => this.#closeAdopted(adopted) });
  }

  /** The loan is short, so the state grows little meanwhile. Half of the room stays for new values. */
  lendRoom(wantedBytes: number, stateBytes: number): { readonly folder: string; readonly bytes: number } & Disposable {
    const room = this.#measureFreeBytes(Math.min(this.#options.dataBytes, 1.25 * stateBytes));
    const bytes = Math.max(0, Math.min(wantedBytes, Math.floor(room / 2) - this.#lentBytes));
    this.#lentBytes += bytes;
    const giveBack = () => {
      this.#lentBytes -= bytes;
    };
    return { folder: this.#options.folder, bytes, [Symbol.dispose]: giveBack };
  }

  /** Nothing can be read afterwards. */
  async close(): Promise<void> {
    this.#closed = true;
    await Promise.all([this.#writing, this.#reads.settle()]);
    const file = this.#file;
    this.#file = undefined;
    await Promise.all([file?.close(), ...Array.from(this.#adopted, (adopted) => this.#closeAdopted(adopted))]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #closeAdopted(adopted: AdoptedFile): Promise<void> {
    if (this.#adopted.delete(adopted)) await adopted.file.close();
  }

  /** The room of open files that the member has removed, or will remove after its next snapshot. */
  get #removedBytes(): number {
    const { snapshot = [], segment = [] } = Object.groupBy(this.#adopted, ({ kind }) => kind);
    return [...snapshot.slice(0, -retainedSnapshots), ...segment].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  #check(name: string, whileOpen: () => OpenFile | undefined): CheckedFile {
    const { folder, onFailure } = this.#options;
    const open = (): OpenFile => {
      const file = whileOpen();
      if (file === undefined || this.#closed) throw new Error('the file is closed');
      return file;
    };
    return {
      read: (into, at) => this.#reads.runNow(() => open().read(into, at)),
      readLater: (into, at) => this.#reads.runLater(async () => open().readLater(into, at)),
      gather: (pieces, take) => this.#reads.runLater(async () => open().gather(pieces, take)),
      isSlow: this.#options.isSlow ?? (() => this.#reads.isSlow),
      fail: (cause) => {
        const why = `the disk of ${folder} does not give back what was written to ${name}: ${cause.message}`;
        const failure = new StorageError('VALUES_UNREADABLE', why, cause);
        // A call may still be reading when the member stops. That is no damage.
        if (!this.#closed) onFailure?.(failure);
        return failure;
      },
    };
  }

  /** A position for these bytes in the file, which is open then. */
  #take({ length }: Uint8Array): number | undefined {
    if (this.#closed) return undefined;
    const room = inBlocks(length);
    const free = this.#free.get(room)?.pop();
    if (free !== undefined) return free;
    try {
      if (!this.#fits(room)) return this.#refuse('log and snapshots may need the rest of the disk');
      this.#file ??= this.#disk.openNameless(this.#options.folder);
    } catch (error) {
      return this.#refuse(String(error));
    }
    this.#end += room;
    return this.#end - room;
  }

  #fits(room: number): boolean {
    return room <= this.#measureFreeBytes();
  }

  /** Below 0 if log and snapshots are short of room already. */
  #measureFreeBytes(dataBytes = this.#options.dataBytes): number {
    const { folder, reservedBytes = 0, look = readDiskSizeNow } = this.#options;
    const disk = look(folder);
    if (disk === undefined) return -1;
    const own = computeMaxBytes(disk.total, dataBytes) - this.#end - this.#removedBytes;
    return Math.min(own, disk.free - disk.total * freeShare - reservedBytes);
  }

  #refuse(reason: string): undefined {
    if (performance.now() < this.#warnAfter) return;
    this.#warnAfter = performance.now() + warnEveryMs;
    this.#options.log?.warn(
      'new values stay in memory until the next snapshot: to avoid that, give the member a disk of 512 MiB + 5 times its quota',
      { reason, fileBytes: this.#end },
    );
  }

  #keep(position: number, bytes: Uint8Array): CheckedBytes {
    const stored = new CheckedBytes(this.#checked, position, bytes.length);
    stored.append(bytes);
    this.#held.register(stored, { position, room: inBlocks(bytes.length) });
    return stored;
  }

  #giveBack(position: number, { length }: Uint8Array, error: unknown): undefined {
    this.#release(position, inBlocks(length));
    return this.#refuse(String(error));
  }

  #release(position: number, room: number): void {
    const free = this.#free.get(room);
    if (free === undefined) this.#free.set(room, [position]);
    else free.push(position);
  }
}
