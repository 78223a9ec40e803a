/**
 * Opens a member's data: its log, its snapshots, its state. A new data directory is made under another name and then
 * renamed, so that it exists whole or not at all.
 */

import { basename, dirname, join } from 'node:path';
import { firstTokenOf, type Lineage, leaseLimitOf } from '../../base/lineage.ts';
import type { Log } from '../../base/log.ts';
import { parseFields } from '../../base/parse-json.ts';
import { hashRootPassword } from '../../etcd/root-password.ts';
import { NodeError } from '../flags/node-error.ts';
import { checkInitialCluster, type NodeOptions } from '../flags/node-options.ts';
import type { Restored } from '../mvcc/restore.ts';
import {
  clusterIdOf,
  type Genesis,
  genesisFrom,
  identityOf,
  type MemberIdentity,
  memberIdOf,
} from '../peers/member-ids.ts';
import { toSnapshotMeta } from '../peers/snapshot-header.ts';
import { configurationOf, initialState } from '../raft/configuration.ts';
import type { Entry, HardState, MemberId, RestoredState, SnapshotMeta } from '../raft/types.ts';
import { KeyValues } from '../state/kv.ts';
import { Addresses } from '../state/member-directory.ts';
import type { FirstState } from '../state/restored-state.ts';
import { type Seed, seedFromArchive } from '../state/seed-from-archive.ts';
import { piecesOfStored } from '../state/state-pieces.ts';
import { type DataPaths, dataPaths } from '../storage/data-dir.ts';
import { type Disk, realDisk } from '../storage/disk.ts';
import { embeddedFolders, markLineage } from '../storage/lineage-folders.ts';
import { type RecoverOptions, recoverSnapshot } from '../storage/recover.ts';
import { readLog } from '../storage/replay.ts';
import { type FolderSnapshotStore, openSnapshotFolder, retainedSnapshots } from '../storage/snapshots.ts';
import type { LogIdentity, SnapshotMark, UncheckedSnapshot, WalContents } from '../storage/storage-types.ts';
import type { ValueFile } from '../storage/value-file.ts';
import { Wal, type WalInternals } from '../storage/wal.ts';
import { chooseFirstRevision, nameFirstData } from './first-data.ts';
import { markName, putAside } from './force-new-cluster.ts';
import { removedMember } from './join.ts';

/** What the data is stored on. Tests have disks that crash, and logs of small segments. */
type Ground = Pick<WalInternals, 'disk' | 'segmentBytes' | 'allocationBytes' | 'keptBytes' | 'pauseWhenFull'>;

export interface OpenedData {
  readonly identity: MemberIdentity;
  readonly wal: Wal;
  readonly store: FolderSnapshotStore;
  readonly keyValues: KeyValues;
  readonly restored: RestoredState;
}

export interface DataOptions {
  readonly options: NodeOptions;
  readonly log: Log;
  readonly onDiskFailure: (error: Error) => void;
  readonly onDiskWrite: (seconds: number, bytes: number) => void;
  readonly onDiskFull?: (error: Error) => void;
  readonly ground?: Ground;
  /** Takes the values of each state while it is read. Absent: all stay in memory. */
  readonly values?: ValueFile | undefined;
  /** Identifies this process: see `KeyValuesOptions`. */
  readonly process?: number;
}

/** Written once, with the data directory. If a data directory has none, the flags say it. */
interface GenesisFile {
  readonly version: 1;
  /** As in the flags. */
  readonly name: string;
  readonly token: string;
  readonly genesis: Genesis;
  /** What `nameFirstData` gave. */
  readonly beganWith?: string | undefined;
}

/** Writes the state of a new data directory that replaces the existing one. */
type Replace = (snapshots: string) => Promise<RestoredState>;

/** Resolves with the state of the archive from which the directory was made, if any. */
export function makeDataDir(
  paths: DataPaths,
  identity: MemberIdentity,
  open: MakeOptions,
  replace?: Replace,
): Promise<Restored | undefined> {
  const { disk = realDisk } = open.ground ?? {};
  const fill = (into: string) =>
    replace ? fillDataDir(into, identity, open, replace) : fillFirst(into, identity, open);
  return placeDataDir(paths, open.options.lineage, disk, fill, replace !== undefined);
}

/** Has `fill` write into an empty folder, which then becomes the data directory. `replaces`: there is one already. */
export async function placeDataDir<T>(
  paths: DataPaths,
  lineage: Lineage | undefined,
  disk: Disk,
  fill: (into: string) => Promise<T>,
  replaces = false,
): Promise<T> {
  const aside = `${paths.member}.tmp`;
  await disk.remove(aside);
  await disk.makeFolder(aside);
  const filled = await fill(aside);
  if (lineage !== undefined) await markLineage(aside, embeddedFolders(paths.root).mark, lineage.number, disk);
  if (replaces) await putAside(paths, disk);
  await disk.rename(aside, paths.member);
  await disk.syncFolder(paths.root);
  return filled;
}

