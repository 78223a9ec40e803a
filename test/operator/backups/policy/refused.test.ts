/** What a policy does when Kubernetes refuses its run because of a quota, or since the namespace is being deleted. */
import { beforeEach, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { raftSnapshot, raftSnapshotPolicy } from '../../../../src/api/kinds.ts';
import type { RaftSnapshotPolicy } from '../../../../src/api/policy.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { ApiError } from '../../../../src/kube/errors.ts';
import { keyOf, type Live } from '../../../../src/kube/objects.ts';
import { policyController } from '../../../../src/operator/backups/policy/policy-controller.ts';
import { snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { type ManualClock, manualClock } from '../../../base/manual-clock.ts';
import { namespaceIsTerminating } from '../../../kube/terminating.ts';
import { contextOf, fakeDependencies } from '../../resources/fake-dependencies.ts';
import { condition, policyOf, snapshotOf } from '../../resources/objects.ts';

let policy: Live<RaftSnapshotPolicy>;
let made: Live<RaftSnapshot>[];
let refusal: Error | undefined;
let refusedDeletion: Error | undefined;
/** The requests to Kubernetes. */
let done: string[];
let clock: ManualClock;
let reconcile: ReturnType<typeof startOperator>;

beforeEach(() => {
  policy = policyOf({ schedule: '*/10 * * * *' }, { lastScheduleTime: '2026-11-22T02:00:00Z' });
  made = [];
  refusal = namespaceIsTerminating;
  refusedDeletion = undefined;
  clock = manualClock(at('02:00:00'));
  reconcile = startOperator();
});

const at = (time: string) => Date.parse(`2026-11-22T${time}Z`);

/**
 * Reconciles at this time of the day, and again while there is more to do at once. Returns the time of the next
 * reconcile.
 */
async function look(time: string) {
  done = [];
  await clock.advance(at(time) - clock.now());
  let again = await reconcile();
  while (again.requeueAfterMs === 1) again = await reconcile();
  return again;
}

function startOperator() {
  const deps = fakeDependencies({
    clock,
    client: {
      create: async (_: unknown, object: RaftSnapshot) => {
        done.push('create');
        if (refusal) throw refusal;
        return object;
      },
      replace: async (_: unknown, object: Live<RaftSnapshotPolicy> | Live<RaftSnapshot>) => {
        if (object.kind === 'RaftSnapshot') done.push(`prove ${object.metadata.name}`);
        else {
          done.push('status');
          policy = object;
        }
        return object;
      },
      delete: async (_: unknown, { name }: { name: string }) => {
        done.push(`delete ${name}`);
        if (refusedDeletion) throw refusedDeletion;
      },
    },
    events: { record: (_: unknown, { reason }: { reason: string }) => done.push(`event ${reason}`) },
  });
  const controller = policyController<RaftSnapshotPolicy, RaftSnapshot>(deps, {
    name: 'policy',
    runs: snapshotRuns,
    policyType: raftSnapshotPolicy,
    policies: { get: () => policy, wrote: () => {} } as never,
    runType: raftSnapshot,
    made: { byIndex: () => made, get: () => undefined, wrote: () => {} } as never,
    look: () => ({ copies: { made: [], obstacles: new Map(), readySince: new Map() } }),
    watches: [],
  });
  return () => controller.reconcile(keyOf(policy), contextOf(deps));
}

const ready = () => findCondition(policy.status?.conditions, 'Ready');

test('a refused run is reported once, and tried again from time to time', async () => {
  expect(await look('02:10:00')).toEqual({ requeueAfterMs: 15_000 });
  expect(done).toEqual(['create', 'status', 'event Refused', 'create']);
  expect(ready()).toMatchObject({ status: 'False', reason: 'Refused' });
  expect(ready()?.message).toContain('is being terminated');
  expect(policy.status).toMatchObject({ lastScheduleTime: '2026-11-22T02:00:00Z' });
  expect(policy.status).not.toHaveProperty('lastSnapshotName');

  expect(await look('02:10:15')).toEqual({ requeueAfterMs: 15_000 });
  expect(done).toEqual(['create']);
});

test('the longer it is refused, the less often it is tried, also after a restart of the operator', async () => {
  policy = { ...policy, spec: { ...policy.spec, schedule: '10 2 * * *' } };
  await look('02:10:00');
  expect(await look('02:12:00')).toEqual({ requeueAfterMs: 120_000 });
  reconcile = startOperator();
  expect(await look('02:15:00')).toEqual({ requeueAfterMs: 300_000 });
  expect(await look('05:10:00')).toEqual({ requeueAfterMs: 600_000 });
});

test('once the run is accepted the policy is Ready again', async () => {
  await look('02:10:00');
  refusal = undefined;
  await look('02:10:15');
  expect(done).toEqual(['create', 'event SnapshotScheduled', 'status']);
  expect(ready()).toMatchObject({ status: 'True', reason: 'Scheduled' });
  expect(policy.status).toMatchObject({ lastScheduleTime: '2026-11-22T02:10:00Z' });
});

test('a refused run does not delay the next one that is due', async () => {
  expect(await look('02:19:55')).toEqual({ requeueAfterMs: 5_000 });
});

test('expired snapshots are deleted meanwhile', async () => {
  policy = policyOf({ failedHistoryLimit: 0 }, policy.status);
  made = [snapshotOf('old', {}, { completionTime: '2026-11-22T01:00:00Z' })];
  await look('02:10:00');
  expect(done).toEqual(['create', 'status', 'delete old', 'event Refused', 'event RunsFail', 'create']);
});

test('a refusal is forgotten with its run', async () => {
  await look('02:10:00');
  const { spec } = policy;
  policy = { ...policy, spec: { ...spec, suspend: true } };
  await look('02:11:00');
  refusal = undefined;
  policy = { ...policy, spec };
  await look('02:20:00');
  expect(done).toEqual(['create', 'event MissedSchedule', 'event SnapshotScheduled', 'status']);
});

const good = (name: string, time: string) => {
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  return snapshotOf(name, {}, { completionTime: `2026-11-22T${time}Z`, conditions, key: `default/c/${name}.snap` });
};

test('a refused deletion delays no run, and the policy gives the reason why old ones remain', async () => {
  refusal = undefined;
  refusedDeletion = new ApiError('DELETE raftsnapshots', 403, {
    message: 'admission webhook "protect" denied the request',
  });
  policy = policyOf({ schedule: '*/10 * * * *', retention: { last: 1 } }, policy.status);
  made = [good('old', '01:00:00'), good('new', '02:00:00')];
  expect(await look('02:09:55')).toEqual({ requeueAfterMs: 5_000 });
  const degraded = findCondition(policy.status?.conditions, 'Degraded');
  expect(degraded).toMatchObject({ status: 'True', reason: 'RetentionHeldUp' });
  expect(degraded?.message).toMatch(/^expired ones cannot be deleted: .* webhook "protect" denied the request$/);
  await look('02:10:00');
  expect(done).toEqual(['create', 'event SnapshotScheduled', 'status', 'delete old']);
});

test('a refused copy delays nothing else, and is tried again from time to time', async () => {
  policy = policyOf({ copies: [{ storeName: 'away' }], retention: { last: 1 }, verification: {} }, policy.status);
  made = [good('old', '01:00:00'), good('new', '02:00:00')];
  expect(await look('02:05:00')).toEqual({ requeueAfterMs: 15_000 });
  const once = ['prove new', 'status', 'delete old', 'create'];
  expect(done).toEqual([...once, ...once]);
  expect(findCondition(policy.status?.conditions, 'Copied')).toMatchObject({ status: 'False', reason: 'CopiesFail' });
});

test('other errors are left to the runtime, which tries again', async () => {
  refusal = new ApiError('POST raftsnapshots', 500);
  await expect(look('02:10:00')).rejects.toBe(refusal);
  expect(done).toEqual(['create']);
});
