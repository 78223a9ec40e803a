/**
 * Decides which data a member starts with, and has them made if it has none: as its cluster began, or as the others
 * say.
 */

import { beginnersTokenOf } from '../../base/lineage.ts';
import { NodeError } from '../flags/node-error.ts';
import { checkInitialCluster, type NodeOptions } from '../flags/node-options.ts';
import { identityOf, type MemberIdentity } from '../peers/member-ids.ts';
import { dataPaths, holdsMember } from '../storage/data-dir.ts';
import { embeddedFolders, type Made, putAside } from '../storage/lineage-folders.ts';
import { type DataFiles, type Settled, type StartOrder, type StartPlace, settleData } from '../storage/settle-data.ts';
import { placeDataDir } from './bootstrap.ts';
import { chooseFirstToken } from './first-data.ts';
import { joinCluster, type Peers, refuseWhenKnown } from './join.ts';

/** The functions that know the engine's own files. */
export interface MemberFiles extends Pick<DataFiles, 'readLogEnd' | 'readLastRevision' | 'isDisarmed'> {
  /** Makes the data of the cluster's lineage: out of those in `from`, or else out of `--restore-archive`. */
  renew(into: string, from: string | undefined, identity: MemberIdentity): Promise<Made>;
  /** Makes the first data of a member that begins a cluster or joins one. */
  create(into: string, identity: MemberIdentity): Promise<void>;
}

/** All that the decision uses of its machine. A simulation gives it another one. */
export interface MemberMachine extends StartPlace {
  readonly files: MemberFiles;
  readonly peers: Peers;
}

/**
 * How long a member asks the others whether it may join, if it should have begun their lineage. Clients may be waiting
 * for its verdict.
 */
const brieflyMs = 3_000;

export const startOrderOf = ({ dataDir, name, lineage, keepAside }: NodeOptions): StartOrder => ({
  folders: embeddedFolders(dataPaths(dataDir).root),
  name,
  lineage,
  keepAside,
});

/**
 * Afterwards the member has data of its cluster's lineage. `isNew`: they have just been made. Throws why the member
 * cannot start.
 */
export async function chooseData(options: NodeOptions, machine: MemberMachine): Promise<{ readonly isNew: boolean }> {
  const { disk, files } = machine;
  const paths = dataPaths(options.dataDir);
  const order = startOrderOf(options);
  const make = (into: string, from: string | undefined) => renew(into, from, options, machine);
  const settled = await settleData(order, { ...files, make }, machine);
  if (settled.state !== 'old' && (await holdsMember(paths, disk))) return { isNew: settled.state === 'new' };
  const identity = await (settled.state === 'old' ? rejoin(settled, options, machine) : findIdentity(options, machine));
  await putAside(order.folders, disk);
  // The operator reads why a member ended, and not what it logs while it runs.
  if (settled.words !== undefined)
    throw new NodeError('NODE_DATA_ASIDE', `${options.name} joins at its next start. ${settled.words}`);
  await placeDataDir(paths, options.lineage, disk, (into) => files.create(into, identity));
  return { isNew: true };
}

async function renew(into: string, from: string | undefined, options: NodeOptions, { files, peers }: MemberMachine) {
  checkInitialCluster(options);
  const begins = ({ name }: { readonly name: string }) => options.lineage!.members?.includes(name) ?? true;
  const initialClusterToken = beginnersTokenOf(options.initialClusterToken, options.lineage!);
  const identity = identityOf({
    ...options,
    initialClusterToken,
    initialCluster: options.initialCluster.filter(begins),
  });
  const checking = refuseWhenKnown(identity, options, peers);
  checking.catch(() => {});
  const made = await files.renew(into, from, identity);
  if (typeof made !== 'string') await checking;
  return made;
}

/** The ids of a member without data: from its flags, or from the other members. */
async function findIdentity(options: NodeOptions, { peers, log }: MemberMachine, withinMs?: number) {
  checkInitialCluster(options);
  if (options.initialClusterState === 'existing') return joinCluster(options, peers, log, withinMs);
  const identity = identityOf({ ...options, initialClusterToken: chooseFirstToken(options) });
  await refuseWhenKnown(identity, options, peers);
  return identity;
}

/** The ids of a member that has data, and yet needs new ones from the others. */
async function rejoin({ why, words }: Settled & { state: 'old' }, options: NodeOptions, machine: MemberMachine) {
  const { name, lineage } = options;
  const isLeftOut = lineage?.members?.includes(name) === false;
  try {
    return await findIdentity(options, machine, isLeftOut ? undefined : brieflyMs);
  } catch (error) {
    if (!(error instanceof NodeError)) throw error;
    const said = [`the disk of ${name} holds only earlier data, which cannot be used (${why})`, error.message, words];
    const message = said.filter((each) => each !== undefined).join('. ');
    throw isLeftOut
      ? new NodeError(error.code, message, error.exitCode, error.cause)
      : new NodeError('NODE_DATA_LOST', message, 1, error);
  }
}
