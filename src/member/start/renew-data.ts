/** Gives a member the data of the lineage that its cluster wants: made of its own older ones, or of an archive. */

import { join } from 'node:path';
import { type KeysByLease, spareLeases } from '../../archives/format/changed-leases.ts';
import { type Lineage, leaseLimitOf, notShutWords, pickEnded, survivorRevision } from '../../base/lineage.ts';
import { hashRootPassword } from '../../etcd/root-password.ts';
import type { Restored } from '../mvcc/restore.ts';
import type { MemberIdentity } from '../peers/member-ids.ts';
import { configurationOf } from '../raft/configuration.ts';
import { prepareLeaseEnds, readKeysByLease } from '../state/end-leases.ts';
import { type FirstState, writeFirstState } from '../state/restored-state.ts';
import { type Beginning, type Seed, seed, seedFromArchive } from '../state/seed-from-archive.ts';
import type { UsersView } from '../state/users/users.ts';
import { type DataPaths, dataPaths } from '../storage/data-dir.ts';
import { realDisk } from '../storage/disk.ts';
import { findGivenUp, findPresentUsers, lacksPresentUsers } from '../storage/given-up-data.ts';
import { describeFailure, embeddedFolders, markLineage } from '../storage/lineage-folders.ts';
import { type DataOptions, fillDataDir, fillFirst, type OpenedData, readDataDir } from './bootstrap.ts';
import type { MemberFiles } from './choose-data.ts';
import { applyAll } from './force-new-cluster.ts';
import { damagedData, isDisarmed, readLastRevision, readLogEnd } from './last-words.ts';
import { type Replaced, readShutNote } from './shut-note.ts';

/** The same for all members, and not the last entry of any: those differ. */
const first = { index: 1, term: 1 } as const;

/** `begun`: the state with which the data begin, if they were made just now. It need not be read back. */
export function realFiles(
  { root }: DataPaths,
  open: DataOptions,
): MemberFiles & { readonly begun: Restored | undefined } {
  const [folders, disk] = [embeddedFolders(root), open.ground?.disk ?? realDisk];
  let begun: Restored | undefined;
  return {
    get begun() {
      return begun;
    },
    readLogEnd: (folder) => readLogEnd(dataPaths(root, folder)),
    readLastRevision: (folder) => readLastRevision(dataPaths(root, folder)),
    isDisarmed: (folder) => isDisarmed(dataPaths(root, folder)),
    async create(into, identity) {
      const state = await fillFirst(into, identity, open);
      begun = state;
      if (state?.endedKeys) await markLineage(into, folders.mark, 1, disk, { endedKeys: state.endedKeys });
    },
    async renew(into, from, identity) {
      const lineage = open.options.lineage!;
      const { genesis } = identity;
      const { origin, revision } = lineage;
      // Before the other data are read, so that only one state is in use at a time.
      const { givenUp, living, present } = await readReplaced(root, from, open);
      const beginning: Beginning = {
        configuration: configurationOf(genesis.members.map(({ id }) => id)),
        genesis,
        revision,
        until: origin && 'until' in origin ? origin.until : undefined,
        leaseLimit: leaseLimitOf(lineage),
        spare: prepareSparing(lineage, living),
        users: present && { section: present.encode() },
        isShut: true,
        values: open.values,
      };
      const isOfPresent = from === join(root, folders.data);
      const renewal = { into, identity, open, lineage, beginning, givenUp, isOfPresent };
      const made = await (from === undefined
        ? renewFromArchive(renewal)
        : renewFromOwn(renewal, dataPaths(root, from)));
      if (typeof made === 'string') return made;
      begun = made.state;
      const users = present ?? made.users;
      return {
        users: users && { authRevision: users.revision, usersOn: users.isEnabled },
        ...pickEnded(made.state ?? {}),
      };
    },
  };
}

const prepareSparing = ({ sparesLeases }: Lineage, living: KeysByLease | undefined): Beginning['spare'] =>
  sparesLeases ? (short) => spareLeases(short, living) : undefined;

interface Renewal {
  readonly into: string;
  readonly identity: MemberIdentity;
  readonly open: DataOptions;
  readonly lineage: Lineage;
  readonly beginning: Beginning;
  readonly givenUp: KeysByLease | undefined;
  /** The new data are made of those that they replace. */
  readonly isOfPresent: boolean;
}

/** A text: why the data cannot be made. `users`: those of the member's own data that they were made of. */
type Renewed = string | { readonly state: FirstState | undefined; readonly users?: UsersView };

