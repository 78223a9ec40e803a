/** Appends changes to etcd's database file. Its pages stay in place, and new ones follow them. */
import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import { writeAll } from '../../../base/durable-files.ts';
import { Lease } from '../../../etcd/gen/stored.ts';
import { leaseEntry, revisionKey, writeLeases } from '../../format/etcd/backend-writer.ts';
import { Bolt, MAX_LEASE_PAGES } from '../../format/etcd/bolt.ts';
import { BoltWriter } from '../../format/etcd/bolt-writer.ts';
import { piecesOf, readAt } from '../../format/file.ts';
import { inTurns } from '../digest/digest-file.ts';
import { openEtcdHistory } from '../etcd/etcd-history.ts';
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
  await inTurns(history.changes(onChange), signal);
  const writer = new BoltWriter(file, bolt);
  const records = await writer.extend('key');
  return {
    revision: history.newest,
    leases,
    add({ revision, sub, isDeletion, record }, { keyAt, keyEnd }) {
      // A watch adds the revision to the record of a deletion. The stored one has only the key.
      const stored = isDeletion
        ? new BinaryWriter().uint32(keyTag).bytes(record.subarray(keyAt, keyEnd)).finish()
        : record;
      records.add(revisionKey(revision, sub, isDeletion), stored);
    },
    flush: () => writer.flush(),
    async close(_revision, granted) {
      // Replaces the bucket also if no lease is left.
      writer.bucket('lease');
      writeLeases(writer, granted.map(leaseEntry));
      await writer.end();
      await file.truncate(writer.sizeBytes);
    },
  };
}

/** Appends the SHA-256 with which `etcdctl snapshot save` ends a database. The file must have none. */
export async function sealDatabase(file: FileHandle): Promise<void> {
  const hash = createHash('sha256');
  for await (const piece of piecesOf(file)) hash.update(piece);
  await writeAll(file, hash.digest(), (await file.stat()).size);
}
