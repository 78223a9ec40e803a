/** Tells from the names of a folder's objects which revisions they hold. Objects may overlap, and come in any order. */
import type { ChangeName } from './change-keys.ts';

export type Link = Pick<ChangeName, 'first' | 'last' | 'safeUntil'>;

/** Revisions that follow one another without a missing one. A run of markers alone has `first = last + 1`. */
export interface Run<T extends Link = Link> extends Link {
  /** By their first revisions. */
  readonly objects: readonly T[];
}

/** No object has the revisions between these two. */
export interface Gap {
  readonly afterRevision: number;
  readonly nextRevision: number;
  /** The last safe time before the gap, and the first one after it. In milliseconds; 0 if none is known. */
  readonly from: number;
  readonly until: number;
}

/** The oldest first. */
export function findRuns<T extends Link>(objects: readonly T[]): Run<T>[] {
  const runs: { first: number; last: number; safeUntil: number; objects: T[] }[] = [];
  for (const object of objects.toSorted((a, b) => a.first - b.first || a.last - b.last)) {
    const { first, last, safeUntil } = object;
    const run = runs.at(-1);
    if (run === undefined || first > run.last + 1) {
      runs.push({ first, last, safeUntil, objects: [object] });
      continue;
    }
    run.last = Math.max(run.last, last);
    run.safeUntil = Math.max(run.safeUntil, safeUntil);
    run.objects.push(object);
  }
  return runs;
}

/** `runs`: as `findRuns` gives them. */
export function findGaps(runs: readonly Run[]): Gap[] {
  return runs.slice(1).map((next, at) => {
    const before = runs[at]!;
    // An object that was written while the pod caught up still has the safe time from before the gap.
    const until = next.objects.reduce(
      (least, { safeUntil }) => (safeUntil > before.safeUntil ? Math.min(least, safeUntil) : least),
      next.safeUntil,
    );
    return { afterRevision: before.last, nextRevision: next.first, from: before.safeUntil, until };
  });
}

/** The run that goes on from a state at this revision, or ends there. */
export const findRunFrom = <T extends Link>(runs: readonly Run<T>[], revision: number): Run<T> | undefined =>
  runs.find(({ first, last }) => first <= revision + 1 && revision <= last);

/**
 * The fewest objects that hold the revisions from `after + 1` to `until`, in their order. Undefined if one of these is
 * missing.
 */
export function coverRevisions<T extends Link>(objects: readonly T[], after: number, until: number): T[] | undefined {
  const sorted = objects.toSorted((a, b) => a.first - b.first);
  const cover: T[] = [];
  for (let reached = after, at = 0; reached < until;) {
    let best: T | undefined;
    for (; at < sorted.length && sorted[at]!.first <= reached + 1; at++)
      // Of equal ones, the last counts: it may have been written in place of a damaged one.
      if (sorted[at]!.last >= (best?.last ?? reached + 1)) best = sorted[at];
    if (best === undefined) return undefined;
    cover.push(best);
    reached = best.last;
  }
  return cover;
}
