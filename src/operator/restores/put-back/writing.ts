/**
 * The second half of a restore of keys or objects: a Job writes the acknowledged plan, while the restore holds the
 * cluster's lock. A Job may be stopped and run again at any time, since it writes only what is still missing.
 */

import type { PutBack } from '../../../api/put-back.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { PutBackResult } from '../../../archives/contract/job-result.ts';
import { currentJob, remedy } from '../../resources/jobs/job-state.ts';
import { PUT_BACK_START_MS } from '../../resources/replacement/deadlines.ts';
import { holdsLock, lockedAgainst, takeLock } from '../../resources/replacement/lock.ts';
import { note } from '../../runtime/event-words.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import type { Obstacle } from '../existing-cluster/existing-cluster.ts';
import {
  planEnd,
  planProgress,
  planWait,
  restoreStatus,
  SERVING_PERCENT,
  VERIFIED_PERCENT,
} from '../restore-status.ts';
import { phrasesOfExisting, type RestorePlan } from '../restore-types.ts';
import { turnToStore } from '../source/named-archive.ts';
import { findReadableStore } from '../source/verifying-archive.ts';
import { ask, readsStore } from './asking.ts';
import { nameJob, putBackJob } from './put-back-job.ts';
import { findClusterObstacle, findOrderObstacle } from './put-back-obstacles.ts';
import { afterJobs, expireJobs, giveUp, MAX_LOST, PUT_BACK_RECHECK_MS, stopFor } from './put-back-status.ts';
import type { PutBackContext } from './put-back-types.ts';
import { describeResult } from './put-back-words.ts';

/** After a Job without a result, the lock is free for this long. */
const PAUSE_MS = 30_000;

// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
export function writePlan(context: PutBackContext, putBack: PutBack, now: Date): RestorePlan {
  const { restore, cluster, progress } = context;
  const [job, state] = currentJob(context, [nameJob(restore, putBack)], now);
  if (state?.kind === 'succeeded' && state.verb === 'put-back')
    return (state.result.putBack.written ? complete : ask)(context, putBack, state.result, now);
  if (state?.kind === 'ending') return { actions: [], requeueAfterMs: PUT_BACK_RECHECK_MS };
  const isDeleted = restore.metadata.deletionTimestamp !== undefined;
  // Half of a namespace is worse than all of it, so a Job that is at work may finish.
  if (isDeleted && state?.kind !== 'running') return giveUp(context, 'Rejected', 'this RaftRestore was deleted', now);
  const obstacle = findOrderObstacle(context) ?? findClusterObstacle(context) ?? findLockObstacle(context, now);
  if (obstacle) return stopFor(context, obstacle, now);
  if (!job || !state) return startJob(context, putBack, now);
  const isCompacted = state.kind === 'failed' && state.code === 'ARCHIVE_MOMENT_MISSING' && !readsStore(context);
  const turn = isCompacted && turnToStore(context, state.message);
  if (turn) {
    // The members have compacted the moment while the user decided. The same plan keeps its acknowledgement.
    const round = (putBack.round ?? 0) + 1;
    const planning: PutBack = { ...putBack, step: 'Planning', since: timestamp(now), round, readsAside: false };
    const plan = planProgress(context, 'Planning', turn.message, now, { ...turn.facts, putBack: planning });
    return afterJobs(context, { ...plan, requeueAfterMs: REQUEUE_NOW }, now);
  }
  if (state.kind === 'failed' && state.permanent)
    return giveUp(context, 'Failed', `${state.message} (${state.code})`, now, { failureCode: state.code });
  if (state.kind === 'failed') return tryAgain(context, putBack, state.message, now, state.code);
  if (state.kind !== 'starting' && state.kind !== 'running')
    return tryAgain(context, putBack, 'the Job left no result', now);
  // A recovery has taken the lock, and released it again.
  if (!holdsLock(cluster, restore))
    return afterJobs(context, { actions: [], requeueAfterMs: PUT_BACK_RECHECK_MS }, now);
  if (state.kind === 'starting') {
    const leftMs = Date.parse(job.metadata.creationTimestamp) + PUT_BACK_START_MS - now.getTime();
    if (leftMs <= 0 || state.isCutOff)
      return tryAgain(context, putBack, state.obstacle ?? 'the Job does not start', now);
    const { actions } = planProgress(context, 'Writing', state.obstacle ?? WRITING, now, {});
    return { actions: [...actions, ...remedy(job, state, undefined)], requeueAfterMs: leftMs };
  }
  if (progress?.phase === 'Checking')
    return planProgress(context, 'Checking', 'the Job has written its plan, and checks the result', now, {
      putBack: { ...putBack, step: 'Checking', since: putBack.step === 'Checking' ? putBack.since : timestamp(now) },
      percent: SERVING_PERCENT,
    });
  const share = progress?.phase === 'Writing' ? (progress.percent ?? 0) / 100 : 0;
  const percent = VERIFIED_PERCENT + Math.floor(share * (SERVING_PERCENT - VERIFIED_PERCENT));
  return putBack.step === 'Checking' ? { actions: [] } : planProgress(context, 'Writing', WRITING, now, { percent });
}

