/**
 * `raftsman archive list`: lists the archives and the archived changes in a store, and says what to type to restore
 * one.
 */

import { basename } from 'node:path';
import { timestamp } from '../../api/timestamp.ts';
import { findLostHistory, listUnwanted } from '../../archives/moments/choose-history.ts';
import type { PastOptions } from '../../archives/moments/cluster-past.ts';
import { readExaminedPast } from '../../archives/moments/examined-past.ts';
import type { ClusterHistory } from '../../archives/moments/histories.ts';
import { describeEmptyStarts } from '../../archives/moments/kubernetes-histories.ts';
import { type SurveyedFolder, surveyChanges } from '../../archives/moments/survey-changes.ts';
import { judgeUse } from '../../archives/stores/judge-use.ts';
import { type Store, StoreError } from '../../archives/stores/store.ts';
import { type KnownArchive, type StoreHoldings, survey, withFacts } from '../../archives/stores/survey-archives.ts';
import { formatSize } from '../../operator/resources/words/units.ts';
import type { ListCommand } from './archive-flags.ts';
import { adviseControlPlane, isControlPlane } from './control-plane-advice.ts';
import { noteTo, openStoreAt } from './target.ts';
import type { Terminal } from './terminal.ts';

type Write = (text: string) => void;

export async function list(command: ListCommand, io: Terminal, signal: AbortSignal): Promise<void> {
  const { stdout: write } = io;
  const { store, keys } = await openStoreAt(command, io);
  try {
    const { namespace, cluster, clusterId, last } = command;
    const all = await survey(store, {
      prefix: namespace === undefined ? '' : `${namespace}/${cluster === undefined ? '' : `${cluster}/`}`,
      only: (held) => cluster === undefined || held.cluster === cluster,
      max: clusterId === undefined ? last : Number.POSITIVE_INFINITY,
      signal,
    });
    const holdings = clusterId === undefined ? all : await narrowToId(store, all, { clusterId, last }, signal);
    const archives = withFacts(store, holdings.newest, { signal });
    const folders = await findChanges(store, command, noteTo(io), signal);
    if (command.json) return await writeJson(store, holdings, archives, folders, write);
    const listed = await writeTable(store, holdings, archives, command, write);
    const pasts = await readHistories(store, clusterId === undefined ? listed : [], { keys, signal });
    writeChangesAndAdvice(command, { listed, folders, pasts }, write);
  } finally {
    store.close();
  }
}

interface Found {
  readonly listed: readonly KnownArchive[];
  readonly folders: readonly SurveyedFolder[];
  readonly pasts: ReadonlyMap<string, readonly ClusterHistory[]>;
}

const clusterOf = ({ namespace, cluster }: { readonly namespace: string; readonly cluster: string }) =>
  `${namespace}/${cluster}`;

function writeChangesAndAdvice(command: ListCommand, { listed, folders, pasts }: Found, write: Write) {
  const byCluster = Map.groupBy(listed, ({ held }) => clusterOf(held));
  const planes = new Map([...byCluster].filter(([name, own]) => isControlPlane(own, pasts.get(name) ?? [])));
  const lost = [...pasts].map(([name, histories]) => (planes.has(name) ? '' : adviseLost(name, histories))).join('');
  const unwanted = [...pasts.values()].flatMap(listUnwanted);
  const isWanted = (cluster: string, place: string) =>
    !planes.has(cluster) &&
    !unwanted.some(({ folder, snapshots }) => folder?.folder === place || snapshots.some(({ key }) => key === place));
  // Beside a lost history, the newest archive and the newest changes are those of its successor.
  if (lost === '') write(adviseArchive(listed.filter(({ held }) => isWanted(clusterOf(held), held.key))));
  const isIdGiven = command.clusterId !== undefined;
  const advice = writeChanges(
    folders,
    { isIdGiven, isWanted: (folder) => isWanted(clusterOf(folder), folder.folder) },
    write,
  );
  write(lost || advice);
  for (const [name, own] of planes) {
    const histories = pasts.get(name) ?? [];
    write(describeLost(name, histories));
    write(own.some(isGood) ? adviseControlPlane(command, name, histories) : noneGood);
  }
}

/**
 * Histories of an etcd that kept its ID through a restore differ only in their suffix, which archives do not record.
 */
async function narrowToId(
  store: Store,
  all: StoreHoldings,
  { clusterId, last }: { readonly clusterId: string; readonly last: number },
  signal: AbortSignal,
): Promise<StoreHoldings> {
  const own: KnownArchive['held'][] = [];
  for await (const { held, facts } of withFacts(store, all.newest, { signal }))
    if (facts?.clusterId === clusterId.split('-')[0]) own.push(held);
  const bytes = own.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  return { ...all, count: own.length, bytes, newest: own.slice(-last) };
}

