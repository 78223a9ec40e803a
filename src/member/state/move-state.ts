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
import type { Renewed } from '../mvcc/renewal.ts';
import { headerLengthAt, preambleBytes } from '../mvcc/snapshot.ts';

/** What `moveBack` needs. It is not synced: after a loss of power, the init container fetches the file again. */
interface Undo {
  /** The folder of snapshots, in the data directory that is not complete yet. */
  readonly snapshots: string;
  /** The bytes that are replaced or cut off, by their position. The last of them end the file. */
  readonly original: ReadonlyMap<number, Uint8Array>;
}

export const undoPathOf = (fetched: string): string => `${fetched}.undo`;

/** How many bytes precede the records of this state. */
export async function readHeadBytes(path: string): Promise<number> {
  await using file = await open(path);
  return preambleBytes + Buffer.from(await readAt(file, 0, preambleBytes)).readUInt32LE(headerLengthAt);
}

/**
 * `renew` reads and verifies the file. The file stays as it is until that has succeeded, so a member that is killed
 * meanwhile can start again with it. The caller writes the head.
 */
export async function moveState(from: string, to: string, renew: () => Promise<Renewed>): Promise<Renewed> {
  await using file = await open(from, 'r+');
  const syncing = file.datasync();
  syncing.catch(() => {});
  const renewed = await renew();
  await syncing;
  const { head, tail, header } = renewed;
  const tailAt = header.sizeBytes - tail.length;
  const original = new Map([
    [0, await readAt(file, 0, head.length)],
    [tailAt, await readAt(file, tailAt, (await file.stat()).size - tailAt)],
  ]);
  const undo: Undo = { snapshots: dirname(dirname(to)), original };
  await writeFile(undoPathOf(from), serialize(undo), { mode: 0o600 });
  // Renamed first: a changed file must never pass for the fetched one.
  await rename(from, to);
  await writeAll(file, tail, tailAt);
  await file.truncate(header.sizeBytes);
  await file.sync();
  return renewed;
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
  await file.truncate(Math.max(...undo.original.entries().map(([position, { length }]) => position + length)));
  await rename(moved, fetched);
  await rm(undoPathOf(fetched));
}
