/**
 * Makes the data folder of an etcd member from a snapshot, as
 * `etcdutl snapshot restore --bump-revision --mark-compacted` does: with the members of the new cluster in place of the
 * old ones. The snapshot is changed in place, so that nothing is copied.
 */

import { createHash } from 'node:crypto';
import { type FileHandle, mkdir, open } from 'node:fs/promises';
import { join } from 'node:path';
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import { Bolt } from '../../../archives/format/etcd/bolt.ts';
import { BoltWriter } from '../../../archives/format/etcd/bolt-writer.ts';
import { readAt } from '../../../archives/format/file.ts';
import { restoredRevision } from '../../../archives/format/restored-revision.ts';
import { readBackendFacts } from '../../../archives/state/etcd/backend-file.ts';
import { cutDatabase } from '../../../archives/state/etcd/cut-database.ts';
import { writeRaised } from '../../../archives/state/rebuild/raise-database.ts';
import { writeAll } from '../../../base/durable-files.ts';
import { shutId } from '../../../base/lineage.ts';
import { AlarmType } from '../../../etcd/gen/rpc.ts';
import { User } from '../../../etcd/gen/stored.ts';
import { revokeLeases } from './end-leases.ts';
import {
  encodeFirstLog,
  encodeFirstSnapshot,
  type FirstMembers,
  firstIndex,
  firstTerm,
  formatMember,
} from './first-log.ts';
import { readUserBuckets } from './present-users.ts';

/** The size at which etcd begins the next file of the log. It allocates the rest on the disk when it opens the file. */
const logBytes = 64_000_000;

export interface NewMember {
  readonly name: string;
  /** `NAME=URL,NAME=URL`, as etcd's flag of this name. */
  readonly initialCluster: string;
  readonly token: string;
  /** The revision that the snapshot is taken back to. Absent: it stays as it is. */
  readonly until?: number | undefined;
  /** The revision at which its data begin. Default: as for a new cluster. */
  readonly revision?: number | undefined;
  /** See `Lineage.index`. */
  readonly index?: number | undefined;
  /** Clients are kept out until the operator opens the cluster. No other alarm stays. */
  readonly isShut?: boolean;
  /** For the first data of a cluster: see `revokeLeases`. Absent: no lease ends. */
  readonly leaseLimit?: number | undefined;
  /** Gets the number of keys that were deleted with their leases. */
  readonly onEnded?: (keys: number) => void;
  /** The data folder whose users and roles replace those of the snapshot. */
  readonly usersFrom?: string | undefined;
  /** The hash of root's new password. Absent: root keeps its own. */
  readonly rootHash?: string | undefined;
}

/**
 * Calls `fill` to write a snapshot into the empty file that becomes the member's database. Nothing is synced to the
 * disk yet.
 */
export async function makeMember<T>(
  folder: string,
  member: NewMember,
  fill: (database: FileHandle) => Promise<T>,
): Promise<T> {
  const cluster = membersOf(member);
  const self = cluster.members.find(({ name }) => name === member.name);
  if (self === undefined) throw new Error(`${member.name} is none of the members ${member.initialCluster}`);
  const snapshots = join(folder, 'member', 'snap');
  const logs = join(folder, 'member', 'wal');
  for (const each of [snapshots, logs]) await mkdir(each, { recursive: true, mode: 0o700 });
  const database = await open(join(snapshots, 'db'), 'wx+', 0o600);
  let result: T;
  try {
    result = await fill(database);
    if (member.until !== undefined) await cutDatabase(database, member.until);
    const first = await changeMembers(database, cluster, member);
    const ended = member.leaseLimit === undefined ? {} : await revokeLeases(database, first, member.leaseLimit);
    member.onEnded?.(ended.endedKeys ?? 0);
  } finally {
    await database.close();
  }
  const hex = (value: number) => value.toString(16).padStart(16, '0');
  await write(join(snapshots, `${hex(firstTerm)}-${hex(firstIndex(cluster))}.snap`), encodeFirstSnapshot(cluster));
  // Written last: a member with a log counts as one with data.
  await write(join(logs, `${hex(0)}-${hex(0)}.wal`), encodeFirstLog(cluster, self.id), logBytes);
  return result;
}

