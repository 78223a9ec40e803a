/**
 * Reads the state in an archive, and writes it as a new member's snapshot while the archive is being verified. So the
 * archive is read once, and nothing counts before all of it has been verified.
 *
 * Clients of the old cluster may know later revisions than the archive has. In the new cluster, those would mean
 * something else. So the revision rises above them all, and everything before it counts as compacted: a client that
 * resumes its watch is told that it has missed changes. Keys stay as they are. Leases have their whole time again, so
 * that their holders can find the new cluster.
 */
import { createReadStream } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { blockBytes } from '../../archives/format/blocks.ts';
import type { KeysByLease, Sparing } from '../../archives/format/changed-leases.ts';
import { expectEngine } from '../../archives/format/check.ts';
import { readBytes, readMeta, verifyArchiveFile, withPlace } from '../../archives/format/file.ts';
import { expectRevision, unknownLeaseSeconds } from '../../archives/format/moment.ts';
import { restoredRevision } from '../../archives/format/restored-revision.ts';
import type { ArchiveMeta, TakenFacts } from '../../archives/format/types.ts';
import { writeAll } from '../../base/durable-files.ts';
import type { EndedLeases } from '../../base/lineage.ts';
import { isSealed } from '../../etcd/maintenance-stream.ts';
import { measureHead, type Renewed, renewStore } from '../mvcc/renewal.ts';
import { type Restored, restoreStore } from '../mvcc/restore.ts';
import type { Snapshot, SnapshotHeader } from '../mvcc/types.ts';
import type { ValueFile } from '../storage/value-file.ts';
import { type EndLeases, readKeysByLease } from './end-leases.ts';
import { moveState, readHeadBytes } from './move-state.ts';
import { savedMetaOf, verifySeal } from './saved-state.ts';
import { piecesOf } from './state-pieces.ts';
import { Users } from './users/users.ts';

export interface Taking {
  /** Path of the archive, or of a file that `etcdctl snapshot save` wrote. */
  readonly archive: string;
  /** Its SHA-256 was checked when it was fetched. Its CRCs show what the disk has changed since. */
  readonly isVerified?: boolean | undefined;
  /** It may be renamed to `path`. */
  readonly isMovable?: boolean | undefined;
  /** Path for a temporary file. */
  readonly aside: string;
  /** Path of the file that `write` fills. */
  readonly path: string;
  /** The member's. Absent: all values stay in memory. */
  readonly values?: ValueFile | undefined;
  /** What the new snapshot says about the members. */
  readonly attachment: unknown;
  /** The revision that the state is taken back to. Absent: it stays as it is. */
  readonly until?: number | undefined;
  /** The revision that it is raised to. Default: as for a new cluster. */
  readonly revision?: number | undefined;
  /** Absent: all leases stay. */
  readonly endLeases?: EndLeases | undefined;
  /** Leases of at most so many seconds end after the first revision, at which the data are still the archive's. */
  readonly leaseLimit?: number | undefined;
  /** Chooses those of them that stay. Absent: none does. */
  readonly spare?: ((short: KeysByLease) => Sparing) | undefined;
  /** The section `users` of another state, which replaces the archive's. It is absent in a state without users. */
  readonly users?: { readonly section: Uint8Array | undefined } | undefined;
  /** The hash of root's new password. Absent: root keeps its own. */
  readonly rootHash?: string | undefined;
  /**
   * Gets the snapshot's bytes, one piece after the other, and the CRC-64 of some pieces. A piece may be used again when
   * this has resolved.
   */
  readonly write: (piece: Uint8Array, crc64?: bigint) => Promise<void>;
  /** Gets them instead if the archive is renamed. */
  readonly count: (piece: Uint8Array, crc64?: bigint) => void;
}

type Changes = Omit<Taking, 'archive' | 'aside' | 'count'>;

/** `head`: zeros were written in its place. */
export type FirstState = Restored & EndedLeases & Partial<Pick<Renewed, 'head'>>;

/**
 * `meta`: what the archive says about its state. The file may have been replaced since it was read, so the state is
 * checked against it.
 */
