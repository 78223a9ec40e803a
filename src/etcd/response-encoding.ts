/**
 * Encodes by hand the responses that are sent tens of thousands of times a second. The generated code spends most of
 * its time on numbers: it converts each one of 64 bits to a BigInt, and ids to a string as well.
 */

import { varintSize, writeVarint } from '../base/varint.ts';
import { asBuffer } from './as-buffer.ts';
import { KeyValue } from './gen/kv.ts';
import { PutResponse, RangeResponse, type ResponseHeader, SnapshotResponse } from './gen/rpc.ts';

const headerTag = { header: 10, revision: 24, raftTerm: 32 } as const;
export const longestVarint = 8;

let encodedIds = { clusterId: '', memberId: '', bytes: new Uint8Array(0) };

/** Cluster and member id as protobuf: the same for every response of a process. */
function idBytes(clusterId: string, memberId: string): Uint8Array {
  if (clusterId !== encodedIds.clusterId || memberId !== encodedIds.memberId) {
    const header = { clusterId, memberId, revision: 0, raftTerm: 0 };
    // The two bytes before are the field's tag and length.
    const bytes = PutResponse.encode({ header, prevKv: undefined }).finish().slice(2);
    encodedIds = { clusterId, memberId, bytes };
  }
  return encodedIds.bytes;
}

/**
 * Encodes the header as the first field of a response, with room for `more` bytes from `end` on. Undefined for an
 * unusual header, which is left to the generated code.
 */
export function encodeHeader(
  header: ResponseHeader | undefined,
  more: number,
): { readonly bytes: Buffer; readonly end: number } | undefined {
  if (header === undefined || header.revision <= 0 || header.raftTerm <= 0) return undefined;
  const ids = idBytes(header.clusterId, header.memberId);
  const bytes = Buffer.allocUnsafe(2 + ids.length + 2 * (1 + longestVarint) + more);
  bytes.set(ids, 2);
  let at = 2 + ids.length;
  bytes[at++] = headerTag.revision;
  at = writeVarint(bytes, at, header.revision);
  bytes[at++] = headerTag.raftTerm;
  at = writeVarint(bytes, at, header.raftTerm);
  bytes[0] = headerTag.header;
  // Two ids and two numbers are at most 40 bytes: the length is one byte.
  bytes[1] = at - 2;
  return { bytes, end: at };
}

export function encodePutResponse(response: PutResponse): Uint8Array {
  const encoded = response.prevKv === undefined ? encodeHeader(response.header, 0) : undefined;
  return encoded === undefined ? PutResponse.encode(response).finish() : encoded.bytes.subarray(0, encoded.end);
}

const rangeTag = { kvs: 18, more: 24, count: 32 } as const;
const recordTag = { key: 10, createRevision: 16, modRevision: 24, version: 32, value: 42 } as const;
const noBytes = new Uint8Array(0);
const noLease = { key: noBytes, value: noBytes, createRevision: 0, modRevision: 0, version: 0 };

/** The same bytes as `RangeResponse.encode(…).finish()`. */
export function encodeRangeResponse(response: RangeResponse): Uint8Array {
  const { header, kvs, more, count } = response;
  const leases = kvs.map(leaseOf);
  const sizes = kvs.map((record, at) => sizeOf(record) + leases[at]!.length);
  const kvsBytes = sizes.reduce((sum, size) => sum + 1 + varintSize(size) + size, 0);
  const encoded = encodeHeader(header, kvsBytes + 2 + 1 + longestVarint);
  if (encoded === undefined) return RangeResponse.encode(response).finish();
  const { bytes } = encoded;
  let at = encoded.end;
  for (const [n, record] of kvs.entries()) {
    bytes[at++] = rangeTag.kvs;
    at = writeRecord(bytes, writeVarint(bytes, at, sizes[n]!), record);
    bytes.set(leases[n]!, at);
    at += leases[n]!.length;
  }
  if (more) {
    bytes[at++] = rangeTag.more;
    bytes[at++] = 1;
  }
  at = writeNumber(bytes, at, rangeTag.count, count);
  return bytes.subarray(0, at);
}

/**
 * The encoded lease of a record, which is its last field. The generated code encodes it, since the id takes all 63
 * bits.
 */
const leaseOf = ({ lease }: KeyValue): Uint8Array =>
  lease === '0' ? noBytes : KeyValue.encode({ ...noLease, lease }).finish();

const numberBytes = (value: number): number => (value === 0 ? 0 : 1 + varintSize(value));
const partBytes = ({ length }: Uint8Array): number => (length === 0 ? 0 : 1 + varintSize(length) + length);

const sizeOf = ({ key, createRevision, modRevision, version, value }: KeyValue): number =>
  partBytes(key) + numberBytes(createRevision) + numberBytes(modRevision) + numberBytes(version) + partBytes(value);

function writeNumber(bytes: Uint8Array, at: number, field: number, value: number): number {
  if (value === 0) return at;
  bytes[at] = field;
  return writeVarint(bytes, at + 1, value);
}

function writePart(bytes: Uint8Array, at: number, field: number, part: Uint8Array): number {
  if (part.length === 0) return at;
  bytes[at] = field;
  const from = writeVarint(bytes, at + 1, part.length);
  bytes.set(part, from);
  return from + part.length;
}

/** Writes all fields of a record but its lease. */
function writeRecord(bytes: Uint8Array, from: number, record: KeyValue): number {
  let at = writePart(bytes, from, recordTag.key, record.key);
  at = writeNumber(bytes, at, recordTag.createRevision, record.createRevision);
  at = writeNumber(bytes, at, recordTag.modRevision, record.modRevision);
  at = writeNumber(bytes, at, recordTag.version, record.version);
  return writePart(bytes, at, recordTag.value, record.value);
}

const blobTag = (3 << 3) | 2;

/** The response in two parts, so that the blob is not copied: all blobs together are the whole state. */
export function snapshotResponseParts({ blob, ...rest }: SnapshotResponse): [Buffer, Buffer] {
  const head = SnapshotResponse.encode({ ...rest, blob: new Uint8Array(0) });
  const start = head.uint32(blobTag).uint32(blob.length).finish();
  return [Buffer.from(start), asBuffer(blob)];
}
