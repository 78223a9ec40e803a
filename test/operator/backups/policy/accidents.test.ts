/** What a policy takes and keeps after snapshots have failed, or archives have gone. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import { listBasesOfOthers, snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { troubleOf } from '../../../../src/operator/resources/backups/cluster-backups.ts';
import { INTERIM, POLICY, SCHEDULED_AT } from '../../../../src/operator/resources/labels.ts';
import { MAX_MISSING } from '../../../../src/operator/schedule/retention.ts';
import { backup, copyOf, hoursAgo, marked } from '../../resources/backups.ts';
import { condition, now, policyOf } from '../../resources/objects.ts';

/** The policy was last due at 02:00, 14 minutes before `now`. */
function plan(all: Live<RaftSnapshot>[], { spec = {}, status = {}, more = {}, minutes = 0 } = {}) {
  const policy = policyOf({ schedule: '0 2 * * *', ...spec }, { lastScheduleTime: '2026-11-22T02:00:00Z', ...status });
  const runs = all.filter(({ metadata }) => metadata.labels?.[POLICY] === 'p');
  const copies = { made: all.filter((one) => one.spec.copyOf), obstacles: new Map(), readySince: new Map() };
  const { actions, requeueAfterMs } = planPolicy(
    snapshotRuns,
    { policy, runs, ofCluster: all, copies, ...more },
    new Date(now.getTime() + minutes * 60_000),
  );
  return {
    requeueAfterMs,
    created: actions.find((one) => one.kind === 'create')?.run.metadata,
    copied: actions.find((one) => one.kind === 'copy')?.run.metadata.name,
    proven: actions.find((one) => one.kind === 'prove')?.run.metadata.name,
    deleted: actions.flatMap((one) => (one.kind === 'delete' ? [one.name] : [])),
    status: actions.find((one) => one.kind === 'status')!.status,
  };
}

const failed = (failureCode = 'STORE_UNREACHABLE', annotations = {}) =>
  backup('failed', 0, {
    status: { conditions: [condition('Complete', 'False', 'Failed')], failureCode },
    metadata: { annotations },
  });
const interim = (name: string, hours: number) =>
  backup(name, hours, { metadata: { annotations: { [INTERIM]: 'true' } } });
const gone = (one: Live<RaftSnapshot>) => marked(one, 'Missing');
const [a, b, c] = [backup('a', 72), backup('b', 48), backup('c', 24)];
const lastTwo = { spec: { retention: { last: 2 } } };

describe('a failed snapshot', () => {
  test.each([
    [1, 2],
    [2, 4],
    [5, 32],
    [40, 360],
  ])(
    'number %i is followed by another after %i minutes, also if its record is deleted',
    (consecutiveFailures, minutes) => {
      const status = { consecutiveFailures, lastFailedTime: hoursAgo(0) };
      for (const runs of [[failed()], []]) {
        expect(plan(runs, { status, minutes: minutes - 1 })).toMatchObject({
          created: undefined,
          requeueAfterMs: 60_000,
        });
        expect(plan(runs, { status, minutes }).created).toBeDefined();
      }
    },
  );

  test('passes its day and its kind on, and costs no good one', () => {
    const annotations = { [SCHEDULED_AT]: '2026-11-21T23:59:00Z', [INTERIM]: 'true' };
    expect(plan([b, c, failed(undefined, annotations)], { ...lastTwo, minutes: 3 })).toMatchObject({
      created: { annotations },
      deleted: [],
    });
  });

  test.each([
    ['a store without locks', 'STORE_NOT_LOCKABLE', {}, false],
    ['a suspended policy', undefined, { suspend: true }, false],
    ['a deadline that has passed', undefined, { startingDeadlineSeconds: 600 }, false],
    ['a deadline that has not', undefined, { startingDeadlineSeconds: 3600 }, true],
  ])('with %s', (_, code, spec, isRetried) => {
    expect(plan([failed(code)], { spec, minutes: 3 }).created !== undefined).toBe(isRetried);
  });

  test.each([
    ["a user's snapshot in the same store", {}, {}, undefined],
    ['one in another store', { storeName: 'far' }, {}, 'RunsFail'],
    ['one of another policy', {}, { [POLICY]: 'q' }, 'RunsFail'],
  ])('and then %s', (_, spec, labels, reason) => {
    const later = backup('later', -0.02, { spec, metadata: { labels } });
    const { status, created } = plan([failed(), later], { status: plan([failed()]).status, minutes: 3 });
    expect([troubleOf(policyOf({}, status))?.reason, created !== undefined]).toEqual([reason, reason !== undefined]);
  });
});

