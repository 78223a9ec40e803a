/** The first half of a restore of keys or objects: a Job makes the plan, and the user is asked. Nothing is written. */

import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { PutBack } from '../../../api/put-back.ts';
import { storeNameIn, storeNameOf } from '../../../api/restore.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { PutBackResult } from '../../../archives/contract/job-result.ts';
import { currentJob, expiries, remedy } from '../../resources/jobs/job-state.ts';
import { formatRestoreQuestion, parseQuestionFacts } from '../../resources/replacement/question.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import {
  describeFound,
  describeMembersRefusal,
  planProgress,
  planWait,
  type RestoreFacts,
  VERIFIED_PERCENT,
} from '../restore-status.ts';
import { type Archive, phrasesOfExisting, type RestorePlan } from '../restore-types.ts';
import { lookUpSource, planWithoutArchive, withSource } from '../source/named-archive.ts';
import { findReadableStore, isArchiveRefusal, planSource, readCopy } from '../source/verifying-archive.ts';
import { findNextPlace } from './older-data.ts';
import { nameJob, putBackJob } from './put-back-job.ts';
import { findClusterObstacle } from './put-back-obstacles.ts';
import { afterJobs, giveUp, MAX_LOST, PUT_BACK_RECHECK_MS, stopFor } from './put-back-status.ts';
import type { PutBackContext } from './put-back-types.ts';
import { describeDifference, describeLeftOut, describePlan } from './put-back-words.ts';

// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
export function makePreview(context: PutBackContext, putBack: PutBack, now: Date): RestorePlan {
  const { restore, cluster, target, refused } = context;
  if (restore.spec.source.newest && !isTrue(restore.status?.conditions, 'Verified'))
    return planSource(
      context,
      { name: cluster.metadata.name, spec: target!.spec, takesPart: true, phrases: phrasesOfExisting },
      now,
    );
  const named = readsStore(context) ? lookUpSource(context) : undefined;
  if (named && named.kind !== 'archive') return planWithoutArchive(context, named, now);
  const archive = named?.archive;
  const name = nameJob(restore, putBack);
  const [job, state] = currentJob(context, [name], now);
  const report = (message: string, next: PutBack = { ...putBack, job: name }, facts?: RestoreFacts) =>
    planProgress(context, 'Planning', message, now, { started: true, archive, putBack: next, ...facts });
  const source = putBack.olderSnapshot ? `RaftSnapshot "${putBack.olderSnapshot.name}"` : 'the source';
  const comparing = `a Job compares ${source} with the cluster. Nothing is changed yet`;
  const found = archive && findReadableStore(context, archive, phrasesOfExisting, now);
  const wanted = () =>
    putBackJob(context, putBack, archive && found && 'store' in found ? { archive, ...found } : undefined);
  if (!job || !state) {
    const obstacle = findClusterObstacle(context);
    if (obstacle) return stopFor(context, obstacle, now);
    if (found && 'actions' in found) return found;
    const plan =
      refused === undefined
        ? report(comparing)
        : planWait(context, 'JobRefused', `the Job cannot be created, and the operator tries again: ${refused}`, now);
    return { actions: [...plan.actions, { kind: 'createJob', job: wanted() }] };
  }
  const tryAgain = (message: string, changes: Partial<PutBack>, facts?: RestoreFacts): RestorePlan => ({
    actions: [
      ...report(message, { ...putBack, round: (putBack.round ?? 0) + 1, ...changes }, facts).actions,
      ...expiries([job], now),
    ],
    requeueAfterMs: REQUEUE_NOW,
  });
  switch (state.kind) {
    case 'starting': {
      const today = found && 'actions' in found ? undefined : wanted();
      const { actions } =
        context.refusedPods?.[job.metadata.uid] && state.obstacle
          ? planWait(context, 'JobRefused', state.obstacle, now)
          : report(state.obstacle ?? comparing);
      return { actions: [...actions, ...remedy(job, state, today)] };
    }
    case 'running':
      return report(comparing);
    case 'ending':
      return { actions: [], requeueAfterMs: PUT_BACK_RECHECK_MS };
    case 'succeeded':
      return state.verb === 'put-back'
        ? ask(context, { ...putBack, job: name }, state.result, now)
        : giveUp(context, 'Failed', 'the Job left the result of another task', now);
    case 'lost':
    case 'failed': {
      const { code, message, permanent } =
        state.kind === 'failed' ? state : { code: undefined, message: 'the Job left no result', permanent: false };
      const next = findNextPlace(context, putBack, { code, message, isOfStore: archive !== undefined });
      if (next) return tryAgain(next.message, next.changes, next.facts);
      const copied = archive && /^(ARCHIVE|STORE)_/.test(code ?? '') && readCopy(context, archive, message, now);
      if (copied) return copied;
      const lost = (putBack.lost ?? 0) + 1;
      if (!permanent && lost < MAX_LOST) return tryAgain(`${message}. Another Job tries again`, { lost });
      const isFinal = code !== undefined && (isArchiveRefusal(code) || code.startsWith('PUT_BACK_'));
      return giveUp(
        context,
        isFinal ? 'Rejected' : 'Failed',
        code === undefined ? message : `${message} (${code})${describeMembersRefusal(context)}`,
        now,
        { failureCode: code },
      );
    }
  }
}

