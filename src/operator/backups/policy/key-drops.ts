/** Finds the snapshots of a policy after which most keys were gone. */

import { DEFAULT_HOLD_PERCENT, type KeyDrop, MAX_HOLDS, MIN_DROPPED_KEYS } from '../../../api/key-drop.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { Live } from '../../../kube/objects.ts';
import {
  findRestorable,
  isOutvoted,
  judgeArchive,
  newestFirst,
  usesWithKey,
} from '../../resources/backups/restorable.ts';
import { endOfHold, hasHoldEnded, isBeforeDrop, readHold } from '../../resources/key-drops/holds.ts';
import type { KeyCount } from '../../resources/key-drops/key-counts.ts';
import { ACCEPT_KEY_DROP, INTERIM } from '../../resources/labels.ts';
import { isAhead } from '../../schedule/index.ts';
import { type Fall, findBeginning, findFall } from './key-falls.ts';
import type { PolicyObserved } from './policy-types.ts';

type Observed = PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>;
type Snapshot = Live<RaftSnapshot>;

export const completedAt = ({ status }: RaftSnapshot): string => status?.completionTime ?? '';
export const isRegular = ({ metadata }: RaftSnapshot): boolean => metadata.annotations?.[INTERIM] === undefined;

export const countLasting = ({ status }: RaftSnapshot): number => (status?.keys ?? 0) - (status?.leasedKeys ?? 0);

export const listWithCopies = ({ runs, copies }: Observed): readonly Snapshot[] => [...runs, ...(copies?.made ?? [])];

/** The drops whose snapshots are held now, the oldest first. */
export function listKeyDrops(observed: Observed, now: Date): readonly KeyDrop[] {
  const { policy, isClockUncertain, formerDrops = [] } = observed;
  if (policy.spec.holdBelowPercent === 0) return [];
  const all = listWithCopies(observed);
  const inStatus = (policy.status?.keyDrops ?? []).filter((drop) => !formerDrops.includes(drop));
  const recorded = [...all.flatMap((snapshot) => readHold(snapshot) ?? []), ...inStatus];
  const found = [...findNewDrops(observed, recorded, now), ...recorded];
  const acceptedUntil = Date.parse(policy.metadata.annotations?.[ACCEPT_KEY_DROP] ?? '') || 0;
  // If the archives after it do not restore, one snapshot precedes two drops. The later drop counts.
  found.sort((a, b) => a.time.localeCompare(b.time));
  const open = [...new Map(found.map((drop) => [drop.snapshotName, drop])).values()]
    .filter((drop) => Date.parse(drop.time) > acceptedUntil && (isClockUncertain || endOfHold(drop) > now))
    .sort((a, b) => a.time.localeCompare(b.time));
  // The newest drop is reported even if a limit has deleted its snapshot.
  return thinDrops(open.filter((drop) => drop === open.at(-1) || all.some((snapshot) => isBeforeDrop(snapshot, drop))));
}

/**
 * A queue empties every day. Between the oldest and the newest drop, the largest is the most likely to be an accident.
 */
function thinDrops(drops: readonly KeyDrop[]): readonly KeyDrop[] {
  const weigh = ({ keysBefore, keysAfter, byRestore }: KeyDrop) => (byRestore ? 0 : keysBefore - keysAfter);
  const spare = drops
    .slice(1, -1)
    .sort((a, b) => weigh(b) - weigh(a))
    .slice(MAX_HOLDS - 2);
  return drops.filter((drop) => !spare.includes(drop));
}

/** The snapshots that tell how many keys the cluster had, the newest first. */
export function listCounted({ policy, runs }: Observed, now: Date): readonly Snapshot[] {
  return runs
    .filter(({ spec, status }) => spec.clusterName === policy.spec.clusterName && status?.keys !== undefined)
    .filter(
      (snapshot) =>
        judgeArchive(snapshot) !== undefined && !isOutvoted(snapshot) && !isAhead(new Date(completedAt(snapshot)), now),
    )
    .sort(newestFirst);
}

/** What a count is compared with. */
export interface SinceSnapshot {
  readonly newest: Snapshot;
  /** The newest first. */
  readonly snapshots: readonly Snapshot[];
  /** Those of later revisions of the newest snapshot's data. */
  readonly counts: readonly KeyCount[];
}

export function findSinceSnapshot(observed: Observed, now: Date): SinceSnapshot | undefined {
  const snapshots = listCounted(observed, now);
  const [newest] = snapshots;
  const { counted } = observed;
  const { clusterId, revision = Infinity } = newest?.status ?? {};
  if (newest === undefined || counted === undefined || clusterId !== counted.clusterId) return undefined;
  return { newest, snapshots, counts: counted.counts.filter((count) => count.revision > revision) };
}

