/** Finds the archive of a cluster whose history contains a moment, and verifies it. */
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { EngineType } from '../../api/engine.ts';
import { expectEngine, timesIn } from '../../archives/format/check.ts';
import { readMeta } from '../../archives/format/file.ts';
import { joinTimes, type RevisionTime } from '../../archives/format/revision-times.ts';
import { ArchiveError, type ArchiveMeta } from '../../archives/format/types.ts';
import type { ArchiveResult } from '../../archives/job-result.ts';
import { stateForms } from '../../archives/state/state-forms.ts';
import { type Known, survey } from '../../archives/stores/survey-archives.ts';
import { factsAt, type Moment, missing, narrowMoment } from './find-moment.ts';
import type { Work } from './job.ts';
import { isBad, mostRead, mostSeen, newestFirst } from './newest-archive.ts';
import { verifyStored } from './verify-stored.ts';

export interface MomentWork extends Omit<Work, 'key'> {
  /** `namespace/cluster/`. */
  readonly prefix: string;
  /** The engine that the data are restored to. */
  readonly engine: string;
}

/** An archive, and the newest revision in it. */
interface Candidate extends RevisionTime {
  readonly key: string;
  readonly clusterId: string | undefined;
}

/** The result has revision, keys and hash of the moment, and not those of the whole archive. */
export async function momentInArchives(work: MomentWork, moment: Moment): Promise<ArchiveResult> {
  const { store, prefix, engine, signal } = work;
  const known: Candidate[] = [];
  const found = await survey(store, { prefix, most: mostSeen, signal });
  for await (const one of newestFirst(store, found.newest, { signal })) {
    const candidate = await candidateOf(work, one);
    if (candidate === undefined) continue;
    known.push(candidate);
    if (isEnough(known, moment)) break;
  }
  const [newest] = known;
  if (newest === undefined) throw missing(`${store.location} has no archive of ${prefix.slice(0, -1)}`);
  const refusals: string[] = [];
  let wanted = moment;
  for (const { key } of inOrder(known, moment)) {
    const examine = async (state: FileHandle, meta: ArchiveMeta) => {
      const { engine: form, clusterId } = expectEngine(meta, engine);
      const history = await stateForms[form as EngineType].openHistory(state);
      // The other archives of the same cluster also say which revision was reached when.
      const times = joinTimes(
        [...known.filter((one) => one.clusterId === clusterId), ...timesIn(meta)],
        history.newest,
      );
      return factsAt(history, times, wanted, { folder: tmpdir(), signal });
    };
    try {
      const result = await verifyStored({ ...work, key, expected: { engine }, examine });
      return { ...result, notes: [...(result.notes ?? []), ...refusals] };
    } catch (error) {
      if (!isBad(error)) throw error;
      wanted = narrowMoment(wanted, error);
      refusals.push(`${key}: ${error.message}`);
    }
  }
  throw refusals.length === 0
    ? tooNew(newest, moment)
    : missing(
        `${refusals.join('; ')}. kubectl raftsman snapshots lists the backups, and raftsman archive log (in the npm package) the changes in one`,
      );
}

/** Undefined for a file that is no archive. */
async function candidateOf(
  { store, keys, signal }: MomentWork,
  { held, facts, stranger }: Known,
): Promise<Candidate | undefined> {
  if (stranger !== undefined) return undefined;
  const { key, takenAt } = held;
  const { revision, clusterId } = facts ?? {};
  if (revision !== undefined) return { key, clusterId, time: takenAt.getTime(), revision };
  // Archives have no facts beside them if the credentials may not write or read those.
  const meta = await readMeta((await store.get(key, { signal })).chunks, keys).catch((error: unknown) => {
    if (error instanceof ArchiveError && isBad(error)) return undefined;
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
function inOrder(known: readonly Candidate[], moment: Moment): readonly Candidate[] {
  if (moment.kind === 'last' || moment.kind === 'beforeDeletion') return known;
  const [first, ...newer] = known.filter((one) => contains(one, moment)).toReversed();
  if (first === undefined) return [];
  // At the requested time, nothing may have changed since the archive before.
  const before = moment.kind === 'time' ? known.slice(known.indexOf(first) + 1) : [];
  return [first, ...before, ...newer].slice(0, mostRead);
}

function tooNew({ key, time, revision }: Candidate, moment: Moment): ArchiveError {
  const what = moment.kind === 'revision' ? `revision ${moment.revision}` : 'that time';
  return missing(
    `no archive was taken after ${what}: the newest one, "${key}", has revision ${revision} of ${new Date(time).toISOString()}. If the cluster still runs, take a snapshot of it first`,
  );
}
