/** For a user who has only a store left: how far archived changes go on after the newest archive of each cluster. */

import { runSideBySide } from '../../base/side-by-side.ts';
import type { Contents, Earlier } from '../stores/namespace-contents.ts';
import { type Store, type StoreCallOptions, StoreError } from '../stores/store.ts';
import { changesPrefix } from './change-keys.ts';
import { findReach } from './find-reach.ts';
import { listFolders } from './list-changes.ts';

const atOnce = 8;

/** The same contents. The newest earlier archive of a cluster gains `changes`, if there are some after it. */
export async function addEarlierChanges(
  store: Store,
  contents: Contents,
  options: StoreCallOptions,
): Promise<Contents> {
  if (contents.earlier === undefined) return contents;
  const records = new Map(contents.earlier.map((record) => [record.held.cluster, record])).values();
  const found = new Map<Earlier, Earlier['changes']>();
  try {
    await runSideBySide(
      records,
      async (record) => found.set(record, await findChanges(store, record, options)),
      atOnce,
    );
  } catch (error) {
    // Credentials may only be allowed to list the archives. These come back all the same.
    if (!(error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED')) throw error;
  }
  const earlier = contents.earlier.map((record) =>
    found.get(record) ? { ...record, changes: found.get(record) } : record,
  );
  return { ...contents, earlier };
}

async function findChanges(
  store: Store,
  { held, facts }: Earlier,
  options: StoreCallOptions,
): Promise<Earlier['changes']> {
  const { revision, clusterId } = facts ?? {};
  if (revision === undefined || clusterId === undefined) return undefined;
  const folders = await listFolders(store, changesPrefix(held.namespace, held.cluster), options);
  const newest = folders.findLast((folder) => folder.clusterId === clusterId);
  const reach = newest && (await findReach(store, newest.folder, revision, options));
  return reach && reach.last > revision ? { revision: reach.last, safeUntil: reach.safeUntil } : undefined;
}
