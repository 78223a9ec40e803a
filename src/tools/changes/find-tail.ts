/** Finds in the store where a follower goes on. */
import { formatFolder, isMarker, parseFolder } from '../../archives/changes/change-keys.ts';
import { readChanges } from '../../archives/changes/change-object.ts';
import { listChanges, listFolders } from '../../archives/changes/list-changes.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import { isColdError, StoreError } from '../../archives/stores/store.ts';
import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { DAY_MS } from '../../base/time-units.ts';
import type { Position } from '../../engines/change-feed.ts';
import { type HistoryNotes, limitNotes, parseNotes } from './history-notes.ts';
import type { KeptStore } from './keeping/kept-store.ts';
import type { Tail } from './ledger.ts';
import { pickWitnesses, type Witness } from './witnesses.ts';

interface Search {
  readonly home: KeptStore;
  readonly prefix: string;
  readonly clusterId: string;
  readonly signal: AbortSignal;
  readonly log: Log;
}

/** A new pod compares more than a running one has in memory: a script may have been repeated after a restore. */
const MAX_WITNESSES = 128;
const MAX_OBJECTS = 12;

/** Of the newest folder of this cluster ID. Undefined if there is none. */
export async function findTail(search: Search): Promise<Tail | undefined> {
  const { home, prefix, clusterId, signal } = search;
  const folders = await listFolders(home.store, prefix, { signal });
  for (const { folder } of folders.filter((candidate) => candidate.clusterId === clusterId).reverse()) {
    const objects = (await listChanges(home.store, folder, { signal })).sort(
      (a, b) => b.last - a.last || b.safeUntil - a.safeUntil,
    );
    const [newest] = objects;
    if (newest === undefined) continue;
    const safeUntil = objects.reduce((latest, object) => Math.max(latest, object.safeUntil), 0);
    const { witnesses, notes } = await readEnd(search, newest.key, MAX_WITNESSES);
    let reached = newest.first;
    for (const { key, first, last } of objects.filter((object) => !isMarker(object)).slice(0, MAX_OBJECTS)) {
      if (witnesses.length === MAX_WITNESSES) break;
      if (last >= reached) continue;
      witnesses.push(...(await readEnd(search, key, MAX_WITNESSES - witnesses.length)).witnesses);
      reached = first;
    }
    const now = systemClock.now();
    return {
      clusterId,
      folder,
      revision: newest.last,
      // A time in the future is of a clock that was ahead, and says nothing.
      safeUntil: safeUntil > now ? 0 : safeUntil,
      witnesses,
      notes: limitNotes(notes, { from: now - home.keepDays * DAY_MS, until: now }),
    };
  }
  return undefined;
}

async function readEnd(
  { home, signal, log }: Search,
  key: string,
  max: number,
): Promise<{ readonly witnesses: Witness[]; readonly notes: HistoryNotes }> {
  try {
    const { chunks } = await home.store.get(key, { signal });
    const object = await readChanges(chunks, { keys: home.keys, signal });
    try {
      let witnesses: Witness[] = [];
      for await (const changes of object.changes())
        if (changes.at(-1)!.revision > object.last - max) witnesses = pickWitnesses(changes, witnesses, max);
      return { witnesses, notes: parseNotes(object.notes) };
    } finally {
      await object.close();
    }
  } catch (error) {
    if (!(error instanceof ArchiveError || isColdError(error))) throw error;
    if (error.cause instanceof StoreError) throw error.cause;
    // A bad or cold object must not keep all later changes out of the store.
    log.warn('the last archived changes cannot be read, so they are not compared with the cluster', { key, error });
    return { witnesses: [], notes: {} };
  }
}

/**
 * The tail of a new folder, which follows `before`. Its first object has the cluster's present revision, so that a
 * later pod finds a witness there.
 */
export function beginTail(prefix: string, { clusterId, revision }: Position, before: Tail | undefined): Tail {
  const beginning = before === undefined ? 1 : parseFolder(before.folder)!.beginning + 1;
  const folder = formatFolder({ prefix, clusterId, beginning });
  // A new cluster has revision 1 without a change.
  return { clusterId, folder, revision: Math.max(1, revision - 1), safeUntil: 0, witnesses: [] };
}