async function write(path: string, bytes: Uint8Array, length = bytes.length): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    await writeAll(file, bytes);
    await file.truncate(length);
  } finally {
    await file.close();
  }
}

/** Ids as etcd derives them. */
function membersOf({ initialCluster, token, index }: NewMember): FirstMembers {
  const peerUrls = new Map<string, string[]>();
  for (const each of initialCluster.split(',')) {
    const [name = '', url = ''] = each.split(/=(.*)/s);
    peerUrls.set(name, [...(peerUrls.get(name) ?? []), url].sort());
  }
  const members = [...peerUrls]
    .map(([name, urls]) => ({ id: idOf(urls.join('') + token), name, peerUrls: urls }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  return { members, index, clusterId: idOf(Buffer.concat(members.map(({ id }) => encodeUint64(id)))) };
}

const idOf = (data: string | Uint8Array): bigint => createHash('sha1').update(data).digest().readBigUInt64BE();

/** Resolves to the revision at which the data begin. */
async function changeMembers(
  database: FileHandle,
  cluster: FirstMembers,
  { until, revision: raised, isShut, rootHash, usersFrom }: NewMember,
): Promise<number> {
  const read = (position: number, length: number) => readAt(database, position, length);
  const bolt = await Bolt.open(read);
  // The last record may be of an older revision than the data.
  const revision = raised ?? restoredRevision(until ?? (await readBackendFacts(read)).revision);
  const writer = new BoltWriter(database, bolt);
  await writeRaised(writer, bolt, revision, {
    consistent_index: encodeUint64(BigInt(firstIndex(cluster))),
    term: encodeUint64(BigInt(firstTerm)),
  });
  const members = cluster.members.map((member) => [member.id.toString(16), formatMember(member)] as const);
  for (const [id, text] of members.sort(([a], [b]) => (a < b ? -1 : 1)))
    writer.bucket('members').add(Buffer.from(id), Buffer.from(text));
  writer.bucket('members_removed');
  if (isShut === true) writer.bucket('alarm').add(shutAlarm, new Uint8Array(0));
  if (usersFrom !== undefined) await copyUsers(usersFrom, writer);
  else if (rootHash !== undefined) await setRootPassword(bolt, writer, rootHash);
  await writer.end();
  // Cuts off what followed the old last page, such as the seal, where it reaches beyond the new pages.
  await database.truncate(writer.sizeBytes);
  return revision;
}

async function copyUsers(dataFolder: string, writer: BoltWriter): Promise<void> {
  for (const [name, entries] of await readUserBuckets(dataFolder)) {
    const bucket = writer.bucket(name);
    for (const [key, value] of entries) bucket.add(key, value);
  }
}

/** A user's options, none of them set: root may have had `no_password`. */
const emptyOptions = new BinaryWriter().uint32(34).bytes(new Uint8Array(0)).finish();

async function setRootPassword(bolt: Bolt, writer: BoltWriter, hash: string): Promise<void> {
  const users = await bolt.bucket('authUsers');
  const root = await users?.get('root');
  if (users === undefined || root === undefined) return;
  const record = User.encode({ ...User.decode(root), password: Buffer.from(hash) }).finish();
  for await (const [key, value] of users.entries()) {
    const name = Buffer.from(key);
    writer.bucket('authUsers').add(name, name.toString() === 'root' ? Buffer.concat([record, emptyOptions]) : value);
  }
}

/** The alarm is the key of its record. */
const shutAlarm = Buffer.from(
  new BinaryWriter()
    .uint32(8)
    .uint64(BigInt(`0x${shutId}`))
    .uint32(16)
    .int32(AlarmType.CORRUPT)
    .finish(),
);

function encodeUint64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(value);
  return bytes;
}
