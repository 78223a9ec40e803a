/** Chooses the objects in a store that lead to a moment of a cluster. `openHistory` reads them. */
import type { StoredChanges } from '../changes/list-changes.ts';
import { expectEngine, timesIn } from '../format/check.ts';
import { readMeta } from '../format/file.ts';
import { type Moment, momentMissing } from '../format/moment.ts';
import type { RevisionTime } from '../format/revision-times.ts';
import { ArchiveError, type Keys } from '../format/types.ts';
import type { Store } from '../stores/store.ts';
import { type Known, survey } from '../stores/survey-archives.ts';
import { isBadArchive, mostRead, mostSeen, newestFirst } from './newest-first.ts';

export interface MomentPlan {
  /** The keys of the objects that make up the history: one archive. */
  readonly objects: readonly [string];
  /** The archived changes that lead from that archive to the moment. Absent if the archive itself has the moment. */
  readonly changes?: PlannedChanges;
  /** When revisions were reached, as other archives of the cluster tell. */
  readonly samples?: readonly Sample[];
}

export interface PlannedChanges {
  readonly folder: string;
  /** The history ends at this revision. */
  readonly until: number;
  /** The objects that the folder had for it. Without them, or if one is gone, `openHistory` lists the folder. */
  readonly objects?: readonly StoredChanges[];
}

/** A cluster that was created again has the same prefix, but another ID and other revisions. */
interface Sample extends RevisionTime {
  readonly clusterId: string | undefined;
}

/** An archive, and the newest revision in it. */
interface Candidate extends Sample {
  readonly key: string;
}

interface PlanOptions {
  /** For archives that are encrypted. */
  readonly keys?: Keys | undefined;
  readonly signal: AbortSignal;
}

/**
 * At least one plan, the likeliest first: only its history shows whether a plan has the moment, or whether that was compacted.
 * `prefix`: `namespace/cluster/`. Throws `ARCHIVE_MOMENT_MISSING` if no archive can have the moment.
 */
export async function planMoment(
  store: Store,
  prefix: string,
  moment: Moment,
  options: PlanOptions,
): Promise<readonly MomentPlan[]> {
  const { signal } = options;
  const known: Candidate[] = [];
  const listed = await survey(store, { prefix, most: mostSeen, signal });
  for await (const one of newestFirst(store, listed.newest, { signal })) {
    const candidate = await readCandidate(store, one, options);
    if (candidate === undefined) continue;
    known.push(candidate);
    if (isEnough(known, moment)) break;
  }
  const [newest] = known;
  if (newest === undefined) throw momentMissing(`${store.location} has no archive of ${prefix.slice(0, -1)}`);
  const likely = orderCandidates(known, moment);
  if (likely.length === 0) throw tooNewError(newest, moment);
  return likely.map(({ key }) => ({ objects: [key], samples: known }));
}

/**
 * The newest archive in the store's list, or undefined. Unlike the moment `last`, this skips nothing: a user who looks at the newest archive
 * has to learn that it is bad, and can read one that another program has written.
 */
export async function planNewest(store: Store, prefix: string, signal: AbortSignal): Promise<MomentPlan | undefined> {
  const [newest] = (await survey(store, { prefix, most: 1, signal })).newest;
  return newest && { objects: [newest.key] };
}

/** Undefined for a file that is no archive. */
async function readCandidate(
  store: Store,
  { held, facts, stranger }: Known,
  { keys, signal }: PlanOptions,
): Promise<Candidate | undefined> {
  if (stranger !== undefined) return undefined;
  const { key, takenAt } = held;
  const { revision, clusterId } = facts ?? {};
  if (revision !== undefined) return { key, clusterId, time: takenAt.getTime(), revision };
  // Archives have no facts beside them if the credentials may not write or read those.
  const meta = await readMeta((await store.get(key, { signal })).chunks, keys).catch((error: unknown) => {
    if (error instanceof ArchiveError && isBadArchive(error)) return undefined;
    throw error;
  });
  const last = meta && timesIn(meta).at(-1);
  return last && { key, clusterId: expectEngine(meta, 'Etcd').clusterId, ...last };
}

const contains = (one: Candidate, moment: Moment): boolean =>
  moment.kind === 'revision' ? one.revision >= moment.revision : moment.kind !== 'time' || one.time > moment.time;

/** `known`: the newest first. The archive after those that may contain the moment is known as well. */
function isEnough(known: readonly Candidate[], moment: Moment): boolean {
  if (moment.kind === 'last' || moment.kind === 'beforeDeletion') return known.length === mostRead;
  // A cluster that was created again begins with low revisions. So archives before it may contain a higher one.
  return !contains(known.at(-1)!, moment) && (moment.kind === 'time' || known.some((one) => contains(one, moment)));
}

/**
 * The archives to read, the likeliest first. The older an archive is, the less was compacted after the moment. A deletion is looked for in
 * the newest archive first, since the newest deletion counts.
 */
function orderCandidates(known: readonly Candidate[], moment: Moment): readonly Candidate[] {
  if (moment.kind === 'last' || moment.kind === 'beforeDeletion') return known;
  const [first, ...newer] = known.filter((one) => contains(one, moment)).toReversed();
  if (first === undefined) return [];
  // At the requested time, nothing may have changed since the archive before.
  const before = moment.kind === 'time' ? known.slice(known.indexOf(first) + 1) : [];
  return [first, ...before, ...newer].slice(0, mostRead);
}

function tooNewError({ key, time, revision }: Candidate, moment: Moment): ArchiveError {
  const what = moment.kind === 'revision' ? `revision ${moment.revision}` : 'that time';
  return momentMissing(
    `no archive was taken after ${what}: the newest one, "${key}", has revision ${revision} of ${new Date(time).toISOString()}. If the cluster still runs, take a snapshot of it first`,
  );
}
