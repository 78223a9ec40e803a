/** What a store has of one namespace: archives and archived changes. It runs where the store can be listed. */

import { changesRoot } from '../stores/archive-key.ts';
import type { StoreQuestion } from '../stores/compare-listing.ts';
import { type Inventory, takeInventory } from '../stores/namespace-contents.ts';
import { type Store, type StoreCallOptions, StoreError } from '../stores/store.ts';
import { listOnce } from '../stores/survey-archives.ts';
import { addEarlierChanges } from './earlier-changes.ts';

/** `skipsChanges`: their size is not measured. They are many more objects than archives. */
export async function countStore(
  store: Store,
  question: StoreQuestion,
  { skipsChanges, ...options }: StoreCallOptions & { readonly skipsChanges?: boolean },
): Promise<Inventory> {
  const { contents, presence } = await takeInventory(store, question, options);
  if (contents === undefined) return { presence };
  const archives = await addEarlierChanges(store, contents, options);
  const changes = skipsChanges ? undefined : await measureChanges(store, changesRoot(question.namespace), options);
  return { contents: { ...archives, ...changes }, presence };
}

/** Undefined if the list fails: credentials may be limited to the archives, whose count must not depend on this one. */
async function measureChanges(store: Store, root: string, options: StoreCallOptions) {
  const sums = { changesBytes: 0, changeObjects: 0 };
  try {
    for await (const { key, sizeBytes } of listOnce(store, root, options)) {
      sums.changeObjects += 1;
      if (key.startsWith(root) && Number.isSafeInteger(sizeBytes) && sizeBytes > 0) sums.changesBytes += sizeBytes;
    }
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
  return sums;
}
