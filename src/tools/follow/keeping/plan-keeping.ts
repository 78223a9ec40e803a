/**
 * Decides which objects of a cluster's changes are merged, deleted and copied. Pure.
 *
 * Two pods may carry out their plans at the same time. So an object that has not expired is deleted only in favour of one that replaces it,
 * and no chain of replacements leads back to where it began.
 */
import { findRuns } from '../../../archives/changes/change-chain.ts';
import { parseFolder } from '../../../archives/changes/change-keys.ts';
import type { StoredChanges } from '../../../archives/changes/list-changes.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/time-units.ts';
import { type KeepingRules, lockMergedUntil, lockSmallUntil } from './kept-store.ts';
import type { Base } from './list-bases.ts';
import { isMerged, LAST_GENERATION, readGeneration } from './merged-names.ts';

/** Why an object cannot be read. `sealed`: its encryption key is missing. `newer`: a later release has written it. */
export type UnreadableReason = 'damaged' | 'sealed' | 'newer';

/** What a store has of one cluster. */
export interface ClusterHoldings {
  readonly objects: readonly StoredChanges[];
  /** By keys, as far as it is known. */
  readonly troubles: ReadonlyMap<string, UnreadableReason>;
}

export interface ExpiryRules extends KeepingRules {
  /** A restore reads these folders. */
  readonly heldFolders?: readonly string[] | undefined;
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

/** The oldest first. A single object is merged too: that verifies it, and gives it the longer lock. */
export function planMerges({ objects, troubles }: ClusterHoldings, rules: KeepingRules, now: number): Merge[] {
  const open = objects.filter((one) => !isEarlier(one, rules) && (findHour(one) + 1) * HOUR_MS + MERGE_AFTER_MS <= now);
  return groupByHour(open).flatMap((hour) => {
    const readable = hour.filter(({ key }) => !troubles.has(key));
    const merged = readable.filter(isMerged);
    const small = readable.filter((one) => !isMerged(one) && !merged.some((other) => includes(other, one)));
    const unreadable = hour.filter((one) => isMerged(one) && troubles.has(one.key));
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
  const isFree = (one: StoredChanges) => troubles.get(one.key) !== 'newer' && mayDelete(one, rules, now);
  return groupByHour(objects)
    .flatMap((hour) => {
      const settled = hour.filter(
        (one) => isMerged(one) && !troubles.has(one.key) && findWrittenAt(one) + REPLACE_AFTER_MS <= now,
      );
      const best = settled.filter((one) => !settled.some((other) => replaces(other, one)));
      const replaced = Map.groupBy(hour.filter(isFree), (one) => best.find((merged) => replaces(merged, one)));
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
  const present = Math.min(
    now,
    objects.reduce((latest, one) => Math.max(latest, findWrittenAt(one)), 0),
  );
  const horizon = present - rules.keepDays * DAY_MS - SKEW_MS;
  // A policy keeps one snapshot of each day. The base that it keeps can be a day older than the best one that exists now.
  const isOld = (one: StoredChanges) => Math.max(one.safeUntil, findWrittenAt(one)) < horizon - DAY_MS;
  return [...Map.groupBy(objects, ({ folder }) => folder)]
    .filter(([folder]) => !rules.heldFolders?.includes(folder))
    .flatMap(([folder, all]) => {
      const old = all.filter(isOld);
      const cut = old.length === all.length ? Number.POSITIVE_INFINITY : findCut(folder, bases, horizon);
      return old.filter(({ last }) => last <= cut);
    })
    .filter((one) => troubles.get(one.key) !== 'newer' && mayDelete(one, rules, now))
    .sort((a, b) => a.safeUntil - b.safeUntil || a.last - b.last);
}

/**
 * The revision of the base for the oldest moments that are kept. It is chosen by its time: a snapshot with a higher revision may be of an
 * earlier history under the same ID.
 */
function findCut(folder: string, bases: readonly Base[], horizon: number): number {
  const clusterId = parseFolder(folder)?.clusterId;
  const own = bases.filter((base) => base.clusterId === clusterId).sort((a, b) => a.takenAt - b.takenAt);
  const base = own.findLast(({ takenAt, writtenAt }) => Math.max(takenAt, writtenAt) <= horizon);
  // Changes that no snapshot comes before can never be restored.
  return base?.revision ?? Math.min(...own.map(({ revision }) => revision));
}

/** The objects of `home` that a store for copies lacks, the oldest first. `bases` and `keepDays` are those of that store. */
export function planCopies(
  home: ClusterHoldings,
  copy: ClusterHoldings & { readonly bases: readonly Base[]; readonly keepDays: number },
  now: number,
): StoredChanges[] {
  const isWhole = ({ troubles }: ClusterHoldings, { key }: StoredChanges) => troubles.get(key) !== 'damaged';
  const copied = copy.objects.filter((one) => isWhole(copy, one));
  const copiedKeys = new Set(copied.map(({ key }) => key));
  const copiedMerged = Map.groupBy(copied.filter(isMerged), nameHour);
  const expired = new Set(planExpiry({ ...home, troubles: new Map() }, copy.bases, { keepDays: copy.keepDays }, now));
  return groupByHour(home.objects.filter((one) => isWhole(home, one))).flatMap((hour) => {
    const merged = hour.filter((one) => isMerged(one) && !home.troubles.has(one.key));
    const isNeedless = (one: StoredChanges) =>
      copiedKeys.has(one.key) ||
      expired.has(one) ||
      merged.some((other) => replaces(other, one)) ||
      copiedMerged.get(nameHour(one))?.some((other) => includes(other, one));
    return hour.filter((one) => !isNeedless(one));
  });
}

const findHour = ({ safeUntil }: StoredChanges): number => Math.floor(safeUntil / HOUR_MS);
const nameHour = (one: StoredChanges): string => `${one.folder}${findHour(one)}`;
const findWrittenAt = ({ modifiedAt, safeUntil }: StoredChanges): number => modifiedAt?.getTime() ?? safeUntil;

/** The objects of each hour in each folder, the oldest first. */
function groupByHour(objects: readonly StoredChanges[]): StoredChanges[][] {
  const sorted = objects.toSorted((a, b) => a.safeUntil - b.safeUntil || a.last - b.last);
  return [...Map.groupBy(sorted, nameHour).values()];
}

const includes = (outer: StoredChanges, inner: StoredChanges): boolean =>
  outer.first <= inner.first && outer.last >= inner.last && outer.safeUntil >= inner.safeUntil;

/** Of two merged objects with the same content, the one with the greater key stays. That is also the later generation. */
function replaces(merged: StoredChanges, other: StoredChanges): boolean {
  if (!includes(merged, other)) return false;
  return !isMerged(other) || !includes(other, merged) || merged.key > other.key;
}

const isEarlier = (one: StoredChanges, { keepsBefore = 0 }: KeepingRules): boolean => findWrittenAt(one) < keepsBefore;

function mayDelete(one: StoredChanges, rules: KeepingRules, now: number): boolean {
  const lockEnd = (isMerged(one) ? lockMergedUntil : lockSmallUntil)(rules.lockDays, findWrittenAt(one));
  return !isEarlier(one, rules) && (lockEnd === undefined || lockEnd.getTime() + SKEW_MS <= now);
}
