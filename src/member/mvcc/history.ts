/**
 * All changes that are kept, in the order of revisions. Append-only, in segments. A view of one moment is a list of
 * segments and a length. It stays valid while changes are appended, because a sweep replaces segments instead of
 * emptying them.
 */
import { type Load, type Slab, SlabReader, type SnapshotFile, SnapshotSlabs, type ValueSlabs } from './slabs.ts';
import type { Key, KeyRecord, LeaseId, MovedValues } from './types.ts';

const empty = new Uint8Array(0);

/** A key and its newest change. `previous` leads from there to the older ones. */
export interface KeyEntry {
  readonly key: Key;
  latest: Change;
}

/**
 * One change of one key: a put, or a deletion (`version` 0). Its value is a place in a slab instead of an array of its
 * own.
 */
export class Change implements KeyRecord {
  readonly entry: KeyEntry;
  readonly modRevision: number;
  /** Position among the changes of one revision. */
  readonly sub: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: LeaseId;
  /** `slab` and `at` change together when `History` moves the value. */
  slab: Slab;
  at: number;
  readonly size: number;
  previous: Change | undefined;
  /**
   * The change that superseded this one. If that was at revision R, this one is the key's state from its own revision
   * up to R - 1.
   */
  next: Change | undefined;

  constructor(
    entry: KeyEntry | Key,
    modRevision: number,
    sub: number,
    createRevision: number,
    version: number,
    lease: LeaseId,
    slab: Slab,
    at: number,
    size: number,
  ) {
    this.modRevision = modRevision;
    this.sub = sub;
    this.createRevision = createRevision;
    this.version = version;
    this.lease = lease;
    this.slab = slab;
    this.at = at;
    this.size = size;
    this.next = undefined;
    if (typeof entry === 'string') {
      this.previous = undefined;
      this.entry = { key: entry, latest: this };
    } else {
      this.previous = entry.latest;
      this.entry = entry;
      entry.latest.next = this;
      entry.latest = this;
    }
  }

  get key(): Key {
    return this.entry.key;
  }

  get value(): Uint8Array {
    return this.size === 0 ? empty : this.slab.read(this.at, this.size);
  }
}

/** The key's state at a revision; undefined when it did not exist. */
export function stateAt(entry: KeyEntry, revision: number): Change | undefined {
  let change: Change | undefined = entry.latest;
  while (change !== undefined && change.modRevision > revision) change = change.previous;
  return change === undefined || change.version === 0 ? undefined : change;
}

/**
 * Whether a change outlives a compaction at `revision`: it is newer, or it is a key's state at that revision. A
 * deletion at that very revision is kept, so that a client that watches from there still sees it.
 */
export function survives(change: Change, revision: number): boolean {
  if (change.modRevision > revision) return true;
  if (change.next !== undefined && change.next.modRevision <= revision) return false;
  return change.version !== 0 || change.modRevision === revision;
}

/**
 * A deletion whose key has no earlier version left. Only watchers can see it, so its key needs no index. It does not
 * count for the quota: only a later write lets a compaction remove it, and a full cluster refuses that write.
 */
export const isBare = (change: Change): boolean => change.version === 0 && change.previous === undefined;

interface Segment {
  readonly changes: Change[];
  /** Sum of `weigh` over `changes`. */
  bytes: number;
}

const segmentLength = 4_096;
const repackBytesPerStep = 262_144;

/**
 * The index of the first element for which `reaches` holds, as it does for all after it. The length if there is none.
 */
