/** Plans what to do for a policy now, and when to look again. It works for any kind of run. */
import { type Explanation, findCondition } from '../../../api/conditions.ts';
import type { ScheduledPolicy, ScheduledPolicyStatus, ScheduledRun } from '../../../api/scheduled.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { Live } from '../../../kube/objects.ts';
import { STORE_READ_ONLY } from '../../resources/stores/store-readiness.ts';
import { counted } from '../../resources/words/units.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import {
  type Decision,
  decide,
  isAhead,
  parseSchedule,
  runName,
  type Schedule,
  ScheduleError,
  type Zone,
} from '../../schedule/index.ts';
import { delayMsOf } from './delay.ts';
import { type Failures, failuresOf, hasEnded } from './policy-failures.ts';
import { hasSlept, no, type PolicyVerdict, policyStatus, yes } from './policy-status.ts';
import type { ExtraRun, PolicyAction, PolicyObserved, PolicyPlan, RunKind, Step } from './policy-types.ts';
import { retire } from './retire-runs.ts';

/** Only a reconcile notices that the clock was set back, and corrects the next time in the status. */
const LOOK_AGAIN_MS = 600_000;
/** People would not read more names. */
const MAX_NAMED = 10;

interface PolicyView<P extends ScheduledPolicy, R extends ScheduledRun> {
  readonly kind: RunKind<P, R>;
  readonly observed: PolicyObserved<P, R>;
  readonly now: Date;
  /** The scheduled time up to which nothing more is due. */
  readonly last: string | undefined;
  /** All but the schedule: retention, and what only this kind of policy has. */
  readonly steps: readonly Step[];
  /** Set if the run that is due is not one of the schedule. */
  readonly extra?: ExtraRun;
}

interface Outlook {
  readonly next?: Date;
  readonly ran?: { readonly name: string; readonly scheduled: Date; readonly replaces: readonly string[] };
}

export function planPolicy<P extends ScheduledPolicy, R extends ScheduledRun>(
  kind: RunKind<P, R>,
  labelled: PolicyObserved<P, R>,
  now: Date,
): PolicyPlan {
  const { observed, actions } = kind.setAside?.(labelled) ?? { observed: labelled, actions: [] };
  const { policy, runs } = observed;
  if (policy.metadata.deletionTimestamp !== undefined) return { actions: [] };
  const delayMs = delayMsOf(policy);
  const last = lastOf(policy, new Date(now.getTime() - delayMs));
  // Retention, copies and verification rest too: the archives may be those of a cluster that runs elsewhere.
  if (observed.obstacle?.reason === STORE_READ_ONLY)
    return completePlan(
      { kind, observed, now, last, steps: [{ status: { retention: undefined } }] },
      observed.obstacle,
    );
  const edit = noteEdit(policy, now);
  /** `coming`: the schedule of further runs, if any follow. */
  const look = (coming?: Schedule): PolicyView<P, R> => {
    const retired = retire(kind, { ...observed, full: coming !== undefined && observed.full }, coming, now);
    const expired = new Set(retired.actions?.flatMap((action) => (action.kind === 'delete' ? [action.name] : [])));
    return {
      kind,
      observed,
      now,
      last,
      steps: [{ actions, status: edit }, retired, ...(kind.steps?.(observed, expired, now) ?? [])],
    };
  };
  const schedule = readSchedule(policy);
  if (schedule instanceof ScheduleError) return completePlan(look(), no('InvalidSchedule', schedule.message));

  const running = runs.filter((run) => !hasEnded(run));
  const { spec, metadata } = policy;
  const decision = decide({
    policyName: metadata.name,
    schedule,
    now,
    delayMs,
    createdAt: new Date(metadata.creationTimestamp),
    lastScheduleTime: last === undefined ? undefined : new Date(last),
    editedAt: edit.scheduleEditTime === undefined ? undefined : new Date(edit.scheduleEditTime),
    suspend: spec.suspend,
    startingDeadlineSeconds: spec.startingDeadlineSeconds,
    concurrencyPolicy: spec.concurrencyPolicy,
    active: running.map(({ metadata: { name } }) => name),
  });
  const view = look(decision.kind === 'suspended' || decision.kind === 'never' ? undefined : schedule);
  return follow(...withExtraRun(view, decision), running, schedule.zone);
}

