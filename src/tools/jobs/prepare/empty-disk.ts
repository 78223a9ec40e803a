/**
 * A member with an empty disk never begins a lineage: it may have lost votes and writes of that very lineage. After the
 * loss of all disks, the operator allows it, until the members have started. No client can write before that.
 */
import { emptyBeginVariable, wantedLineage } from '../../../base/lineage.ts';
import type { Disk } from '../../../member/storage/disk.ts';
import { beginEmpty, type MemberFolders, presentLineage } from '../../../member/storage/lineage-folders.ts';
import type { Env } from '../command-io.ts';

/** Marks the disk as one of the lineage before. The member then replaces its data as usual. */
export async function admitEmptyDisk(folders: MemberFolders, env: Env, disk: Disk): Promise<void> {
  const { number } = wantedLineage(env) ?? {};
  if (number === undefined || env[emptyBeginVariable] !== String(number)) return;
  if ((await presentLineage(folders, number, disk)) === undefined) await beginEmpty(folders, number - 1, disk);
}
