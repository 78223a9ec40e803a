import { describe, expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import { profileOf } from '../../../../src/engines/register.ts';
import type { ConfigMap, Pod, StatefulSet } from '../../../../src/kube/kinds.ts';
import type { KubeObject, Live } from '../../../../src/kube/objects.ts';
import { type ClusterObserved, PARTS } from '../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../src/operator/clusters/managed/cluster-plan.ts';
import { LINEAGE, MEMBER, RESTORE_TEMPLATE, TEMPLATE } from '../../../../src/operator/resources/labels.ts';
import {
  clusterOf,
  condition,
  diskOf,
  formedStatus,
  listOf,
  memberPod,
  meta,
  now,
  ownerOf,
  policyOf,
  snapshotOf,
  storeOf,
  viewsOf,
} from '../../resources/objects.ts';
import { actionsOf, look, running, token } from './scene.ts';

const kinds = (observed: ClusterObserved) => actionsOf(observed).map(({ kind }) => kind);
const statusOf = (observed: ClusterObserved) => actionsOf(observed).find((action) => action.kind === 'status')?.status;
const conditionOf = (observed: ClusterObserved, type: string) => findCondition(statusOf(observed)?.conditions, type);
const eventsOf = (observed: ClusterObserved) =>
  actionsOf(observed).flatMap((action) => (action.kind === 'event' ? [action.event] : []));
const events = (observed: ClusterObserved) => eventsOf(observed).map(({ reason }) => reason);
const applies = (observed: ClusterObserved) =>
  actionsOf(observed).flatMap((action) => (action.kind === 'apply' ? [action.part] : []));
/** The same cluster with the status that its own plan writes. */
const settledStatus = (observed: ClusterObserved): ClusterObserved => ({
  ...observed,
  cluster: { ...observed.cluster, status: statusOf(observed) ?? observed.cluster.status! },
});

describe('a new cluster', () => {
  test('all objects are created at once', () => {
    expect(applies(look())).toEqual([...PARTS]);
    expect(events(look())).toContain('Created');
  });

  test('has its own network policy, and an existing one is not changed while the operator does not know all fields of the spec', () => {
    const observed = look();
    const metadata = { ...observed.cluster.metadata, unknownFields: 'spec.networkPolicy.egress is of a newer version' };
    const ownerReferences = [ownerOf('RaftCluster', 'c', metadata.uid)];
    const there = { networkPolicy: { metadata: meta('c', { ownerReferences }) } as never };
    const unknown = { ...observed, cluster: { ...observed.cluster, metadata } };
    expect(applies(unknown)).toContain('networkPolicy');
    expect(applies({ ...unknown, children: there })).not.toContain('networkPolicy');
    expect(applies({ ...observed, children: there })).toContain('networkPolicy');
  });

  test('is not ready, with the reason for which its members wait', () => {
    const pods = [memberPod('c', 0, { ready: false, waiting: { reason: 'ErrImagePull', message: 'no such image' } })];
    const ready = conditionOf({ ...running({ formed: false }), pods, views: new Map() }, 'Ready');
    expect(ready).toMatchObject({ status: 'False', reason: 'MembersStarting' });
    expect(ready?.message).toContain('pod "c-0" cannot start: ErrImagePull: no such image');
  });

  test('does not wait for claims without a volume that an earlier cluster left: it deletes them, and nothing else', () => {
    const unbound = (ordinal: number, more: object = {}) =>
      ({
        ...diskOf('c', ordinal, 'an-earlier-one'),
        status: { phase: 'Pending' },
        ...more,
      }) as ClusterObserved['disks'][number];
    const going = look({ disks: [unbound(0), unbound(1)], spec: { bootstrap: undefined } });
    expect(kinds(going).slice(0, 3)).toEqual(['dropClaim', 'dropClaim', 'apply']);
    expect(applies(going)).toEqual([...PARTS]);
    const volume = { spec: { volumeName: 'v' } };
    expect(kinds(look({ disks: [unbound(0, volume)] }))).not.toContain('dropClaim');
    expect(kinds({ ...running({ formed: false }), disks: [unbound(0)] })).not.toContain('dropClaim');
  });

  test('forms when all members are ready: disks are marked and the status is written before the configuration changes', () => {
    const observed = running({ formed: false });
    expect(kinds(observed).slice(0, 5)).toEqual(['markDisk', 'markDisk', 'markDisk', 'status', 'apply']);
    expect(applies(observed)).toEqual(['config']);
    expect(statusOf(observed)).toMatchObject({ formed: true, leader: 'c-0', membersReady: '3/3', clusterId: 'cafe' });
    expect(events(observed)).toEqual(expect.arrayContaining(['Formed', 'MembersReady']));
  });

  test('also if some requests were refused before', () => {
    const order = kinds({ ...running({ formed: false }), refused: 'exceeded quota' });
    const configured = order.indexOf('apply');
    expect(order.slice(0, configured).filter((kind) => kind !== 'event')).toEqual([
      'status',
      'markDisk',
      'markDisk',
      'markDisk',
    ]);
  });

  test('marks the disks that it has seen, and no later ones of their names', () => {
    const observed = running({ formed: false });
    const marked = actionsOf(observed).flatMap((action) => (action.kind === 'markDisk' ? [action.uid] : []));
    expect(marked).toEqual(['uid-of-data-c-0', 'uid-of-data-c-1', 'uid-of-data-c-2']);
  });

  test('does not take the ID of an earlier cluster whose members still run', () => {
    const status = statusOf({ ...running(), cluster: clusterOf('c', {}, undefined, { uid: 'next' }) });
    expect(findCondition(status?.conditions, 'Ready')?.reason).toBe('WaitingForRemoval');
    expect(status?.clusterId).toBeUndefined();
  });

  test('does not write to a claim without a volume, since Kubernetes is about to bind it', () => {
    const { disks, ...observed } = running({ formed: false });
    const [first, ...others] = disks;
    const pending = { ...first!, status: { phase: 'Pending' as const } };
    expect(kinds({ ...observed, disks: [pending, ...others] }).filter((kind) => kind === 'markDisk')).toHaveLength(2);
    const bound = { ...first!, status: { phase: 'Bound' as const } };
    expect(kinds({ ...observed, disks: [bound, ...others] }).filter((kind) => kind === 'markDisk')).toHaveLength(3);
  });

  test('does not form while a member has not answered, even if its pod is ready', () => {
    const silent = { failures: 3, error: 'connect ECONNREFUSED', reason: 'refused' } as const;
    const views = new Map([0, 1, 2].map((ordinal) => [`c-${ordinal}`, silent]));
    const observed = running({ formed: false, views });
    expect(conditionOf(observed, 'Ready')).toMatchObject({ status: 'False', reason: 'MembersStarting' });
    expect(statusOf(observed)?.formed).toBeUndefined();
  });

  test('does not form with two of three members', () => {
    const observed = running({ formed: false });
    const pods = observed.pods.with(1, memberPod('c', 1, { ready: false }));
    expect(statusOf({ ...observed, pods })?.formed).toBeUndefined();
  });

  test.each([
    ['forms, so that a member without data is replaced', 'NODE_DATA_LOST', 2, true],
    ['does not form if a majority has lost its data', 'NODE_DATA_LOST', 1, undefined],
    ['does not form with data that cannot be read, which may be those of another cluster', 'WAL_CORRUPT', 2, undefined],
  ])('%s', (_, code, serving, formed) => {
    const observed = running({ formed: false });
    const lastState = { terminated: { exitCode: 1, message: `raftsman node: ${code}: words` } };
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    const status = { containerStatuses: [{ name: 'member', restartCount: 9, state, lastState }] };
    const pods = observed.pods.map((pod, ordinal) => (ordinal < serving ? pod : { ...pod, status }));
    const after = statusOf({ ...observed, pods, views: viewsOf('c', 0, serving, { members: listOf('c') }) });
    expect(after?.members?.at(-1)?.state).toBe('Lost');
    expect(after?.formed).toBe(formed);
  });

  test('forms with the present replicas if these were reduced and are a quorum, and the other members leave it', () => {
    const list = listOf('c', 5).map((member, ordinal) => (ordinal < 3 ? member : { ...member, name: '' }));
    const three = (ready: number) => ({
      ...running({ formed: false, spec: { replicas: 5 } }),
      cluster: clusterOf('c', { replicas: 3 }),
      pods: [0, 1, 2, 3, 4].map((ordinal) => memberPod('c', ordinal, { ready: ordinal < ready })),
      views: viewsOf('c', 0, ready, { members: list }),
    });
    expect(statusOf(three(2))?.formed).toBeUndefined();
    expect(statusOf(three(3))).toMatchObject({ formed: true, size: 5 });
    const { actions } = planCluster(three(3), now);
    expect(actions.find(({ kind }) => kind === 'step')).toMatchObject({
      step: { kind: 'removeMember', member: 'c-4' },
    });
    const one = { ...three(1), cluster: clusterOf('c', { replicas: 1 }) };
    expect(statusOf(one)?.formed).toBeUndefined();
  });

  test('needs no deletions when it is deleted, since its objects have owner references', () => {
    expect(planCluster(look({ more: { deletionTimestamp: 'x' } }), now).actions).toEqual([]);
  });
});

describe('a formed cluster', () => {
  test('sends no request without anything to do', () => {
    const calm = settledStatus(running());
    expect(actionsOf(calm)).toEqual([]);
    expect(planCluster(calm, now).requeueAfterMs).toBeUndefined();
  });

  test('records a new revision once a minute, and a new leader at once', () => {
    const calm = settledStatus(running());
    const moved = { ...calm, views: viewsOf('c', 0, 3, { revision: 8 }), revisionWrittenAt: now.getTime() - 1_000 };
    expect(actionsOf(moved)).toEqual([]);
    expect(planCluster(moved, now).requeueAfterMs).toBe(59_000);
    expect(statusOf({ ...moved, revisionWrittenAt: now.getTime() - 60_000 })?.revision).toBe(8);
    const other = { ...calm, views: viewsOf('c', 1, 3, { term: 3 }), revisionWrittenAt: now.getTime() };
    expect(statusOf(other)).toMatchObject({ leader: 'c-1', term: 3 });
    expect(events(other)).toEqual(['LeaderChanged']);
  });

  test.each([
    ['gains the members that a rollback of Kubernetes has taken out', 1, 3],
    ['loses no member to a list that may be behind', 3, 2],
  ])('without a leader, its configuration %s', (_, replicas, listed) => {
    const observed = running({
      spec: { replicas },
      status: { ...formedStatus, size: replicas },
      pods: [memberPod('c', 0, { ready: false })],
      views: viewsOf('c', 0, 1, { leaderId: undefined, members: listOf('c', listed) }),
    });
    const objects = planCluster(observed, now).actions.flatMap((one) => (one.kind === 'apply' ? [one.object] : []));
    const data = { 'initial-cluster': expect.stringMatching(/^c-0=[^,]+,c-1=[^,]+,c-2=[^,]+$/), joining: '' };
    expect(objects.filter(({ kind }) => kind === 'ConfigMap' || kind === 'StatefulSet')).toMatchObject([
      { data: { ...data, 'initial-cluster-state': 'existing' } },
      { spec: { replicas: 3 } },
    ]);
  });

  test('stays formed when its status is lost: the configuration and the disks show it', () => {
    const observed = running();
    const { status: _, ...bare } = observed.cluster;
    const forgotten = { ...observed, cluster: bare as ClusterObserved['cluster'], pods: [], views: new Map() };
    expect(statusOf(forgotten)?.formed).toBe(true);
    const { config: ___, ...children } = observed.children;
    expect(statusOf({ ...forgotten, children })?.formed).toBe(true);
  });

  test('created again over its disks, or after hibernation, reports a lost quorum only after its members had time to start', () => {
    const disks = [0, 1, 2].map((ordinal) => diskOf('c', ordinal, token, true));
    const again = look({ disks });
    expect(conditionOf(again, 'Degraded')).toMatchObject({ status: 'True', reason: 'QuorumLost' });
    expect(events(again)).toEqual(['Created', 'Formed']);
    const asleep = [condition('Degraded', 'False', 'Hibernated')];
    const wakes = { ...running({ status: { ...formedStatus, conditions: asleep } }), pods: [], views: new Map() };
    expect(events(wakes)).not.toContain('QuorumLost');
    const slept = { ...formedStatus, size: 1, conditions: [...asleep, condition('Ready', 'True', 'Hibernated')] };
    const one = running({ status: slept });
    const five = { ...one.cluster, spec: { ...one.cluster.spec, replicas: 5 } };
    const grows = { ...one, cluster: five, pods: [], views: new Map() };
    expect(conditionOf(grows, 'Progressing')).toMatchObject({ reason: 'QuorumLost' });
    expect(events(grows)).not.toContain('QuorumLost');
  });

  test('is degraded while a member is away, and says whether the others are a quorum', () => {
    const observed = settledStatus(running());
    const one = { ...observed, pods: observed.pods.slice(1), views: viewsOf('c', 1) };
    expect(conditionOf(one, 'Degraded')).toMatchObject({ status: 'True', reason: 'MembersNotReady' });
    // The condition refers to Ready. An event stands alone, so it has the reason itself.
    expect(conditionOf(one, 'Degraded')?.message).toMatch(
      /which is enough to read and write\. .*; condition Ready says why$/,
    );
    expect(eventsOf(one).find(({ reason }) => reason === 'MembersNotReady')?.note).toMatch(
      /which is enough to read and write\. .*; c-0: it has no pod$/,
    );
    const two = { ...observed, pods: observed.pods.slice(2), views: viewsOf('c', 1) };
    expect(conditionOf(two, 'Degraded')).toMatchObject({ status: 'True', reason: 'QuorumLost' });
    expect(conditionOf(two, 'Ready')?.message).toContain('c-0: it has no pod');
  });

  test.each([
    [
      'NoSpace',
      '1a',
      'c-1',
      true,
      /^NoSpace: c-1: members refuse writes until there is space\. .*\. 3 of 3 members serve$/,
    ],
    [
      'NoSpace',
      'beef',
      'beef',
      true,
      /^NoSpace: member beef \(memberID:48879 in etcdctl alarm list\): members refuse writes/,
    ],
    // Members of etcd that know of it are not ready, so the quorum seems to be lost.
    ['Corrupt', '1a', 'c-1', false, /^Corrupt: c-1: its data differ from .* Delete its disk and its pod, .*\. 0 of 3/],
    ['Corrupt', '0', 'unknown', false, /^Corrupt: members hold different data, .* hashkv .*\. 0 of 3 members serve/],
  ] as const)('an alarm (%s of %s) is in the status, in Degraded and in one event, with what to do', (...args) => {
    const [type, memberId, member, ready, message] = args;
    const members = listOf('c');
    const observed = {
      ...settledStatus(running()),
      views: viewsOf('c', 0, 3, { members, alarms: [{ type, memberId }] }),
      pods: running().pods.map((pod, ordinal) =>
        ready ? pod : memberPod('c', ordinal, { ready, template: pod.metadata.annotations![TEMPLATE]! }),
      ),
    };
    expect(statusOf(observed)?.alarms).toMatchObject([{ type, member }]);
    expect(conditionOf(observed, 'Degraded')).toMatchObject({
      status: 'True',
      reason: type,
      message: expect.stringMatching(message),
    });
    expect(eventsOf(observed).filter(({ reason }) => reason === type)).toMatchObject([
      { note: expect.stringMatching(message) },
    ]);
    expect(events(settledStatus(observed))).not.toContain(type);
    const over = { ...settledStatus(observed), views: viewsOf('c'), pods: running().pods };
    expect(statusOf(over)?.alarms).toBeUndefined();
    expect(conditionOf(over, 'Degraded')).toMatchObject({ status: 'False' });
  });

  test('an even number of members is accepted, with a warning that it tolerates no more failures than one member less', () => {
    const odd = settledStatus(running());
    const four = { ...odd, cluster: { ...odd.cluster, spec: { ...odd.cluster.spec, replicas: 4 } } };
    expect(events(odd)).not.toContain('EvenReplicas');
    expect(events(four)).toContain('EvenReplicas');
    expect(events(settledStatus(four))).not.toContain('EvenReplicas');
    const two = running({ spec: { replicas: 2 } });
    const serving = { ...two, pods: two.pods.slice(0, 2), disks: two.disks.slice(0, 2), views: viewsOf('c', 0, 2) };
    const size = { ...formedStatus, size: 2 };
    const ready = conditionOf({ ...serving, cluster: { ...serving.cluster, status: size } }, 'Ready');
    expect(ready).toMatchObject({
      status: 'True',
      message: expect.stringContaining('2 members survive no more failures than 1'),
    });
  });

  test('a member that is down for its update is no failure, one that cannot come back is', () => {
    const status: RaftClusterStatus = {
      ...formedStatus,
      operation: { type: 'Update', member: 'c-0', since: '2026-11-22T00:00:00Z' },
    };
    const observed = running({ status, spec: { engine: { image: 'new' } } });
    const pods = observed.pods.slice(1);
    const views = new Map([...viewsOf('c', 1)].filter(([name]) => name !== 'c-0'));
    const away = { ...observed, pods, views };
    expect(conditionOf(away, 'Degraded')).toMatchObject({ status: 'False', reason: 'ReplacingMembers' });
    expect(conditionOf(away, 'Ready')).toMatchObject({ status: 'False', reason: 'MembersNotReady' });
    expect(events(away)).not.toContain('MembersNotReady');
    const waiting = { reason: 'ErrImagePull', message: 'no such image' };
    const stuck = { ...away, pods: [memberPod('c', 0, { ready: false, waiting }), ...pods] };
    expect(conditionOf(stuck, 'Degraded')).toMatchObject({ status: 'True', reason: 'MembersNotReady' });
    const going = (deletionTimestamp: string) => {
      const pod = observed.pods[0]!;
      return { ...away, pods: [{ ...pod, metadata: { ...pod.metadata, deletionTimestamp } }, ...pods] };
    };
    const at = (seconds: number) => new Date(now.getTime() + seconds * 1_000).toISOString();
    expect(conditionOf(going(at(20)), 'Degraded')).toMatchObject({ status: 'False', reason: 'ReplacingMembers' });
    // When its containers have ended, the kubelet deletes the pod without a grace period. The time counts from the
    // first deletion.
    expect(conditionOf(going(at(-15)), 'Degraded')).toMatchObject({ status: 'False', reason: 'ReplacingMembers' });
    expect(conditionOf(going(at(-31)), 'Degraded')).toMatchObject({ status: 'True', reason: 'MembersNotReady' });
    const coming = (creationTimestamp: string) => {
      const pod = memberPod('c', 0, { ready: false });
      const status = { ...pod.status, containerStatuses: [{ name: 'member', started: true, state: { running: {} } }] };
      const refused = {
        ...viewsOf('c', 1).get('c-0')!,
        failures: 9,
        reason: 'refused',
        error: 'ECONNREFUSED',
      } as const;
      const begun = { ...pod, metadata: { ...pod.metadata, creationTimestamp }, status };
      return { ...away, pods: [begun, ...pods], views: new Map([...views, ['c-0', refused]]) } as ClusterObserved;
    };
    expect(conditionOf(coming(at(-15)), 'Degraded')).toMatchObject({ status: 'False', reason: 'ReplacingMembers' });
    expect(conditionOf(coming(at(-31)), 'Degraded')).toMatchObject({ status: 'True', reason: 'MembersNotReady' });
  });

  test('nor is the only member during its update, though clients wait', () => {
    const operation = { type: 'Update', member: 'c-0', since: '2026-11-22T00:00:00Z' } as const;
    const one = running({
      status: { ...formedStatus, size: 1, operation },
      spec: { replicas: 1, engine: { image: 'new' } },
    });
    const away = { ...one, pods: [], disks: one.disks.slice(0, 1), views: new Map() };
    expect(conditionOf(away, 'Available')).toMatchObject({ status: 'False' });
    expect(conditionOf(away, 'Degraded')).toMatchObject({ status: 'False', reason: 'ReplacingMembers' });
    expect(events(away)).not.toContain('QuorumLost');
  });

  test('a member that has just got its vote is no failure and counts for the quorum, until it stops', () => {
    const observed = running({ spec: { replicas: 2 } });
    const learnt = { name: 'c-1', ready: false, state: 'Learning' } as const;
    const list = listOf('c', 2);
    const two = (status: object, ready: boolean, more: object = {}, late = false): ClusterObserved => {
      const template = observed.pods[1]!.metadata.annotations![TEMPLATE]!;
      const pods = [observed.pods[0]!, memberPod('c', 1, { ready, template })];
      const views = viewsOf('c', 0, 2, { members: list });
      const newcomer = views.get('c-1')!;
      const said = { ...newcomer, status: { ...newcomer.status!, ...more }, late };
      const cluster = { ...observed.cluster, status: { ...formedStatus, size: 2, ...status } };
      return {
        ...observed,
        cluster,
        pods,
        disks: observed.disks.slice(0, 2),
        views: new Map([...views, ['c-1', said]]),
      };
    };
    const grows = { operation: { type: 'ScaleUp', member: 'c-1', since: '2026-11-22T00:00:00Z' }, members: [learnt] };
    const busy = two({ members: [learnt] }, false, {}, true);
    for (const now of [two(grows, false, { isLearner: true }), two({ members: [learnt] }, false), busy]) {
      expect(conditionOf(now, 'Available')).toMatchObject({ status: 'True' });
      expect(conditionOf(now, 'Degraded')).toMatchObject({ status: 'False' });
      expect(statusOf(now)?.members?.[1]).toMatchObject(learnt);
    }
    const was = { members: [{ ...learnt, state: 'Serving' }] };
    expect(conditionOf(two(was, false), 'Degraded')).toMatchObject({ status: 'True' });
  });

  test('a removed member is no failure while the others still list it, unless its vote is missing', () => {
    const leaving = (replicas: number) => {
      const operation = { type: 'ScaleDown', member: `c-${replicas}`, since: '2026-11-22T00:00:00Z' } as const;
      const size = replicas + 1;
      const observed = running({ status: { ...formedStatus, size, operation }, spec: { replicas } });
      const pods = observed.pods.slice(0, replicas);
      const disks = observed.disks.slice(0, size);
      const views = new Map([...viewsOf('c', 0, size)].filter(([name]) => name !== `c-${replicas}`));
      return { ...observed, pods: [...pods, memberPod('c', replicas, { ready: false })], disks, views };
    };
    expect(conditionOf(leaving(2), 'Degraded')).toMatchObject({ status: 'False' });
    expect(events(leaving(2))).not.toContain('MembersNotReady');
    expect(conditionOf(leaving(1), 'Degraded')).toMatchObject({ status: 'True', reason: 'QuorumLost' });
  });

  test('when all present members serve, Ready says why the others are missing', () => {
    const observed = running({ spec: { paused: true } });
    const more = { ...observed, cluster: { ...observed.cluster, spec: { ...observed.cluster.spec, replicas: 5 } } };
    expect(conditionOf(more, 'Ready')?.message).toBe(
      '3 of 5 members serve; spec.paused is true: the operator changes nothing until it is false',
    );
  });

  test('a member whose pod is ready, but that does not answer, does not serve', () => {
    const observed = running();
    const views = new Map([...observed.views, ['c-2', { failures: 2, error: 'no answer within 2000 ms' }]]);
    expect(statusOf({ ...observed, views })).toMatchObject({ membersReady: '2/3' });
    expect(conditionOf({ ...observed, views }, 'Ready')?.message).toContain(
      'c-2: it listens on its port, but does not answer: no answer within',
    );
    const once = new Map([...observed.views, ['c-2', { ...observed.views.get('c-2')!, failures: 1 }]]);
    expect(statusOf({ ...observed, views: once })).toMatchObject({ membersReady: '3/3' });
  });

  test('while paused, no object is applied and no member replaced, and the status is updated', () => {
    const observed = running({ spec: { paused: true, engine: { image: 'new' } } });
    const { statefulSet: _, ...children } = observed.children;
    expect(applies({ ...observed, children })).toEqual([]);
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ status: 'False', reason: 'Paused' });
  });

  test('a refusal by Kubernetes is reported, and tried again', () => {
    const observed = { ...running(), children: {}, refused: 'spec.x: Invalid' };
    const order = [...new Set(kinds(observed))];
    expect(order.slice(0, 2)).toEqual(['status', 'event']);
    expect(order).toContain('apply');
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ status: 'False', reason: 'Refused' });
    expect(applies(observed)).toEqual(PARTS);
  });

  test('a NetworkPolicy of the operator that the spec no longer wants is deleted, without a request if there is none', () => {
    const observed = running({ spec: { networkPolicy: { enabled: false } } });
    const ours = running().children.networkPolicy!;
    const withdrawn = (children: ClusterObserved['children']) =>
      planCluster({ ...observed, children }, now).actions.filter(({ kind }) => kind === 'withdraw');
    expect(withdrawn({ ...observed.children, networkPolicy: ours })).toEqual([
      { kind: 'withdraw', part: 'networkPolicy', name: 'c', uid: ours.metadata.uid },
    ]);
    expect(withdrawn(observed.children)).toEqual([]);
  });

  test('the last good snapshot is one of exactly this cluster', () => {
    const done = (name: string, clusterId: string, completionTime: string) =>
      snapshotOf(
        name,
        {},
        {
          conditions: [
            { type: 'Complete', status: 'True', reason: 'Succeeded', message: '', lastTransitionTime: completionTime },
          ],
          completionTime,
          clusterId,
          revision: 3,
        },
      );
    const snapshots = [
      done('old', 'cafe', '2026-11-20T00:00:00Z'),
      done('new', 'cafe', '2026-11-21T00:00:00Z'),
      done('foreign', 'beef', '2026-11-22T00:00:00Z'),
    ];
    expect(statusOf(running({ snapshots }))?.lastSnapshot).toEqual({
      name: 'new',
      time: '2026-11-21T00:00:00Z',
      revision: 3,
    });
    // If a policy takes them, a user's snapshot in another store does not hide that the policy's are missing.
    const byHand = snapshots.map((one) =>
      one.metadata.name === 'new' ? { ...one, spec: { ...one.spec, storeName: 'scratch' } } : one,
    );
    expect(statusOf(running({ snapshots: byHand }))?.lastSnapshot?.name).toBe('new');
    expect(statusOf({ ...running({ snapshots: byHand }), policies: [policyOf()] })?.lastSnapshot?.name).toBe('old');
  });

  test('a cluster is backed up while its policies succeed, and the condition names the one that does not', () => {
    const lastSuccessfulTime = '2026-11-21T00:00:00Z';
    const done = { completionTime: lastSuccessfulTime, conditions: [condition('Complete', 'True', 'Succeeded')] };
    const said = (...policies: ReturnType<typeof policyOf>[]) =>
      conditionOf({ ...running({ snapshots: [snapshotOf('n', {}, done)] }), policies }, 'BackedUp');
    const inForce = condition('Ready', 'True', 'Scheduled', 'the next is due at noon');
    const named = (name: string, status: object, spec: object = {}) => policyOf(spec, status, { name });
    const good = named('good', { lastSuccessfulTime, conditions: [inForce] });
    const fails = { conditions: [inForce, condition('Degraded', 'True', 'RunsFail', 'no room')], lastSuccessfulTime };
    const held = { conditions: [condition('Degraded', 'True', 'RetentionHeldUp')], lastSuccessfulTime };
    expect(said()).toBeUndefined();
    expect(said(good, named('held', held))).toMatchObject({ status: 'True', reason: 'SnapshotsGood' });
    expect(said(good, named('bad', fails))).toMatchObject({
      status: 'False',
      reason: 'RunsFail',
      message: 'RaftSnapshotPolicy "bad": no room',
    });
    const stuck = named('p', { lastSuccessfulTime, conditions: [condition('Ready', 'False', 'StoreNotReady')] });
    expect(said(stuck)).toMatchObject({ status: 'False', reason: 'StoreNotReady' });
    expect(said(named('p', fails, { suspend: true }))).toBeUndefined();
  });

  test('before the first run of a policy was due, BackedUp is Unknown, unless there is a good snapshot as new', () => {
    const inForce = { conditions: [condition('Ready', 'True', 'Scheduled')], nextScheduleTime: '2026-11-22T03:00:00Z' };
    const said = (status: object, takenAt?: string) => {
      const done = { completionTime: takenAt!, conditions: [condition('Complete', 'True', 'Succeeded')] };
      const snapshots = takenAt === undefined ? [] : [snapshotOf('first', {}, done)];
      const policies = [policyOf({ schedule: '0 3 * * *' }, { ...inForce, ...status })];
      return conditionOf({ ...running({ snapshots }), policies }, 'BackedUp');
    };
    expect(said({})).toMatchObject({ status: 'Unknown', reason: 'NoSnapshotYet' });
    expect(said({}, '2026-11-22T01:00:00Z')).toMatchObject({ status: 'True', reason: 'SnapshotsGood' });
    expect(said({}, '2026-11-21T01:00:00Z')?.status).toBe('Unknown');
    const lastScheduleTime = '2026-11-22T03:00:00Z';
    expect(said({ lastScheduleTime, active: ['p-1'] })?.status).toBe('Unknown');
    expect(said({ lastScheduleTime })).toMatchObject({ status: 'False', reason: 'NoSnapshotYet' });
  });

  test('a store that does not exist gets one event on the cluster', () => {
    const policies = [policyOf({}, { conditions: [condition('Ready', 'False', 'StoreNotFound')] })];
    const observed = { ...settledStatus(running()), policies };
    const listReasons = (one: typeof observed) =>
      planCluster(one, now).actions.flatMap((action) => (action.kind === 'event' ? [action.event.reason] : []));
    expect(listReasons(observed)).toEqual(['StoreNotFound']);
    expect(listReasons({ ...settledStatus(observed), policies })).toEqual([]);
  });

  test('the condition BackedUp is removed with the last policy', () => {
    const observed = settledStatus({ ...running(), policies: [policyOf()] });
    expect(findCondition(observed.cluster.status?.conditions, 'BackedUp')?.status).toBe('Unknown');
    const after = statusOf({ ...observed, policies: [] });
    expect(after?.conditions?.map(({ type }) => type)).not.toContain('BackedUp');
  });
});

