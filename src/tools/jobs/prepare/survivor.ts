/**
 * Lets an etcd member start alone, with all that is on its disk, when a majority of its cluster is lost. etcd's
 * `--force-new-cluster` drops the end of the log that it does not know as committed, and with it writes that clients
 * were told of. Here the log itself says what is to be done: all its entries are committed, the other members leave,
 * and clients are kept out. So etcd starts as always.
 */
import { constants, copyFile, type FileHandle, open, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type BackendFacts, factsIn } from '../../../archives/format/etcd/backend-facts.ts';
import { readAt } from '../../../archives/format/file.ts';
import { ArchiveError } from '../../../archives/format/types.ts';
import { syncFolder, writeAll } from '../../../base/durable-files.ts';
import { databaseIn, findDatabaseFault, withFile } from './etcd-damage.ts';
import { DamagedLog, type EtcdLog, othersIn, readLog, shutRequest } from './etcd-log.ts';
import { change, changeOf, encodeMessage, entry, entryOf, LogRecords, record } from './log-records.ts';

export interface EtcdSurvivor {
  readonly log: EtcdLog;
  readonly database: BackendFacts;
}

/** Reads all that the member has. Throws `DamagedLog`. */
export async function readSurvivor(dataFolder: string): Promise<EtcdSurvivor> {
  const database = await readDatabase(dataFolder);
  const log = await readLog(join(dataFolder, 'member', 'wal'), database.index);
  // etcd would end as soon as it has applied that.
  if (ownChange(log) === change.remove)
    throw new DamagedLog(log.end, 'the log ends without this member, which was removed from its cluster');
  return { log, database };
}

async function readDatabase(dataFolder: string): Promise<BackendFacts> {
  const file = databaseIn(dataFolder);
  const damaged = (why: string) => new DamagedLog({ file, at: 0 }, why);
  const fault = await findDatabaseFault(dataFolder);
  if (fault !== undefined) throw damaged(fault);
  try {
    const facts = await withFile(file, (handle) => factsIn((position, length) => readAt(handle, position, length)));
    if (facts === undefined) throw damaged('it does not exist');
    return facts;
  } catch (error) {
    if (error instanceof ArchiveError) throw damaged(error.message);
    throw error;
  }
}

/**
 * Repeating it after an interruption changes nothing. No byte that is there changes, but for a torn end, which is cut
 * off.
 */
export async function continueAlone({ log, database }: EtcdSurvivor): Promise<void> {
  const { end, last, state } = log;
  if (log.isShut && state.commit === last.index) return;
  const folder = dirname(end.file);
  if (end.isTorn) await cutEnd(end.file, end.at);
  const records = new LogRecords(log.checksum);
  records.add(record.checksum);
  records.add(record.metadata, log.metadata);
  const term = Math.max(state.term, last.term);
  let { index } = last;
  const add = (kind: number, data: Uint8Array) => records.add(record.entry, entryOf(kind, term, ++index, data));
  if (isLearner({ log, database })) add(entry.change, changeOf(change.add, log.member, promotion(log.member)));
  const known = database.servers.map(({ id }) => BigInt(`0x${id}`));
  for (const other of othersIn(log, known)) add(entry.change, changeOf(change.remove, other));
  add(entry.normal, shutRequest);
  records.add(record.state, encodeMessage([1, term], [2, state.vote], [3, index]));
  const [number = ''] = basename(end.file).split('-');
  const hex = (value: number) => value.toString(16).padStart(16, '0');
  const next = join(folder, `${hex(Number.parseInt(number, 16) + 1)}-${hex(last.index + 1)}.wal`);
  await put(next, (file) => writeAll(file, records.bytes()));
}

/** A learner cannot lead, so it has to vote before the others leave. */
function isLearner({ log, database }: EtcdSurvivor): boolean {
  const own = ownChange(log);
  if (own !== undefined) return own === change.addLearner;
  return database.servers.some(({ id, suffrage }) => BigInt(`0x${id}`) === log.member && suffrage === 'nonvoter');
}

/** The last change by which this member became what it is. */
const ownChange = ({ changes, members, member }: EtcdLog): number | undefined =>
  changes.findLast((each) => each.member === member && each.kind !== change.update)?.kind ?? members.get(member);

const promotion = (member: bigint) => Buffer.from(`{"id":${member},"isPromote":true}`);

const cutEnd = (path: string, at: number): Promise<void> =>
  put(path, async (file, aside) => {
    await copyFile(path, aside, constants.COPYFILE_FICLONE);
    await file.truncate(at);
  });

/** The file has its name when it is whole. etcd ignores the name that it has before. */
async function put(path: string, write: (file: FileHandle, aside: string) => Promise<void>): Promise<void> {
  const aside = `${path}.tmp`;
  await rm(aside, { force: true });
  const file = await open(aside, 'wx', 0o600);
  try {
    await write(file, aside);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(aside, path);
  await syncFolder(dirname(path));
}