export async function takeState(meta: SaidMeta, taking: Taking): Promise<FirstState> {
  const facts = expectEngine(meta, 'Embedded');
  return facts.engine === 'Etcd' ? takeEtcd(meta, facts, taking) : takeOurs(meta, facts, taking);
}

/** `isSaved`: the file is not an archive, but what `etcdctl snapshot save` wrote. */
export interface SaidMeta extends ArchiveMeta {
  readonly isSaved?: boolean;
}

/** The archive's own description, which comes before its state. */
export async function readArchiveMeta(archive: string): Promise<SaidMeta> {
  const saved = await savedMetaOf(archive);
  if (saved !== undefined) return { ...saved, isSaved: true };
  const meta = await readMeta(bytesOf(archive));
  if (meta === undefined) throw new Error('its meta.json comes after its state: Raftsman writes no such archive');
  return meta;
}

const bytesOf = (archive: string) => createReadStream(archive, { highWaterMark: readBytes });

async function takeOurs(meta: SaidMeta, facts: TakenFacts, taking: Taking) {
  const { archive, attachment, until, values, path, isVerified } = taking;
  const form = meta.isSaved !== true ? 'archive' : isSealed(meta.size) ? 'stream' : 'snapshot';
  const pieces = piecesOf({ path: archive, size: meta.size, form, isVerified });
  if (until !== undefined && until !== facts.revision) {
    await using scratch = values?.openScratch(meta.size);
    // Values that are not packed stay in their file until the snapshot is written.
    const stored = form === 'archive' ? undefined : { path: archive, size: meta.size };
    const state = await restoreStore(pieces, { isAlone: true, values: scratch, stored });
    expectSaid(state.header, meta, facts);
    return await writeFirstState(state, lastOf(meta), taking);
  }
  const needed = measureHead(attachment);
  const present = form === 'snapshot' && taking.isMovable ? await readHeadBytes(archive) : 0;
  const isMoved = present >= needed;
  const write = isMoved ? taking.count : taking.write;
  let ended: EndedLeases = {};
  const renew = () =>
    renewStore(pieces, {
      values,
      stored: { path, size: meta.size, from: isMoved ? archive : undefined },
      headBytes: Math.max(present, needed),
      attachment,
      amend: ({ header, store, sections }) => {
        expectSaid(header, meta, facts);
        ended = beginAnew(store, taking);
        return chooseUsers(sections, taking);
      },
      write: async (bytes, piece) => write(bytes, piece?.crc64),
    });
  const renewed = await (isMoved ? moveState(archive, path, renew) : renew());
  return { ...renewed, ...ended };
}

/** Raises the revision, and ends the leases that must end. */
function beginAnew(store: Restored['store'], { revision, endLeases, leaseLimit = 0, spare }: Changes): EndedLeases {
  const raised = raise(store.revision, revision);
  store.restoreRevisions(raised, raised);
  const { ids: staying, spared } = spare?.(readKeysByLease(store, leaseLimit)) ?? {};
  const ending = [...store.leases.values()].filter(({ id, ttl }) => ttl <= leaseLimit && !staying?.has(id));
  const endedKeys = store.revokeLeases(ending.map(({ id }) => id));
  // Afterwards, so that no lease that has ended gets a mark.
  endLeases?.(store);
  for (const { id } of store.leases.values()) store.checkpointLease(id, 0);
  return { endedKeys, spared };
}

function raise(archived: number, wanted = restoredRevision(archived)): number {
  if (wanted <= archived) throw new Error(`it has revision ${archived}, so its data cannot begin at ${wanted}`);
  return wanted;
}

function expectSaid({ index, term, revision, keys }: SnapshotHeader, meta: SaidMeta, facts: TakenFacts): void {
  if (BigInt(index) !== meta.index || BigInt(term) !== meta.term)
    throw new Error(`its meta.json is of index ${meta.index}, its state of index ${index}`);
  if (revision !== facts.revision || keys !== facts.keys) throw otherThanSaid(revision, keys);
}

