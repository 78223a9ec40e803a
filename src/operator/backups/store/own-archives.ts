/**
 * What a store holds now: the result of the last count, corrected by the RaftSnapshots that were completed and deleted
 * since. So it is right at once, without a request to the store.
 */
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { locationOf, type RaftSnapshotStore } from '../../../api/store.ts';
import type { Key, Live } from '../../../kube/objects.ts';
import { isArchiveKept, keyOfArchive, ownsArchive } from '../../resources/backups/archive-ownership.ts';
import { isMarkedMissing, isWritten } from '../../resources/backups/restorable.ts';
import { isInProgress } from '../../resources/conditions/outcome.ts';
import type { Views } from '../../resources/dependencies.ts';
import { losesArchive } from '../../resources/stores/expired-snapshots.ts';
import type { Sums } from './store-plan.ts';

/** The archive of a RaftSnapshot in this Kubernetes cluster. */
interface Own {
  /** This very object has written the archive. Other objects describe archives that existed before them. */
  readonly isNew: boolean;
  readonly sizeBytes: number;
  readonly takenAt: number;
  /** The archive stays in the store when its RaftSnapshot is deleted. */
  stays: boolean;
}

/** By the UIDs of their RaftSnapshots. */
export type OwnArchives = Readonly<Record<string, Own>>;

export interface Counted {
  readonly sums: Sums;
  /** The archives of RaftSnapshots that existed then. */
  readonly own: OwnArchives;
  /** Where a Job has counted. */
  readonly location?: string;
}

const goesWithObject = (snapshot: Live<RaftSnapshot>, store: Live<RaftSnapshotStore>): boolean =>
  losesArchive(snapshot) && !isArchiveKept(snapshot) && ownsArchive(snapshot, store);

/** Whether the archive is being deleted, and no condition says that something holds that up. */
const isAboutToGo = (snapshot: Live<RaftSnapshot>, store: Live<RaftSnapshotStore>): boolean =>
  snapshot.metadata.deletionTimestamp !== undefined &&
  goesWithObject(snapshot, store) &&
  !findCondition(snapshot.status?.conditions, 'Deleting');

/** `snapshots`: those of this store. */
function ownArchives(store: Live<RaftSnapshotStore>, snapshots: readonly Live<RaftSnapshot>[]): OwnArchives {
  return Object.fromEntries(
    snapshots.flatMap((snapshot): [string, Own][] => {
      const { metadata, status = {} } = snapshot;
      if (!isWritten(snapshot)) return [];
      // The count has left it out already.
      if (isMarkedMissing(snapshot)) return [[metadata.uid, { isNew: false, sizeBytes: 0, takenAt: 0, stays: true }]];
      if (isAboutToGo(snapshot, store)) return [];
      const stays = !goesWithObject(snapshot, store);
      const takenAt = Date.parse(status.completionTime ?? metadata.creationTimestamp);
      const isNew = status.key === keyOfArchive(snapshot);
      return [[metadata.uid, { isNew, sizeBytes: status.sizeBytes ?? 0, takenAt, stays }]];
    }),
  );
}

type Changes = Readonly<Record<'came' | 'went', readonly [string, Own][]>>;

/** `going`: the UIDs of the snapshots whose archives are about to go. */
const findChanges = (before: OwnArchives, own: OwnArchives, going: ReadonlySet<string>): Changes => ({
  came: Object.entries(own).filter(([uid, { isNew }]) => isNew && !Object.hasOwn(before, uid)),
  went: Object.entries(before).filter(([uid, { stays }]) => (!stays || going.has(uid)) && !Object.hasOwn(own, uid)),
});

/** What the store holds now. `own`: the archives of today's RaftSnapshots. */
function countStoredNow(sums: Sums, { came, went }: Changes, own: OwnArchives): Sums {
  const total = (some: readonly [string, Own][]) => some.reduce((sum, [, { sizeBytes }]) => sum + sizeBytes, 0);
  const count = Math.max(0, sums.count + came.length - went.length);
  if (count === 0) return { count, bytes: 0 };
  const isGone = went.some(([, { takenAt }]) => takenAt >= (sums.newest?.getTime() ?? 0));
  const newest = Math.max(
    ...Object.values(own).map(({ takenAt }) => takenAt),
    // If the newest archive was deleted, the newest RaftSnapshot counts. The next count finds out whether another
    // archive is newer.
    isGone && Object.keys(own).length > 0 ? 0 : (sums.newest?.getTime() ?? 0),
  );
  return {
    count,
    bytes: Math.max(0, sums.bytes + total(came) - total(went)),
    ...(newest > 0 ? { newest: new Date(newest) } : {}),
  };
}

