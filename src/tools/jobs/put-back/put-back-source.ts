/**
 * Opens the history that `raftsman job put-back` reads: an archive or the archives of a cluster, with the changes
 * behind them, or the members' own.
 */

import type { AppliedChanges } from '../../../archives/contract/job-result.ts';
import { expectArchive } from '../../../archives/format/check.ts';
import { type Moment, momentMissing } from '../../../archives/format/moment.ts';
import { ArchiveError } from '../../../archives/format/types.ts';
import { LAST_APPLIED } from '../../../archives/kubernetes/clean-object.ts';
import { type FoundObject, findObject } from '../../../archives/kubernetes/find-object.ts';
import { classifyValue } from '../../../archives/kubernetes/kubernetes-value.ts';
import { crdResource, namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import { type FoundRevision, findRevision } from '../../../archives/moments/find-moment.ts';
import { findDeletions } from '../../../archives/moments/key-deletions.ts';
import { openAmongArchives } from '../../../archives/moments/open-archives.ts';
import { type MomentOptions, type OpenedPlan, openMoment } from '../../../archives/moments/open-moment.ts';
import {
  type HistoryOptions,
  type MomentPlan,
  type OpenedHistory,
  openHistory,
} from '../../../archives/state/open-history.ts';
import { readKeysAt } from '../../../archives/state/records-at.ts';
import type { ChangeHistory, StateHistory } from '../../../archives/state/state-history.ts';
import { readWarnings } from '../../../archives/stores/archive-facts.ts';
import { environmentOf, type StorePart } from '../../../archives/stores/source-and-target.ts';
import { decodeTimes } from '../../../base/revision-times.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { PutBackError } from '../../put-back/put-back-way.ts';
import { formatReplace } from '../../put-back/replace-command.ts';
import { findDeletionsEnd, type PutBackSelection } from '../../put-back/selection.ts';
import { type ArchiveWork, type Job, type JobOf, withStore } from '../job.ts';
import { findApplied } from '../moment/applied-changes.ts';
import { type OpenedMoment, openMomentInMembers } from '../moment/moment-of-members.ts';
import { withNearKeys } from './suggest-keys.ts';

export interface PutBackSource extends OpenedMoment {
  /** Absent for the members' history. */
  readonly archive?: { readonly key: string; readonly checksum: string; readonly changes?: AppliedChanges };
}

export interface SourceRequest {
  readonly job: JobOf<'put-back'>;
  readonly selection: PutBackSelection;
  readonly live: LiveKeys;
}

export async function openSource(request: SourceRequest): Promise<PutBackSource> {
  const { job } = request;
  const { archive, prefix, undo: { safetyKey: before } = {} } = job.request;
  if (archive)
    return inStore(job, 'source', (work) =>
      openNamed(request, work, { objects: [archive.key], changes: archive.changes }),
    );
  if (prefix !== undefined) return inStore(job, 'source', (work) => openByPrefix(request, work, prefix));
  try {
    return await openMomentInMembers(job, async (history, times, moment, signal) =>
      findRevision(history, times, await resolveName(moment, history, request, expectDeleted), signal),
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
  inStore(job, 'target', (work) => openHistory(work.store, { objects: [key] }, toOptions(work)));

/** With only one store, both parts are that one. */
const inStore = <T>(job: Job, part: StorePart, use: (work: ArchiveWork) => Promise<T>): Promise<T> =>
  withStore({ ...job, env: environmentOf(job.env, part) }, use);

function toOptions({ keys, signal, tracker }: ArchiveWork): HistoryOptions {
  return {
    keys,
    signal,
    checksumOnly: true,
    onProgress: (bytes, totalBytes) => tracker.at('Planning', bytes, totalBytes),
  };
}

function openNamed(request: SourceRequest, work: ArchiveWork, plan: MomentPlan): Promise<PutBackSource> {
  const { store, signal } = work;
  const [key] = plan.objects;
  return openStored(request, work, async (moment, options) => {
    const opened = await openMoment(store, plan, moment, options).catch(async (error: unknown) => {
      throw await withNearKeys(error, store, key, signal);
    });
    return { ...opened, notes: [...(opened.notes ?? []), ...(await readWarnings(store, key, { signal }))] };
  });
}

function openByPrefix(request: SourceRequest, work: ArchiveWork, prefix: string): Promise<PutBackSource> {
  const archives = { ...work, prefix, ...request.job.request.hints };
  const end = findDeletionsEnd(request.selection.objects);
  return openStored(request, work, (moment, options) => openAmongArchives({ ...archives, ...options }, moment, end));
}

async function openStored(
  request: SourceRequest,
  work: ArchiveWork,
  open: (moment: Moment, options: MomentOptions) => Promise<OpenedPlan & FoundRevision>,
): Promise<PutBackSource> {
  const { moment = { kind: 'last' }, times: seen } = request.job.request;
  const { objects } = request.selection;
  const also = objects && (findDeletionsEnd(objects) ? 'laterChanges' : 'deletions');
  const find = (opened: OpenedPlan, wanted: Moment) => findInArchive(request, opened, wanted);
  let opened: (OpenedPlan & FoundRevision) | undefined;
  try {
    opened = await open(moment, { ...toOptions(work), seen: decodeTimes(seen), also, find });
    const { plan, summary, history, revision } = opened;
    const changes = await findApplied(opened, also === 'laterChanges' ? history.newest : revision, work.signal);
    return { ...opened, archive: { key: plan.objects[0], checksum: summary.checksum, ...(changes && { changes }) } };
  } catch (error) {
    await opened?.close();
    throw error instanceof LaterDeletion ? momentMissing(error.message) : error;
  }
}

/** No older archive can have that deletion either. This is no ArchiveError, so it ends the search. */
class LaterDeletion extends Error {}

async function findInArchive(request: SourceRequest, opened: OpenedPlan, typed: Moment): Promise<FoundRevision> {
  const { job, live } = request;
  const { history, times, summary, changes } = opened;
  const [key] = opened.plan.objects;
  expectArchive(summary, { checksum: job.request.archive?.checksum });
  const moment = await resolveName(typed, history, request);
  if (moment.kind === 'beforeDeletion' && (await isDeletedSince(moment.key, history, live, job.signal)))
    throw new LaterDeletion(
      changes
        ? `key ${JSON.stringify(moment.key)} was deleted after revision ${history.newest}, where the archived changes behind "${key}" end. Name that revision, or use the members' old revisions`
        : `key ${JSON.stringify(moment.key)} was deleted after the archive "${key}" was taken, so no archive has that deletion. Name the last moment of that archive, revision ${history.newest}, or use the members' old revisions`,
    );
  return findRevision(history, times, moment, job.signal);
}

/** If so, a deletion in this history is an earlier one than the user means. */
async function isDeletedSince(
  text: string,
  history: StateHistory,
  live: LiveKeys,
  signal: AbortSignal,
): Promise<boolean> {
  const key = Buffer.from(text).toString('latin1');
  const isAlive = (record: { readonly value: Buffer } | undefined) =>
    record !== undefined && classifyValue(record.value) !== 'terminating';
  for await (const now of live.read({ key })) if (isAlive(now)) return false;
  return isAlive((await readKeysAt(history, history.newest, (candidate) => candidate === key, signal)).get(key));
}

const fields = { etcdPrefix: 'spec.target.objects.etcdPrefix', namespace: 'spec.target.objects.namespaces' };

/** Turns the deletion of `KIND/NAME` into that of its key. The keys of Kubernetes begin with a slash. */
async function resolveName(
  moment: Moment,
  history: ChangeHistory,
  request: SourceRequest,
  check?: typeof expectDeleted,
): Promise<Moment> {
  const { signal, log } = request.job;
  const { objects } = request.selection;
  if (objects === undefined || moment.kind !== 'beforeDeletion' || moment.key.startsWith('/')) return moment;
  const { namespaces = [], etcdPrefix } = objects;
  const namespace = namespaces.length === 1 ? namespaces[0] : undefined;
  try {
    const found = await findObject(history, moment.key, { namespace, etcdPrefix, fields, signal });
    await check?.(moment.key, found, history, request);
    return { ...moment, key: Buffer.from(found.key, 'latin1').toString() };
  } catch (error) {
    if (!(error instanceof ArchiveError) || !error.code.startsWith('ARCHIVE_OBJECT_')) throw error;
    // This message names other objects, which a status must not.
    log.warn('cannot find the object', { hint: error.message });
    if (error.code === 'ARCHIVE_OBJECT_AMBIGUOUS')
      throw new ArchiveError(
        error.code,
        `${moment.key} matches several objects. Name it as KIND/NAME, with its one namespace. The log of the Job lists them`,
      );
    // An older history may have the object.
    throw momentMissing(`this source has no ${moment.key}. The log of the Job has similar names`);
  }
}

/**
 * Ends the search for an object that exists: no older data could bring it back. A Namespace or a CRD may have been
 * created again without its objects, so the search for their deletion continues.
 */
async function expectDeleted(
  typed: string,
  { key, resource, namespace }: FoundObject,
  history: ChangeHistory,
  { job: { request, signal }, live, selection }: SourceRequest,
): Promise<void> {
  const { names, etcdPrefix } = selection.objects!;
  if (resource === namespaceResource || resource === crdResource || names?.join() !== typed) return;
  if ((await findDeletions(history, 0, (candidate) => candidate === key, signal)).size > 0) return;
  for await (const { value, version, modRevision } of live.read({ key })) {
    if (classifyValue(value) === 'terminating') return;
    const isInMembers = version > 1 && modRevision > history.oldest;
    const endpoints = request.endpoints.join();
    const tls = endpoints.includes('https:') ? ' --tls-dir FOLDER' : '';
    const words = [
      isInMembers ? `--endpoints ${endpoints}${tls}` : '--store STORE.yaml --cluster NAMESPACE/CLUSTER',
      typed,
      namespace && `--in ${namespace}`,
      etcdPrefix && `--etcd-prefix ${etcdPrefix}`,
      `--at ${version > 1 ? modRevision - 1 : 'before-deletion'}`,
    ];
    const formatGet = (flag: string) => `raftsman archive get ${words.filter(Boolean).join(' ')} ${flag}`;
    throw new PutBackError(
      'PUT_BACK_OBJECT_EXISTS',
      `${typed} exists, and was ${version > 1 ? 'last changed' : 'created'} at revision ${modRevision}. The log of the Job has the command that gives it its earlier content`,
      { hint: formatReplace(formatGet, version > 1 ? '--for-replace' : '--clean', value.includes(LAST_APPLIED)) },
    );
  }
}
