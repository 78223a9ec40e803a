/**
 * Counts the archives and changes of one namespace in a store, and finds the archives that were taken before a given
 * time.
 */

import { changesRoot } from './archive-key.ts';
import { confirmPresence, type ExpectedArchive, isDenied, type Presence, readPresence } from './archive-presence.ts';
import { RecentArchives, type RecentQuestion } from './recent-archives.ts';
import { type Store, type StoreCallOptions, StoreError } from './store.ts';
import {
  type KnownArchive,
  listOnce,
  type StoredArchive,
  type SurveyOptions,
  survey,
  withFacts,
} from './survey-archives.ts';
import { type Unrecorded, UnrecordedArchives } from './unrecorded-archives.ts';

/**
 * How many earlier archives are returned at most: of one cluster, and of all clusters together. Each cluster gets at
 * least one.
 */
const MAX_OF_EACH = 500;
const MAX_OF_ALL = 2000;

export interface Earlier extends KnownArchive {
  /** How far archived changes go on after it. `safeUntil`: in milliseconds; 0 if it is not known. */
  readonly changes?: { readonly revision: number; readonly safeUntil: number } | undefined;
}

export interface Contents {
  readonly count: number;
  readonly bytes: number;
  /** The size of the archived changes, which `bytes` leaves out. Absent if they were not measured. */
  readonly changesBytes?: number | undefined;
  /** When the newest was taken. */
  readonly newest?: Date;
  /** Pages of the list: what another look costs. */
  readonly pages: number;
  /**
   * The newest archives of each cluster from before `before`, in the order of their age, oldest first. Absent without
   * `before`.
   */
  readonly earlier?: readonly Earlier[];
  /** How many of the oldest of these had no room in the result of a Job. */
  readonly earlierLeft?: number;
  /** Absent without `storeCreatedAt`. */
  readonly unrecorded?: readonly Unrecorded[];
  /** The answer to `recent`, oldest first. */
  readonly recent?: readonly KnownArchive[];
  /** How many of the oldest of these had no room in the result of a Job. */
  readonly recentLeft?: number;
}

interface ContentsOptions extends Pick<SurveyOptions, 'only' | 'signal'> {
  /** Also returns archives that were taken before this time. */
  readonly before?: Date | undefined;
}

interface InventoryOptions extends ContentsOptions {
  readonly storeCreatedAt?: Date | undefined;
  /** Also returns the recent archives of a RaftSnapshotStore that are not expected. */
  readonly recent?: RecentQuestion | undefined;
}

export interface Inventory {
  /** Absent if the credentials may not list. */
  readonly contents?: Contents;
  /** In the order of the expected archives. */
  readonly presence: readonly Presence[];
}

/** Counts the archives, and compares the same list with those that are expected. */
export async function takeInventory(
  store: Store,
  namespace: string,
  expected: readonly ExpectedArchive[],
  { only = () => true, storeCreatedAt, recent: question, ...options }: InventoryOptions,
): Promise<Inventory> {
  const listed = new Map(expected.map(({ key }): [string, Presence] => [key, 'Missing']));
  const byKey = new Map(expected.map((archive) => [archive.key, archive]));
  const unexpected = storeCreatedAt && new UnrecordedArchives(storeCreatedAt);
  const recent = question && new RecentArchives(question);
  const note = (stored: StoredArchive) => {
    const archive = byKey.get(stored.key);
    if (archive) listed.set(stored.key, readPresence(stored, archive));
    else if (only(stored) && !recent?.take(stored)) unexpected?.add(stored);
    return only(stored);
  };
  try {
    const contents = await contentsOf(store, namespace, { ...options, only: note });
    const returned = (contents.earlier ?? []).map(({ held }) => held).filter(({ key }) => !listed.has(key));
    const { own, others = [] } = (await recent?.read(store, { signal: options.signal })) ?? {};
    for (const stored of others) unexpected?.add(stored);
    for (const { held } of own ?? []) unexpected?.add(held, true);
    const unrecorded = await unexpected?.sumUp(store, returned, { signal: options.signal });
    return {
      contents: { ...contents, ...(unrecorded && { unrecorded }), ...(own && { recent: own }) },
      presence: await confirmPresence(store, expected, listed, { signal: options.signal }),
    };
  } catch (error) {
    if (!isDenied(error)) throw error;
    return { presence: expected.map(() => 'Unknown') };
  }
}

/** Undefined if the list fails: credentials may be limited to the archives, whose count must not depend on this one. */
export async function measureChanges(
  store: Store,
  namespace: string,
  options: StoreCallOptions,
): Promise<{ readonly bytes: number; readonly objects: number } | undefined> {
  const root = changesRoot(namespace);
  let bytes = 0;
  let objects = 0;
  try {
    for await (const { key, sizeBytes } of listOnce(store, root, options)) {
      objects += 1;
      if (key.startsWith(root) && Number.isSafeInteger(sizeBytes) && sizeBytes > 0) bytes += sizeBytes;
    }
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
  return { bytes, objects };
}

export async function contentsOf(
  store: Store,
  namespace: string,
  { before, only, signal }: ContentsOptions,
): Promise<Contents> {
  const isEarlier = ({ takenAt }: StoredArchive) => before !== undefined && takenAt < before;
  const { count, bytes, pages, newest } = await survey(store, {
    prefix: `${namespace}/`,
    only,
    max: before === undefined ? 1 : MAX_OF_EACH,
    // Later archives are one group, of which only the newest is needed.
    group: (stored) => (isEarlier(stored) ? stored.cluster : ''),
    signal,
  });
  const last = newest.at(-1);
  const sums = { count, bytes, pages, ...(last ? { newest: last.takenAt } : {}) };
  if (before === undefined) return sums;
  const found = newest.filter(isEarlier);
  const clusters = Map.groupBy(found, ({ cluster }) => cluster);
  const share = Math.max(1, Math.floor(MAX_OF_ALL / Math.max(1, clusters.size)));
  const kept = new Set([...clusters.values()].flatMap((archives) => archives.slice(-share)));
  const earlier: KnownArchive[] = [];
  const archives = found.filter((stored) => kept.has(stored));
  // Leaves out files of other programs: each result becomes a RaftSnapshot, and deleting that may delete the file.
  for await (const known of withFacts(store, archives, { signal })) if (!known.stranger) earlier.push(known);
  return { ...sums, earlier };
}
