/** What a cluster's status says while a majority is gone, and what the operator leaves alone until it is back. */
import { describe, expect, test } from '@jest/globals';
import type { ClusterOperation, RaftClusterStatus } from '../../../../../src/api/cluster.ts';
import { findCondition } from '../../../../../src/api/conditions.ts';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import type { LastHeard } from '../../../../../src/operator/clusters/managed/members/ask-members.ts';
import type { MemberView } from '../../../../../src/operator/clusters/managed/members/cluster-members.ts';
import { quorumLoss, WAKES_MS } from '../../../../../src/operator/clusters/managed/members/quorum.ts';
import { TEMPLATE } from '../../../../../src/operator/resources/labels.ts';
import { condition, formedStatus, listOf, memberPod, now, viewsOf } from '../../../resources/objects.ts';
import { ControllerWorld, urlOf } from '../controller-world.ts';
import { actionsOf, running } from '../scene.ts';

const serving: RaftClusterStatus = {
  ...formedStatus,
  size: 3,
  conditions: [condition('Available', 'True', 'QuorumServes'), condition('Ready', 'True', 'MembersReady')],
};
const statusOf = (observed: ClusterObserved, at = now) =>
  planCluster(observed, at).actions.find((action) => action.kind === 'status')?.status;
const reasonsOf = (status: RaftClusterStatus | undefined) =>
  ['Available', 'Ready', 'Progressing', 'Degraded'].map((type) => findCondition(status?.conditions, type)?.reason);
const stepOf = (observed: ClusterObserved) =>
  actionsOf(observed).flatMap((action) => (action.kind === 'step' ? [action.step] : []))[0];

/** What the operator knows of all three, and of these alone after a restart. */
const heard =
  (...ordinals: number[]) =>
  (): ReadonlyMap<string, LastHeard> =>
    new Map(
      ordinals.map((at) => [
        `c-${at}`,
        { seenMs: at === 0 ? 0 : 5_000, index: at === 2 ? 4 : 10, hasAllMs: at === 2 ? 60_500 : 6_500 },
      ]),
    );

/** Only these members answer. They know no leader. */
function left(ordinals: readonly number[], more: Partial<ClusterObserved> = {}, podsReady = false): ClusterObserved {
  const observed = running({ status: serving });
  const list = listOf('c');
  const views = new Map<string, MemberView>(
    [...viewsOf('c', 0, 3, { members: list })].map(([name, { status }], at) => {
      const { leaderId: _, ...leaderless } = status!;
      if (ordinals.includes(at)) return [name, { status: leaderless, failures: 0 }];
      return [name, { status, failures: 2, error: 'no answer', reason: 'timeout' }];
    }),
  );
  const pods = observed.pods.map((pod, at) =>
    podsReady ? pod : memberPod('c', at, { ready: false, template: pod.metadata.annotations![TEMPLATE]! }),
  );
  return { ...observed, views, pods, lastHeard: heard(0, 1, 2), ...more };
}
const then = (observed: ClusterObserved, status: RaftClusterStatus): ClusterObserved => ({
  ...observed,
  cluster: { ...observed.cluster, status },
});

