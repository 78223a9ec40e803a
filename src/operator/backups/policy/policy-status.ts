/** What a policy's status says. */
import {
  type Condition,
  type ConditionStatus,
  type Explanation,
  findCondition,
  setCondition,
  setUnfinished,
  type Unfinished,
} from '../../../api/conditions.ts';
import type { ScheduledPolicy, ScheduledPolicyStatus, ScheduledRun } from '../../../api/scheduled.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { Live } from '../../../kube/objects.ts';
import { type Failures, lastSuccess } from './policy-failures.ts';

export interface PolicyVerdict extends Explanation {
  readonly status: ConditionStatus;
}

export function no(reason: string, message: string): PolicyVerdict {
  return { status: 'False', reason, message };
}

/** The policy is as its spec says, even if that means that nothing runs. */
export function yes(reason: string, message: string): PolicyVerdict {
  return { status: 'True', reason, message };
}

/** Whether the cluster hibernated when the policy was last looked at, or has not served since. */
export function hasSlept({ status }: ScheduledPolicy): boolean {
  return ['ClusterHibernated', 'ClusterWakes'].includes(findCondition(status?.conditions, 'Ready')?.reason ?? '');
}

export interface PolicyFacts {
  readonly policy: Live<ScheduledPolicy>;
  readonly verdict: PolicyVerdict;
  readonly next?: Date;
  readonly ran?: { readonly scheduled: Date };
  readonly active: readonly string[];
  /** The runs of this policy. */
  readonly runs: readonly Live<ScheduledRun>[];
  readonly failures: Failures<ScheduledRun>;
  readonly trouble: Explanation | undefined;
  readonly now: Date;
  /** The fields that only this kind of policy has. */
  readonly more: Readonly<Record<string, unknown>>;
}

/** As many as the schema allows. */
const MAX_ACTIVE = 64;

export function policyStatus(facts: PolicyFacts): ScheduledPolicyStatus {
  const { policy, verdict, next, ran, active, runs, failures, trouble, now, more } = facts;
  const { metadata, status: old } = policy;
  return {
    ...old,
    observedGeneration: metadata.generation,
    conditions: setUnfinished(
      updateDegraded(
        setCondition(old?.conditions, { type: 'Ready', ...verdict, observedGeneration: metadata.generation }, now),
        trouble,
        metadata.generation,
        now,
      ),
      classifyUnfinished(verdict),
      metadata.generation,
      now,
    ) as NonNullable<ScheduledPolicyStatus['conditions']>,
    ...(ran ? { lastScheduleTime: timestamp(ran.scheduled) } : {}),
    nextScheduleTime: next && timestamp(next),
    lastSuccessfulTime: lastSuccess(old, runs, now),
    lastFailedTime: failures.lastTime,
    consecutiveFailures: failures.inARow,
    active: active.length === 0 ? undefined : active.toSorted().slice(0, MAX_ACTIVE),
    ...more,
  };
}

/**
 * A schedule or a run that is refused stays so until a user changes it. Anything else that is missing may still come.
 */
function classifyUnfinished({ status, reason, message }: PolicyVerdict): Unfinished | undefined {
  if (status === 'True') return undefined;
  const isRefused = reason === 'InvalidSchedule' || reason === 'Refused';
  return { type: isRefused ? 'Stalled' : 'Reconciling', reason, message };
}

/** The condition is added when something goes wrong for the first time. A policy without problems does not have it. */
function updateDegraded(
  conditions: readonly Condition[],
  trouble: Explanation | undefined,
  observedGeneration: number | undefined,
  now: Date,
): readonly Condition[] {
  const type = 'Degraded';
  if (trouble) return setCondition(conditions, { type, status: 'True', ...trouble, observedGeneration }, now);
  if (!findCondition(conditions, type)) return conditions;
  const message = 'the last run was good, and expired ones are deleted';
  return setCondition(conditions, { type, status: 'False', reason: 'AsExpected', message, observedGeneration }, now);
}