/** Otherwise the source is the history of the members. */
export function readsStore({ restore: { spec, status } }: PutBackContext): boolean {
  return (storeNameOf(status?.archive) ?? storeNameIn(spec.source) ?? spec.source.snapshotName) !== undefined;
}

/** The value stands for this restore, these data and this plan, so that no manifest has it in advance. */
const valueFor = ({ restore: { metadata, status } }: PutBackContext, { plan }: PutBack): string =>
  `put-back-${hashOf([metadata.uid, status?.orderedFor, plan]).slice(0, 8)}`;

export const isAcknowledged = (context: PutBackContext, putBack: PutBack): boolean =>
  context.restore.spec.acknowledge === valueFor(context, putBack);

/** Records the plan that a Job has made, and asks. A plan that writes nothing ends the restore. */
export function ask(context: PutBackContext, before: PutBack, result: PutBackResult, now: Date): RestorePlan {
  const { restore, jobs } = context;
  const {
    revision,
    reachedAt = restore.status?.moment?.time,
    acknowledge: plan,
    written: _,
    ...counts
  } = result.putBack;
  const { base, isAtomic, comesBack, leftOut, warnings, period, deletedBefore, unknownQuota } = counts;
  const { lost: __, deletedBefore: ___, ...kept } = before;
  const putBack: PutBack = {
    ...kept,
    step: 'Asking',
    since: timestamp(now),
    plan,
    base,
    ...(period && { period }),
    ...(deletedBefore !== undefined && { deletedBefore }),
    ...(before.comesBack && before.plan !== plan && { difference: describeDifference(before.comesBack, comesBack) }),
    isAtomic,
    affectedClients: context.affectedClients,
    comesBack: [...comesBack],
    leftOut: [...leftOut],
    warnings: [...warnings],
    ...(unknownQuota && { unknownQuota }),
  };
  const known = restore.status?.archive;
  const storeName = storeNameOf(known);
  const archive: Archive =
    storeName === undefined
      ? { revision }
      : { ...withSource({ ...known, storeName }, result), checksum: result.checksum, revision };
  const moment = {
    revision,
    ...(result.lineage !== undefined && { lineage: result.lineage }),
    ...(reachedAt !== undefined && { time: reachedAt }),
  };
  const verified =
    storeName === undefined
      ? { reason: 'MomentFound', message: `the members still have revision ${revision}` }
      : { reason: 'ArchiveWhole', message: describeFound(archive) };
  const facts: RestoreFacts = {
    archive,
    moment,
    putBack,
    percent: VERIFIED_PERCENT,
    verified: { ...verified, status: 'True', message: [verified.message, ...(result.notes ?? [])].join('; ') },
  };
  if (comesBack.every(({ count }) => count === 0)) {
    const why = describeLeftOut(putBack) ?? `All that is selected is already as it was at revision ${revision}`;
    return giveUp(context, 'Rejected', `there is nothing to put back. ${why}`, now, {
      ...facts,
      failureCode: 'PUT_BACK_NOTHING',
    });
  }
  const acknowledge = valueFor(context, putBack);
  const question = formatRestoreQuestion(restore, describePlan(context, putBack, moment, now), acknowledge);
  const { actions } = planWait(context, 'NeedsAcknowledgement', question, now, { ...facts, acknowledge });
  // The log of the last Job has the names, so it stays. But a pod that has a member's volume would keep that from being
  // replaced.
  const done = jobs.filter(({ metadata }) => metadata.name !== putBack.job || moment.lineage !== undefined);
  return afterJobs(context, { actions: [...actions, ...expiries(done, now)] }, now);
}

export function askAgain(context: PutBackContext, putBack: PutBack, now: Date): RestorePlan {
  const { restore } = context;
  const complete = findCondition(restore.status?.conditions, 'Complete');
  // While the restore waited for something else, its message said that instead.
  const facts =
    complete?.reason === 'NeedsAcknowledgement'
      ? parseQuestionFacts(complete.message)
      : describePlan(context, putBack, restore.status!.moment!, now);
  const acknowledge = valueFor(context, putBack);
  return planWait(context, 'NeedsAcknowledgement', formatRestoreQuestion(restore, facts, acknowledge), now, {
    acknowledge,
    putBack: { ...putBack, step: 'Asking' },
  });
}
