/** Which snapshots are kept, for which reasons, and which have expired. */

import { DAY_MS } from '../../base/time-units.ts';
import { isAhead } from './ahead.ts';
import { identifyPeriod, type PeriodRule, periodRules } from './periods.ts';
import type { Zone } from './zone.ts';

export interface Kept {
  readonly name: string;
  /**
   * `succeeded`: good. `spoilt`: it was good, but is bad or absent now. `ended`: failed or rejected. `active`: not
   * ended yet.
   */
  readonly outcome: 'succeeded' | 'spoilt' | 'ended' | 'active';
  /** Why no restore chooses its archive. It is still good if a copy restores, but no moment builds on it. */
  readonly absence?: 'missing' | 'cold' | 'outvoted' | undefined;
  /** No encryption key opens it now. The other fields describe it as if one did. */
  readonly lacksKey?: boolean | undefined;
  /** When it was complete or, if it is not, created. Snapshots are in the order of this time. */
  readonly at: Date;
  /**
   * When it was due: the day and the year that it stands for, however late it was taken. Absent if it was not
   * scheduled: then `at` counts.
   */
  readonly due?: Date | undefined;
  /** Whether its deletion has begun: it no longer counts, and need not be deleted again. */
  readonly deleting: boolean;
  readonly sizeBytes?: number | undefined;
  /** The ID of the cluster whose data it has. Another cluster may have the same name later. */
  readonly of?: string | undefined;
  readonly revision?: number | undefined;
  /** How often restores and recoveries have raised the revision of these data. */
  readonly raises?: number | undefined;
  readonly keys?: number | undefined;
  /** Whether a proof found everything in it that should be. */
  readonly proven?: boolean | undefined;
  /**
   * Whether archived changes may have no other snapshot to build on: it was the first of its data, or came after a gap.
   */
  readonly isBase?: boolean | undefined;
  /**
   * Whether it was taken only to make restores shorter, or to judge a change in the number of keys. The others are
   * judged as if it did not exist.
   */
  readonly isInterim?: boolean | undefined;
  /** Whether this interim one may be all that has the revisions since the one before it. */
  readonly isBeforeCompaction?: boolean | undefined;
  /** Whether most keys were gone in the next snapshot. Only the limits delete it. */
  readonly isHeld?: boolean | undefined;
  /**
   * Whether the next snapshot is compared with it, or it is from just after a drop. Its old revisions may then be all
   * that has the last values of the lost keys.
   */
  readonly showsDrop?: boolean | undefined;
  /** Whether it must not be deleted now, as when a restore reads it. */
  readonly inUse?: boolean | undefined;
  /** Until when its store lets no client delete it. */
  readonly lockedUntil?: Date | undefined;
}

/** A snapshot stays if any rule keeps it. The limits are applied after the rules, and remove even such a snapshot. */
export interface Retention {
  /** How many good snapshots to keep. Less than one counts as one. */
  readonly last: number;
  /** How many failed or rejected ones to keep for people to look at. */
  readonly failed: number;
  /**
   * For how many hours, days and so on the newest good snapshot of each is kept, by the clocks and calendars of a zone.
   */
  readonly periods?: ({ readonly zone: Zone } & { readonly [Rule in PeriodRule]?: number | undefined }) | undefined;
  /** All good snapshots that are younger than this are kept. */
  readonly youngerThanDays?: number | undefined;
  /** For how many days any moment can be restored from archived changes. */
  readonly momentDays?: number | undefined;
  /** Where these changes go on after gaps. */
  readonly gapEnds?: readonly { readonly of: string | undefined; readonly revision: number }[] | undefined;
  readonly maxAgeDays?: number | undefined;
  readonly maxTotalBytes?: number | undefined;
}

/** The same rules without a limit on age, for when the clock is in doubt. */
export function ageless(retention: Retention): Retention {
  // The window of moments is a limit on age too.
  const momentDays = retention.momentDays && Number.POSITIVE_INFINITY;
  const youngerThanDays = retention.youngerThanDays && Number.POSITIVE_INFINITY;
  return {
    ...retention,
    maxAgeDays: undefined,
    ...(momentDays && { momentDays }),
    ...(youngerThanDays && { youngerThanDays }),
  };
}

