/**
 * Finds damage that etcd does not name when it ends. The system stops etcd where its database is cut off (SIGBUS). Some
 * damaged pages, and with etcd 3.7 an empty log, end it with an error of Go's runtime. Only damage with which no etcd
 * can start counts here: a member that is reported as damaged gets a new disk.
 */
import { readSync } from 'node:fs';
import { type FileHandle, open, readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Bolt, CorruptBoltError, elementBytes, pageHeader } from '../../../archives/format/etcd/bolt.ts';
import { readAt } from '../../../archives/format/file.ts';
import { ArchiveError } from '../../../archives/format/types.ts';

/**
 * What is wrong with a member's data: a text for people. Undefined where etcd itself names the damage, or where there
 * is none.
 */
export async function damageIn(dataFolder: string): Promise<string | undefined> {
  const log = join(dataFolder, 'member', 'wal');
  if (await isEmptyLog(log)) return `the log in ${log} has no first record`;
  const fault = await findDatabaseFault(dataFolder);
  return fault && `${databaseIn(dataFolder)} is damaged: ${fault}`;
}

export const databaseIn = (dataFolder: string): string => join(dataFolder, 'member', 'snap', 'db');

/** The same for the database alone. */
export function findDatabaseFault(dataFolder: string): Promise<string | undefined> {
  const path = databaseIn(dataFolder);
  return withFile(path, (file) => faultIn(file, path));
}

/** Whether no file of the log has a first record. etcd writes that record before it gives the file its name. */
async function isEmptyLog(folder: string): Promise<boolean> {
  const files = (await readdir(folder)).filter((name) => name.endsWith('.wal'));
  for (const name of files) {
    const first = await withFile(join(folder, name), (file) => readAt(file, 0, 8));
    if (first?.some((byte) => byte !== 0)) return false;
  }
  return files.length > 0;
}

/** Reads the database only where there is reason to: it takes as long as etcd takes to start. */
async function faultIn(file: FileHandle, path: string): Promise<string | undefined> {
  let bolt: Bolt;
  try {
    bolt = await Bolt.open(async (position, length) => readNow(file, position, length));
  } catch (error) {
    // etcd says this itself, and may know forms that we do not.
    if (error instanceof ArchiveError) return undefined;
    throw error;
  }
  // Read after the database's own size (`endsAt`): the file may still grow.
  const { size, mtimeMs } = await file.stat();
  // A start of etcd writes into this folder first, and into the database once that is open. So a start has failed where
  // the folder is newer.
  const hasFailed = (await stat(dirname(path))).mtimeMs > mtimeMs;
  if (size >= bolt.endsAt && !hasFailed) return undefined;
  try {
    await readTrees(bolt, size);
    return undefined;
  } catch (error) {
    if (error instanceof CorruptBoltError) return error.fault;
    throw error;
  }
}

/** Synchronous: a large database has so many pages that asynchronous reads, each on a thread, would take minutes. */
function readNow({ fd }: FileHandle, position: number, length: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(length);
  return bytes.subarray(0, readSync(fd, bytes, 0, length, position));
}

/**
 * Throws unless everything that belongs to the newest state is there, and within its pages. Free pages may be missing.
 */
async function readTrees(bolt: Bolt, size: number): Promise<void> {
  const pages: number[] = [];
  for await (const { value, isBucket } of bolt.buckets())
    if (isBucket) pages.push(Number(Buffer.from(value).readBigUInt64LE()));
  let left = bolt.endsAt / bolt.pageSize;
  for (let number = pages.pop(); number !== undefined; number = pages.pop()) {
    // Small buckets are part of the page that names them.
    if (number === 0) continue;
    if (left-- === 0) throw new CorruptBoltError('its pages name each other in a circle');
    const { kind, count, elements, at } = await bolt.page({ page: number });
    const more = Buffer.from(await bolt.bytes(number * bolt.pageSize, pageHeader)).readUInt32LE(12);
    const end = Math.min(size, (number + more + 1) * bolt.pageSize);
    for (let element = 0; element < count * elementBytes; element += elementBytes) {
      const field = (offset: number) => elements.getUint32(element + offset, true);
      const length = kind === 'branch' ? field(0) + field(4) : field(4) + field(8) + field(12);
      if (at + element + length > end) throw new CorruptBoltError(`page ${number} has an entry that ends behind it`);
      if (kind === 'branch') pages.push(Number(elements.getBigUint64(element + 8, true)));
    }
  }
}

/** Undefined when there is no such file. */
export async function withFile<T>(path: string, use: (file: FileHandle) => Promise<T>): Promise<T | undefined> {
  let file: FileHandle;
  try {
    file = await open(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}