describe('without a majority', () => {
  test.each([
    ['while Kubernetes still finds the pods ready', true, 'MembersUnseen'],
    ['once it does not', false, 'QuorumLost'],
  ])(
    'the status says who is missing, since when, what each member has, and the cure: %s',
    (_, podsReady, available) => {
      const status = statusOf(left([0], {}, podsReady));
      const message =
        'no majority since 2026-11-22T02:14:00Z: c-1, c-2 do not answer. Bring them back. If that is impossible, type "kubectl raftsman recover c -n default", or create in that namespace a RaftRecovery with spec: {clusterName: c}';
      expect(status?.quorumLoss).toEqual({
        since: '2026-11-22T02:14:00Z',
        message,
        members: [
          { name: 'c-0', answers: true, index: 10, hasAllUntil: '2026-11-22T02:13:53Z' },
          {
            name: 'c-1',
            answers: false,
            lastSeen: '2026-11-22T02:13:55Z',
            index: 10,
            hasAllUntil: '2026-11-22T02:13:53Z',
          },
          {
            name: 'c-2',
            answers: false,
            lastSeen: '2026-11-22T02:13:55Z',
            index: 4,
            hasAllUntil: '2026-11-22T02:12:59Z',
          },
        ],
      });
      expect(reasonsOf(status).slice(0, 3)).toEqual([available, 'QuorumLost', 'QuorumLost']);
      expect(findCondition(status?.conditions, 'Ready')?.message).toContain(message);
    },
  );

  test('nothing is written again, however the time passes, and also by an operator that has started since', () => {
    const lost = left([0]);
    const status = statusOf(lost)!;
    const later = new Date(now.getTime() + 3_456);
    expect(statusOf(then(lost, status), later)).toBeUndefined();
    expect(statusOf(then(left([0], { lastHeard: heard() }), status), later)).toBeUndefined();
    const heardAgain = () => new Map([['c-0', { seenMs: 0, index: 10 }]]);
    expect(statusOf(then(left([0], { lastHeard: heardAgain }), status), later)).toBeUndefined();
  });

  test('an operator that knew the cluster only afterwards says that it does not know since when', () => {
    const heardNow = () => new Map([['c-0', { seenMs: 0, index: 10 }]]);
    const { quorumLoss } = statusOf(left([0], { lastHeard: heardNow }))!;
    expect(quorumLoss).toMatchObject({ members: [{ name: 'c-0', answers: true, index: 10 }, {}, {}] });
    expect(quorumLoss?.since).toBeUndefined();
    expect(quorumLoss?.members[0]?.hasAllUntil).toBeUndefined();
    expect(quorumLoss?.message).toMatch(/^no majority since before the operator started: c-1, c-2 do not answer/);
  });

  test('a member that starts again with less of its log is not said to have more', () => {
    const status = statusOf(left([0]))!;
    const less = () => new Map([['c-0', { seenMs: 0, index: 3 }]]);
    const { quorumLoss } = statusOf(then(left([0], { lastHeard: less }), status))!;
    expect(quorumLoss?.members[0]).toEqual({ name: 'c-0', answers: true, index: 3 });
  });

  test('it ends when a majority is back', () => {
    const lost = statusOf(left([0]))!;
    const back = statusOf(
      then({ ...running({ status: serving }), views: viewsOf('c', 0, 3, { members: listOf('c') }) }, lost),
    );
    expect(back?.quorumLoss).toBeUndefined();
    expect(reasonsOf(back)).toEqual(['QuorumServes', 'MembersReady', 'UpToDate', 'MembersReady']);
  });

  test.each<[string, ClusterObserved]>([
    ['a majority that answers and has no leader yet', left([0, 1])],
    ['an operator that no member answers, while Kubernetes finds all of them ready', left([], {}, true)],
    [
      'a cluster that wakes from hibernation',
      then(left([0], { lastHeard: heard(0) }), {
        ...serving,
        conditions: [condition('Available', 'False', 'Hibernated')],
      }),
    ],
    ['a cluster that hibernates', running({ status: serving, spec: { replicas: 0 } })],
  ])('is not what %s is called', (_, observed) => {
    expect(statusOf(observed)?.quorumLoss).toBeUndefined();
  });

  test('a cluster that does not wake within a minute has lost it, too', () => {
    const since = (ms: number) => ({
      ...condition('Degraded', 'True', 'QuorumLost'),
      lastTransitionTime: new Date(now.getTime() - ms).toISOString(),
    });
    const waking = (ms: number) =>
      then(left([0], { lastHeard: heard(0) }), {
        ...serving,
        conditions: [condition('Available', 'False', 'QuorumLost'), since(ms)],
      });
    expect(statusOf(waking(WAKES_MS - 1))?.quorumLoss).toBeUndefined();
    expect(planCluster(waking(WAKES_MS - 1), now).requeueAfterMs).toBeLessThanOrEqual(WAKES_MS);
    expect(statusOf(waking(WAKES_MS))?.quorumLoss).toBeDefined();
  });
});

