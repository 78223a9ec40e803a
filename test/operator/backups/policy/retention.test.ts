/** What users see of retention: on each snapshot, and in the status of the policy. */
import { describe, expect, test } from '@jest/globals';
import type { RaftSnapshotPolicy } from '../../../../src/api/policy.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { condition, policyOf, snapshotOf } from '../../resources/objects.ts';

const now = new Date('2026-11-22T12:00:00Z');

/** One good snapshot for each night, the newest first. */
const nights = (count: number, status: RaftSnapshot['status'] = {}) =>
  Array.from({ length: count }, (_, ago) => {
    const time = new Date(Date.parse('2026-11-22T02:30:00Z') - ago * 86_400_000).toISOString();
    const said = { completionTime: time, sizeBytes: 100, conditions: [condition('Complete', 'True', 'Succeeded')] };
    return snapshotOf(`p-${time.slice(0, 10)}`, {}, { ...said, ...status });
  });

function plan(retention: object, runs: readonly Live<RaftSnapshot>[], spec: object = {}) {
  const policy = policyOf({ schedule: '30 2 * * *', retention, ...spec }, { lastScheduleTime: '2026-11-22T02:30:00Z' });
  const { actions, requeueAfterMs } = planPolicy(snapshotRuns, { policy, runs }, now);
  const status = actions.find((action) => action.kind === 'status')?.status as RaftSnapshotPolicy['status'];
  const keptFor = actions.flatMap((one) => (one.kind === 'keptFor' ? [`${one.name} ${one.keptFor}`] : []));
  const deleted = actions.flatMap((one) => (one.kind === 'delete' ? [one.name] : []));
  return { shown: status?.retention, keptFor, deleted, requeueAfterMs };
}

describe('retention for users', () => {
  test('each good snapshot shows why it is kept, and the policy which one is deleted next', () => {
    const { shown, keptFor, deleted } = plan({ last: 2, weekly: 2 }, nights(9));
    // The 22nd is a Sunday.
    expect(keptFor).toEqual(['p-2026-11-22 last,weekly', 'p-2026-11-21 last', 'p-2026-11-15 weekly']);
    expect(deleted).toHaveLength(6);
    expect(shown).toEqual({
      snapshots: 3,
      sizeBytes: 300,
      next: { name: 'p-2026-11-15', time: '2026-11-23T02:30:00Z' },
      wouldDelete: undefined,
    });
  });

  test('an unchanged reason is not written again', () => {
    const runs = nights(2, { keptFor: 'last' });
    expect(plan({ last: 2 }, runs).keptFor).toEqual([]);
    expect(plan({ last: 2, daily: 1 }, runs).keptFor).toEqual(['p-2026-11-22 last,daily']);
  });

  test('with dryRun no good one is deleted: the status names those that would be', () => {
    const failed = snapshotOf('f', {}, { completionTime: 'x', conditions: [condition('Complete', 'False', 'Failed')] });
    const runs = [...nights(40), failed];
    const { shown, keptFor, deleted } = plan({ last: 7, dryRun: true }, runs, { failedHistoryLimit: 0 });
    expect(deleted).toEqual(['f']);
    expect(keptFor).toContain('p-2026-11-15 dry-run');
    expect(shown).toMatchObject({ snapshots: 40, wouldDelete: { snapshots: 33 } });
    expect(shown?.wouldDelete?.names).toHaveLength(20);
    expect(shown?.wouldDelete?.names[0]).toBe('p-2026-10-14');
  });

  test('a snapshot that is too old is deleted in time, also while no run is due', () => {
    const { shown, requeueAfterMs } = plan({ last: 7, maxAgeDays: 2 }, nights(2), { suspend: true });
    expect(shown?.next).toEqual({ name: 'p-2026-11-21', time: '2026-11-23T02:30:00Z' });
    expect(requeueAfterMs).toBe(600_000);
  });

  test('while the time zone is unknown, rules that count days delete nothing', () => {
    expect(plan({ last: 1, daily: 1 }, nights(5), { timeZone: 'Europe/Atlantis' }).deleted).toEqual([]);
    expect(plan({ last: 1 }, nights(5), { timeZone: 'Europe/Atlantis' }).deleted).toHaveLength(4);
  });

  test('with a thousand snapshots the status is as short as with fifty', () => {
    const { shown } = plan({ last: 1, dryRun: true }, nights(1_000));
    expect(JSON.stringify(shown).length).toBeLessThan(1_000);
  });

  test.each([
    ['being proven', 'Unknown', ['p-2026-11-22 last', 'p-2026-11-21 in-use']],
    ['proven', 'True', ['p-2026-11-22 last', 'p-2026-11-21 proven']],
  ])('one that is %s is kept', (_, status, expected) => {
    const [last, before] = nights(2) as [Live<RaftSnapshot>, Live<RaftSnapshot>];
    const verified = { ...condition('Verified', 'True', 'Restored'), status } as ReturnType<typeof condition>;
    const conditions = [...(before.status?.conditions ?? []), verified];
    const runs = [last, { ...before, status: { ...before.status, conditions } }];
    expect(plan({ last: 1 }, runs).keptFor).toEqual(expected);
  });
});
