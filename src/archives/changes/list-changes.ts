/** Finds a cluster's folders of changes, and their objects, by their names in a store. */
import type { Store, StoreCallOptions, StoredObject } from '../stores/store.ts';
import { listOnce } from '../stores/survey-archives.ts';
import { type ChangeFolder, type ChangeName, parseChangeKey, parseFolder, seekRevision } from './change-keys.ts';

export interface StoredChanges extends StoredObject, ChangeName {}

export type ListingStore = Pick<Store, 'list' | 'location'>;

/** The names of the folders right below a prefix, sorted. */
export async function listNames(store: ListingStore, prefix: string, options: StoreCallOptions): Promise<string[]> {
  const names = new Set<string>();
  for await (const { key } of listOnce(store, prefix, { ...options, isShallow: true })) {
    const end = key.indexOf('/', prefix.length);
    if (end > prefix.length) names.add(key.slice(prefix.length, end));
  }
  return [...names].sort();
}

/** `prefix`: a `changesPrefix`. The folders of one cluster ID come in the order of their beginnings. */
export async function listFolders(
  store: ListingStore,
  prefix: string,
  options: StoreCallOptions = {},
): Promise<(ChangeFolder & { readonly folder: string })[]> {
  return (await listNames(store, prefix, options))
    .flatMap((name) => {
      const folder = `${prefix}${name}/`;
      const parsed = parseFolder(folder);
      return parsed === undefined ? [] : [{ ...parsed, folder }];
    })
    .sort((a, b) => a.clusterId.localeCompare(b.clusterId) || a.beginning - b.beginning);
}

export interface ChangeListOptions extends StoreCallOptions {
  /**
   * Only objects whose last revision is this one or a later one. Needs a folder. The store then skips the others, if it
   * can.
   */
  readonly reaching?: number;
}

/**
 * The objects in a folder, or below a prefix of folders. Most stores give those of a folder in the order of their last
 * revisions.
 */
export async function* eachChangeObject(
  store: ListingStore,
  folder: string,
  { reaching = 0, signal }: ChangeListOptions = {},
): AsyncGenerator<StoredChanges> {
  const after = reaching > 0 ? seekRevision(folder, reaching) : undefined;
  for await (const object of listOnce(store, folder, { signal, after })) {
    const name = parseChangeKey(object.key);
    if (name !== undefined && name.last >= reaching) yield { ...object, ...name };
  }
}

export async function listChanges(
  store: ListingStore,
  folder: string,
  options: ChangeListOptions = {},
): Promise<StoredChanges[]> {
  const objects: StoredChanges[] = [];
  for await (const object of eachChangeObject(store, folder, options)) objects.push(object);
  return objects;
}
