/**
 * Runs before a member whose engine would start on an empty disk as if it were new. Such a member would have its old
 * ID, but would not remember what it has acknowledged and how it has voted, and could undo both. This also reports
 * damage that would make the engine exit without a message.
 */
import { join } from 'node:path';
import type { Log } from '../../../base/log.ts';
import type { Disk } from '../../../member/storage/disk.ts';
import {
  beginEmpty,
  listIfThere,
  type Make,
  type MemberFolders,
  putAside,
} from '../../../member/storage/lineage-folders.ts';
import { type Settled, type StartOrder, settleData } from '../../../member/storage/settle-data.ts';
import type { PrepareMachine } from './prepare-machine.ts';

export interface Preparation extends StartOrder {
  /**
   * A restored data folder. It becomes the member's if that has no data. It must exist until the cluster has formed.
   */
  readonly adopt?: string;
  /** A file that is no longer needed once there are data. */
  readonly remove?: string;
  readonly clusterState: 'new' | 'existing';
  /** Makes such a folder from an archive. */
  readonly restore?: (into: string) => Promise<void>;
  /** The operator has added this member again: it may start on an empty disk although the cluster has formed. */
  readonly isJoining: boolean;
  /** Makes data of the cluster's lineage. */
  readonly renew: Make;
}

class PrepareError extends Error {
  override readonly name = 'PrepareError';
  /**
   * ETCD_DATA_LOST: the member has taken part, and has no data of its cluster's lineage. ETCD_DATA_DAMAGED: no etcd can
   * start with its data. ETCD_RESTORE_MISSING: nothing was restored.
   */
  readonly code: 'ETCD_DATA_LOST' | 'ETCD_DATA_DAMAGED' | 'ETCD_RESTORE_MISSING';
  constructor(code: PrepareError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

type Decision = 'has data' | 'restored' | 'renewed' | 'adopted' | 'starts empty' | 'left alone' | 'lost';

export interface Prepared {
  /** What was found or done, for the log. */
  readonly done: Exclude<Decision, 'lost'>;
  /** What the operator has to know of data that were put aside. */
  readonly warning?: string | undefined;
}

export async function prepare(preparation: Preparation, machine: PrepareMachine, log: Log): Promise<Prepared> {
  const { folders, name, lineage, adopt, remove } = preparation;
  const { disk, files } = machine;
  const data = join(folders.root, folders.data);
  const settled = await settleData(preparation, { ...files, make: preparation.renew }, { disk, log });
  const hasData = settled.state !== 'old' && (await holdsData(data, disk));
  const done = decide(preparation, settled, hasData);
  switch (done) {
    case 'lost':
      throw dataLostError(name, data, settled);
    case 'renewed':
    case 'left alone':
      return { done };
    case 'starts empty':
      // Without its mark, the member's data would be taken for older ones at its next start.
      if (lineage !== undefined && settled.state !== 'present') await beginEmpty(folders, lineage.number, disk);
      return { done, warning: settled.words };
    case 'restored':
      await take(await restoreBeside(preparation, disk), folders, settled, machine);
      return { done };
    case 'adopted':
      if (!(await holdsData(adopt!, disk)))
        throw new PrepareError(
          'ETCD_RESTORE_MISSING',
          `${adopt} holds no restored data for ${name}: nothing was started`,
        );
      await take(adopt!, folders, settled, machine);
      break;
    case 'has data': {
      const damage = await files.findDamage(data);
      if (damage !== undefined)
        throw new PrepareError('ETCD_DATA_DAMAGED', `the data of ${name} cannot be used: ${damage}`);
    }
  }
  if (adopt !== undefined) for (const path of [remove ?? [], adopt].flat()) await disk.remove(path);
  return { done };
}

function decide(
  { adopt, restore, clusterState, isJoining }: Preparation,
  { state }: Settled,
  hasData: boolean,
): Decision {
  if (hasData) return state === 'new' ? 'renewed' : 'has data';
  if (adopt !== undefined) return clusterState === 'new' ? 'adopted' : 'left alone';
  if (clusterState === 'new') return restore === undefined ? 'starts empty' : 'restored';
  return isJoining ? 'starts empty' : 'lost';
}

function dataLostError(name: string, data: string, settled: Settled): PrepareError {
  const found =
    settled.state === 'old' ? `only earlier data, which cannot be used (${settled.why})` : `no data in ${data}`;
  return new PrepareError(
    'ETCD_DATA_LOST',
    `the disk of ${name} holds ${found}, although its cluster has formed. It does not start empty, since that could lose data. If a majority serves, the operator replaces it with a new member${settled.words === undefined ? '' : `. ${settled.words}`}`,
  );
}

/** The names of everything that an earlier attempt may have left begin like this, even if it was one by etcdutl. */
const restoring = 'restore';

/** Makes a data folder from the archive, on the member's disk. Resolves to its path. */
async function restoreBeside({ folders: { root }, restore }: Preparation, disk: Disk): Promise<string> {
  for (const name of await disk.list(root)) if (name.startsWith(restoring)) await disk.remove(join(root, name));
  const folder = join(root, restoring);
  await restore!(folder);
  return folder;
}

async function take(restored: string, folders: MemberFolders, { state }: Settled, { disk, files }: PrepareMachine) {
  const data = join(folders.root, folders.data);
  await files.sync(restored);
  if (state === 'old') await putAside(folders, disk);
  // If etcd ends before it has a log, it leaves a folder without data.
  await disk.remove(data);
  await disk.rename(restored, data);
  await disk.syncFolder(folders.root);
}

/** etcd has data once it has a log: it treats a folder without one as new. */
async function holdsData(folder: string, disk: Disk): Promise<boolean> {
  return (await listIfThere(join(folder, 'member', 'wal'), disk)).some((name) => name.endsWith('.wal'));
}
