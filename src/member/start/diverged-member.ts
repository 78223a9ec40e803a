/**
 * A member whose committed entries contradict its leader's ends, and does not start again. Otherwise it would vote, and
 * answer with data that the others do not have. Its data stay, since they may hold the only copy of acknowledged
 * writes.
 */
import { NodeError } from '../flags/node-error.ts';
import type { NodeOptions } from '../flags/node-options.ts';
import type { DataPaths } from '../storage/data-dir.ts';
import { realDisk } from '../storage/disk.ts';
import { existsOnDisk } from './bootstrap.ts';

export const divergedMember = ({ name }: Pick<NodeOptions, 'name'>): NodeError =>
  new NodeError(
    'NODE_DATA_DIVERGED',
    `${name} has committed other entries than its leader, as when volumes return from different times. It keeps its data, and does not serve`,
  );

export async function markDiverged(paths: DataPaths, disk = realDisk): Promise<void> {
  if (await existsOnDisk(disk, paths.diverged)) return;
  await disk.writeNew(paths.diverged, new Uint8Array(0));
  await disk.syncFolder(paths.member);
}

/** With `--force-new-cluster`, a user has chosen these very data. */
export async function refuseIfDiverged(paths: DataPaths, options: NodeOptions, disk = realDisk): Promise<void> {
  if (!options.forceNewCluster && (await existsOnDisk(disk, paths.diverged))) throw divergedMember(options);
}
