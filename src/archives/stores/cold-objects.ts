/** Confirms which objects are in cold storage, since a list also names some that can be read. */

import pMap, { pMapSkip } from 'p-map';
import { type Store, type StoreCallOptions, type StoredObject, StoreError } from './store.ts';

type Listed = Pick<StoredObject, 'key' | 'isCold'>;

const atOnce = 16;

/** Makes a request only if the list has called the object cold. */
export async function confirmCold(
  store: Pick<Store, 'head'>,
  { key, isCold }: Listed,
  options: StoreCallOptions,
): Promise<boolean> {
  if (isCold !== true) return false;
  try {
    return (await store.head(key, options))?.isCold === true;
  } catch (error) {
    // With credentials that may only list, the list counts.
    if (error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED') return true;
    throw error;
  }
}

export async function findCold<T extends Listed>(
  store: Pick<Store, 'head'>,
  listed: readonly T[],
  options: StoreCallOptions,
): Promise<T[]> {
  const confirm = async (object: T) =>
    object.isCold && (await confirmCold(store, object, options)) ? object : pMapSkip;
  return pMap(listed, confirm, { concurrency: atOnce });
}

export const newestIsCold = (key: string): StoreError =>
  new StoreError(
    'STORE_KEY_COLD',
    `the newest data may need "${key}", which is in cold storage. Thaw it in the bucket and try again. For older data, name a revision or an archive: raftsman archive list shows them`,
  );
