/** What a store has of one cluster: snapshots, folders of changes, and which of them belong together. It reads no more than is asked for. */

import { toChangesPrefix } from '../changes/change-keys.ts';
import { findReach, type Reach, type ReachOptions } from '../changes/find-reach.ts';
import { eachChangeObject, listFolders } from '../changes/list-changes.ts';
import { expectEngine, timesIn } from '../format/check.ts';
import { readMeta } from '../format/file.ts';
import type { RevisionTime } from '../format/revision-times.ts';
import { ArchiveError, type Keys } from '../format/types.ts';
import type { Sample } from '../state/open-history.ts';
import { type Store, StoreError } from '../stores/store.ts';
import { type Known, survey } from '../stores/survey-archives.ts';
import { isBadArchive, mostSeen, newestFirst } from './newest-first.ts';

/** An archive, and the newest revision in it. */
export interface Candidate extends Sample {
  readonly key: string;
  /** The first revision of its own history, if the facts beside it tell that. */
  readonly oldest?: number | undefined;
  /** As the facts beside it say. */
  readonly givenUpBy?: string | undefined;
}

/** A folder of changes that has objects. */
export interface Folder {
  readonly folder: string;
  readonly clusterId: string;
  readonly beginning: number;
  /** The revision before its first change, and the time of its first object. */
  readonly start: RevisionTime;
}

export interface PastOptions {
  /** The history that the user has named. */
  readonly clusterId?: string | undefined;
  /** For archives that are encrypted. */
  readonly keys?: Keys | undefined;
  /** Leaves out archives without facts whose key is missing, in place of throwing. */
  readonly skipsEncrypted?: boolean;
  readonly signal: AbortSignal;
}

/** How far the clocks of the pods that take snapshots and archive changes may be apart. */
export const CLOCKS_APART_MS = 600_000;

export class ClusterPast {
  readonly store: Store;
  /** `namespace/cluster/`. */
  readonly prefix: string;
  /** The newest history first. */
  readonly folders: readonly Folder[];
  /** What a user has to know about any moment that is found. */
  readonly notes: readonly string[];
  readonly #options: PastOptions;
  readonly #known: Candidate[] = [];
  #unread: AsyncIterator<Known> | undefined;

  private constructor(store: Store, prefix: string, options: PastOptions, folders: readonly Folder[] | undefined) {
    this.store = store;
    this.prefix = prefix;
    this.folders = folders ?? [];
    this.notes = folders
      ? []
      : [`the credentials may not list ${toChangesPrefix(prefix)}, so archived changes were not looked for`];
    this.#options = options;
  }

