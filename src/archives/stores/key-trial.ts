/** Tries a store's encryption keys on the first line of each archive. */

import { runSideBySide } from '../../base/side-by-side.ts';
import { findLackingKey, lineLimit } from '../format/encryption.ts';
import { listKeys } from '../format/keys.ts';
import { ArchiveError, type Keys } from '../format/types.ts';
import { isUnanswered, type Store, type StoreCallOptions, StoreError } from './store.ts';

/**
 * `true`: it opens, or is not encrypted. A text: the id of the key that it lacks. `null`: it is missing, cold, refused
 * or damaged.
 */
export type KeyResult = true | string | null;

export interface KeyTrial {
  /** The names of the Secret's entries. Absent if there is no Secret. */
  readonly entries?: readonly string[] | undefined;
  /** In the order of the archives. The result of a Job may have had no room for the last ones. */
  readonly results: readonly KeyResult[];
}

/** Throws if the store gives no answer. `onResult` gets the results that there are until then. */
export async function tryKeys(
  store: Pick<Store, 'get'>,
  archives: readonly string[],
  keys: Keys | undefined,
  options: StoreCallOptions,
  onResult?: (archive: string, result: KeyResult) => void,
): Promise<KeyTrial> {
  const held = await keys?.held();
  const candidates = await listKeys({ place: '', held: async () => held });
  const tryOne = async (key: string): Promise<KeyResult> => {
    try {
      const { chunks } = await store.get(key, { ...options, range: { start: 0, end: lineLimit - 1 } });
      return (await findLackingKey(chunks, candidates)) ?? true;
    } catch (error) {
      if (error instanceof ArchiveError || (error instanceof StoreError && !isUnanswered(error))) return null;
      throw error;
    }
  };
  const tryAndTell = async (key: string): Promise<KeyResult> => {
    const result = await tryOne(key);
    onResult?.(key, result);
    return result;
  };
  return { entries: held && [...held.keys()], results: await runSideBySide(archives, tryAndTell) };
}
