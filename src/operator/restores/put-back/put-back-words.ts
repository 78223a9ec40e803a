/**
 * What a restore of keys or objects says about its plan and its result. It has counts, and neither names nor values.
 */

import { isExternal } from '../../../api/cluster.ts';
import { deletesHistory } from '../../../api/compaction.ts';
import { upTo } from '../../../api/conditions.ts';
import type { PutBack } from '../../../api/put-back.ts';
import { explainPutBackReason } from '../../../api/put-back-reasons.ts';
import type { RaftRestore, RaftRestoreStatus } from '../../../api/restore.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { findDataTime } from '../../health/restore-words.ts';
import { formatUtc } from '../../health/time-words.ts';
import { adviseRestart, mayAffectCaches } from '../../resources/clients/affected-clients.ts';
import { compactsByFlag, findQuotaGuard, RETENTION_FLAG } from '../../resources/space/quota-guard.ts';
import { counted } from '../../resources/words/units.ts';
import { explainUnknownQuota } from '../../resources/words/unknown-quota.ts';
import { safetyNameOf } from '../source/safety-snapshot.ts';
import type { PutBackContext } from './put-back-types.ts';

/** More kinds than these are only in `status.putBack`. */
const MAX_KINDS = 12;

const sum = (rows: readonly { readonly count: number }[]): number => rows.reduce((all, { count }) => all + count, 0);
const nounOf = ({ restore }: PutBackContext): string => (restore.spec.target.keys ? 'key' : 'object');

/** The facts of the question, as whole sentences. */
export function describePlan(
  context: PutBackContext,
  putBack: PutBack,
  { revision, time }: NonNullable<RaftRestoreStatus['moment']>,
  now: Date,
): string {
  const { restore, cluster } = context;
  const { comesBack = [], warnings = [], isAtomic, mayHaveWritten, job, period, olderSnapshot, difference } = putBack;
  const { undoOf } = restore.spec.source;
  const kinds = comesBack.slice(0, MAX_KINDS).map(({ kind, count }) => `${kind} ${count}`);
  const what = `${counted(sum(comesBack), nounOf(context))} of RaftCluster "${cluster.metadata.name}"`;
  const moment = `revision ${revision}${time === undefined ? '' : ` (${time})`}`;
  const from = period ? `right before their deletions, between ${moment} and revision ${period.until}` : moment;
  const lead =
    undoOf === undefined ? `this takes ${what} back to ${from}` : `this undoes RaftRestore "${undoOf}" for ${what}`;
  const sentences = [
    `${lead}: ${[...kinds, ...(comesBack.length > MAX_KINDS ? ['and others'] : [])].join(', ')}`,
    olderSnapshot &&
      `No archive has the requested moment, so these are the objects of RaftSnapshot "${olderSnapshot.name}" (${olderSnapshot.time}). Later changes to them are lost, and objects that were deleted on purpose since then come back too`,
    difference && `Compared with the last plan: ${difference}`,
    describeLeftOut(putBack),
    ...warnings.map(({ reason, count }) => `Warning (${count}): ${explainPutBackReason(reason).replace(/\.$/, '')}`),
    putBack.unknownQuota && explainUnknownQuota(putBack.unknownQuota),
    mayHaveWritten &&
      'The cluster has changed since the last plan, so this is a new one. A part of the last one may have been written',
    restore.spec.target.keys &&
      (isAtomic
        ? 'One transaction writes all of it'
        : 'Several transactions write it, so clients can see a part of it'),
    ...describeCaches(restore, putBack, 'afterwards'),
    `The names are in: kubectl logs job/${job} --namespace ${restore.metadata.namespace}`,
    describeUndo(context, now),
  ];
  return `${sentences.filter(Boolean).join('. ')}.`;
}

type KindCounts = readonly { readonly kind: string; readonly count: number }[];

export function describeDifference(before: KindCounts, after: KindCounts): string {
  const changes = [...new Set([...before, ...after].map(({ kind }) => kind))].flatMap((kind) => {
    const [was, is] = [before, after].map((rows) => sum(rows.filter((row) => row.kind === kind)));
    return was === is ? [] : [`${kind} ${is} instead of ${was}`];
  });
  return upTo(1000, changes.join(', ')) || 'the same counts, with other names or versions';
}

