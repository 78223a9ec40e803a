/**
 * Clocks that are set wrong and corrected later: those of the operator, of the API server, and of the node that ran a
 * Job.
 */
import { describe, expect, test } from '@jest/globals';
import type { RaftSnapshotPolicyStatus } from '../../../../src/api/policy.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { createLog } from '../../../../src/base/log.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { failuresOf } from '../../../../src/operator/backups/policy/policy-failures.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { Steadiness } from '../../../../src/operator/backups/policy/steadiness.ts';
import { Chance } from '../../../stress/soak/random.ts';
import { condition, policyOf, snapshotOf } from '../../resources/objects.ts';

const quiet = createLog({ write: () => {} });
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const begin = Date.parse('2026-11-22T00:00:00Z');
const leaps = [-365 * DAY, -DAY, -2 * HOUR, 2 * HOUR, DAY, 365 * DAY];

/** The clock of the operator, of the API server, or of the nodes, which date the end of a Job. */
type Clock = 'operator' | 'server' | 'jobs';
const owners: readonly Clock[] = ['operator', 'server', 'jobs'];

/** In each half day one of the clocks is wrong for a while. */
function clocksOf(chance: Chance, days: number, longest: number): (whose: Clock, at: number) => number {
  const jumps = Array.from({ length: 2 * days - 1 }, (_, half) => {
    const from = begin + (half * DAY) / 2 + chance.below(HOUR);
    return { whose: chance.pick(owners), from, until: from + chance.below(longest), by: chance.pick(leaps) };
  });
  return (whose, at) =>
    at + (jumps.find((jump) => jump.whose === whose && at >= jump.from && at < jump.until)?.by ?? 0);
}

const good = (name: string, created: number, ended: number, more: object = {}, annotations = {}) =>
  snapshotOf(
    name,
    {},
    { completionTime: timestamp(new Date(ended)), conditions: [condition('Complete', 'True', 'Succeeded')], ...more },
    { creationTimestamp: timestamp(new Date(created)), annotations },
  );

interface Lived {
  readonly runs: readonly Live<RaftSnapshot>[];
  /** The correct times at which snapshots were made. */
  readonly made: readonly number[];
  readonly deleted: readonly string[];
  readonly status: RaftSnapshotPolicyStatus;
}

/** Runs a policy with a snapshot every six hours, each of which takes a minute. */
function live(
  seed: number,
  days: number,
  longest: number,
  retention: object,
  first: readonly Live<RaftSnapshot>[],
): Lived {
  const chance = new Chance(seed);
  const told = clocksOf(chance, days, longest);
  let at = begin;
  const clock = { now: () => told('operator', at), monotonic: () => at, after: () => () => {} };
  // Each answer of the API server has its time.
  const client = {
    get aheadMs() {
      return told('operator', at) - told('server', at);
    },
  };
  const steadiness = new Steadiness(clock, client);
  let runs = [...first];
  let status: RaftSnapshotPolicyStatus = { lastScheduleTime: timestamp(new Date(begin)) };
  const made: number[] = [];
  const deleted: string[] = [];
  for (; at < begin + days * DAY; at += 20 * MINUTE) {
    const policy = policyOf({ schedule: '0 */6 * * *', retention }, status);
    const observed = { policy, runs, isClockUncertain: steadiness.isUncertain(quiet) };
    for (const action of planPolicy(snapshotRuns, observed, new Date(clock.now())).actions) {
      if (action.kind === 'status') ({ status } = action as { status: RaftSnapshotPolicyStatus });
      if (action.kind === 'delete') {
        deleted.push(action.name);
        runs = runs.filter(({ metadata }) => metadata.name !== action.name);
      }
      if (action.kind !== 'create') continue;
      const { name, annotations } = action.run.metadata;
      // The API server has this snapshot already.
      if (runs.some(({ metadata }) => metadata.name === name)) continue;
      made.push(at);
      runs.push(good(name, told('server', at), told('jobs', at + MINUTE), {}, annotations));
    }
  }
  return { runs, made, deleted, status };
}

const seeds = [1, 2, 3];

describe('clocks jump by hours, a day or a year, and back', () => {
  const month = Array.from({ length: 25 }, (_, day) =>
    good(`d${day}`, begin - (day + 1) * DAY, begin - (day + 1) * DAY),
  );

  test.each(seeds)(
    'and are right within the hour: no snapshot seems old, and further ones are taken (seed %i)',
    (seed) => {
      const days = 3;
      const { made, deleted } = live(seed, days, 50 * MINUTE, { last: 100, maxAgeDays: 40 }, month);
      expect(deleted).toEqual([]);
      // One snapshot for each scheduled time, and one for each jump of the operator's clock.
      expect(made.length).toBeLessThanOrEqual(4 * days + 2 * days);
      const gaps = [begin, ...made, begin + days * DAY].map((time, index, all) => time - (all[index - 1] ?? begin));
      expect(Math.max(...gaps)).toBeLessThanOrEqual(12 * HOUR + 20 * MINUTE);
    },
  );

  test.each(seeds)(
    'and stay wrong for hours: no snapshot seems old while the API server has another time (seed %i)',
    (seed) => {
      expect(live(seed, 3, 5 * HOUR, { last: 100, maxAgeDays: 40 }, month).deleted).toEqual([]);
    },
  );

  test.each(seeds)(
    'and stay wrong for hours: the last good and the last proven snapshot are never deleted (seed %i)',
    (seed) => {
      const proven = good('proven', begin - 3 * DAY, begin - 3 * DAY, {
        conditions: [condition('Complete', 'True', 'Succeeded'), condition('Verified', 'True', 'Restored')],
      });
      const { runs, deleted } = live(seed, 3, 5 * HOUR, { last: 1, maxAgeDays: 1 }, [...month, proven]);
      expect(deleted).not.toContain('proven');
      expect(runs.filter(({ metadata }) => metadata.name !== 'proven').length).toBeGreaterThan(0);
    },
  );
});

test('a good snapshot with a date in the future hides no failure after it', () => {
  const now = new Date(begin);
  const ahead = good('ahead', begin + 365 * DAY, begin + 365 * DAY);
  const failed = snapshotOf(
    'f',
    {},
    {
      completionTime: timestamp(new Date(begin - HOUR)),
      conditions: [condition('Complete', 'False', 'Failed')],
    },
  );
  const status = { lastSuccessfulTime: timestamp(new Date(begin + 365 * DAY)) };
  expect(failuresOf(status, [ahead, failed], now)).toMatchObject({ inARow: 1, last: failed });
});
