import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { type FileHandle, link, open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { syncFolder, writeAll } from '../../base/durable-files.ts';
import { blocksOf } from './blocks.ts';
import { inBase64 } from './checksum.ts';
import { Received } from './received.ts';
import type { ArchiveMeta, ArchiveSummary, Keys, VerifyOptions } from './types.ts';
import { readArchive, verifyArchive } from './verify.ts';

/** Archives in files. System errors (`ENOENT` and the like) pass unchanged. */

/** Bytes of each read: switching between threads costs as much as reading 100 KiB. */
export const readBytes = 1024 * 1024;

export async function verifyArchiveFile(path: string, options: VerifyOptions = {}): Promise<ArchiveSummary> {
  // Opened here, so that a failure to open the file is not reported as an unreadable archive.
  const file = await open(path, 'r');
  try {
    return await verifyArchive(
      createReadStream(path, { fd: file, autoClose: false, highWaterMark: readBytes }),
      options,
    );
  } finally {
    await file.close();
  }
}

/** Reads the metadata that precedes the state, unverified. Undefined if it comes later. */
export async function readMeta(source: AsyncIterable<Uint8Array>, keys?: Keys): Promise<ArchiveMeta | undefined> {
  let meta: ArchiveMeta | undefined;
  const onMeta = (found: ArchiveMeta) => {
    meta = found;
  };
  for await (const _ of readArchive(source, { onMeta, keys })) break;
  return meta;
}

/**
 * Decrypts an archive into an empty file. `expected` is the checksum of an archive that was verified before. If it
 * matches, the archive is not unpacked and verified again.
 */
export async function writeKnown(
  source: AsyncIterable<Uint8Array>,
  file: FileHandle,
  expected: string,
  options: Pick<VerifyOptions, 'keys' | 'signal' | 'onProgress'>,
): Promise<ArchiveSummary> {
  const received = new Received(source, {
    ...options,
    onBytes: () => options.onProgress?.({ bytes: received.bytes, stateBytes: 0 }),
  });
  const spent: Buffer[] = [];
  // Writes one block while the next arrives.
  let writing = Promise.resolve();
  for await (const block of blocksOf(received.plain(), spent)) {
    await writing;
    writing = writeAll(file, block).then(() => void spent.push(block));
    writing.catch(() => {});
  }
  await writing;
  const checksum = received.checksum();
  const meta = checksum === inBase64(expected) ? await readMeta(piecesOf(file)) : undefined;
  // With another checksum the archive may be damaged, and `verifyArchive` says so.
  return { meta: meta ?? (await verifyArchive(piecesOf(file))).meta, sizeBytes: received.bytes, checksum };
}

export interface AsideOptions {
  /** False: fails with `EEXIST` if the target exists once the file is complete. Default true. */
  readonly overwrite?: boolean;
  /** False for files that are verified before use, and made again after a loss of power. Default true. */
  readonly sync?: boolean;
}

/** Suffix of unfinished files. One that a crash left behind is useless. */
export const partialSuffix = '.partial';

/**
 * Writes a temporary file beside `target`, and renames it once its bytes are on the disk. The temporary name is random,
 * so that two writers never share one.
 */
export async function writeAside<T>(
  target: string,
  fill: (file: FileHandle) => Promise<T>,
  { overwrite = true, sync: isSynced = true }: AsideOptions = {},
): Promise<T> {
  const aside = `${target}.${randomBytes(6).toString('hex')}${partialSuffix}`;
  const file = await open(aside, 'wx+', 0o600);
  try {
    let result: T;
    try {
      result = await fill(file);
      if (isSynced) await file.sync();
    } catch (error) {
      throw withPlace(error, target);
    } finally {
      await file.close();
    }
    // A link fails if the target exists, while a rename would replace it.
    if (!overwrite) await link(aside, target);
    else await rename(aside, target);
    if (isSynced) await syncFolder(dirname(target));
    return result;
  } finally {
    await rm(aside, { force: true });
  }
}

const FREE_SPACE = 'free space on its disk, or make it larger';

/** Adds to the system's error for a full disk what there was no room for. Other errors stay as they are. */
export function withPlace(error: unknown, place: string): unknown {
  const known = error as NodeJS.ErrnoException | undefined;
  if (known?.code === 'ENOSPC' || known?.code === 'EDQUOT')
    known.message = `there is no room for ${place}: ${FREE_SPACE} (${known.message})`;
  return error;
}

/** Whether `withPlace` has named something in this folder. It takes the message, since other errors may quote that. */
export const isFullAt = (message: string, folder: string): boolean => message.includes(` in ${folder}: ${FREE_SPACE}`);

/** Opens a file without a name. It disappears with this process, even after a crash. */
export async function openNameless(folder: string): Promise<FileHandle> {
  const path = join(folder, `raftsman-${randomBytes(6).toString('hex')}`);
  const file = await open(path, 'wx+', 0o600);
  await rm(path);
  return file;
}

/** Reads `length` bytes: fewer only where the file ends. */
export async function readAt(file: FileHandle, position: number, length: number): Promise<Uint8Array> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
}

/** Reads the whole file, one piece ahead. A piece is valid until the caller asks for the next. */
export async function* piecesOf(
  file: FileHandle,
  pieceBytes = 1024 * 1024,
): AsyncGenerator<Uint8Array, void, undefined> {
  let piece = Buffer.allocUnsafeSlow(pieceBytes);
  let next = Buffer.allocUnsafeSlow(pieceBytes);
  let reading = file.read(piece, 0, pieceBytes, 0);
  for (let at = 0; ;) {
    const { bytesRead } = await reading;
    if (bytesRead === 0) return;
    at += bytesRead;
    reading = file.read(next, 0, pieceBytes, at);
    // If the caller stops after this piece, an error of the next read does not matter.
    reading.catch(() => {});
    yield piece.subarray(0, bytesRead);
    [piece, next] = [next, piece];
  }
}
