/**
 * What a member says of its data when it ends at its start, because its cluster is being recovered or has other data
 * now. Nothing changes.
 */

import { NodeError } from '../flags/node-error.ts';
import { Restorer } from '../mvcc/restore.ts';
import type { SnapshotHeader } from '../mvcc/types.ts';
import { type AlarmAction, Alarms } from '../state/alarms.ts';
import { decodeEntry, type KvEntry, type KvEntryKind } from '../state/kv-entries.ts';
import { piecesHere } from '../state/state-pieces.ts';
import type { DataPaths } from '../storage/data-dir.ts';
import { realDisk } from '../storage/disk.ts';
import { readLog } from '../storage/replay.ts';
import { damagedLog } from '../storage/settle-data.ts';
import { FolderSnapshotStore } from '../storage/snapshots.ts';
import { isSystemFailure, StorageError, WalCorruptError } from '../storage/storage-errors.ts';
import type { UncheckedSnapshot, WalContents } from '../storage/storage-types.ts';
import { existsOnDisk } from './bootstrap.ts';

/** Entries that may change keys. */
const writing: readonly KvEntryKind[] = ['put', 'deleteRange', 'txn', 'leaseRevoke', 'leaseExpire'];

/**
 * With the error's code, by which the operator distinguishes a lost disk from a bad flag: this line is all that a pod
 * leaves.
 */
export function lastLineOf(error: unknown): string {
  const known = error instanceof NodeError || error instanceof StorageError;
  const text = known
    ? `${error.code}: ${error.message}`
    : error instanceof Error
      ? (error.stack ?? error.message)
      : String(error);
  return `raftsman node: ${text.replaceAll(/\s*\n\s*/g, ' | ')}\n`;
}

export async function readLogEnd(paths: DataPaths): Promise<{ readonly term: number; readonly index: number }> {
  try {
    if (await existsOnDisk(realDisk, paths.removed))
      throw new NodeError('NODE_DATA_UNUSABLE', 'its member was removed');
    const { contents, position } = await readLog(realDisk, paths.wal);
    await readSnapshot(paths, contents);
    const { lastIndex: index } = position;
    const term = [...contents.snapshots, ...contents.entries].findLast((each) => each.index === index)?.term ?? 0;
    return { term, index };
  } catch (error) {
    throw damagedData(paths, error);
  }
}

/** Throws any other error than damage. */
export function damagedData({ member }: DataPaths, error: unknown): StorageError {
  if (error instanceof WalCorruptError) return damagedLog({ file: error.file, at: error.offset, why: error.what });
  const isDamage =
    (error instanceof StorageError && /^(WAL_MISSING|SNAPSHOT_)/.test(error.code)) ||
    (error instanceof NodeError && error.code === 'NODE_DATA_UNUSABLE');
  if (!isDamage || isSystemFailure(error)) throw error;
  return damagedLog({ file: member, at: 0, why: error.message });
}

/** The newest snapshot that the log goes on from, read to its end. Undefined if the log begins at its beginning. */
async function readSnapshot(paths: DataPaths, contents: WalContents): Promise<void> {
  const snapshot = await newestSnapshot(paths, contents);
  for await (const _ of snapshot?.read() ?? []);
}

async function newestSnapshot({ snapshots: folder }: DataPaths, { snapshots }: WalContents) {
  const warn = (_: string, { error }: Record<string, unknown>): void => {
    // The store would skip this snapshot, which would then pass for missing.
    if (isSystemFailure(error)) throw error;
  };
  // It removes nothing.
  const store = new FolderSnapshotStore({ folder, retain: Number.POSITIVE_INFINITY, now: Date.now, warn });
  const newest = (await store.all()).find((snapshot) =>
    snapshots.some(({ index, term }) => index === snapshot.index && term === snapshot.term),
  );
  if (newest !== undefined) return store.openUnchecked(newest.id);
  if (snapshots.some(({ index }) => index > 0))
    throw new StorageError('SNAPSHOT_MISSING', `${folder} has no snapshot that the log goes on from`);
  return undefined;
}

/** The last revision that the data may have reached: each entry that can write counts as one. */
export async function readLastRevision(paths: DataPaths): Promise<number> {
  const { header, later } = await readOutline(paths);
  return (header?.revision ?? 1) + later.filter(({ kind }) => writing.includes(kind)).length;
}

/** See `DataFiles.isDisarmed`. */
export async function isDisarmed(paths: DataPaths): Promise<boolean> {
  const { header, later } = await readOutline(paths).catch(async (error: unknown) => {
    // Damage can cause any error in a decoder. The checksums prove it.
    if (!isSystemFailure(error)) await readLogEnd(paths);
    throw error;
  });
  const alarms = Alarms.from(header?.attachment);
  for (const { kind, payload } of later)
    if (kind === 'door') alarms.perform(JSON.parse(Buffer.from(payload).toString()) as AlarmAction);
  return !alarms.isShut;
}

/** The header of the newest snapshot, and all entries after it. The snapshot's keys are not read. */
async function readOutline(paths: DataPaths): Promise<{ header: SnapshotHeader | undefined; later: KvEntry[] }> {
  const { contents } = await readLog(realDisk, paths.wal);
  const snapshot = await newestSnapshot(paths, contents);
  const header = snapshot && (await readHeader(snapshot));
  const later = contents.entries.flatMap((entry) =>
    entry.index > (header?.index ?? 0) && entry.kind === 'normal' ? [decodeEntry(entry.index, entry.data)] : [],
  );
  return { header, later };
}

async function readHeader({ path, meta }: UncheckedSnapshot): Promise<SnapshotHeader> {
  const restorer = new Restorer();
  for await (const piece of piecesHere({ path, size: meta.size, form: 'snapshot' })) {
    restorer.write(piece);
    if (restorer.header) return restorer.header;
  }
  return restorer.finish().header;
}
