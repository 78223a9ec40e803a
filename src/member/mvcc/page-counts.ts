/**
 * Each page of a list says how many keys the rest of its range has. Walking them for every page would take quadratic
 * time, so a page leaves a mark at its end, and the next page counts from there. Writes need not know of the marks.
 */
import type { Change, PastChanges } from './history.ts';
import type { Key } from './types.ts';

/** A list whose mark was dropped walks its range once more. */
const MAX_MARKS = 256;
/** Marks keep their keys in memory, and a client's key may have a megabyte. */
const MAX_KEY_LENGTH = 4_096;

/** Keys at a revision that is complete, so their number never changes. */
export interface Span {
  readonly from: Key;
  /** Not included. Undefined: there is no end. */
  readonly to: Key | undefined;
  readonly revision: number;
}

interface Mark extends Span {
  readonly count: number;
}

const exists = (change: Change | undefined): number => (change === undefined || change.version === 0 ? 0 : 1);

export class PageCounts {
  readonly #history: PastChanges;
  readonly #compactRevision: () => number;
  /** The oldest first. */
  #marks: Mark[] = [];

  constructor(history: PastChanges, compactRevision: () => number) {
    this.#history = history;
    this.#compactRevision = compactRevision;
  }

  /** `count`: the number of keys in `span`. `page` has its first ones, and at least one. */
  remember(span: Span, page: readonly Change[], count: number): void {
    const mark = { ...span, from: page.at(-1)!.key, count: count - page.length + 1 };
    const isWorthIt = mark.count > page.length && Math.max(mark.from.length, mark.to?.length ?? 0) <= MAX_KEY_LENGTH;
    if (isWorthIt && this.#marks.push(mark) > MAX_MARKS) this.#marks.shift();
  }

  /** Call this when revisions get another meaning. */
  clear(): void {
    this.#marks = [];
  }

  /** That number, if a mark tells it. */
  recall({ from, to, revision }: Span, page: readonly Change[]): number | undefined {
    const last = page.at(-1)!.key;
    const compactRevision = this.#compactRevision();
    const [nearest] = this.#marks
      .filter((mark) => mark.to === to && mark.from >= from && mark.from <= last && mark.revision >= compactRevision)
      .sort((a, b) => Math.abs(a.revision - revision) - Math.abs(b.revision - revision));
    if (nearest === undefined) return undefined;
    const rest = this.#countAt(nearest, revision);
    return rest === undefined ? undefined : page.findIndex(({ key }) => key >= nearest.from) + rest;
  }

  /** Corrects the mark's count by the changes between the two revisions. Undefined if they are more than its keys. */
  #countAt(mark: Mark, revision: number): number | undefined {
    if (revision === mark.revision) return mark.count;
    const earlier = Math.min(revision, mark.revision);
    const later = Math.max(revision, mark.revision);
    const { changes, isLast } = this.#history.since(earlier + 1, mark.count, Number.POSITIVE_INFINITY);
    if (!isLast && changes.at(-1)!.modRevision < later) return undefined;
    let added = 0;
    for (const change of changes) {
      if (change.modRevision > later) break;
      const isInside = change.key >= mark.from && (mark.to === undefined || change.key < mark.to);
      if (isInside) added += exists(change) - exists(change.previous);
    }
    return revision === later ? mark.count + added : mark.count - added;
  }
}
