/**
 * Records that a restore has waited long for a repair. Its author may have given it up, and the repair must not replace
 * what clients have written since. The question comes after the repair, so that the status names the repair until then.
 */
import { findCondition } from '../../../api/conditions.ts';
import type { RaftRestoreStatus } from '../../../api/restore.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import { weighRun } from '../../resources/conditions/run-reasons.ts';
import { readJob } from '../../resources/jobs/job-state.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import type { WithCluster } from '../existing-cluster/existing-cluster.ts';
import type { RestorePlan } from '../restore-types.ts';

const LONG_WAIT_MS = 10 * MINUTE_MS;

/** `plan`: of a restore that has changed nothing yet. It is held back at the end of a long wait. */
export function noteWait(observed: WithCluster, plan: RestorePlan, now: Date): RestorePlan {
  const { metadata, status: before = {} } = observed.restore;
  const { waitingSince, ...next } = plan.actions.findLast((action) => action.kind === 'status')?.status ?? before;
  if (next.completionTime !== undefined) return plan;
  // A stored status may lack the time.
  const since = waitingSince ?? (awaitsRepair(before) ? metadata.creationTimestamp : undefined);
  if (next.replacement === undefined && (awaitsRepair(next) || isHeldUp(observed, now)))
    return waitingSince ? plan : withStatus(plan, { ...next, waitingSince: since ?? timestamp(now) });
  if (since === undefined) return plan;
  if (now.getTime() - Date.parse(since) < LONG_WAIT_MS) return withStatus(plan, next);
  const looking = { reason: 'Verifying', message: 'the wait has ended' };
  const conditions = before.conditions?.map((old) => (old.type === 'Complete' ? { ...old, ...looking } : old));
  const status = { ...before, conditions, waitingSince: undefined, longWaitSince: since };
  return { actions: [{ kind: 'status', status }], requeueAfterMs: REQUEUE_NOW };
}

/** A restore that the operator first sees so late has waited for the operator's repair. */
export const isSeenLate = ({ restore, clockAheadMs = 0 }: WithCluster, now: Date): boolean =>
  now.getTime() - clockAheadMs - Date.parse(restore.metadata.creationTimestamp) >= LONG_WAIT_MS;

/** Without a recorded revision, nothing shows that clients have not written. */
export function explainLongWait({ restore: { status = {} }, target }: WithCluster): string | undefined {
  const { longWaitSince, orderedFor: { revision } = {} } = status;
  if (longWaitSince === undefined || (revision !== undefined && revision === target.status?.revision)) return undefined;
  return `this restore has waited for a repair since ${longWaitSince}. It would also replace what clients have written to RaftCluster "${target.metadata.name}" since it was created`;
}

/** Other work ends by itself, and an answer shows that the restore is still wanted. */
function awaitsRepair({ conditions }: Pick<RaftRestoreStatus, 'conditions'> = {}): boolean {
  const reason = findCondition(conditions, 'Complete')?.reason;
  if (reason === undefined || reason === 'NeedsAcknowledgement') return false;
  const { state, limit } = weighRun(reason);
  return state === 'waits' && limit !== 'transfer';
}

/** Whether one of its Jobs or snapshots waits for a repair. */
const isHeldUp = ({ jobs, pods, refusedPods, snapshot, safety }: WithCluster, now: Date): boolean =>
  [snapshot, safety].some((run) => awaitsRepair(run?.status)) ||
  jobs.some((job) => 'obstacle' in readJob(job, pods, now, refusedPods));

/** The record comes before all that the plan does. */
function withStatus(plan: RestorePlan, status: RaftRestoreStatus): RestorePlan {
  const last = plan.actions.findLastIndex(({ kind }) => kind === 'status');
  const action = { kind: 'status', status } as const;
  return { ...plan, actions: last < 0 ? [action, ...plan.actions] : plan.actions.with(last, action) };
}
