import { describe, expect, test } from '@jest/globals';
import type { RaftCluster } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../../src/api/policy.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../../src/api/store.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import type { PolicyObserved } from '../../../../src/operator/backups/policy/policy-types.ts';
import {
  lastSnapshotFoundStoreFull,
  needsSpaceInStore,
  snapshotObstacle,
  snapshotRuns,
} from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { clusterOf, condition, formedStatus, policyOf, snapshotOf, storeOf } from '../../resources/objects.ts';

/** The policy in these tables was created at 00:00 and is due every ten minutes. */
const at = (time: string) => new Date(`2026-11-22T${time}Z`);
const ran = (time: string) => ({ lastScheduleTime: `2026-11-22T${time}Z` });

type Observed = PolicyObserved<RaftSnapshotPolicy, RaftSnapshot> & {
  readonly cluster?: Live<RaftCluster> | undefined;
  readonly store?: Live<RaftSnapshotStore> | undefined;
};

function look(spec: object = {}, status: object = ran('02:00:00'), more: Partial<Observed> = {}): Observed {
  const cluster = clusterOf('c', {}, formedStatus);
  return { policy: policyOf(spec, status), cluster, store: storeOf(), runs: [], ...more };
}

const plan = (observed: Observed, now: Date) => {
  const obstacle = snapshotObstacle(observed.policy, observed.cluster, observed.store);
  return planPolicy(snapshotRuns, { ...observed, obstacle }, now);
};
const created = (observed: Observed, now: Date) =>
  plan(observed, now).actions.flatMap((action) => (action.kind === 'create' ? [action.run.metadata.name] : []));
const deleted = (observed: Observed, now: Date) =>
  plan(observed, now).actions.flatMap((action) => (action.kind === 'delete' ? [action.name] : []));
const statusOf = (observed: Observed, now: Date) =>
  plan(observed, now).actions.find((action) => action.kind === 'status')?.status;
const ready = (observed: Observed, now: Date) => findCondition(statusOf(observed, now)?.conditions, 'Ready');
const events = (observed: Observed, now: Date) =>
  plan(observed, now).actions.flatMap((action) => (action.kind === 'event' ? [action.event.reason] : []));
const nameOf = (time: string) => `p-${at(time).getTime() / 60_000}`;
const good = (name: string, completionTime: string) =>
  snapshotOf(name, {}, { completionTime, conditions: [condition('Complete', 'True', 'Succeeded')] });
const bad = (name: string, completionTime: string) =>
  snapshotOf(name, {}, { completionTime, conditions: [condition('Complete', 'False', 'Failed')] });
const running = (name: string) => snapshotOf(name, {}, { startTime: 'x' });

