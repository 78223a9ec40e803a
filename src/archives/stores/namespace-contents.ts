/** Lists the archives of one namespace in a store, and reads what their listing leaves open. */

import { confirmPresence, isDenied, type Presence } from './archive-presence.ts';
import { compareListing, type StoreQuestion } from './compare-listing.ts';
import type { Store, StoreCallOptions } from './store.ts';
import { type KnownArchive, listOnce, withFacts } from './survey-archives.ts';
import type { Unrecorded } from './unrecorded-archives.ts';

export interface Earlier extends KnownArchive {
  /** How far archived changes go on after it. `safeUntil`: in milliseconds; 0 if it is not known. */
  readonly changes?: { readonly revision: number; readonly safeUntil: number } | undefined;
}

export interface Contents {
  readonly count: number;
  readonly bytes: number;
  /** The size of the archived changes, which `bytes` leaves out. Absent if they were not measured. */
  readonly changesBytes?: number | undefined;
  /** How many objects these changes have. */
  readonly changeObjects?: number | undefined;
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

export interface Inventory {
  /** Absent if the credentials may not list. */
  readonly contents?: Contents;
  /** In the order of the expected archives. */
  readonly presence: readonly Presence[];
}

export async function takeInventory(
  store: Store,
  question: StoreQuestion,
  options: StoreCallOptions = {},
): Promise<Inventory> {
  const { namespace, expected, before, recent } = question;
  try {
    const compared = await compareListing(listOnce(store, `${namespace}/`, options), question);
    const { sums, listed, unrecorded } = compared;
    // Leaves out files of other programs: each result becomes a RaftSnapshot, and deleting that may delete the file.
    const earlier = (await Array.fromAsync(withFacts(store, compared.earlier, options))).filter(
      ({ stranger }) => !stranger,
    );
    const own: KnownArchive[] = [];
    const known = await Array.fromAsync(withFacts(store, compared.maybeRecent, options));
    for (const [at, archive] of known.entries()) {
      const { record } = archive.facts ?? {};
      const isOwn = record?.store === recent!.store && new Date(record.time) >= recent!.since;
      if (isOwn) own.push(archive);
      unrecorded?.add(compared.maybeRecent[at]!, isOwn);
    }
    const returned = earlier.map(({ held }) => held).filter(({ key }) => !listed.has(key));
    const contents = {
      ...sums,
      earlier: before && earlier,
      unrecorded: await unrecorded?.sumUp(store, returned, options),
      recent: recent && own.sort((a, b) => a.held.takenAt.getTime() - b.held.takenAt.getTime()),
    };
    return { contents, presence: await confirmPresence(store, expected, listed, options) };
  } catch (error) {
    if (!isDenied(error)) throw error;
    return { presence: expected.map(() => 'Unknown') };
  }
}