/**
 * Why a snapshot stays. `last`, `hourly` to `yearly`, and `maxAgeDays`: this field keeps it. `moments`: archived
 * changes build on it.
 * `interim`: it is one of the newest, or see `findSaver`. `held`: see `isHeld`. `proven`: it is the last proven one.
 * `earlier`: it is the last good one of an earlier cluster of that name. `in-use`, `locked`: it cannot be deleted.
 * `undated`: a clock that was ahead has dated it, so its place in the order is unknown. `failed`: for people to look
 * at. `running`: it has not ended. `missing`: it shows a loss. `cold`: the rules would keep it if it could be read.
 */
type Reason =
  | 'last'
  | PeriodRule
  | 'maxAgeDays'
  | 'moments'
  | 'interim'
  | 'held'
  | 'proven'
  | 'earlier'
  | 'in-use'
  | 'locked'
  | 'undated'
  | 'failed'
  | 'missing'
  | 'cold'
  | 'outvoted'
  | 'running';

/**
 * The reasons of each snapshot, newest first. A snapshot without a reason is deleted. Those whose deletion has begun
 * are left out.
 */
export type Judged<T extends Kept> = ReadonlyMap<T, readonly Reason[]>;

/**
 * Judges the snapshots that one policy has of one cluster, in one store. `coming`: when further good ones will have
 * been taken by `now`. These count as the others do.
 *
 * Some snapshots always have a reason: the last good one, the last proven one, those that are in use or locked, and
 * those that run. Failed snapshots never take the place of a good one. Nor do spoilt ones; but they stay as long as
 * they would as good ones, since a proof that errs must not cost an archive. An absent archive costs no other snapshot
 * its place. Nor does one that lacks its encryption key, and that stays as long as it would with the key.
 */
export function judge<T extends Kept>(
  snapshots: readonly T[],
  retention: Retention,
  now: Date,
  coming: readonly Date[] = [],
): Judged<T> {
  const withKeys = judgeWithAbsent(snapshots, retention, now, coming);
  const opening = snapshots.filter(({ lacksKey }) => !lacksKey);
  if (opening.length === snapshots.length) return withKeys;
  const alone = judgeWithAbsent(opening, retention, now, coming);
  return new Map(
    [...withKeys].map(([snapshot, reasons]) => [snapshot, [...new Set([...reasons, ...(alone.get(snapshot) ?? [])])]]),
  );
}

function judgeWithAbsent<T extends Kept>(
  snapshots: readonly T[],
  retention: Retention,
  now: Date,
  coming: readonly Date[],
): Judged<T> {
  const judged = judgeAsFound(snapshots, retention, now, coming);
  if (snapshots.every(({ absence }) => absence === undefined)) return judged;
  const twins = new Map(
    snapshots.map((snapshot): [T, Kept] => [
      snapshot,
      snapshot.absence ? { ...snapshot, outcome: 'succeeded', absence: undefined } : snapshot,
    ]),
  );
  const asPresent = judgeAsFound([...twins.values()], retention, now, coming);
  let overdue = 0;
  const amend = (snapshot: T, reasons: readonly Reason[]): readonly Reason[] => {
    const found = [...new Set([...reasons, ...asPresent.get(twins.get(snapshot)!)!])];
    if (snapshot.absence === undefined) return found;
    if (found.length === 0) return snapshot.absence === 'missing' && ++overdue <= MAX_MISSING ? ['missing'] : [];
    return snapshot.outcome === 'succeeded' ? found : [snapshot.absence];
  };
  return new Map([...judged].map(([snapshot, reasons]) => [snapshot, amend(snapshot, reasons)]));
}

/**
 * How many records of missing archives outlive the rules. A lifecycle rule would otherwise add one with each snapshot,
 * for ever.
 */
export const MAX_MISSING = 100;

