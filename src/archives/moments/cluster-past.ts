/**
 * Reads what a store has under one cluster's name: the facts of its snapshots, and where its folders of changes begin
 * and end.
 */

import type { RevisionTime } from '../../base/revision-times.ts';
import { isMarker, toChangesPrefix } from '../changes/change-keys.ts';
import { findReach, type Reach, type ReachOptions } from '../changes/find-reach.ts';
import { eachChangeObject, listFolders } from '../changes/list-changes.ts';
import { isTaken, timesIn } from '../format/check.ts';
import { readMeta } from '../format/file.ts';
import type { Keys } from '../format/types.ts';
import type { MomentPlan } from '../state/open-history.ts';
import { newestIsCold } from '../stores/cold-objects.ts';
import { type HistoryOrigin, readOrigins } from '../stores/history-origins.ts';
import { judgeUse } from '../stores/judge-use.ts';
import { isColdError, type Store, type StoredObject, StoreError } from '../stores/store.ts';
import { type KnownArchive, type StoredArchive, survey, withFacts } from '../stores/survey-archives.ts';
import { type Candidate, type ClusterHistory, clusterIdIn, type Folder, groupHistories } from './histories.ts';
import { isBadArchive, isKeyError, MAX_SEEN, newestFirst } from './newest-first.ts';
import { type Span, sampleSnapshots } from './sample-snapshots.ts';

export interface PastOptions {
  /** For archives that are encrypted. */
  readonly keys?: Keys | undefined;
  /** Leaves out archives without facts whose key is missing, also if they are the newest. */
  readonly skipsEncrypted?: boolean;
  /**
   * What a question is about, beside the newest data. Far from both, only samples of the snapshots are read. A restore
   * names none: it must notice even one snapshot of another cluster.
   */
  readonly focus?: Span | undefined;
  readonly signal: AbortSignal;
}

/** How far the clocks of the pods that take snapshots and archive changes may be apart. */
export const CLOCKS_APART_MS = 600_000;

/** How many of the newest snapshots every question reads. */
const ALWAYS_READ = 200;

/** A snapshot or an origin in cold storage, of which only the list tells anything. */
interface ColdObject {
  readonly key: string;
  readonly time: number;
}

export interface ClusterPast {
  /** The newest first. */
  readonly histories: readonly ClusterHistory[];
  /** By the store's list alone, so it may be in none of the histories. */
  readonly newestArchive?: StoredArchive | undefined;
  /** What a user has to know about any moment that is found. */
  readonly notes: readonly string[];
  /** They are in none of the histories. The newest first. */
  readonly cold?: readonly ColdObject[];
  /** The credentials may not list the archived changes. */
  readonly lacksChanges?: boolean;
  /** Reads the past again, with all snapshots. Absent unless some are samples. */
  readonly readWhole?: (() => Promise<ClusterPast>) | undefined;
  reach(folder: Folder, from: RevisionTime, isEnough?: ReachOptions['isEnough']): Promise<Reach>;
}

