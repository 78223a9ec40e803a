/**
 * Decides which objects of a cluster's changes are merged, deleted and copied.
 *
 * Two pods may carry out their plans at the same time. So an object that has not expired is deleted only in favour of
 * one that replaces it, and no chain of replacements leads back to where it began.
 *
 * A full store takes no write that would tell its time, and a wrong clock must not expire changes early. So the time
 * there is that of the store's last write, plus how long this pod has run since.
 */
import { findRuns } from '../../../archives/changes/change-chain.ts';
import { parseFolder } from '../../../archives/changes/change-keys.ts';
import type { StoredChanges } from '../../../archives/changes/list-changes.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/time-units.ts';
import { type KeepingRules, lockMergedUntil, lockSmallUntil } from './kept-store.ts';
import type { Base } from './list-bases.ts';
import { isMerged, LAST_GENERATION, readGeneration } from './merged-names.ts';

/**
 * Why an object cannot be read. `sealed`: its encryption key is missing. `newer`: a later release has written it.
 * `cold`: it has to be thawed.
 */
export type UnreadableReason = 'damaged' | 'sealed' | 'newer' | 'cold';

/** What a store has of one cluster. */
export interface ClusterHoldings {
  readonly objects: readonly StoredChanges[];
  /** By keys, as far as it is known. */
  readonly troubles: ReadonlyMap<string, UnreadableReason>;
}

export interface ExpiryRules extends KeepingRules {
  /** A restore reads these folders. */
  readonly heldFolders?: readonly string[] | undefined;
  /**
   * The folder that this pod writes to. Any other may have another writer. Without it, all folders count as this pod's.
   */
  readonly ownFolder?: string | undefined;
  /** Only for a full store: at least this long has passed since its last write, by a clock that cannot be set. */
  readonly fullForMs?: number | undefined;
}

/** Small objects of one hour whose revisions follow one another. */
export interface Merge {
  /** By their first revisions. */
  readonly objects: readonly StoredChanges[];
  readonly generation: number;
}

/** `objects` may be deleted once `merged` was verified. */
export interface Replacement {
  readonly merged: StoredChanges;
  readonly objects: readonly StoredChanges[];
}

/** How far the clocks of the pod, the store and the Jobs of snapshots may be apart. */
const SKEW_MS = HOUR_MS;
/** The last objects of an hour may still be on their way. */
const MERGE_AFTER_MS = 5 * MINUTE_MS;
/** A restore that has listed the small objects before the merge gets this long to read them. */
const REPLACE_AFTER_MS = 30 * MINUTE_MS;

/**
 * Less than `REPLACE_AFTER_MS`, so that a new pod notices another writer before it deletes any of that writer's
 * objects.
 */
const OVERLAP_MS = 15 * MINUTE_MS;

/** The oldest first. A single object is merged too: that verifies it, and gives it the longer lock. */
export function planMerges({ objects, troubles }: ClusterHoldings, rules: KeepingRules, now: number): Merge[] {
  const open = objects.filter(
    (object) => !isEarlier(object, rules) && (findHour(object) + 1) * HOUR_MS + MERGE_AFTER_MS <= now,
  );
  return groupByHour(open).flatMap((hour) => {
    const readable = hour.filter(({ key }) => !troubles.has(key));
    const merged = readable.filter(isMerged);
    const small = readable.filter((object) => !isMerged(object) && !merged.some((other) => includes(other, object)));
    const unreadable = hour.filter((object) => isMerged(object) && troubles.has(object.key));
    const generation = Math.max(-1, ...unreadable.map(readGeneration)) + 1;
    if (generation > LAST_GENERATION) return [];
    return findRuns(small).map((run) => ({ objects: run.objects, generation }));
  });
}

/** The newest first: a store that refuses to delete old objects may still delete these. */
export function planReplacements(
  { objects, troubles }: ClusterHoldings,
  rules: KeepingRules,
  now: number,
): Replacement[] {
  const isFree = (object: StoredChanges) => troubles.get(object.key) !== 'newer' && mayDelete(object, rules, now);
  return groupByHour(objects)
    .flatMap((hour) => {
      const settled = hour.filter(
        (object) => isMerged(object) && !troubles.has(object.key) && findWrittenAt(object) + REPLACE_AFTER_MS <= now,
      );
      const best = settled.filter((object) => !settled.some((other) => replaces(other, object)));
      const replaced = Map.groupBy(hour.filter(isFree), (object) => best.find((merged) => replaces(merged, object)));
      return best.flatMap((merged) => (replaced.has(merged) ? [{ merged, objects: replaced.get(merged)! }] : []));
    })
    .reverse();
}