describe('an etcd on kept disks, while no member answers', () => {
  const engine = { type: 'Etcd' };
  const claim = (ordinal: number, mark = `cafe/${ordinal}a`, more: object = {}) => {
    const { annotations } = diskOf('c', ordinal, token, true).metadata;
    return diskOf('c', ordinal, token, true, { annotations: { ...annotations, [MEMBER]: mark, ...more } });
  };
  const left = (ordinal: number) => claim(ordinal, `cafe/${ordinal}a left`);
  const apart = (ordinal: number) => claim(ordinal, `cafe apart/${ordinal}a`);
  const three = [claim(0), claim(1), claim(2)];

  function expectPods(observed: ClusterObserved, pods: number, size = pods) {
    const { actions } = planCluster(observed, now);
    const objectOf = (part: string) =>
      actions.flatMap((action) => (action.kind === 'apply' && action.part === part ? [action.object] : []))[0];
    expect(objectOf('statefulSet')).toMatchObject({
      spec: { replicas: pods, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } },
    });
    expect(profileOf('Etcd').readConfig((objectOf('config') as ConfigMap).data ?? {})).toMatchObject({
      formed: true,
      members: Array.from({ length: size }, (_, ordinal) => `c-${ordinal}`),
    });
    expect(statusOf(observed)?.size).toBe(size);
  }

  test.each([
    ['all members, with fewer replicas', 1, three, 3, 3],
    ['all members, with more replicas', 5, three, 5, 5],
    ['no member with 0 replicas, and knows how many to wake', 0, three, 0, 3],
    ['a member above a lost claim', 1, [claim(0), claim(2)], 3, 3],
    ['a member above a removed one', 2, [claim(0), left(1), claim(2)], 3, 3],
    ['a pod for a lost claim that spec asks for', 3, [claim(0)], 3, 3],
    ['no removed member, with fewer replicas', 1, [...three, left(3), left(4)], 3, 3],
    ['no removed member, with more replicas', 5, [claim(0), left(1), left(2)], 1, 1],
    ['no members that were removed by force, which could elect a leader', 3, [claim(0), apart(1), apart(2)], 1, 1],
    ['no member of data that were replaced', 1, [claim(0, 'beef/0a', { [LINEAGE]: '2' }), claim(1), claim(2)], 1, 1],
  ])('starts %s', (_, replicas, disks, pods, size) => {
    const storage = { retention: { whenScaled: 'Delete' } };
    expectPods(look({ spec: { engine, replicas, storage }, disks }), pods, size);
  });

  test('starts no removed member after it has waited with the size of its spec', () =>
    expectPods(look({ spec: { engine }, status: { size: 3 }, disks: [claim(0), left(1), left(2)] }), 1));

  test('tells how many members it starts', () => {
    const told = eventsOf(look({ spec: { engine, replicas: 1 }, disks: three }));
    expect(JSON.stringify(told)).toContain('creating 3 members');
  });

  test.each([
    ['gets the missing members', three, 3],
    ['gets no pod for the disk of another cluster', [claim(0), claim(1, 'beef/1a')], 1],
    [
      'gets no pod for a claim that is being deleted',
      [claim(0), diskOf('c', 1, token, true, { deletionTimestamp: '2026-11-22T00:00:00Z' })],
      1,
    ],
  ])('with one pod, %s', (_, disks, pods) => {
    const status = { ...formedStatus, clusterId: 'cafe', size: 1 };
    expectPods(running({ spec: { engine, replicas: 1 }, status, disks, pods: [], views: new Map() }), pods);
  });
});

