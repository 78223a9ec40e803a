/** The few file operations that durability rests on, in one place. */

import {
  close,
  closeSync,
  constants,
  openSync,
  read as readFd,
  readSync,
  rmSync,
  type StatsFs,
  statfsSync,
  write,
  writeSync,
} from 'node:fs';
import { type FileHandle, mkdir, open, readdir, rename, rm, statfs } from 'node:fs/promises';
import { syncFolder } from '../../base/durable-files.ts';
import { type FilePiece, gather, type TakePiece } from './gather.ts';

/** The segment being written. Each operation is durable when it resolves. */
export interface AppendFile {
  /** One write and one data sync. */
  write(bytes: Uint8Array, at: number): Promise<void>;
  /** Fills `[from, to)` with zeros; all other zeros and the file's length are durable after it, too. */
  zero(from: number, to: number): Promise<void>;
  close(): Promise<void>;
}

/** A new file, written from its beginning to its end. Nothing of it is durable before `sync`. */
export interface NewFile {
  /** `bytes` may be used again when it has resolved. */
  append(bytes: Uint8Array): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** A file that stays readable after it was renamed or removed. */
export interface OpenFile {
  /** Reads while everything else waits. Returns the number of bytes: fewer than `into` takes only at the file's end. */
  read(into: Uint8Array, at: number): number;
  /** The same, in another thread. */
  readLater(into: Uint8Array, at: number): Promise<number>;
  /**
   * Reads many short pieces in another thread, in their order, and resolves to the number that `take` got. It ends
   * early if the disk is slow, if a read fails, or if that thread does not run. The caller then reads the rest with
   * `readLater`.
   */
  gather(pieces: readonly FilePiece[], take: TakePiece): Promise<number>;
  /** Does not reject. */
  close(): Promise<void>;
}

/** A file that disappears with the process, even after a crash. It is never synced. */
export interface NamelessFile extends OpenFile {
  write(bytes: Uint8Array, at: number): Promise<void>;
  /** The same, while everything else waits. */
  writeNow(bytes: Uint8Array, at: number): void;
}

/**
 * The file operations that a member needs. Tests have a disk that crashes at any point. Names (created, renamed,
 * removed) are durable only after `syncFolder`. Until then, a crash can lose any of them.
 */
export interface Disk {
  list(folder: string): Promise<string[]>;
  /** Errors name path and offset. */
  read(path: string): Promise<Buffer>;
  /** Reads while everything else waits. Returns the part of `into` that was filled. */
  readNow(path: string, at: number, into: Buffer): Buffer;
  openToRead(path: string): OpenFile;
  openNameless(folder: string): NamelessFile;
  /** A file's bytes from `offset` on. A chunk's memory is used again for the next one. */
  stream(path: string, offset: number): AsyncIterable<Uint8Array>;
  /**
   * Does nothing if the folder exists. Fails if the folder above does not exist: a disk that is gone must not be taken
   * for an empty one.
   */
  makeFolder(path: string): Promise<void>;
  /** Fails if the file exists. */
  create(path: string): Promise<NewFile>;
  /** A new file with durable content. */
  writeNew(path: string, bytes: Uint8Array): Promise<void>;
  /** Fails with ENOTEMPTY or EEXIST when `to` is a folder with something in it: the kernel decides, in one step. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file, or a folder with everything in it. Does nothing if it does not exist. */
  remove(path: string): Promise<void>;
  syncFolder(path: string): Promise<void>;
  openAppend(path: string): Promise<AppendFile>;
}

/**
 * Syncs a folder whose sync may have failed in an earlier process. The kernel takes such a folder for clean and writes
 * it only after a change, so this makes one.
 */
export async function syncAnew(disk: Disk, folder: string): Promise<void> {
  const probe = `${folder}/probe.tmp`;
  try {
    await disk.makeFolder(probe);
    await disk.remove(probe);
  } catch (error) {
    if (!isDiskFull(error)) throw error;
  }
  await disk.syncFolder(folder);
}

export interface DiskSize {
  /** Bytes that may still be written. */
  readonly free: number;
  /** Bytes of the whole file system. */
  readonly total: number;
}

/** Of the file system that holds `path`. Undefined if it does not say how large it is. */
export const readDiskSize = async (path: string): Promise<DiskSize | undefined> => toDiskSize(await statfs(path));

export const readDiskSizeNow = (path: string): DiskSize | undefined => toDiskSize(statfsSync(path));

const toDiskSize = ({ bavail, bsize, blocks }: StatsFs): DiskSize | undefined =>
  blocks === 0 ? undefined : { free: bavail * bsize, total: blocks * bsize };

/**
 * Whether a write failed because the disk, or the user's share of it, was full. Nothing is lost then, and all bytes of
 * the write may be written again. A sync that fails for lack of space does not count: it is a failed sync like any
 * other.
 */
export function isDiskFull(error: unknown): boolean {
  const { code, syscall } = error as NodeJS.ErrnoException;
  return (code === 'ENOSPC' || code === 'EDQUOT') && syscall !== 'fsync' && syscall !== 'fdatasync';
}

const readBytes = 1 << 20;
/** Small enough that working on one stalls nothing: checksum and parse take about a millisecond. */
export const streamChunkBytes = 256 << 10;

async function read(path: string): Promise<Buffer> {
  let at = 0;
  try {
    const file = await open(path, 'r');
    try {
      const { size } = await file.stat();
      const bytes = Buffer.allocUnsafe(size);
      while (at < size) {
        const { bytesRead } = await file.read(bytes, at, Math.min(readBytes, size - at), at);
        if (bytesRead === 0) break;
        at += bytesRead;
      }
      return bytes.subarray(0, at);
    } finally {
      await file.close();
    }
  } catch (error) {
    throw new Error(`${path} cannot be read at offset ${at}: ${(error as Error).message}`, { cause: error });
  }
}

const openFileOf = (fd: number): OpenFile => ({
  read(into, at) {
    let done = 0;
    while (done < into.length) {
      const length = readSync(fd, into, done, into.length - done, at + done);
      if (length === 0) break;
      done += length;
    }
    return done;
  },
  readLater: (into, at) =>
    new Promise((resolve, reject) => {
      const from = (done: number): void =>
        readFd(fd, into, done, into.length - done, at + done, (error, length) => {
          if (error) reject(error);
          else if (length === 0 || done + length === into.length) resolve(done + length);
          else from(done + length);
        });
      from(0);
    }),
  gather: (pieces, take) => gather(fd, pieces, take),
  // In the background, because closing a removed file frees its blocks, and that takes long for gigabytes.
  close: () => new Promise((resolve) => close(fd, () => resolve())),
});

function readNow(path: string, at: number, into: Buffer): Buffer {
  const fd = openSync(path, 'r');
  try {
    return into.subarray(0, openFileOf(fd).read(into, at));
  } finally {
    closeSync(fd);
  }
}

function openNameless(folder: string): NamelessFile {
  const path = `${folder}/values.tmp`;
  rmSync(path, { force: true });
  const fd = openSync(path, 'wx+', 0o600);
  rmSync(path);
  return {
    ...openFileOf(fd),
    write: (bytes, at) => writeFully({ fd }, bytes, at),
    writeNow(bytes, at) {
      if (writeSync(fd, bytes, 0, bytes.length, at) < bytes.length) throw new Error('the disk is full');
    },
  };
}

/**
 * Uses one buffer for the whole file: new ones for every chunk would make V8 collect garbage, which stalls everything
 * (D17).
 */
async function* stream(path: string, offset: number): AsyncGenerator<Uint8Array> {
  const file = await open(path, 'r');
  try {
    const chunk = new Uint8Array(streamChunkBytes);
    for (let at = offset; ;) {
      const { bytesRead } = await file.read(chunk, 0, chunk.length, at);
      if (bytesRead === 0) return;
      at += bytesRead;
      yield chunk.subarray(0, bytesRead);
    }
  } finally {
    await file.close();
  }
}

/** A disk writes this much in some tenths of a second. */
const writtenOutBytes = 32 << 20;

/**
 * Syncs the first bytes while more are written. Otherwise `sync` would have to wait for all of them, and take as long
 * again.
 */
async function create(path: string): Promise<NewFile> {
  const file = await open(path, 'wx', 0o600);
  let size = 0;
  let writtenOut = 0;
  /** `sync` awaits this, since the kernel reports a failed write only once. */
  let writingOut = Promise.resolve();
  return {
    append: async (bytes) => {
      await writeFully(file, bytes, size);
      size += bytes.length;
      if (size - writtenOut < writtenOutBytes) return;
      writtenOut = size;
      writingOut = writingOut.then(() => file.datasync());
      writingOut.catch(() => {});
    },
    sync: async () => {
      await writingOut;
      await file.sync();
    },
    close: async () => {
      await writingOut.catch(() => {});
      await file.close();
    },
  };
}

async function writeNew(path: string, bytes: Uint8Array): Promise<void> {
  const file = await create(path);
  try {
    await file.append(bytes);
    await file.sync();
  } finally {
    await file.close();
  }
}

const zeros = Buffer.alloc(1 << 20);

/**
 * Two descriptors: records go through one with O_DSYNC, so that a batch costs one system call; zeros through the other.
 */
async function openAppend(path: string): Promise<AppendFile> {
  const durable = await open(path, constants.O_WRONLY | constants.O_DSYNC);
  const plain = await open(path, constants.O_WRONLY);
  return {
    write: (bytes, at) => writeFully(durable, bytes, at),
    zero: async (from, to) => {
      for (let at = from; at < to;) {
        at += (await plain.write(zeros, 0, Math.min(zeros.length, to - at), at)).bytesWritten;
      }
      await plain.datasync();
    },
    close: async () => {
      await Promise.all([durable.close(), plain.close()]);
    },
  };
}

/** By callback: a promise per system call costs more than the call. */
function writeFully(file: Pick<FileHandle, 'fd'>, bytes: Uint8Array, at: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const from = (done: number): void => {
      write(file.fd, bytes, done, bytes.length - done, at + done, (error, written) => {
        if (error) reject(error);
        else if (done + written === bytes.length) resolve();
        else if (written === 0) reject(new Error('the disk took no bytes'));
        else from(done + written);
      });
    };
    from(0);
  });
}

export const realDisk: Disk = {
  list: (folder) => readdir(folder),
  read,
  readNow,
  openToRead: (path) => openFileOf(openSync(path, 'r')),
  openNameless,
  stream,
  create,
  makeFolder: async (path) => {
    await mkdir(path, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
  },
  writeNew,
  rename,
  remove: (path) => rm(path, { recursive: true, force: true }),
  syncFolder,
  openAppend,
};
