/** Makes the data of an etcd member out of those that it had in an earlier lineage. */

import { constants, copyFile, type FileHandle, open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { historyIn } from '../../../archives/format/etcd/backend-facts.ts';
import { Bolt, CorruptBoltError, MAX_LEASE_PAGES, type ReadAt } from '../../../archives/format/etcd/bolt.ts';
import { readRecords, revisionBytes, type StoredRecord } from '../../../archives/format/etcd/records.ts';
import { readAt } from '../../../archives/format/file.ts';
import { restoredRevision } from '../../../archives/format/restored-revision.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import { shrinkDatabase } from '../../../archives/state/etcd/shrink-database.ts';
import { readStateFacts } from '../../../archives/state/etcd/users-and-alarms.ts';
import { syncedMeanwhile } from '../../../base/durable-files.ts';
import { type BegunWith, notShutWords, shutId } from '../../../base/lineage.ts';
import { damageIn, databaseIn } from './etcd-damage.ts';
import { makeMember, type NewMember } from './new-member.ts';

/**
 * `from` and `into` are data folders; the old one stays as it is. `until`: the revision whose state the new data have.
 * Resolves to why the old ones do not lead there, if they do not. Only files are written that have to be synced to the
 * disk afterwards.
 */
export async function renewMember(
  into: string,
  from: string,
  until: number,
  member: NewMember,
): Promise<string | undefined> {
  const damage = await damageIn(from);
  if (damage !== undefined) return damage;
  const newest = await newestIn(databaseIn(from), until);
  if (typeof newest === 'string') return newest;
  const revision = member.revision ?? restoredRevision(until);
  // What is cut has to be read: that is spared where nothing is.
  const cut = until < newest ? until : undefined;
  const fill = async (database: FileHandle) => {
    await using source = await open(databaseIn(from));
    if (cut !== undefined && (await shrinkDatabase(source, database, cut))) return;
    await copyFile(databaseIn(from), databaseIn(into), constants.COPYFILE_FICLONE);
  };
  const making = makeMember(into, { ...member, revision, until: cut }, (database) =>
    syncedMeanwhile(database, fill(database)),
  );
  // Several members are compared with each other once they run.
  const isAlone = !member.initialCluster.includes(',');
  const [before] = await Promise.all([isAlone ? hashRecords(databaseIn(from), until) : undefined, making]);
  if (isAlone) await expectRecords(databaseIn(into), until, before!);
  return undefined;
}

/** The checksum of every record up to a revision, with its history. */
export async function hashRecords(path: string, until: number): Promise<number> {
  await using file = await open(path);
  const bolt = await Bolt.open((position, length) => readAt(file, position, length));
  const keys = await bolt.bucket('key');
  if (keys === undefined) throw new CorruptBoltError('it has no bucket of the name key');
  const pages = { fd: file.fd, sizeBytes: (await file.stat()).size, isCopy: false, pageSize: bolt.pageSize };
  let sum = 0;
  const add = ({ page, from, length }: StoredRecord) => {
    sum = crc32(page.subarray(from - revisionBytes, from + length), sum);
  };
  await runYielding(readRecords(pages, keys.root, add, until));
  return sum;
}

/**
 * Throws unless a new database has the records whose checksum this is. The member then keeps its old data, and does not
 * start.
 */
export async function expectRecords(path: string, until: number, sum: number): Promise<void> {
  if ((await hashRecords(path, until)) !== sum)
    throw new Error(
      `the new data in ${path} differ from the old ones that they were copied from: check the volume. Nothing was changed`,
    );
}

/** Whether clients were kept out of the cluster when its member last wrote its database. */
export async function isShut(dataFolder: string): Promise<boolean> {
  const file = await open(databaseIn(dataFolder));
  try {
    return await hasAlarm((position, length) => readAt(file, position, length));
  } finally {
    await file.close();
  }
}

/**
 * Changes of users and roles pass the alarm of a shut cluster. So members that end one after the other may differ in
 * them, and each change raises the auth revision. Versions, downgrades and checkpoints of leases pass it too. So do
 * alarms and changes of members, but `makeMember` replaces those.
 */
export async function readUsers(dataFolder: string): Promise<Omit<BegunWith, 'lineage'>> {
  await using file = await open(databaseIn(dataFolder));
  const bolt = await Bolt.open((position, length) => readAt(file, position, length));
  let rest = 0;
  for (const name of ['cluster', 'lease'])
    for await (const [key, value] of (await bolt.bucket(name))?.entries(MAX_LEASE_PAGES) ?? [])
      rest = crc32(value, crc32(key, rest));
  const auth = await bolt.bucket('auth');
  const revision = await auth?.get('authRevision');
  return {
    authRevision: revision === undefined ? 0 : Number(Buffer.from(revision).readBigUInt64BE()),
    usersOn: (await auth?.get('authEnabled'))?.[0] === 1,
    rest,
  };
}

async function hasAlarm(read: ReadAt): Promise<boolean> {
  const { alarms = [] } = await readStateFacts(read);
  return alarms.some(({ memberId }) => memberId === shutId);
}

/**
 * The newest revision in a database, or why it does not lead to `until`. etcd writes what it has applied into its
 * database within a tenth of a second, and all at once. So a database that has the alarm of a shut cluster has every
 * change before it. The log is not read: etcd would refuse its changes because of that same alarm.
 */
async function newestIn(path: string, until: number): Promise<number | string> {
  const file = await open(path);
  try {
    const read = (position: number, length: number) => readAt(file, position, length);
    if (!(await hasAlarm(read))) return `${path} may lack changes: ${notShutWords}`;
    const { oldest, newest } = await historyIn(read);
    if (oldest <= until && until <= newest) return newest;
    return `${path} has revisions ${oldest} to ${newest}, and ${until} is wanted`;
  } finally {
    await file.close();
  }
}
