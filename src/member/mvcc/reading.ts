/**
 * One read, in steps that are short enough for an event loop. It sees one revision, whatever is written between its
 * steps: the history keeps that revision until a compaction passes it, and then the read fails.
 */
import type { Change } from './history.ts';
import { compareRecords, compareValues, countNeeded, filterRecords, isConditionMet } from './operations.ts';
import type { PageCounts } from './page-counts.ts';
import { SortedRuns } from './sorted-runs.ts';
import type { Compare, Key, KeyRange, KeyRecord, RangeOperation, RangeResult } from './types.ts';
import { ValueCopier } from './value-copier.ts';

/**
 * Between two steps: nothing, or a function that brings the next step's values into the page cache. A caller that
 * cannot wait ignores it.
 */
type ReadPause = ((check: () => void) => Promise<void> | undefined) | undefined;
export type ReadSteps<T> = Generator<ReadPause, T, undefined>;

/** A few milliseconds of walking, or of sorting. */
export const SLICE_KEYS = 4_096;
const SLICE_BYTES = 4 << 20;

/** What a read needs of its store. */
export interface ReadSource {
  /**
   * Visits each key of the range from `from` on, with its record if it exists at `at`. Returns the key for which
   * `visit` says false.
   */
  walk(
    range: KeyRange,
    from: Key | undefined,
    at: number,
    visit: (record: Change | undefined) => boolean,
  ): Key | undefined;
  /** Throws `MVCC_COMPACTED` if the revision cannot be read. */
  expectKept(at: number): void;
  /** The number of keys in the range, if that is known without a walk. */
  knownCount(range: KeyRange, at: number): number | undefined;
  /** Undefined for a revision that a transaction is still writing. */
  countsAt(at: number): PageCounts | undefined;
}

interface Place {
  readonly range: KeyRange;
  readonly at: number;
  /** The next key to look at. Absent at first. */
  from?: Key | undefined;
  isAtEnd?: boolean;
}

export class Reading {
  readonly #source: ReadSource;
  readonly #revision: number;
  readonly #sliceKeys: number;
  /** Keys that were looked at since the last pause. The ranges of a transaction share it. */
  #looked = 0;

  /** `revision`: the newest one when the read begins. */
  constructor(source: ReadSource, revision: number, sliceKeys: number) {
    this.#source = source;
    this.#revision = revision;
    this.#sliceKeys = sliceKeys;
  }

  *range(operation: RangeOperation): ReadSteps<RangeResult> {
    const { range, limit, keysOnly } = operation;
    const place: Place = { range, at: operation.revision > 0 ? operation.revision : this.#revision };
    const head = { kind: 'range', revision: this.#revision, keysOnly } as const;
    if (operation.countOnly) {
      this.#source.expectKept(place.at);
      const count = this.#source.knownCount(range, place.at) ?? (yield* this.#countRest(place));
      return { ...head, records: [], count, more: false };
    }
    const needed = countNeeded(operation);
    const choice = openChoice(operation, this.#sliceKeys);
    const usesValues = operation.sortTarget === 'value';
    const page: Change[] = [];
    let count = 0;
    while (!place.isAtEnd && count < needed) {
      if (this.#looked >= this.#sliceKeys) yield this.#pause();
      const slice = this.#nextSlice(place, needed - count, usesValues);
      count += slice.length;
      if (needed < Number.POSITIVE_INFINITY) for (const record of slice) page.push(record);
      const kept = filterRecords(slice, operation);
      if (usesValues) yield prefetch(kept);
      yield* choice.add(kept);
    }
    if (!place.isAtEnd) count = yield* this.#countBehind(page, place);
    const records = yield* choice.finish();
    const more = limit > 0 && records.length > limit;
    if (more) records.length = limit;
    return { ...head, records, count, more };
  }

  *isMet(compare: Compare): ReadSteps<boolean> {
    const place: Place = { range: compare.range, at: this.#revision };
    const usesValues = compare.target.kind === 'value';
    let isEmpty = true;
    while (!place.isAtEnd) {
      if (this.#looked >= this.#sliceKeys) yield this.#pause();
      const slice = this.#nextSlice(place, Number.POSITIVE_INFINITY, usesValues);
      if (slice.length === 0) continue;
      isEmpty = false;
      if (usesValues) yield prefetch(slice);
      if (!isConditionMet(compare, slice)) return false;
    }
    return !isEmpty || isConditionMet(compare, []);
  }

  #pause(): undefined {
    this.#looked = 0;
  }

  /** Goes on until the slice is used up, or `take` says false after a record. */
  #walk(place: Place, take: (record: Change) => boolean): void {
    this.#source.expectKept(place.at);
    let wantsMore = true;
    place.from = this.#source.walk(place.range, place.from, place.at, (record) => {
      if (!wantsMore || this.#looked >= this.#sliceKeys) return false;
      this.#looked++;
      if (record !== undefined) wantsMore = take(record);
      return true;
    });
    place.isAtEnd = place.from === undefined;
  }

  #nextSlice(place: Place, max: number, usesValues: boolean): Change[] {
    const records: Change[] = [];
    let bytes = 0;
    this.#walk(place, (record) => {
      if (usesValues) bytes += record.size;
      return records.push(record) < max && bytes < SLICE_BYTES;
    });
    if (bytes >= SLICE_BYTES) this.#looked = this.#sliceKeys;
    return records;
  }

