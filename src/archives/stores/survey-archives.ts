/**
 * Finds out what a store holds by the names of its keys, without opening an archive. The memory for it does not grow
 * with their number.
 */

import { pMapIterable } from 'p-map';
import { DAY_MS } from '../../base/time-units.ts';
import { type ArchiveFacts, isKeyOfFacts, readFactsOfKey } from './archive-facts.ts';
import { isKeyOfChanges } from './archive-key.ts';
import { confirmCold } from './cold-objects.ts';
import { describeForeignObject } from './foreign-archives.ts';
import { timeOf } from './parse-answers.ts';
import {
  isColdError,
  type ListOptions,
  type Store,
  type StoreCallOptions,
  type StoredObject,
  StoreError,
} from './store.ts';

/** An archive of a RaftSnapshot. */
export interface StoredArchive extends StoredObject {
  readonly namespace: string;
  readonly cluster: string;
  readonly snapshot: string;
  /** When its snapshot was taken, as far as a list can tell. */
  readonly takenAt: Date;
}

export interface StoreHoldings {
  readonly count: number;
  readonly bytes: number;
  /** Files that Raftsman has not written. */
  readonly others: number;
  /** Pages of a thousand keys: what another look costs. */
  readonly pages: number;
  /** The newest ones, the oldest of them first. */
  readonly newest: readonly StoredArchive[];
}

export interface SurveyOptions extends StoreCallOptions {
  /** Only keys that begin with this. Default: all. */
  readonly prefix?: string;
  readonly only?: (held: StoredArchive) => boolean;
  /** How many archives of each group are returned. Without `group`, all are one group. */
  readonly max: number;
  readonly group?: (held: StoredArchive) => string;
}

const name = /^([^/]+)\/([^/]+)\/([^/]+)-[0-9a-f]{8}\.snap$/;
const pageSize = 1000;
/** How many facts are read at once. */
const atOnce = 16;

export const survey = (store: Store, { prefix = '', signal, ...options }: SurveyOptions): Promise<StoreHoldings> =>
  surveyListing(listOnce(store, prefix, { signal }), options);

export async function surveyListing(
  listing: AsyncIterable<StoredObject>,
  { only = () => true, max, group = () => '' }: Omit<SurveyOptions, 'prefix' | 'signal'>,
): Promise<StoreHoldings> {
  const groups = new Map<string, StoredArchive[]>();
  let objects = 0;
  let count = 0;
  let bytes = 0;
  let others = 0;
  for await (const object of listing) {
    objects += 1;
    if (isKeyOfFacts(object.key) || isKeyOfChanges(object.key)) continue;
    const held = parseStoredArchive(object);
    if (held === undefined) others += 1;
    if (held === undefined || !only(held)) continue;
    count += 1;
    bytes += held.sizeBytes;
    const id = group(held);
    const kept = groups.get(id) ?? [];
    groups.set(id, kept);
    kept.push(held);
    if (kept.length >= 2 * max + pageSize) kept.sort(byAge).splice(0, kept.length - max);
  }
  const newest = [...groups.values()].flatMap((kept) => (max > 0 ? kept.sort(byAge).slice(-max) : []));
  return { count, bytes, others, pages: Math.ceil(objects / pageSize), newest: newest.sort(byAge) };
}

/** Like `store.list`, but throws if the server repeats its pages. */
export async function* listOnce(
  store: Pick<Store, 'list' | 'location'>,
  prefix: string,
  options: ListOptions,
): AsyncGenerator<StoredObject> {
  let objects = 0;
  let mark: string | undefined;
  for await (const object of store.list(prefix, options)) {
    if (object.key === mark)
      throw new StoreError(
        'STORE_ANSWER_INVALID',
        `${store.location} lists "${object.key}" again and again: its server, or a proxy, repeats its pages`,
      );
    objects += 1;
    // The mark moves after 1, 2, 4, 8, … objects. So it comes to lie within a circle of any length, and is met again.
    if ((objects & (objects - 1)) === 0) mark = object.key;
    yield object;
  }
}

/** Undefined if the key does not have the form of our archives' names. */
export function parseStoredArchive(object: StoredObject): StoredArchive | undefined {
  const [, namespace, cluster, snapshot] = name.exec(object.key) ?? [];
  if (namespace === undefined || cluster === undefined || snapshot === undefined) return undefined;
  const { sizeBytes } = object;
  return {
    ...object,
    // The number comes from the server, and can be anything.
    sizeBytes: Number.isSafeInteger(sizeBytes) && sizeBytes > 0 ? sizeBytes : 0,
    namespace,
    cluster,
    snapshot,
    takenAt: dueAt(snapshot, object.modifiedAt) ?? object.modifiedAt ?? new Date(0),
  };
}

/** Raftsman is not older than this. */
const first = Date.parse('2020-01-01T00:00:00Z');

/**
 * The time in the name of a policy's snapshot, in minutes. Undefined if there is none. It is better than the store's
 * own time: after a store was copied or restored from a backup, all its archives seem to be of that day.
 */
export function dueAt(snapshot: string, modifiedAt = new Date()): Date | undefined {
  const minutes = /-(\d{8,9})$/.exec(snapshot)?.[1];
  if (minutes === undefined) return undefined;
  const at = Number(minutes) * 60_000;
  return at >= first && at <= modifiedAt.getTime() + DAY_MS ? new Date(at) : undefined;
}

function byAge(a: StoredArchive, b: StoredArchive): number {
  return a.takenAt.getTime() - b.takenAt.getTime() || (a.key < b.key ? -1 : 1);
}

export interface KnownArchive {
  readonly held: StoredArchive;
  readonly facts?: ArchiveFacts;
  /** What the file is, if another program has written it under a name like ours. */
  readonly stranger?: string;
  /** The size in its facts, if the archive has another one now. */
  readonly writtenBytes?: number | undefined;
}

/**
 * Adds to each archive what its facts say, in the same order. Facts have the time to the second. `isCold` is confirmed.
 */
export function withFacts(
  store: Store,
  archives: readonly StoredArchive[],
  options: StoreCallOptions = {},
): AsyncIterable<KnownArchive> {
  return pMapIterable(archives, (held) => readKnown(store, held, options), { concurrency: atOnce });
}

async function readKnown(store: Store, listed: StoredArchive, options: StoreCallOptions): Promise<KnownArchive> {
  const held = listed.isCold ? { ...listed, isCold: await confirmCold(store, listed, options) } : listed;
  const facts = await readFactsOfKey(store, held.key, options);
  if (facts?.sizeBytes === held.sizeBytes)
    return { held: { ...held, takenAt: timeOf(facts.createdAt) ?? held.takenAt }, facts };
  if (held.isCold) return { held };
  try {
    const stranger = await describeForeignObject(store, held, options);
    return { held, ...(stranger ? { stranger } : facts && { writtenBytes: facts.sizeBytes }) };
  } catch (error) {
    if (isColdError(error)) return { held: { ...held, isCold: true } };
    throw error;
  }
}
