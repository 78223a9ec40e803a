/** Plans what to do for a RaftSnapshot, and in which order. */

import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { RaftSnapshotStatus } from '../../../api/snapshot.ts';
import { isArchiveResult } from '../../../archives/contract/job-outcome.ts';
import type { JobProgress } from '../../../archives/contract/job-result.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import { givenUpBy, restoresOf } from '../../../base/given-up.ts';
import { hasFinalizer } from '../../../kube/finalizers.ts';
import type { Job } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import type { JobManifest } from '../../../kube/shapes.ts';
import { isKeptByFinalizer, isOfOriginal, keyOfArchive } from '../../resources/backups/archive-ownership.ts';
import { isDamaged, isOutvoted } from '../../resources/backups/restorable.ts';
import { pastOf, type RunPast } from '../../resources/conditions/outcome.ts';
import type { RunReason } from '../../resources/conditions/run-reasons.ts';
import { currentJob, expiries, remedy, withCure } from '../../resources/jobs/job-state.ts';
import { readHold } from '../../resources/key-drops/holds.ts';
import { EXPIRED, FOUND_BY, INHERITED_IN, TAKEN_AT } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { ARCHIVE_FINALIZER, hasUnclearMark, isSingleToDelete } from '../../resources/stores/expired-snapshots.ts';
import { readySince } from '../../resources/stores/store-readiness.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { nextTry } from '../../runtime/retry.ts';
import { planEarlier } from './recovery-record.ts';
import { planDeletion } from './snapshot-deletion.ts';
import { copyJob, type Notes, noteJob, readAgainJob, readNotes, saveJob, wantsKeptNote } from './snapshot-jobs.ts';
import { copySource, findSnapshotObstacle, type Missing, storeOf } from './snapshot-obstacles.ts';
import { fail, planCondition, reject, succeed, succeedUnread } from './snapshot-outcome.ts';
import type { SnapshotAction, SnapshotObserved, SnapshotPlan } from './snapshot-types.ts';

const RECHECK_MS = 1_000;

const AWAITS_POD = 'Kubernetes finds a node for the pod, and pulls its image';
const CONNECTS = 'the pod connects to the cluster and the store';

export function planSnapshot(observed: SnapshotObserved, now: Date): SnapshotPlan {
  const { snapshot, progress } = observed;
  if (snapshot.metadata.deletionTimestamp !== undefined) return planDeletion(observed, now);
  const past = pastOf(snapshot);
  if (past) return over(observed, past, now);
  const { name } = snapshot.metadata;
  const [job, state] = currentJob(observed, [jobNames.saveAgain(name), jobNames.save(name)], now);
  if (!job || !state) return planEarlier(observed, now) ?? start(observed, now);
  switch (state.kind) {
    case 'starting':
      return planCondition(
        observed,
        state.failedBefore ? 'Retrying' : 'JobStarting',
        state.obstacle ?? AWAITS_POD,
        now,
        { actions: remedy(job, state, jobToday(observed, job, now)) },
      );
    case 'running': {
      const before = findCondition(snapshot.status?.conditions, 'Complete');
      // An operator that has just started has not asked the Job yet: the message of the previous operator stays.
      const known = before?.reason === 'Running' ? before.message : CONNECTS;
      const message = progress ? describeProgress(progress) : known;
      return planCondition(observed, 'Running', message, now, progress ? { progress } : {});
    }
    case 'ending':
      return { ...planCondition(observed, 'Running', 'the Job is ending', now), requeueAfterMs: RECHECK_MS };
    case 'succeeded': {
      if (!isArchiveResult(state.result)) return fail(observed, 'the Job left the result of another task', now);
      return succeed(observed, state.result, endOfSaving(observed, job, now), now);
    }
    case 'failed':
      // The store has an archive of this name: it was taken before the object was deleted and created again.
      if (state.code === 'JOB_TAKEN_BEFORE') return reject(observed, state.message, now);
      if (state.code === 'STORE_ACCESS_DENIED' && job.metadata.name === jobNames.saveAgain(name))
        return succeedUnread(observed, state.message, endOfSaving(observed, job, now), now);
      return fail(observed, `${state.message} (${state.code})`, now, { code: state.code });
    case 'lost': {
      if (job.metadata.name === jobNames.saveAgain(name) || !observed.store)
        return fail(observed, 'the Job ended, but its pod was removed before its result was read', now);
      return planCondition(
        observed,
        'JobStarting',
        'the result of the Job was lost: the operator reads the archive',
        now,
        {
          actions: [{ kind: 'createJob', job: readAgainJob(observed, observed.store) }],
        },
      );
    }
  }
}

