/** Encodes records as the protocol's `KeyValue`, straight from the history. A `ValueCopier` fills in the values. */
import { varintSize, writeVarint } from '../../../base/varint.ts';
import { leaseSize, writeKey, writeLease } from '../../mvcc/encoding.ts';
import { Change } from '../../mvcc/history.ts';
import { type KeyRecord, noLease } from '../../mvcc/types.ts';
import type { ValueCopier } from '../../mvcc/value-copier.ts';

const tag = { key: 10, createRevision: 16, modRevision: 24, version: 32, value: 42, lease: 48 } as const;

/** The size of a field with this many bytes in it. */
export const sized = (bytes: number): number => 1 + varintSize(bytes) + bytes;

export const hasValue = (record: KeyRecord): record is Change => record instanceof Change && record.size > 0;

/** For a deletion, clients get the key and the revision, and nothing else. */
export function recordSize(record: KeyRecord, keysOnly = false): number {
  const size = sized(record.key.length) + 1 + varintSize(record.modRevision);
  if (record.version === 0) return size;
  return (
    size +
    (1 + varintSize(record.createRevision)) +
    (1 + varintSize(record.version)) +
    (!keysOnly && hasValue(record) ? sized(record.size) : 0) +
    (record.lease === noLease ? 0 : 1 + leaseSize(record.lease))
  );
}

export function writeNumber(bytes: Uint8Array, at: number, field: number, value: number): number {
  bytes[at] = field;
  return writeVarint(bytes, at + 1, value);
}

/** Without `values`, the record is written without its value. */
export function writeRecord(
  bytes: Uint8Array,
  at: number,
  field: number,
  record: KeyRecord,
  values: ValueCopier | undefined,
): number {
  at = writeNumber(bytes, at, field, recordSize(record, !values));
  at = writeNumber(bytes, at, tag.key, record.key.length);
  at = writeKey(bytes, at, record.key);
  if (record.version === 0) return writeNumber(bytes, at, tag.modRevision, record.modRevision);
  at = writeNumber(bytes, at, tag.createRevision, record.createRevision);
  at = writeNumber(bytes, at, tag.modRevision, record.modRevision);
  at = writeNumber(bytes, at, tag.version, record.version);
  if (values && hasValue(record)) {
    at = writeNumber(bytes, at, tag.value, record.size);
    values.add(record, at);
    at += record.size;
  }
  if (record.lease === noLease) return at;
  bytes[at] = tag.lease;
  return writeLease(bytes, at + 1, record.lease);
}

/** The length of the field that begins at `at`, its own tag and length included. */
export function fieldLength(bytes: Uint8Array, at: number): number {
  let length = 0;
  let end = at + 1;
  for (let factor = 1; ; factor *= 128) {
    const byte = bytes[end++]!;
    length += (byte & 127) * factor;
    if (byte < 128) return end + length - at;
  }
}
