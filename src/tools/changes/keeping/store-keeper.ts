/** Carries out the plans for one cluster's changes in one store: lists, merges, verifies and deletes. */
import { formatChangeKey, toArchivesPrefix } from '../../../archives/changes/change-keys.ts';
import { type OpenedChanges, readHead } from '../../../archives/changes/change-object.ts';
import { listChanges, type StoredChanges } from '../../../archives/changes/list-changes.ts';
import { openChanges } from '../../../archives/changes/read-range.ts';
import { ArchiveError } from '../../../archives/format/types.ts';
import { isBadArchive, isKeyError } from '../../../archives/moments/newest-first.ts';
import { findCold } from '../../../archives/stores/cold-objects.ts';
import { isColdError, type Store, StoreError } from '../../../archives/stores/store.ts';
import { toMachineTime } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { type Joined, joinObjects } from './join-objects.ts';
import { type KeptStore, lockMergedUntil, lockSmallUntil } from './kept-store.ts';
import { type Base, BaseList } from './list-bases.ts';
import { drawMergedRandom, isMerged } from './merged-names.ts';
import {
  type ClusterHoldings,
  findForeignFolders,
  findLastWrite,
  type Merge,
  planExpiry,
  planMerges,
  planReplacements,
  type Replacement,
  type UnreadableReason,
} from './plan-keeping.ts';
import { readBeginning } from './read-beginning.ts';
import { VerifiedObjects } from './verified-objects.ts';

export interface KeeperOptions {
  /** The cluster's `changesPrefix`. */
  readonly prefix: string;
  readonly heldFolders?: readonly string[] | undefined;
  readonly log: Log;
  now(): number;
  /** As that of `Clock`. */
  monotonic?(): number;
  /** The folder that the follower writes to. Nothing expires while it is not known. */
  ownFolder?(): string | undefined;
  /** As for `joinObjects`. */
  readonly maxBytes?: number | undefined;
}

/** A store that has refused this many deletions is asked for no more until the next round. */
const MAX_REFUSALS = 3;

/** The clusters of a pod take turns at merging in a store, which limits the pod's memory and disk. */
const turns = new WeakMap<Store, Promise<unknown>>();

const isAway = (error: unknown): boolean => error instanceof StoreError && error.code === 'STORE_UNREACHABLE';

export class StoreKeeper {
  readonly bases: BaseList;
  readonly troubles = new Map<string, UnreadableReason>();
  /** The last write found no room. */
  isFull = false;
  /** The store's newest date, and when a list first had it. */
  #lastWrite = { time: 0, seenAt: 0 };
  readonly #kept: KeptStore;
  readonly #options: KeeperOptions;
  readonly #log: Log;
  /** Keys of the merged objects of this pod. It has read the objects that they replace, or the originals of those. */
  readonly #merged = new Set<string>();
  readonly #verified: VerifiedObjects;

  constructor(kept: KeptStore, options: KeeperOptions) {
    this.#kept = kept;
    this.#options = options;
    this.#verified = new VerifiedObjects(kept);
    this.#log = options.log.with({ store: kept.store.location });
    this.bases = new BaseList(kept.store, toArchivesPrefix(options.prefix), kept.keys);
  }