const WRITING = 'a Job writes the plan, while the cluster goes on serving';

function findLockObstacle({ restore, cluster }: PutBackContext, now: Date): Obstacle | undefined {
  const operation = lockedAgainst(cluster, restore, now);
  const holder = operation?.holder ?? `RaftCluster "${cluster.metadata.name}"`;
  return (
    operation && {
      reason: 'WaitingForOperation',
      message: `${holder} is in progress (${operation.type}): the restore goes on after that`,
    }
  );
}

function startJob(context: PutBackContext, putBack: PutBack, now: Date): RestorePlan {
  const { restore, cluster, refused } = context;
  const archive = restore.status!.archive!;
  const pauseMs = putBack.lost ? Date.parse(putBack.since) + PAUSE_MS - now.getTime() : 0;
  if (pauseMs > 0 && pauseMs <= PAUSE_MS) return afterJobs(context, { actions: [], requeueAfterMs: pauseMs }, now);
  const found = readsStore(context)
    ? findReadableStore({ ...context, copies: [] }, archive, phrasesOfExisting, now)
    : undefined;
  if (found && 'actions' in found) return afterJobs(context, found, now);
  const lock = holdsLock(cluster, restore) ? cluster.status?.operation : undefined;
  if (!lock) {
    const taking = takeLock(restore, { type: 'PutBack', message: 'keys are put back, while clients go on' }, now);
    return afterJobs(context, { actions: [taking], requeueAfterMs: REQUEUE_NOW }, now);
  }
  if (
    refused !== undefined &&
    now.getTime() - Date.parse(lock.since) >= PUT_BACK_START_MS &&
    lock.since >= putBack.since
  )
    return tryAgain(context, putBack, `the Job cannot be created: ${refused}`, now);
  const job = putBackJob(context, putBack, found && { archive, ...found });
  const facts = { putBack: { ...putBack, job: job.metadata.name, mayHaveWritten: true } };
  const { actions } =
    refused === undefined
      ? planProgress(context, 'Writing', WRITING, now, facts)
      : planWait(
          context,
          'JobRefused',
          `the Job cannot be created, and the operator tries again: ${refused}`,
          now,
          facts,
        );
  return { actions: [...actions, { kind: 'createJob', job }] };
}

/** The failure is recorded first. The pause of the next round then stops this Job, and releases the lock. */
function tryAgain(
  context: PutBackContext,
  putBack: PutBack,
  why: string,
  now: Date,
  failureCode?: string,
): RestorePlan {
  const lost = (putBack.lost ?? 0) + 1;
  const next: PutBack = { ...putBack, step: 'Writing', since: timestamp(now), round: (putBack.round ?? 0) + 1, lost };
  const plan = planProgress(context, 'Writing', `${why}. Another Job goes on with the plan`, now, { putBack: next });
  return lost > MAX_LOST
    ? giveUp(context, 'Failed', why, now, { failureCode })
    : { ...plan, requeueAfterMs: REQUEUE_NOW };
}

function complete(
  context: PutBackContext,
  before: PutBack,
  { putBack: result }: PutBackResult,
  now: Date,
): RestorePlan {
  const { restore, jobs } = context;
  const { lost: _, ...kept } = before;
  // The base is a newer one if the acknowledged one was compacted. The Job may have found more to warn of while it
  // wrote.
  const putBack: PutBack = {
    ...kept,
    step: 'Checking',
    base: result.base,
    warnings: [...result.warnings],
    written: result.written!,
    affectedClients: context.affectedClients,
  };
  const message = describeResult(context, putBack, now);
  if (result.warnings.some(({ reason }) => reason === 'RestartNeeded')) {
    const why = `restart kube-controller-manager now: until then, its garbage collector can delete what the undeleted objects own, also volumes. ${message}`;
    const facts = { putBack, failureCode: 'PUT_BACK_RESTART_NEEDED' };
    return afterJobs(context, planEnd(context, 'Failed', why, now, facts), now);
  }
  const done = { type: 'Complete', status: 'True', reason: 'Succeeded', message } as const;
  const status = restoreStatus(restore, [done], now, { putBack, completed: true, percent: 100 });
  return afterJobs(
    context,
    {
      actions: [
        { kind: 'status', status },
        ...expireJobs({ ...restore, status }, jobs, now),
        { kind: 'event', event: note('RestoreCompleted', 'Restore', message) },
      ],
    },
    now,
  );
}