  static async open(store: Store, prefix: string, options: PastOptions): Promise<ClusterPast> {
    const folders = await readFolders(store, toChangesPrefix(prefix), options.signal).catch((error: unknown) => {
      // A user who archives no changes may have granted only the namespace's own prefix.
      if (error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED') return undefined;
      throw error;
    });
    return new ClusterPast(store, prefix, options, folders);
  }

  /** The newest snapshots, the newest first: all, or the fewest that are enough. */
  async readUntil(isEnough: (known: readonly Candidate[]) => boolean): Promise<readonly Candidate[]> {
    const known: Candidate[] = [];
    for await (const one of this.snapshots()) if (known.push(one) && isEnough(known)) break;
    return known;
  }

  /** The newest first. */
  async *snapshots(): AsyncGenerator<Candidate> {
    const { store, prefix } = this;
    const { signal } = this.#options;
    this.#unread ??= newestFirst(store, (await survey(store, { prefix, most: mostSeen, signal })).newest, { signal });
    for (let at = 0; ; at++) {
      while (at === this.#known.length) {
        const next = await this.#unread.next();
        if (next.done === true) return;
        const candidate = await readCandidate(store, next.value, this.#options);
        if (candidate !== undefined) this.#known.push(candidate);
      }
      yield this.#known[at]!;
    }
  }

  /**
   * Whether the changes in a folder may follow a snapshot, as far as names and times tell. Only their records prove it, when they are
   * applied.
   */
  fits(base: Sample, folder: Folder): boolean {
    return base.clusterId === folder.clusterId && !this.isBegunAgain(folder, base.time - CLOCKS_APART_MS);
  }

  /** Whether another history under the same ID had begun by that time. */
  isBegunAgain({ clusterId, beginning }: Folder, time: number): boolean {
    return this.folders.some(
      (one) => one.clusterId === clusterId && one.beginning > beginning && one.start.time <= time,
    );
  }

  /** The folder of the history that a snapshot was taken from: the last one with its ID that had begun by then, or else the first. */
  findHome({ clusterId, time }: Sample): Folder | undefined {
    const own = this.folders.filter((one) => one.clusterId === clusterId);
    return own.find(({ start }) => start.time <= time) ?? own.at(-1);
  }

  reach({ folder }: Folder, { revision }: RevisionTime, isEnough?: ReachOptions['isEnough']): Promise<Reach> {
    return findReach(this.store, folder, revision, { isEnough, signal: this.#options.signal });
  }
}

async function readFolders(store: Store, prefix: string, signal: AbortSignal): Promise<Folder[]> {
  const folders: Folder[] = [];
  for (const { folder, clusterId, beginning } of await listFolders(store, prefix, { signal })) {
    // Only the first objects are listed. One that was written while the pod caught up may have no safe time.
    let start: RevisionTime | undefined;
    for await (const { first, safeUntil, modifiedAt } of eachChangeObject(store, folder, { signal })) {
      start = { revision: start?.revision ?? first - 1, time: safeUntil || (modifiedAt?.getTime() ?? 0) };
      if (safeUntil > 0) break;
    }
    if (start === undefined) continue;
    const before = folders.at(-1);
    const time = before?.clusterId === clusterId ? await findHandOver(store, before, start, signal) : start.time;
    folders.push({ folder, clusterId, beginning, start: { ...start, time } });
  }
  return folders.sort((a, b) => b.start.time - a.start.time);
}

/**
 * From when on snapshots are of the next history under the same ID. Its first object may be that of a whole hour, so the end of the history
 * before it tells more. The result keeps the order of the folders' numbers, whatever the clocks say.
 */
async function findHandOver(store: Store, before: Folder, next: RevisionTime, signal: AbortSignal): Promise<number> {
  let end = 0;
  for await (const { safeUntil } of eachChangeObject(store, before.folder, { reaching: next.revision, signal }))
    end = Math.max(end, safeUntil);
  return Math.max(end || next.time, before.start.time) + 1;
}

/** Undefined for a file that is no archive. */
async function readCandidate(
  store: Store,
  { held, facts, stranger }: Known,
  { keys, skipsEncrypted, signal }: PastOptions,
): Promise<Candidate | undefined> {
  if (stranger !== undefined) return undefined;
  const { key, takenAt } = held;
  const { revision, clusterId, givenUpBy, compactedRevision: oldest } = facts ?? {};
  // The revision of an etcd's snapshot is that of its newest record, and a compaction may have removed later deletions.
  if (revision !== undefined)
    return { key, clusterId, time: takenAt.getTime(), revision: Math.max(revision, oldest ?? 0), oldest, givenUpBy };
  // Archives have no facts beside them if the credentials may not write or read those.
  const meta = await readMeta((await store.get(key, { signal })).chunks, keys).catch((error: unknown) => {
    if (!(error instanceof ArchiveError)) throw error;
    if ((skipsEncrypted && error.code === 'ARCHIVE_KEY_MISSING') || isBadArchive(error)) return undefined;
    throw error;
  });
  const last = meta && timesIn(meta).at(-1);
  if (meta === undefined || last === undefined) return undefined;
  const told = expectEngine(meta, 'Etcd');
  const revisions = { revision: Math.max(last.revision, told.compactedRevision ?? 0), oldest: told.compactedRevision };
  return { key, clusterId: told.clusterId, time: last.time, ...revisions };
}
