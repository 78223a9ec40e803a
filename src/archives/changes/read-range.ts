/**
 * Reads the changes of some revisions from a folder: each once, in their order, and only from objects that were
 * verified whole.
 */

import type { RevisionTime } from '../../base/revision-times.ts';
import type { Moment } from '../format/moment.ts';
import { ArchiveError } from '../format/types.ts';
import { isColdError, type Store, StoreError } from '../stores/store.ts';
import { coverRevisions, findRunFrom, findRuns } from './change-chain.ts';
import { isMarker } from './change-keys.ts';
import {
  type ChangeEntry,
  listTimes,
  type OpenedChanges,
  type ReadChangesOptions,
  readChanges,
  readSomeChanges,
} from './change-object.ts';
import { findReach } from './find-reach.ts';
import type { ListingStore, StoredChanges } from './list-changes.ts';
import { MissingChanges } from './nearest-moments.ts';
import { addSparsely } from './sparse-times.ts';

export type ReadingStore = ListingStore & Pick<Store, 'get'>;

export interface RangeOptions extends Pick<ReadChangesOptions, 'keys' | 'signal' | 'spoolFolder'> {
  readonly after: number;
  readonly until: number;
  /** What a list of the folder gave. Without them, or if they fall short, the folder is listed. */
  readonly objects?: readonly StoredChanges[] | undefined;
  /** Of many times, only those of this moment stay exact. */
  readonly timesFor?: Moment | undefined;
  /** Other changes may be left out. */
  readonly isKept?: ((change: ChangeEntry) => boolean) | undefined;
}

/** How many objects are fetched at once: most are small, and take as long as any request. */
const atOnce = 8;
/** An open object has the time of each of its revisions in memory. */
const MAX_REVISIONS_AHEAD = 20_000;

/** Verifies an object, also against its name. */
export async function openChanges(
  store: Pick<Store, 'get'>,
  name: Pick<StoredChanges, 'key' | 'folder' | 'first' | 'last'>,
  options: ReadChangesOptions,
): Promise<OpenedChanges> {
  return readChanges((await store.get(name.key, { signal: options.signal })).chunks, { ...options, name });
}

/** What the names of markers tell. */
const toSamples = (objects: readonly StoredChanges[]): RevisionTime[] =>
  objects
    .filter((object) => isMarker(object) && object.safeUntil > 0)
    .map(({ safeUntil, last }) => ({ time: safeUntil, revision: last }));

/**
 * Iterate it once. If an object is gone, bad or cold, others with its revisions take its place. Throws `MissingChanges`
 * or `STORE_KEY_COLD` if there are none.
 */
export class ChangeRange implements AsyncIterable<readonly ChangeEntry[]> {
  /** Granted seconds, of the objects that were read so far. */
  readonly leases = new Map<bigint, number>();
  /**
   * Of the objects that were read so far, and in the end of the markers. In no order, and also of revisions outside of
   * the range.
   */
  readonly times: RevisionTime[] = [];
  readonly #store: ReadingStore;
  readonly #folder: string;
  readonly #options: RangeOptions;
  /** Why objects cannot be used, by their keys. */
  readonly #bad = new Map<string, string>();
  /** The last object that was found in cold storage. */
  #cold: Pick<StoredChanges, 'key' | 'last'> | undefined;
  #reached: number;
  /** False once `isKept` has passed too much of an object. */
  #keepsFew = true;

