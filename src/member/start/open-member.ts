/** Locks a member's data directory, and opens the data that it starts with. */

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { NodeError } from '../flags/node-error.ts';
import type { NodeOptions } from '../flags/node-options.ts';
import type { ReloadingCertificates } from '../peers/member-certificates.ts';
import { moveBack, undoPathOf } from '../state/move-state.ts';
import { type DataLock, type DataPaths, dataPaths, lockDataDir } from '../storage/data-dir.ts';
import { realDisk } from '../storage/disk.ts';
import {
  type DataOptions,
  existsOnDisk,
  makeDataDir,
  type OpenedData,
  readBeganWith,
  readDataDir,
} from './bootstrap.ts';
import { chooseData } from './choose-data.ts';
import { refuseIfDiverged } from './diverged-member.ts';
import { checkUnusedArchive } from './first-data.ts';
import { applyAll, identityAlone, markName, reasonToStay, seedAlone, settleReplaced } from './force-new-cluster.ts';
import { realPeers } from './join.ts';
import { realFiles } from './renew-data.ts';

export interface OpenedMember extends OpenedData {
  readonly paths: DataPaths;
  readonly lock: DataLock;
  /** The data directory has just been made. */
  readonly isNew: boolean;
}

export interface OpenOptions extends DataOptions {
  /** For connections with the other members. */
  readonly certificates: ReloadingCertificates | undefined;
}

export async function openMember(open: OpenOptions): Promise<OpenedMember> {
  const paths = dataPaths(open.options.dataDir);
  if (existsSync(join(paths.snapshots, 'db'))) throw dataOfEtcd(open.options);
  const lock = await lockDataDir(paths);
  try {
    await settleReplaced(paths, realDisk);
    const { options, certificates, log } = open;
    if (options.restoreArchiveOnce && options.restoreArchive !== undefined) await moveBack(options.restoreArchive);
    const files = realFiles(paths, open);
    const { isNew } = await chooseData(options, { disk: realDisk, log, files, peers: realPeers(certificates) });
    await refuseIfDiverged(paths, options);
    if (!isNew) await checkUnusedArchive(options, await readBeganWith(paths), log);
    const opened = await readDataDir(paths, open, files.begun);
    await discardArchive(open);
    return { ...(isNew ? opened : await aloneIfForced(opened, paths, open)), paths, lock, isNew };
  } catch (error) {
    lock.release();
    throw error;
  }
}

const dataOfEtcd = ({ dataDir }: NodeOptions): NodeError =>
  new NodeError(
    'NODE_DATA_OF_ETCD',
    `${dataDir} is the data directory of an etcd, and stays as it is. To bring its data over, stop that etcd (if it was killed, start ` +
      `it once more before), run \`raftsman archive convert ${dataDir} etcd.tar.gz\`, and start all members with ` +
      '--restore-archive=etcd.tar.gz and a new --data-dir',
  );

/** Deletes an archive that was fetched for this member alone: it would take room on its disk for good. */
async function discardArchive({ options, log }: OpenOptions): Promise<void> {
  const { restoreArchive: archive, restoreArchiveOnce: isCopy } = options;
  if (!isCopy || archive === undefined) return;
  await Promise.all([archive, undoPathOf(archive)].map((path) => rm(path, { force: true }))).catch((error: unknown) =>
    log.warn('could not delete the archive, which is no longer needed', { archive, error }),
  );
}

/** See force-new-cluster.ts. */
async function aloneIfForced(opened: OpenedData, paths: DataPaths, open: OpenOptions): Promise<OpenedData> {
  const { options, certificates, log } = open;
  const mark = join(paths.member, markName);
  const isMarked = await existsOnDisk(realDisk, mark);
  if (!options.forceNewCluster) {
    if (isMarked) await realDisk.remove(mark);
    return opened;
  }
  const why = await reasonToStay(opened, isMarked, certificates);
  if (why !== undefined) {
    log.warn(`--force-new-cluster has no effect: ${why}`);
    if (!isMarked) await realDisk.writeNew(mark, new Uint8Array(0));
    return opened;
  }
  await opened.wal.close();
  await applyAll(opened);
  const alone = identityAlone(opened, options.name, options.initialAdvertisePeerUrls);
  await makeDataDir(paths, alone, open, (snapshots) => seedAlone(opened, alone, { snapshots, disk: realDisk, log }));
  await settleReplaced(paths, realDisk);
  return readDataDir(paths, open);
}