export class StoreTotals {
  readonly #views: Views;
  /** What each store held at the last look, and the count that this is based on. */
  readonly #last = new Map<Key, Counted & { readonly from?: Counted | undefined }>();
  /** How many archives came and went since each store's last Job was created. */
  readonly #sinceJobStart = new Map<Key, { came: number; went: number }>();

  constructor(views: Views) {
    this.#views = views;
  }

  own(key: Key, store: Live<RaftSnapshotStore>): OwnArchives {
    return ownArchives(store, this.#views.snapshots.byIndex('store', key));
  }

  /** `counted`: the result of the last count, if there was one since the operator started. */
  now(key: Key, store: Live<RaftSnapshotStore>, counted?: Counted): Sums | undefined {
    const own = this.own(key, store);
    const last = this.#last.get(key) ?? readRecordedCounts(store, own);
    const before = counted && counted !== this.#last.get(key)?.from ? counted : last;
    if (!before) return undefined;
    const changes = findChanges(before.own, own, this.#findGoing(key, store));
    const since = this.#sinceJobStart.get(key);
    if (since) {
      since.came += changes.came.length;
      since.went += changes.went.length;
    }
    const sums = countStoredNow(before.sums, changes, own);
    this.#last.set(key, { sums, own, from: counted ?? this.#last.get(key)?.from });
    return sums;
  }

  noteJobStart(key: Key, store: Live<RaftSnapshotStore>): void {
    this.now(key, store);
    this.#sinceJobStart.set(key, { came: 0, went: this.#findGoing(key, store).size });
  }

  /**
   * A Job may have missed an archive that came while it ran. It may have counted one that went, or that is being
   * written. If those explain how its count differs from the running total, that total stands.
   */
  acceptJobCount(key: Key, store: Live<RaftSnapshotStore>, found: Sums): Counted {
    const location = locationOf(store);
    const counted = { sums: found, own: this.own(key, store), location };
    const total = this.now(key, store);
    if (!total || (this.#last.get(key)?.from?.location ?? location) !== location) return counted;
    const { came = 0, went = 0 } = this.#sinceJobStart.get(key) ?? {};
    const maxSurplus = went + this.#views.snapshots.byIndex('store', key).filter(isInProgress).length;
    const surplus = found.count - total.count;
    const isExplained = came + maxSurplus > 0 && surplus >= -came && surplus <= maxSurplus;
    return isExplained ? { ...counted, sums: total } : counted;
  }

  /** `snapshot`: as it was last. The last look may not have seen that it expired, and expects its archive to stay. */
  noteDeleted(key: Key, snapshot: Live<RaftSnapshot>): void {
    const store = this.#views.stores.get(key);
    const archive = this.#last.get(key)?.own[snapshot.metadata.uid];
    if (store && archive && !isMarkedMissing(snapshot) && goesWithObject(snapshot, store)) archive.stays = false;
  }

  forget(key: Key): void {
    this.#last.delete(key);
    this.#sinceJobStart.delete(key);
  }

  #findGoing(key: Key, store: Live<RaftSnapshotStore>): ReadonlySet<string> {
    const going = this.#views.snapshots.byIndex('store', key).filter((snapshot) => isAboutToGo(snapshot, store));
    return new Set(going.map(({ metadata }) => metadata.uid));
  }
}

/** What an earlier operator has written into the status. */
function readRecordedCounts({ status }: Live<RaftSnapshotStore>, own: OwnArchives): Counted | undefined {
  if (!status?.archives) return undefined;
  const { newestTime, count, bytes, changesBytes = 0 } = status.archives;
  const sums = { count, bytes: bytes - changesBytes };
  return { sums: { ...sums, ...(newestTime === undefined ? {} : { newest: new Date(newestTime) }) }, own };
}
