/** Drops or marks the leases in an etcd's new data that a restore must end (archives/format/changed-leases.ts). */

import { type FileHandle, open } from 'node:fs/promises';
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import {
  type Earlier,
  encodeLeasedKeys,
  type KeysByLease,
  type LeasedKey,
  markSeconds,
  mayEndLeases,
  planLeaseEnds,
  type Sparing,
  spareLeases,
} from '../../../archives/format/changed-leases.ts';
import { historyIn } from '../../../archives/format/etcd/backend-facts.ts';
import { type LeaseEntry, leaseEntry, revisionKey, writeLeases } from '../../../archives/format/etcd/backend-writer.ts';
import { Bolt } from '../../../archives/format/etcd/bolt.ts';
import { BoltWriter } from '../../../archives/format/etcd/bolt-writer.ts';
import { readAt } from '../../../archives/format/file.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import { leasesIn } from '../../../archives/state/etcd/cut-database.ts';
import { openEtcdHistory } from '../../../archives/state/etcd/etcd-history.ts';
import { type EndedLeases, type Lineage, leaseLimitOf } from '../../../base/lineage.ts';
import type { Log } from '../../../base/log.ts';
import { Lease } from '../../../etcd/gen/stored.ts';
import { databaseIn } from './etcd-damage.ts';

/** Folders of data, as `Earlier` describes them. They stay as they are. */
export type EarlierFolders = { readonly [Which in keyof Earlier]?: string | undefined } & {
  /** Which of the two has the data that the new ones replace. Absent unless clients were kept out of them. */
  readonly living?: keyof Earlier | undefined;
};

/** `into`: the folder with the new data of `lineage`, which is not synced to the disk yet. */
export async function endChangedLeases(
  into: string,
  folders: EarlierFolders,
  lineage: Lineage,
  log: Log,
): Promise<EndedLeases> {
  await using file = await open(databaseIn(into), 'r+');
  if ((await leasesIn(await (await openBolt(file)).bucket('lease'))).length === 0) return {};
  const earlier = {
    source: await readFolder(folders.source),
    givenUp: await readFolder(folders.givenUp).catch((error: unknown) => {
      // Damage may be the reason for the restore. The other members mark the leases.
      log.warn('cannot read the leases of the data that are given up', { folder: folders.givenUp, error });
      return undefined;
    }),
  };
  const limit = leaseLimitOf(lineage);
  const living = folders.living && earlier[folders.living];
  const spare = lineage.sparesLeases ? (short: KeysByLease) => spareLeases(short, living) : undefined;
  const { newest: first } = await historyIn((position, length) => readAt(file, position, length));
  const ended = limit === undefined ? {} : await revokeLeases(file, first, limit, spare);
  // Afterwards, so that no lease that has ended gets a mark.
  if (mayEndLeases(earlier, lineage)) await markLeases(file, earlier, lineage, log);
  return ended;
}

async function markLeases(file: FileHandle, earlier: Earlier, lineage: Lineage, log: Log): Promise<void> {
  const bolt = await openBolt(file);
  const leases = await leasesIn(await bolt.bucket('lease'));
  const { dropped, marks } = planLeaseEnds(await readKeysByLease(file, leases), earlier, lineage);
  if (dropped.length + marks.length === 0) return;
  const gone = new Set(dropped);
  const writer = new BoltWriter(file, bolt);
  // Replaces the bucket also if no lease is left.
  writer.bucket('lease');
  const added = marks.map((id) => leaseEntry({ id, ttl: markSeconds }));
  writeLeases(writer, [...leases.filter((entry) => !gone.has(idOf(entry))), ...added]);
  await writer.end();
  log.info('leases that lose or gain a key by the restore end', { leases: dropped.length + marks.length });
}

/**
 * Ends the leases of at most `limit` seconds before any client can read their keys. These are deleted in the revision
 * after `first`, so the data at `first` can still be compared with the archive.
 */
export async function revokeLeases(
  file: FileHandle,
  first: number,
  limit: number,
  spare = (_short: KeysByLease): Sparing => ({ ids: new Set() }),
): Promise<EndedLeases> {
  const bolt = await openBolt(file);
  const leases = await leasesIn(await bolt.bucket('lease'));
  const short = leases.filter(([, value]) => Lease.decode(value).ttl <= limit);
  // Finding the keys takes a read of the whole history.
  if (short.length === 0) return {};
  const leased = await readLeasedKeys(file);
  const { ids: staying, spared } = spare(groupByLease(leased, short));
  const ending = new Set(short.map(idOf)).difference(staying);
  const keys = leased.flatMap(({ key, lease }) => (ending.has(lease) ? key : [])).sort();
  const writer = new BoltWriter(file, bolt);
  // Replaces the bucket also if no lease is left.
  writer.bucket('lease');
  writeLeases(
    writer,
    leases.filter((entry) => !ending.has(idOf(entry))),
  );
  const records = await writer.extend('key');
  for (const [at, key] of keys.entries())
    records.add(
      revisionKey(first + 1, at, true),
      new BinaryWriter().uint32(10).bytes(Buffer.from(key, 'latin1')).finish(),
    );
  await writer.end();
  return { endedKeys: keys.length, spared };
}

async function readFolder(folder: string | undefined): Promise<KeysByLease | undefined> {
  if (folder === undefined) return undefined;
  await using file = await open(databaseIn(folder));
  return await readKeysByLease(file, await leasesIn(await (await openBolt(file)).bucket('lease')));
}

const readKeysByLease = async (file: FileHandle, leases: readonly LeaseEntry[]): Promise<KeysByLease> =>
  groupByLease(leases.length === 0 ? [] : await readLeasedKeys(file), leases);

type KeyWithLease = LeasedKey & { readonly lease: string };

function groupByLease(leased: readonly KeyWithLease[], leases: readonly LeaseEntry[]): KeysByLease {
  const byLease = new Map(leases.map((entry): [string, LeasedKey[]] => [idOf(entry), []]));
  for (const each of leased) byLease.get(each.lease)?.push(each);
  return new Map(Array.from(byLease, ([id, keys]) => [id, encodeLeasedKeys(keys)]));
}

async function readLeasedKeys(file: FileHandle) {
  const leased = new Map<string, KeyWithLease>();
  const history = await openEtcdHistory(file);
  const reading = history.changes((page, { keyAt, keyEnd, lease, createRevision }) => {
    if (lease === 0 && leased.size === 0) return;
    const key = page.toString('latin1', keyAt, keyEnd);
    if (lease === 0) leased.delete(key);
    else leased.set(key, { key, createRevision, lease: String(lease) });
  });
  await runYielding(reading);
  return [...leased.values()];
}

const openBolt = (file: FileHandle): Promise<Bolt> => Bolt.open((position, length) => readAt(file, position, length));
const idOf = ([key]: LeaseEntry): string => String(key.readBigInt64BE());