/**
 * Writes the first data of a member into an empty folder: none, or those of the archive that its cluster begins with.
 */
export async function fillFirst(
  folder: string,
  identity: MemberIdentity,
  open: MakeOptions,
): Promise<FirstState | undefined> {
  const { options, log, values } = open;
  const { restoreArchive: archive, restoreArchiveOnce: isCopy, restoreArchiveVerified: isVerified } = options;
  const { genesis } = identity;
  const configuration = configurationOf(genesis.members.map(({ id }) => id));
  const seeding = async (snapshots: string) => {
    if (archive === undefined || options.initialClusterState === 'existing') return initialState(configuration);
    return seedFromArchive({
      archive,
      isCopy,
      isVerified,
      until: options.restoreUntil || undefined,
      revision: await chooseFirstRevision(options, archive, genesis.members.length),
      rootHash: await hashRootPassword(options.restoreRootPassword, genesis.token),
      leaseLimit: leaseLimitOf({
        endsLeases: options.restoreEndLeases,
        ...(options.restoreEndLeasesUpTo > 0 && { endsLeasesUpTo: options.restoreEndLeasesUpTo }),
      }),
      aside: folder,
      snapshots,
      configuration,
      genesis,
      log,
      values,
    });
  };
  return fillDataDir(folder, identity, open, seeding, await nameFirstData(options));
}

type MakeOptions = Pick<DataOptions, 'options' | 'log' | 'ground' | 'values'>;

/** Writes all files of a data directory into an empty folder. `seeding` writes the state. */
export async function fillDataDir(
  folder: string,
  identity: MemberIdentity,
  { options, log, ground = {} }: MakeOptions,
  seeding: (snapshots: string) => Promise<RestoredState & Partial<Seed>>,
  beganWith?: string,
): Promise<FirstState | undefined> {
  const { disk = realDisk } = ground;
  const paths = dataPaths(dirname(folder), folder);
  await disk.makeFolder(paths.snapshots);
  const seed = await seeding(paths.snapshots);
  const { clusterId, memberId } = identity;
  const wal = await Wal.create(paths.wal, { clusterId, memberId }, ground);
  await wal.append({ hardState: seed.hardState, snapshot: { ...seed.snapshot, replacesLog: true } });
  await wal.close();
  const { name, initialClusterToken: token, dataDir } = options;
  const file: GenesisFile = { version: 1, name, token, genesis: identity.genesis, beganWith };
  await disk.writeNew(paths.genesis, Buffer.from(`${JSON.stringify(file, undefined, 2)}\n`));
  if (options.forceNewCluster) await disk.writeNew(join(folder, markName), new Uint8Array(0));
  await disk.syncFolder(folder);
  log.info('created a data directory', { dataDir, clusterId, memberId, index: seed.snapshot.index });
  return seed.state;
}

const foreign = ({ dataDir }: NodeOptions, { clusterId, memberId }: LogIdentity, flags: string): NodeError =>
  new NodeError(
    'NODE_DATA_FOREIGN',
    `the data directory ${dataDir} belongs to member ${memberId} of cluster ${clusterId}, but the flags name ${flags}`,
  );

/**
 * As with etcd, the flags of the first start may change later, the name among them. Only the disk of another member of
 * the same cluster is refused: otherwise two members would have the same id.
 */
function expectOwnData(
  { identity, startedAs }: Owner,
  options: NodeOptions,
  { directory }: KeyValues,
  entries: readonly Entry[],
): void {
  const { name, initialAdvertisePeerUrls: peerUrls } = options;
  if (name === startedAs) return;
  const added = new Addresses();
  added.learn(entries);
  const member = added.with(peerUrls) ?? directory.withUrls(peerUrls) ?? identity.memberId;
  if (member === identity.memberId) return;
  throw foreign(options, identity, `${name} at ${peerUrls.join(',')}, member ${member}: check --data-dir`);
}

interface Owner {
  readonly identity: MemberIdentity;
  /** The name with which the data directory was made. */
  readonly startedAs: string;
}

/** The member to which the data belongs. */
async function readOwner(
  paths: DataPaths,
  { clusterId, memberId }: LogIdentity,
  options: NodeOptions,
  disk: Disk,
): Promise<Owner> {
  if (!(await existsOnDisk(disk, paths.genesis))) {
    checkInitialCluster(options);
    // Such data were made in the first lineage.
    const initialClusterToken = firstTokenOf(options.initialClusterToken, options.lineage);
    const named = identityOf({ ...options, initialClusterToken });
    if (named.clusterId !== clusterId || named.memberId !== memberId) {
      const flags = `member ${named.memberId} of cluster ${named.clusterId}`;
      const why = 'check --data-dir, --name, --initial-cluster and --initial-cluster-token';
      throw foreign(options, { clusterId, memberId }, `${flags}: ${why}`);
    }
    return { identity: named, startedAs: options.name };
  }
  const { name: startedAs = '', genesis: found } = await readGenesisFile(disk, paths.genesis);
  const genesis = genesisFrom(found);
  // The replicated state begins with these addresses. A damaged file would make this member's state differ from the
  // others'.
  const isWhole = genesis?.members.every(({ id, peerUrls }) => id === memberIdOf(peerUrls, genesis.token));
  if (!genesis || !isWhole || clusterIdOf(genesis.members.map(({ id }) => id)) !== clusterId)
    throw new NodeError('NODE_DATA_UNUSABLE', `${paths.genesis} does not say how cluster ${clusterId} began`);
  return { identity: { clusterId, memberId: memberId as MemberId, genesis }, startedAs };
}