async function renewFromArchive({ into, identity, open, lineage, beginning, givenUp }: Renewal): Promise<Renewed> {
  const { restoreArchive: archive, restoreArchiveOnce: isCopy, restoreArchiveVerified: isVerified } = open.options;
  if (archive === undefined) return `lineage ${lineage.number} begins with an archive, and this member was given none`;
  const endLeases = prepareLeaseEnds({ givenUp }, lineage);
  const rootHash = await hashRootPassword(open.options.restoreRootPassword, identity.genesis.token);
  const taking = { ...beginning, endLeases, rootHash, archive, isCopy, isVerified, aside: into, log: open.log };
  return { state: await fillDataDir(into, identity, open, (snapshots) => seedFromArchive({ ...taking, snapshots })) };
}

async function renewFromOwn(
  { into, identity, open, lineage, beginning, givenUp, isOfPresent }: Renewal,
  from: DataPaths,
): Promise<Renewed> {
  const { origin, revision } = lineage;
  const isSurvivor = origin !== undefined && 'survivor' in origin;
  await using values = open.values?.openScratch();
  const old = await (isSurvivor ? readSurvivor : readOld)(from, { ...open, values });
  const why = isSurvivor ? undefined : unfit(old, beginning.until!);
  if (why !== undefined) return why;
  const { users, revision: own, store } = old.keyValues;
  const source = readKeysByLease(store);
  const spare = isOfPresent ? prepareSparing(lineage, source) : beginning.spare;
  const raised = isSurvivor
    ? { ...beginning, revision: revision && survivorRevision(revision, own) }
    : { ...beginning, spare, endLeases: prepareLeaseEnds({ source, givenUp }, lineage) };
  return {
    state: await fillDataDir(into, identity, open, (snapshots) => seedFromAside(old, snapshots, raised)),
    users,
  };
}

/** All that is on the disk. No other member can say any more what of it was committed. */
async function readSurvivor(paths: DataPaths, open: DataOptions): Promise<OpenedData> {
  try {
    const survivor = await readDataDir(paths, open);
    await survivor.wal.close();
    await applyAll(survivor);
    return survivor;
  } catch (error) {
    throw damagedData(paths, error);
  }
}

/** The old data with all that was committed. */
async function readOld(paths: DataPaths, open: DataOptions): Promise<OpenedData> {
  const old = await readDataDir(paths, open);
  await old.wal.close();
  await applyAll(old, old.restored.hardState.commit);
  return old;
}

/**
 * The leases and the users of the data that the new ones replace, where these count and are not `from`. `living`: the
 * same leases, if no later change of them can be missing.
 */
async function readReplaced(
  root: string,
  from: string | undefined,
  open: DataOptions,
): Promise<{
  readonly givenUp?: KeysByLease;
  readonly living?: KeysByLease | undefined;
  readonly present?: UsersView | undefined;
}> {
  const disk = open.ground?.disk ?? realDisk;
  const place = [embeddedFolders(root), open.options.lineage!, from, disk] as const;
  const withUsers = await findPresentUsers(...place);
  const folder = withUsers ?? (open.options.lineage!.endsLeases ? undefined : await findGivenUp(...place));
  if (folder === undefined) return {};
  const paths = dataPaths(root, folder);
  try {
    const { users, leases, isShut } = await readShutNote(paths, disk).catch((error: unknown) => {
      open.log.info('reads the data that are given up, for their users and leases', { reason: describeFailure(error) });
      return loadReplaced(paths, open);
    });
    if (withUsers && !isShut) throw new Error(notShutWords);
    return { givenUp: leases, living: isShut ? leases : undefined, present: withUsers ? users : undefined };
  } catch (error) {
    if (withUsers) throw lacksPresentUsers(error);
    // Damage may be the reason for the restore. The other members mark the leases.
    open.log.warn('cannot read the leases of the data that are given up', { folder, error });
    return {};
  }
}

async function loadReplaced(paths: DataPaths, open: DataOptions): Promise<Replaced> {
  await using values = open.values?.openScratch();
  const { store, users, alarms } = (await readOld(paths, { ...open, values })).keyValues;
  return { users, leases: readKeysByLease(store), isShut: alarms.isShut };
}

function unfit({ keyValues }: OpenedData, until: number): string | undefined {
  // Otherwise this member may not have heard of the last changes before that.
  if (!keyValues.alarms.isShut) return notShutWords;
  const { compactRevision, revision } = keyValues.store;
  const oldest = Math.max(1, compactRevision);
  return oldest <= until && until <= revision
    ? undefined
    : `it has revisions ${oldest} to ${revision}, and ${until} is wanted`;
}

const seedFromAside = ({ keyValues }: OpenedData, snapshots: string, beginning: Beginning): Promise<Seed> =>
  seed(snapshots, beginning, first, (writing) =>
    writeFirstState(keyValues.surrender(), first, { ...beginning, ...writing }),
  );
