/**
 * Reads what etcd's backend file holds beside the keys. Users and alarms are part of a snapshot, and apply in the
 * cluster that is made from it.
 */

import { EngineError } from '../../../base/engine-error.ts';
import { Alarm, User } from '../../../etcd/gen/stored.ts';
import { hexId } from '../../../etcd/ids.ts';
import { Bolt, type Bucket, type ReadAt } from '../../format/etcd/bolt.ts';
import type { EtcdStateFacts, StateAlarm, StateUsers } from '../../format/etcd-state-facts.ts';
import { withEngineErrors } from './backend-file.ts';

const root = 'root';
/**
 * How many bytes the names of all users may have together: they go into the termination message of a Job, which holds
 * 4096.
 */
const MAX_NAME_BYTES = 1_000;
/** There can be no more than two for each member of a cluster. */
const MAX_ALARMS = 16;
const alarmTypes = [undefined, 'NoSpace', 'Corrupt'] as const;

/** `ENGINE_SNAPSHOT_CORRUPT` when the file is no backend. */
export function readStateFacts(read: ReadAt): Promise<EtcdStateFacts> {
  return withEngineErrors(readFromBolt(read));
}

async function readFromBolt(read: ReadAt): Promise<EtcdStateFacts> {
  const bolt = await Bolt.open(read);
  const meta = await bolt.bucket('meta');
  const alarms = await bolt.bucket('alarm');
  const enabled = await bolt.bucket('auth');
  const version = Buffer.from((await meta?.get('storageVersion')) ?? []).toString();
  const isEnabled = (await enabled?.get('authEnabled'))?.[0] === 1;
  return {
    users: { enabled: isEnabled, root: await rootUsers(await bolt.bucket('authUsers')) },
    alarms: await alarmsIn(alarms),
    // It is empty for a moment while a cluster is upgraded to 3.6.
    storageVersion: version || undefined,
  };
}

async function rootUsers(users: Bucket | undefined): Promise<StateUsers['root']> {
  const names: string[] = [];
  let left = MAX_NAME_BYTES;
  if (users === undefined) return names;
  for await (const [, value] of users.entries()) {
    const user = decoded(() => User.decode(value));
    const [name = '', ...roles] = [user.name, ...user.roles].map((bytes) => Buffer.from(bytes).toString());
    left -= roles.includes(root) ? Buffer.byteLength(JSON.stringify(name)) : 0;
    if (left < 0) break;
    if (roles.includes(root)) names.push(name);
  }
  return names;
}

/** An alarm is the key of its record. */
async function alarmsIn(bucket: Bucket | undefined): Promise<StateAlarm[]> {
  const alarms: StateAlarm[] = [];
  if (bucket === undefined) return alarms;
  for await (const [key] of bucket.entries()) {
    const { member, kind } = decoded(() => Alarm.decode(key));
    const type = alarmTypes[kind];
    if (type !== undefined) alarms.push({ type, memberId: hexId(member) });
    if (alarms.length === MAX_ALARMS) break;
  }
  return alarms;
}

/** Replaces the protobuf library's errors. */
function decoded<T>(decode: () => T): T {
  try {
    return decode();
  } catch (cause) {
    throw new EngineError('ENGINE_SNAPSHOT_CORRUPT', 'a record of its users or alarms is damaged', { cause });
  }
}