describe('when snapshots are due', () => {
  test('before its time nothing happens, and the next reconcile is exactly then', () => {
    const result = plan(look(), at('02:03:00'));
    expect(result.requeueAfterMs).toBe(7 * 60_000);
    expect(created(look(), at('02:03:00'))).toEqual([]);
    expect(statusOf(look(), at('02:03:00'))).toMatchObject({ nextScheduleTime: '2026-11-22T02:10:00Z' });
  });

  test('at its time one is created, with the time in its name and annotation', () => {
    const { actions } = plan(look(), at('02:10:04'));
    expect(actions.find((action) => action.kind === 'create')).toMatchObject({
      run: {
        metadata: {
          name: nameOf('02:10:00'),
          labels: { 'raftsman.dev/policy': 'p' },
          annotations: { 'raftsman.dev/scheduled-at': '2026-11-22T02:10:00Z' },
        },
        spec: { clusterName: 'c', storeName: 's', deletionPolicy: 'Delete' },
      },
    });
    expect(statusOf(look(), at('02:10:04'))).toMatchObject({
      lastScheduleTime: '2026-11-22T02:10:00Z',
      lastSnapshotName: nameOf('02:10:00'),
      active: [nameOf('02:10:00')],
      nextScheduleTime: '2026-11-22T02:20:00Z',
    });
  });

  test.each([
    ['schedule', { schedule: '5 2,3 * * *' }, '03:05:00'],
    ['time zone', { schedule: '5 3,4 * * *', timeZone: 'Europe/Berlin' }, '03:05:00'],
  ])('an edited %s counts from the edit, not from the last snapshot', (_, edited, next) => {
    const before = statusOf(look({ schedule: '5 3,4 * * *' }), at('02:03:00'))!;
    expect(created(look(edited, before), at('02:30:00'))).toEqual([]);
    const after = statusOf(look(edited, before), at('02:30:00'))!;
    expect(after).toMatchObject({ ...ran('02:00:00'), nextScheduleTime: timestamp(at(next)) });
    expect(created(look(edited, after), at('02:59:00'))).toEqual([]);
    // A time after the edit is made up for as any other.
    expect(created(look(edited, after), at('03:50:00'))).toEqual([nameOf(next)]);
  });

  test('an edit by a clock that was ahead does not stop the schedule', () => {
    const before = statusOf(look({ schedule: '@daily' }), at('02:03:00'))!;
    const edited = statusOf(look({}, before), new Date('2031-01-01T00:00:01Z'))!;
    const corrected = statusOf(look({}, edited), at('02:04:00'))!;
    expect(created(look({}, corrected), at('02:10:04'))).toEqual([nameOf('02:10:00')]);
  });

  test('a snapshot has no owner, so deleting the policy deletes no backup', () => {
    const { actions } = plan(look(), at('02:10:04'));
    expect(JSON.stringify(actions)).not.toContain('ownerReferences');
  });

  test('after two weeks without an operator one snapshot is taken, not two thousand', () => {
    const observed = look({}, { lastScheduleTime: '2026-11-08T00:00:00Z' });
    expect(created(observed, at('02:15:00'))).toEqual([nameOf('02:10:00')]);
    expect(events(observed, at('02:15:00'))).toContain('MissedSchedule');
  });

  test('one that is later than startingDeadlineSeconds is skipped, with one event', () => {
    const observed = look({ startingDeadlineSeconds: 60 });
    expect(created(observed, at('02:15:00'))).toEqual([]);
    expect(events(observed, at('02:15:00'))).toContain('MissedSchedule');
    expect(events({ ...observed, reportedLate: at('02:10:00').getTime() }, at('02:15:00'))).toEqual([]);
  });

  test('a snapshot with a date in the future, from a wrong clock, does not prevent further ones', () => {
    const observed = look({}, { lastScheduleTime: '2031-01-01T00:00:00Z' });
    expect(created(observed, at('02:03:00'))).toEqual([]);
    expect(statusOf(observed, at('02:03:00'))).toMatchObject({
      lastScheduleTime: '2026-11-22T02:03:00Z',
      nextScheduleTime: '2026-11-22T02:10:00Z',
    });
    expect(created(look({}, ran('02:03:00')), at('02:10:04'))).toEqual([nameOf('02:10:00')]);
  });

  test('a clock that was set back a little leads to no second snapshot for one time', () => {
    const observed = look({}, ran('02:10:00'));
    expect(created(observed, at('02:09:58'))).toEqual([]);
    expect(statusOf(observed, at('02:09:58'))).toMatchObject({
      lastScheduleTime: '2026-11-22T02:10:00Z',
      nextScheduleTime: '2026-11-22T02:20:00Z',
    });
  });

  test('however distant the next one is, the time is checked now and then, since the clock may be set forward', () => {
    expect(plan(look({ schedule: '0 0 1 1 *' }), at('02:03:00')).requeueAfterMs).toBeLessThanOrEqual(600_000);
  });

  test('times are in the policy’s time zone', () => {
    const observed = look({ schedule: '0 3 * * *', timeZone: 'Europe/Berlin' }, ran('00:00:00'));
    expect(statusOf(observed, at('01:00:00'))?.nextScheduleTime).toBe('2026-11-22T02:00:00Z');
    const message = 'the next snapshot is due at 2026-11-22T02:00:00Z, at 03:00 in Europe/Berlin';
    expect(ready(observed, at('01:00:00'))?.message).toBe(message);
  });

  test.each([
    ['left out', '2027-03-28T00:59:59Z', '2027-03-28T01:00:00Z', '2027-03-29T00:30:00Z'],
    ['shown twice', '2026-10-24T23:00:00Z', '2026-10-25T00:30:00Z', '2026-10-26T01:30:00Z'],
  ])('in an hour that is %s when clocks change, the snapshot runs at the time in the status', (_, ...times) => {
    const [before, due, after] = times.map((time) => new Date(time)) as [Date, Date, Date];
    const night = (lastScheduleTime: string) =>
      look({ schedule: '30 2 * * *', timeZone: 'Europe/Berlin' }, { lastScheduleTime });
    const since = night(timestamp(new Date(before.getTime() - 6 * 3_600_000)));
    expect(statusOf(since, before)?.nextScheduleTime).toBe(timestamp(due));
    expect(created(since, before)).toEqual([]);
    expect(created(since, due)).toEqual([`p-${due.getTime() / 60_000}`]);
    const next = statusOf(since, due);
    expect(next).toMatchObject({ lastScheduleTime: timestamp(due), nextScheduleTime: timestamp(after) });
    expect(created(night(timestamp(due)), new Date(after.getTime() - 1000))).toEqual([]);
  });

  test('while suspended no snapshot is created, and no next time is in the status', () => {
    const observed = look({ suspend: true }, { ...ran('01:00:00'), nextScheduleTime: 'x' });
    expect(created(observed, at('02:15:00'))).toEqual([]);
    expect(ready(observed, at('02:15:00'))).toMatchObject({ status: 'True', reason: 'Suspended' });
    expect(statusOf(observed, at('02:15:00'))?.nextScheduleTime).toBeUndefined();
  });
});

