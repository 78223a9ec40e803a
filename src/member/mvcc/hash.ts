/**
 * The hash of the state as etcd's HashKV takes it (server/storage/mvcc/hash.go): CRC-32C over the name of etcd's bucket
 * and then, for each change in the order of revisions, its key in that bucket and its record as protobuf. So members
 * agree whatever their memory looks like, and an etcd with the same history agrees too.
 */
import { crc32c } from '../../base/crc/crc32c.ts';
import { maxHeadBytes, writeLeaseField, writeRecordKey } from './etcd-records.ts';
import { changesOf, type HistoryView, survives } from './history.ts';
import { type Load, SlabReader } from './slabs.ts';
import type { StateHash } from './types.ts';

export type HashSteps = Generator<Load | undefined, StateHash>;

const bytesPerStep = 262_144;
/** Records are collected, because the checksum of many bytes at once is several times faster. */
const scratchBytes = 65_536;

/** Whether any key exists at `revision`. */
function anyLive(view: HistoryView, revision: number): boolean {
  for (const change of changesOf(view)) {
    if (change.modRevision > revision) return false;
    if (change.version !== 0 && (change.next === undefined || change.next.modRevision > revision)) return true;
  }
  return false;
}

/** Yields between steps of some hundred kilobytes. `compactRevision` must not be above `revision`. */
export function* hashSteps(view: HistoryView, revision: number, compactRevision: number): HashSteps {
  let crc = crc32c(0, new Uint8Array([0x6b, 0x65, 0x79])); // "key", the bucket's name
  let scratch = new Uint8Array(scratchBytes);
  let used = 0;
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
    const maxBytes = maxHeadBytes(change) + change.size;
    if (used + maxBytes > scratch.length) {
      crc = crc32c(crc, scratch, 0, used);
      used = 0;
      if (scratch.length < maxBytes) scratch = new Uint8Array(maxBytes);
    }
    used = writeRecordKey(scratch, used, change);
    scratch.set(reader.read(change), used);
    used = writeLeaseField(scratch, used + change.size, change);
    work += maxBytes;
  }
  return { hash: crc32c(crc, scratch, 0, used), hashRevision: revision, compactRevision };
}
