/** Tells of a `maxAgeDays` that no snapshot lives to reach. People take that field for "keep so many days". */

import { fillChangesDefaults } from '../../../api/changes.ts';
import { retentionOf } from '../../../api/copies.ts';
import type { AnySnapshotPolicy } from '../../../api/policy.ts';
import { type FilledRetention, fillRetention, hasPeriods } from '../../../api/retention.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { kubectlCommand, namedAs } from '../../../operator/health/cluster-state.ts';
import { declaredNameOf } from '../../../operator/resources/labels.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import {
  nextAfter,
  type PeriodRule,
  parseSchedule,
  periodRules,
  ScheduleError,
} from '../../../operator/schedule/index.ts';
import type { CheckFacts, CheckFinding } from './finding.ts';

const periodDays: Record<PeriodRule, number> = { hourly: 1 / 24, daily: 1, weekly: 7, monthly: 31, yearly: 366 };
/** Enough to meet the weekend of a schedule that runs each quarter of an hour. */
const RUNS_AHEAD = 1000;
const OWN = 'spec.retention';

export function checkRetention({ around, now }: Pick<CheckFacts, 'around' | 'now'>): CheckFinding | undefined {
  const policies = around.policies.filter((policy) => policy.kind === 'RaftSnapshotPolicy');
  return policies.flatMap((policy) => listIdleLimits(policy, now))[0];
}

function listIdleLimits(policy: AnySnapshotPolicy, now: number): CheckFinding[] {
  const { retention, copies = [], changes } = policy.spec;
  const fields = [
    { path: OWN, rules: fillRetention(retention) },
    ...copies.map((entry, at) => ({ path: `spec.copies[${at}].retention`, rules: retentionOf(entry, retention) })),
  ];
  return fields.flatMap(({ path, rules }): CheckFinding[] => {
    const { maxAgeDays, youngerThanDays } = rules;
    if (maxAgeDays === undefined || youngerThanDays) return [];
    const pauseDays = findLongestPause(policy, now);
    const kept = Math.ceil(
      Math.max(countKeptDays(rules, pauseDays), changes ? fillChangesDefaults(changes).keepDays : 0),
    );
    if (kept >= maxAgeDays) return [];
    return [
      {
        result: 'Note',
        message: `policy ${declaredNameOf(policy)} keeps at most ${counted(kept, 'day')}, and not ${maxAgeDays}: beside a count, maxAgeDays only deletes`,
        ...adviseKeeping(policy, path, rules),
      },
    ];
  });
}

function adviseKeeping(policy: AnySnapshotPolicy, path: string, rules: FilledRetention): Partial<CheckFinding> {
  const aim = `to keep ${rules.maxAgeDays} days`;
  if (hasPeriods(rules)) return { advice: `${aim}, add "daily: ${rules.maxAgeDays}" to ${path}` };
  if (path !== OWN) return { advice: `${aim}, remove last from ${path}` };
  // A stored policy may have a `last` that its manifest lacks, and applying the manifest does not remove that.
  const declared = { ...namedAs(policy), name: declaredNameOf(policy) };
  return {
    advice: `${aim}, remove last from ${path}, also in your manifest if it is there:`,
    command: `${kubectlCommand('patch', policy.kind, declared)} --type=merge -p '{"spec":{"retention":{"last":null}}}'`,
  };
}

const countKeptDays = (rules: FilledRetention, pauseDays: number): number =>
  Math.max(
    rules.last * pauseDays,
    ...periodRules.map((rule) => (rules[rule] ? rules[rule] * Math.max(periodDays[rule], pauseDays) : 0)),
  );

/** In days. Infinite for a schedule that is invalid or ends: the policy reports that itself. */
function findLongestPause({ spec }: AnySnapshotPolicy, now: number): number {
  try {
    // A day on which the clocks change would count as longer than one.
    const schedule = parseSchedule(spec.schedule, 'UTC');
    let longest = 0;
    let due = nextAfter(schedule, new Date(now));
    for (let run = 0; due && run < RUNS_AHEAD && due.getTime() < now + 366 * DAY_MS; run++) {
      const next = nextAfter(schedule, due);
      longest = Math.max(longest, (next?.getTime() ?? Number.POSITIVE_INFINITY) - due.getTime());
      due = next;
    }
    return longest / DAY_MS || Number.POSITIVE_INFINITY;
  } catch (error) {
    if (error instanceof ScheduleError) return Number.POSITIVE_INFINITY;
    throw error;
  }
}
