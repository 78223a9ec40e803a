/**
 * The encoding of a log entry: its kind, the caller that waits for it, and then the request in the very bytes that the
 * client sent, so that nothing is encoded twice.
 *
 *     kind       1
 *     process    4   little-endian, drawn at random by the process that proposed it
 *     sequence   4   little-endian, counted by that process
 *     payload        protobuf of the request, or JSON for what only members propose
 *
 * While authentication is enabled, the first bit of the kind is set, and the user precedes the payload:
 *
 *     revision   8   of the users, a little-endian double
 *     length     4   of the name, little-endian
 *     name           UTF-8
 */
import { asBuffer } from '../../etcd/as-buffer.ts';
import { type PlainPut, plainPut } from '../../etcd/put-request.ts';
import { KvError } from './kv-errors.ts';
import type { UserIdentity } from './users/user-identity.ts';

export const entryKinds = {
  put: 1,
  deleteRange: 2,
  txn: 3,
  compact: 4,
  attributes: 5,
  peerUrls: 6,
  alarm: 7,
  leaseGrant: 8,
  leaseRevoke: 9,
  leaseExpire: 10,
  leaseCheckpoint: 11,
  users: 12,
  signIn: 13,
  door: 14,
  usersBehindDoor: 15,
} as const;
export type KvEntryKind = keyof typeof entryKinds;

const headBytes = 9;
const identityBytes = 12;
const hasIdentity = 0x80;

/**
 * Large enough for the C library to map each slab by itself. Smaller ones, which come and go with the log, would keep
 * its whole heap from shrinking.
 */
const slabBytes = 262_144;
let slab = Buffer.allocUnsafeSlow(0);
let used = 0;

/** Not from Buffer's pool: the log keeps its entries, and each would keep a whole chunk of the pool. */
function allocate(length: number): Buffer {
  if (length > slabBytes / 8) return Buffer.allocUnsafeSlow(length);
  if (used + length > slab.length) {
    slab = Buffer.allocUnsafeSlow(slabBytes);
    used = 0;
  }
  used += length;
  return slab.subarray(used - length, used);
}

const kinds: (KvEntryKind | undefined)[] = [];
for (const [kind, number] of Object.entries(entryKinds)) kinds[number] = kind as KvEntryKind;

export interface KvEntry {
  readonly kind: KvEntryKind;
  readonly process: number;
  readonly sequence: number;
  /** Undefined while authentication is disabled, for a request without a user, and for a member's own requests. */
  readonly identity: UserIdentity | undefined;
  readonly payload: Uint8Array;
}

export function encodeEntry(
  kind: KvEntryKind,
  process: number,
  sequence: number,
  payload: Uint8Array,
  identity?: UserIdentity,
): Uint8Array {
  const name = identity && Buffer.from(identity.user);
  const at = headBytes + (name === undefined ? 0 : identityBytes + name.length);
  const bytes = allocate(at + payload.length);
  bytes[0] = entryKinds[kind];
  bytes.writeUInt32LE(process, 1);
  bytes.writeUInt32LE(sequence, 5);
  if (name !== undefined) {
    bytes[0] |= hasIdentity;
    bytes.writeDoubleLE(identity!.revision, headBytes);
    bytes.writeUInt32LE(name.length, headBytes + 8);
    bytes.set(name, headBytes + identityBytes);
  }
  bytes.set(payload, at);
  return bytes;
}

/** Fails with `KV_UNKNOWN_ENTRY` if a newer version wrote the entry, or if the log is not ours. */
export function decodeEntry(index: number, data: Uint8Array): KvEntry {
  const bytes = asBuffer(data);
  const first = bytes[0] ?? 0;
  const kind = kinds[first & ~hasIdentity];
  const isNamed = (first & hasIdentity) !== 0;
  const nameEnd = isNamed && bytes.length >= headBytes + identityBytes ? endOfName(bytes) : headBytes;
  if (kind === undefined || bytes.length < nameEnd || (isNamed && nameEnd === headBytes)) {
    throw new KvError(
      'KV_UNKNOWN_ENTRY',
      `log entry ${index} is of a kind (${bytes[0]}) that this version does not know: run the version that wrote it`,
    );
  }
  return {
    kind,
    process: processOf(bytes),
    sequence: sequenceOf(bytes),
    identity: isNamed
      ? { revision: bytes.readDoubleLE(headBytes), user: bytes.toString('utf8', headBytes + identityBytes, nameEnd) }
      : undefined,
    payload: bytes.subarray(nameEnd),
  };
}

/**
 * Where key and value are in the entry of a put that has no other field and no user, as most entries are. Undefined for
 * any other entry.
 */
export const plainPutIn = (data: Uint8Array): PlainPut | undefined =>
  data[0] === entryKinds.put && data.length >= headBytes ? plainPut(data, headBytes) : undefined;

export const isTxnEntry = (data: Uint8Array): boolean => ((data[0] ?? 0) & ~hasIdentity) === entryKinds.txn;

/** The same as in `decodeEntry`, without the rest of the entry. */
export const processOf = (data: Buffer): number => data.readUInt32LE(1);
export const sequenceOf = (data: Buffer): number => data.readUInt32LE(5);

const endOfName = (bytes: Buffer): number => headBytes + identityBytes + bytes.readUInt32LE(headBytes + 8);