/** The Job as it would be made now, unless something is missing for it. */
function jobToday(observed: SnapshotObserved, job: Live<Job>, now: Date): JobManifest | undefined {
  const { snapshot, store } = observed;
  const { name } = snapshot.metadata;
  if (job.metadata.name === jobNames.saveAgain(name)) return store && readAgainJob(observed, store);
  const work = workOf(observed, now);
  return 'job' in work ? work.job : undefined;
}

/** When the archive was saved. If the result of that Job was lost, `job` is a later one that has read the archive. */
function endOfSaving({ snapshot, jobs }: SnapshotObserved, job: Live<Job>, now: Date): Date {
  const first = jobNames.save(snapshot.metadata.name);
  const saved = jobs.find(({ metadata }) => metadata.name === first) ?? job;
  return timeOf(saved.status?.completionTime) ?? now;
}

/**
 * The snapshot was taken by this object, or by an earlier one of its name. The status is completed, and nothing is
 * taken.
 */
function over(observed: SnapshotObserved, past: RunPast<RaftSnapshotStatus>, now: Date): SnapshotPlan {
  const { snapshot, settings } = observed;
  const jobs = observed.jobs.filter(({ metadata }) => metadata.name !== jobNames.note(snapshot.metadata.name));
  const actions: SnapshotAction[] = past.write ? [{ kind: 'status', status: past.write }] : [];
  // A stored snapshot may have the finalizer where it would get none today.
  if (hasFinalizer(snapshot, ARCHIVE_FINALIZER) && !isKeptByFinalizer(snapshot, settings))
    actions.push({ kind: 'removeFinalizer' });
  if (hasUnclearMark(snapshot)) {
    const text = `the annotation ${EXPIRED} has no effect with this value. To delete the archive and this RaftSnapshot, set it to true`;
    actions.push({ kind: 'event', event: warning('MarkIgnored', 'DeleteArchive', text) });
  }
  const isFound = [FOUND_BY, INHERITED_IN].some(
    (annotation) => snapshot.metadata.annotations?.[annotation] !== undefined,
  );
  if (past.kind === 'returned' && past.write.key !== keyOfArchive(snapshot) && !isFound) {
    const stays = isSingleToDelete(snapshot)
      ? ', and its archive, if it still exists, stays when this object is deleted'
      : '';
    const text = `this snapshot was taken before the object was deleted and created again. It has its status back, and nothing is taken${stays}. For a new snapshot, create a RaftSnapshot with another name`;
    actions.push({ kind: 'event', event: note('SnapshotReturned', 'TakeSnapshot', text) });
  }
  const noting = past.write ? { actions: [] } : planNotes(observed, now);
  return { ...noting, actions: [...actions, ...expiries(jobs, now), ...noting.actions] };
}

/**
 * A restore has given up the state in the archive, an undo has made it good again, or it is outvoted, damaged, held or
 * kept. A Job writes that beside the archive, since the store may be all that is left one day. The status follows, and
 * so says what the store has.
 */
function planNotes(observed: SnapshotObserved, now: Date): SnapshotPlan {
  const { snapshot, cluster } = observed;
  const { metadata, status = {} } = snapshot;
  const noted = {
    givenUpBy: status.givenUpBy,
    outvoted: status.outvoted,
    damaged: status.damaged,
    heldFor: status.heldFor,
    kept: status.kept,
  };
  const wanted = {
    givenUpBy: givenUpBy(restoresOf(cluster), { ...status, createdAt: takenAt(observed) }),
    outvoted: isOutvoted(snapshot) || undefined,
    damaged: isDamaged(snapshot) || undefined,
    heldFor: readHold(snapshot),
    kept: wantsKeptNote(snapshot),
  };
  const [job, state] = currentJob(observed, [jobNames.note(metadata.name)], now);
  const mayNote = isTrue(status.conditions, 'Complete') && !isOfOriginal(snapshot);
  if (!job && (same(wanted, noted) || !mayNote)) return { actions: [] };
  const found = storeOf(observed);
  const start = found.reason ? undefined : noteJob(observed, found.store, wanted.givenUpBy);
  if (!job || !state) return { actions: start ? [{ kind: 'createJob', job: start }] : [] };
  if (job.metadata.deletionTimestamp !== undefined || state.kind === 'running') return { actions: [] };
  if (state.kind === 'starting') return { actions: remedy(job, state, start) };
  if (state.kind === 'ending') return { actions: [], requeueAfterMs: RECHECK_MS };
  const removal = { kind: 'deleteJob', name: job.metadata.name, uid: job.metadata.uid } as const;
  const written = readNotes(job);
  if (!written) return { actions: [removal], requeueAfterMs: RECHECK_MS };
  if (state.kind !== 'failed') {
    const record = { kind: 'status', status: { ...status, ...written } } as const;
    return { actions: same(written, noted) ? [removal] : [record], requeueAfterMs: RECHECK_MS };
  }
  const since = cluster?.status?.pastRestores?.at(-1)?.time ?? metadata.creationTimestamp;
  const waitMs = nextTry(since, job, readySince(observed.store), now).getTime() - now.getTime();
  if (waitMs > 0 && same(written, wanted)) return { actions: [], requeueAfterMs: waitMs };
  const text = `the store cannot record ${describeNote(wanted, noted)}, and the operator tries again: ${state.message} (${state.code})`;
  return { actions: [removal, { kind: 'event', event: warning('FactsNotWritten', 'NoteArchive', text) }] };
}