  async list(signal: AbortSignal): Promise<ClusterHoldings> {
    const objects = await listChanges(this.#kept.store, this.#options.prefix, { signal });
    const keys = new Set(objects.map(({ key }) => key));
    for (const key of this.#merged) if (!keys.has(key)) this.#merged.delete(key);
    for (const key of this.troubles.keys()) if (!keys.has(key)) this.troubles.delete(key);
    this.#verified.keepOnly(keys);
    const untroubled = objects.filter(({ key }) => !this.troubles.has(key));
    for (const { key } of await findCold(this.#kept.store, untroubled, { signal })) this.troubles.set(key, 'cold');
    const time = findLastWrite(objects);
    if (time !== this.#lastWrite.time) this.#lastWrite = { time, seenAt: this.#monotonic() };
    return { objects, troubles: this.troubles };
  }

  /** Another writer has its own keys and locks, so its objects are neither merged nor copied. */
  withoutForeign(objects: readonly StoredChanges[]): StoredChanges[] {
    const foreign = findForeignFolders(objects, this.#options.ownFolder?.());
    return objects.filter(({ folder }) => !foreign.includes(folder));
  }

  /**
   * Deletes first, since a full store can take no merged object. Only logs its errors: no change is at risk until the
   * next round. Resolves to the listed objects that have not expired.
   */
  async tidy(listed: readonly StoredChanges[], bases: readonly Base[], signal: AbortSignal): Promise<StoredChanges[]> {
    const unexpired = new Set(listed);
    const objects = new Set(this.withoutForeign(listed));
    const parts = {
      'unreadable changes cannot be read again': () => this.#lookAgain(objects, signal),
      'expired changes cannot be deleted': () => this.#expire(unexpired, objects, bases, signal),
      'small objects cannot be deleted after their merge': () => this.#replace(objects, signal),
      'changes cannot be merged': () => this.#merge(objects, signal),
    };
    for (const [failure, part] of Object.entries(parts))
      try {
        await part();
      } catch (error) {
        if (!signal.aborted) this.#log.warn(failure, { error });
        if (signal.aborted || isAway(error)) break;
      }
    return [...unexpired];
  }

  /** Verifies an object. Undefined if it is gone, or cannot be read: then `troubles` says why. */
  async open(object: StoredChanges, signal: AbortSignal): Promise<OpenedChanges | undefined> {
    const { key } = object;
    try {
      const opened = await openChanges(this.#kept.store, object, { keys: this.#kept.keys, signal });
      this.troubles.delete(key);
      return opened;
    } catch (error) {
      this.#verified.forget(key);
      const cause = error instanceof ArchiveError && error.code === 'ARCHIVE_READ_FAILED' ? error.cause : error;
      if (cause instanceof StoreError && cause.code === 'STORE_KEY_MISSING') return undefined;
      if (isColdError(cause)) {
        this.troubles.set(key, 'cold');
        return undefined;
      }
      if (cause !== error || !(error instanceof ArchiveError)) throw cause ?? error;
      const trouble = error.code === 'ARCHIVE_VERSION_UNSUPPORTED' ? 'newer' : isKeyError(error) ? 'sealed' : 'damaged';
      if (this.troubles.get(key) !== trouble) this.#log.warn('an object of changes cannot be read', { key, error });
      this.troubles.set(key, trouble);
      return undefined;
    }
  }

  /** Reads only the beginnings of objects, and notes which lack their key. Resolves to whether any does. */
  async findSealed(objects: readonly StoredChanges[], signal: AbortSignal): Promise<boolean> {
    for (const { key, sizeBytes } of objects)
      try {
        await readBeginning(this.#kept, { key, sizeBytes }, signal);
        if (this.troubles.get(key) === 'sealed') this.troubles.delete(key);
      } catch (error) {
        if (isKeyError(error)) this.troubles.set(key, 'sealed');
        else if (isAway(error) || !(error instanceof StoreError || isBadArchive(error))) throw error;
      }
    return objects.some(({ key }) => this.troubles.get(key) === 'sealed');
  }

  /** Stores an object of another store under the same key. Resolves to undefined if it cannot be read there. */
  async copyFrom(source: StoreKeeper, object: StoredChanges, signal: AbortSignal): Promise<StoredChanges | undefined> {
    const copy = async () =>
      joinObjects([object], {
        open: () => source.open(object, signal),
        packing: await this.#kept.packing(),
        write: (joined) => this.#put(object, joined, signal),
      });
    if (!isMerged(object)) return copy();
    const copied = await this.#takeTurn(copy);
    // A merge passes over objects of a later release, and their copies must stay too.
    const hasReadAll = source.#merged.has(object.key) && ![...source.troubles.values()].includes('newer');
    if (copied && hasReadAll) this.#merged.add(object.key);
    return copied;
  }

  /**
   * An encryption key may have been added since, the object was thawed, or the damage was on the way from the store.
   */
  async #lookAgain(objects: ReadonlySet<StoredChanges>, signal: AbortSignal): Promise<void> {
    for (const trouble of ['damaged', 'sealed', 'cold'] as const) {
      const troubled = [...objects].filter(({ key }) => this.troubles.get(key) === trouble);
      // Many objects have the same trouble when a key is missing, so the newest stands for the others.
      for (const object of troubled.reverse()) if (!(await this.#isGood(object, signal))) break;
    }
  }

  async #expire(
    listed: Set<StoredChanges>,
    objects: Set<StoredChanges>,
    bases: readonly Base[],
    signal: AbortSignal,
  ): Promise<void> {
    const ownFolder = this.#options.ownFolder?.();
    if (this.#options.ownFolder && ownFolder === undefined) return;
    const fullForMs = this.isFull ? this.#monotonic() - this.#lastWrite.seenAt : undefined;
    const rules = { ...this.#kept, heldFolders: this.#options.heldFolders, ownFolder, fullForMs };
    const refusals: unknown[] = [];
    for (const object of planExpiry(this.#hold(listed), bases, rules, this.#options.now())) {
      if (!(await this.#isNewer(object, signal))) await this.#delete(objects, object, refusals, signal);
      if (!objects.has(object)) listed.delete(object);
      if (refusals.length === MAX_REFUSALS) break;
    }
    if (refusals.length > 0) throw refusals[0];
  }

  /** A store may refuse to delete its old objects, or its young ones. So after refusals, the other end is tried. */
  async #replace(objects: Set<StoredChanges>, signal: AbortSignal): Promise<void> {
    const due = planReplacements(this.#hold(objects), this.#kept, this.#options.now());
    const ofNewest = await this.#replaceUntilRefused(objects, due, signal);
    await this.#replaceUntilRefused(objects, due.reverse(), signal);
    if (ofNewest.length > 0) throw ofNewest[0];
  }

  /** Takes what it tries out of `due`, and resolves to the refusals. */
  async #replaceUntilRefused(objects: Set<StoredChanges>, due: Replacement[], signal: AbortSignal): Promise<unknown[]> {
    const refusals: unknown[] = [];
    for (let next = due.shift(); next; next = due.shift()) {
      const { merged, objects: replaced } = next;
      if (!(await this.#takeTurn(() => this.#confirm(merged, signal)))) continue;
      for (const object of replaced) {
        const isRead = this.#merged.has(merged.key) && !isMerged(object);
        if (isRead || !(await this.#isNewer(object, signal))) await this.#delete(objects, object, refusals, signal);
        if (refusals.length === MAX_REFUSALS) return refusals;
      }
    }
    return refusals;
  }

  async #merge(objects: Set<StoredChanges>, signal: AbortSignal): Promise<void> {
    // A merge may take only some of its objects, or give a damaged one. The next plan has the rest.
    for (let hasWritten = true; hasWritten;) {
      hasWritten = false;
      for (const merge of planMerges(this.#hold(objects), this.#kept, this.#options.now())) {
        const merged = await this.#takeTurn(() => this.#mergeOnce(objects, merge, signal));
        if (merged === undefined) continue;
        objects.add(merged);
        hasWritten = true;
      }
    }
  }

  async #mergeOnce(objects: Set<StoredChanges>, merge: Merge, signal: AbortSignal): Promise<StoredChanges | undefined> {
    const { folder } = merge.objects[0]!;
    const merged = await joinObjects(merge.objects, {
      open: async (object) => {
        const opened = await this.open(object, signal);
        if (opened === undefined && !this.troubles.has(object.key)) objects.delete(object);
        return opened;
      },
      packing: await this.#kept.packing(),
      maxBytes: this.#options.maxBytes,
      write: (joined) => {
        const { first, last, safeUntil } = joined;
        const name = { folder, first, last, safeUntil, random: drawMergedRandom(merge.generation) };
        return this.#put({ ...name, key: formatChangeKey(name) }, joined, signal);
      },
    });
    if (merged === undefined) return undefined;
    this.#merged.add(merged.key);
    // Restores prefer the merged object from now on, so a damaged one is replaced at once.
    if (await this.#confirm(merged, signal)) this.#log.debug('changes were merged', { key: merged.key });
    else if (!this.troubles.has(merged.key))
      throw new StoreError('STORE_FAILED', `"${merged.key}" was written, but the store does not have it`);
    return merged;
  }

  async #put(
    name: Omit<StoredChanges, 'sizeBytes'>,
    { chunks, sizeBytes: sizeHint }: Joined,
    signal: AbortSignal,
  ): Promise<StoredChanges> {
    const now = this.#options.now();
    const lockUntil = (isMerged(name) ? lockMergedUntil : lockSmallUntil)(this.#kept.lockDays, toMachineTime(now));
    const isNew = this.troubles.get(name.key) !== 'damaged';
    const put = await this.#kept.store.put(name.key, chunks, { signal, sizeHint, lockUntil, isNew }).catch((error) => {
      // Another pod has written the same changes.
      if (error instanceof StoreError && error.code === 'STORE_KEY_TAKEN') return { sizeBytes: 0 };
      throw error;
    });
    this.troubles.delete(name.key);
    return { ...name, sizeBytes: put.sizeBytes, modifiedAt: new Date(now) };
  }

  async #delete(
    objects: Set<StoredChanges>,
    object: StoredChanges,
    refusals: unknown[],
    signal: AbortSignal,
  ): Promise<void> {
    try {
      await this.#kept.store.delete(object.key, { signal });
      objects.delete(object);
    } catch (error) {
      if (signal.aborted || isAway(error)) throw error;
      refusals.push(error);
    }
  }

  async #isGood(object: StoredChanges, signal: AbortSignal): Promise<boolean> {
    const opened = await this.open(object, signal);
    await opened?.close();
    return opened !== undefined;
  }

  #confirm(merged: StoredChanges, signal: AbortSignal): Promise<boolean> {
    return this.#verified.confirm(merged.key, () => this.#isGood(merged, signal), signal);
  }

  async #beginsAsOurs(object: StoredChanges, signal: AbortSignal): Promise<boolean> {
    try {
      const meta = await readBeginning(this.#kept, object, signal);
      return meta !== undefined && readHead(meta).last === object.last;
    } catch (error) {
      if (signal.aborted || isAway(error)) throw error;
      return false;
    }
  }

  async #isNewer(object: StoredChanges, signal: AbortSignal): Promise<boolean> {
    if ((await this.#verified.has(object.key, signal)) || (await this.#beginsAsOurs(object, signal))) return false;
    // Only the checksums at its end distinguish a later format from damage.
    await this.#takeTurn(() => this.#isGood(object, signal));
    return this.troubles.get(object.key) === 'newer';
  }

  #monotonic(): number {
    return this.#options.monotonic?.() ?? performance.now();
  }

  #hold(objects: Iterable<StoredChanges>): ClusterHoldings {
    return { objects: [...objects], troubles: this.troubles };
  }

  #takeTurn<T>(work: () => Promise<T>): Promise<T> {
    const { store } = this.#kept;
    const done = (turns.get(store) ?? Promise.resolve()).then(work);
    turns.set(
      store,
      done.catch(() => {}),
    );
    return done;
  }
}