function judgeAsFound<T extends Kept>(
  snapshots: readonly T[],
  retention: Retention,
  now: Date,
  coming: readonly Date[],
): Judged<T> {
  const standing = snapshots.filter(({ deleting }) => !deleting).sort(newestFirst);
  const isUndated = ({ at }: Kept) => isAhead(at, now);
  const dated = standing.filter((snapshot) => !isUndated(snapshot));
  const good = dated.filter(({ outcome }) => outcome === 'succeeded');
  const whole = dated.filter(({ outcome }) => outcome === 'succeeded' || outcome === 'spoilt');
  const ended = dated.filter(({ outcome }) => outcome === 'ended');

  const places = coming
    .map((at): Kept => ({ name: '', outcome: 'succeeded', at, deleting: false, sizeBytes: good[0]?.sizeBytes }))
    .reverse();
  const guarded = guardsOf(standing, retention, now);
  const ruled = reasonsOf([...places, ...good], guarded, retention, now);
  const asGood = whole.length === good.length ? ruled : reasonsOf([...places, ...whole], guarded, retention, now);
  const failed = new Set<Kept>(ended.slice(0, wholeNumber(retention.failed)));

  const judgement = (snapshot: T): readonly Reason[] => {
    const reasons: Reason[] = [...(ruled.get(snapshot) ?? []), ...(guarded.get(snapshot) ?? [])];
    if (failed.has(snapshot) || (snapshot.outcome === 'spoilt' && asGood.has(snapshot))) reasons.push('failed');
    if (snapshot.outcome === 'active') reasons.push('running');
    if (isUndated(snapshot)) reasons.push('undated');
    return reasons;
  };
  return new Map(standing.map((snapshot) => [snapshot, judgement(snapshot)]));
}

/** The snapshots to delete: those without a reason, oldest first. */
export function goesOf<T extends Kept>(judged: Judged<T>): readonly T[] {
  return [...judged].flatMap(([snapshot, reasons]) => (reasons.length === 0 ? [snapshot] : [])).reverse();
}

function newestFirst(a: Kept, b: Kept): number {
  return b.at.getTime() - a.at.getTime() || (a.name < b.name ? 1 : a.name > b.name ? -1 : 0);
}

function wholeNumber(count: number | undefined): number {
  return Math.max(0, Math.floor(count ?? 0) || 0);
}

/** The reasons that count whatever rules and limits say. */
function guardsOf(newestFirst: readonly Kept[], { last }: Retention, now: Date): ReadonlyMap<Kept, readonly Reason[]> {
  const good = newestFirst.filter(({ outcome }) => outcome === 'succeeded');
  const lists = [good, good.filter(({ isInterim }) => !isInterim)];
  const proven = lists.map((list) => list.find((snapshot) => snapshot.proven === true));
  const earlier = new Set(lists.flatMap((list) => [...lastOfEarlier(list, last)]));
  const guards = newestFirst.map((snapshot): [Kept, Reason[]] => [
    snapshot,
    [
      ...(proven.includes(snapshot) ? (['proven'] as const) : []),
      ...(earlier.has(snapshot) ? (['earlier'] as const) : []),
      ...(snapshot.inUse ? (['in-use'] as const) : []),
      ...(snapshot.lockedUntil && snapshot.lockedUntil > now ? (['locked'] as const) : []),
    ],
  ]);
  return new Map(guards.filter(([, reasons]) => reasons.length > 0));
}

const MAX_INTERIM = 3;

const isPresent = ({ absence }: Kept): boolean => absence === undefined;

const isOlder = ({ at }: Kept, days: number, now: Date): boolean => now.getTime() - at.getTime() >= days * DAY_MS;

/**
 * The reasons that rules and limits give to good snapshots, newest first. Snapshots that have to be deleted are left
 * out.
 */
function reasonsOf(
  all: readonly Kept[],
  guarded: ReadonlyMap<Kept, unknown>,
  retention: Retention,
  now: Date,
): ReadonlyMap<Kept, readonly Reason[]> {
  const { maxAgeDays = Number.POSITIVE_INFINITY, maxTotalBytes = Number.POSITIVE_INFINITY } = retention;
  const good = all.filter(({ isInterim }) => !isInterim);
  const reasons = applyRules(good, retention, now);

  const [newest] = good;
  for (const snapshot of good) if (snapshot !== newest && isOlder(snapshot, maxAgeDays, now)) reasons.delete(snapshot);

  const kept = good.filter((snapshot) => reasons.has(snapshot) || guarded.has(snapshot));
  let total = kept.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0);
  for (const snapshot of kept.toReversed()) {
    if (total <= maxTotalBytes) break;
    if (snapshot === newest || guarded.has(snapshot)) continue;
    reasons.delete(snapshot);
    total -= snapshot.sizeBytes ?? 0;
  }
  const savers = kept.flatMap((regular) => (reasons.has(regular) && findSaver(all, regular)) || []);
  return new Map([...reasons, ...keepInterim(all, savers, maxTotalBytes - total, retention, now)]);
}

