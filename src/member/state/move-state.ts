/**
 * Makes a fetched state the first snapshot of a member by renaming it. Only what precedes and follows its records is
 * written.
 */
import { existsSync, globSync } from 'node:fs';
import { open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { readAt } from '../../archives/format/file.ts';
import { writeAll } from '../../base/durable-files.ts';
import { headerIn, headerLengthAt, preambleBytes } from '../mvcc/snapshot.ts';

/** For a raised revision, and the same as the compacted one. */
const MORE_DIGITS = 32;

/** What `moveBack` needs. It is not synced: after a loss of power, the init container fetches the file again. */
interface Undo {
  /** The folder of snapshots, in the data directory that is not complete yet. */
  readonly snapshots: string;
  /** The bytes that are replaced or cut off, by their position. */
  readonly original: ReadonlyMap<number, Uint8Array>;
}

export const undoPathOf = (fetched: string): string => `${fetched}.undo`;

/** Whether a header with this attachment fits where the file has its own. */
export async function fitsHeader(path: string, attachment: unknown): Promise<boolean> {
  await using file = await open(path);
  const length = Buffer.from(await readAt(file, 0, preambleBytes)).readUInt32LE(headerLengthAt);
  const fields = headerIn(await readAt(file, 0, preambleBytes + length));
  return Buffer.byteLength(JSON.stringify({ ...fields, attachment })) + MORE_DIGITS <= length;
}

/**
 * `renew` reads and verifies the file, and gives `take` each piece of the new snapshot. The file stays as it is until
 * that has succeeded, so a member that is killed meanwhile can start again with it.
 */
export async function moveState<T>(
  from: string,
  to: string,
  renew: (take: (piece: Uint8Array, isUnchanged: boolean) => void) => Promise<T>,
): Promise<T> {
  await using file = await open(from, 'r+');
  const syncing = file.datasync();
  syncing.catch(() => {});
  const changed = new Map<number, Uint8Array>();
  let size = 0;
  const result = await renew((piece, isUnchanged) => {
    if (!isUnchanged) changed.set(size, Buffer.from(piece));
    size += piece.length;
  });
  await syncing;
  const original = new Map([[size, await readAt(file, size, (await file.stat()).size - size)]]);
  for (const [position, { length }] of changed) original.set(position, await readAt(file, position, length));
  await writeFile(undoPathOf(from), serialize({ snapshots: dirname(dirname(to)), original } satisfies Undo), {
    mode: 0o600,
  });
  // Renamed first: a changed file must never pass for the fetched one.
  await rename(from, to);
  for (const [position, bytes] of changed) await writeAll(file, bytes, position);
  await file.truncate(size);
  await file.sync();
  return result;
}

/**
 * Call it before a start deletes an unfinished data directory. A member that was killed after `moveState` needs the
 * fetched file again, and Kubernetes restarts it without its init container. The start verifies the result.
 */
export async function moveBack(fetched: string): Promise<void> {
  if (existsSync(fetched)) return;
  const undo = await readFile(undoPathOf(fetched))
    .then((bytes) => deserialize(bytes) as Undo)
    .catch(() => undefined);
  const [found] = undo ? globSync('*/state.bin', { cwd: undo.snapshots }) : [];
  if (undo === undefined || found === undefined) return;
  const moved = join(undo.snapshots, found);
  await using file = await open(moved, 'r+');
  for (const [position, bytes] of undo.original) await writeAll(file, bytes, position);
  await rename(moved, fetched);
  await rm(undoPathOf(fetched));
}
