/** Finds in the store where a follower goes on. */
import { formatFolder, isMarker, parseFolder } from '../../archives/changes/change-keys.ts';
import { readChanges } from '../../archives/changes/change-object.ts';
import { eachChangeObject, listFolders, type StoredChanges } from '../../archives/changes/list-changes.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import { StoreError } from '../../archives/stores/store.ts';
import type { Log } from '../../base/log.ts';
import type { Position } from '../../engines/change-feed.ts';
import type { KeptStore } from './keeping/keeping.ts';
import type { Tail } from './ledger.ts';
import { pickWitnesses, type Witness } from './witnesses.ts';

interface Search {
  readonly home: KeptStore;
  readonly prefix: string;
  readonly clusterId: string;
  readonly signal: AbortSignal;
  readonly log: Log;
}

/** Of the newest folder of this cluster ID. Undefined if there is none. */
export async function findTail(search: Search): Promise<Tail | undefined> {
  const { home, prefix, clusterId, signal } = search;
  const folders = await listFolders(home.store, prefix, { signal });
  for (const { folder } of folders.filter((one) => one.clusterId === clusterId).reverse()) {
    let [revision, safeUntil] = [-1, 0];
    let newest: StoredChanges | undefined;
    for await (const object of eachChangeObject(home.store, folder, { signal })) {
      revision = Math.max(revision, object.last);
      safeUntil = Math.max(safeUntil, object.safeUntil);
      if (!isMarker(object) && object.last > (newest?.last ?? 0)) newest = object;
    }
    if (revision < 0) continue;
    const witnesses = newest === undefined ? [] : await readWitnesses(search, newest.key);
    // A time in the future is of a clock that was ahead, and says nothing.
    return { clusterId, folder, revision, safeUntil: safeUntil > Date.now() ? 0 : safeUntil, witnesses };
  }
  return undefined;
}

async function readWitnesses({ home, signal, log }: Search, key: string): Promise<Witness[]> {
  try {
    const { chunks } = await home.store.get(key, { signal });
    const object = await readChanges(chunks, { keys: home.keys, signal });
    try {
      let witnesses: Witness[] = [];
      for await (const changes of object.changes()) witnesses = pickWitnesses(changes, witnesses);
      return witnesses;
    } finally {
      await object.close();
    }
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    if (error.cause instanceof StoreError) throw error.cause;
    // A bad object must not keep all later changes out of the store.
    log.warn('the last archived changes cannot be read, so they are not compared with the cluster', { key, error });
    return [];
  }
}

/**
 * The tail of a new folder, which follows `before`. Its first object has the cluster's present revision, so that a later pod finds a
 * witness there.
 */
export function beginTail(prefix: string, { clusterId, revision }: Position, before: Tail | undefined): Tail {
  const beginning = before === undefined ? 1 : parseFolder(before.folder)!.beginning + 1;
  const folder = formatFolder({ prefix, clusterId, beginning });
  // A new cluster has revision 1 without a change.
  return { clusterId, folder, revision: Math.max(1, revision - 1), safeUntil: 0, witnesses: [] };
}