/** The first snapshot before a compaction that follows this one. Later ones have only what a runaway writer left. */
function findSaver(all: readonly Kept[], regular: Kept): Kept | undefined {
  const later = all.slice(0, all.indexOf(regular));
  const next = later.findLast(({ isInterim, isBeforeCompaction }) => !isInterim || isBeforeCompaction);
  return next?.isBeforeCompaction ? next : undefined;
}

function applyRules(good: readonly Kept[], retention: Retention, now: Date): Map<Kept, Reason[]> {
  const { last, youngerThanDays } = retention;
  const reasons = new Map<Kept, Reason[]>();
  const keep = (snapshot: Kept, why: Reason) => reasons.set(snapshot, [...(reasons.get(snapshot) ?? []), why]);
  for (const snapshot of good.slice(0, Math.max(1, wholeNumber(last)))) keep(snapshot, 'last');
  for (const rule of periodRules) for (const snapshot of newestOfPeriods(good, rule, retention)) keep(snapshot, rule);
  for (const snapshot of good)
    if (youngerThanDays && !isOlder(snapshot, youngerThanDays, now)) keep(snapshot, 'maxAgeDays');
  for (const snapshot of listBasesOfMoments(good.filter(isPresent), retention, now)) keep(snapshot, 'moments');
  for (const snapshot of good.filter(({ isHeld }) => isHeld)) keep(snapshot, 'held');
  return reasons;
}

/** Interim snapshots get the room that is left. Without the newest of all, the policy would take the next at once. */
function keepInterim(
  all: readonly Kept[],
  savers: readonly Kept[],
  spaceBytes: number,
  retention: Retention,
  now: Date,
): Map<Kept, Reason[]> {
  const { maxAgeDays = Number.POSITIVE_INFINITY, momentDays } = retention;
  const start = now.getTime() - (momentDays ?? 0) * DAY_MS;
  const present = all.filter(isPresent);
  const firstBases = listFirstBases(present, retention, start);
  const cuts = listPossibleCuts(present, retention, now);
  const isBase = (snapshot: Kept) =>
    cuts.includes(snapshot) ||
    ((snapshot.isBase === true || firstBases.includes(snapshot)) && snapshot.at.getTime() > start - DAY_MS);
  const reasons = new Map<Kept, Reason[]>();
  let leftBytes = spaceBytes;
  for (const [place, snapshot] of all.filter(({ isInterim }) => isInterim).entries()) {
    const { at, sizeBytes = 0 } = snapshot;
    const isWanted =
      isBase(snapshot) ||
      snapshot.isHeld ||
      snapshot.showsDrop ||
      savers.includes(snapshot) ||
      (place < MAX_INTERIM && at.getTime() > start);
    if (snapshot !== all[0] && (!isWanted || isOlder(snapshot, maxAgeDays, now) || sizeBytes > leftBytes)) continue;
    reasons.set(snapshot, [
      snapshot.isHeld ? 'held' : isBase(snapshot) && momentDays !== undefined ? 'moments' : 'interim',
    ]);
    leftBytes -= sizeBytes;
  }
  return reasons;
}

/** The follower deletes the changes before the newest snapshot that is older than the window, whatever its kind. */
function listPossibleCuts(present: readonly Kept[], { momentDays }: Retention, now: Date): readonly Kept[] {
  const listUntil = (time: number) => present.filter(({ at }) => at.getTime() <= time);
  if (momentDays === undefined || present[0] === undefined) return [];
  // Without a clock, all that is known of the window is that it has at least a day.
  if (momentDays === Number.POSITIVE_INFINITY) return listUntil(present[0].at.getTime() - DAY_MS);
  return listUntil(now.getTime() - momentDays * DAY_MS).slice(0, 1);
}

