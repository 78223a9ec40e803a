/** How a restore of keys or objects waits and ends: never while one of its Jobs may write, and never with the lock. */

import type { PutBack } from '../../../api/put-back.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { type ExpireJob, expiries, isAtWork, readJob } from '../../resources/jobs/job-state.ts';
import { releaseLock } from '../../resources/replacement/lock.ts';
import type { Obstacle } from '../existing-cluster/existing-cluster.ts';
import { planEnd, planWait, type RestoreFacts } from '../restore-status.ts';
import type { RestoreObserved, RestorePlan } from '../restore-types.ts';
import { describeCaches } from './put-back-words.ts';

export const PUT_BACK_RECHECK_MS = 1_000;
/** No watch reports that an operation of the cluster is overdue. */
const OVERDUE_RECHECK_MS = 30_000;
/** So many Jobs in a row may end without a result. */
export const MAX_LOST = 3;

/** The log of the Job is the only list of the objects that came back. An undo needs it. */
const KEEP_NAMES_SECONDS = 24 * 3600;

/**
 * For a restore that has ended. A pod with a member's volume must not stay for long, since it keeps the claim in use.
 */
export function expireJobs({ spec, status }: RaftRestore, jobs: RestoreObserved['jobs'], now: Date): ExpireJob[] {
  const { written, job } = status?.putBack ?? {};
  const keepsNames = written && spec.target.objects && status?.moment?.lineage === undefined;
  return expiries(jobs, now).map((other) =>
    keepsNames && other.name === job ? { ...other, seconds: KEEP_NAMES_SECONDS } : other,
  );
}

export const isWriting = ({ step }: PutBack): boolean => step === 'Writing' || step === 'Checking';

/** Stops the Jobs that have not ended. Once their pods are gone, it releases the lock, and then carries out `plan`. */
export function afterJobs(observed: RestoreObserved, plan: RestorePlan, now: Date): RestorePlan {
  const { restore, target, jobs, pods } = observed;
  const unfinished = jobs.filter((job) => ['starting', 'running'].includes(readJob(job, pods, now).kind));
  const orphans = pods.filter(
    ({ metadata }) => !jobs.some((job) => metadata.ownerReferences?.[0]?.uid === job.metadata.uid),
  );
  if (unfinished.length === 0 && !orphans.some((pod) => isAtWork(pod, now)))
    return { ...plan, actions: [...releaseLock(target, restore), ...plan.actions] };
  return {
    actions: unfinished.map(({ metadata: { name, uid } }) => ({ kind: 'deleteJob', name, uid })),
    requeueAfterMs: PUT_BACK_RECHECK_MS,
  };
}

export function stopFor(observed: RestoreObserved, { reason, message, isFinal }: Obstacle, now: Date): RestorePlan {
  if (isFinal) return giveUp(observed, 'Rejected', message, now);
  const plan = planWait(observed, reason, message, now);
  return afterJobs(
    observed,
    { ...plan, ...(reason === 'WaitingForOperation' && { requeueAfterMs: OVERDUE_RECHECK_MS }) },
    now,
  );
}

/** Ends the restore, and says whether it may have written. If so, it has failed, whatever `reason` says. */
export function giveUp(
  observed: RestoreObserved,
  reason: 'Rejected' | 'Failed',
  why: string,
  now: Date,
  facts: RestoreFacts = {},
): RestorePlan {
  const { putBack } = observed.restore.status ?? {};
  const plan = putBack?.mayHaveWritten
    ? planEnd(
        observed,
        'Failed',
        [
          why,
          'A part of the plan may have been written. Another RaftRestore shows what is still missing',
          ...describeCaches(observed.restore, putBack, 'now'),
        ].join('. '),
        now,
        facts,
      )
    : planEnd(observed, reason, `${why}. Nothing was changed`, now, facts);
  return afterJobs(observed, plan, now);
}