  *#countRest(place: Place): ReadSteps<number> {
    let count = 0;
    while (!place.isAtEnd) {
      if (this.#looked >= this.#sliceKeys) yield this.#pause();
      this.#walk(place, () => ++count > 0);
    }
    return count;
  }

  /** The number of keys in the whole range, whose first ones are `page`. */
  *#countBehind(page: readonly Change[], place: Place): ReadSteps<number> {
    const { range, at } = place;
    // A remembered count is corrected by the changes since `at`, which a compaction may have removed during a pause.
    this.#source.expectKept(at);
    const known = this.#source.knownCount(range, at);
    const counts = this.#source.countsAt(at);
    if (counts === undefined || range.kind === 'one') return known ?? page.length + (yield* this.#countRest(place));
    const span = { from: range.from, to: range.kind === 'span' ? range.to : undefined, revision: at };
    const count = known ?? counts.recall(span, page) ?? page.length + (yield* this.#countRest(place));
    counts.remember(span, page, count);
    return count;
  }
}

const prefetch =
  (records: readonly Change[]): ReadPause =>
  (check) => {
    const values = new ValueCopier();
    for (const record of records) values.add(record);
    return values.finish(check);
  };

/**
 * Collects the records of an answer in their order. With a limit, it keeps one more than that, which tells that there
 * are more.
 */
interface Choice {
  add(records: KeyRecord[]): Iterable<undefined, void, undefined>;
  finish(): Generator<undefined, KeyRecord[]>;
}

function openChoice(operation: RangeOperation, sliceKeys: number): Choice {
  const { sortTarget, sortOrder, limit } = operation;
  const keep = limit > 0 ? limit + 1 : Number.POSITIVE_INFINITY;
  const sign = sortOrder === 'descend' ? -1 : 1;
  if (sortTarget === 'key' && sign === 1) return inKeyOrder(keep);
  if (sortTarget !== 'value') {
    const compare = compareRecords[sortTarget];
    return new SortedRuns(sign === 1 ? compare : (a, b) => compare(b, a), keep, sliceKeys);
  }
  // Reads each value once, because it may be on disk.
  const runs = new SortedRuns<{ record: KeyRecord; value: Uint8Array }>(
    (a, b) => sign * compareValues(a.value, b.value),
    keep,
    sliceKeys,
  );
  return {
    add: (records) => runs.add(records.map((record) => ({ record, value: record.value }))),
    *finish() {
      return (yield* runs.finish()).map(({ record }) => record);
    },
  };
}

function inKeyOrder(keep: number): Choice {
  let all: KeyRecord[] = [];
  return {
    add(records) {
      if (all.length === 0) all = records;
      else if (all.length < keep) for (const record of records) all.push(record);
      return [];
    },
    // biome-ignore lint/correctness/useYield: nothing is left to do.
    *finish() {
      return all;
    },
  };
}