async function findChanges(
  store: Store,
  command: ListCommand,
  note: Write,
  signal: AbortSignal,
): Promise<SurveyedFolder[]> {
  const folders: SurveyedFolder[] = [];
  try {
    for await (const folder of surveyChanges(store, command, { signal, skipsEncrypted: true })) folders.push(folder);
  } catch (error) {
    // A user who archives no changes may have granted only the namespace's own prefix.
    if (!(error instanceof StoreError) || error.code !== 'STORE_ACCESS_DENIED') throw error;
    note('the credentials may not list NAMESPACE.changes/, so archived changes are left out');
  }
  return folders.filter(({ folder }) => command.clusterId === undefined || basename(folder) === command.clusterId);
}

async function writeJson(
  { location }: Store,
  { count, bytes, others }: StoreHoldings,
  archives: AsyncIterable<KnownArchive>,
  folders: readonly SurveyedFolder[],
  write: Write,
): Promise<void> {
  write(`${JSON.stringify({ location, count, bytes, others }).slice(0, -1)},"archives":[`);
  let comma = '\n';
  for await (const { held, facts, stranger } of archives) {
    const { key, namespace, cluster, snapshot, sizeBytes, takenAt, isCold } = held;
    write(
      `${comma}${JSON.stringify({ ...facts, stranger, key, namespace, cluster, snapshot, sizeBytes, takenAt, isCold })}`,
    );
    comma = ',\n';
  }
  const times = ['safeUntil', 'time', 'from', 'until'];
  const formatTimes = (name: string, value: unknown) =>
    times.includes(name) ? (value ? new Date(value as number).toISOString() : undefined) : value;
  write(`\n]${folders.length === 0 ? '' : `,"changes":${JSON.stringify(folders, formatTimes)}`}}\n`);
}

/** Wide enough for usual values. A longer one only shifts its own line. */
const columns = { TAKEN: 20, SIZE: 10, REVISION: 10, KEYS: 9, ENGINE: 8, PROVEN: 20 } as const;

/** Resolves to the archives that Raftsman wrote. */
async function writeTable(
  { location }: Store,
  { count, bytes, others, newest }: StoreHoldings,
  archives: AsyncIterable<KnownArchive>,
  { namespace, cluster }: ListCommand,
  write: Write,
): Promise<KnownArchive[]> {
  const row = (cells: readonly string[], key: string) =>
    write(
      `${Object.values(columns).reduce((line, width, at) => `${line}${(cells[at] ?? '').padEnd(width)}  `, '')}${key}\n`,
    );
  if (newest.length > 0) row(Object.keys(columns), 'KEY');
  const own: KnownArchive[] = [];
  for await (const archive of archives) {
    const { held, stranger, facts = {} as NonNullable<KnownArchive['facts']> } = archive;
    const { revision = '-', keys = '-', engine = '-', verification } = facts;
    const cells = [timestamp(held.takenAt), formatSize(held.sizeBytes), revision, keys, engine];
    const proven = verification && judgeUse(archive).fault !== 'Damaged' ? timestamp(new Date(verification.time)) : '-';
    const remark = describeFault(archive);
    row([...cells.map(String), proven], `${held.key}${remark ? ` (${remark})` : ''}`);
    if (!stranger) own.push(archive);
  }
  const of = cluster === undefined ? (namespace === undefined ? '' : ` of namespace ${namespace}`) : ` of ${cluster}`;
  const shown = count > newest.length ? `; the newest ${newest.length} are shown, --last N shows more` : '';
  const beside = others === 0 ? '' : `, and ${others} ${others === 1 ? 'file' : 'files'} that Raftsman did not write`;
  write(
    `${count === 0 ? 'no archive' : count === 1 ? '1 archive' : `${count} archives`}${of} (${formatSize(bytes)}) in ${location}${beside}${shown}\n`,
  );
  return own;
}

/** Why a restore that names this archive would fail, or give other data than the user expects. */
function describeFault(known: KnownArchive): string | undefined {
  const { fault, why } = judgeUse(known);
  const words = {
    Foreign: `not by Raftsman: ${known.stranger}`,
    Damaged: 'damaged: its last verification could not restore it',
    Outvoted: `outvoted: it ${why}`,
    GivenUp: `given up: restore ${known.facts?.givenUpBy} has replaced these data`,
  };
  return fault ? words[fault] : known.held.isCold ? 'cold: thaw it before a restore' : undefined;
}

const isGood = (archive: KnownArchive): boolean => judgeUse(archive).whole === 'Yes';
const noneGood = '\nNone of these archives is good. Look for older ones with --last, or for a copy in another store.\n';

