/** Counts the runs of a policy that have failed since the last good one, including those that are deleted by now. */
import { isTrue } from '../../../api/conditions.ts';
import type { ScheduledPolicyStatus, ScheduledRun } from '../../../api/scheduled.ts';
import type { Live } from '../../../kube/objects.ts';
import { isAhead } from '../../schedule/index.ts';

export interface Failures<R extends ScheduledRun> {
  readonly inARow: number;
  /** When the last of them ended. */
  readonly lastTime?: string | undefined;
  /** The last of them, while its object is there. */
  readonly last?: Live<R> | undefined;
}

export function hasEnded({ status }: ScheduledRun): boolean {
  return status?.completionTime !== undefined;
}

export function good({ status }: ScheduledRun): boolean {
  return isTrue(status?.conditions, 'Complete');
}

/** When the last good run was complete, even if it is deleted by now. */
export function lastSuccess(
  status: ScheduledPolicyStatus | undefined,
  runs: readonly Live<ScheduledRun>[],
  now: Date,
): string | undefined {
  return latest([unlessAhead(status?.lastSuccessfulTime, now), ...runs.filter(good).map((run) => endOf(run, now))]);
}

/** `runs`: those that count. */
export function failuresOf<R extends ScheduledRun>(
  status: ScheduledPolicyStatus | undefined,
  runs: readonly Live<R>[],
  now: Date,
): Failures<R> {
  const since = lastSuccess(status, runs, now) ?? '';
  const failed = runs
    .filter((run) => hasEnded(run) && !good(run))
    .map((run) => ({ run, at: endOf(run, now) ?? '' }))
    .filter(({ at }) => at > since)
    .sort((a, b) => (a.at < b.at ? 1 : -1));
  // Failed runs are deleted by their number and by users: a failure that was counted once counts until a run succeeds.
  const { consecutiveFailures = 0 } = status ?? {};
  const lastFailed = unlessAhead(status?.lastFailedTime, now);
  const counted = (lastFailed ?? '') > since ? consecutiveFailures : 0;
  const fresh = failed.filter(({ at }) => at > (lastFailed ?? '')).length;
  const lastTime = latest([lastFailed, ...failed.map(({ at }) => at)]);
  return {
    inARow: Math.max(failed.length, counted + fresh),
    lastTime,
    last: failed.find(({ at }) => at === lastTime)?.run,
  };
}

/**
 * When a run ended, as RFC 3339 in UTC with whole seconds, so that texts compare as times do. If that lies in the
 * future, a clock was ahead, and the creation time is taken: otherwise this run would count as the last one until then.
 */
function endOf({ metadata, status }: Live<ScheduledRun>, now: Date): string | undefined {
  return unlessAhead(status?.completionTime, now) ?? unlessAhead(metadata.creationTimestamp, now);
}

function unlessAhead(time: string | undefined, now: Date): string | undefined {
  return time === undefined || isAhead(new Date(time), now) ? undefined : time;
}

function latest(times: readonly (string | undefined)[]): string | undefined {
  return times
    .filter((time) => time !== undefined)
    .sort()
    .at(-1);
}