/**
 * The oldest moments build on the newest snapshot before the window. Within the window, the newest of each day keeps
 * restores short. Bases stay for a day longer, as the changes do.
 */
function listBasesOfMoments(good: readonly Kept[], retention: Retention, now: Date): readonly Kept[] {
  const { momentDays } = retention;
  if (momentDays === undefined) return [];
  if (momentDays === Number.POSITIVE_INFINITY) return good;
  const start = now.getTime() - momentDays * DAY_MS;
  const before = good.find(({ at }) => at.getTime() <= start);
  const firstBases = listFirstBases(good, retention, start);
  const days = new Set<string>();
  return good.filter((snapshot) => {
    const at = snapshot.at.getTime();
    const day = `${Math.floor(at / DAY_MS)} ${snapshot.of}`;
    const isNewestOfDay = at > start && !days.has(day);
    days.add(day);
    return (
      snapshot === before ||
      isNewestOfDay ||
      ((snapshot.isBase === true || firstBases.includes(snapshot)) && at > start - DAY_MS)
    );
  });
}

/**
 * The first snapshot after each gap. And the oldest of each history within the window, since the base before it may be
 * lost.
 */
function listFirstBases(
  good: readonly Kept[],
  { gapEnds = [] }: Retention,
  start: number,
): readonly (Kept | undefined)[] {
  const oldest = new Map(good.map((snapshot) => [snapshot.of, snapshot]));
  return [
    ...gapEnds.map(({ of, revision }) =>
      good.findLast((snapshot) => snapshot.of === of && (snapshot.revision ?? 0) >= revision),
    ),
    ...[...oldest.values()].filter(({ of, at }) => of !== undefined && at.getTime() > start),
  ];
}

/** The newest snapshot of each of the last periods that have one. Periods without a snapshot do not count. */
function newestOfPeriods(good: readonly Kept[], rule: PeriodRule, { periods }: Retention): readonly Kept[] {
  const max = wholeNumber(periods?.[rule]);
  if (periods === undefined || max === 0) return [];
  const newest = new Map<number, Kept>();
  for (const snapshot of good) {
    const period = identifyPeriod(rule, snapshot.due ?? snapshot.at, periods.zone);
    if (!newest.has(period)) newest.set(period, snapshot);
  }
  return [...newest]
    .sort(([a], [b]) => b - a)
    .slice(0, max)
    .map(([, snapshot]) => snapshot);
}

/** How many lost histories keep their last snapshot, also if `last` is lower. */
const MIN_LOST_HISTORIES = 7;

/**
 * The last good snapshot of each earlier history of this name, up to `max`. If a lost cluster is created again, empty,
 * its snapshots would otherwise push out all those of the old one, run by run. Neither do further empty or restored
 * clusters.
 */
function lastOfEarlier(good: readonly Kept[], max: number): ReadonlySet<Kept> {
  const [ends, lost]: [Kept[], Kept[]] = [[], []];
  const next = new Map<string, Kept>();
  for (const [at, snapshot] of good.entries()) {
    if (snapshot.of === undefined) continue;
    // An etcd can begin again under its ID.
    const isEnd =
      !next.has(snapshot.of) ||
      (next.get(snapshot.of)!.revision ?? Number.POSITIVE_INFINITY) < (snapshot.revision ?? 0);
    next.set(snapshot.of, snapshot);
    if (!isEnd) continue;
    ends.push(snapshot);
    const isContinued = (good[at - 1]?.raises ?? 0) > (snapshot.raises ?? 0);
    // Archived changes may build on an empty snapshot.
    if (at > 0 && !isContinued && (snapshot.keys || snapshot.isBase)) lost.push(snapshot);
  }
  // The newest snapshot is of the present cluster, whose snapshots the rules keep. If it does not name its cluster,
  // that may be the last one known here, or a later one.
  const isKnown = good[0]?.of !== undefined;
  const withKeysFirst = [...lost.filter(({ keys }) => keys), ...lost.filter(({ keys }) => !keys)];
  return new Set([
    ...ends.slice(isKnown ? 1 : 0, max + 1),
    ...withKeysFirst.slice(0, Math.max(max, MIN_LOST_HISTORIES)),
  ]);
}