function adviseArchive(listed: readonly KnownArchive[]): string {
  if (listed.length === 0) return '';
  const last = listed.findLast(isGood);
  if (last === undefined) return noneGood;
  return `\nTo restore one, name its key in a RaftRestore, beside the name of its RaftSnapshotStore:\n  spec: {source: {archive: {storeName: NAME, key: ${last.held.key}}}, target: …}\n`;
}

/** By `namespace/cluster`, for the clusters of these archives. */
async function readHistories(store: Store, archives: readonly KnownArchive[], options: PastOptions) {
  const names = archives.flatMap(({ held, facts }) => (facts?.revision ? [clusterOf(held)] : []));
  const found = new Map<string, readonly ClusterHistory[]>();
  for (const name of new Set(names))
    found.set(name, (await readExaminedPast(store, `${name}/`, { ...options, skipsEncrypted: true })).histories);
  return found;
}

/** Empty unless the cluster has a lost history. */
function describeLost(name: string, histories: readonly ClusterHistory[]): string {
  const lost = findLostHistory(histories);
  if (lost === undefined) return '';
  const [passedOver] = describeEmptyStarts(histories);
  const why = passedOver
    ? `The newer ${passedOver}.`
    : "By the store's records, its newest archives do not continue that one.";
  const unread = histories.find(({ whyUnread }) => whyUnread)?.whyUnread;
  const caveat = unread
    ? `The data of the histories could not be compared (${unread}). If you have restored this etcd yourself, take the newest one instead.\n`
    : '';
  return `
${name} has a lost history, ${lost.id}, up to revision ${lost.last.revision} of ${timestamp(new Date(lost.last.time))}.
${why}
${caveat}`;
}

/** For a cluster that the operator restores. Empty unless it has a lost history. */
function adviseLost(name: string, histories: readonly ClusterHistory[]): string {
  const lost = findLostHistory(histories);
  if (lost === undefined) return '';
  const [namespace, cluster] = name.split('/');
  const { id, kubernetes } = lost;
  const withoutKubernetes = kubernetes
    ? `If that Kubernetes is down:\n  raftsman archive export --store FILE --cluster ${name} --cluster-id ${id} --to snapshot.db\n`
    : '';
  return `${describeLost(name, histories)}To restore the lost history, with the NAME of the RaftSnapshotStore:
  kubectl raftsman restore ${cluster} -n ${namespace} last moment --store NAME --cluster-id ${id}
  spec: {source: {moment: {storeName: NAME, clusterName: ${cluster}, clusterId: "${id}", last: true}}, target: …}
${withoutKubernetes}`;
}

/** Returns what to type to restore a moment. */
function writeChanges(
  folders: readonly SurveyedFolder[],
  { isIdGiven, isWanted }: { readonly isIdGiven: boolean; readonly isWanted: (folder: SurveyedFolder) => boolean },
  write: Write,
): string {
  if (folders.length === 0) return '';
  const formatTime = (time: number) => (time > 0 ? timestamp(new Date(time)) : '-');
  const row = (since: string, until: string, revisions: string, size: string, rest: string) =>
    write(`${since.padEnd(20)}  ${until.padEnd(20)}  ${revisions.padEnd(21)}  ${size.padEnd(10)}  ${rest}\n`);
  write('\nArchived changes:\n');
  row('ANY-MOMENT-SINCE', 'UNTIL', 'REVISIONS', 'SIZE', 'FOLDER');
  let advice = '';
  for (const surveyed of folders)
    for (const { first, last, safeUntil, bytes, earliest, gapBefore: gap } of surveyed.runs) {
      const { folder, cluster } = surveyed;
      if (gap !== undefined) {
        const revisions = `${gap.afterRevision + 1}-${gap.nextRevision - 1}`;
        row(
          'gap',
          '-',
          revisions,
          '-',
          gap.isClosed ? "closed by a snapshot's old revisions" : `not archived after ${formatTime(gap.from)}`,
        );
      }
      const revisions = `${earliest?.revision ?? Math.min(first, last)}-${last}`;
      row(
        earliest ? formatTime(earliest.time) : 'no snapshot',
        formatTime(safeUntil),
        revisions,
        formatSize(bytes),
        folder,
      );
      const needsId = isIdGiven || folders.some((other) => other.cluster === cluster && other.folder !== folder);
      if (earliest && isWanted(surveyed))
        advice = `clusterName: ${cluster}${needsId ? `, clusterId: "${basename(folder)}"` : ''}, revision: ${last}`;
    }
  for (const { folder, coldObjects } of folders)
    if (coldObjects) write(`Objects in cold storage are left out until you thaw them: ${coldObjects} in ${folder}\n`);
  return (
    advice &&
    `\nTo restore a moment, name its revision or time:\n  spec: {source: {moment: {storeName: NAME, ${advice}}}, target: …}\n`
  );
}