describe('an invalid policy names the wrong field', () => {
  test.each([
    ['spec.schedule', { schedule: '61 * * * *' }],
    ['spec.timeZone', { timeZone: 'Europe/Atlantis' }],
    ['spec.schedule', { schedule: '0 0 30 2 *' }],
  ])('%s', (field, spec) => {
    const condition = ready(look(spec), at('02:15:00'));
    expect(condition).toMatchObject({ status: 'False', reason: 'InvalidSchedule' });
    expect(condition?.message).toContain(field);
  });
});

describe('while one runs', () => {
  const active = { runs: [running('p-1')] };

  test('Forbid waits for it, and goes on when it has ended', () => {
    expect(created(look({}, ran('02:00:00'), active), at('02:10:04'))).toEqual([]);
    const after = look({}, ran('02:00:00'), { runs: [good('p-1', '2026-11-22T02:12:00Z')] });
    expect(created(after, at('02:12:01'))).toEqual([nameOf('02:10:00')]);
  });

  test('Allow creates another', () => {
    expect(created(look({ concurrencyPolicy: 'Allow' }, ran('02:00:00'), active), at('02:10:04'))).toHaveLength(1);
  });

  test('Replace deletes it', () => {
    const observed = look({ concurrencyPolicy: 'Replace' }, ran('02:00:00'), active);
    expect(deleted(observed, at('02:10:04'))).toEqual(['p-1']);
    expect(created(observed, at('02:10:04'))).toHaveLength(1);
  });

  test('Allow, too, does not collect snapshots that cannot start', () => {
    const pending = { runs: [snapshotOf('p-1')] };
    expect(created(look({ concurrencyPolicy: 'Allow' }, ran('02:00:00'), pending), at('02:10:04'))).toEqual([]);
  });
});