/** Undefined if the data do not record what their cluster began with. */
export async function readBeganWith(paths: DataPaths): Promise<string | undefined> {
  if (!(await existsOnDisk(realDisk, paths.genesis))) return undefined;
  return (await readGenesisFile(realDisk, paths.genesis)).beganWith;
}

const readGenesisFile = async (disk: Disk, path: string): Promise<Partial<GenesisFile>> =>
  parseFields((await disk.read(path)).toString());

/** `begun`: the state with which the directory has just been made, and which need not be read back. */
export async function readDataDir(paths: DataPaths, open: DataOptions, begun?: Restored): Promise<OpenedData> {
  const { options, log, onDiskFailure: onFailure, onDiskWrite: onWritten, ground = {} } = open;
  const { disk = realDisk } = ground;
  const onFull = open.onDiskFull ?? (() => {});
  // Followers that are a little behind need these.
  const trailingEntries = options.snapshotCatchupEntries;
  const reading = { ...ground, onLent: open.values?.noteLent };
  const { wal, contents } = await Wal.open(paths.wal, { ...reading, trailingEntries, onFailure, onWritten, onFull });
  try {
    const owner = await readOwner(paths, contents.identity, options, disk);
    const { identity } = owner;
    if (await existsOnDisk(disk, paths.removed)) throw removedMember(identity.memberId, options.dataDir);
    if (contents.tornBytes > 0) log.warn('cut an unfinished write off the log', { bytes: contents.tornBytes });
    const warn = (message: string, pairs: Record<string, unknown>): void => log.warn(message, pairs);
    const folder = paths.snapshots;
    const store = await openSnapshotFolder({ folder, retain: retainedSnapshots, now: Date.now, warn, disk });
    const keyValues = new KeyValues({ genesis: identity.genesis.members, process: open.process });
    if (open.values) keyValues.leaveValuesTo(open.values);
    const load = async (snapshot: UncheckedSnapshot): Promise<void> => {
      const { meta, path } = snapshot;
      const state = disk === realDisk ? piecesOfStored(snapshot) : snapshot.read();
      await keyValues.restore(state, { isAlone: true, stored: { path, size: meta.size } });
      if (keyValues.appliedIndex !== meta.index)
        throw new Error(`it holds the state at index ${keyValues.appliedIndex}`);
    };
    const first =
      begun && contents.snapshots.find(({ index, term }) => index === begun.header.index && term === begun.header.term);
    if (begun && first) {
      keyValues.take(begun);
      store.hold(first);
    }
    const readWholeLog = async () => (await readLog(disk, paths.wal, reading)).contents;
    const restored = first
      ? restoredState(first, contents)
      : await recoverState(store, contents, { load, readWholeLog, warn });
    if (!restored)
      throw new NodeError('NODE_DATA_UNUSABLE', `${paths.wal} does not say how the cluster began; replace this member`);
    expectOwnData(owner, options, keyValues, restored.entries);
    // The first snapshot of a restored cluster may leave much to sweep. That is done now, because clients would wait
    // for it later.
    await keyValues.swept();
    return { identity, wal, store, keyValues, restored };
  } catch (error) {
    await wal.close();
    throw error;
  }
}

export const existsOnDisk = async (disk: Disk, path: string): Promise<boolean> =>
  (await disk.list(dirname(path))).includes(basename(path));

/** Records that this member was removed from its cluster, so that its next start knows it at once. */
export async function markRemoved(paths: DataPaths, disk = realDisk): Promise<void> {
  await disk.writeNew(paths.removed, new Uint8Array(0));
  await disk.syncFolder(paths.member);
}

/**
 * A function of its own: closures of `readDataDir` live as long as the member, and would keep these entries in memory.
 */
async function recoverState(
  store: FolderSnapshotStore,
  begun: WalContents,
  options: Required<RecoverOptions>,
): Promise<RestoredState | undefined> {
  let contents = begun;
  const readWholeLog = async () => {
    contents = await options.readWholeLog();
    return contents;
  };
  const mark = await recoverSnapshot(store, begun, { ...options, readWholeLog });
  return mark && restoredState(mark, contents);
}

function restoredState(mark: SnapshotMark, contents: WalContents): RestoredState {
  const snapshot: SnapshotMeta = toSnapshotMeta(mark);
  return {
    hardState: (contents.hardState ?? { term: mark.term, vote: null, commit: mark.index }) as HardState,
    snapshot,
    entries: contents.entries as readonly Entry[],
  };
}