/** Undefined if nothing is left out. */
export function describeLeftOut({ leftOut = [] }: PutBack): string | undefined {
  const reasons = [...Map.groupBy(leftOut, ({ reason }) => reason)].map(([reason, rows]) => `${reason} ${sum(rows)}`);
  return reasons.length === 0 ? undefined : `Left out: ${reasons.join(', ')}`;
}

export function describeResult(context: PutBackContext, putBack: PutBack, now: Date): string {
  const { written, job, warnings } = putBack;
  const { count, alreadyThere, keptNewer, goneAgain, changedByOthers } = written!;
  const { restore, inStore = [] } = context;
  const time = findDataTime(restore, inStore);
  const sentences = [
    `Restored ${counted(count + alreadyThere, nounOf(context))}${time ? `, as of ${formatUtc(time)}` : ', as planned'}`,
    warnings?.some(({ reason }) => reason === 'BackendNotReady') &&
      'Webhook configurations or APIServices without a ready endpoint were not written: undelete them alone when their pods run',
    keptNewer > 0 && `Clients had written ${keptNewer} more since the plan, and their values stay`,
    goneAgain > 0 &&
      `Seconds later, ${goneAgain} had been deleted again: pause what deletes them, such as Argo CD or Flux, and create another RaftRestore`,
    changedByOthers > 0 && `Seconds later, clients had changed ${changedByOthers}`,
    ...describeCaches(restore, putBack, 'now'),
    `The names are in: kubectl logs job/${job} --namespace ${restore.metadata.namespace}`,
    describeUndo(context, now),
  ];
  return sentences.filter(Boolean).join('. ');
}

export function describeCaches(
  restore: RaftRestore,
  { affectedClients = '' }: PutBack,
  when: 'now' | 'afterwards',
): string[] {
  return mayAffectCaches(restore) ? [adviseRestart(affectedClients, when)] : [];
}

/** For how long an undo is possible. */
function describeUndo(context: PutBackContext, now: Date): string {
  const { keys } = context.restore.spec.target;
  if (!keys) return 'To undo it, delete the objects with kubectl';
  if (context.restore.spec.source.undoOf !== undefined) return 'To take the undo back, put the keys back again';
  const lasts =
    keys.safetyStoreName === undefined
      ? `until the cluster's old revisions are compacted${describeCompaction(context, now)}`
      : `while RaftSnapshot "${safetyNameOf(context)}" exists`;
  return `An undo is possible ${lasts}. It needs this RaftRestore and its source`;
}

/** When the present revision can be compacted at the earliest. */
function describeCompaction({ cluster, compactionPolicies = [] }: PutBackContext, now: Date): string {
  if (isExternal(cluster)) return ', which an external cluster may do at any time';
  if (compactsByFlag(cluster))
    return `, which its members do by ${RETENTION_FLAG} ${cluster.spec.engine.flags?.[RETENTION_FLAG]}`;
  const after = (seconds = 0) => now.getTime() + 1000 * seconds;
  const guard = findQuotaGuard(cluster, compactionPolicies);
  const scheduled = compactionPolicies.flatMap(({ metadata, spec, status }) => {
    const next = Date.parse(status?.nextScheduleTime ?? '');
    const compacts = !spec.suspend && deletesHistory(spec) && !Number.isNaN(next);
    return compacts
      ? { who: `RaftCompactionPolicy "${metadata.name}" does`, at: Math.max(next, after(spec.keepSeconds)) }
      : [];
  });
  const urgent =
    guard && deletesHistory(guard.rule)
      ? { who: 'the operator does near the quota,', at: after(guard.rule.keepSeconds) }
      : [];
  const [first] = scheduled.concat(urgent).sort((a, b) => a.at - b.at);
  return first
    ? `, which ${first.who} at ${timestamp(new Date(first.at))} at the earliest`
    : ', for which no RaftCompactionPolicy has a time';
}