/** `prefix`: `namespace/cluster/`. */
export async function readPast(store: Store, prefix: string, options: PastOptions): Promise<ClusterPast> {
  const { signal } = options;
  const changes = toChangesPrefix(prefix);
  const notes: string[] = [];
  const cold: ColdObject[] = [];
  const { newest: archives } = await survey(store, { prefix, max: MAX_SEEN, signal });
  const snapshots = await readSnapshots(store, archives, options, notes, cold);
  const onCold = (id: string, { key, modifiedAt }: StoredObject) => {
    // Until a history has a snapshot, only its origin tells that a restore has given up earlier data.
    if (!snapshots.some(({ clusterId }) => clusterId === clusterIdIn({ id })))
      cold.push({ key, time: modifiedAt?.getTime() ?? 0 });
  };
  let [folders, origins]: [Folder[], ReadonlyMap<string, HistoryOrigin>] = [[], new Map()];
  let lacksChanges = false;
  try {
    [folders, origins] = await Promise.all([
      readFolders(store, changes, snapshots, signal),
      readOrigins(store, changes, { signal, onCold }),
    ]);
  } catch (error) {
    // A user who archives no changes may have granted only the namespace's own prefix.
    if (!(error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED')) throw error;
    lacksChanges = true;
    notes.push(`the credentials may not list ${changes}, so archived changes were not looked for`);
  }
  cold.sort((a, b) => b.time - a.time);
  if (cold[0]) notes.push(`objects in cold storage were left out, such as ${cold[0].key}`);
  const guessed = groupHistories(snapshots, folders, origins);
  if (guessed.length > 1)
    for (const [at, folder] of folders.entries()) {
      const isAlone = folders.every((other) => other === folder || other.clusterId !== folder.clusterId);
      const newest = isAlone ? guessed.find((history) => history.folder === folder)!.snapshots[0] : undefined;
      folders[at] = { ...folder, end: await readEnd(store, folder, newest?.revision, signal) };
    }
  return {
    histories: guessed.length > 1 ? groupHistories(snapshots, folders, origins) : guessed,
    newestArchive: archives.at(-1),
    notes,
    cold,
    lacksChanges,
    readWhole: snapshots.some(({ isSample }) => isSample)
      ? () => readPast(store, prefix, { ...options, focus: undefined })
      : undefined,
    reach: ({ folder }, { revision }, isEnough) => findReach(store, folder, revision, { isEnough, signal }),
  };
}

export const findHistoryOf = ({ histories }: ClusterPast, key: string): ClusterHistory | undefined =>
  histories.find(({ snapshots }) => snapshots.some((snapshot) => snapshot.key === key));

/**
 * For a user who wants the newest data up to `notAfter`. Throws `STORE_KEY_COLD` if an object in cold storage may have
 * newer ones than the plan.
 * `clusterId`: the history that the user has named.
 */
export function expectNoNewerCold(
  past: ClusterPast,
  { objects: [key], changes }: MomentPlan,
  clusterId: string | undefined,
  notAfter = Number.POSITIVE_INFINITY,
): void {
  const base = findHistoryOf(past, key)?.snapshots.find((snapshot) => snapshot.key === key);
  if (base === undefined) return;
  const reached = (changes?.objects ?? []).reduce((latest, object) => Math.max(latest, object.safeUntil), base.time);
  const successors = clusterId === undefined ? [] : past.histories.filter(({ first }) => first.time > reached);
  const end = Math.min(notAfter, ...successors.map(({ first }) => first.time));
  const newer = past.cold?.find(({ time }) => reached < time && time <= end);
  if (newer) throw newestIsCold(newer.key);
}

async function readFolders(
  store: Store,
  prefix: string,
  snapshots: readonly Candidate[],
  signal: AbortSignal,
): Promise<Folder[]> {
  const folders: Folder[] = [];
  for (const { folder, clusterId } of await listFolders(store, prefix, { signal })) {
    const newest = snapshots.find((snapshot) => snapshot.clusterId === clusterId);
    // A folder that begins with many deleted objects seems empty on a server that ends its lists early.
    const found =
      (await readOpening(store, folder, 0, signal)) ??
      (newest && (await readOpening(store, folder, newest.revision, signal)));
    if (found !== undefined) folders.push({ folder, clusterId, ...found });
  }
  return folders;
}

/** Only the first objects are listed. One that was written while the pod caught up may have no safe time. */
async function readOpening(store: Store, folder: string, reaching: number, signal: AbortSignal) {
  let found: Pick<Folder, 'after' | 'opening'> | undefined;
  for await (const { first, last, safeUntil, modifiedAt } of eachChangeObject(store, folder, { reaching, signal })) {
    const opening = { revision: last, time: safeUntil || (modifiedAt?.getTime() ?? 0) };
    found = { after: found?.after ?? first - 1, opening };
    if (safeUntil > 0) break;
  }
  return found;
}

async function readEnd(store: Store, { folder, opening }: Folder, reaching: number | undefined, signal: AbortSignal) {
  const end = { ...opening, hasChanges: false };
  for await (const object of eachChangeObject(store, folder, { reaching, signal })) {
    end.time = Math.max(end.time, object.safeUntil);
    end.revision = Math.max(end.revision, object.last);
    end.hasChanges ||= !isMarker(object);
  }
  return end;
}

/** The newest first, and then the samples. A sample that cannot be read is left to the caller to explain. */
async function* readKnown(
  store: Store,
  archives: readonly StoredArchive[],
  options: PastOptions,
): AsyncGenerator<KnownArchive & { readonly isSample?: true; readonly sound?: Candidate | undefined }> {
  const { focus, signal } = options;
  const old = focus ? archives.slice(0, -ALWAYS_READ) : [];
  yield* newestFirst(store, archives.slice(old.length), { signal });
  const readSample = async (known: KnownArchive) => {
    const isUsable = judgeUse(known).moments === 'Yes' && !known.held.isCold;
    const sound = isUsable ? await readCandidate(store, known, options).catch(() => undefined) : undefined;
    return { ...known, sound, isSample: true } as const;
  };
  yield* await sampleSnapshots(old, focus ?? {}, (some) =>
    Array.fromAsync(withFacts(store, some, { signal }), readSample),
  );
}

/** The newest first. */
async function readSnapshots(
  store: Store,
  archives: readonly StoredArchive[],
  options: PastOptions,
  notes: string[],
  cold: ColdObject[],
): Promise<Candidate[]> {
  const snapshots: Candidate[] = [];
  let sealed: string | undefined;
  let outvoted: string | undefined;
  for await (const { isSample, sound, ...known } of readKnown(store, archives, options)) {
    const { moments, fault, why } = judgeUse(known);
    if (fault === 'Outvoted' && snapshots.length === 0) outvoted ??= `${known.held.key} was left out: it ${why}`;
    if (moments === 'No') continue;
    try {
      const candidate = sound ?? (await readCandidate(store, known, options));
      if (candidate) snapshots.push({ ...candidate, isSample, ...(moments !== 'Yes' && { isDamaged: true }) });
    } catch (error) {
      if (isColdError(error)) cold.push({ key: known.held.key, time: known.held.takenAt.getTime() });
      if (isBadArchive(error) && snapshots.length === 0) notes.push(`${known.held.key}: ${error.message}`);
      if (isColdError(error) || isBadArchive(error)) continue;
      // An older archive would hide that the key of the newest one is missing.
      if (!isKeyError(error) || (snapshots.length === 0 && !options.skipsEncrypted)) throw error;
      sealed ??= known.held.key;
    }
  }
  if (outvoted !== undefined) notes.push(outvoted);
  if (sealed !== undefined) notes.push(`archives whose encryption key is missing were left out, such as ${sealed}`);
  return snapshots.sort((a, b) => b.time - a.time);
}

/** Undefined for a file that is no archive. */
async function readCandidate(
  store: Store,
  { held, facts }: KnownArchive,
  { keys, signal }: PastOptions,
): Promise<Candidate | undefined> {
  const { key, takenAt } = held;
  const { revision, clusterId, givenUpBy, compactedRevision: oldest } = facts ?? {};
  // The revision of an etcd's snapshot is that of its newest record, and a compaction may have removed later deletions.
  if (revision !== undefined)
    return {
      key,
      clusterId,
      time: takenAt.getTime(),
      revision: Math.max(revision, oldest ?? 0),
      oldest,
      givenUpBy,
      keys: facts?.keys,
      descent: facts?.descent,
      kubernetesId: facts?.kubernetesId,
      index: facts?.index,
      isCold: held.isCold,
    };
  // Archives have no facts beside them if the credentials may not write or read those.
  const meta = await readMeta((await store.get(key, { signal })).chunks, keys);
  const recorded = meta?.raftsman;
  const last = meta && timesIn(meta).at(-1);
  if (recorded === undefined || !isTaken(recorded) || last === undefined) return undefined;
  const revisions = {
    revision: Math.max(last.revision, recorded.compactedRevision ?? 0),
    oldest: recorded.compactedRevision,
  };
  return { key, clusterId: recorded.clusterId, time: last.time, keys: recorded.keys, ...revisions };
}