function describeNote(wanted: Notes, noted: Notes): string {
  if (wanted.damaged !== noted.damaged) return 'whether this archive is damaged';
  if (!same(wanted.heldFor, noted.heldFor)) return 'whether this archive is held';
  if (wanted.kept !== noted.kept) return 'whether this archive is kept';
  return wanted.outvoted ? 'that this archive is outvoted' : 'whether a restore gave up this archive';
}

/** The status of a copy has the time of copying, and its data are older. */
function takenAt({ snapshot, first }: SnapshotObserved): string | undefined {
  if (snapshot.spec.copyOf === undefined) return snapshot.status?.startTime;
  return first?.status?.startTime ?? snapshot.metadata.annotations?.[TAKEN_AT];
}

/** No Job exists yet: creates it, or says what the snapshot waits for. */
function start(observed: SnapshotObserved, now: Date): SnapshotPlan {
  const { snapshot, refused } = observed;
  const work = workOf(observed, now);
  if ('failure' in work) return fail(observed, work.failure, now, { code: work.code });
  if ('reason' in work) {
    const { lookAgainMs } = work;
    const plan = planCondition(observed, work.reason, work.message, now);
    return lookAgainMs === undefined ? plan : { ...plan, requeueAfterMs: lookAgainMs };
  }
  const [reason, message]: [RunReason, string] =
    refused === undefined
      ? ['JobStarting', AWAITS_POD]
      : [
          'JobRefused',
          `the Job cannot be created, and the operator tries again: ${withCure(refused, snapshot.spec.storeName)}`,
        ];
  const isProtected = !isKeptByFinalizer(snapshot, observed.settings) || hasFinalizer(snapshot, ARCHIVE_FINALIZER);
  return planCondition(observed, reason, message, now, {
    started: true,
    // From the Job's first byte on there may be an archive to delete. The status names its key by then.
    actions: [...(isProtected ? [] : [{ kind: 'addFinalizer' } as const]), { kind: 'createJob', job: work.job }],
  });
}

type Work = Missing | { readonly failure: string; readonly code?: string } | { readonly job: JobManifest };

function workOf(observed: SnapshotObserved, now: Date): Work {
  return observed.snapshot.spec.copyOf === undefined ? prepareSave(observed) : prepareCopy(observed, now);
}

function prepareSave(observed: SnapshotObserved): Work {
  const found = storeOf(observed);
  return (
    lockFault(observed) ??
    findSnapshotObstacle(observed) ??
    (found.reason ? found : { job: saveJob(observed, found.store) })
  );
}

function prepareCopy(observed: SnapshotObserved, now: Date): Work {
  const source = copySource(observed, now);
  if (!('first' in source)) return source;
  const found = storeOf(observed);
  // A person who has only the credentials of the bucket must not be able to read the archive.
  if (!found.reason && source.source.spec.encryption && !found.store.spec.encryption) {
    const near = source.source.metadata.name;
    const away = found.store.metadata.name;
    return {
      failure: `archives in RaftSnapshotStore "${near}" are encrypted, but RaftSnapshotStore "${away}" does not encrypt: set its spec.encryption`,
    };
  }
  return lockFault(observed) ?? (found.reason ? found : { job: copyJob(observed, found.store, source) });
}

/** Checked before anything is read. Only the bucket's answer to the first archive tells whether it has Object Lock. */
function lockFault({ snapshot, store }: SnapshotObserved): Work | undefined {
  const { lockDays, storeName } = snapshot.spec;
  if (lockDays === undefined || store?.spec.volume === undefined) return undefined;
  const cure = 'name a store with a bucket that has object lock, or leave out lockDays';
  return {
    failure: `spec.lockDays: RaftSnapshotStore "${storeName}" is a volume, which cannot lock archives: ${cure}`,
    code: 'STORE_NOT_LOCKABLE',
  };
}

/** The Job counts the bytes of each pass, so they would seem to exceed the data. */
function describeProgress({ phase, bytes, percent }: JobProgress): string {
  if (phase === 'Starting') return CONNECTS;
  if (phase === 'Hashing') return 'every key is read once, which takes minutes for gigabytes';
  return `${phase.toLowerCase()}, ${percent === undefined ? `${bytes} bytes` : `${percent} % done`}`;
}
