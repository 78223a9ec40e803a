/** Opens the history that `raftsman job put-back` reads: an archive or the archives of a cluster, with the changes behind them, or the members' own. */
import { expectArchive } from '../../archives/format/check.ts';
import { expectRevision, type Moment, momentMissing } from '../../archives/format/moment.ts';
import type { RevisionTimes } from '../../archives/format/revision-times.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import type { AppliedChanges } from '../../archives/job-result.ts';
import { findObject } from '../../archives/kubernetes/find-object.ts';
import { classifyValue } from '../../archives/kubernetes/kubernetes-value.ts';
import { findRevision } from '../../archives/moments/find-moment.ts';
import { tryPlans } from '../../archives/moments/try-plans.ts';
import { type MomentPlan, type OpenedHistory, openHistory } from '../../archives/state/open-history.ts';
import { readKeysAt } from '../../archives/state/records-at.ts';
import type { StateHistory } from '../../archives/state/state-history.ts';
import { environmentOf, type StorePart } from '../../archives/stores/source-and-target.ts';
import type { LiveKeys } from '../../engines/live-keys.ts';
import type { Selection } from '../put-back/selection.ts';
import { findApplied } from './applied-changes.ts';
import { type Job, type Work, withStore } from './job.ts';
import { parseTimes } from './job-flags.ts';
import { parseHints, parseMoment } from './moment-flags.ts';
import { type OpenedMoment, openMomentInMembers } from './moment-of-members.ts';
import { withNearKeys } from './suggest-keys.ts';

export interface Source extends OpenedMoment {
  /** Absent for the members' history. */
  readonly archive?: { readonly key: string; readonly checksum: string; readonly changes?: AppliedChanges };
}

export interface SourceRequest {
  readonly job: Job;
  readonly selection: Selection;
  readonly live: LiveKeys;
}

export async function openSource(request: SourceRequest): Promise<Source> {
  const { job } = request;
  const { key, changes: folder, revision, prefix, before } = job.given;
  const changes = folder === undefined ? undefined : { folder, until: Number(revision) };
  if (key !== undefined) return inStore(job, 'source', (work) => openNamed(request, work, { objects: [key], changes }));
  if (prefix !== undefined) return inStore(job, 'source', (work) => openAmongArchives(request, work, prefix));
  try {
    return await openMomentInMembers(job, async (history, times, moment, signal) =>
      findRevision(history, times, await resolveName(moment, history, request), signal),
    );
  } catch (error) {
    const isCompacted = error instanceof ArchiveError && error.code === 'ARCHIVE_MOMENT_MISSING';
    if (!isCompacted || before === undefined) throw error;
    // The safety snapshot has the history that the members had then.
    const { archive: _, ...source } = await inStore(job, 'target', (work) =>
      openNamed(request, work, { objects: [before] }),
    );
    return source;
  }
}

export const openSafetySnapshot = (job: Job, key: string): Promise<OpenedHistory> =>
  inStore(job, 'target', (work) => readArchive(work, { objects: [key] }));

/** With only one store, both parts are that one. */
const inStore = <T>(job: Job, part: StorePart, use: (work: Work) => Promise<T>): Promise<T> =>
  withStore({ ...job, env: environmentOf(job.env, part) }, use);

function readArchive(
  { store, keys, signal, tracker }: Work,
  plan: MomentPlan,
  timesFor?: Moment,
  seen?: RevisionTimes,
): Promise<OpenedHistory> {
  const onProgress = (bytes: number, totalBytes: number) => tracker.at('Planning', bytes, totalBytes);
  return openHistory(store, plan, { keys, signal, checksumOnly: true, onProgress, timesFor, seen });
}

async function openNamed(request: SourceRequest, work: Work, plan: MomentPlan): Promise<Source> {
  const [key] = plan.objects;
  const moment = parseMoment(request.job.given);
  const source = await openPlan(request, work, plan, moment).catch(async (error: unknown) => {
    throw await withNearKeys(error, work.store, key, work.signal);
  });
  if (source instanceof Error) throw source;
  return source;
}

