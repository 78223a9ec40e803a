/**
 * Snapshots that may have been taken before their object was deleted and created again, and have no status to prove it.
 * The operator first looks for the archive in the store, since the store is what remains when everything else is lost.
 * That needs neither a cluster nor a member.
 */

import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { isArchiveResult } from '../../../archives/contract/job-outcome.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import { hasFinalizer } from '../../../kube/finalizers.ts';
import type { Live } from '../../../kube/objects.ts';
import { keyOfArchive } from '../../resources/backups/archive-ownership.ts';
import { isAsMade, mayHaveRun } from '../../resources/conditions/outcome.ts';
import { currentJob, remedy, withCure } from '../../resources/jobs/job-state.ts';
import { POLICY, SCHEDULED_AT } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { ARCHIVE_FINALIZER } from '../../resources/stores/expired-snapshots.ts';
import { readySince } from '../../resources/stores/store-readiness.ts';
import { nextTry } from '../../runtime/retry.ts';
import { runName } from '../../schedule/index.ts';
import { findJob } from './snapshot-jobs.ts';
import { storeOf } from './snapshot-obstacles.ts';
import { fail, planCondition, reject, succeed } from './snapshot-outcome.ts';
import type { SnapshotObserved, SnapshotPlan } from './snapshot-types.ts';

/**
 * What to do before the snapshot is taken; undefined if there is nothing, or if the store has no archive of its name.
 */
export function planEarlier(observed: SnapshotObserved, now: Date): SnapshotPlan | undefined {
  const { snapshot } = observed;
  const why = explainEarlierRun(observed, now);
  if (why === undefined) return undefined;
  const text = `this snapshot may have been taken before (${why}): the operator looks for its archive in RaftSnapshotStore "${snapshot.spec.storeName}"`;
  const reportSearch = (more = '', saying = {}) =>
    planCondition(observed, 'LookingForArchive', `${text}${more}`, now, saying);
  const [job, state] = currentJob(observed, [jobNames.find(snapshot.metadata.name)], now);
  if (!job || !state) {
    const found = storeOf(observed);
    if (found.reason) return planCondition(observed, found.reason, found.message, now);
    const refused =
      observed.refused === undefined
        ? ''
        : `; the Job cannot be created, and the operator tries again: ${withCure(observed.refused, snapshot.spec.storeName)}`;
    return reportSearch(refused, { actions: [{ kind: 'createJob', job: findJob(observed, found.store) }] });
  }
  /**
   * If the snapshot is named after a minute that has passed, it fails: today's data must not get that name. Otherwise
   * it is taken now.
   */
  const without = () => {
    const due = isAsMade(snapshot) === false ? minuteOf(snapshot) : undefined;
    if (due === undefined) return undefined;
    // Its name says of which minute its data are. It is recorded as ended at that minute, since the policy counts it
    // so.
    const why = `it was due at ${timestamp(due)}, but RaftSnapshotStore "${snapshot.spec.storeName}" has no archive of it. Its policy takes new ones`;
    return fail(observed, why, now, { completedAt: due });
  };
  switch (state.kind) {
    case 'starting': {
      const found = storeOf(observed);
      const today = found.reason ? undefined : findJob(observed, found.store);
      return reportSearch(state.obstacle === undefined ? '' : `: ${state.obstacle}`, {
        actions: remedy(job, state, today),
      });
    }
    case 'running':
      return reportSearch();
    case 'ending':
      return { ...reportSearch(), requeueAfterMs: 1_000 };
    case 'lost':
    case 'failed': {
      const failure = state.kind === 'failed' ? state : { message: 'its result was lost', code: '', permanent: false };
      if (failure.code === 'STORE_KEY_MISSING') return without();
      // An operator that may not read the store can never know. Only faults that can pass are worth another try.
      if (failure.permanent || failure.code === 'STORE_ACCESS_DENIED')
        return reject(observed, `${failure.message} (${failure.code})`, now);
      const next = nextTry(
        snapshot.status?.startTime ?? snapshot.metadata.creationTimestamp,
        job,
        readySince(observed.store),
        now,
      );
      const waitMs = next.getTime() - now.getTime();
      if (waitMs <= 0) return { actions: [{ kind: 'deleteJob', name: job.metadata.name, uid: job.metadata.uid }] };
      return { ...reportSearch(`, again at ${timestamp(next)}: ${failure.message}`), requeueAfterMs: waitMs };
    }
    case 'succeeded': {
      const { result } = state;
      if (!isArchiveResult(result)) return without();
      // A copy has the same data as its original, whenever it was made.
      const isSame = snapshot.spec.copyOf !== undefined || minuteOf(snapshot) !== undefined;
      if (result.key === keyOfArchive(snapshot) || isSame) {
        return succeed(observed, result, timeOf(result.createdAt) ?? now, now, { found: true });
      }
      return reject(
        observed,
        `RaftSnapshotStore "${snapshot.spec.storeName}" has an archive of a RaftSnapshot of this name: ${result.key}`,
        now,
      );
    }
  }
}

/**
 * For this long after the start of a snapshot its Job may still appear: another operator creates it, or a watch lags.
 */
const JOB_ON_ITS_WAY_MS = 60_000;

function explainEarlierRun({ snapshot, refused }: SnapshotObserved, now: Date): string | undefined {
  const { status } = snapshot;
  if (status?.startTime === undefined)
    // The finalizer is only added to a snapshot that has begun, and then its status would say so.
    return (
      mayHaveRun(snapshot) ??
      (hasFinalizer(snapshot, ARCHIVE_FINALIZER) ? `it has the finalizer ${ARCHIVE_FINALIZER}` : undefined)
    );
  const wasRefused = refused !== undefined || findCondition(status.conditions, 'Complete')?.reason === 'JobRefused';
  const isYoung = now.getTime() - Date.parse(status.startTime) < JOB_ON_ITS_WAY_MS;
  return wasRefused || isYoung ? undefined : 'its Job is gone, and the result with it';
}

/**
 * The scheduled minute in the name that a policy has given to a snapshot. No other snapshot has that name. Undefined
 * for names that users chose.
 */
function minuteOf({ metadata: { labels, annotations, name } }: Live<RaftSnapshot>): Date | undefined {
  const policy = labels?.[POLICY];
  const scheduled = timeOf(annotations?.[SCHEDULED_AT]);
  if (policy === undefined || scheduled === undefined) return undefined;
  return runName(policy, scheduled) === name ? scheduled : undefined;
}
