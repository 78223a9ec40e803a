/** Tells whether a store has backups of a cluster, and whether its last moment can be chosen without a person. */

import { upTo } from '../../api/conditions.ts';
import { MAX_OTHER_NAMES } from '../../api/first-start.ts';
import { parseRestores } from '../../base/given-up.ts';
import { eachChangeObject } from '../changes/list-changes.ts';
import type { FoundBackups, HistorySpan } from '../contract/found-backups.ts';
import { ArchiveError } from '../format/types.ts';
import { eachClusterName } from '../stores/cluster-names.ts';
import { type Store, StoreError } from '../stores/store.ts';
import { chooseHistory, describeHistories } from './choose-history.ts';
import { type ClusterPast, findHistoryOf, type PastOptions } from './cluster-past.ts';
import { readExaminedPast } from './examined-past.ts';
import { type ClusterHistory, clusterIdIn, isBlank } from './histories.ts';
import { describeEmptyStarts } from './kubernetes-histories.ts';
import { haveOverlapped } from './other-clusters.ts';

const MAX_OFFERED = 3;
/** The result of a Job has little room. */
const MAX_SPANS = 8;
const MAX_WHY = 1500;

/**
 * Like `findBackups`, but a missing right to list is an answer, and a store without backups says which other names it
 * has.
 */
export async function askForBackups(store: Store, prefix: string, options: PastOptions): Promise<FoundBackups> {
  try {
    const found = await findBackups(store, prefix, options);
    const otherNames = found.kind === 'None' ? await listOtherNames(store, prefix, options) : [];
    return otherNames.length > 0 ? { kind: 'None', otherNames } : found;
  } catch (error) {
    // A store that lists an archive, and does not give it out, must not pass for one without backups.
    if (!lacksRight(error) || (await mayList(store, prefix, options))) throw error;
    return { kind: 'Denied', why: upTo(MAX_WHY, error.message) };
  }
}

const lacksRight = (error: unknown): error is StoreError => error instanceof StoreError && error.lacksRight === true;

async function mayList(store: Store, prefix: string, { signal }: PastOptions): Promise<boolean> {
  try {
    for await (const _ of store.list(prefix, { signal })) break;
    return true;
  } catch (error) {
    if (lacksRight(error)) return false;
    throw error;
  }
}

async function listOtherNames(store: Store, prefix: string, { signal }: PastOptions): Promise<string[]> {
  const [namespace = '', own] = prefix.split('/');
  const names = new Set<string>();
  try {
    for await (const name of eachClusterName(store, namespace, { signal })) {
      if (name !== own) names.add(name);
      if (names.size === MAX_OTHER_NAMES) break;
    }
  } catch (error) {
    // The credentials may be limited to the cluster's own prefix.
    if (!(error instanceof StoreError)) throw error;
  }
  return [...names];
}

/** `prefix`: `namespace/cluster/`. Throws if the archives cannot be listed. */
export async function findBackups(store: Store, prefix: string, options: PastOptions): Promise<FoundBackups> {
  const { signal } = options;
  const past = await readExaminedPast(store, prefix, options);
  const { histories, lacksChanges, newestArchive: archive } = past;
  if (archive === undefined && !past.cold?.length && !(await hasChanges(past))) return { kind: 'None' };
  const [newest] = histories;
  const { writtenAt, ...end } = await readEnd(store, newest, signal);
  const spans = histories
    .filter((history) => history === newest || !isBlank(history))
    .slice(0, MAX_SPANS)
    .map((history) => ({ ...toSpan(history), ...(history === newest && end) }));
  const why = explainUnclearBackup(past);
  if (why === undefined) {
    const times = {
      datedAt: end.until,
      writtenAt: Math.max(writtenAt, end.until, archive?.modifiedAt?.getTime() ?? 0),
    };
    return { kind: 'One', clusterId: clusterIdIn(newest!), ...times, spans };
  }
  const offered = histories.filter(({ snapshots }) => snapshots.length > 0).slice(0, MAX_OFFERED);
  const unknownUntil = archive && !findHistoryOf(past, archive.key) ? archive.takenAt.getTime() : past.cold?.[0]?.time;
  return {
    kind: 'Unclear',
    why: upTo(MAX_WHY, why),
    histories: offered.map(({ id }) => id),
    spans,
    unknownUntil,
    lacksChanges,
  };
}

/** A store's only history is not listed to its end until here. */
async function readEnd(store: Store, history: ClusterHistory | undefined, signal: AbortSignal) {
  const end = { until: history?.last.time ?? 0, revision: history?.last.revision ?? 0, writtenAt: 0 };
  if (history?.folder === undefined) return end;
  const reaching = history.snapshots[0]?.revision;
  for await (const object of eachChangeObject(store, history.folder.folder, { reaching, signal })) {
    end.until = Math.max(end.until, object.safeUntil);
    end.revision = Math.max(end.revision, object.last);
    end.writtenAt = Math.max(end.writtenAt, object.modifiedAt?.getTime() ?? 0);
  }
  return end;
}

function toSpan({ id, first, last, snapshots, origin }: ClusterHistory): HistorySpan {
  const descents = snapshots.flatMap(({ descent }) => descent ?? []);
  const since = descents.at(-1)?.since;
  return {
    id,
    from: first.time,
    until: last.time,
    revision: last.revision,
    createdAt: since === undefined ? parseRestores(origin?.restores ?? '')?.since : Date.parse(since),
    isRestored: origin?.restores !== undefined || descents.some(({ isRestored }) => isRestored),
    fork: descents[0]?.fork,
    ...(snapshots.length === 0 && { lacksSnapshot: true }),
  };
}

/** Changes without a snapshot cannot be restored, but they prove that the cluster had data. */
async function hasChanges(past: ClusterPast): Promise<boolean> {
  for (const history of past.histories) {
    const reach = history.folder && (await past.reach(history.folder, history.folder.opening));
    if (!isBlank(history) || (reach && (reach.last > 1 || reach.beyond.length > 0))) return true;
  }
  return false;
}

function explainUnclearBackup(past: ClusterPast): string | undefined {
  const { histories, newestArchive: archive } = past;
  if (archive === undefined) return 'it has archived changes, but no snapshot that they build on';
  if (findHistoryOf(past, archive.key) === undefined)
    return `its newest archive, ${archive.key}, is damaged, in cold storage, of a member whose data differed, or of another program`;
  if (past.lacksChanges) return 'the credentials may not list archived changes, which may be newer than the snapshots';
  // `last` says what it passes over, and no user would read that here.
  const [passedOver] = describeEmptyStarts(histories);
  if (passedOver !== undefined) return `${passedOver}. ${describeHistories(histories)}`;
  try {
    const { history } = chooseHistory(histories, { kind: 'last' }, {})[0]!;
    if (history.snapshots.length > 0 && history.snapshots.every(({ isDamaged }) => isDamaged))
      return `a verification has found each snapshot of its newest history damaged, such as ${history.snapshots[0]!.key}`;
    const beside = histories.filter((other) => !isBlank(other) && haveOverlapped(other, history));
    if (beside.length === 0) return undefined;
    return `several clusters with this name have run at the same time. ${describeHistories([history, ...beside])}`;
  } catch (error) {
    if (error instanceof ArchiveError) return error.message;
    throw error;
  }
}
