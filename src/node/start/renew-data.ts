/** Gives a member the data of the lineage that its cluster wants: made of its own older ones, or of an archive. */
import { survivorRevision } from '../../lineage.ts';
import type { Restored } from '../../mvcc/restore.ts';
import { configurationOf } from '../../raft/configuration.ts';
import { type DataPaths, dataPaths } from '../../storage/data-dir.ts';
import { begin } from '../state/restored-state.ts';
import { type Beginning, type Seed, seed, seedFromArchive } from '../state/seed-from-archive.ts';
import { type DataOptions, fillDataDir, fillFirst, type OpenedData, readDataDir } from './bootstrap.ts';
import type { MemberFiles } from './choose-data.ts';
import { applyAll } from './force-new-cluster.ts';
import { damagedData, readLastRevision, readLogEnd } from './last-words.ts';

/** The same for all members, and not the last entry of any: those differ. */
const first = { index: 1, term: 1 } as const;

/** `begun`: the state with which the data begin, if they were made just now. It need not be read back. */
export function realFiles(
  { root }: DataPaths,
  open: DataOptions,
): MemberFiles & { readonly begun: Restored | undefined } {
  let begun: Restored | undefined;
  return {
    get begun() {
      return begun;
    },
    readLogEnd: (folder) => readLogEnd(dataPaths(root, folder)),
    readLastRevision: (folder) => readLastRevision(dataPaths(root, folder)),
    async create(into, identity) {
      begun = await fillFirst(into, identity, open);
    },
    async renew(into, from, identity) {
      const { lineage, restoreArchive: archive } = open.options;
      const { number, revision, origin } = lineage!;
      const { genesis } = identity;
      const configuration = configurationOf(genesis.members.map(({ id }) => id));
      const until = origin && 'until' in origin ? origin.until : undefined;
      const beginning = { configuration, genesis, revision, until, isShut: true };
      if (from === undefined) {
        if (archive === undefined) return `lineage ${number} begins with an archive, and this member was given none`;
        const taking = { ...beginning, archive, aside: into, log: open.log };
        begun = await fillDataDir(into, identity, open, (snapshots) => seedFromArchive({ ...taking, snapshots }));
        return undefined;
      }
      const isSurvivor = origin !== undefined && 'survivor' in origin;
      const old = await (isSurvivor ? readSurvivor : readOld)(dataPaths(root, from), open);
      const why = isSurvivor ? undefined : unfit(old, until!);
      if (why !== undefined) return why;
      const { users, revision: own } = old.keyValues;
      const firstUsers = { authRevision: users.revision, usersOn: users.isEnabled };
      const raised = { ...beginning, revision: isSurvivor && revision ? survivorRevision(revision, own) : revision };
      begun = await fillDataDir(into, identity, open, (snapshots) => seedFromAside(old, snapshots, raised));
      return firstUsers;
    },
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

function unfit({ keyValues }: OpenedData, until: number): string | undefined {
  // Otherwise this member may not have heard of the last changes before that.
  if (!keyValues.alarms.isShut) return 'its member ended before the cluster was shut';
  const { compactRevision, revision } = keyValues.store;
  const oldest = Math.max(1, compactRevision);
  return oldest <= until && until <= revision
    ? undefined
    : `it has revisions ${oldest} to ${revision}, and ${until} is wanted`;
}

const seedFromAside = ({ keyValues }: OpenedData, snapshots: string, beginning: Beginning): Promise<Seed> =>
  seed(snapshots, beginning, first, (writing) => begin(keyValues.surrender(), first, { ...beginning, ...writing }));