describe('members with an old template', () => {
  const outdatedPods = [0, 1, 2].map((ordinal) => memberPod('c', ordinal, { template: 'old' }));
  const statusSaid = (observed: ClusterObserved) => statusOf(observed) ?? observed.cluster.status;
  const stepOf = (observed: ClusterObserved) => actionsOf(observed).find((action) => action.kind === 'step')?.step;
  const templateOf = (observed: ClusterObserved) =>
    actionsOf(observed).flatMap((action) =>
      action.kind === 'apply' && action.part === 'statefulSet' ? [JSON.stringify(action.object)] : [],
    );
  const etcd = (version: string, more: object = {}) => {
    const spec = { engine: { type: 'Etcd', version } };
    const was = running({ spec: { engine: { type: 'Etcd', version: '3.6.5' } } });
    const cluster = clusterOf('c', spec, formedStatus);
    return { ...was, cluster, views: viewsOf('c', 0, 3, { version: '3.6.5' }), ...more };
  };

  test('are replaced one at a time, and the operation is in the status first', () => {
    const observed = { ...running(), pods: outdatedPods };
    expect(stepOf(observed)).toEqual({ kind: 'replaceMember', pod: 'c-2', uid: 'uid-of-c-2', mayLead: false });
    expect(statusSaid(observed)?.operation).toMatchObject({ type: 'Update', member: 'c-2' });
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ status: 'True', reason: 'ReplacingMembers' });
  });

  test('lead to a message that is never longer than the API allows', () => {
    const waiting = { reason: 'ErrImagePull', message: 'x'.repeat(2_000) };
    const [{ metadata }] = running().pods as [Live<Pod>];
    const template = metadata.annotations![TEMPLATE]!;
    const pods = outdatedPods.with(2, memberPod('c', 2, { template, ready: false, waiting }));
    const views = new Map([...viewsOf('c')].slice(0, 2));
    const status = statusSaid({ ...running(), pods, views });
    expect(status?.operation?.message).toHaveLength(1_024);
    expect(findCondition(status?.conditions, 'Progressing')).toMatchObject({ reason: 'MemberNotReady' });
  });

  test('are not replaced while the cluster is paused, or while another object has its lock', () => {
    const paused = { ...running({ spec: { paused: true } }), pods: outdatedPods };
    expect(stepOf(paused)).toBeUndefined();
    expect(statusSaid(paused)?.membersReady).toBe('3/3');
    const operation = { type: 'Compaction' as const, holder: 'RaftCompaction/x', since: '2026-11-22T02:00:00Z' };
    const locked = { ...running({ status: { ...formedStatus, operation } }), pods: outdatedPods };
    expect(stepOf(locked)).toBeUndefined();
    expect(conditionOf(locked, 'Progressing')).toMatchObject({ status: 'False', reason: 'Locked' });
    expect(statusSaid(locked)?.operation).toEqual(operation);
  });

  /**
   * A cluster of five. Members from c-0 up to `serving` serve. The others have pods that cannot start, with an earlier
   * template.
   */
  const broken = (serving: number, more: { operation?: RaftClusterStatus['operation']; leads?: boolean } = {}) => {
    const { operation, leads = true } = more;
    const away = condition('Available', 'False', 'QuorumLost');
    const status = { ...formedStatus, ...(leads ? {} : { conditions: [away] }), ...(operation ? { operation } : {}) };
    const observed = running({ spec: { replicas: 5 }, status });
    const { template } = { template: observed.pods[0]!.metadata.annotations![TEMPLATE]! };
    const waiting = { reason: 'ErrImagePull' };
    const pods = [0, 1, 2, 3, 4].map((ordinal) =>
      ordinal < serving
        ? memberPod('c', ordinal, { template })
        : memberPod('c', ordinal, { template: 'bad', ready: false, waiting }),
    );
    const list = [...listOf('c', serving), ...listOf('c', 5, { isLearner: true, name: '' }).slice(serving)];
    const views = viewsOf('c', 0, serving, { members: list, ...(leads ? {} : { leaderId: undefined }) });
    return { ...observed, pods, views, disks: pods.map((_, ordinal) => diskOf('c', ordinal, token, true)) };
  };

  test('that are learners and cannot start get the corrected template, whichever of them is waited for', () => {
    const disks = broken(3).disks.slice(0, 3);
    expect(stepOf({ ...broken(3), disks })).toMatchObject({ kind: 'replaceMember', pod: 'c-4' });
  });

  test('that cannot start get the corrected template, while an operation waits for a leader', () => {
    const operation = { type: 'ReplaceMember' as const, member: 'c-1', since: '2026-11-22T02:00:00Z' };
    expect(stepOf(broken(2, { operation, leads: false }))).toMatchObject({ kind: 'replaceMember', pod: 'c-4' });
  });

  test('do not include those whose archive was removed from the template', () => {
    const pods = running().pods.map((pod) => ({
      ...pod,
      metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, [RESTORE_TEMPLATE]: 'was' } },
    }));
    expect(stepOf({ ...running(), pods })).toBeUndefined();
  });

  test('stay when the new version is refused: the StatefulSet keeps its template', () => {
    const refused = etcd('3.7.5');
    expect(stepOf(refused)).toBeUndefined();
    expect(templateOf(refused).filter((text) => text.includes('v3.7.5'))).toEqual([]);
    expect(conditionOf(refused, 'Progressing')).toMatchObject({ status: 'False', reason: 'VersionRefused' });
    expect(conditionOf(refused, 'Ready')).toMatchObject({ status: 'True' });
    expect(events(refused)).toContain('VersionRefused');
  });

  test('a field without effect is reported, in one event, and changes nothing', () => {
    const observed = running({ spec: { engine: { version: '3.6.8' } } });
    const unseen = { ...observed, cluster: { ...observed.cluster, status: formedStatus } };
    expect(conditionOf(unseen, 'Progressing')).toMatchObject({ status: 'False', reason: 'UpToDate' });
    expect(conditionOf(unseen, 'Progressing')?.message).toContain('spec.engine.version');
    expect(events(unseen)).toContain('EngineWarning');
    expect(events(settledStatus(unseen))).not.toContain('EngineWarning');
    expect(stepOf(unseen)).toBeUndefined();
  });

  test('an invalid version creates no object of a new cluster', () => {
    const observed = look({ spec: { engine: { type: 'Etcd', version: 'newest' } } });
    expect(applies(observed)).toEqual([]);
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ status: 'False', reason: 'EngineInvalid' });
  });

  test('before another version a snapshot is taken, and until then the StatefulSet keeps its template', () => {
    const waits = etcd('3.6.8', { policies: [policyOf()] });
    expect(stepOf(waits)).toMatchObject({ kind: 'createSnapshot' });
    expect(templateOf(waits).filter((text) => text.includes('v3.6.8'))).toEqual([]);
    expect(statusSaid(waits)?.operation).toMatchObject({ type: 'Update' });
    expect(conditionOf(waits, 'Progressing')?.message).toMatch(
      /^RaftSnapshot "c-before-[0-9a-f]+" is taken before the update to 3.6.8/,
    );
    expect(templateOf(etcd('3.6.8'))[0]).toContain('v3.6.8');
  });

  test('a cluster that hibernates wakes up with its old version, and with all other changes', () => {
    const asleep = (version: string, more: object = {}) => {
      const spec = { replicas: 0, engine: { type: 'Etcd', version }, ...more };
      const cluster = clusterOf('c', spec, { ...formedStatus, version: '3.6.5', size: 3 });
      return etcd(version, { cluster, pods: [], views: new Map() });
    };
    expect(templateOf(asleep('3.6.8')).filter((text) => text.includes('v3.6.8'))).toEqual([]);
    expect(conditionOf(asleep('3.7.5'), 'Progressing')).toMatchObject({ reason: 'VersionRefused' });
    const annotated = asleep('3.6.5', { podTemplate: { metadata: { annotations: { note: 'changed' } } } });
    expect(templateOf(annotated)[0]).toContain('changed');
  });
});

