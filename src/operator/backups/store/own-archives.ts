/**
 * What a store holds now: the result of the last count, corrected by the RaftSnapshots that were completed and deleted
 * since. So it is right at once, without a request to the store.
 */
import { findCondition, isTrue } from '../../../api/conditions.ts';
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
type OwnArchives = Readonly<Record<string, Own>>;

interface Counted {
  readonly sums: Sums;
  /** The archives of RaftSnapshots that existed then. */
  readonly own: OwnArchives;
  /** The last count, and where it was made. */
  readonly from?: { readonly found: Sums; readonly location: string } | undefined;
}

const goesWithObject = (snapshot: Live<RaftSnapshot>, store: Live<RaftSnapshotStore>): boolean =>
  losesArchive(snapshot) && !isArchiveKept(snapshot) && ownsArchive(snapshot, store);

/** Whether the archive is being deleted, and no condition says that something holds that up. */
const isAboutToGo = (snapshot: Live<RaftSnapshot>, store: Live<RaftSnapshotStore>): boolean =>
  snapshot.metadata.deletionTimestamp !== undefined &&
  goesWithObject(snapshot, store) &&
  !findCondition(snapshot.status?.conditions, 'Deleting');

/** `snapshots`: those of this store. */
function listOwnArchives(store: Live<RaftSnapshotStore>, snapshots: readonly Live<RaftSnapshot>[]): OwnArchives {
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

/** The snapshots whose archives a count leaves out. Failed ones come last, since a Job has no room for many. */
export function listBusy(store: Live<RaftSnapshotStore>, snapshots: readonly Live<RaftSnapshot>[]) {
  const settled = listOwnArchives(store, snapshots);
  const hasFailed = ({ status }: RaftSnapshot) => Number(isTrue(status?.conditions, 'Failed'));
  return snapshots
    .filter(({ metadata }) => !Object.hasOwn(settled, metadata.uid))
    .sort((a, b) => hasFailed(a) - hasFailed(b));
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

interface SinceStart {
  /** The UIDs of the snapshots whose archives the count leaves out. */
  readonly busy: ReadonlySet<string>;
  /** How many other archives came and went. */
  came: number;
  went: number;
}

export class StoreTotals {
  readonly #views: Views;
  /** What each store held at the last look. */
  readonly #last = new Map<Key, Counted>();
  /** What has happened since each store's last count began. */
  readonly #sinceStart = new Map<Key, SinceStart>();

  constructor(views: Views) {
    this.#views = views;
  }

  /** `found`: the result of the last count, if there was one since the operator started. It is taken over once. */
  now(key: Key, store: Live<RaftSnapshotStore>, found?: Sums): Sums | undefined {
    const own = listOwnArchives(store, this.#views.snapshots.byIndex('store', key));
    const last = this.#last.get(key) ?? readRecordedCounts(store, own);
    const changes = findChanges(last?.own ?? own, own, this.#findGoing(key, store));
    const since = this.#sinceStart.get(key) ?? { busy: new Set(), came: 0, went: 0 };
    since.came += changes.came.filter(([uid]) => !since.busy.has(uid)).length;
    since.went += changes.went.length;
    const total = last && countStoredNow(last.sums, changes, own);
    if (found === undefined || found === last?.from?.found) {
      if (total) this.#last.set(key, { sums: total, own, from: last.from });
      return total;
    }
    const location = locationOf(store);
    const came = Object.entries(own).filter(([uid, { isNew }]) => isNew && since.busy.has(uid));
    const counted = countStoredNow(found, { came, went: [] }, own);
    const isSamePlace = (last?.from?.location ?? location) === location;
    const sums = total && isSamePlace && this.#explains(key, since, counted.count - total.count) ? total : counted;
    this.#last.set(key, { sums, own, from: { found, location } });
    return sums;
  }

  noteCountStart(key: Key, store: Live<RaftSnapshotStore>): void {
    this.now(key, store);
    const busy = new Set(
      listBusy(store, this.#views.snapshots.byIndex('store', key)).map(({ metadata }) => metadata.uid),
    );
    this.#sinceStart.set(key, { busy, came: 0, went: this.#findGoing(key, store).size });
  }

  /**
   * A count may have missed an archive that came while it ran. It may have counted one that went, or that is being
   * written. If those explain how it differs from the running total, that total stands.
   */
  #explains(key: Key, { busy, came, went }: SinceStart, surplus: number): boolean {
    const running = this.#views.snapshots.byIndex('store', key).filter(isInProgress);
    const maxSurplus = went + running.filter(({ metadata }) => !busy.has(metadata.uid)).length;
    return came + maxSurplus > 0 && surplus >= -came && surplus <= maxSurplus;
  }

  /** `snapshot`: as it was last. The last look may not have seen that it expired, and expects its archive to stay. */
  noteDeleted(key: Key, snapshot: Live<RaftSnapshot>): void {
    const store = this.#views.stores.get(key);
    const archive = this.#last.get(key)?.own[snapshot.metadata.uid];
    if (store && archive && !isMarkedMissing(snapshot) && goesWithObject(snapshot, store)) archive.stays = false;
  }

  forget(key: Key): void {
    this.#last.delete(key);
    this.#sinceStart.delete(key);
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
