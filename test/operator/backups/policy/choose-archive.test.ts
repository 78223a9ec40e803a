/** Which archives of a policy are proven next. */
import { describe, expect, test } from '@jest/globals';
import type { RaftSnapshotPolicy } from '../../../../src/api/policy.ts';
import type { PolicyVerification } from '../../../../src/api/verification.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { chooseArchive } from '../../../../src/operator/backups/policy/choose-archive.ts';
import { condition, now, policyOf, snapshotOf } from '../../resources/objects.ts';

type Verdict = 'True' | 'False' | 'Unknown' | undefined;

/** A good snapshot that was completed at this minute of the hour before `now`. */
function taken(minute: number, verdict?: Verdict, spec: object = {}, status: object = {}) {
  const completionTime = `2026-11-22T01:${String(minute).padStart(2, '0')}:00Z`;
  const proven = verdict === 'True' ? { verification: { mode: 'Checksum' as const, time: completionTime } } : {};
  return snapshotOf(`n${minute}`, spec, {
    conditions: [
      condition('Complete', 'True', 'Succeeded'),
      ...(verdict ? [{ ...condition('Verified', 'True', 'AsSaid'), status: verdict }] : []),
    ],
    completionTime,
    key: `default/c/n${minute}.snap`,
    ...proven,
    ...status,
  });
}

/** The archive that is due, and the policy's condition for proofs. */
function choose(policy: Live<RaftSnapshotPolicy>, runs: readonly ReturnType<typeof taken>[], at: Date) {
  const { first = [], status } = chooseArchive({ policy, runs }, at);
  const [chosen] = first.flatMap((action) => (action.kind === 'prove' ? [action.run.metadata.name] : []));
  return { chosen, said: status?.['verification'] as PolicyVerification | undefined };
}

const next = (verification: object, ...snapshots: ReturnType<typeof taken>[]) =>
  choose(policyOf({ verification }), snapshots, now).chosen;

describe('by number', () => {
  test.each([
    ['the first archive is proven at once, whatever the number', { every: 7 }, [taken(1)], 'n1'],
    ['the newest of many that were never proven', {}, [taken(1), taken(3), taken(2)], 'n3'],
    ['none while the newest has a verdict', {}, [taken(1), taken(2, 'True')], undefined],
    ['each new one', {}, [taken(1, 'True'), taken(2)], 'n2'],
    ['every third: not the second after a proof', { every: 3 }, [taken(1, 'True'), taken(2), taken(3)], undefined],
    ['every third: the third', { every: 3 }, [taken(1, 'True'), taken(2), taken(3), taken(4)], 'n4'],
    ['one at a time', {}, [taken(1, 'Unknown'), taken(2)], undefined],
    ['after one that was bad, the next', {}, [taken(1, 'False'), taken(2)], 'n2'],
    ['none of another cluster', {}, [taken(1), taken(2, undefined, { clusterName: 'd' })], 'n1'],
    ['none in a store that the policy no longer uses', {}, [taken(1, undefined, { storeName: 'old' })], undefined],
    [
      'none that has failed',
      {},
      [taken(1, undefined, {}, { conditions: [condition('Complete', 'False', 'Failed')] })],
      undefined,
    ],
  ])('%s', (_, verification, snapshots, expected) => {
    expect(next(verification, ...snapshots)).toBe(expected);
  });

  test('every seventh one also when retention keeps three: deleted snapshots count', () => {
    // The policy is due every ten minutes.
    const ended = (runs: number) => [
      taken(1, 'True', {}, { completionTime: '2026-11-22T00:00:30Z' }),
      ...[runs - 2, runs - 1, runs].map((run) =>
        taken(
          run,
          undefined,
          {},
          { completionTime: new Date(Date.parse('2026-11-22T00:00:30Z') + run * 600_000).toISOString() },
        ),
      ),
    ];
    expect(next({ every: 7 }, ...ended(6))).toBeUndefined();
    expect(next({ every: 7 }, ...ended(7))).toBe('n7');
  });

  test('none without spec.verification', () => {
    expect(choose(policyOf(), [taken(1)], now).chosen).toBeUndefined();
  });
});

