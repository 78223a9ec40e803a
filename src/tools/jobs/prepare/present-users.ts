/** Reads the users and roles of an etcd member's present data, for the data that replace them. */
import { open } from 'node:fs/promises';
import { Bolt, CorruptBoltError } from '../../../archives/format/etcd/bolt.ts';
import { readAt } from '../../../archives/format/file.ts';
import { readStateFacts } from '../../../archives/state/etcd/users-and-alarms.ts';
import { notShutWords, shutId } from '../../../base/lineage.ts';
import { lacksPresentUsers } from '../../../member/storage/given-up-data.ts';
import { databaseIn } from './etcd-damage.ts';

/** Together they have the users, the roles, the revision of both, and whether authentication is on. */
const BUCKETS = ['auth', 'authUsers', 'authRoles'];
/** Far more pages than 100,000 users with a role each take. */
const MAX_PAGES = 1 << 16;

type Entries = readonly (readonly [key: Buffer, value: Buffer])[];

/** By the names of the buckets. */
export async function readUserBuckets(dataFolder: string): Promise<ReadonlyMap<string, Entries>> {
  try {
    await using file = await open(databaseIn(dataFolder));
    const read = (position: number, length: number) => readAt(file, position, length);
    // Only a database with the alarm has every change before it.
    if (!(await readStateFacts(read)).alarms?.some(({ memberId }) => memberId === shutId))
      throw new Error(notShutWords);
    const bolt = await Bolt.open(read);
    const buckets = new Map<string, Entries>();
    for (const name of BUCKETS) buckets.set(name, await readEntries(bolt, name));
    return buckets;
  } catch (error) {
    throw lacksPresentUsers(error);
  }
}

async function readEntries(bolt: Bolt, name: string): Promise<Entries> {
  const bucket = await bolt.bucket(name);
  if (bucket === undefined) throw new CorruptBoltError(`it has no bucket of the name ${name}`);
  const entries: [Buffer, Buffer][] = [];
  for await (const [key, value] of bucket.entries(MAX_PAGES)) entries.push([Buffer.from(key), Buffer.from(value)]);
  return entries;
}
