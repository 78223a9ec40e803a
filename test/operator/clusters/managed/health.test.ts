/** What the plan writes into the status for people: the answer to "is it all right?", and the state of each member. */
import { expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { Pod } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import type { ClusterObserved } from '../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../src/operator/clusters/managed/cluster-plan.ts';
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
import { actionsOf, running } from './scene.ts';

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

/** All three members have ended in this way, and `state` is what their containers do now. */
function crashed(end: object, state: object, spec: object = {}): ClusterObserved {
  const lastState = { terminated: { exitCode: 1, ...end } };
  const containerStatuses = [{ name: 'member', restartCount: 3, started: 'running' in state, state, lastState }];
  const pods = running().pods.map((pod) => ({ ...pod, status: { phase: 'Running', containerStatuses } }));
  const status = { ...formedStatus, conditions: [condition('Available', 'True', 'QuorumServes')] };
  return running({ pods: pods as Live<Pod>[], views: new Map(), status, spec });
}

const backOff = { waiting: { reason: 'CrashLoopBackOff' } };
const killed = { reason: 'OOMKilled' };
const noRoom = { message: '{"level":"fatal","msg":"failed to save","error":"no space left on device"}' };

test.each([
  ['memory', 'limits.memory', killed, backOff],
  ['memory', 'limits.memory', killed, { running: { startedAt: now.toISOString() } }],
  ['memory', 'limits.memory', { message: 'FATAL ERROR: JavaScript heap out of memory' }, backOff],
  ['disk space', 'spec.storage.size', noRoom, backOff],
  ['disk space', 'spec.storage.size', { message: 'ENOSPC: write' }, backOff],
])('members that die for lack of %s lead to %s, and not to a recovery', (lack, field, end, state) => {
  const status = statusOf(crashed(end, state))!;
  const summary = `Members ran out of ${lack}`;
  expect(status.health).toEqual({ state: 'Down', summary, command: 'kubectl edit raftcluster c -n default' });
  expect(status.quorumLoss?.message).toContain(field);
  expect(JSON.stringify(status)).not.toMatch(/recover/i);
  const creationTimestamp = now.toISOString();
  const pods = running().pods.map((pod) => ({ ...pod, metadata: { ...pod.metadata, creationTimestamp }, status: {} }));
  const renewed = running({ pods, views: new Map(), status });
  expect(statusOf(renewed)?.health?.summary).toBe(summary);
  expect(statusOf(renewed, new Date(now.getTime() + 600_000))?.health?.summary).toBe('The majority is lost');
});

test('a lack of memory long ago does not explain why members are silent now', () => {
  const status = statusOf(crashed(killed, { running: { startedAt: '2026-11-01T00:00:00Z' } }));
  expect(status?.health?.command).toContain('recover');
});

test('full disks that cannot grow lead to a restore, since no member is replaced without a majority', () => {
  const observed = crashed(noRoom, backOff, { storage: { size: '20Gi' } });
  const spec = { volumeName: 'v', resources: { requests: { storage: '1Gi' } } };
  const status = statusOf({ ...observed, disks: observed.disks.map((disk) => ({ ...disk, spec })) });
  expect(status?.health?.command).toBe('kubectl raftsman snapshots c -n default');
  expect(JSON.stringify(status)).not.toMatch(/recover|raftsman replace/i);
});

test.each([
  ['Etcd', 64, 16, 21, 2, true],
  ['Embedded', 64, 16, 21, 21, true],
  ['Embedded', undefined, 16, 21, 21, true],
  ['Etcd', 4096, undefined, 3000, 3000, true],
  ['Embedded', 64, 16, 21, 2, false],
  ['Etcd', 64, 32, 21, 21, false],
  ['Etcd', 16, 20, 21, 21, false],
])(
  '%s, a quota from %s to %s MiB, a file of %i with %i in use: held back is %s',
  (type, from, to, file, used, isHeld) => {
    const views = viewsOf('c', 0, 3, { sizeBytes: file * 2 ** 20, sizeInUseBytes: used * 2 ** 20 });
    const withQuota = (size?: number) =>
      running({ views, spec: { engine: { type, ...(size && { quotaBytes: size * 2 ** 20 }) } } });
    const observed = { ...withQuota(from), cluster: withQuota(to).cluster };
    expect(findCondition(statusOf(observed)?.conditions, 'Stalled')?.reason === 'QuotaTooSmall').toBe(isHeld);
    expect(actionsOf(observed).some((one) => one.kind === 'apply' && one.part === 'statefulSet')).toBe(!isHeld);
  },
);

test('a cluster of one without a snapshot is advised neither to recover nor to restore', () => {
  const status = { ...formedStatus, size: 1, conditions: [condition('Available', 'True', 'QuorumServes')] };
  const observed = running({ spec: { replicas: 1 }, status, pods: [], views: new Map() });
  const { health, quorumLoss } = statusOf({ ...observed, disks: observed.disks.slice(0, 1) })!;
  expect(health).toMatchObject({ summary: 'Its only member is down', command: 'kubectl raftsman logs c -n default' });
  expect(quorumLoss?.message).toMatch(/c-0 does not answer. Bring it back. The cluster has no good RaftSnapshot$/);
});

test('an alarm that outlasts the lack of room leads to a command that deletes no history', () => {
  const views = viewsOf('c', 0, 3, { alarms: [{ type: 'NoSpace', memberId: '0a' }] });
  const { health } = statusOf(running({ views, spec: { engine: { type: 'Etcd' } } }))!;
  expect(health?.command).toBe('kubectl raftsman compact c -n default');
});

test('refused clients are written once, and leave the status when no member reports them', () => {
  const clientCertificates = { refused: [{ address: '10.0.0.7', reason: 'expired' }], expiringUsers: [] };
  const views = viewsOf('c', 0, 3, { clientCertificates });
  const status = statusOf(running({ views }))!;
  expect(status).toMatchObject({
    clientCertificates,
    health: { state: 'NeedsYou', summary: 'Members refuse client certificates' },
  });
  expect(statusOf(running({ views, status }))).toBeUndefined();
  expect(statusOf(running({ status }))).toEqual(statusOf(running()));
});

test('certificates that end soon do not change the health: some issuers sign only for a day', () => {
  const views = viewsOf('c', 0, 3, { clientCertificates: { refused: [], expiringUsers: ['shop'] } });
  expect(statusOf(running({ views }))?.health).toEqual(statusOf(running())?.health);
});

test.each([
  [{ limits: { memory: '512m' } }, true],
  [{ requests: { memory: '512m' } }, false],
])('members that run are kept from resources %j: %s', (resources, isHeld) => {
  const observed = { ...running({}), cluster: running({ spec: { podTemplate: { resources } } }).cluster };
  const { conditions, health } = statusOf(observed)!;
  expect(findCondition(conditions, 'Stalled')?.reason === 'WrongUnit').toBe(isHeld);
  expect(health?.summary).toMatch(/memory has a wrong unit$/);
  expect(actionsOf(observed).some((one) => one.kind === 'apply' && one.part === 'statefulSet')).toBe(!isHeld);
});

test.each([
  ['max-txn-opps', false],
  ['max-txn-ops', true],
])('a cluster that has hibernated before its first start, with the flag %s: members start is %s', (flag, starts) => {
  const asleep = running({ formed: false, spec: { replicas: 0 }, pods: [], disks: [], views: new Map() });
  const { cluster } = running({ formed: false, spec: { engine: { flags: { [flag]: '256' } } } });
  expect(actionsOf({ ...asleep, cluster }).some((one) => one.kind === 'apply' && one.part === 'statefulSet')).toBe(
    starts,
  );
});

test('a cluster whose versions fill the heap is told to delete history, or to give members more heap', () => {
  const room = { versions: 1e6, heapShare: 1 };
  const status = statusOf(
    running({ views: viewsOf('c', 0, 3, { alarms: [{ type: 'NoSpace', memberId: '0a' }], room }) }),
  );
  expect(status).toMatchObject({
    versionsPercent: 100,
    alarms: [{ message: expect.stringMatching(/fill its heap.*NODE_OPTIONS/) }],
    health: { state: 'Down', command: 'kubectl raftsman compact c -n default --keep 1000' },
  });
});

test.each([
  [undefined, '1Gi', 5e6, true],
  ['8Gi', '1Gi', 5e6, true],
  [undefined, '8Gi', 5e6, false],
  [undefined, '1Gi', 1e5, false],
  ['512Mi', '1Gi', 5e6, false],
  ['1Gi', undefined, 5e6, false],
])('a memory limit from %s to %s with %i versions: held back is %s', (from, to, versions, isHeld) => {
  const withLimit = (memory?: string) =>
    running({ spec: { podTemplate: { resources: { limits: memory ? { memory } : {} } } } });
  const observed = { ...withLimit(from), cluster: withLimit(to).cluster, load: { versions } };
  const status = statusOf(observed);
  expect([status?.versions, findCondition(status?.conditions, 'Stalled')?.reason]).toEqual([
    versions,
    isHeld ? 'MemoryTooSmall' : undefined,
  ]);
  expect(actionsOf(observed).some((action) => action.kind === 'apply' && action.part === 'statefulSet')).toBe(!isHeld);
});

test('a full volume is named, and the command grows it, whatever compaction reports', () => {
  const alarms = [{ type: 'NoSpace', memberId: '1a' }];
  const withFull = viewsOf('c', 0, 3, { alarms, room: { versions: 1, heapShare: 0, isDiskFull: true } });
  const views = new Map(viewsOf('c', 0, 3, { alarms })).set('c-1', withFull.get('c-1')!);
  const before = { ...formedStatus, nearQuota: { trouble: { reason: 'CompactionHeldUp', message: 'it waits' } } };
  expect(statusOf(running({ views, status: before, spec: { storage: { size: '1Gi' } } }))).toMatchObject({
    alarms: [{ message: expect.stringContaining('data-c-1 is full. Raise spec.storage.size') }],
    health: {
      state: 'Down',
      summary: 'It refuses writes: the volume of c-1 is full',
      command: `kubectl patch raftcluster c -n default --type=merge -p '{"spec":{"storage":{"size":"2Gi"}}}'`,
    },
  });
});
