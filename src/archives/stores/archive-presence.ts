/** Finds out whether a store still has the archives that RaftSnapshots name, and whether it gives them out. */

import pMap from 'p-map';
import { isUnanswered, type Store, type StoreCallOptions, type StoredObject, StoreError } from './store.ts';

/** `Cold`: it must be thawed before it can be read. `Unknown`: the store refuses to tell. */
export const presences = ['Stored', 'Missing', 'Cold', 'Unknown', 'WrongSize'] as const;
export type Presence = (typeof presences)[number];

export interface ExpectedArchive {
  readonly key: string;
  /** The size with which it was written. */
  readonly sizeBytes?: number | undefined;
  /** An earlier result. While the list agrees with it, the object itself is not asked for again. */
  readonly settled?: Presence | undefined;
}

const AT_ONCE = 16;

export function readPresence(object: StoredObject | undefined, { sizeBytes }: ExpectedArchive): Presence {
  if (object === undefined) return 'Missing';
  if (object.isCold) return 'Cold';
  return sizeBytes && object.sizeBytes !== sizeBytes ? 'WrongSize' : 'Stored';
}

export const isDenied = (error: unknown): boolean =>
  error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED';

/**
 * The presence of each archive, in the same order. A list can end early, call a thawed object cold, or give its size on
 * disk. So only the answer for the object itself counts against an archive. Throws if the store gives no answer.
 */
export async function confirmPresence(
  store: Pick<Store, 'head'>,
  expected: readonly ExpectedArchive[],
  listed: ReadonlyMap<string, Presence>,
  options: StoreCallOptions,
): Promise<Presence[]> {
  const confirm = async (archive: ExpectedArchive): Promise<Presence> => {
    const { key, settled } = archive;
    const inList = listed.get(key) ?? 'Missing';
    if (inList === 'Stored' || inList === settled) return inList;
    try {
      return readPresence(await store.head(key, options), archive);
    } catch (error) {
      if (!(error instanceof StoreError) || isUnanswered(error)) throw error;
      return inList === 'Cold' ? 'Cold' : 'Unknown';
    }
  };
  return pMap(expected, confirm, { concurrency: AT_ONCE });
}
