import type { FileHandle } from 'node:fs/promises';
import { type LeaseEntry, leaseEntry, revisionKey, writeLeases } from '../../format/etcd/backend-writer.ts';
import { Bolt, type Bucket, MAX_LEASE_PAGES } from '../../format/etcd/bolt.ts';
import { BoltWriter } from '../../format/etcd/bolt-writer.ts';
import { readAt } from '../../format/file.ts';
import { expectRevision, unknownLeaseSeconds } from '../../format/moment.ts';
import { runYielding } from '../digest/digest-file.ts';
import type { StateHistory } from '../state-history.ts';
import { openEtcdHistory } from './etcd-history.ts';

/**
 * Takes etcd's database file back to an earlier revision, in place: removes the changes after `until`. Users, members
 * and alarms stay as they are. Throws `ARCHIVE_MOMENT_MISSING` if the history does not contain that revision.
 */
export async function cutDatabase(file: FileHandle, until: number): Promise<void> {
  const history = await openEtcdHistory(file);
  expectRevision(until, history);
  const bolt = await Bolt.open((position, length) => readAt(file, position, length));
  const writer = new BoltWriter(file, bolt);
  await writer.extend('key', revisionKey(until + 1, 0));
  const leases = await leasesIn(await bolt.bucket('lease'));
  const missing = await findMissingLeases(history, until, new Set(leases.map(([key]) => key.readBigInt64BE())));
  const added = Array.from(missing, (id) => leaseEntry({ id: String(id), ttl: unknownLeaseSeconds }));
  if (added.length > 0) writeLeases(writer, [...leases, ...added]);
  await writer.end();
  // Also removes the checksum that follows the pages in a snapshot.
  await file.truncate(writer.sizeBytes);
}

export async function leasesIn(bucket: Bucket | undefined): Promise<LeaseEntry[]> {
  const leases: LeaseEntry[] = [];
  for await (const [key, value] of bucket?.entries(MAX_LEASE_PAGES) ?? []) leases.push([Buffer.from(key), value]);
  return leases;
}

/** The leases that keys had at `until`, and that have ended since. */
async function findMissingLeases(
  history: StateHistory,
  until: number,
  known: ReadonlySet<bigint>,
): Promise<Set<bigint>> {
  const byKey = new Map<string, bigint>();
  const reading = history.changes((page, { keyAt, keyEnd, lease }, revision) => {
    if (revision > until || (lease === 0 && byKey.size === 0)) return;
    const key = page.toString('latin1', keyAt, keyEnd);
    const id = BigInt(lease);
    if (id === 0n || known.has(id)) byKey.delete(key);
    else byKey.set(key, id);
  });
  await runYielding(reading);
  return new Set(byKey.values());
}