describe('on a schedule', () => {
  const verification = { schedule: '0 3 * * *' };
  const at = (time: string, lastScheduleTime: string | undefined, ...snapshots: ReturnType<typeof taken>[]) => {
    const status = lastScheduleTime === undefined ? undefined : { verification: { lastScheduleTime } };
    return choose(policyOf({ verification, timeZone: 'Europe/Berlin' }, status), snapshots, new Date(time));
  };

  test('no proof was due before the policy had the schedule', () => {
    const { chosen, said } = at('2026-11-22T12:00:00Z', undefined, taken(1));
    expect(chosen).toBeUndefined();
    expect(said).toEqual({ lastScheduleTime: '2026-11-22T12:00:00Z' });
  });

  test('uses the policy’s zone and the newest archive that is not known to be bad, also a second time', () => {
    const last = '2026-11-21T02:00:00Z';
    expect(at('2026-11-22T01:59:00Z', last, taken(1, 'True')).chosen).toBeUndefined();
    const due = at('2026-11-22T02:01:00Z', last, taken(1, 'True'), taken(2, 'False'));
    expect(due.chosen).toBe('n1');
    expect(due.said?.nextScheduleTime).toBe('2026-11-23T02:00:00Z');
    expect(due.said?.lastScheduleTime).toBe('2026-11-22T02:00:00Z');
    expect(at('2026-11-22T02:02:00Z', '2026-11-22T02:00:00Z', taken(1, 'True')).chosen).toBeUndefined();
  });

  test.each([
    ['an edited schedule counts from the edit', '0 9 * * *', undefined],
    ['a time that the operator has missed is made up for', '0 15 * * *', 'n1'],
  ])('%s', (_, schedule, wanted) => {
    const look = (spec: string, status: PolicyVerification | undefined, time: string) =>
      choose(policyOf({ verification: { schedule: spec } }, { verification: status }), [taken(1)], new Date(time));
    const before = look('0 15 * * *', { lastScheduleTime: '2026-11-21T15:00:00Z' }, '2026-11-22T08:00:00Z');
    const after = look(schedule, before.said, '2026-11-22T16:00:00Z');
    expect(after.chosen).toBe(wanted);
    const settled = look(schedule, after.said, '2026-11-22T16:00:01Z');
    expect(settled.chosen).toBeUndefined();
    expect(look(schedule, settled.said, '2026-11-23T15:00:00Z').chosen).toBe('n1');
  });
});

test('a time in the future, from a wrong clock, does not count as a proof and delays none', () => {
  const ahead = '2027-11-22T03:00:00Z';
  const verification = { schedule: '0 3 * * *' };
  const before = policyOf({ verification }, { verification: { lastScheduleTime: ahead, lastTime: ahead } });
  const { said } = choose(before, [taken(1, 'True')], now);
  expect(said).toEqual({ lastScheduleTime: '2026-11-22T02:14:00Z', lastTime: '2026-11-22T01:01:00Z' });
});

test('the policy reports the time of the last proof, also after that snapshot was deleted', () => {
  const time = (status: object | undefined, ...snapshots: ReturnType<typeof taken>[]) =>
    choose(policyOf({ verification: {} }, status), snapshots, now).said?.lastTime;
  expect(time(undefined, taken(1, 'True'), taken(5, 'True'), taken(6))).toBe('2026-11-22T01:05:00Z');
  expect(time(undefined, taken(5, 'True', { clusterName: 'd' }))).toBeUndefined();
  expect(time({ verification: { lastTime: '2026-11-22T01:05:00Z' } })).toBe('2026-11-22T01:05:00Z');
});
