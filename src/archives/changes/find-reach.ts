/**
 * Finds how far the objects of a folder lead from a revision. It lists only objects from there on, and only as many as
 * it needs.
 */
import { findRunFrom, findRuns, type Run } from './change-chain.ts';
import { eachChangeObject, type ListingStore, type StoredChanges } from './list-changes.ts';

export interface Reach {
  readonly folder: string;
  /** The last revision before the first missing one. It is the given revision if nothing follows that. */
  readonly last: number;
  /** 0 if nothing follows the given revision. */
  readonly safeUntil: number;
  readonly objects: readonly StoredChanges[];
  /** The runs behind a gap. Only complete if the reach was not enough. */
  readonly beyond: readonly Run<StoredChanges>[];
}

export interface ReachOptions {
  /** Ends the listing. Default: it goes on to the end of the folder. */
  readonly isEnough?: (reach: Reach) => boolean;
  readonly signal?: AbortSignal | undefined;
}

export async function findReach(
  store: ListingStore,
  folder: string,
  revision: number,
  { isEnough, signal }: ReachOptions = {},
): Promise<Reach> {
  const listed: StoredChanges[] = [];
  const toReach = (): Reach => {
    const runs = findRuns(listed);
    const { last = revision, safeUntil = 0, objects = [] } = findRunFrom(runs, revision) ?? {};
    return { folder, last, safeUntil, objects, beyond: runs.filter((run) => run.last > last) };
  };
  for await (const object of eachChangeObject(store, folder, { reaching: revision, signal })) {
    const count = listed.push(object);
    // Looks after 1, 2, 4, 8, … objects, so that sorting them again and again costs no more than twice once.
    if (isEnough === undefined || (count & (count - 1)) !== 0) continue;
    const reach = toReach();
    if (isEnough(reach)) return reach;
  }
  return toReach();
}
