import { dirname, join } from 'node:path';
import type { Lineage } from '../../base/lineage.ts';
import type { Disk } from './disk.ts';
import { describeFailure, type MemberFolders, readMark } from './lineage-folders.ts';

/**
 * The folder with the data that `lineage` replaces, while a member makes the new ones out of `from` or an archive.
 * Undefined if that folder is `from`, if the member was absent from the lineage before, or if it has deleted those data
 * to make room.
 */
export async function findGivenUp(
  folders: MemberFolders,
  { number }: Lineage,
  from: string | undefined,
  disk: Disk,
): Promise<string | undefined> {
  const data = join(folders.root, folders.data);
  if (data === from || (await readMark(folders, disk))?.number !== number - 1) return undefined;
  return (await disk.list(dirname(join(data, folders.mark)))).includes('wal') ? data : undefined;
}

/**
 * The folder whose users the new data get. Undefined if they keep those of their source. Throws if the member lacks it.
 */
export async function findPresentUsers(
  folders: MemberFolders,
  lineage: Lineage,
  from: string | undefined,
  disk: Disk,
): Promise<string | undefined> {
  if (!lineage.keepsUsers || from === join(folders.root, folders.data)) return undefined;
  const folder = await findGivenUp(folders, lineage, from, disk);
  if (folder === undefined) throw lacksPresentUsers(new Error(`its disk has no data of lineage ${lineage.number - 1}`));
  return folder;
}

/** The member never takes other users instead: they would differ from those of the others, and no hash shows that. */
export const lacksPresentUsers = (cause: unknown): Error =>
  new Error(
    `it cannot read the present users (${describeFailure(cause)}). If no member can, restore with spec.target.cluster.restoreUsers`,
    { cause },
  );