/**
 * An extra run counts as one that was scheduled for the present minute, so that it is named, copied and kept like all
 * others. It waits for runs that are due or running, since one of them may make it needless.
 */
function withExtraRun<P extends ScheduledPolicy, R extends ScheduledRun>(
  view: PolicyView<P, R>,
  decision: Decision,
): [PolicyView<P, R>, Decision] {
  const { kind, observed, now, last, steps } = view;
  const { policy, runs } = observed;
  const extra = kind.extra?.(observed, now, countFailures(kind, observed, now));
  if (extra === undefined) return [view, decision];
  if (!extra.isDue) return [{ ...view, steps: [...steps, { status: extra.status }] }, decision];
  if (extra.notBefore && extra.notBefore > now)
    return [{ ...view, steps: [...steps, { again: extra.notBefore }] }, decision];
  if ((decision.kind !== 'wait' && decision.kind !== 'late') || !runs.every(hasEnded)) return [view, decision];
  const delayMs = delayMsOf(policy);
  const scheduled = new Date(Math.floor((now.getTime() - delayMs) / MINUTE_MS) * MINUTE_MS);
  const name = runName(policy.metadata.name, scheduled);
  const isTaken = Date.parse(last ?? '') >= scheduled.getTime() || runs.some(({ metadata }) => metadata.name === name);
  const again = new Date(scheduled.getTime() + delayMs + MINUTE_MS);
  return isTaken
    ? [{ ...view, steps: [...steps, { again }] }, decision]
    : [
        { ...view, extra },
        { kind: 'run', name, scheduled, replaces: [], missed: 0, next: decision.next },
      ];
}

/**
 * The last scheduled time. If it lies in the future, a clock was ahead when it was written, and it says nothing of what
 * is due.
 */
function lastOf({ status }: ScheduledPolicy, now: Date): string | undefined {
  const last = status?.lastScheduleTime;
  return last !== undefined && isAhead(new Date(last), now) ? timestamp(now) : last;
}

/** Without this record, a time of the new schedule that has passed today would count as missed, and run at once. */
function noteEdit({ spec, status }: ScheduledPolicy, now: Date) {
  const schedule = `${spec.schedule} ${spec.timeZone}`;
  const { schedule: seen = schedule, scheduleEditTime: time } = status ?? {};
  const isNew = seen !== schedule || (time !== undefined && isAhead(new Date(time), now));
  return { schedule, scheduleEditTime: isNew ? timestamp(now) : time };
}

function readSchedule({ spec }: ScheduledPolicy): Schedule | ScheduleError {
  try {
    return parseSchedule(spec.schedule, spec.timeZone);
  } catch (error) {
    if (!(error instanceof ScheduleError)) throw error;
    const field = error.code === 'SCHEDULE_TIME_ZONE' ? 'spec.timeZone' : 'spec.schedule';
    return new ScheduleError(error.code, `${field}: ${error.message}`);
  }
}

