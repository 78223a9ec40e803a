import { dirname, join } from 'node:path';
import type { Lineage } from '../../base/lineage.ts';
import type { Disk } from './disk.ts';
import { type MemberFolders, readMark } from './lineage-folders.ts';

/**
 * The folder with the data that `lineage` replaces, while a member makes the new ones out of `from` or an archive. Undefined if that folder
 * is `from`, if the member was absent from the lineage before, or if it has deleted those data to make room.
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