describe('while something is missing, no snapshots collect', () => {
  const restoring = clusterOf('c', {}, { ...formedStatus, formed: false });
  test('a cluster that is only starting is no reason for a warning', () => {
    const typesFor = (cluster?: Live<RaftCluster>) =>
      plan({ ...look(), cluster }, at('02:10:04')).actions.flatMap((one) =>
        one.kind === 'event' ? one.event.type : [],
      );
    expect([typesFor(restoring), typesFor()]).toEqual([['Normal'], ['Warning']]);
  });

  test.each([
    ['ClusterNotFound', { cluster: undefined }],
    ['ClusterNotReady', { cluster: restoring }],
    ['StoreNotFound', { store: undefined }],
    ['StoreNotReady', { store: storeOf('s', false) }],
  ])('%s: none is created, the condition has the reason, and one is taken afterwards', (reason, more) => {
    const observed = { ...look(), ...more } as Observed;
    expect(created(observed, at('02:10:04'))).toEqual([]);
    expect(ready(observed, at('02:10:04'))).toMatchObject({ status: 'False', reason });
    expect(statusOf(observed, at('02:10:04'))).toMatchObject({ lastScheduleTime: '2026-11-22T02:00:00Z' });
    expect(created(look(), at('05:55:00'))).toEqual([nameOf('05:50:00')]);
  });

  test('while it waits for those of other clusters, old ones are deleted, others copied, and the next time is shown', () => {
    const runs = [good('p-1', '2026-11-22T01:00:00Z'), good('p-2', '2026-11-22T02:00:00Z')];
    const copies = { made: [], obstacles: new Map(), readySince: new Map() };
    const spec = { retention: { last: 1 }, copies: [{ storeName: 'away' }] };
    const observed = look(spec, ran('02:00:00'), { runs, copies, waitOf: () => 7_000 });
    expect(created(observed, at('02:10:04'))).toEqual([]);
    expect(deleted(observed, at('02:10:04'))).toEqual(['p-1']);
    const copied = plan(observed, at('02:10:04')).actions.flatMap((one) => (one.kind === 'copy' ? [one.run] : []));
    expect(copied.map(({ metadata }) => metadata.name)).toEqual(['p-2-away']);
    expect(statusOf(observed, at('02:10:04'))).toMatchObject({ nextScheduleTime: '2026-11-22T02:20:00Z' });
    expect(ready(observed, at('02:10:04'))).toMatchObject({ status: 'True', reason: 'WaitingForOthers' });
    expect(plan(observed, at('02:10:04')).requeueAfterMs).toBe(7_000);
  });

  test('a missing object is named with its namespace, and with a similar name', () => {
    const others = [clusterOf('demo'), storeOf('archives')];
    const policy = policyOf({ clusterName: 'dmeo', storeName: 'archive' });
    expect(snapshotObstacle(policy, undefined, undefined, others)?.message).toContain(
      'spec.clusterName: RaftCluster "dmeo" does not exist in namespace "default" (did you mean "demo"?)',
    );
    expect(snapshotObstacle(policy, clusterOf('c', {}, formedStatus), undefined, others)?.message).toContain(
      'spec.storeName: RaftSnapshotStore "archive" does not exist in namespace "default" (did you mean "archives"?)',
    );
  });

  test('a policy whose cluster hibernates is Ready, and creates none', () => {
    const observed = look({}, ran('02:00:00'), { cluster: clusterOf('c', { replicas: 0 }, formedStatus) });
    expect(created(observed, at('02:10:04'))).toEqual([]);
    expect(ready(observed, at('02:10:04'))).toMatchObject({ status: 'True', reason: 'ClusterHibernated' });
    expect(events(observed, at('02:10:04'))).toEqual([]);
  });

  test.each(['02:03:00', '02:10:04', '02:19:00'])(
    'it shows no next time meanwhile, and counts none as missed (%s)',
    (time) => {
      const cluster = clusterOf('c', { replicas: 0 }, formedStatus);
      const observed = look({ startingDeadlineSeconds: 60 }, ran('02:00:00'), { cluster });
      expect(statusOf(observed, at(time))).not.toHaveProperty('nextScheduleTime', expect.anything());
      expect(events(observed, at(time))).toEqual([]);
      expect(plan(observed, at(time)).requeueAfterMs).toBeUndefined();
    },
  );

  test('when it wakes, the missed run waits until members serve', () => {
    const slept = { ...ran('02:00:00'), conditions: [condition('Ready', 'True', 'ClusterHibernated')] };
    const of = (status: 'True' | 'False') =>
      clusterOf('c', {}, { ...formedStatus, conditions: [condition('Available', status, 'x')] });
    const wakes = look({}, slept, { cluster: of('False') });
    expect(created(wakes, at('02:10:04'))).toEqual([]);
    expect(ready(wakes, at('02:10:04'))).toMatchObject({ status: 'True', reason: 'ClusterWakes' });
    const still = look({}, statusOf(wakes, at('02:10:04')), { cluster: of('False') });
    expect(created(still, at('02:10:05'))).toEqual([]);
    const awake = { ...still, cluster: of('True') };
    expect(created(awake, at('02:10:06'))).toEqual([nameOf('02:10:00')]);
    expect(events(awake, at('04:10:06'))).toEqual(['SnapshotScheduled']);
  });
});

