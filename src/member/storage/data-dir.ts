/** The layout of a member's data folder, and the lock that keeps two processes out of one. */
import { join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { makeFolder } from '../../base/durable-files.ts';
import { realDisk, syncAnew } from './disk.ts';
import { StorageError } from './storage-errors.ts';

export interface DataPaths {
  readonly root: string;
  readonly member: string;
  readonly wal: string;
  readonly snapshots: string;
  readonly lock: string;
  /** How the cluster began and under which name this member was started. */
  readonly genesis: string;
  /** Exists if the member was removed from its cluster. */
  readonly removed: string;
  /** Exists if the member's committed entries contradict those of a leader. */
  readonly diverged: string;
  /** Exists if the member has stopped while clients were kept out. */
  readonly shutNote: string;
}

/** `member`: the folder with the member's data, where it is another than usual. */
export function dataPaths(root: string, member: string = join(root, 'member')): DataPaths {
  return {
    root,
    member,
    wal: join(member, 'wal'),
    snapshots: join(member, 'snap'),
    lock: join(root, 'lock'),
    genesis: join(member, 'genesis.json'),
    removed: join(member, 'removed'),
    diverged: join(member, 'diverged'),
    shutNote: join(member, 'shut-note'),
  };
}

export interface DataLock {
  release(): void;
}

/**
 * Locks the folder for this process. The kernel holds the lock and drops it when the process dies, in whatever
 * container it ran: no lock file with a process id to go stale. Node has no `flock`; SQLite, which is built in, locks
 * its file.
 */
export async function lockDataDir(paths: DataPaths): Promise<DataLock> {
  try {
    await makeFolder(resolve(paths.root));
    await settleRoot(paths);
  } catch (error) {
    throw new StorageError(
      'DATA_DIR_UNUSABLE',
      `cannot create the data directory ${paths.root}: ${(error as Error).message}`,
      error,
    );
  }
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(paths.lock);
    database.exec('PRAGMA journal_mode=MEMORY; PRAGMA locking_mode=EXCLUSIVE; BEGIN EXCLUSIVE');
  } catch (error) {
    database?.close();
    if ((error as { errcode?: number }).errcode === 5) {
      throw new StorageError('DATA_DIR_LOCKED', `the data directory ${paths.root} is in use by another process`, error);
    }
    throw new StorageError(
      'DATA_DIR_UNUSABLE',
      `cannot lock the data directory ${paths.root}: ${(error as Error).message}`,
      error,
    );
  }
  const held = database;
  return { release: () => held.close() };
}

/**
 * Makes files durable that an earlier process created or renamed here, and did not sync before it died.
 * @public The simulation loads it by a computed path.
 */
export const settleRoot = (paths: DataPaths, disk = realDisk): Promise<void> => syncAnew(disk, resolve(paths.root));

/** Whether the folder has the data of a member. */
export async function holdsMember(paths: DataPaths, disk = realDisk): Promise<boolean> {
  try {
    return (await disk.list(paths.member)).includes('wal');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw new StorageError('DATA_DIR_UNUSABLE', `cannot read ${paths.member}: ${(error as Error).message}`, error);
  }
}