export function findComparedTime(observed: Observed, now: Date): string | undefined {
  return listCounted(observed, now)[0]?.status?.completionTime;
}

/**
 * Each snapshot is compared once, while it is new. Later, retention makes neighbours of snapshots that are months
 * apart.
 */
function findNewDrops(observed: Observed, recorded: readonly KeyDrop[], now: Date): readonly KeyDrop[] {
  const compared = observed.policy.status?.keysComparedTime;
  const isKnown = compared !== undefined && !isAhead(new Date(compared), now);
  return listCounted(observed, now).flatMap((snapshot, at, counted) => {
    const isNew = isKnown ? completedAt(snapshot) > compared : at === 0;
    const drop = isNew ? findDrop(observed, snapshot, counted.slice(at + 1)) : undefined;
    // A policy loses its status if it is created again. A recorded drop must not come back as a later one then.
    const isRepeat = !isKnown && recorded.some(({ snapshotName }) => snapshotName === drop?.snapshotName);
    return drop && !isRepeat ? drop : [];
  });
}

/** `earlier`: the newest first. */
function findDrop(observed: Observed, after: Snapshot, earlier: readonly Snapshot[]): KeyDrop | undefined {
  const hadMore = (before: Snapshot) => isDrop(observed, countKeys(before, after));
  const fall = findFallUntil(observed, after.status, earlier);
  const previous = [...listBeforeFall(fall, earlier), ...listPrevious(after, earlier)].find(hadMore);
  if (previous === undefined || hasHoldEnded(previous)) return undefined;
  const restorable = findRestorable(listWithCopies(observed), usesWithKey);
  const fullest = findFullest(observed, earlier.slice(earlier.indexOf(previous)))!;
  const readable = earlier
    .slice(earlier.indexOf(fullest))
    .find((snapshot) => restorable.has(snapshot) || usesWithKey(snapshot).isBase);
  const held = readable && hadMore(readable) ? readable : fullest;
  const began = dateDrop(observed, held, after, fall);
  return {
    snapshotName: held.metadata.name,
    time: completedAt(after),
    ...countKeys(held, after),
    revision: held.status?.revision,
    ...(began && { began }),
    ...(isByRestore(observed, previous, after) && { byRestore: true }),
  };
}

/**
 * An interim snapshot can split a deletion. So a drop counts from the fullest snapshot since the last regular one, or
 * since the last drop. `snapshots`: the newest first.
 */
function findFullest(observed: Observed, snapshots: readonly Snapshot[]): Snapshot | undefined {
  let [fullest] = snapshots;
  for (const [at, before] of snapshots.entries()) {
    const isOtherData = before.status?.clusterId !== fullest!.status?.clusterId;
    const hasDropped = (after: Snapshot) => isDrop(observed, countKeys(before, after));
    if (isOtherData || hasHoldEnded(before) || snapshots.slice(0, at).some(hasDropped)) break;
    const { keysBefore, keysAfter } = countKeys(before, fullest!);
    if (keysBefore - keysAfter >= MIN_DROPPED_KEYS) fullest = before;
    if (isRegular(before)) break;
  }
  return fullest;
}

/** The fall that went on after the newest of the `earlier` snapshots, and began by the revision of `later`. */
function findFallUntil(
  { counted }: Observed,
  later: Snapshot['status'],
  [newest]: readonly Snapshot[],
): Fall | undefined {
  if (counted === undefined || counted.clusterId !== later?.clusterId) return undefined;
  return findFall(counted.counts, newest?.status?.revision ?? 0, later.revision ?? 0);
}

/**
 * A snapshot in the middle of a fall splits it into steps, of which none need be a drop. A later step also extends a
 * drop.
 */
function listBeforeFall(fall: Fall | undefined, earlier: readonly Snapshot[]): readonly Snapshot[] {
  if (fall === undefined || fall.lowest.keys >= (earlier[0]?.status?.keys ?? 0)) return [];
  const isBefore = ({ status = {} }: Snapshot) =>
    status.revision! <= fall.highest.revision || status.keys! >= fall.highest.keys;
  const before = earlier.find(isBefore);
  return before && !hasHoldEnded(before) && before.status?.clusterId === earlier[0]?.status?.clusterId ? [before] : [];
}

/** The revisions of two histories cannot be compared, and Vault, Nomad and Consul have none. */
function dateDrop({ followed }: Observed, before: Snapshot, next: Snapshot, fall: Fall | undefined) {
  const { clusterId, revision: after, leasedKeys = 0, startTime = completedAt(before) } = before.status ?? {};
  const { revision: until } = next.status ?? {};
  if (after === undefined || until === undefined || clusterId !== next.status?.clusterId) return undefined;
  const leases = { leasedBefore: leasedKeys, leasedAfter: next.status?.leasedKeys ?? 0 };
  const times = { time: startTime, endTime: completedAt(next) };
  return findBeginning({ ...countKeys(before, next), after, until, ...leases, times }, fall, followed ?? {});
}