describe('objects in the way', () => {
  test('an object of another owner is never changed', () => {
    const foreign = { apiVersion: 'v1', kind: 'Service', metadata: meta('c-peers') } as Live<KubeObject>;
    const observed = look({ children: { peers: foreign } });
    expect(applies(observed)).toEqual([]);
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ reason: 'NameTaken', status: 'False' });
    expect(conditionOf(observed, 'Ready')?.message).toContain('Service "c-peers" is in the way');
    expect(planCluster(observed, now).requeueAfterMs).toBe(10_000);
  });

  test('a StatefulSet that comes back alone does not make the cluster start empty', () => {
    const labels = { 'app.kubernetes.io/managed-by': 'raftsman', 'raftsman.dev/cluster': 'c' };
    const statefulSet = { kind: 'StatefulSet', metadata: meta('c', { labels }), spec: { replicas: 3 } } as never;
    const observed = look({ children: { statefulSet } });
    expect(applies(observed)).toEqual([]);
    expect(conditionOf(observed, 'Progressing')?.message).toContain('has come back without');
  });

  test('no member starts on a foreign disk', () => {
    const observed = look({ foreignDisks: ['data-c-1'] });
    expect(applies(observed)).toEqual([]);
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ reason: 'NameTaken', status: 'False' });
    expect(conditionOf(observed, 'Ready')?.message).toContain('PersistentVolumeClaim "data-c-1" is in the way');
    expect(planCluster(observed, now).requeueAfterMs).toBe(10_000);
  });

  test('a foreign disk blocks a further member, and the others serve', () => {
    const list = [0, 1, 2].map((ordinal) => ({
      id: `${ordinal}a`,
      name: `c-${ordinal}`,
      peerUrls: [`http://c-${ordinal}.c-peers.default.svc:2380`],
      clientUrls: [],
      isLearner: false,
    }));
    const views = viewsOf('c', 0, 3, { members: list });
    const grown = { ...running({ views }), cluster: clusterOf('c', { replicas: 5 }, formedStatus) };
    const stepOf = (observed: ClusterObserved) => actionsOf(observed).find((action) => action.kind === 'step')?.step;
    expect(stepOf(grown)).toMatchObject({ kind: 'addMember', member: 'c-3' });
    const barred = { ...grown, foreignDisks: ['data-c-3'] };
    expect(stepOf(barred)).toBeUndefined();
    expect(conditionOf(barred, 'Progressing')).toMatchObject({ reason: 'NameTaken', status: 'False' });
    expect(conditionOf(barred, 'Available')).toMatchObject({ status: 'True' });
  });

  test('the cluster waits until objects of an earlier one of the same name are gone', () => {
    const metadata = meta('c', { ownerReferences: [ownerOf('RaftCluster', 'c', 'old-uid')] });
    const old = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: {} } as Live<StatefulSet>;
    const observed = look({ children: { statefulSet: old } });
    expect(applies(observed)).toEqual([]);
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ reason: 'WaitingForRemoval' });
  });

  test('disks that a deleted cluster left are used again under their own token; a missing one counts as lost, not as new', () => {
    const disks = [diskOf('c', 0, 'old-token', true), diskOf('c', 1, 'old-token', true)];
    const actions = planCluster(look({ disks }), now).actions;
    const config = actions.find((action) => action.kind === 'apply' && action.part === 'config');
    const statefulSet = actions.find((action) => action.kind === 'apply' && action.part === 'statefulSet');
    expect(config).toMatchObject({ object: { data: { 'initial-cluster-state': 'existing' } } });
    expect(JSON.stringify(statefulSet)).toContain('--initial-cluster-token=old-token');
  });

  test('the cluster waits until an earlier one’s disks are deleted, and neither uses them nor takes over their token', () => {
    const earlier = { apiVersion: 'raftsman.dev/v1alpha1', kind: 'RaftCluster', name: 'c', uid: 'earlier' };
    for (const going of [{ deletionTimestamp: '2026-11-22T00:00:00Z' }, { ownerReferences: [earlier] }]) {
      const kept = diskOf('c', 0, 'default-c-earlier', true);
      const observed = look({ disks: [{ ...kept, metadata: { ...kept.metadata, ...going } }] });
      expect(conditionOf(observed, 'Ready')).toMatchObject({ status: 'False', reason: 'WaitingForRemoval' });
      expect(statusOf(observed)?.formed).toBeUndefined();
      expect(applies(observed)).toEqual([]);
    }
  });

  test('disks of a cluster that never formed start it again', () => {
    const actions = planCluster(look({ disks: [diskOf('c', 0, 'old-token')] }), now).actions;
    expect(actions.find((action) => action.kind === 'apply' && action.part === 'config')).toMatchObject({
      object: { data: { 'initial-cluster-state': 'new' } },
    });
  });

  test('disks of different clusters start no member', () => {
    const observed = look({ disks: [diskOf('c', 0, 'a'), diskOf('c', 1, 'b')] });
    expect(applies(observed)).toEqual([]);
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ reason: 'DisksDiffer' });
  });

  const restore = { bootstrap: { restore: { storeName: 's', key: 'k' } } };

  test('a restore never starts from disks with data', () => {
    const observed = look({ spec: restore, store: storeOf(), disks: [diskOf('c', 0, 'old-token', true)] });
    expect(applies(observed)).toEqual([]);
    expect(conditionOf(observed, 'Progressing')).toMatchObject({ reason: 'DisksInUse' });
    expect(conditionOf(observed, 'Progressing')?.message).toContain('data-c-0');
  });

  test('nor does it use another cluster’s disks: once they are deleted, it starts like a new cluster', () => {
    const observed = look({ spec: restore, store: storeOf(), disks: [diskOf('c', 0, 'old-token', true)] });
    expect(statusOf(observed)?.formed).toBeUndefined();
    const cleared = settledStatus(observed);
    expect(applies({ ...cleared, disks: [] })).toEqual(PARTS);
  });

  test('disks only of members that were removed long ago start no member', () => {
    const observed = look({ disks: [diskOf('c', 3, 'old-token', true), diskOf('c', 4, 'old-token', true)] });
    expect(applies(observed)).toEqual([]);
    const said = conditionOf(observed, 'Progressing');
    expect(said).toMatchObject({ status: 'False', reason: 'DisksInUse' });
    expect(said?.message).toContain('data-c-3, data-c-4');
    expect(statusOf(observed)?.formed).toBeUndefined();
    const { actions } = planCluster({ ...settledStatus(observed), disks: [] }, now);
    expect(actions.find((action) => action.kind === 'apply' && action.part === 'config')).toMatchObject({
      object: { data: { 'initial-cluster-state': 'new' } },
    });
  });

  test('the cluster waits for a store that is missing or not ready, before any object is created', () => {
    expect(conditionOf(look({ spec: restore }), 'Progressing')).toMatchObject({ reason: 'StoreNotFound' });
    const unready = look({ spec: restore, store: storeOf('s', false) });
    expect(conditionOf(unready, 'Progressing')).toMatchObject({ reason: 'StoreNotReady' });
    expect(applies(unready)).toEqual([]);
    expect(applies(look({ spec: restore, store: storeOf() }))).toEqual(PARTS);
  });

  test('a restored cluster needs its store only until it has formed', () => {
    const observed = running({ spec: restore });
    expect(conditionOf({ ...observed, views: new Map() }, 'Progressing')?.reason).not.toBe('StoreNotFound');
    expect(statusOf(observed)?.restoredFrom).toEqual({ storeName: 's', key: 'k' });
  });
});
