/**
 * The hash of the state as etcd's HashKV takes it (server/storage/mvcc/hash.go): CRC-32C over the name of etcd's bucket
 * and then, for each change in the order of revisions, its key in that bucket and its record as protobuf. So members
 * agree whatever their memory looks like, and an etcd with the same history agrees too.
 */
import { crc32c } from '../../base/crc/crc32c.ts';
import { maxHeadBytes, writeLeaseField, writeRecordKey } from './etcd-records.ts';
import { type Change, changesOf, type HistoryView, survives } from './history.ts';
import { type Load, SlabReader } from './slabs.ts';
import type { Key, StateHash } from './types.ts';

export type HashSteps = Generator<Load | undefined, StateHash>;

const bytesPerStep = 262_144;
/** Records are collected, because the checksum of many bytes at once is several times faster. */
const scratchBytes = 65_536;
/** About a millisecond of work without values. */
const recordsPerStep = 4_096;

/** Takes changes in the order of their revisions. */
export class RecordsHash {
  #crc = crc32c(0, new TextEncoder().encode('key'));
  #scratch = new Uint8Array(scratchBytes);
  #used = 0;

  add(change: Change, value: Uint8Array): void {
    const maxBytes = maxHeadBytes(change) + value.length;
    if (this.#used + maxBytes > this.#scratch.length) {
      this.#crc = this.digest();
      this.#used = 0;
      if (this.#scratch.length < maxBytes) this.#scratch = new Uint8Array(maxBytes);
    }
    const at = writeRecordKey(this.#scratch, this.#used, change);
    this.#scratch.set(value, at);
    this.#used = writeLeaseField(this.#scratch, at + value.length, change);
  }

  digest(): number {
    return crc32c(this.#crc, this.#scratch, 0, this.#used);
  }
}

/** Whether any key exists at `revision`. */
function anyLive(view: HistoryView, revision: number): boolean {
  for (const change of changesOf(view)) {
    if (change.modRevision > revision) return false;
    if (change.version !== 0 && (change.next === undefined || change.next.modRevision > revision)) return true;
  }
  return false;
}

/** Reads the index at the revision of the hash. Undefined once that revision is compacted. */
type ReadIndex = (from: Key, max: number) => { readonly records: Change[]; readonly next: Key | undefined } | undefined;

/** Whether the index has this many keys, in their order. If it can no longer be read, nothing speaks against it. */
function* isIndexRight(readIndex: ReadIndex, keys: number): Generator<undefined, boolean> {
  let left = keys;
  let last: Key | undefined;
  for (let from: Key | undefined = ''; from !== undefined; yield) {
    const page = readIndex(from, recordsPerStep);
    if (page === undefined) return true;
    for (const { key } of page.records) {
      if (last !== undefined && key <= last) return false;
      last = key;
    }
    if (page.next !== undefined && page.next <= from) return false;
    left -= page.records.length;
    from = page.next;
  }
  return left === 0;
}

/**
 * Yields between steps of some hundred kilobytes. `compactRevision` must not be above `revision`. A restore is compared
 * where both are equal. There the hash also differs if the index does not lead to all records.
 */
export function* hashSteps(
  view: HistoryView,
  revision: number,
  compactRevision: number,
  readIndex: ReadIndex,
): HashSteps {
  const hash = new RecordsHash();
  let records = 0;
  const reader = new SlabReader();
  let work = 0;
  // Of the compacted changes, etcd hashes only those that are still a key's state at `revision`, so that the progress
  // of the removal does not matter. If no key exists at `revision`, it hashes all that compaction leaves.
  const skip = compactRevision >= 0 && anyLive(view, revision);
  for (const change of changesOf(view)) {
    if (change.modRevision > revision) break;
    work += 64;
    if (work > bytesPerStep) {
      yield undefined;
      work = 0;
    }
    const deletion = change.version === 0;
    if (change.modRevision <= compactRevision) {
      if (deletion) continue;
      const superseded = change.next === undefined ? Number.POSITIVE_INFINITY : change.next.modRevision;
      if (skip ? superseded <= revision : !survives(change, compactRevision)) continue;
    }
    const load = reader.planLoad(change);
    if (load) yield load;
    hash.add(change, reader.read(change));
    work += maxHeadBytes(change) + change.size;
    records++;
  }
  const crc = hash.digest();
  const isRight = revision !== compactRevision || (yield* isIndexRight(readIndex, records));
  return { hash: isRight ? crc : ~crc >>> 0, hashRevision: revision, compactRevision };
}