async function openAmongArchives(request: SourceRequest, work: Work, prefix: string): Promise<Source> {
  const { given } = request.job;
  const archives = { ...work, prefix, ...parseHints(given) };
  const { found, refusals } = await tryPlans(archives, parseMoment(given), (plan, moment) =>
    openPlan(request, work, plan, moment),
  );
  if (found instanceof Error) throw found;
  return { ...found, notes: [...(found.notes ?? []), ...refusals] };
}

/** Throws if this archive lacks the moment. Returns the error instead if no older archive can have it either. */
async function openPlan(
  request: SourceRequest,
  work: Work,
  plan: MomentPlan,
  typed: Moment,
): Promise<Source | ArchiveError> {
  const { job, live } = request;
  const { given, signal } = job;
  const [key] = plan.objects;
  const { history, summary, close, times, ...opened } = await readArchive(work, plan, typed, parseTimes(given));
  let source: Source | undefined;
  try {
    expectArchive(summary, { checksum: given.checksum });
    const moment = await resolveName(typed, history, request);
    if (moment.kind === 'beforeDeletion' && (await isDeletedSince(moment.key, history, live, signal)))
      return momentMissing(
        opened.changes
          ? `key ${JSON.stringify(moment.key)} was deleted after revision ${history.newest}, where the archived changes behind "${key}" end. Name that revision, or use the members' history`
          : `key ${JSON.stringify(moment.key)} was deleted after the archive "${key}" was taken, so no archive has that deletion. Name the last moment of that archive, revision ${history.newest}, or use the members' history`,
      );
    const found = await findRevision(history, times, moment, signal);
    expectRevision(found.revision, history);
    const changes = await findApplied({ history, changes: opened.changes }, found.revision, signal);
    const archive = { key, checksum: summary.checksum, ...(changes && { changes }) };
    source = { ...found, history, times, close, archive };
    return source;
  } finally {
    if (source === undefined) await close();
  }
}

/** If so, a deletion in this history is an earlier one than the user means. */
async function isDeletedSince(
  text: string,
  history: StateHistory,
  live: LiveKeys,
  signal: AbortSignal,
): Promise<boolean> {
  const key = Buffer.from(text).toString('latin1');
  const isAlive = (one: { readonly value: Buffer } | undefined) =>
    one !== undefined && classifyValue(one.value) !== 'terminating';
  for await (const now of live.read({ key })) if (isAlive(now)) return false;
  return isAlive((await readKeysAt(history, history.newest, (one) => one === key, signal)).get(key));
}

const fields = { etcdPrefix: 'spec.target.objects.etcdPrefix', namespace: 'spec.target.objects.namespaces' };

/** Turns the deletion of `KIND/NAME` into that of its key. The keys of Kubernetes begin with a slash. */
async function resolveName(
  moment: Moment,
  history: StateHistory,
  { job: { signal, log }, selection: { objects } }: SourceRequest,
): Promise<Moment> {
  if (objects === undefined || moment.kind !== 'beforeDeletion' || moment.key.startsWith('/')) return moment;
  const { namespaces = [], etcdPrefix } = objects;
  const namespace = namespaces.length === 1 ? namespaces[0] : undefined;
  try {
    const { key } = await findObject(history, moment.key, { namespace, etcdPrefix, fields, signal });
    return { ...moment, key: Buffer.from(key, 'latin1').toString() };
  } catch (error) {
    if (!(error instanceof ArchiveError) || !error.code.startsWith('ARCHIVE_OBJECT_')) throw error;
    // This message names other objects, which a status must not.
    log.warn('cannot find the object', { error });
    if (error.code === 'ARCHIVE_OBJECT_AMBIGUOUS')
      throw new ArchiveError(
        error.code,
        `${moment.key} matches several objects. Name it as KIND/NAME, with its one namespace. The log of the Job lists them`,
      );
    // An older history may have the object.
    throw momentMissing(`this history has no ${moment.key}. The log of the Job has similar names`);
  }
}
