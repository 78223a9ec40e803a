/**
 * Tells which moments of a folder can be restored, from the names of its objects and from the snapshots in the same
 * store.
 */
import { findRunFrom, findRuns, type Link, type Run } from '../../../archives/changes/change-chain.ts';
import { parseFolder } from '../../../archives/changes/change-keys.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { Stretch } from '../history-notes.ts';
import type { Base } from './list-bases.ts';

/** Times are in milliseconds. */
export interface Assessment {
  readonly anyMomentSince?: number | undefined;
  /** The oldest first. The revisions between the two cannot be restored. */
  readonly gaps: readonly {
    readonly afterRevision: number;
    readonly nextRevision: number;
    readonly from: number;
    readonly until: number;
  }[];
  /** The newest changes have no base. A snapshot of this revision or a later one would be one. */
  readonly needsSnapshotAfter?: number | undefined;
}

/** The states at the revisions from `oldest` to `newest`. */
interface Span {
  readonly oldest: number;
  readonly newest: number;
  readonly from: number;
  readonly until: number;
}

/** How far the clocks of the pod and the store may be apart before a snapshot is taken for one of another history. */
const SKEW_MS = 15 * MINUTE_MS;

/** Two links for each run, which give the same assessment as all of its objects. */
export function condenseLinks(links: readonly Link[]): Link[] {
  return findRuns(links).flatMap((run) => [findOpening(run), run].map(toLink));
}

const toLink = ({ first, last, safeUntil }: Link): Link => ({ first, last, safeUntil });

/** The link with the earliest safe time. */
function findOpening(run: Run): Link {
  return run.objects.reduce((best, link) => (link.safeUntil > 0 && link.safeUntil < best.safeUntil ? link : best), run);
}

/**
 * `folders`: the links of all folders of the cluster. `keptSince`: gaps that ended before it are past. `originTime`:
 * see `selectBases`.
 */
export function assessFolder(
  folder: string,
  folders: ReadonlyMap<string, readonly Link[]>,
  allBases: readonly Base[],
  keptSince: number,
  originTime?: number,
): Assessment {
  const runs = findRuns(folders.get(folder) ?? []);
  const firstRun = runs[0];
  const lastRun = runs.at(-1);
  if (firstRun === undefined || lastRun === undefined) return { gaps: [] };
  const bases = selectBases(folder, folders, allBases, originTime).filter(
    ({ revision }) => revision >= firstRun.first - 1,
  );
  // A snapshot that is ahead of the changes counts too: the follower catches up with it.
  const hasBase = bases.some(({ revision }) => revision >= lastRun.first - 1);
  const restorable = bases.filter(({ oldest }) => oldest <= lastRun.last + 1).map((base) => spanBase(base, runs));
  // Changes before the first snapshot are no gap, and the newest gap is told before the snapshot that ends it exists.
  const spans = joinSpans([...restorable, spanRun(firstRun), ...(hasBase ? [] : [spanRun(lastRun)])]);
  const gaps = spans.slice(1).map((next, at) => {
    const { newest: afterRevision, until: from } = spans[at]!;
    return { afterRevision, nextRevision: next.oldest, from: from || next.from, until: Math.max(from, next.from) };
  });
  const open = findOpenGap(spans.at(-1)!, lastRun, bases);
  const past = gaps.findLast(({ until }) => until < keptSince)?.nextRevision ?? 0;
  const times = bases.filter(({ revision }) => revision >= past).map(({ takenAt }) => takenAt);
  return {
    anyMomentSince: times.length === 0 ? undefined : Math.min(...times),
    gaps: [...gaps.filter(({ nextRevision }) => nextRevision > past), ...open],
    needsSnapshotAfter: hasBase ? undefined : Math.max(1, lastRun.first - 1),
  };
}