  constructor(store: ReadingStore, folder: string, options: RangeOptions) {
    this.#store = store;
    this.#folder = folder;
    this.#options = options;
    this.#reached = options.after;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<readonly ChangeEntry[], void, undefined> {
    const { until } = this.#options;
    let objects = this.#options.objects ?? [];
    let cover = coverRevisions(objects, this.#reached, until);
    while (this.#reached < until) {
      if (cover === undefined) {
        objects = await this.#listGood();
        cover = coverRevisions(objects, this.#reached, until);
      }
      if (cover === undefined) throw this.#toMissing(objects);
      yield* this.#readCover(cover);
      cover = undefined;
    }
    for (const sample of toSamples(objects)) this.times.push(sample);
  }

  async #listGood(): Promise<StoredChanges[]> {
    const { until, signal } = this.#options;
    const keepGood = (objects: readonly StoredChanges[]) => objects.filter(({ key }) => !this.#bad.has(key));
    const { objects } = await findReach(this.#store, this.#folder, this.#reached, {
      isEnough: (reach) => coverRevisions(keepGood(reach.objects), this.#reached, until) !== undefined,
      signal,
    });
    return keepGood(objects);
  }

  /** Ends early at an object that cannot be used. */
  async *#readCover(cover: readonly StoredChanges[]): AsyncGenerator<readonly ChangeEntry[], void, undefined> {
    const underWay: Promise<OpenedChanges>[] = [];
    try {
      for (const [at, { key, last }] of cover.entries()) {
        for (const next of cover.slice(at + underWay.length, at + atOnce)) {
          if (next.last - last > MAX_REVISIONS_AHEAD) break;
          const opening = this.#open(next);
          // Its error is thrown when its turn comes.
          opening.catch(() => {});
          underWay.push(opening);
        }
        const opened = await underWay.shift()!.catch((error: unknown) => this.#noteBad(key, last, error));
        if (opened === undefined) return;
        yield* this.#readObject(opened);
      }
    } finally {
      for (const result of await Promise.allSettled(underWay))
        if (result.status === 'fulfilled') await result.value.close();
    }
  }

  async #open(name: StoredChanges): Promise<OpenedChanges> {
    const { keys, signal, spoolFolder, isKept } = this.#options;
    if (isKept && this.#keepsFew) {
      const { chunks } = await this.#store.get(name.key, { signal });
      const some = await readSomeChanges(chunks, { keys, signal, name }, isKept);
      if (some) return some;
      this.#keepsFew = false;
    }
    return openChanges(this.#store, name, { keys, signal, spoolFolder });
  }

  async *#readObject(opened: OpenedChanges): AsyncGenerator<readonly ChangeEntry[], void, undefined> {
    const after = this.#reached;
    const until = this.#options.until;
    try {
      for (const [id, seconds] of opened.leases) this.leases.set(id, seconds);
      // A second pod may have received the revisions before these much later than the first.
      for (const sample of listTimes(opened)) if (sample.revision >= after) this.#addTime(sample);
      for await (const changes of opened.changes()) {
        const wanted = changes.filter(({ revision }) => revision > after && revision <= until);
        if (wanted.length > 0) yield wanted;
        if (changes.at(-1)!.revision > until) break;
      }
      this.#reached = Math.min(opened.last, until);
    } finally {
      await opened.close();
    }
  }

  #addTime(sample: RevisionTime): void {
    const { timesFor, until } = this.#options;
    if (timesFor === undefined) this.times.push(sample);
    else addSparsely(this.times, sample, timesFor, until);
  }

  /** Throws errors that another object would only hide: those of the store, and of the keys. */
  #noteBad(key: string, last: number, error: unknown): undefined {
    if (isColdError(error)) {
      this.#cold = { key, last };
      this.#bad.set(key, `${key} is in cold storage`);
    } else if (error instanceof StoreError && error.code === 'STORE_KEY_MISSING') this.#bad.set(key, `${key} is gone`);
    else if (error instanceof ArchiveError && !/^ARCHIVE_(READ_FAILED|KEY_)/.test(error.code))
      this.#bad.set(key, `${key} cannot be used: ${error.message}`);
    else throw error;
  }

  #toMissing(objects: readonly StoredChanges[]): MissingChanges | StoreError {
    const run = findRunFrom(findRuns(objects), this.#reached);
    const revision = run?.last ?? this.#reached;
    if (this.#cold !== undefined && this.#cold.last > revision)
      return new StoreError(
        'STORE_KEY_COLD',
        `"${this.#cold.key}" is in cold storage. Thaw it in the bucket, with the later objects of its folder up to revision ${this.#options.until}, and try again`,
      );
    const time = run?.safeUntil || this.times.findLast((record) => record.revision === revision)?.time;
    const cause = [...this.#bad.values()].at(-1);
    const reason = `the archived changes in ${this.#folder} lack revision ${revision + 1}${cause ? `: ${cause}` : ''}`;
    return new MissingChanges(this.#folder, reason, { revision, time }, [...this.#bad.keys()]);
  }
}
