/**
 * The log and the first snapshot of an etcd member that begins with data, in etcd's own form: byte for byte what
 * `etcdutl snapshot restore` writes. The log holds the members, but not the data: a member that joins later gets those
 * as a snapshot.
 */
import { crc32c } from '../../../base/crc/crc32c.ts';
import { change, changeOf, encodeMessage, entry, entryOf, type Field, LogRecords, record } from './log-records.ts';

export interface FirstMember {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
}

/** Who the members are, in the order of their ids. */
export interface FirstMembers {
  readonly clusterId: bigint;
  readonly members: readonly FirstMember[];
  /** The index of their first snapshot, if it is to be later than their own entries. */
  readonly index?: number | undefined;
}

/** The only term that there has been, and the index of the first snapshot. */
export const firstTerm = 1;
export const firstIndex = ({ members, index = 0 }: FirstMembers): number => Math.max(members.length, index);

/** The log of one member. */
export function encodeFirstLog(cluster: FirstMembers, self: bigint): Buffer {
  const { clusterId, members } = cluster;
  const log = new LogRecords();
  log.add(record.checksum);
  log.add(record.metadata, encodeMessage([1, self], [2, clusterId]));
  log.add(record.snapshot, encodeMessage([1, 0], [2, 0]));
  for (const [at, member] of members.entries()) {
    const added = changeOf(change.add, member.id, Buffer.from(formatMember(member)));
    log.add(record.entry, entryOf(entry.change, firstTerm, at + 1, added));
  }
  const index = firstIndex(cluster);
  log.add(record.state, encodeMessage([1, firstTerm], [2, members[0]!.id], [3, index]));
  log.add(record.snapshot, encodeMessage([1, index], [2, firstTerm], [3, encodeVoters(cluster)]));
  return log.bytes();
}

export function encodeFirstSnapshot(cluster: FirstMembers): Uint8Array {
  const index = firstIndex(cluster);
  const metadata = encodeMessage([1, encodeVoters(cluster)], [2, index], [3, firstTerm]);
  const snapshot = encodeMessage([1, Buffer.from(formatStore(cluster))], [2, metadata]);
  return encodeMessage([1, crc32c(0, snapshot)], [2, snapshot]);
}

/** A member as in etcd's own list of members. Ids are numbers, and JSON.stringify would round them. */
export function formatMember({ id, name, peerUrls }: FirstMember): string {
  return `{"id":${id},${JSON.stringify({ peerURLs: peerUrls, name }).slice(1)}`;
}

/** The tree of etcd's v2 store, in which etcd 3.5 looks for the members. */
function formatStore(cluster: FirstMembers): string {
  const node = (path: string, index: number, rest: object) => ({
    Path: path,
    CreatedIndex: index,
    ModifiedIndex: index,
    ExpireTime: '0001-01-01T00:00:00Z',
    Value: '',
    Children: null,
    ...rest,
  });
  const members = cluster.members.map(({ id, peerUrls }, at) => {
    const path = `/0/members/${id.toString(16)}`;
    const raftAttributes = node(`${path}/raftAttributes`, at + 1, { Value: JSON.stringify({ peerURLs: peerUrls }) });
    return [id.toString(16), node(path, at + 1, { Children: { raftAttributes } })];
  });
  const list = node('/0/members', 1, { Children: Object.fromEntries(members) });
  const children = { 0: node('/0', 0, { Children: { members: list } }), 1: node('/1', 0, { Children: {} }) };
  return JSON.stringify({
    Root: node('/', 0, { Children: children }),
    CurrentIndex: firstIndex(cluster),
    CurrentVersion: 2,
  });
}

function encodeVoters({ members }: FirstMembers): Uint8Array {
  return encodeMessage(...members.map(({ id }): Field => [1, id]), [5, 0]);
}
