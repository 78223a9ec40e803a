import type { Key, KeyRange } from '../../mvcc/types.ts';

interface Interval {
  readonly from: Key;
  /** The first key after the interval; undefined: it has no end. */
  readonly to: Key | undefined;
}

/** The keys that a user may read, or write. Ranges are merged, so that several of them can cover a range together. */
export class KeyRanges {
  /** In order, with a gap between any two. */
  readonly #intervals: Interval[] = [];

  constructor(ranges: readonly KeyRange[]) {
    for (const { from, to } of ranges.map(intervalOf).sort((a, b) => (a.from < b.from ? -1 : 1))) {
      const last = this.#intervals.at(-1);
      if (last === undefined || (last.to !== undefined && last.to < from)) this.#intervals.push({ from, to });
      else if (last.to !== undefined && (to === undefined || to > last.to))
        this.#intervals[this.#intervals.length - 1] = { from: last.from, to };
    }
  }

  /** A range that ends before it begins holds no key. Like etcd, this still wants both its ends covered. */
  covers(range: KeyRange): boolean {
    const { from, to } = intervalOf(range);
    const around = this.#intervals.findLast((interval) => interval.from <= from);
    if (around === undefined) return false;
    if (around.to === undefined) return to === undefined || around.from < to;
    return to !== undefined && around.from < to && to <= around.to && from < around.to;
  }
}

function intervalOf(range: KeyRange): Interval {
  switch (range.kind) {
    case 'one':
      return { from: range.key, to: `${range.key}\0` };
    case 'span':
      return range;
    case 'from':
      return { from: range.from, to: undefined };
  }
}
