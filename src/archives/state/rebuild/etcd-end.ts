/**
 * Appends changes to etcd's database file. Unless it is compacted, its pages stay in place, and new ones follow them.
 */
import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import { writeAll } from '../../../base/durable-files.ts';
import { Lease } from '../../../etcd/gen/stored.ts';
import { leaseEntry, revisionKey, writeLeases } from '../../format/etcd/backend-writer.ts';
import { Bolt, MAX_LEASE_PAGES } from '../../format/etcd/bolt.ts';
import { BoltWriter } from '../../format/etcd/bolt-writer.ts';
import { readRecords, revisionBytes } from '../../format/etcd/records.ts';
import { piecesOf, readAt } from '../../format/file.ts';
import { runYielding } from '../digest/digest-file.ts';
import { openEtcdHistory } from '../etcd/etcd-history.ts';
import { RecordList } from '../record-list.ts';
import type { OnChange } from '../state-history.ts';
import type { StateEnd } from './state-end.ts';

const keyTag = 0x0a;

/** `onChange` gets the changes that the file has. */
export async function openEtcdEnd(file: FileHandle, onChange: OnChange, signal?: AbortSignal): Promise<StateEnd> {
  const history = await openEtcdHistory(file);
  const bolt = await Bolt.open((position, length) => readAt(file, position, length));
  const leases = new Map<string, number>();
  for await (const [id, lease] of (await bolt.bucket('lease'))?.entries(MAX_LEASE_PAGES) ?? [])
    leases.set(String(Buffer.from(id).readBigInt64BE()), Lease.decode(lease).ttl);
  await runYielding(history.changes(onChange), signal);
  let writer = new BoltWriter(file, bolt);
  let records = await writer.extend('key');
  /** Set once the file was emptied. */
  let others: OtherBuckets | undefined;
  return {
    revision: history.newest,
    leases,
    async compact(isKept, options) {
      others = await readOtherBuckets(bolt);
      const kept = new RecordList();
      let number = 0;
      const pages = { fd: file.fd, pageSize: bolt.pageSize, sizeBytes: (await file.stat()).size, isCopy: false };
      const walk = readRecords(pages, (await bolt.bucket('key'))!.root, ({ position, length }) => {
        // An empty record is no change: it only raises the revision.
        if (length > 0 && isKept(number++)) kept.add(position - revisionBytes, revisionBytes + length);
      });
      await runYielding(walk, signal);
      writer = new BoltWriter(file);
      records = writer.bucket('key');
      for await (const batch of kept.takeFrom(file, options)) {
        for (const bytes of batch) records.add(bytes.subarray(0, revisionBytes), bytes.subarray(revisionBytes));
        await writer.flush();
      }
    },
    add({ revision, sub, isDeletion, record }, { keyAt, keyEnd }) {
      // A watch adds the revision to the record of a deletion. The stored one has only the key.
      const stored = isDeletion
        ? new BinaryWriter().uint32(keyTag).bytes(record.subarray(keyAt, keyEnd)).finish()
        : record;
      records.add(revisionKey(revision, sub, isDeletion), stored);
    },
    flush: () => writer.flush(),
    async close(revision, granted) {
      if (others) writeCompacted(writer, others, revision);
      // Replaces the bucket also if no lease is left.
      writer.bucket('lease');
      writeLeases(writer, granted.map(leaseEntry));
      await writer.end();
      await file.truncate(writer.sizeBytes);
    },
  };
}

/** Their entries, with keys in latin1. */
type OtherBuckets = Map<string, Map<string, Buffer>>;

/** All but keys and leases. They are small. */
async function readOtherBuckets(bolt: Bolt): Promise<OtherBuckets> {
  const buckets: OtherBuckets = new Map();
  for await (const bucket of bolt.buckets()) {
    const name = Buffer.from(bucket.key).toString();
    if (name === 'key' || name === 'lease') continue;
    const entries = new Map<string, Buffer>();
    for await (const [key, value] of (await bolt.bucket(name))!.entries(MAX_LEASE_PAGES))
      entries.set(Buffer.from(key).toString('latin1'), Buffer.from(value));
    buckets.set(name, entries);
  }
  return buckets;
}

function writeCompacted(writer: BoltWriter, buckets: OtherBuckets, revision: number): void {
  for (const mark of ['finishedCompactRev', 'scheduledCompactRev'])
    buckets.get('meta')!.set(mark, revisionKey(revision, 0));
  for (const [name, entries] of buckets) {
    const tree = writer.bucket(name);
    for (const key of [...entries.keys()].sort()) tree.add(Buffer.from(key, 'latin1'), entries.get(key)!);
  }
}

/** Appends the SHA-256 with which `etcdctl snapshot save` ends a database. The file must have none. */
export async function sealDatabase(file: FileHandle): Promise<void> {
  const hash = createHash('sha256');
  for await (const piece of piecesOf(file)) hash.update(piece);
  await writeAll(file, hash.digest(), (await file.stat()).size);
}