function follow<P extends ScheduledPolicy, R extends ScheduledRun>(
  look: PolicyView<P, R>,
  decision: Decision,
  running: readonly Live<R>[],
  zone: Zone,
): PolicyPlan {
  const { kind, observed } = look;
  const { policy, reportedLate, obstacle, refused, waitOf } = observed;
  const { run } = kind;
  // While the cluster hibernates, no run starts at the next scheduled time.
  const sleeps = obstacle?.reason === 'ClusterHibernated';
  const nextOf = (next: Date | undefined) => (next && !sleeps ? { next } : {});
  const inForce = (next: Date | undefined): PolicyVerdict => ({
    status: 'True',
    reason: 'Scheduled',
    message: next
      ? `the next ${run} is due at ${timestamp(next)}, at ${clockAt(next, zone)} in ${zone.name}`
      : 'the schedule has no further times',
  });
  switch (decision.kind) {
    case 'suspended':
      return completePlan(look, yes('Suspended', `spec.suspend is true: no new ${run}s start`));
    case 'never': {
      const message = `spec.schedule: ${policy.spec.schedule} matches no time within the next five years: use another schedule`;
      return completePlan(look, no('InvalidSchedule', message));
    }
    case 'wait':
      return completePlan(look, obstacle ?? inForce(decision.next), nextOf(decision.next));
    case 'blocked': {
      const message = `the ${run} of ${timestamp(decision.scheduled)} waits for ${decision.by.join(', ')}`;
      return completePlan(look, obstacle ?? yes('WaitingForRunning', message), nextOf(decision.next));
    }
    case 'late': {
      const { scheduled, next } = decision;
      const isReported = sleeps || reportedLate === scheduled.getTime();
      const text = `the ${run} of ${timestamp(scheduled)} was not started within spec.startingDeadlineSeconds, and is skipped`;
      const actions: PolicyAction[] = isReported
        ? []
        : [
            { kind: 'reportedLate', scheduled },
            { kind: 'event', event: warning('MissedSchedule', 'Schedule', text) },
          ];
      return completePlan(look, obstacle ?? inForce(next), nextOf(next), actions);
    }
    case 'run': {
      const { scheduled, next, name } = decision;
      // Obstacles pass, and then the operator makes up for the latest of the missed times, once. Runs that were created
      // before that would only wait, one more at each scheduled time.
      if (obstacle) return completePlan(look, obstacle, nextOf(next));
      const pending = running.filter(
        ({ status, metadata }) => status?.startTime === undefined && metadata.name !== name,
      );
      if (pending.length > 0 && policy.spec.concurrencyPolicy === 'Allow') {
        const message = `${pending.map(({ metadata }) => metadata.name).join(', ')} cannot start yet, so the operator creates no further ones`;
        return completePlan(look, yes('WaitingForRunning', message), nextOf(next));
      }
      const usual = kind.make(policy, name, scheduled, look.now);
      const annotations = { ...usual.metadata.annotations, ...look.extra?.annotations };
      const made = { ...usual, metadata: { ...usual.metadata, annotations } };
      const waitMs = waitOf?.(made, scheduled);
      if (waitMs !== undefined) {
        const message = `the ${run} of ${timestamp(scheduled)} waits for those of other clusters: spec.maxConcurrent limits how many run at once`;
        const { actions, requeueAfterMs = waitMs } = completePlan(look, yes('WaitingForOthers', message), nextOf(next));
        return { actions, requeueAfterMs: Math.min(waitMs, requeueAfterMs) };
      }
      const actions: PolicyAction[] = running
        .filter(({ metadata }) => decision.replaces.includes(metadata.name) && !metadata.deletionTimestamp)
        .map(({ metadata: { name: old, uid } }) => ({ kind: 'delete', name: old, uid, why: 'replaced' }));
      actions.push({ kind: 'create', run: made });
      if (refused?.run !== undefined) {
        const message = `the ${run} of ${timestamp(scheduled)} cannot be created, and the operator tries again: ${refused.run}`;
        const refusal = completePlan(look, no('Refused', message), nextOf(next));
        // The refusal is already reported: try again as at first.
        if (refusal.actions.length > 0) return { ...refusal, actions: [...refusal.actions, ...actions] };
      }
      // Times that passed while the cluster hibernated were not missed.
      if (decision.missed > 0 && !hasSlept(policy)) {
        const text = `${counted(decision.missed, `earlier ${run}`)} ${decision.missed === 1 ? 'was' : 'were'} due while none could be started: the operator makes up for the latest only`;
        actions.push({ kind: 'event', event: warning('MissedSchedule', 'Schedule', text) });
      }
      const text = `${name}${look.extra ? `, because ${look.extra.why}` : ''}`;
      actions.push({ kind: 'event', event: note(kind.scheduledReason, 'Schedule', text) });
      const ran = { name, scheduled, replaces: decision.replaces };
      return completePlan(look, inForce(next), { ...nextOf(next), ran }, actions);
    }
  }
}

/** The local time in that zone, as `hh:mm`. */
function clockAt(time: Date, zone: Zone): string {
  const { offset } = zone.periodAt(time.getTime() / 1000);
  return new Date(time.getTime() + offset * 1000).toISOString().slice(11, 16);
}

