/**
 * A new cluster from an archive (`--restore-archive`): every member begins with the archive's state, and nothing else.
 */
import { dirname, join, resolve } from 'node:path';
import { expectEngine } from '../../archives/format/check.ts';
import { verifyArchiveFile } from '../../archives/format/file.ts';
import type { Log } from '../../base/log.ts';
import { NodeError } from '../flags/node-error.ts';
import type { Genesis } from '../peers/member-ids.ts';
import { asIndex, asTerm, type Configuration, type RestoredState } from '../raft/types.ts';
import { openSnapshotFolder } from '../storage/snapshots.ts';
import type { EndLeases } from './end-leases.ts';
import { KeyValues } from './kv.ts';
import { type FirstState, lastOf, readArchiveMeta, type Taking, takeState } from './restored-state.ts';
import { isSavedState } from './saved-state.ts';

/** How a cluster begins. Apart from `values`, it is the same for every member. */
export interface Beginning extends Pick<Taking, 'values' | 'leaseLimit' | 'spare' | 'users'> {
  readonly configuration: Configuration;
  readonly genesis: Genesis;
  /** The revision that its state is taken back to. */
  readonly until?: number | undefined;
  /** The revision at which its data begin. Default: as for a new cluster. */
  readonly revision?: number | undefined;
  /** Clients are kept out until the operator lets them in. */
  readonly isShut?: boolean;
  /** Absent: all leases stay. */
  readonly endLeases?: EndLeases | undefined;
}

export interface SeedOptions extends Beginning, Pick<Taking, 'rootHash' | 'isVerified'> {
  /** The archive was fetched for this member alone. */
  readonly isCopy?: boolean;
  /** The archive's path. */
  readonly archive: string;
  /** The new data directory, until it is complete. */
  readonly aside: string;
  readonly snapshots: string;
  readonly log: Log;
}

/** `state`: what the snapshot holds. */
export interface Seed extends RestoredState {
  readonly state: FirstState;
}

/** Has `fill` write the first snapshot of a new data directory. `last`: the entry after which its log goes on. */
export async function seed(
  snapshots: string,
  { configuration, genesis, isShut }: Beginning,
  last: Readonly<Record<'index' | 'term', number>>,
  fill: (writing: Pick<Taking, 'attachment' | 'path' | 'write' | 'count'>) => Promise<FirstState>,
): Promise<Seed> {
  // The new cluster does not need the old members. They could make it look like one that lost its data.
  const { attachment } = new KeyValues({ genesis: genesis.members, isShut }).snapshot().header;
  const folder = await openSnapshotFolder({ folder: snapshots, retain: 1, now: Date.now });
  const index = asIndex(last.index);
  const term = asTerm(last.term);
  const meta = { index, term, configuration, configurationIndex: asIndex(0) };
  const sink = await folder.create({ version: 1, ...meta });
  try {
    const state = await fill({
      attachment,
      path: sink.path,
      write: sink.write.bind(sink),
      count: sink.count.bind(sink),
    });
    if (state.head) await sink.fillHead(state.head);
    await sink.close();
    return { hardState: { term, vote: null, commit: index }, snapshot: meta, entries: [], state };
  } finally {
    await sink.cancel();
  }
}

/**
 * Writes the archive's state as the first snapshot of the new data directory, the same for every member. It counts only
 * once the whole archive has been verified. Index and term are kept; the members are the new cluster's. Rejects with
 * NODE_ARCHIVE_UNUSABLE, saying why.
 */
export async function seedFromArchive(options: SeedOptions): Promise<Seed> {
  const { archive, aside, snapshots, log, isCopy } = options;
  // In another folder, it may be on another volume.
  const isMovable = isCopy && resolve(dirname(archive)) === resolve(dirname(aside));
  let diskFailure: unknown;
  const attempt = <T>(reading: Promise<T>): Promise<T> =>
    reading.catch(async (error: unknown) => {
      throw diskFailure ?? (await unusable(archive, error, isCopy));
    });
  const said = await attempt(readArchiveMeta(archive));
  const begun = await seed(snapshots, options, lastOf(said), ({ write, ...writing }) => {
    const noting: Taking['write'] = (piece, crc64) =>
      write(piece, crc64).catch((error: unknown) => {
        diskFailure = error;
        throw error;
      });
    const taking = { ...options, ...writing, aside: join(aside, 'restored.bin'), write: noting, isMovable };
    return attempt(takeState(said, taking));
  });
  const { revision: raised, keys } = begun.state.store;
  log.info('restored the state from an archive', { archive, index: begun.snapshot.index, revision: raised, keys });
  return begun;
}

async function unusable(archive: string, error: unknown, isCopy = false): Promise<NodeError> {
  const reason = (await betterReason(archive).catch((better: unknown) => better)) ?? error;
  const { message, code } = reason as NodeJS.ErrnoException;
  // A start whose disk fails right after it has moved the file leaves none.
  const cure = isCopy && code === 'ENOENT' ? '. Fetch it again: in Kubernetes, delete this pod' : '';
  return new NodeError(
    'NODE_ARCHIVE_UNUSABLE',
    `cannot restore from ${archive}: ${message}. Nothing was changed${cure}`,
    1,
    reason as Error,
  );
}

/**
 * Most files that cannot be read are damaged archives, or archives of other programs. Verifying the file gives the
 * error that says so.
 */
async function betterReason(archive: string): Promise<undefined> {
  if (await isSavedState(archive)) return;
  const { meta } = await verifyArchiveFile(archive);
  expectEngine(meta, 'Embedded');
}
