/** Counts the archives of one namespace in a store, and finds those that were taken before a given time. */

import type { Store } from './store.ts';
import { type HeldArchive, type KnownArchive, type SurveyOptions, survey, withFacts } from './survey-archives.ts';

/** How many earlier archives are returned at most: of one cluster, and of all clusters together. Each cluster gets at least one. */
const MAX_OF_EACH = 30;
const MAX_OF_ALL = 1000;

export interface Earlier extends KnownArchive {
  /** How far archived changes go on after it. `safeUntil`: in milliseconds; 0 if it is not known. */
  readonly changes?: { readonly revision: number; readonly safeUntil: number } | undefined;
}

export interface Contents {
  readonly count: number;
  readonly bytes: number;
  /** When the newest was taken. */
  readonly newest?: Date;
  /** Pages of the list: what another look costs. */
  readonly pages: number;
  /** The newest archives of each cluster from before `before`, in the order of their age, oldest first. Absent without `before`. */
  readonly earlier?: readonly Earlier[];
}

/** `before`: also returns archives that were taken before this time. */
export async function contentsOf(
  store: Store,
  namespace: string,
  { before, only, signal }: Pick<SurveyOptions, 'only' | 'signal'> & { readonly before?: Date | undefined },
): Promise<Contents> {
  const isEarlier = ({ takenAt }: HeldArchive) => before !== undefined && takenAt < before;
  const { count, bytes, pages, newest } = await survey(store, {
    prefix: `${namespace}/`,
    only,
    max: before === undefined ? 1 : MAX_OF_EACH,
    // Later archives are one group, of which only the newest is needed.
    group: (held) => (isEarlier(held) ? held.cluster : ''),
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
  const archives = found.filter((held) => kept.has(held));
  // Leaves out files of other programs: each result becomes a RaftSnapshot, and deleting that may delete the file.
  for await (const known of withFacts(store, archives, { signal })) if (!known.stranger) earlier.push(known);
  return { ...sums, earlier };
}
