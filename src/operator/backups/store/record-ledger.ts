/**
 * A store's status lists the RaftSnapshots that were created lately, also those that are deleted by now. A restore of
 * Kubernetes takes this list back together with them. So an archive that is not on it has lost its RaftSnapshot that
 * way, and not by a deletion.
 */
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { MAX_SEEN, MAX_UNCHECKED_ARCHIVES, type RaftSnapshotStore, type RecordLedger } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import type { Live } from '../../../kube/objects.ts';
import { idOfArchive, isBroughtBack, keyInRecord } from '../../resources/backups/archive-ownership.ts';
import { FOUND_BY, isFromVelero } from '../../resources/labels.ts';
import { isNewStore } from './earlier-search.ts';

type Snapshot = Live<RaftSnapshot>;
type Entry = NonNullable<RecordLedger['seen']>[number];

export const idOfRecord = ({ metadata }: Snapshot): string => metadata.uid.slice(0, 8);

/** Whether the snapshot has come back from the past, and its archive has not been seen since. */
export const needsArchiveCheck = (store: RaftSnapshotStore | undefined, snapshot: Snapshot): boolean =>
  store?.status?.records?.doubted?.includes(idOfRecord(snapshot)) ?? false;

/** It begins now, so an upgrade changes no earlier record. But Velero restores snapshots before their store. */
function beginLedger(store: Live<RaftSnapshotStore>, now: Date): RecordLedger {
  const { creationTimestamp } = store.metadata;
  const isRestored = isNewStore(store) && isFromVelero(store);
  return { since: timestamp(isRestored ? new Date(Date.parse(creationTimestamp) - DAY_MS) : now) };
}

/** An object from Velero has an entry of its own: the original may have one too. */
const entryOf = (snapshot: Snapshot): Entry => ({
  id: isBroughtBack(snapshot) ? idOfRecord(snapshot) : idOfArchive(keyInRecord(snapshot)),
  time: snapshot.metadata.creationTimestamp,
});

/**
 * The ledger with all `snapshots` of the store. `comparedUntil`: the store has been compared with it up to this time,
 * so older entries can be left out. That alone is not worth a write.
 */
export function enterRecords(
  store: Live<RaftSnapshotStore>,
  snapshots: readonly Snapshot[],
  now: Date,
  comparedUntil = '',
): RecordLedger {
  const ledger = store.status?.records ?? beginLedger(store, now);
  const seen = new Set(ledger.seen?.map(({ id }) => id));
  const added = snapshots.filter(
    (snapshot) =>
      snapshot.metadata.creationTimestamp >= ledger.since &&
      snapshot.metadata.annotations?.[FOUND_BY] === undefined &&
      !seen.has(entryOf(snapshot).id),
  );
  if (added.length === 0) return ledger;
  const doubted = [...(ledger.doubted ?? []), ...added.filter(isBroughtBack).map(idOfRecord)];
  return withArchiveChecks(withEntries(ledger, added.map(entryOf), comparedUntil), doubted);
}

/** An entry is only ever left out by moving `since` beyond it. */
export function withEntries(ledger: RecordLedger, entries: readonly Entry[], comparedUntil = ''): RecordLedger {
  const byId = new Map([...entries, ...(ledger.seen ?? [])].map((record) => [record.id, record]));
  const all = [...byId.values()].sort((a, b) => a.time.localeCompare(b.time) || a.id.localeCompare(b.id));
  const tooOld = all.at(-MAX_SEEN - 1);
  const forSpace = tooOld ? timestamp(new Date(Date.parse(tooOld.time) + 1000)) : '';
  const since = [ledger.since, comparedUntil, forSpace].sort().at(-1)!;
  const seen = all.filter(({ time }) => time >= since);
  return { ...ledger, since, seen: seen.length > 0 ? seen : undefined };
}

export function withArchiveChecks(ledger: RecordLedger, ids: readonly string[]): RecordLedger {
  return { ...ledger, doubted: ids.length > 0 ? [...new Set(ids)].slice(-MAX_UNCHECKED_ARCHIVES) : undefined };
}

/** Whether `after` cannot have come from `before` by the operator's writes. */
export function hasGoneBack(before: RecordLedger, after: RecordLedger): boolean {
  const seen = new Set(after.seen?.map(({ id }) => id));
  return after.since < before.since || (before.seen ?? []).some(({ id, time }) => time >= after.since && !seen.has(id));
}
