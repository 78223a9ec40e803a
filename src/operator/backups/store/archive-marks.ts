/** Records on each RaftSnapshot what its store has said of its archive. */

import { findCondition, type Observation, setCondition } from '../../../api/conditions.ts';
import { type RaftSnapshot, type RaftSnapshotStatus, STORED } from '../../../api/snapshot.ts';
import { locationOf, type RaftSnapshotStore } from '../../../api/store.ts';
import type { ExpectedArchive, Presence } from '../../../archives/stores/archive-presence.ts';
import type { EventInput } from '../../../kube/contract.ts';
import type { Live } from '../../../kube/objects.ts';
import { judgeArchive, newestFirst, WRONG_SIZE } from '../../resources/backups/restorable.ts';
import { expireCommand } from '../../resources/stores/expired-snapshots.ts';
import { note, warning } from '../../runtime/event-words.ts';

/** What a store has said of some archives. Both lists have the same order. */
export interface Sightings {
  readonly keys: readonly string[];
  readonly presence: readonly Presence[];
}

export interface Mark {
  readonly snapshot: Live<RaftSnapshot>;
  readonly status: RaftSnapshotStatus;
  readonly event?: EventInput | undefined;
}

/**
 * Each costs a request at every look. For further missing or cold archives, the list is trusted once the store has
 * confirmed it.
 */
const MAX_RECHECKED = 100;

/**
 * The archives that a store should have. The newest of each cluster come first, since a Job may have no room for all.
 * Call it before the store is listed: the list may lack an archive that is completed later.
 */
export function listExpected(snapshots: readonly RaftSnapshot[]): ExpectedArchive[] {
  const complete = snapshots.filter(
    (snapshot) => judgeArchive(snapshot) !== undefined && snapshot.status?.key !== undefined,
  );
  let absent = 0;
  return [...Map.groupBy(complete, ({ spec }) => spec.clusterName).values()]
    .flatMap((own) => [...own.sort(newestFirst).entries()])
    .sort(([a], [b]) => a - b)
    .map(([, snapshot]) => {
      const state = judgeArchive(snapshot);
      const isSettled = (state === 'Missing' || state === 'Cold') && ++absent > MAX_RECHECKED;
      return {
        key: snapshot.status!.key!,
        sizeBytes: snapshot.status!.sizeBytes,
        settled: isSettled ? state : undefined,
      };
    });
}

/** Empty while nothing changes, so that a store at rest costs no write. `snapshots`: those of this store. */
export function planMarks(
  store: RaftSnapshotStore,
  snapshots: readonly Live<RaftSnapshot>[],
  { keys, presence }: Sightings,
  now: Date,
): Mark[] {
  const seen = new Map(keys.map((key, at) => [key, presence[at]]));
  const marks = snapshots.flatMap((snapshot): Mark[] => {
    const { key = '', conditions: before = [] } = snapshot.status ?? {};
    const found = seen.get(key);
    const old = findCondition(before, STORED);
    const wasFaulty = old?.status === 'False';
    // A refusal does not bring an archive back.
    if (!found || judgeArchive(snapshot) === undefined || (found === 'Unknown' && wasFaulty)) return [];
    if (found === 'Stored') {
      if (old === undefined) return [];
      // A verification that has missed the archive says nothing about its contents.
      const conditions = before.filter((condition) => condition !== old && condition.reason !== 'ArchiveMissing');
      const text = `${locationOf(store)} gives out archive "${key}" again`;
      const event = wasFaulty ? note('ArchiveBack', 'CheckStore', text) : undefined;
      return [{ snapshot, status: { ...snapshot.status, conditions }, event }];
    }
    const mark = describe(found, snapshot, store);
    const conditions = setCondition(
      before,
      { type: STORED, ...mark, observedGeneration: snapshot.metadata.generation },
      now,
    );
    if (conditions === before) return [];
    const isNews = mark.status === 'False' && old?.reason !== mark.reason;
    const event = isNews ? warning(mark.reason, 'CheckStore', mark.message) : undefined;
    return [{ snapshot, status: { ...snapshot.status, conditions: [...conditions] }, event }];
  });
  // The mark on the newest starts another snapshot, and retention must know of all others when that is complete.
  return marks.sort((a, b) => newestFirst(b.snapshot, a.snapshot));
}

function describe(
  found: Exclude<Presence, 'Stored'>,
  { metadata, status: { key, sizeBytes } = {} }: RaftSnapshot,
  store: RaftSnapshotStore,
): Omit<Observation, 'type'> {
  const location = locationOf(store);
  switch (found) {
    case 'Missing':
      return {
        status: 'False',
        reason: 'ArchiveMissing',
        message: `${location} does not have archive "${key}". A lifecycle rule or a person may have deleted it, or RaftSnapshotStore "${store.metadata.name}" names another place now. Put the archive back, or delete this RaftSnapshot to accept the loss`,
      };
    case 'WrongSize':
      return {
        status: 'False',
        reason: WRONG_SIZE,
        message: `archive "${key}" in ${location} is damaged: it no longer has the ${sizeBytes} bytes that were written. A copy to this place may have been cut off. Put the whole archive back, or delete it: ${expireCommand(metadata.namespace, metadata.name)}`,
      };
    case 'Cold':
      return {
        status: 'False',
        reason: 'ArchiveCold',
        message: `${location} has archive "${key}" in cold storage. Thaw it before a restore, which can take hours`,
      };
    case 'Unknown':
      return {
        status: 'Unknown',
        reason: 'ArchiveUnconfirmed',
        message: `${location} refuses to tell whether it still has archive "${key}". Allow the store's credentials to list and read archives`,
      };
  }
}
