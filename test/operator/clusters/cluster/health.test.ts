/** What the plan writes into the status for people: the answer to "is it all right?", and the state of each member. */
import { expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { Pod } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import type { ClusterObserved } from '../../../../src/operator/clusters/cluster/cluster-observe.ts';
import { planCluster } from '../../../../src/operator/clusters/cluster/cluster-plan.ts';
import {
  condition,
  formedStatus,
  memberPod,
  now,
  policyOf,
  restoreOf,
  snapshotOf,
  viewsOf,
} from '../../resources/objects.ts';
import { running } from './scene.ts';

const statusOf = (observed: ClusterObserved, time = now) =>
  planCluster(observed, time).actions.find((action) => action.kind === 'status')?.status;
const statesOf = (observed: ClusterObserved) => statusOf(observed)?.members?.map(({ state }) => state);

test('a cluster without a backup needs you, and is Ready all the same', () => {
  const status = statusOf(running())!;
  const command = 'kubectl raftsman snapshot c -n default';
  expect(status.health).toEqual({ state: 'NeedsYou', summary: 'No backup', command });
  expect(findCondition(status.conditions, 'Ready')?.status).toBe('True');
  expect(planCluster(running({ status }), now)).toMatchObject({
    healthChangesAt: undefined,
    requeueAfterMs: undefined,
  });
});

test('a cluster at rest is not written to until its backup is overdue', () => {
  const time = '2026-11-22T02:01:00Z';
  const snapshots = [
    snapshotOf('n', {}, { conditions: [condition('Complete', 'True', 'Succeeded')], completionTime: time }),
  ];
  const policies = [
    policyOf({ schedule: '0 4 * * *', timeZone: 'Europe/Berlin', spreadMinutes: 20 }, { lastSuccessfulTime: time }),
  ];
  const status = statusOf(running({ snapshots, policies }))!;
  expect(status).toMatchObject({ health: { state: 'Healthy' }, snapshotDueTime: '2026-11-22T03:20:00Z' });
  const resting = running({ snapshots, policies, status });
  const overdue = Date.parse('2026-11-22T04:20:00Z');
  expect(planCluster(resting, now)).toMatchObject({ healthChangesAt: overdue, requeueAfterMs: undefined });
  expect(statusOf(resting, new Date(overdue - 1))).toBeUndefined();
  expect(statusOf(resting, new Date(overdue))?.health?.summary).toBe('The backup is overdue');
});

test('members that a restore starts again are not dead', () => {
  const replacement = { step: 'Replacing', isRestore: true };
  const away = { pods: [memberPod('c', 1)], views: new Map() };
  expect(statesOf(running({ ...away, replacement }))).toEqual(['Starting', 'Unseen', 'Starting']);
  expect(statesOf(running(away))).toEqual(['Dead', 'Unseen', 'Dead']);
});

test('the one member that is left waits, and the others say what keeps their pods', () => {
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }];
  const left = memberPod('c', 0, { ready: false });
  const pods = [
    { ...left, spec: { nodeName: 'north', containers: [{ name: 'member', image: 'raftsman:1' }] } },
    { ...memberPod('c', 1), status: { phase: 'Pending', conditions } },
  ] as Live<Pod>[];
  const views = viewsOf('c', 0, 1, { leaderId: undefined });
  expect(statusOf(running({ pods, views, refusedPods: { 'c-2': 'a quota' } }))).toMatchObject({
    image: 'raftsman:1',
    members: [{ state: 'Waiting', node: 'north' }, { obstacle: 'Unschedulable' }, { obstacle: 'PodRefused' }],
  });
});

test.each([
  [
    'pods that are not ready yet',
    'QuorumLost',
    { pods: running().pods.map((pod) => ({ ...pod, status: { ...pod.status, conditions: [] } })) },
  ],
  [
    'answers that still have its alarm',
    'Shut',
    { views: viewsOf('c', 0, 3, { alarms: [{ type: 'Shut', memberId: '0' }] }) },
  ],
])('right after a restore, %s are no damage, unless they last', (_, reason, seen) => {
  const replacement = { step: 'Opening', since: '2026-11-22T02:13:58Z' } as const;
  const restores = [restoreOf({ snapshotName: 'n' }, { replacement, completionTime: '2026-11-22T02:13:59Z' })];
  const status = { ...formedStatus, conditions: [condition('Degraded', 'False', 'Restoring')] };
  const observed = running({ ...seen, status, replacers: { restores, recoveries: [] } });
  const warnings = (time: Date) =>
    planCluster(observed, time).actions.flatMap((one) =>
      one.kind === 'event' && one.event.type === 'Warning' ? [one.event.reason] : [],
    );
  expect(warnings(now)).toEqual([]);
  expect(statusOf(observed)?.health?.state).not.toBe('Down');
  expect(planCluster(observed, now).requeueAfterMs).toBeLessThan(30_000);
  const later = statusOf(observed, new Date(now.getTime() + 30_000));
  expect([findCondition(later?.conditions, 'Degraded')?.reason, later?.health?.state]).toEqual([reason, 'Down']);
});
