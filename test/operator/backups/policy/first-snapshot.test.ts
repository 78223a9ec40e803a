/** When a policy takes a snapshot before its first scheduled time. */
import { expect, test } from '@jest/globals';
import type { RaftSnapshotPolicyStatus } from '../../../../src/api/policy.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { MINUTE_MS } from '../../../../src/base/time-units.ts';
import { delayMsOf } from '../../../../src/operator/backups/policy/delay.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import { no } from '../../../../src/operator/backups/policy/policy-status.ts';
import { snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { FLEET } from '../../../../src/operator/resources/labels.ts';
import { condition, now, policyOf, snapshotOf } from '../../resources/objects.ts';

interface Given {
  readonly spec?: object;
  readonly status?: RaftSnapshotPolicyStatus | undefined;
  readonly labels?: object;
  readonly observed?: object;
}

const after = (minutes: number) => new Date(now.getTime() + minutes * MINUTE_MS);
const policyFor = ({ spec, status, labels }: Given) =>
  policyOf({ schedule: '@yearly', ...spec }, status, { creationTimestamp: timestamp(now), labels });

function plan(given: Given, time = now) {
  const { actions } = planPolicy(snapshotRuns, { policy: policyFor(given), runs: [], ...given.observed }, time);
  return {
    takes: actions.some(({ kind }) => kind === 'create'),
    status: actions.find((action) => action.kind === 'status')?.status ?? given.status,
  };
}

const ended = (status: 'True' | 'False', spec: object = {}, clusterId = 'old') =>
  snapshotOf('n', spec, {
    completionTime: timestamp(now),
    clusterId,
    conditions: [condition('Complete', status, 'X')],
  });
const beside = (snapshot: object) => ({ observed: { ofCluster: [snapshot] } });
const restored = (snapshot: object) => ({
  status: { restoredClusterId: 'new' },
  observed: { ofCluster: [snapshot], restoredClusterId: 'new' },
});
const archives = (reason: string) => ({
  spec: { changes: {} },
  status: { conditions: [condition('ChangesArchived', 'False', reason)] },
});
const ran = { lastScheduleTime: timestamp(after(-60)) };

test.each<[string, Given, boolean]>([
  ['a new policy', {}, true],
  ['one with a deadline for its scheduled times', { spec: { startingDeadlineSeconds: 60 } }, true],
  ['one for a single cluster with spreadMinutes', { spec: { spreadMinutes: 600 } }, true],
  ['a suspended one', { spec: { suspend: true } }, false],
  ['one whose cluster waits beside its backups', { observed: { obstacle: no('ClusterNotReady', '') } }, false],
  ['one whose cluster has started empty, perhaps by mistake', { observed: { mayLackData: true } }, false],
  ['the store has a snapshot under that name, even of other data', beside(ended('True')), false],
  ['only another store has one', beside(ended('True', { storeName: 'far' })), true],
  ['the only one has failed', beside(ended('False')), true],
  ['one is being taken by hand', beside(snapshotOf('n', {}, { startTime: timestamp(now) })), false],
  ['the cluster was restored from that snapshot', restored(ended('True')), true],
  ['the restored data have one', restored(ended('True', {}, 'new')), false],
  ['a policy that has run under an earlier release', { status: ran }, false],
  ['its snapshots were deleted', { status: { ...ran, firstSnapshotFor: 'c/s' } }, false],
  ['it names another store now', { status: { ...ran, firstSnapshotFor: 'c/before' } }, true],
  ['it names another cluster now', { status: { ...ran, firstSnapshotFor: 'before/s' } }, true],
  ['its changes will ask for one', archives('ClusterNotReady'), false],
  ['its product has no changes', archives('NotSupported'), true],
])('a snapshot at once? %s', (_, given, takes) => {
  expect(plan(given).takes).toBe(takes);
});

test.each<[string, Given]>([
  ['is suspended', { spec: { suspend: true } }],
  ['waits for its store', { observed: { obstacle: no('StoreNotReady', '') } }],
  ['waits for its turn in a fleet', { observed: { waitOf: () => 5000 } }],
])('a policy that %s takes it afterwards, and only once', (_, given) => {
  const waiting = plan(given);
  const first = plan({ status: waiting.status }, after(30));
  expect([waiting.takes, first.takes, plan({ status: first.status }, after(60)).takes]).toEqual([false, true, false]);
});

test('a first snapshot that fails is tried again only after the pause of any failure', () => {
  const given = { status: plan({}).status, observed: { runs: [ended('False')] } };
  expect([1.5, 2].map((minutes) => plan(given, after(minutes)).takes)).toEqual([false, true]);
});

test('it waits while the store looks for the archives of a lost cluster, but not for ever', () => {
  const given = { observed: { searchesSince: timestamp(after(1)) } };
  expect([1, 5.9, 6].map((minutes) => plan(given, after(minutes)).takes)).toEqual([false, false, true]);
});

test('the clusters of a fleet keep their own times within spreadMinutes', () => {
  const given = { spec: { spreadMinutes: 600 }, labels: { [FLEET]: 'all' } };
  const minutes = delayMsOf(policyFor(given)) / MINUTE_MS;
  expect([minutes - 1, minutes + 0.01].map((one) => plan(given, after(one)).takes)).toEqual([false, true]);
});