describe('retention', () => {
  const snapshots = ['01', '02', '03', '04'].map((hour) => good(`p-${hour}`, `2026-11-21T${hour}:00:00Z`));

  test('keeps the newest good ones and deletes the oldest first', () => {
    expect(deleted(look({ retention: { last: 2 } }, ran('02:00:00'), { runs: snapshots }), at('02:03:00'))).toEqual([
      'p-01',
      'p-02',
    ]);
  });

  test('counts failures separately, with their own limit', () => {
    const failures = ['05', '06', '07'].map((hour) => bad(`f-${hour}`, `2026-11-21T${hour}:00:00Z`));
    const observed = look({ retention: { last: 4 }, failedHistoryLimit: 1 }, ran('02:00:00'), {
      runs: [...snapshots, ...failures],
    });
    expect(deleted(observed, at('02:03:00'))).toEqual(['f-05', 'f-06']);
  });

  test('of a new, empty cluster does not delete the last data of earlier ones', () => {
    const of = (clusterId: string, name: string, time: string) => {
      const run = good(name, `2026-11-21T${time}:00:00Z`);
      return { ...run, status: { ...run.status, clusterId } } as typeof run;
    };
    const old = [of('a', 'a-1', '01'), of('a', 'a-2', '02'), of('b', 'b-1', '03')];
    const fresh = ['04', '05', '06', '07'].map((hour) => of('c', `c-${hour}`, hour));
    const gone = (last: number) =>
      deleted(look({ retention: { last } }, ran('02:00:00'), { runs: [...old, ...fresh] }), at('02:03:00'));
    expect(gone(2)).toEqual(['a-1', 'c-04', 'c-05']);
    // Of earlier clusters at most as many are kept as of the present one.
    expect(gone(1)).toEqual(['a-1', 'a-2', 'c-04', 'c-05', 'c-06']);
  });

  test('does not delete the last data of an earlier cluster for a snapshot with unknown content', () => {
    const of = (clusterId: string | undefined, name: string, time: string) => {
      const run = good(name, `2026-11-21T${time}:00:00Z`);
      return { ...run, status: { ...run.status, clusterId } } as typeof run;
    };
    const gone = (...runs: Observed['runs']) =>
      deleted(look({ retention: { last: 1 } }, ran('02:00:00'), { runs }), at('02:03:00'));
    const [lost, unread] = [of('a', 'a-1', '01'), of(undefined, 'c-1', '02')];
    expect(gone(lost, unread)).toEqual([]);
    expect(gone(lost, unread, of('c', 'c-2', '03'))).toEqual(['c-1']);
    expect(gone(lost, of('c', 'c-0', '01'), unread)).toEqual([]);
  });

  test('never deletes the last good one, however many failures follow', () => {
    const observed = look({ retention: { last: 1 }, failedHistoryLimit: 0 }, ran('02:00:00'), {
      runs: [good('p-1', '2026-11-01T00:00:00Z'), bad('f-1', '2026-11-21T00:00:00Z')],
    });
    expect(deleted(observed, at('02:03:00'))).toEqual(['f-1']);
  });

  test('makes room in a full store by deleting those that the next good one would replace, and no others', () => {
    const gone = (last: number, runs = snapshots) =>
      deleted(look({ retention: { last } }, ran('02:00:00'), { runs, full: true }), at('02:03:00'));
    expect(gone(4)).toEqual(['p-01']);
    expect(gone(4, snapshots.slice(1))).toEqual([]);
    expect(gone(5)).toEqual([]);
    expect(gone(1, snapshots.slice(3))).toEqual([]);
  });

  test('deletes none in a full store for a policy that takes no more snapshots', () => {
    for (const spec of [{ suspend: true }, { schedule: '61 * * * *' }, { schedule: '0 0 30 2 *' }])
      expect(
        deleted(
          look({ ...spec, retention: { last: 4 } }, ran('02:00:00'), { runs: snapshots, full: true }),
          at('02:03:00'),
        ),
      ).toEqual([]);
  });

  test('deletes none of the last data of earlier clusters in a full store', () => {
    const runs = ['a', 'b', 'c', 'c'].map((clusterId, index) => {
      const run = snapshots[index]!;
      return { ...run, status: { ...run.status, clusterId } } as typeof run;
    });
    expect(deleted(look({ retention: { last: 2 } }, ran('02:00:00'), { runs, full: true }), at('02:03:00'))).toEqual([
      'p-03',
    ]);
  });

  test('makes room only when the next snapshot waits for nothing else, and when deleting helps', () => {
    const full = { ...storeOf(), status: { conditions: [condition('Ready', 'False', 'Full')] } } as ReturnType<
      typeof storeOf
    >;
    const cluster = clusterOf('c', {}, formedStatus);
    const noRoom = condition(
      'Complete',
      'False',
      'Failed',
      'x (STORE_FULL). To try again, create another RaftSnapshot',
    );
    const failed = [snapshotOf('f', {}, { completionTime: '2026-11-21T05:00:00Z', conditions: [noRoom] })];
    const wants = (spec: object, of: Live<RaftCluster> | undefined, store = full, runs = snapshots) => {
      const policy = policyOf({ deletionPolicy: 'Delete', ...spec });
      return needsSpaceInStore(policy, store, runs, snapshotObstacle(policy, of, store));
    };
    expect(wants({}, cluster)).toBe(true);
    expect(wants({}, cluster, storeOf())).toBe(false);
    expect(wants({}, cluster, storeOf(), failed)).toBe(true);
    expect(wants({}, cluster, storeOf('s', false), failed)).toBe(false);
    expect(wants({ deletionPolicy: 'Retain' }, cluster)).toBe(false);
    expect(wants({}, undefined)).toBe(false);
    expect(wants({}, clusterOf('c', { replicas: 0 }, formedStatus))).toBe(false);
    expect(wants({}, undefined, storeOf(), failed)).toBe(false);
    const withVersions = (store: typeof full) =>
      ({ ...store, status: { ...store.status, trial: { id: 'x', keepsVersions: true } } }) as typeof full;
    expect(wants({}, cluster, withVersions(full))).toBe(false);
    expect(wants({}, cluster, withVersions(storeOf()), failed)).toBe(false);
  });

  test('takes a store as full when the last snapshot found no room, whatever other snapshots report', () => {
    const failed = (name: string, time: string, message: string, failureCode?: string) => {
      const conditions = [condition('Complete', 'False', 'Failed', message)];
      return snapshotOf(name, {}, { completionTime: `2026-11-21T${time}:00:00Z`, conditions, failureCode });
    };
    expect(lastSnapshotFoundStoreFull([...snapshots, failed('f', '05', 'in any words', 'STORE_FULL')])).toBe(true);
    expect(lastSnapshotFoundStoreFull([failed('f', '05', 'in any words', 'STORE_ACCESS_DENIED')])).toBe(false);
    // As version 0.1.0 wrote it.
    const again = '. To try again, create another RaftSnapshot';
    const full = failed('f', '05', `the snapshot failed: no space left on device (STORE_FULL)${again}`);
    expect(lastSnapshotFoundStoreFull([...snapshots, full])).toBe(true);
    expect(lastSnapshotFoundStoreFull([...snapshots, full, good('p-06', '2026-11-21T06:00:00Z')])).toBe(false);
    expect(
      lastSnapshotFoundStoreFull([
        failed('f', '05', `the snapshot failed: "(STORE_FULL)" is no key (STORE_KEY_INVALID)${again}`),
      ]),
    ).toBe(false);
    expect(lastSnapshotFoundStoreFull([])).toBe(false);
  });

  test('keeps a rejected one, since it names archives that no other object names', () => {
    const conditions = [condition('Complete', 'False', 'Rejected')];
    const refused = ['1', '2'].map((name) => snapshotOf(name, {}, { completionTime: 'x', conditions }));
    expect(deleted(look({ failedHistoryLimit: 0 }, ran('02:00:00'), { runs: refused }), at('02:03:00'))).toEqual([]);
  });

  describe('that cannot delete', () => {
    const held = ['b', 'a'].map((name) => {
      const conditions = [
        condition('Complete', 'True', 'Succeeded'),
        condition('Deleting', 'False', 'R', `${name} is locked`),
      ];
      return snapshotOf(name, {}, { completionTime: 'x', conditions }, { deletionTimestamp: 'x' });
    });
    const degraded = (observed: Observed) => findCondition(statusOf(observed, at('02:03:00'))?.conditions, 'Degraded');
    const stuck = look({}, ran('02:00:00'), { runs: held });

    test('is reported by the policy, with the names of the snapshots', () => {
      expect(degraded(look())).toBeUndefined();
      expect(degraded(stuck)).toMatchObject({ status: 'True', reason: 'RetentionHeldUp' });
      expect(degraded(stuck)?.message).toBe('expired ones cannot be deleted: a, b. b is locked');
      expect(events(stuck, at('02:03:00'))).toEqual(['RetentionHeldUp']);
    });

    test('is reported in one event, and its end in another', () => {
      const policy = policyOf({}, statusOf(stuck, at('02:03:00')));
      expect(plan({ ...stuck, policy }, at('02:04:00')).actions).toEqual([]);
      expect(degraded({ ...look(), policy })).toMatchObject({ status: 'False', reason: 'AsExpected' });
    });
  });

  test('keeps one that a restore still reads', () => {
    const observed = look({ retention: { last: 1 } }, ran('02:00:00'), { runs: snapshots, needed: new Set(['p-02']) });
    expect(deleted(observed, at('02:03:00'))).toEqual(['p-01', 'p-03']);
  });

  test('goes on while suspended, or with an invalid schedule', () => {
    for (const spec of [{ suspend: true }, { schedule: '61 * * * *' }])
      expect(
        deleted(look({ ...spec, retention: { last: 3 } }, ran('02:00:00'), { runs: snapshots }), at('02:03:00')),
      ).toEqual(['p-01']);
  });

  test('keeps the time of the last success longer than the snapshot', () => {
    const observed = look({}, { ...ran('02:00:00'), lastSuccessfulTime: '2026-11-21T09:00:00Z' }, { runs: snapshots });
    expect(statusOf(observed, at('02:03:00'))?.lastSuccessfulTime).toBe('2026-11-21T09:00:00Z');
  });
});