/** Completes the plan, once the verdict on the policy is known. */
function completePlan<P extends ScheduledPolicy, R extends ScheduledRun>(
  { kind, observed, now, last, steps, extra }: PolicyView<P, R>,
  verdict: PolicyVerdict,
  { next, ran }: Outlook = {},
  actions: readonly PolicyAction[] = [],
): PolicyPlan {
  const { policy, runs, refused } = observed;
  const later = steps.flatMap((step) => step.actions ?? []);
  const undeletable = later.some(({ kind: what }) => what === 'delete') ? refused?.deletion : undefined;
  const running = runs.filter((run) => !hasEnded(run)).map(({ metadata }) => metadata.name);
  const active = ran ? [...new Set([...running.filter((name) => !ran.replaces.includes(name)), ran.name])] : running;
  const failures = countFailures(kind, observed, now);
  const found: ScheduledPolicyStatus = Object.assign({}, policy.status, ...steps.map((step) => step.status));
  const status = policyStatus({
    policy: { ...policy, status: found },
    verdict,
    active,
    runs: [...runs, ...(kind.standIns?.(observed) ?? [])],
    failures,
    now,
    trouble:
      failures.inARow > 0
        ? runsFail(kind.run, policy, failures)
        : (steps.find((step) => step.trouble)?.trouble ?? describeBlockedRetention(runs, undeletable)),
    more: {
      ...(last !== undefined && !ran ? { lastScheduleTime: last } : {}),
      ...(ran ? { [kind.lastName]: ran.name, ...extra?.status } : {}),
    },
    next,
    ran,
  });
  const all = [...actions, ...steps.flatMap(({ first = [] }) => first)];
  // The status comes before the deletions: failed runs cannot be counted once they are deleted.
  if (!same(status, policy.status)) all.push({ kind: 'status', status });
  all.push(...later);
  const before = findCondition(policy.status?.conditions, 'Ready');
  const news = verdict.status === 'False' && before?.reason !== verdict.reason;
  // A cluster and its policy are usually created together. If the cluster never starts, it warns itself.
  const tell = verdict.reason === 'ClusterNotReady' ? note : warning;
  if (news) all.push({ kind: 'event', event: tell(verdict.reason, 'Schedule', verdict.message) });
  const trouble = findCondition(status.conditions, 'Degraded');
  const isNew = findCondition(policy.status?.conditions, 'Degraded')?.reason !== trouble?.reason;
  if (trouble?.status === 'True' && isNew)
    all.push({ kind: 'event', event: warning(trouble.reason, 'Schedule', trouble.message) });
  const times = [next, ...steps.map(({ again }) => again)].flatMap((time) =>
    time ? [time.getTime() - now.getTime()] : [],
  );
  return times.length === 0
    ? { actions: all }
    : { actions: all, requeueAfterMs: Math.min(LOOK_AGAIN_MS, Math.max(1, Math.min(...times))) };
}

function countFailures<P extends ScheduledPolicy, R extends ScheduledRun>(
  kind: RunKind<P, R>,
  observed: PolicyObserved<P, R>,
  now: Date,
): Failures<R> {
  const own = observed.runs.filter((run) => !kind.stays?.(run));
  return failuresOf(observed.policy.status, [...own, ...(kind.standIns?.(observed) ?? [])], now);
}

/** `run`: what one run is called. */
function runsFail(
  run: string,
  { status }: ScheduledPolicy,
  { inARow, last, lastTime }: Failures<ScheduledRun>,
): Explanation {
  const reason = 'RunsFail';
  const which = inARow === 1 ? `the last ${run} was not good` : `the last ${inARow} ${run}s were not good`;
  if (last) {
    const why = findCondition(last.status?.conditions, 'Complete')?.message ?? 'it does not say why';
    return { reason, message: `${which}: ${last.metadata.name}: ${why}` };
  }
  // The run is deleted: all that is known of it is what the policy said before.
  const degraded = findCondition(status?.conditions, 'Degraded');
  return { reason, message: degraded?.reason === reason ? degraded.message : `${which}, which ended at ${lastTime}` };
}

/** `refused`: why Kubernetes refuses to delete expired runs. */
function describeBlockedRetention(
  runs: readonly Live<ScheduledRun>[],
  refused: string | undefined,
): Explanation | undefined {
  const reason = 'RetentionHeldUp';
  if (refused !== undefined) return { reason, message: `expired ones cannot be deleted: ${refused}` };
  const held = runs.flatMap(({ metadata, status }) => {
    const why = metadata.deletionTimestamp && findCondition(status?.conditions, 'Deleting')?.message;
    return why ? [{ name: metadata.name, why }] : [];
  });
  const [first] = held;
  if (!first) return undefined;
  const names = held.map(({ name }) => name).sort();
  const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '';
  const message = `expired ones cannot be deleted: ${names.slice(0, MAX_NAMED).join(', ')}${more}. ${first.why}`;
  return { reason, message };
}