/** Whether a snapshot at this count would show a drop, or extend one, if no key that has gone had a lease. */
export function mayBeDrop(observed: Observed, count: KeyCount, { newest, snapshots, counts }: SinceSnapshot): boolean {
  const { clusterId, leasedKeys, keys: known = 0 } = newest.status!;
  const { revision } = count;
  const since = counts.filter((other) => other.revision < revision);
  // The keys that have come since the snapshot may all have a lease.
  const keys = count.keys - Math.max(0, ...since.map((other) => other.keys - known));
  if (known - keys < MIN_DROPPED_KEYS) return false;
  const status = { clusterId, revision, keys, leasedKeys };
  return [...listBeforeFall(findFallUntil(observed, status, snapshots), snapshots), newest].some((before) =>
    isDrop(observed, countKeys(before, { status })),
  );
}

/**
 * The newest snapshot, and the one from which a drop would count. For each drop, the first one after its beginning, and
 * the one that has its count.
 */
export function listForDrops(observed: Observed, now: Date): readonly Snapshot[] {
  const snapshots = listCounted(observed, now);
  const afterDrops = listKeyDrops(observed, now).flatMap(({ time, began }) => {
    const upToDrop = snapshots.filter((snapshot) => completedAt(snapshot) <= time);
    const first = began && upToDrop.findLast(({ status }) => status!.revision! >= began.revision);
    return upToDrop.filter((snapshot) => snapshot === first || completedAt(snapshot) === time);
  });
  const fullest = findFullest(observed, snapshots);
  return [...snapshots.filter((snapshot, at) => at === 0 || snapshot === fullest), ...afterDrops];
}

export function isDrop(
  { policy }: Observed,
  { keysBefore, keysAfter }: Pick<KeyDrop, 'keysBefore' | 'keysAfter'>,
): boolean {
  const { holdBelowPercent = DEFAULT_HOLD_PERCENT } = policy.spec;
  return keysAfter * 100 < keysBefore * holdBelowPercent && keysBefore - keysAfter >= MIN_DROPPED_KEYS;
}

/** Whether restores lie between two snapshots, and have left about as few keys as the later one has. */
function isByRestore(observed: Observed, before: Snapshot, after: Snapshot): boolean {
  const { clusterId, startTime = '' } = before.status ?? {};
  // The snapshot after a restore begins before that has ended. So times alone cannot tell on which side of it a
  // snapshot is.
  const isSameHistory = clusterId !== undefined && clusterId === after.status?.clusterId;
  const between = (observed.restoreTimes ?? []).filter(({ time, beginsHistory }) =>
    beginsHistory
      ? !isSameHistory && (time === undefined || time >= startTime)
      : time !== undefined && time >= startTime && time <= completedAt(after),
  );
  const deleted = between.reduce((sum, restore) => sum + (restore.deleted ?? 0), 0);
  const { keysBefore, keysAfter } = countKeys(before, after);
  const restored = between.flatMap(({ keys }) => keys ?? []);
  // A restore of all data counts the keys with a lease too.
  return restored.length > 0
    ? !isDrop(observed, { keysBefore: Math.min(...restored) - deleted, keysAfter: after.status?.keys ?? 0 })
    : !isDrop(observed, { keysBefore: keysBefore - deleted, keysAfter });
}

/**
 * Interim snapshots can split a deletion into small steps. So two regular ones are compared too, unless a step was
 * noticed.
 */
function listPrevious(after: Snapshot, earlier: readonly Snapshot[]): readonly Snapshot[] {
  const steps = earlier.slice(0, earlier.findIndex(isRegular) + 1);
  const isNoticed = steps.some((snapshot) => readHold(snapshot) !== undefined || hasHoldEnded(snapshot));
  return [...earlier.slice(0, 1), ...(isRegular(after) && !isNoticed ? steps.slice(-1) : [])];
}

/** If the earlier archive does not count its leased keys, leaving out those of the later one would look like a drop. */
function countKeys({ status: before = {} }: Snapshot, { status: after = {} }: Pick<Snapshot, 'status'>) {
  const leasedAfter = before.leasedKeys === undefined ? 0 : (after.leasedKeys ?? 0);
  return {
    keysBefore: (before.keys ?? 0) - (before.leasedKeys ?? 0),
    keysAfter: Math.max(0, (after.keys ?? 0) - leasedAfter),
  };
}