describe('runs that fail', () => {
  const degraded = (runs: Observed['runs'], policy = policyOf({}, ran('02:00:00'))) =>
    findCondition(statusOf({ ...look(), runs, policy }, at('02:03:00'))?.conditions, 'Degraded');

  test('are reported by the policy from the first one on, until one succeeds', () => {
    const runs = [good('p-1', '2026-11-21T01:00:00Z'), bad('p-2', '2026-11-21T02:00:00Z')];
    expect(degraded(runs.slice(0, 1))).toBeUndefined();
    expect(degraded(runs)).toMatchObject({ status: 'True', reason: 'RunsFail' });
    expect(degraded(runs)?.message).toBe('the last snapshot was not good: p-2: Failed');
    expect(degraded([...runs, bad('p-3', '2026-11-21T03:00:00Z')])?.message).toContain(
      'the last 2 snapshots were not good: p-3',
    );
    const told = policyOf({}, statusOf({ ...look(), runs }, at('02:03:00')));
    expect(degraded([...runs, good('p-3', '2026-11-21T03:00:00Z')], told)?.status).toBe('False');
  });

  test('are counted in the status, beyond failedHistoryLimit, and deleting them does not change the count', () => {
    const spec = { failedHistoryLimit: 1 };
    const followed = (status: RaftSnapshotPolicy['status'], runs: Observed['runs']) =>
      statusOf({ ...look(spec, status), runs }, at('02:03:00')) ?? status;
    const failures = ['01', '02', '03', '04'].map((hour) => bad(`f-${hour}`, `2026-11-21T${hour}:00:00Z`));
    let status: RaftSnapshotPolicy['status'] = ran('02:00:00');
    for (const [index] of failures.entries()) {
      status = followed(status, failures.slice(Math.max(0, index - 1), index + 1));
      expect(status?.consecutiveFailures).toBe(index + 1);
    }
    expect(status?.lastFailedTime).toBe('2026-11-21T04:00:00Z');
    const forgotten = followed(status, []);
    expect(forgotten).toEqual(status);
    expect(findCondition(forgotten?.conditions, 'Degraded')).toMatchObject({ status: 'True', reason: 'RunsFail' });
    expect(followed(forgotten, [good('g', '2026-11-21T05:00:00Z')])).toMatchObject({
      consecutiveFailures: 0,
      lastFailedTime: '2026-11-21T04:00:00Z',
    });
  });

  test('are counted before they are deleted', () => {
    const observed = look({ failedHistoryLimit: 0 }, ran('02:00:00'), { runs: [bad('f', '2026-11-21T01:00:00Z')] });
    const order = plan(observed, at('02:03:00')).actions.map(({ kind }) => kind);
    // The first two are the retry.
    expect(order).toEqual(['create', 'event', 'status', 'delete', 'event']);
    expect(statusOf(observed, at('02:03:00'))?.consecutiveFailures).toBe(1);
  });

  test('are counted also if an earlier version of the operator did not count them', () => {
    const runs = [good('p-1', '2026-11-21T01:00:00Z'), ...['02', '03'].map((at) => bad(at, `2026-11-21T${at}:00:00Z`))];
    const status = { ...ran('02:00:00'), lastSuccessfulTime: '2026-11-21T01:00:00Z' };
    expect(statusOf(look({}, status, { runs }), at('02:03:00'))?.consecutiveFailures).toBe(2);
  });
});

test('without anything to do no request is sent', () => {
  const observed = look();
  const policy = { ...observed.policy, status: statusOf(observed, at('02:03:00'))! };
  expect(plan({ ...observed, policy }, at('02:04:00'))).toEqual({ actions: [], requeueAfterMs: 6 * 60_000 });
});
