/**
 * Replaces the data in etcd's folder, which may be a mount point, so all stays inside it. The new data carry the record
 * of their restore, and one rename puts both in place. So the record's place tells how far an interrupted run came.
 */
import { existsSync } from 'node:fs';
import { chown, type FileHandle, open, readdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type BackendFacts, factsIn } from '../../../archives/format/etcd/backend-facts.ts';
import { readAt, withPlace, writeAside } from '../../../archives/format/file.ts';
import { makeFolder, syncFolder, syncTree } from '../../../base/durable-files.ts';
import { isObject } from '../../../base/is-object.ts';
import { type DataLock, dataPaths, lockDataDir } from '../../../member/storage/data-dir.ts';
import { makeMember } from '../../jobs/prepare/new-member.ts';
import { KubeadmError } from './kubeadm-error.ts';
import { expectSpaceForLog } from './log-space.ts';
import type { MachineNeeds } from './machine-needs.ts';
import { readIfThere } from './static-pods.ts';

export interface RestoreRecord {
  readonly format: 1;
  /** See `KubeadmCommand.request`. */
  readonly request: string;
  /** The chosen moment, in words. */
  readonly moment: string;
  /** ISO. */
  readonly startedAt: string;
  readonly revision: number;
  readonly peerUrl: string;
  /** The peer URLs of the old etcd's other members. */
  readonly others: readonly string[];
  /** Of `others`, the lone member whose place this machine takes at another address. */
  readonly replaced?: string | undefined;
  /** For a new machine. Every run notes them, since the manifests may be gone when another one continues it. */
  readonly initConfiguration?: string | undefined;
  readonly needs?: MachineNeeds | undefined;
  /** The revision of the moment, before it was raised. */
  readonly momentRevision?: number;
}

export interface EarlierRun {
  readonly record: RestoreRecord;
  /** etcd would start with its data. */
  readonly isInPlace: boolean;
  /** It has told its result. */
  readonly hasEnded: boolean;
}

const RECORD = 'raftsman-restore.json';
/** etcd's default, which kubeadm leaves. */
const USUAL_TOKEN = 'etcd-cluster';

const workFolder = (data: string) => join(data, 'raftsman');
const newFolder = (data: string) => join(workFolder(data), 'new');
const stagingFolder = (data: string) => join(workFolder(data), 'staging');
const memberIn = (folder: string) => join(folder, 'member');

export const databaseOf = (folder: string): string => join(memberIn(folder), 'snap', 'db');
export const initFile = (data: string): string => join(workFolder(data), 'kubeadm.yaml');
const hasMember = (data: string): boolean => existsSync(memberIn(data));

/** A data folder, with the `member` that this restore has replaced. */
export const keptFolder = (data: string, { startedAt }: RestoreRecord): string =>
  join(workFolder(data), `before-${startedAt.replaceAll(/[-:]/g, '')}`);

export const lockFolder = (data: string): Promise<DataLock> => lockDataDir(dataPaths(workFolder(data)));

export async function findEarlierRun(data: string): Promise<EarlierRun | undefined> {
  for (const folder of [newFolder(data), data]) {
    const file = join(memberIn(folder), RECORD);
    const text = await readIfThere(file);
    if (text !== undefined)
      return { record: parseRecord(file, text), isInPlace: folder === data, hasEnded: !existsSync(newFolder(data)) };
  }
  return undefined;
}

function parseRecord(file: string, text: string): RestoreRecord {
  try {
    const record: unknown = JSON.parse(text);
    if (isObject(record) && record['format'] === 1) return record as unknown as RestoreRecord;
  } catch {
    // Told below.
  }
  throw new KubeadmError(
    'KUBEADM_EARLIER_RESTORE',
    `${file} is damaged, or of a newer Raftsman. To begin a new restore, add --again`,
  );
}

/** Undefined if the folder has no database that can be read. That is often why it is restored. */
export async function readPresentData(data: string): Promise<BackendFacts | undefined> {
  try {
    await using file = await open(databaseOf(data));
    return await factsIn((position, length) => readAt(file, position, length));
  } catch {
    return undefined;
  }
}

/** Writes the new data beside the old. `fill` writes a snapshot whose revision is one below the record's. */
export async function stageData(
  data: string,
  record: RestoreRecord,
  name: string,
  fill: (database: FileHandle) => Promise<unknown>,
): Promise<void> {
  // `new` appears only when it is whole, since it also says that a run has not ended.
  const folder = stagingFolder(data);
  await dropStaged(data);
  // With an ID of its own, the cluster ignores old members that return. A lone member keeps its ID: the restored
  // operator, which may be an old one, would take it for another cluster, and stop its snapshots.
  const token = record.others.length > 0 ? `raftsman-${record.revision}` : USUAL_TOKEN;
  const member = { name, initialCluster: `${name}=${record.peerUrl}`, token, revision: record.revision };
  try {
    await makeMember(folder, member, fill);
    await giveToOwnerOf(data, memberIn(folder));
    await syncTree(folder);
    await writeAside(join(memberIn(folder), RECORD), (file) => file.writeFile(JSON.stringify(record)));
    await expectSpaceForLog(data);
    await move(folder, newFolder(data));
  } catch (error) {
    await dropStaged(data);
    throw withPlace(error, `the new data in ${data}`);
  }
}

/**
 * Deletes new data that are not in place. They are renamed first, so that a kill leaves no half of them under their
 * name.
 */
export async function dropStaged(data: string): Promise<void> {
  const discard = () => rm(stagingFolder(data), { recursive: true, force: true });
  await discard();
  if (existsSync(newFolder(data))) await move(newFolder(data), stagingFolder(data)).then(discard);
}

/** etcd may run as a user of its own. */
async function giveToOwnerOf(data: string, folder: string): Promise<void> {
  const { uid, gid } = await stat(hasMember(data) ? memberIn(data) : data);
  if (uid === process.getuid?.()) return;
  for (const name of ['', ...(await readdir(folder, { recursive: true }))]) await chown(join(folder, name), uid, gid);
}

/** No etcd may run. */
export async function putInPlace(data: string, record: RestoreRecord): Promise<void> {
  if (hasMember(data)) {
    const first = keptFolder(data, record);
    // If a person has started etcd after an interrupted run, it has made an empty member. That is kept too.
    const kept = hasMember(first) ? `${first}-${Date.now()}` : first;
    await makeFolder(kept);
    await move(memberIn(data), memberIn(kept));
  }
  await move(memberIn(newFolder(data)), memberIn(data));
}

/** For data that are in place. Until now, their empty folder has shown that the run has not ended. */
export const markEnded = (data: string): Promise<void> => rm(newFolder(data), { recursive: true, force: true });

async function move(from: string, to: string): Promise<void> {
  await rename(from, to);
  for (const path of [to, from]) await syncFolder(dirname(path));
}
