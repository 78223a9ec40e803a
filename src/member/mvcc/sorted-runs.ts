/** A stable sort in short steps: each slice is sorted by itself, and the sorted runs are merged. */

export class SortedRuns<T> {
  readonly #compare: (a: T, b: T) => number;
  readonly #keep: number;
  readonly #stepItems: number;
  /** In the order in which their items came. Each is longer than the next. */
  readonly #runs: T[][] = [];

  /** `keep`: how many of the first items are wanted. The others are dropped at once. */
  constructor(compare: (a: T, b: T) => number, keep: number, stepItems: number) {
    this.#compare = compare;
    this.#keep = keep;
    this.#stepItems = stepItems;
  }

  /** Takes the array over. */
  *add(items: T[]): Generator<undefined, void> {
    const runs = this.#runs;
    const compare = this.#compare;
    const last = runs[0]?.length === this.#keep ? runs[0].at(-1) : undefined;
    const run = (last === undefined ? items : items.filter((item) => compare(item, last) < 0)).sort(compare);
    if (run.length > this.#keep) run.length = this.#keep;
    if (run.length > 0) runs.push(run);
    while (runs.length > 1 && runs.at(-1)!.length >= runs.at(-2)!.length) yield* this.#mergeLast();
  }

  *finish(): Generator<undefined, T[]> {
    while (this.#runs.length > 1) yield* this.#mergeLast();
    return this.#runs[0] ?? [];
  }

  *#mergeLast(): Generator<undefined, void> {
    const [left, right] = this.#runs.splice(-2) as [T[], T[]];
    const compare = this.#compare;
    const length = Math.min(this.#keep, left.length + right.length);
    let merged: T[];
    // Keys are often written in their order.
    if (compare(left.at(-1)!, right[0]!) <= 0) merged = left.concat(right);
    else if (compare(right.at(-1)!, left[0]!) < 0) merged = right.concat(left);
    else {
      merged = new Array(length);
      for (let [at, l, r] = [0, 0, 0]; at < length;) {
        const isLeft = r === right.length || (l < left.length && compare(left[l]!, right[r]!) <= 0);
        merged[at++] = isLeft ? left[l++]! : right[r++]!;
        if (at % this.#stepItems === 0) yield;
      }
    }
    merged.length = length;
    this.#runs.push(merged);
  }
}