describe('until a majority is back', () => {
  const operation: ClusterOperation = { type: 'Update', member: 'c-2', since: '2026-11-22T02:00:00Z' };
  const old = (observed: ClusterObserved, waiting?: { reason: string }) => ({
    ...observed,
    pods: observed.pods.map((_, at) =>
      memberPod('c', at, { ready: false, template: 'old', ...(at === 1 && waiting ? { waiting } : {}) }),
    ),
  });
  const longLost = (status: RaftClusterStatus) => ({
    ...status,
    conditions: status.conditions!.map((one) => ({ ...one, lastTransitionTime: '2026-11-22T00:00:00Z' })),
  });

  test.each([
    ['one member that answers', [0]],
    ['members that do not answer, such as an etcd that started alone', []],
  ])('no member is replaced, whoever asked for an update: %s', (_, ordinals) => {
    const lost = old(left(ordinals));
    const status = longLost(statusOf(lost)!);
    expect(stepOf(lost)).toBeUndefined();
    expect(stepOf(then(lost, status))).toBeUndefined();
    expect(stepOf(then(lost, { ...status, operation }))).toBeUndefined();
  });

  test('one that cannot start gets what spec says now, since it may lack just that', () => {
    const lost = old(left([0]), { reason: 'ImagePullBackOff' });
    const status = longLost(statusOf(lost)!);
    expect(stepOf(then(lost, status))).toMatchObject({ kind: 'replaceMember', pod: 'c-1' });
  });

  test.each([
    ['Starting', undefined],
    ['Lost', ['c-0', 'c-2']],
  ] as const)('an update explains the silence of one of two voters, unless its data are gone: %s', (state, names) => {
    const { cluster, views } = then(left([0]), { ...serving, operation });
    const members = [
      { name: 'c-0', ordinal: 0, ready: false, state: 'Slow', status: views.get('c-0')!.status },
      { name: 'c-2', ordinal: 2, ready: false, state },
    ] as const;
    const loss = quorumLoss({ cluster, members, formed: true, voters: ['c-0', 'c-2'], heard: heard(0, 2), now });
    expect(loss?.members.map(({ name }) => name)).toEqual(names);
  });

  test('the lock is free for a RaftRecovery', () => {
    for (const type of ['Update', 'ScaleUp', 'ReplaceMember'] as const) {
      const lost = left([0]);
      expect(
        statusOf(then(lost, { ...serving, operation: { ...operation, type, member: 'c-0' } }))?.operation,
      ).toBeUndefined();
    }
  });
});

describe('the operator', () => {
  const lostAfter = async (silent: readonly number[], restMs: number) => {
    const world = new ControllerWorld(formedStatus);
    await world.reconcile();
    await world.reconcile();
    await world.until(() => world.cluster.status?.members?.every(({ state }) => state === 'Serving') === true, 5_000);
    await world.until(() => false, restMs);
    const writes = world.writes.length;
    await world.until(() => false, 60_000);
    expect(world.writes.length).toBe(writes);
    const at = world.clock.now();
    for (const ordinal of silent) world.takes.set(urlOf(ordinal), 60_000);
    await world.until(() => world.cluster.status?.quorumLoss !== undefined, 20_000);
    return { world, at };
  };

  test.each([
    ['two followers', [1, 2], 0],
    ['two followers', [1, 2], 2_900],
    ['the leader and a follower', [0, 1], 1_400],
  ])(
    'writes nothing while a cluster rests, and reports within ten seconds that %s are gone',
    async (_, silent, restMs) => {
      const { world, at } = await lostAfter(silent, restMs);
      expect(world.clock.now() - at).toBeLessThanOrEqual(10_000);
      const { since, members = [] } = world.cluster.status!.quorumLoss!;
      expect(members.map(({ answers }) => answers)).toEqual([0, 1, 2].map((ordinal) => !silent.includes(ordinal)));
      // All had answered the same a moment before.
      const seconds = (time: string | undefined) => (Date.parse(time!) - at) / 1_000;
      for (const { hasAllUntil } of members) {
        expect(seconds(hasAllUntil)).toBeLessThanOrEqual(0);
        expect(seconds(hasAllUntil)).toBeGreaterThan(-8);
      }
      expect(seconds(since)).toBeGreaterThan(0);
      const writes = world.writes.length;
      await world.until(() => false, 120_000);
      expect(world.writes.slice(writes)).toEqual([]);

      world.startOperator();
      await world.until(() => false, 30_000);
      expect(world.cluster.status?.quorumLoss).toMatchObject({ since, members });
      for (const ordinal of silent) world.takes.delete(urlOf(ordinal));
      expect(await world.until(() => world.cluster.status?.quorumLoss === undefined, 20_000)).toBeLessThanOrEqual(
        5_000,
      );
    },
  );
});
