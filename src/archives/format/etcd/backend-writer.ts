/** Writes what etcd's database file holds besides the keys, and builds the names of their revisions. */
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import type { Buckets } from './tree-writer.ts';
import { writeUsers } from './users-writer.ts';

export interface Beside {
  /** Log index and term of the last entry in the state. */
  readonly index: number;
  readonly term: number;
  /** -1: never compacted. */
  readonly compactRevision: number;
  readonly members: readonly BackendMember[];
  readonly leases: readonly { readonly id: string; readonly ttl: number }[];
  /** In the form of the embedded engine's state. Undefined if there are none. */
  readonly users: unknown;
  /** Hexadecimal ids of members that ran out of space. */
  readonly alarms?: readonly string[];
  /** Such as `3.6.0`. Without it, the file is in the form of etcd 3.5, which later releases upgrade. */
  readonly storageVersion?: string;
}

interface BackendMember {
  /** Hexadecimal. */
  readonly id: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  readonly name?: string;
  readonly clientUrls?: readonly string[];
}

const names = [
  'alarm',
  'auth',
  'authRoles',
  'authUsers',
  'cluster',
  'key',
  'lease',
  'members',
  'members_removed',
  'meta',
];
const nothing = Buffer.alloc(0);
const noSpace = 1;

/** Creates every bucket, even if it stays empty: etcd reads them all. */
export function makeBuckets(bolt: Buckets): void {
  for (const name of names) bolt.bucket(name);
}

/** `revision` is that of the state, `last` that of the newest change in it. */
export function writeBeside(bolt: Buckets, beside: Beside, revision: number, last: number): void {
  // If no record of the newest revision is left, etcd would start at an older one. An empty deletion keeps the
  // revision.
  if (revision > last) bolt.bucket('key').add(revisionKey(revision, 0, true), nothing);
  const { index, term, compactRevision, members, leases, users, alarms = [], storageVersion } = beside;
  writeLeases(bolt, leases.map(leaseEntry));
  if (users !== undefined) writeUsers(bolt, users);
  // The key is the whole record, and the value is empty.
  const raised = alarms.map((id) =>
    new BinaryWriter().uint32(8).uint64(numberOf(id)).uint32(16).int32(noSpace).finish(),
  );
  for (const key of raised.sort(Buffer.compare)) bolt.bucket('alarm').add(key, nothing);
  for (const member of members.toSorted((a, b) => (a.id < b.id ? -1 : 1)))
    bolt.bucket('members').add(Buffer.from(member.id), Buffer.from(textOf(member)));
  const meta = bolt.bucket('meta');
  const add = (name: string, value: Buffer) => meta.add(Buffer.from(name), value);
  const ids = (isLearner: boolean) =>
    members.filter((member) => member.isLearner === isLearner).map(({ id }) => numberOf(id));
  add('confState', Buffer.from(`{"voters":[${ids(false)}],"learners":[${ids(true)}],"auto_leave":false}`));
  add('consistent_index', encodeUint64(index));
  if (compactRevision > 0) {
    add('finishedCompactRev', revisionKey(compactRevision, 0));
    add('scheduledCompactRev', revisionKey(compactRevision, 0));
  }
  if (storageVersion !== undefined) add('storageVersion', Buffer.from(storageVersion));
  add('term', encodeUint64(term));
}

export type LeaseEntry = readonly [key: Buffer, value: Uint8Array];

export function leaseEntry({ id, ttl }: Beside['leases'][number]): LeaseEntry {
  const key = Buffer.alloc(8);
  key.writeBigInt64BE(BigInt(id));
  return [key, new BinaryWriter().uint32(8).int64(id).uint32(16).int64(ttl).finish()];
}

export function writeLeases(bolt: Buckets, leases: readonly LeaseEntry[]): void {
  for (const entry of leases.toSorted(([a], [b]) => a.compare(b))) bolt.bucket('lease').add(...entry);
}

const numberOf = (id: string): bigint => BigInt(`0x${id}`);

/** Ids are numbers, and JSON.stringify would round them. */
function textOf({ id, peerUrls, isLearner, name, clientUrls }: BackendMember): string {
  const member = { peerURLs: peerUrls, isLearner, name, clientURLs: clientUrls };
  return `{"id":${numberOf(id)},${JSON.stringify(member).slice(1)}`;
}

/** Big-endian numbers, so that keys sort by revision. `t` marks a deletion. */
export function revisionKey(revision: number, sub: number, isDeletion = false): Buffer {
  const key = Buffer.allocUnsafe(isDeletion ? 18 : 17);
  writeUint64(key, revision, 0);
  key[8] = 0x5f;
  writeUint64(key, sub, 9);
  if (isDeletion) key[17] = 0x74;
  return key;
}

function encodeUint64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  writeUint64(bytes, value, 0);
  return bytes;
}

function writeUint64(bytes: Buffer, value: number, at: number): void {
  bytes.writeUInt32BE(Math.floor(value / 2 ** 32), at);
  bytes.writeUInt32BE(value % 2 ** 32, at + 4);
}