/** The objects that no moment within `keepDays` needs, the oldest first. `bases`: the snapshots in the same store. */
export function planExpiry(
  { objects, troubles }: ClusterHoldings,
  bases: readonly Base[],
  rules: ExpiryRules,
  now: number,
): StoredChanges[] {
  // If the pod's clock runs ahead, the store's own dates still tell how old an object is.
  const lastWrite = findLastWrite(objects);
  const { heldFolders, ownFolder, fullForMs } = rules;
  // The history that this pod continues is its own, also from before the store was created.
  const ownRules = { ...rules, keepsBefore: undefined };
  // Beside another writer, nothing tells whose the earlier histories are.
  const isShared = findOverlapping(objects, ownFolder).length > 0;
  return [...Map.groupBy(objects, ({ folder }) => folder)]
    .filter(([folder]) => !heldFolders?.includes(folder) && (!isShared || folder === ownFolder))
    .flatMap(([, all]) => {
      const expired = findExpired(all, bases, rules, Math.min(now, lastWrite));
      if (fullForMs === undefined) return expired;
      const since = findExpired(all, bases, rules, Math.min(now, lastWrite + fullForMs));
      const superseded = findSuperseded(all, bases);
      return [...new Set([...expired, ...since.filter(({ last }) => last <= superseded)])];
    })
    .filter((object) => troubles.get(object.key) !== 'newer')
    .filter((object) => mayDelete(object, object.folder === ownFolder ? ownRules : rules, now))
    .sort((a, b) => a.safeUntil - b.safeUntil || a.last - b.last);
}

/** By the store's clock. */
export const findLastWrite = (objects: readonly StoredChanges[]): number =>
  objects.reduce((latest, object) => Math.max(latest, findWrittenAt(object)), 0);

/** `all`: the objects of one folder. */
function findExpired(
  all: readonly StoredChanges[],
  bases: readonly Base[],
  rules: ExpiryRules,
  present: number,
): StoredChanges[] {
  const { folder } = all[0]!;
  const { keepDays, ownFolder = folder } = rules;
  const horizon = present - keepDays * DAY_MS - SKEW_MS;
  // A policy keeps one snapshot of each day. The base that it keeps can be a day older than the best one that exists
  // now.
  const old = all.filter((object) => Math.max(object.safeUntil, findWrittenAt(object)) < horizon - DAY_MS);
  if (old.length === all.length) return old;
  // Other folders expire only whole, so one that another writer continues never does.
  if (folder !== ownFolder) return [];
  const cut = findCut(all, bases, horizon);
  return old.filter(({ last }) => last <= cut);
}

/** The cluster's last moment needs no change of this folder up to the returned revision. */
function findSuperseded(all: readonly StoredChanges[], bases: readonly Base[]): number {
  const [newest] = bases
    .filter(({ isCold, opens }) => !isCold && opens !== false)
    .sort((a, b) => b.takenAt - a.takenAt);
  if (newest === undefined) return 0;
  if (newest.clusterId === parseFolder(all[0]!.folder)?.clusterId) return newest.revision;
  return newest.takenAt > findEnd(all) ? Number.POSITIVE_INFINITY : 0;
}

/** A merge writes later than the follower did, and a pod's clock may be ahead. So the earlier of both times counts. */
const findEnd = (objects: readonly StoredChanges[]): number =>
  objects.reduce((latest, object) => Math.max(latest, Math.min(object.safeUntil, findWrittenAt(object))), 0);

/** The other folders that went on after this one had begun. The histories of a single cluster follow one another. */
function findOverlapping(objects: readonly StoredChanges[], ownFolder: string | undefined) {
  const began = objects
    .filter(({ folder }) => folder === ownFolder)
    .reduce((first, object) => Math.min(first, findWrittenAt(object)), Number.POSITIVE_INFINITY);
  return [...Map.groupBy(objects, ({ folder }) => folder)]
    .map(([folder, all]) => ({ folder, end: findEnd(all) }))
    .filter(({ folder, end }) => folder !== ownFolder && end > began + OVERLAP_MS);
}

/**
 * The folders that another writer still continues, such as a cluster of the same name in another Kubernetes cluster.
 */
