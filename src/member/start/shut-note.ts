/**
 * A member that stops while clients are kept out notes its users and leases. A restore needs no more of the data that
 * it replaces, so the next start need not load their keys.
 */
import { deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import type { KeysByLease } from '../../archives/format/changed-leases.ts';
import { readKeysByLease } from '../state/end-leases.ts';
import type { KeyValues } from '../state/kv.ts';
import { Users, type UsersView } from '../state/users/users.ts';
import type { DataPaths } from '../storage/data-dir.ts';
import type { Disk } from '../storage/disk.ts';
import { readCommit } from '../storage/replay.ts';

/** What a restore needs of the data that it replaces. */
export interface Replaced {
  readonly users: UsersView;
  readonly leases: KeysByLease;
  readonly isShut: boolean;
}

interface ShutNote {
  readonly appliedIndex: number;
  readonly users: Uint8Array | undefined;
  readonly leases: KeysByLease;
}

export async function writeShutNote(paths: DataPaths, { appliedIndex, store, users }: KeyValues, disk: Disk) {
  const note = serialize({ appliedIndex, users: users.encode(), leases: readKeysByLease(store) } satisfies ShutNote);
  await disk.remove(paths.shutNote);
  await disk.writeNew(paths.shutNote, serialize([crc32(note), note]));
}

/** Throws if the note is missing or damaged, or if it is not of the last entry that was committed. */
export async function readShutNote(paths: DataPaths, disk: Disk): Promise<Replaced> {
  const [crc, note] = deserialize(await disk.read(paths.shutNote)) as [number, Buffer];
  if (crc32(note) !== crc) throw new Error('the note is damaged');
  const { appliedIndex, users, leases } = deserialize(note) as ShutNote;
  const commit = await readCommit(disk, paths.wal);
  if (commit !== appliedIndex) throw new Error(`the note is of index ${appliedIndex}, and the log of index ${commit}`);
  return { users: Users.decode(users), leases, isShut: true };
}
