/** Finds the expired runs of a policy, and what its status says about them. */

import type { RetentionStatus } from '../../../api/retention.ts';
import type { ScheduledPolicy, ScheduledRun } from '../../../api/scheduled.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { Live } from '../../../kube/objects.ts';
import {
  ageless,
  expired,
  expiredForSpace,
  judge,
  type Kept,
  nextAfter,
  nextToGo,
  type Retention,
  type Schedule,
  ScheduleError,
} from '../../schedule/index.ts';
import { delayMsOf } from './delay.ts';
import type { PolicyAction, PolicyObserved, RunKind, ShownRetention, Step } from './policy-types.ts';

/** People would not read more names, and the schema allows no more. */
const MAX_NAMED = 20;
/** How soon to look again while the clock is in doubt. */
const LOOK_AGAIN_MS = 600_000;
/** How many future runs are considered to find out which run is deleted next. */
const MAX_AHEAD = 64;

interface Candidate<R extends ScheduledRun> extends Kept {
  readonly run: Live<R>;
}

/** Deletes expired runs, and writes on the others why they stay. `schedule`: undefined if no further run follows. */
export function retire<P extends ScheduledPolicy, R extends ScheduledRun>(
  kind: RunKind<P, R>,
  observed: PolicyObserved<P, R>,
  schedule: Schedule | undefined,
  now: Date,
): Step {
  const { policy, full, shared, isClockUncertain = false } = observed;
  const retention = readRetention(kind, policy);
  // The time zone is unknown, and so is when a day begins: nothing is deleted on a guess.
  if (retention === undefined) return {};
  const all = listCandidates(kind, observed, now);
  const inForce = isClockUncertain ? ageless(retention) : retention;
  const goes = full ? expiredForSpace(all, inForce, now) : expired(all, inForce, now);
  const isDryRun = kind.shown?.isDryRun(policy) ?? false;
  const spared = isDryRun ? goes.filter(({ outcome }) => outcome !== 'ended') : [];
  const deleted = goes.filter((snapshot) => !spared.includes(snapshot) && !shared?.has(snapshot.name));
  const deletions = deleted.map(({ run: { metadata } }): PolicyAction => {
    return { kind: 'delete', name: metadata.name, uid: metadata.uid, why: 'expired' };
  });
  if (!kind.shown) return { actions: deletions };
  const stay = all.filter((snapshot) => !snapshot.deleting && !deleted.includes(snapshot));
  const good = stay.filter(({ outcome }) => outcome === 'succeeded');
  const coming = schedule && good.length > 0 ? runsAfter(schedule, now, delayMsOf(policy)) : [];
  const next = nextToGo(all, retention, now, coming);
  const shown: RetentionStatus = {
    snapshots: good.length,
    sizeBytes: good.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0),
    next: next && { name: next.snapshot.name, time: timestamp(next.at) },
    wouldDelete: isDryRun
      ? { snapshots: spared.length, names: spared.slice(0, MAX_NAMED).map(({ name }) => name) }
      : undefined,
  };
  return {
    actions: [...deletions, ...marksOf(kind.shown, stay, inForce, now, isDryRun ? 'dry-run' : 'in-use')],
    status: { retention: shown },
    again:
      isClockUncertain && (retention.maxAgeDays ?? retention.momentDays) !== undefined
        ? new Date(now.getTime() + LOOK_AGAIN_MS)
        : next?.at,
  };
}

function readRetention<P extends ScheduledPolicy, R extends ScheduledRun>(
  kind: RunKind<P, R>,
  policy: Live<P>,
): Retention | undefined {
  try {
    return kind.retention(policy);
  } catch (error) {
    if (error instanceof ScheduleError) return undefined;
    throw error;
  }
}

function listCandidates<P extends ScheduledPolicy, R extends ScheduledRun>(
  kind: RunKind<P, R>,
  observed: PolicyObserved<P, R>,
  now: Date,
): readonly Candidate<R>[] {
  const { runs, needed } = observed;
  const describe = kind.kept(observed, now);
  return runs
    .filter((run) => !kind.stays?.(run))
    .map((run) => {
      const kept = describe(run);
      return { ...kept, run, inUse: kept.inUse || needed?.has(kept.name) };
    });
}

/** Marks good and absent runs only. The condition of the others says enough. */
function marksOf<P extends ScheduledPolicy, R extends ScheduledRun>(
  shown: ShownRetention<P, R>,
  stay: readonly Candidate<R>[],
  retention: Retention,
  now: Date,
  whyExpiredStay: string,
): readonly PolicyAction[] {
  return [...judge(stay, retention, now)].flatMap(([{ run, outcome, absence }, reasons]): PolicyAction[] => {
    const keptFor = reasons.length > 0 ? reasons.join(',') : whyExpiredStay;
    if ((outcome !== 'succeeded' && absence === undefined) || shown.keptFor(run) === keptFor) return [];
    return [{ kind: 'keptFor', name: run.metadata.name, uid: run.metadata.uid, keptFor }];
  });
}

function runsAfter(schedule: Schedule, now: Date, delayMs: number): readonly Date[] {
  const runs: Date[] = [];
  let due = nextAfter(schedule, new Date(now.getTime() - delayMs));
  for (; due && runs.length < MAX_AHEAD; due = nextAfter(schedule, due)) runs.push(new Date(due.getTime() + delayMs));
  return runs;
}