export function findForeignFolders(objects: readonly StoredChanges[], ownFolder: string | undefined): string[] {
  const since = findEnd(objects) - SKEW_MS;
  return findOverlapping(objects, ownFolder).flatMap(({ folder, end }) => (end >= since ? [folder] : []));
}

/**
 * The revision of the base for the oldest moments that are kept. It is chosen by its time: a snapshot with a higher
 * revision may be of an earlier history under the same ID.
 */
function findCut(all: readonly StoredChanges[], bases: readonly Base[], horizon: number): number {
  const clusterId = parseFolder(all[0]!.folder)?.clusterId;
  const own = bases.filter((base) => base.clusterId === clusterId).sort((a, b) => a.takenAt - b.takenAt);
  const isBefore = ({ takenAt, writtenAt }: Base) => Math.max(takenAt, writtenAt) <= horizon;
  const base = own.findLast(isBefore);
  if (base !== undefined) return base.revision;
  // Changes that no snapshot comes before can never be restored.
  const first = Math.min(...own.map(({ revision }) => revision));
  // But a cold snapshot of an unknown revision may be thawed, and then needs the changes since its time.
  const unknown = bases.filter((candidate) => candidate.clusterId === '').sort((a, b) => a.takenAt - b.takenAt);
  const cold = unknown.findLast(isBefore) ?? unknown[0];
  if (cold === undefined) return first;
  const earlier = all.filter((object) => findWrittenAt(object) < cold.takenAt - SKEW_MS);
  return Math.min(
    first,
    earlier.reduce((highest, { last }) => Math.max(highest, last), 0),
  );
}

/**
 * The objects of `home` that a store for copies lacks, the oldest first. `bases` and `keepDays` are those of that
 * store.
 */
export function planCopies(
  home: ClusterHoldings,
  copy: ClusterHoldings & { readonly bases: readonly Base[]; readonly keepDays: number },
  now: number,
): StoredChanges[] {
  const isWhole = ({ troubles }: ClusterHoldings, { key }: StoredChanges) => troubles.get(key) !== 'damaged';
  const copied = copy.objects.filter((object) => isWhole(copy, object));
  const copiedKeys = new Set(copied.map(({ key }) => key));
  const copiedMerged = Map.groupBy(copied.filter(isMerged), nameHour);
  const expired = new Set(planExpiry({ ...home, troubles: new Map() }, copy.bases, { keepDays: copy.keepDays }, now));
  return groupByHour(home.objects.filter((object) => isWhole(home, object))).flatMap((hour) => {
    const merged = hour.filter((object) => isMerged(object) && !home.troubles.has(object.key));
    const isNeedless = (object: StoredChanges) =>
      copiedKeys.has(object.key) ||
      expired.has(object) ||
      merged.some((other) => replaces(other, object)) ||
      copiedMerged.get(nameHour(object))?.some((other) => includes(other, object));
    return hour.filter((object) => !isNeedless(object));
  });
}

const findHour = ({ safeUntil }: StoredChanges): number => Math.floor(safeUntil / HOUR_MS);
const nameHour = (object: StoredChanges): string => `${object.folder}${findHour(object)}`;
const findWrittenAt = ({ modifiedAt, safeUntil }: StoredChanges): number => modifiedAt?.getTime() ?? safeUntil;

/** The objects of each hour in each folder, the oldest first. */
function groupByHour(objects: readonly StoredChanges[]): StoredChanges[][] {
  const sorted = objects.toSorted((a, b) => a.safeUntil - b.safeUntil || a.last - b.last);
  return [...Map.groupBy(sorted, nameHour).values()];
}

const includes = (outer: StoredChanges, inner: StoredChanges): boolean =>
  outer.first <= inner.first && outer.last >= inner.last && outer.safeUntil >= inner.safeUntil;

/**
 * Of two merged objects with the same content, the one with the greater key stays. That is also the later generation.
 */
function replaces(merged: StoredChanges, other: StoredChanges): boolean {
  if (!includes(merged, other)) return false;
  return !isMerged(other) || !includes(other, merged) || merged.key > other.key;
}

const isEarlier = (object: StoredChanges, { keepsBefore = 0 }: KeepingRules): boolean =>
  findWrittenAt(object) < keepsBefore;

function mayDelete(object: StoredChanges, rules: KeepingRules, now: number): boolean {
  const lockEnd = (isMerged(object) ? lockMergedUntil : lockSmallUntil)(rules.lockDays, findWrittenAt(object));
  return !isEarlier(object, rules) && (lockEnd === undefined || lockEnd.getTime() + SKEW_MS <= now);
}