function firstFrom<T>(sorted: readonly T[], reaches: (item: T) => boolean): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (reaches(sorted[middle]!)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The history at one moment. */
export interface HistoryView {
  readonly segments: readonly (readonly Change[])[];
  /** How many changes of the last segment belong to the view. */
  readonly lastLength: number;
  readonly count: number;
  readonly bytes: number;
}

/** A part of the history, in the order of revisions. */
export interface HistoryPage {
  readonly changes: readonly Change[];
  /** The history has no later change. */
  readonly isLast: boolean;
}

/** What watchers read. */
export type PastChanges = Pick<History, 'since'>;

export class History {
  readonly #weigh: (change: Change) => number;
  readonly #forget: (entry: KeyEntry) => void;
  readonly #slabs: ValueSlabs;
  readonly #segments: Segment[] = [{ changes: [], bytes: 0 }];
  #count = 0;
  #bytes = 0;
  #bareBytes = 0;
  #sweepAt = 0;
  #sweepRevision = -1;
  #sweeping = false;

  /** `weigh` gives a change's size in a snapshot. `forget` is called for a key that no read can find any more. */
  constructor(weigh: (change: Change) => number, forget: (entry: KeyEntry) => void, slabs: ValueSlabs) {
    this.#weigh = weigh;
    this.#forget = forget;
    this.#slabs = slabs;
  }

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes - this.#bareBytes;
  }

  get bareBytes(): number {
    return this.#bareBytes;
  }

  append(change: Change): void {
    let segment = this.#segments[this.#segments.length - 1]!;
    if (segment.changes.length >= segmentLength) {
      segment = { changes: [], bytes: 0 };
      this.#segments.push(segment);
    }
    const bytes = this.#weigh(change);
    segment.changes.push(change);
    segment.bytes += bytes;
    this.#bytes += bytes;
    if (isBare(change)) this.#bareBytes += bytes;
    this.#count++;
  }

  view(): HistoryView {
    return {
      segments: this.#segments.map((segment) => segment.changes),
      lastLength: this.#segments[this.#segments.length - 1]!.changes.length,
      count: this.#count,
      bytes: this.#bytes,
    };
  }

  /**
   * The changes from `revision` on, in whole revisions and at least one of them. Ends once there are `max` changes, or
   * `maxBytes` of values. Finds the first by search, because a sweep moves changes.
   */
  since(revision: number, max: number, maxBytes: number): HistoryPage {
    const changes: Change[] = [];
    let bytes = 0;
    let s = firstFrom(this.#segments, (segment) => (segment.changes.at(-1)?.modRevision ?? revision) >= revision);
    let i = firstFrom(this.#segments[s]?.changes ?? [], (change) => change.modRevision >= revision);
    for (; s < this.#segments.length; s++, i = 0) {
      const segment = this.#segments[s]!.changes;
      for (; i < segment.length; i++) {
        const change = segment[i]!;
        const isFull = changes.length >= max || bytes >= maxBytes;
        if (isFull && change.modRevision !== changes.at(-1)?.modRevision) return { changes, isLast: false };
        changes.push(change);
        bytes += change.size;
      }
    }
    return { changes, isLast: true };
  }

  /** From now on, sweeps remove the changes that do not survive a compaction at `revision`. */
  compact(revision: number): void {
    this.#sweepRevision = revision;
    this.#sweepAt = 0;
    this.#sweeping = true;
  }

  /** Removes a bounded number of changes; true while there is more to do. */
  sweep(): boolean {
    if (!this.#sweeping) return false;
    const segment = this.#segments[this.#sweepAt];
    const first = segment?.changes[0];
    if (segment === undefined || first === undefined || first.modRevision > this.#sweepRevision) {
      this.#sweeping = false;
      return false;
    }
    const kept: Change[] = [];
    let bytes = 0;
    for (const change of segment.changes) {
      if (survives(change, this.#sweepRevision)) {
        kept.push(change);
        bytes += this.#weigh(change);
      } else {
        this.#slabs.release(change.slab, change.size);
        const { entry, next } = change;
        if (isBare(change)) this.#bareBytes -= this.#weigh(change);
        if (next !== undefined) next.previous = undefined;
        if (next !== undefined && isBare(next)) this.#bareBytes += this.#weigh(next);
        if (isBare(entry.latest)) this.#forget(entry);
      }
    }
    this.#count -= segment.changes.length - kept.length;
    this.#bytes -= segment.bytes - bytes;
    // If what is left fits into the segment before, it is joined to it; else it replaces this segment. The last segment
    // is never joined, because changes are appended to it.
    const before = this.#segments[this.#sweepAt - 1];
    const last = this.#sweepAt === this.#segments.length - 1;
    if (before !== undefined && !last && before.changes.length + kept.length <= segmentLength) {
      const joined = { changes: before.changes.concat(kept), bytes: before.bytes + bytes };
      this.#segments.splice(this.#sweepAt - 1, 2, joined);
    } else if (kept.length === 0 && !last) {
      this.#segments.splice(this.#sweepAt, 1);
    } else {
      this.#segments[this.#sweepAt] = { changes: kept, bytes };
      this.#sweepAt++;
    }
    return true;
  }

  /** Removes all changes after `revision`. No view of the history may be in use. */
  rewind(revision: number): void {
    for (let segment = this.#segments.at(-1)!; ;) {
      const change = segment.changes.at(-1);
      if (change === undefined) {
        if (this.#segments.length === 1) return;
        this.#segments.pop();
        segment = this.#segments.at(-1)!;
        continue;
      }
      if (change.modRevision <= revision) return;
      const bytes = this.#weigh(change);
      segment.changes.pop();
      segment.bytes -= bytes;
      this.#bytes -= bytes;
      this.#count--;
      this.#slabs.release(change.slab, change.size);
      const { entry, previous } = change;
      if (previous === undefined) this.#forget(entry);
      else {
        previous.next = undefined;
        entry.latest = previous;
      }
    }
  }

  /**
   * From now on, the view's values are read from a snapshot of it, whose records begin at `offset`. No byte is copied.
   * Yields between steps of well under a millisecond.
   */
  *moveValues(view: HistoryView, file: SnapshotFile, offset: number, which: MovedValues): Generator<undefined, void> {
    const places = new SnapshotSlabs(file);
    let end = offset;
    let count = 0;
    for (const change of changesOf(view)) {
      if (++count % segmentLength === 0) yield undefined;
      end += this.#weigh(change);
      const { slab, size } = change;
      // A sweep releases what was compacted meanwhile, or has done so.
      if (size === 0 || !survives(change, this.#sweepRevision)) continue;
      if (which === 'older' && this.#slabs.keeps(slab)) continue;
      // A record ends with its value.
      ({ slab: change.slab, at: change.at } = places.placeOf(end - size, size));
      this.#slabs.release(slab, size);
    }
  }

  /**
   * Moves the values in slabs with gaps closer together, so that those slabs can be freed. Yields between steps of some
   * hundred kilobytes. Changes that are appended or swept meanwhile may be left as they are.
   */
  *repack(): Generator<Load | undefined, void> {
    this.#slabs.beginAnew();
    const reader = new SlabReader();
    let work = 0;
    for (let s = 0; s < this.#segments.length; s++) {
      for (let i = 0; i < (this.#segments[s]?.changes.length ?? 0); i++) {
        const change = this.#segments[s]!.changes[i]!;
        work += 16;
        const load = change.slab.dead > 0 && reader.planLoad(change);
        if (load) yield load;
        // A sweep may have released the change meanwhile.
        if (change.slab.dead > 0 && this.#segments[s]?.changes[i] === change) {
          const { slab, size } = change;
          this.#slabs.put(reader.read(change));
          change.slab = this.#slabs.slab;
          change.at = this.#slabs.at;
          this.#slabs.release(slab, size);
          work += size;
        }
        if (work > repackBytesPerStep) {
          yield undefined;
          work = 0;
        }
      }
    }
  }
}

/** Every change of a view, oldest first. */
export function* changesOf(view: HistoryView): Generator<Change> {
  const last = view.segments.length - 1;
  for (let s = 0; s <= last; s++) {
    const segment = view.segments[s]!;
    const length = s === last ? view.lastLength : segment.length;
    for (let i = 0; i < length; i++) yield segment[i]!;
  }
}
