/**
 * `raftsman job fetch --if-older`: runs before a member of the embedded engine whose cluster gets the data of an
 * archive.
 */
import { keepAsideIn, keepAsideListVariable, wantedLineage } from '../../../base/lineage.ts';
import { describeFailure, embeddedFolders, isRenewalDue } from '../../../member/storage/lineage-folders.ts';
import { freeDiskSpace, type StartPlace } from '../../../member/storage/settle-data.ts';
import type { Env } from '../command-io.ts';
import { admitEmptyDisk } from './empty-disk.ts';

/**
 * Calls `fetch` if the member in `root` needs the archive. If that fails, this resolves to the container's last words:
 * the member's own verdict. So each restart tries again, until the operator adds the member again. It then joins the
 * others, and needs no archive.
 */
export async function fetchIfDue(
  root: string,
  env: Env,
  fetch: () => Promise<unknown>,
  place: StartPlace,
): Promise<string | undefined> {
  const name = env['POD_NAME'] ?? '';
  const order = {
    folders: embeddedFolders(root),
    name,
    lineage: wantedLineage(env),
    keepAside: keepAsideIn(env[keepAsideListVariable]),
  };
  await admitEmptyDisk(order.folders, env, place.disk);
  const isJoining = (env['RAFTSMAN_JOINING'] ?? '').split(',').includes(name);
  if (isJoining || !(await isRenewalDue(order.folders, order.lineage, name, place.disk))) return undefined;
  await freeDiskSpace(order, place);
  try {
    await fetch();
    return undefined;
  } catch (error) {
    return `raftsman node: NODE_DATA_LOST: the disk of ${name} holds only earlier data, and the archive with the new ones cannot be fetched (${describeFailure(error)}): the operator replaces it with a new member`;
  }
}