describe('an absent archive', () => {
  test('is replaced at once if it was the newest, and later and later if the replacements go too', () => {
    expect(plan([gone(b), c]).created).toBeUndefined();
    expect(plan([b, marked(c, 'Unknown')]).created).toBeUndefined();
    expect(plan([b, marked(c, 'Cold')]).created).toBeDefined();
    let { annotations } = plan([b, gone(c)]).created!;
    for (const minutes of [2, 4, 8]) {
      const runs = [gone(backup('again', 0, { metadata: { annotations } }))];
      expect(plan(runs, { minutes: minutes - 1 }).created).toBeUndefined();
      ({ annotations } = plan(runs, { minutes }).created!);
    }
  });

  test.each([
    ['takes no place', [a, gone(b), c], []],
    ['takes none if it is cold', [a, marked(b, 'Cold'), c], []],
    ['takes one with a copy', [a, gone(b), copyOf(b, 48), c], ['a']],
    ['keeps its record after its time', [gone(a), b, c], []],
    ['keeps it with a copy too', [gone(a), copyOf(a, 72), b, c], []],
    ['expires if it is only cold', [marked(a, 'Cold'), b, c], ['a']],
  ])('%s', (_, all, deleted) => {
    expect(plan(all, lastTwo).deleted).toEqual(deleted);
  });

  test('has a bounded number of records', () => {
    const all = Array.from({ length: MAX_MISSING + 3 }, (_, at) => gone(backup(`n${at}`, at)));
    expect(plan(all, lastTwo).deleted).toEqual([`n${MAX_MISSING + 2}`]);
  });

  test('never causes a deletion', async () => {
    const one = fc.record({
      hours: fc.nat(400),
      mebibytes: fc.nat(4),
      isInterim: fc.boolean(),
      hasCopy: fc.boolean(),
      clusterId: fc.constantFrom('x', 'y'),
      presence: fc.constantFrom('Stored', 'Stored', 'Missing', 'Cold'),
    });
    const retention = fc.record({
      last: fc.integer({ min: 1, max: 4 }),
      daily: fc.nat(4),
      maxTotalSize: fc.constantFrom('6Mi', '1Gi'),
    });
    const holds = fc.property(fc.array(one), retention, fc.boolean(), (drawn, rules, full) => {
      const runs = drawn.map(({ hours, mebibytes, isInterim, clusterId }, at) =>
        backup(`n${at}`, hours, {
          status: { sizeBytes: mebibytes * 2 ** 20, clusterId },
          metadata: { annotations: isInterim ? { [INTERIM]: 'true' } : {} },
        }),
      );
      const copies = runs.filter((_, at) => drawn[at]!.hasCopy).map((run) => copyOf(run, 0));
      const options = { spec: { retention: rules, changes: { keepDays: 3 } }, more: { full } };
      const { deleted } = plan([...runs.map((run, at) => marked(run, drawn[at]!.presence)), ...copies], options);
      expect(plan([...runs, ...copies], options).deleted).toEqual(expect.arrayContaining(deleted));
    });
    await fc.assert(holds, { seed: 1, numRuns: 400 });
  });

  test('is neither verified nor copied, and a lost copy is made again once its record is deleted', () => {
    const options = { spec: { verification: {}, copies: [{ storeName: 'far' }] } };
    expect(plan([b, gone(c)], options)).toMatchObject({ proven: 'b', copied: 'b-far' });
    expect(plan([c, gone(copyOf(c, 24))], options).status.conditions).toContainEqual(
      expect.objectContaining({ type: 'Copied', status: 'False', reason: 'ArchiveMissing' }),
    );
    expect(plan([c], options).copied).toBe('c-far');
  });
});

describe('the snapshot at which the follower has cut the changes', () => {
  const spec = { changes: { keepDays: 2 } };
  const week = [backup('weekly', 168), interim('burst', 144), backup('next', 0.2)];

  test('stays, although it is an interim one, until a newer one is older than the window', () => {
    expect(plan(week, { spec }).deleted).toEqual([]);
    expect(plan(week, { spec, minutes: 48 * 60 }).deleted).toEqual(['burst']);
  });

  test('stays while the clock is in doubt', () => {
    const busy = [1, 2, 3, 4].map((hours) => interim(`i${hours}`, hours));
    expect(plan([...week, ...busy], { spec, more: { isClockUncertain: true } }).deleted).toEqual(['i4']);
  });

  test('is needed by another policy of the same store', () => {
    const other = (more: object) => [policyOf({ ...spec, ...more }, undefined, { name: 'q' })];
    expect(listBasesOfOthers(policyOf(), other({}), week, now.getTime())).toEqual([week[1]]);
    expect(listBasesOfOthers(policyOf(), other({ storeName: 'far' }), week, now.getTime())).toEqual([]);
  });
});

test.each([
  ['an interim one on a full store', interim('first', 20), true],
  ['one that is not the newest of its day', backup('first', 20), false],
])('after the loss of a base, the oldest moments keep the next snapshot: %s', (_, first, full) => {
  const options = { spec: { retention: { last: 1 }, changes: { keepDays: 2 } }, more: { full } };
  const later = [first, backup('second', 19), backup('third', 1)];
  expect(plan([a, ...later], options).deleted).toEqual(['first']);
  expect(plan([gone(a), ...later], options).deleted).toEqual([]);
  expect(plan(later, options).deleted).toEqual([]);
});

test('interim snapshots cause no verification', () => {
  const conditions = [...c.status!.conditions!, condition('Verified', 'True', 'Restored')];
  const options = { spec: { verification: {} } };
  expect(plan([backup('c', 30, { status: { conditions } }), interim('i', 0)], options).proven).toBeUndefined();
  expect(plan([c, interim('i', 0)], options).proven).toBe('c');
});
