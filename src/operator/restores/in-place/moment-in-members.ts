/** Finds a moment in the history that the members of a cluster still have. */

import type { MomentSpec } from '../../../api/restore.ts';
import { targetName } from '../../../api/restore.ts';
import type { MomentResult } from '../../../archives/contract/job-result.ts';
import type { KubeObject } from '../../../kube/objects.ts';
import { ownedBy } from '../../../kube/objects.ts';
import { currentJob, expiries, remedy } from '../../resources/jobs/job-state.ts';
import { LINEAGE } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { counted } from '../../resources/words/units.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import type { ExistingObserved } from '../existing-cluster/existing-cluster.ts';
import { planEnd, planProgress, restoreStatus, VERIFIED_PERCENT } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';
import { asideToRead, nextSource } from '../source/named-archive.ts';
import { chooseCpu, membersJob } from '../source/source-jobs.ts';
import { readSoFar } from '../source/verifying-archive.ts';

const RECHECK_MS = 1_000;

/** The lineage of the data that a Job reads. */
const numberOn = ({ metadata }: KubeObject): number => Number(metadata.labels?.[LINEAGE] ?? 1);

/**
 * A Job asks the members for their history, and finds the moment in it. They keep it since the last compaction or
 * restore. If it is not there, a second Job reads the data that one member keeps aside. After that, the restore turns
 * to the store with the archived changes.
 */
export function findMomentInMembers(observed: ExistingObserved, moment: MomentSpec, now: Date): RestorePlan {
  const { restore, target, settings, revisions, refused } = observed;
  const { name } = restore.metadata;
  if (moment.clusterName !== targetName(restore)) {
    const message = `spec.source.moment.storeName: the data of RaftCluster "${moment.clusterName}" can only come from an archive. Name the RaftSnapshotStore with its archives in another RaftRestore. Nothing was changed`;
    return planEnd(observed, 'Rejected', message, now);
  }
  const first = jobNames.verify(name);
  const again = jobNames.verifyAgain(name);
  const kept = `${first}-3`;
  const keptAgain = `${first}-4`;
  const aside = asideToRead(observed);
  const reportSearch = (message: string) =>
    planProgress(observed, 'Verifying', message, now, { started: true, ...readSoFar(observed.progress) });
  const jobOf = (jobName: string, isModest = false) =>
    membersJob({
      name: jobName,
      restore,
      owner: ownedBy(restore),
      cluster: target!,
      moment,
      revisions,
      aside: [kept, keptAgain].includes(jobName) ? aside : undefined,
      settings,
      isModest,
    });
  const start = (jobName: string): RestorePlan => {
    const why = refused === undefined ? '' : `: Kubernetes refuses the Job, and the operator tries again: ${refused}`;
    const { actions } = reportSearch(`the moment is looked for in the old revisions of the members${why}`);
    return { actions: [...actions, { kind: 'createJob', job: jobOf(jobName) }] };
  };
  const [job, state] = currentJob(observed, [keptAgain, kept, again, first], now);
  if (!job || !state) return start(first);
  // It has read data that another restore has replaced since.
  if (numberOn(job) !== (target?.status?.lineage ?? 1)) {
    const { name, uid } = job.metadata;
    return { actions: [{ kind: 'deleteJob', name, uid }], requeueAfterMs: RECHECK_MS };
  }
  switch (state.kind) {
    case 'starting':
    case 'running':
    case 'ending': {
      const obstacle = state.kind === 'starting' ? state.obstacle : undefined;
      const { actions } = reportSearch(obstacle ?? 'a member sends its old revisions');
      const today = chooseCpu(job, state, (isModest) => jobOf(job.metadata.name, isModest));
      return {
        actions: [...actions, ...remedy(job, state, obstacle === undefined ? undefined : today)],
        requeueAfterMs: RECHECK_MS,
      };
    }
    case 'lost':
      return [again, keptAgain].includes(job.metadata.name)
        ? planEnd(
            observed,
            'Failed',
            'the Job that read the members’ old revisions left no result. Nothing was changed',
            now,
          )
        : start(job.metadata.name === kept ? keptAgain : again);
    case 'failed': {
      const reason = state.code === 'ARCHIVE_MOMENT_MISSING' ? 'Rejected' : 'Failed';
      const tried = [first, again].includes(job.metadata.name) ? 'members' : 'keptAside';
      const turn = reason === 'Rejected' && nextSource(observed, tried, state.message);
      if (turn === 'keptAside') return start(kept);
      if (turn)
        return { ...planProgress(observed, 'Verifying', turn.message, now, turn.facts), requeueAfterMs: REQUEUE_NOW };
      return planEnd(observed, reason, `${state.message} (${state.code}). Nothing was changed`, now, {
        failureCode: state.code,
      });
    }
    case 'succeeded':
      return recordMoment(observed, state.result as MomentResult, numberOn(job), now);
  }
}

function recordMoment(observed: ExistingObserved, result: MomentResult, present: number, now: Date): RestorePlan {
  const { restore, jobs } = observed;
  const { revision, keys, hash, stateBytes, recordsHash, reachedAt, lineage = present, notes = [] } = result;
  const reached = reachedAt === undefined ? '' : `, which was reached by ${reachedAt}`;
  const message = [
    `the members still have revision ${revision}${reached}, with ${counted(keys, 'key')}`,
    ...notes,
  ].join('; ');
  const status = restoreStatus(
    restore,
    [
      { type: 'Verified', status: 'True', reason: 'MomentFound', message },
      { type: 'Complete', status: 'False', reason: 'Verifying', message },
    ],
    now,
    {
      archive: { revision, keys, hash, ...(stateBytes === undefined ? {} : { stateBytes }) },
      moment: { revision, lineage, recordsHash, ...(reachedAt === undefined ? {} : { time: reachedAt }) },
      percent: VERIFIED_PERCENT,
      bytes: observed.restore.status?.progress?.totalBytes,
    },
  );
  return { actions: [{ kind: 'status', status }, ...expiries(jobs, now)], requeueAfterMs: REQUEUE_NOW };
}
