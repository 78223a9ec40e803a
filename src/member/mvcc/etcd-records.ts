/** Writes changes as etcd's database stores them: in its bucket `key`, a `mvccpb.KeyValue` under each revision. */

import { varintSize, writeVarint } from '../../base/varint.ts';
import { leaseSize, writeKey, writeLease } from './encoding.ts';
import { type Change, changesOf, type HistoryView, survives } from './history.ts';
import { type Load, SlabReader } from './slabs.ts';
import { noLease, type RecordBucket } from './types.ts';

/**
 * A key of that bucket: 8 bytes revision, `_`, 8 bytes for the position within the revision, and `t` for a deletion.
 */
const bucketKeyBytes = 18;
const fieldOverhead = 6 * 11;
/** Protobuf tags of mvccpb.KeyValue, one byte each. */
const tag = { key: 10, createRevision: 16, modRevision: 24, version: 32, value: 42, lease: 48 } as const;
/**
 * Work is counted in bytes, and a step takes about a millisecond. Writing a change costs `bytesPerChange` and its
 * value, counting it only `bytesPerLook`.
 */
const bytesPerStep = 65_536;
const bytesPerChange = 64;
const bytesPerLook = 16;

/** The most bytes that `writeRecordKey` writes. */
export const maxHeadBytes = (change: Change): number => bucketKeyBytes + fieldOverhead + change.key.length;

/** Writes the bucket's key, and the record up to its value. Returns where the value belongs. */
export function writeRecordKey(bytes: Uint8Array, from: number, change: Change): number {
  let at = writeUint64(bytes, from, change.modRevision);
  bytes[at++] = 0x5f;
  at = writeUint64(bytes, at, change.sub);
  if (change.version === 0) bytes[at++] = 0x74;
  bytes[at++] = tag.key;
  at = writeVarint(bytes, at, change.key.length);
  at = writeKey(bytes, at, change.key);
  if (change.version === 0) return at;
  bytes[at++] = tag.createRevision;
  at = writeVarint(bytes, at, change.createRevision);
  bytes[at++] = tag.modRevision;
  at = writeVarint(bytes, at, change.modRevision);
  bytes[at++] = tag.version;
  at = writeVarint(bytes, at, change.version);
  if (change.size > 0) {
    bytes[at++] = tag.value;
    at = writeVarint(bytes, at, change.size);
  }
  return at;
}

/** Writes the field after the value. Returns where it ends. */
export function writeLeaseField(bytes: Uint8Array, at: number, { lease }: Change): number {
  if (lease === noLease) return at;
  bytes[at] = tag.lease;
  return writeLease(bytes, at + 1, lease);
}

function writeUint64(bytes: Uint8Array, at: number, value: number): number {
  const high = Math.floor(value / 4_294_967_296);
  const low = value >>> 0;
  for (let shift = 24; shift >= 0; shift -= 8) bytes[at++] = (high >>> shift) & 255;
  for (let shift = 24; shift >= 0; shift -= 8) bytes[at++] = (low >>> shift) & 255;
  return at;
}

function recordSize({ key, version, createRevision, modRevision, size, lease }: Change): number {
  const head = 1 + varintSize(key.length) + key.length;
  if (version === 0) return head;
  const numbers = 3 + varintSize(createRevision) + varintSize(modRevision) + varintSize(version);
  const value = size === 0 ? 0 : 1 + varintSize(size) + size;
  return head + numbers + value + (lease === noLease ? 0 : 1 + leaseSize(lease));
}

/**
 * Fills a bucket with the changes that survive a compaction at `compactRevision`, whether the others have been swept or
 * not. If `hasContent` is false, it only reserves the room. Yields between steps, and returns the revision of the
 * newest change, or 0.
 */
export function* fillBucket(
  bucket: RecordBucket,
  view: HistoryView,
  compactRevision: number,
  hasContent: boolean,
): Generator<Load | undefined, number> {
  const reader = new SlabReader();
  let newest = 0;
  let work = 0;
  for (const change of changesOf(view)) {
    work += hasContent ? bytesPerChange + change.size : bytesPerLook;
    if (work > bytesPerStep) {
      yield undefined;
      work = 0;
    }
    if (change.modRevision <= compactRevision && !survives(change, compactRevision)) continue;
    newest = change.modRevision;
    const load = hasContent && reader.planLoad(change);
    if (load) yield load;
    const start = bucket.room(change.version === 0 ? bucketKeyBytes : bucketKeyBytes - 1, recordSize(change));
    if (!hasContent) continue;
    const { bytes } = bucket;
    let at = writeRecordKey(bytes, start, change);
    const { size } = change;
    if (size > 0) {
      bytes.set(reader.read(change), at);
      at += size;
    }
    writeLeaseField(bytes, at, change);
  }
  return newest;
}