/** The periods that can be restored from the folders that had ended when this one began, the oldest first. */
export function listEarlierPeriods(
  folder: string,
  folders: ReadonlyMap<string, readonly Link[]>,
  bases: readonly Base[],
  originTimes: ReadonlyMap<string, number | undefined>,
): Stretch[] {
  const listTimes = (name: string) => (folders.get(name) ?? []).flatMap(({ safeUntil }) => safeUntil || []);
  const began = Math.min(...listTimes(folder));
  return [...folders]
    .filter(([name, links]) => name !== folder && links.some(({ last }) => last > 1))
    .flatMap(([name]) => {
      const end = Math.max(...listTimes(name));
      const { anyMomentSince, gaps, needsSnapshotAfter } = assessFolder(name, folders, bases, 0, originTimes.get(name));
      if (anyMomentSince === undefined || end > began) return [];
      const periods = [anyMomentSince, ...gaps.map(({ until }) => until)].map((from, at) => ({
        from: Math.max(from, anyMomentSince),
        until: gaps[at]?.from ?? end,
      }));
      // No snapshot will close the last gap of a history that has ended.
      return needsSnapshotAfter === undefined ? periods : periods.slice(0, -1);
    })
    .filter(({ from, until }) => from <= until)
    .sort((a, b) => a.from - b.from);
}

/**
 * The gap before a snapshot that the follower has not caught up with, and whose history does not reach back to the
 * changes.
 */
function findOpenGap({ newest, until: from }: Span, lastRun: Run, bases: readonly Base[]): Assessment['gaps'] {
  if (newest >= lastRun.last) return [];
  const next = bases.filter(({ oldest }) => oldest > newest).reduce((a, b) => (b.oldest < a.oldest ? b : a));
  return [{ afterRevision: newest, nextRevision: next.oldest, from, until: Math.max(from, next.takenAt) }];
}

/**
 * The snapshots of the folder's history, without cold ones. An etcd that its owner restores may keep its ID, and use
 * revisions again.
 * `originTime`: when such a further history began, if the store tells it.
 */
export function selectBases(
  folder: string,
  folders: ReadonlyMap<string, readonly Link[]>,
  bases: readonly Base[],
  originTime?: number,
): Base[] {
  const { clusterId, beginning = 1 } = parseFolder(folder) ?? {};
  const links = folders.get(folder) ?? [];
  const earlier = [...folders].flatMap(([name, others]) => {
    const other = parseFolder(name);
    return other !== undefined && other.clusterId === clusterId && other.beginning < beginning ? others : [];
  });
  const earlierEnd = Math.max(0, ...earlier.map(({ safeUntil }) => safeUntil));
  const hasSuccessor = [...folders.keys()]
    .map(parseFolder)
    .some((other) => other !== undefined && other.clusterId === clusterId && other.beginning > beginning);
  const end = hasSuccessor ? Math.max(...links.map(({ safeUntil }) => safeUntil)) : Number.POSITIVE_INFINITY;
  const reached = Math.max(...links.map(({ last }) => last));
  const isRefuted = ({ revision, writtenAt }: Base) =>
    links.some(({ last, safeUntil }) => last < revision && safeUntil > writtenAt + SKEW_MS);
  // A snapshot of the earlier history may have been taken after the last object of that folder.
  const isLater = ({ revision, takenAt }: Base) =>
    beginning === 1 ||
    (takenAt > earlierEnd && (originTime === undefined ? revision <= reached : takenAt >= originTime));
  return bases.filter(
    (base) => base.clusterId === clusterId && !base.isCold && isLater(base) && base.takenAt <= end && !isRefuted(base),
  );
}

function spanBase({ oldest, revision, takenAt }: Base, runs: readonly Run[]): Span {
  const { last: newest = revision, safeUntil = 0 } = findRunFrom(runs, revision) ?? {};
  return { oldest, newest, from: takenAt, until: Math.max(takenAt, safeUntil) };
}

function spanRun(run: Run): Span {
  const { first, last, safeUntil } = run;
  return { oldest: Math.min(first, last), newest: last, from: findOpening(run).safeUntil, until: safeUntil };
}

/** The oldest first, with at least one revision missing between two. */
function joinSpans(spans: readonly Span[]): Span[] {
  const joined: Span[] = [];
  for (const span of spans.toSorted((a, b) => a.oldest - b.oldest || a.from - b.from)) {
    const before = joined.at(-1);
    if (before === undefined || span.oldest > before.newest + 1) joined.push(span);
    else
      joined[joined.length - 1] = {
        ...before,
        newest: Math.max(before.newest, span.newest),
        until: Math.max(before.until, span.until),
      };
  }
  return joined;
}
