/**
 * What every start of a member does first, whatever its engine: it deletes the data that its cluster has given up, and
 * gets those of the cluster's lineage. Afterwards the member starts, joins the others, or says why it can do neither.
 */
import { join } from 'node:path';
import {
  fetchedArchive,
  formatDisarmed,
  formatLastWords,
  type KeepAside,
  type LastWords,
  type Lineage,
} from '../../base/lineage.ts';
import type { Log } from '../../base/log.ts';
import { deleteAside, findSourceLineage, isGivenUp } from './aside-folders.ts';
import type { Disk } from './disk.ts';
import {
  describeFailure,
  discardPresent,
  type Entered,
  enterLineage,
  hasLog,
  keepData,
  type Make,
  type MemberFolders,
  presentLineage,
} from './lineage-folders.ts';
import { StorageError } from './storage-errors.ts';

/** What a member is told at its start. */
export interface StartOrder {
  readonly folders: MemberFolders;
  readonly name: string;
  /** Absent: the cluster's first. */
  readonly lineage?: Lineage | undefined;
  readonly keepAside?: KeepAside | undefined;
}

/** The functions that know an engine's own files. Each takes a folder of data, and may throw `damagedLog(…)`. */
export interface DataFiles {
  readonly make: Make;
  /** The last entry of the log, whether or not it is committed. */
  readLogEnd(folder: string): Promise<{ readonly term: number; readonly index: number }>;
  /** The last revision that the data may have reached. */
  readLastRevision(folder: string): Promise<number>;
  /**
   * Whether the alarm that keeps clients out has ended, if only by an entry of the log that is not known as committed.
   */
  isDisarmed(folder: string): Promise<boolean>;
  /** Lets a survivor go on alone, in place. Absent: `make` makes its new data. */
  readonly continueAlone?: (folder: string) => Promise<void>;
}

export interface StartPlace {
  readonly disk: Disk;
  readonly log: Log;
}

/** `words`: what the member says of the data that it does not use. Absent if they cannot be read. */
export type Settled = Entered & { readonly words?: string | undefined };

/** Throws `LINEAGE_AHEAD`, and the last words of a member whose cluster is being recovered. */
export async function settleData(order: StartOrder, files: DataFiles, place: StartPlace): Promise<Settled> {
  const { folders, name, lineage } = order;
  const { origin, number = 1 } = lineage ?? {};
  const { disk } = place;
  const disarmed = await findDisarmed(order, files, place);
  if (disarmed !== undefined)
    return addWords({ state: 'old', found: disarmed, why: formatDisarmed(disarmed) }, folders, files);
  await freeDiskSpace(order, place);
  if (origin && 'logEnd' in origin) throw await reportLogEnd(order, files, disk);
  if (files.continueAlone && isSurvivor(order)) await keepData(folders, number, files.continueAlone, disk);
  const entered = await enterLineage(folders, lineage, name, files.make, disk);
  return entered.state === 'old' ? addWords(entered, folders, files) : entered;
}

/**
 * The lineage of the present data, if a failed restore gives them up although clients could write to them. A client can
 * end the alarm after the operator's last look. An acknowledged write is in most members' logs, so those members stay,
 * and the operator returns to their data.
 */
async function findDisarmed(
  order: StartOrder,
  files: DataFiles,
  { disk, log }: StartPlace,
): Promise<number | undefined> {
  const { folders, name, lineage, keepAside } = order;
  const source = findSourceLineage(lineage);
  if (!lineage || !keepAside || source === undefined || lineage.members?.includes(name) === false) return undefined;
  const found = await presentLineage(folders, lineage.number, disk);
  if (found === undefined || found === lineage.number || found <= source || !isGivenUp(keepAside, found))
    return undefined;
  // An interrupted start has begun to delete these data, or the member never had any of this lineage.
  if (!(await hasLog(folders, disk))) return undefined;
  const data = join(folders.root, folders.data);
  try {
    return (await files.isDisarmed(data)) ? found : undefined;
  } catch (error) {
    if (!(error instanceof StorageError && error.code === 'LOG_DAMAGED'))
      throw new StorageError(
        'DATA_DIR_UNUSABLE',
        `cannot read whether clients wrote to the restored data in ${data}, so nothing was deleted: ${describeFailure(error)}. Check the disk if the next start fails too`,
        error,
      );
    // Damage may be why the restore has failed.
    log.warn('the data of the failed restore are damaged', { error });
    return undefined;
  }
}

async function addWords(
  entered: Entered & { state: 'old' },
  folders: MemberFolders,
  files: DataFiles,
): Promise<Settled> {
  const revision = await files.readLastRevision(join(folders.root, folders.data)).catch(() => undefined);
  return {
    ...entered,
    words: revision === undefined ? undefined : formatLastWords({ old: { lineage: entered.found, revision } }),
  };
}

const isSurvivor = ({ lineage, name }: StartOrder): boolean =>
  lineage?.origin !== undefined && 'survivor' in lineage.origin && lineage.origin.survivor === name;

/** Deletes what is not needed any more. A member that cannot delete something starts all the same. */
export async function freeDiskSpace(
  { folders, lineage, keepAside }: StartOrder,
  { disk, log }: StartPlace,
): Promise<void> {
  const { origin, number = 1 } = lineage ?? {};
  const found = await presentLineage(folders, number, disk);
  if (lineage === undefined) return;
  try {
    // The archive of a restore that has failed.
    if (!(origin && 'archive' in origin)) await disk.remove(join(folders.root, fetchedArchive));
    if (keepAside === undefined) return;
    const needed = found === number ? undefined : findSourceLineage(lineage);
    const goes = (each: number) => each !== needed && isGivenUp(keepAside, each);
    const deleted = await deleteAside(folders.root, goes, disk);
    if (needed !== undefined && found !== undefined && goes(found) && (await discardPresent(folders, needed, disk)))
      deleted.push(folders.data);
    if (deleted.length > 0) log.info('deleted data that others have replaced', { deleted });
  } catch (error) {
    log.warn('could not delete data that others have replaced', { error });
  }
}

/** Why no member starts while the survivor is chosen. Its data do not change. */
async function reportLogEnd({ folders, name, lineage }: StartOrder, files: DataFiles, disk: Disk): Promise<Error> {
  const { number, members } = lineage!;
  if (members?.includes(name) === false)
    return new StorageError(
      'RECOVERY_WAITS',
      `the cluster of ${name} is being recovered with the data of ${members.join(' or ')}: ${name} starts after that. To see how far it is: kubectl get raftrecoveries`,
    );
  const data = join(folders.root, folders.data);
  const found = await presentLineage(folders, number, disk);
  if (found === undefined) return damagedLog({ file: data, at: 0, why: 'it holds no data' });
  return endWith('LOG_ENDS', { logEnd: { lineage: found, ...(await files.readLogEnd(data)) } });
}

/** No data of a survivor are ever given up. So this is no verdict: it tells the operator where the damage is. */
export const damagedLog = (damage: Extract<LastWords, { damage: unknown }>['damage']): StorageError =>
  endWith('LOG_DAMAGED', { damage });

const endWith = (code: 'LOG_ENDS' | 'LOG_DAMAGED', said: LastWords): StorageError =>
  new StorageError(code, formatLastWords(said).slice(`${code}: `.length));
