/** All that `raftsman job prepare` uses of its machine. A simulation gives it another one. */
import { writeFile } from 'node:fs/promises';
import { syncTree } from '../../../base/durable-files.ts';
import type { Log } from '../../../base/log.ts';
import { type Disk, realDisk } from '../../../member/storage/disk.ts';
import type { FirstUsers } from '../../../member/storage/lineage-folders.ts';
import { type DataFiles, damagedLog } from '../../../member/storage/settle-data.ts';
import { type Meter, realMeter } from '../../../member/storage/volume-report.ts';
import type { Env } from '../command-io.ts';
import type { RestoreOrder } from './data-from-archive.ts';
import { endChangedLeases } from './end-leases.ts';
import { damageIn } from './etcd-damage.ts';
import { DamagedLog } from './etcd-log.ts';
import type { NewMember } from './new-member.ts';
import { isShut, readUsers, renewMember } from './renew-member.ts';
import { awaitEarlier } from './start-order.ts';
import { continueAlone, readSurvivor } from './survivor.ts';

/** The functions that know etcd's files. Each takes a folder of data. */
export interface EtcdFiles extends Required<Omit<DataFiles, 'make'>> {
  /** A text for people; undefined if etcd can start with the data. */
  findDamage(folder: string): Promise<string | undefined>;
  readUsers(folder: string): Promise<FirstUsers>;
  /** Resolves to why the data in `from` do not lead to revision `until`, if they do not. */
  makeFromFolder(into: string, from: string, until: number, member: NewMember): Promise<string | undefined>;
  /** `env` names the store. */
  makeFromArchive(into: string, order: RestoreOrder, env: Env, log: Log): Promise<void>;
  /** Ends the leases in the new data that the rules of their lineage name. Absent where data have no leases. */
  readonly endLeases?: typeof endChangedLeases;
  /** Makes all files in the folder durable. */
  sync(folder: string): Promise<void>;
}

export interface PrepareMachine {
  readonly disk: Disk;
  readonly meter: Meter;
  readonly files: EtcdFiles;
  /** Writes the container's termination message. */
  leaveMessage(path: string, text: string): Promise<void>;
  readonly awaitEarlier: typeof awaitEarlier;
}

export const realMachine: PrepareMachine = {
  disk: realDisk,
  meter: realMeter,
  files: {
    findDamage: damageIn,
    readUsers,
    makeFromFolder: renewMember,
    // Each start of a member waits for this container, so it loads the stores only when it needs one.
    makeFromArchive: async (...given) => (await import('./data-from-archive.ts')).restoreInto(...given),
    endLeases: endChangedLeases,
    sync: syncTree,
    readLogEnd: async (folder) => (await readWhole(folder)).log.last,
    readLastRevision: async (folder) => {
      const { database, log } = await readWhole(folder);
      return database.revision + log.writes;
    },
    isDisarmed: async (folder) => (await readWhole(folder)).log.isDisarmed || !(await isShut(folder)),
    continueAlone: async (folder) => continueAlone(await readWhole(folder)),
  },
  leaveMessage: (path, text) => writeFile(path, text),
  awaitEarlier,
};

async function readWhole(folder: string) {
  try {
    return await readSurvivor(folder);
  } catch (error) {
    throw error instanceof DamagedLog ? damagedLog({ ...error.place, why: error.message }) : error;
  }
}