/** The pages of an etcd database refer to each other, so the database has to be in a file. */
async function takeEtcd(meta: SaidMeta, facts: TakenFacts, taking: Taking) {
  const { archive, aside } = taking;
  if (meta.isSaved === true) {
    await verifySeal(archive);
    return takeDatabase(archive, meta, facts, taking);
  }
  const file = await open(aside, 'w', 0o600);
  try {
    const onState = (chunk: Uint8Array) =>
      writeAll(file, chunk).catch((error: unknown) => {
        throw withPlace(error, aside);
      });
    await verifyArchiveFile(archive, { onState });
    return await takeDatabase(aside, meta, facts, taking);
  } finally {
    await file.close();
    await rm(aside, { force: true });
  }
}

async function takeDatabase(path: string, meta: SaidMeta, facts: TakenFacts, taking: Taking) {
  const { readEtcdState } = await import('./etcd-state.ts');
  await using scratch = taking.values?.openScratch(meta.size);
  const state = await readEtcdState(path, facts.revision, scratch);
  const { keys } = state.store;
  // Only an archive says how many keys there are.
  if (meta.isSaved !== true && keys !== facts.keys) throw otherThanSaid(facts.revision, keys);
  return await writeFirstState(state, lastOf(meta), taking);
}

/** Writes the state that a new cluster begins with. `last`: the entry after which its log goes on. */
export async function writeFirstState(
  { store, sections: archived }: Pick<Restored, 'store' | 'sections'>,
  last: Pick<SnapshotHeader, 'index' | 'term'>,
  changes: Changes,
): Promise<FirstState> {
  const { attachment, until, values, path, write } = changes;
  if (until !== undefined) {
    const oldest = Math.max(1, store.compactRevision);
    expectRevision(until, { oldest, newest: Math.max(oldest, store.revision) });
    if (until < store.revision) store.rewind(until, unknownLeaseSeconds);
  }
  const sections = chooseUsers(archived, changes);
  const ended = beginAnew(store, changes);
  while (store.sweep());
  const snapshot = store.snapshot({ ...last, attachment, sections: Object.fromEntries(sections) });
  store.leaveValuesTo(undefined);
  const adoption = snapshot.adopt(path, values);
  let writing = Promise.resolve();
  try {
    for (const block of blocksOf(snapshot)) {
      await writing;
      writing = write(block);
      writing.catch(() => {});
      adoption?.file.append(block);
    }
  } finally {
    await writing;
  }
  // All of them, since the caller closes the files that the store has used so far.
  for (const _ of adoption?.moveValues('all') ?? []);
  // The member goes on with this store, which would never free what an open snapshot may still show.
  snapshot.release();
  return { store, header: snapshot.header, sections, ...ended };
}

function chooseUsers(sections: Restored['sections'], { users: present, rootHash }: Changes): Restored['sections'] {
  if (present) return withUsers(sections, present.section);
  if (rootHash === undefined) return sections;
  const users = Users.decode(sections.get('users'));
  users.resetRootPassword(rootHash);
  return withUsers(sections, users.encode());
}

function withUsers(sections: Restored['sections'], users: Uint8Array | undefined): Restored['sections'] {
  const changed = new Map(sections);
  if (users === undefined) changed.delete('users');
  else changed.set('users', users);
  return changed;
}

/**
 * A snapshot in large blocks: each write costs a turn of a thread, and slices are small, for members that serve clients
 * meanwhile. One block can be written while the next is made, in the memory of the one before it.
 */
function* blocksOf({ header, slices }: Snapshot): Generator<Uint8Array> {
  const size = Math.min(blockBytes, header.sizeBytes);
  let block = new Uint8Array(size);
  let next = new Uint8Array(size);
  let filled = 0;
  for (const slice of slices(true)) {
    if (filled + slice.length > size) {
      yield block.subarray(0, filled);
      [block, next] = [next, block];
      filled = 0;
    }
    block.set(slice, filled);
    filled += slice.length;
  }
  yield block.subarray(0, filled);
}

/** The last entry of an archive. Files of etcd 3.4 have no term, but an entry needs one. */
export const lastOf = ({ index, term }: ArchiveMeta) => ({ index: Number(index), term: Math.max(1, Number(term)) });

const otherThanSaid = (revision: number, keys: number): Error =>
  new Error(`its state has revision ${revision} and ${keys} keys, its meta.json says otherwise`);
