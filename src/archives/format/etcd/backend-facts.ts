/** Reads from etcd's backend file which state it holds, and which members the cluster had. */
import type { RevisionSpan } from '../moment.ts';
import { ArchiveError } from '../types.ts';
import { Bolt, type Bucket, type ReadAt } from './bolt.ts';

/** An entry of the cluster's member list. */
interface BackendServer {
  /** Hexadecimal. */
  readonly id: string;
  /** First peer URL. */
  readonly address: string;
  readonly suffrage: 'voter' | 'nonvoter';
}

export interface BackendFacts {
  /** Log index and term of the last entry that the state contains. */
  readonly index: number;
  readonly term: number;
  /** Of the newest record, as `etcdutl snapshot status` prints it; 0 when nothing was ever written. */
  readonly revision: number;
  readonly servers: readonly BackendServer[];
  /** The cluster version that all members supported, such as `3.5.0`. Empty if the file has none. */
  readonly clusterVersion: string;
}

/** Throws `ARCHIVE_SOURCE_INVALID` if the file is not an etcd backend. */
export async function factsIn(read: ReadAt): Promise<BackendFacts> {
  const bolt = await Bolt.open(read);
  const meta = await bolt.bucket('meta');
  const keys = await bolt.bucket('key');
  const members = await bolt.bucket('members');
  if (!meta || !keys) {
    const names = (await bolt.bucketNames()).join(', ');
    throw notBackendError(`it has no buckets of the names meta and key${names === '' ? '' : `, but ${names}`}`);
  }
  const last = await keys.lastKey();
  const revision = last === undefined ? 0 : revisionOf(last);
  return {
    index: await readUint64(meta, 'consistent_index'),
    term: await readUint64(meta, 'term'),
    revision,
    servers: members ? await serversOf(members) : [],
    clusterVersion: Buffer.from((await (await bolt.bucket('cluster'))?.get('clusterVersion')) ?? []).toString(),
  };
}

/** A compaction that was scheduled may have removed changes already, even if it has not finished. */
export async function historyIn(read: ReadAt): Promise<RevisionSpan> {
  const { revision } = await factsIn(read);
  const meta = await (await Bolt.open(read)).bucket('meta');
  const marks = [await meta?.get('scheduledCompactRev'), await meta?.get('finishedCompactRev')];
  const oldest = Math.max(1, ...marks.map((mark) => (mark === undefined ? 0 : revisionOf(mark))));
  // A compaction may have removed the last change, if that was a deletion.
  return { oldest, newest: Math.max(oldest, revision) };
}

function notBackendError(what: string): ArchiveError {
  return new ArchiveError('ARCHIVE_SOURCE_INVALID', `the snapshot is not of etcd's backend: ${what}`);
}

async function readUint64(meta: Bucket, name: string): Promise<number> {
  const value = await meta.get(name);
  // etcd 3.4 writes no term.
  if (value === undefined) return 0;
  if (value.length !== 8) throw notBackendError(`${name} has ${value.length} bytes`);
  return toSafeNumber(Buffer.from(value).readBigUInt64BE(), name);
}

/** A key consists of main revision, underscore, number within the transaction and, for a deletion, a mark. */
function revisionOf(key: Uint8Array): number {
  if (key.length < 17) throw notBackendError(`a revision of ${key.length} bytes`);
  return toSafeNumber(Buffer.from(key).readBigUInt64BE(), 'revision');
}

function toSafeNumber(value: bigint, name: string): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw notBackendError(`${name} is ${value}`);
  return Number(value);
}

async function serversOf(members: Bucket): Promise<BackendServer[]> {
  const servers: BackendServer[] = [];
  for await (const [key, value] of members.entries()) {
    const id = Buffer.from(key).toString();
    let member: { peerURLs?: unknown; isLearner?: unknown };
    try {
      member = JSON.parse(Buffer.from(value).toString()) as typeof member;
    } catch {
      throw notBackendError(`member ${id} is no JSON`);
    }
    const [address] = Array.isArray(member.peerURLs) ? (member.peerURLs as unknown[]) : [];
    servers.push({
      id,
      address: typeof address === 'string' ? address : '',
      suffrage: member.isLearner === true ? 'nonvoter' : 'voter',
    });
  }
  return servers;
}
