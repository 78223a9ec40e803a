import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { MemberState } from '../../../../../src/api/cluster.ts';
import { authority, sizeOf } from '../../../../../src/operator/clusters/managed/cluster-facts.ts';
import type {
  MemberObserved,
  MemberViews,
} from '../../../../../src/operator/clusters/managed/members/cluster-members.ts';
import type { MembershipInput } from '../../../../../src/operator/clusters/managed/members/listed-members.ts';
import { newcomersOf, planMembership } from '../../../../../src/operator/clusters/managed/members/membership.ts';
import { MEMBER } from '../../../../../src/operator/resources/labels.ts';
import { clusterOf, diskOf, listOf, memberPod, viewsOf } from '../../../resources/objects.ts';
import { type Killed, MemberModel } from './member-model.ts';

interface Look extends Partial<Omit<MembershipInput, 'cluster'>> {
  readonly wanted?: number;
  /** By ordinal. The default is Serving. */
  readonly states?: readonly MemberState[];
  readonly leader?: number;
  readonly status?: object;
}

/** The disk of a member that was removed from the member list. */
const released = (ordinal: number) =>
  diskOf('c', ordinal, 't', true, { annotations: { [MEMBER]: `cafe/${ordinal}a left` } });

/** A cluster of three members that serves, led by c-0. */
function look({ wanted = 3, states = [], leader = 0, status = {}, ...rest }: Look = {}): MembershipInput {
  const size = rest.size ?? 3;
  const list = 'list' in rest ? rest.list : listOf('c', size);
  const views = viewsOf('c', leader, size);
  const members = Array.from({ length: size }, (_, ordinal) => {
    const name = `c-${ordinal}`;
    const state = states[ordinal] ?? 'Serving';
    const answers = ['Serving', 'Slow', 'Learning'].includes(state);
    const pod = memberPod('c', ordinal);
    return { name, ordinal, pod, ready: answers, state, ...(answers ? { status: views.get(name)!.status! } : {}) };
  });
  return {
    cluster: clusterOf('c', { replicas: wanted }, { size, ...status }),
    members,
    clusterId: 'cafe',
    disks: members.map(({ ordinal }) => diskOf('c', ordinal, 't', true)),
    formed: true,
    maxLearners: () => 2,
    now: new Date('2026-12-01T00:00:00Z'),
    size,
    ...rest,
    list,
  };
}

const plan = (given: Look) => planMembership(look(given));
const learner = (ordinal: number, more = {}) => listOf('c', [ordinal], { isLearner: true, ...more });
const learns = (given: Look, ordinal: number) => {
  const input = look(given);
  const members = input.members.map((one) =>
    one.ordinal === ordinal ? { ...one, state: 'Learning' as const, status: { ...one.status!, isLearner: true } } : one,
  );
  return { ...input, members };
};

describe('the valid member list', () => {
  const answer = (members: number, more: object) => ({ ...viewsOf('c', 0, 1, more).get('c-0')!, failures: 0, members });
  const views = (given: Record<string, { members: number; [field: string]: unknown }>): MemberViews =>
    new Map(
      Object.entries(given).map(([name, { members, failures = 0, ...more }]) => {
        const view = answer(members, more);
        return [name, { failures: failures as number, status: { ...view.status!, members: listOf('c', members) } }];
      }),
    );
  test.each<[string, Record<string, { members: number; [field: string]: unknown }>, number | undefined]>([
    ['no member answers', {}, undefined],
    ['no member knows a leader', { 'c-0': { members: 3, leaderId: undefined } }, undefined],
    [
      'a leader of an older term is not believed',
      { 'c-0': { members: 3, term: 2 }, 'c-1': { members: 4, term: 3, memberId: '1a' } },
      4,
    ],
    [
      "the leader's own is newer than a follower's",
      { 'c-1': { members: 3, memberId: '1a', appliedIndex: 99 }, 'c-0': { members: 4 } },
      4,
    ],
    [
      'among followers the one with the highest applied index counts',
      { 'c-1': { members: 3, memberId: '1a' }, 'c-2': { members: 4, memberId: '2a', appliedIndex: 11 } },
      4,
    ],
    [
      'an old answer of a silent member does not count',
      { 'c-0': { members: 4, failures: 2 }, 'c-1': { members: 3, memberId: '1a' } },
      3,
    ],
    ['of another cluster', { 'c-0': { members: 4, clusterId: 'beef' } }, undefined],
    [
      'a learner that returns no list',
      { 'c-0': { members: 0, isLearner: true, term: 9 }, 'c-1': { members: 3, memberId: '1a' } },
      3,
    ],
  ])('%s', (_, given, expected) => {
    expect(authority(views(given), 'cafe')?.members.length).toBe(expected);
  });
});

describe('the number of ordinals with pods', () => {
  const size = (
    more: Partial<Parameters<typeof sizeOf>[0]> & { wanted?: number; size?: number; recorded?: number },
  ) => {
    const { wanted = 3, size: known = 3, recorded = known, ...rest } = more;
    const cluster = clusterOf('c', { replicas: wanted }, { size: recorded });
    return sizeOf({ cluster, formed: true, list: listOf('c'), views: new Map(), running: known, disks: [], ...rest });
  };
  const removed = diskOf('c', 3, 't', true, { annotations: { [MEMBER]: 'cafe/gone' } });
  test.each<[string, Parameters<typeof size>[0], number]>([
    ['as many as members', {}, 3],
    ['not more just because the spec wants more', { wanted: 5 }, 3],
    ['one more once it is added', { wanted: 5, list: [...listOf('c'), ...learner(3)] }, 4],
    [
      'not before the disk of a removed member is gone',
      { wanted: 5, list: [...listOf('c'), ...learner(3)], disks: [removed] },
      3,
    ],
    [
      'a disk that is being deleted still exists',
      {
        wanted: 5,
        list: [...listOf('c'), ...learner(3)],
        disks: [diskOf('c', 3, 't', false, { annotations: {}, deletionTimestamp: 'x' })],
      },
      3,
    ],
    [
      'not for a disk of a removed member whose place is free: a member above it needs its pod',
      { size: 3, wanted: 5, list: listOf('c', [0, 1, 2, 4]), disks: [removed] },
      5,
    ],
    [
      'a running pod is not removed for its disk',
      { size: 4, wanted: 5, list: [...listOf('c'), ...learner(3)], disks: [removed] },
      4,
    ],
    ['one less once a member is removed', { size: 3, wanted: 2, list: listOf('c', 2) }, 2],
    ['not less while a member is to be added again', { size: 3, wanted: 3, list: listOf('c', 2) }, 3],
    ['not less than the highest member', { size: 3, wanted: 1, list: listOf('c', [0, 2]) }, 3],
    ['as it was while no member answers', { size: 4, wanted: 1, list: undefined }, 4],
    [
      'as many as there were, when a user has removed pods and without them there is no leader',
      { size: 1, recorded: 5, wanted: 5, list: undefined },
      5,
    ],
    [
      'those in the member list, without a leader',
      { size: 1, wanted: 5, list: undefined, views: viewsOf('c', 0, 1, { members: listOf('c', 5) }) },
      5,
    ],
    [
      'also superfluous ones in the member list, without a leader: without their votes none can be removed',
      { size: 1, wanted: 1, list: undefined, views: viewsOf('c', 0, 1, { members: listOf('c', 5) }) },
      5,
    ],
    [
      'as many as a cluster had at first, until it has formed',
      { size: 3, wanted: 5, formed: false, list: undefined },
      3,
    ],
    ['as many as before, while it hibernates', { size: 3, wanted: 0, running: 0, list: undefined }, 3],
  ])('%s', (_, given, expected) => {
    expect(size(given)).toBe(expected);
  });
});

describe('a cluster with all its members', () => {
  test('needs no step', () =>
    expect(plan({})).toEqual({ marks: [], joining: [], names: ['c-0', 'c-1', 'c-2'], voters: ['c-0', 'c-1', 'c-2'] }));
  test('needs no step while one is dead, since it may come back', () =>
    expect(plan({ states: ['Serving', 'Dead'] }).step).toBeUndefined());
  test('hibernated or not formed, needs no step', () => {
    expect(plan({ wanted: 0 })).toEqual({ marks: [], joining: [] });
    expect(plan({ formed: false, wanted: 5 })).toEqual({ marks: [], joining: [] });
  });
  test('records the member of each disk when it answers, but not for a disk younger than the pod', () => {
    const bare = (more: object = {}) => [0, 1, 2].map((o) => diskOf('c', o, 't', false, { annotations: {}, ...more }));
    expect(plan({ disks: bare() }).marks).toEqual(
      [0, 1, 2].map((o) => ({ disk: `data-c-${o}`, member: `cafe/${o}a` })),
    );
    expect(plan({ disks: bare({ creationTimestamp: '2026-11-22T01:00:00Z' }) }).marks).toEqual([]);
    expect(plan({ disks: bare({ deletionTimestamp: 'x' }) }).marks).toEqual([]);
  });
  test('a disk younger than its pod belongs to the pod if the pod had no node then', () => {
    const disks = [0, 1, 2].map((o) =>
      diskOf('c', o, 't', false, { annotations: {}, creationTimestamp: '2026-11-22T01:00:00Z' }),
    );
    const given = look({ disks });
    const members = given.members.map((one) => {
      const pod = memberPod('c', one.ordinal);
      return { ...one, pod: { ...pod, status: { ...pod.status, startTime: '2026-11-22T01:00:05Z' } } };
    });
    expect(planMembership({ ...given, members }).marks).toHaveLength(3);
  });
  test('a disk older than its pod belongs to the pod, even if its node’s clock is late', () => {
    const given = look({ disks: [0, 1, 2].map((o) => diskOf('c', o, 't', false, { annotations: {} })) });
    const members = given.members.map((one) => {
      const pod = memberPod('c', one.ordinal);
      return { ...one, pod: { ...pod, status: { ...pod.status, startTime: '2026-11-21T23:00:00Z' } } };
    });
    expect(planMembership({ ...given, members }).marks).toHaveLength(3);
  });
});

describe('scaling up', () => {
  const urlOf = (member: string) => `http://${member}.c-peers.default.svc:2380`;
  test('the lowest free ordinals are added as learners: two at once, or one if the members accept only one', () => {
    const given = look({ wanted: 7 });
    const { step, operation, joining } = planMembership(given);
    const first = { kind: 'addMember', member: 'c-3', peerUrl: urlOf('c-3') };
    expect(step).toEqual({ ...first, next: { member: 'c-4', peerUrl: urlOf('c-4') } });
    expect(newcomersOf(step)).toEqual(['c-3', 'c-4']);
    expect(operation).toMatchObject({ type: 'ScaleUp', member: 'c-3' });
    expect(joining).toEqual([]);
    expect(planMembership({ ...given, maxLearners: () => 1 }).step).toEqual(first);
    expect(plan({ wanted: 4 }).step).toEqual(first);
  });
  test.each([
    [1, 2],
    [2, 1],
  ])('of two learners neither is a replacement, whichever votes first', (votes, learns) => {
    const list = [...listOf('c', 1), ...learner(1), ...learner(2)];
    const status = { operation: { type: 'ScaleUp', member: 'c-1', since: 'x' } };
    const states = ['Serving', 'Dead', 'Dead'] as const;
    expect(plan({ list, states, status }).operation).toMatchObject({ type: 'ScaleUp' });
    const half = [...listOf('c', [0, votes]), ...learner(learns)];
    const next = {
      list: half,
      states: votes === 1 ? (['Serving', 'Serving', 'Dead'] as const) : (['Serving', 'Dead'] as const),
    };
    expect(plan({ ...next, status }).operation).toMatchObject({ type: 'ScaleUp', member: `c-${learns}` });
  });
  test('nor is one that returns to the disk of a removed member', () => {
    const list = [...listOf('c', 1), ...learner(1, { id: 'new', name: '' }), ...learner(2, { id: 'newer', name: '' })];
    const status = { operation: { type: 'ScaleUp', member: 'c-1', since: 'x' } };
    const disks = [diskOf('c', 0, 't', true), released(1), released(2)];
    const { step, operation } = plan({ list, states: ['Serving', 'Dead', 'Dead'], status, disks });
    expect(step).toMatchObject({ kind: 'renewDisk', disk: 'data-c-1' });
    expect(operation).toMatchObject({ type: 'ScaleUp', member: 'c-1' });
  });
  test('a member that only answers late delays no other', () => {
    const given = look({ wanted: 5, states: ['Serving', 'Slow'] });
    expect(planMembership(given).waiting?.message).toContain('c-1 is slow');
    const members = given.members.map((one) => (one.state === 'Slow' ? { ...one, late: true } : one));
    expect(planMembership({ ...given, members }).step).toMatchObject({ kind: 'addMember' });
  });
  test('none is added while a member is down, with its name', () => {
    const { step, waiting } = plan({ wanted: 5, states: ['Serving', 'Hung'] });
    expect(step).toBeUndefined();
    expect(waiting).toEqual({ reason: 'MemberDown', message: 'c-3 is not added while a member is down: c-1 is hung' });
  });
  test('the learner may start on an empty disk until the disk is known to be its own', () => {
    const list = [...listOf('c'), ...learner(3, { name: '' })];
    const starting = { wanted: 5, size: 4, list, states: ['Serving', 'Serving', 'Serving', 'Starting'] as const };
    const fresh = diskOf('c', 3, 't', false, { annotations: {} });
    expect(plan({ ...starting, disks: [fresh] })).toMatchObject({
      joining: ['c-3'],
      operation: { type: 'ScaleUp', member: 'c-3' },
    });
    expect(plan({ ...starting, disks: [fresh] }).step).toBeUndefined();
  });
  const list = [...listOf('c'), ...learner(3)];
  test('it is promoted when it answers, after its disk was recorded, and the next one is added with that', () => {
    const fresh = [0, 1, 2]
      .map((o) => diskOf('c', o, 't', true))
      .concat(diskOf('c', 3, 't', false, { annotations: {} }));
    const given = learns({ wanted: 5, size: 4, list, disks: fresh }, 3);
    const { step, marks, joining } = planMembership(given);
    const next = { member: 'c-4', peerUrl: 'http://c-4.c-peers.default.svc:2380' };
    expect(step).toEqual({ kind: 'promoteMember', member: 'c-3', id: '3a', next });
    expect(marks).toEqual([{ disk: 'data-c-3', member: 'cafe/3a' }]);
    expect(joining).toEqual([]);
    expect(planMembership({ ...given, maxLearners: () => 1 }).step).toEqual({
      kind: 'promoteMember',
      member: 'c-3',
      id: '3a',
    });
  });
  test('it is not promoted before its disk is known to have its data', () => {
    const young = diskOf('c', 3, 't', false, { annotations: {}, creationTimestamp: '2026-11-22T01:00:00Z' });
    const given = learns({ wanted: 5, size: 4, list, disks: [young] }, 3);
    expect(planMembership(given)).toMatchObject({ marks: [], operation: { type: 'ScaleUp' } });
    expect(planMembership(given).step).toBeUndefined();
  });
  test('a learner that has started must not start again on an empty disk, since the leader counts on its data', () => {
    const empty = diskOf('c', 3, 't', false, { annotations: {}, creationTimestamp: '2026-11-22T01:00:00Z' });
    const disks = [0, 1, 2].map((o) => diskOf('c', o, 't', true)).concat(empty);
    const states = ['Serving', 'Serving', 'Serving', 'Starting'] as const;
    expect(plan({ wanted: 5, size: 4, list, disks, states }).joining).toEqual([]);
  });
  test('nor is another one added before the first has started', () => {
    const states = ['Serving', 'Serving', 'Serving', 'Dead'] as const;
    expect(plan({ wanted: 5, size: 4, list, states }).step).toBeUndefined();
  });
  test('the next one waits while versions differ, since another version may count learners differently', () => {
    const given = learns({ wanted: 5, size: 4, list }, 3);
    const [first, ...others] = given.members;
    const mixed = [{ ...first!, status: { ...first!.status!, version: '3.5.35' } }, ...others];
    expect(planMembership({ ...given, members: mixed }).step).toEqual({
      kind: 'promoteMember',
      member: 'c-3',
      id: '3a',
    });
  });
  test('and while templates differ: a member that knows of one learner only would leave the second out of its list', () => {
    const given = look({ wanted: 5 });
    const members = given.members.with(0, { ...given.members[0]!, pod: memberPod('c', 0, { template: 'old' }) });
    expect(planMembership({ ...given, members }).step).toMatchObject({ kind: 'addMember', next: undefined });
  });
  test('a member that does not know of its vote yet is waited for, without a complaint', () => {
    const { step, waiting, operation } = planMembership(learns({ wanted: 3, size: 2, list: listOf('c', 2) }, 1));
    expect([step, waiting]).toEqual([undefined, undefined]);
    expect(operation).toMatchObject({ type: 'ScaleUp', member: 'c-1' });
  });
  test('unless it is to be removed, since it may never learn of its vote', () => {
    const { step } = planMembership(learns({ wanted: 3, size: 4, list: listOf('c', 4) }, 3));
    expect(step).toMatchObject({ kind: 'removeMember', member: 'c-3' });
  });
  test('an operation goes on when there is a leader again', () => {
    const status = { operation: { type: 'ScaleUp', member: 'c-3', since: 'x' } };
    const { waiting, operation } = plan({
      wanted: 5,
      list: undefined,
      states: ['Slow', 'Slow', 'Slow'],
      status,
    });
    expect(waiting).toBeUndefined();
    expect(operation).toEqual({ type: 'ScaleUp', member: 'c-3', message: 'waits until the members have a leader' });
  });
  test('a learner that the spec no longer wants is removed', () => {
    const { step, operation } = planMembership(learns({ wanted: 3, size: 4, list }, 3));
    expect(step).toEqual({ kind: 'removeMember', member: 'c-3', id: '3a' });
    expect(operation?.type).toBe('ScaleDown');
  });
  test('even while it cannot start', () => {
    const states = ['Serving', 'Serving', 'Serving', 'Dead'] as const;
    expect(plan({ wanted: 3, size: 4, list, states }).step).toMatchObject({ kind: 'removeMember', member: 'c-3' });
  });
});

describe('a learner whose node is dead', () => {
  /** One voter, a learner at 1 whose pod waits for a node or for its end, and the pod of no member yet at 2. */
  function stuck(name: string, change: 'unscheduled' | 'ending', maxLearners: number): MembershipInput {
    const given = look({ list: [...listOf('c', 1), ...learner(1, { name })], states: ['Serving', 'Dead', 'Dead'] });
    const [voter, held, free] = given.members as [MemberObserved, MemberObserved, MemberObserved];
    const pod = memberPod('c', 1, { ready: false, deleting: change === 'ending' });
    const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }];
    const waits = change === 'ending' ? pod : { ...pod, status: { ...pod.status, conditions } };
    const ready = { ...memberPod('c', 2, { ready: false }), spec: { nodeName: 'node-2' } };
    const members = [voter, { ...held, pod: waits as typeof pod }, { ...free, pod: ready as typeof pod }];
    return { ...given, members, disks: [diskOf('c', 0, 't', true)], maxLearners: () => maxLearners };
  }

  test.each(['unscheduled', 'ending'] as const)('does not hold up the next one: its pod is %s', (change) => {
    const beside = { kind: 'addMember', member: 'c-2', next: undefined };
    expect(planMembership(stuck('', change, 2)).step).toMatchObject(beside);
    expect(planMembership(stuck('c-1', change, 2)).step).toMatchObject(beside);
    const { step, operation } = planMembership(stuck('', change, 1));
    expect(step).toEqual({ kind: 'removeMember', member: 'c-1', id: '1a' });
    expect(operation).toMatchObject({ type: 'ScaleUp', member: 'c-2', message: 'c-2 joins before c-1' });
  });

  test('keeps its place while its pod is only being replaced, so that two learners do not take turns for ever', () => {
    const given = stuck('', 'ending', 1);
    const now = new Date(given.members[1]!.pod!.metadata.deletionTimestamp!);
    expect(planMembership({ ...given, now })).toMatchObject({ operation: { member: 'c-1' }, recheckMs: 10_000 });
    expect(planMembership({ ...given, now }).step).toBeUndefined();
  });

  test('is not removed if it has started, as its disk may have older data that exist nowhere else', () =>
    expect(planMembership(stuck('c-1', 'ending', 1)).step).toBeUndefined());

  test('keeps its place while no other pod has a node', () => {
    const given = stuck('', 'unscheduled', 1);
    const members = given.members.with(2, { ...given.members[2]!, pod: memberPod('c', 2, { ready: false }) });
    expect(planMembership({ ...given, members }).step).toBeUndefined();
  });
});

describe('scaling down', () => {
  test('the highest ordinal is removed first', () => {
    expect(plan({ wanted: 3, size: 5 }).step).toEqual({ kind: 'removeMember', member: 'c-4', id: '4a' });
  });
  test('a dead member is removed before a serving one', () => {
    const states = ['Serving', 'Serving', 'Serving', 'Dead', 'Serving'] as const;
    expect(plan({ wanted: 3, size: 5, states }).step).toMatchObject({ member: 'c-3' });
  });
  test('a leader hands over to a member that stays, before it is removed', () => {
    const { step } = plan({ wanted: 3, size: 5, leader: 4 });
    expect(step).toEqual({ kind: 'moveLeader', from: 'c-4', to: 'c-0', toId: '0a' });
  });
  test('also a slow one, since a leader cannot be removed', () => {
    const states = ['Serving', 'Serving', 'Serving', 'Serving', 'Slow'] as const;
    expect(plan({ wanted: 3, size: 5, leader: 4, states }).step).toMatchObject({ kind: 'moveLeader', from: 'c-4' });
  });
  test('no serving member is removed while one that stays is down', () => {
    const { step, waiting } = plan({ wanted: 3, size: 5, states: ['Serving', 'Dead'] });
    expect(step).toBeUndefined();
    expect(waiting).toMatchObject({ reason: 'MemberDown' });
    expect(waiting?.message).toContain('c-4 is not removed while a member that stays is down: c-1 is dead');
  });
  test('a missing member is added before a superfluous one is removed', () => {
    const list = listOf('c', [1, 2, 3]);
    const given = { wanted: 3, size: 4, list, states: ['Dead'] as const };
    expect(plan(given).step).toMatchObject({ kind: 'addMember', member: 'c-0' });
  });
});

describe('a lost member', () => {
  const states = ['Serving', 'Lost', 'Serving'] as const;
  test('is removed when all others serve', () => {
    const { step, operation } = plan({ states });
    expect(step).toEqual({ kind: 'removeMember', member: 'c-1', id: '1a' });
    expect(operation).toMatchObject({ type: 'ReplaceMember', member: 'c-1' });
  });
  test('is not removed while another one is down', () => {
    const five = plan({ wanted: 5, size: 5, states: ['Serving', 'Lost', 'Dead'] });
    expect(five.step).toBeUndefined();
    expect(five.waiting).toMatchObject({ reason: 'MemberLost' });
  });
  test('is added again under its name, as a replacement', () => {
    const { step, operation } = plan({ list: listOf('c', [0, 2]), states: ['Serving', 'Dead', 'Serving'] });
    expect(step).toMatchObject({ kind: 'addMember', member: 'c-1' });
    expect(operation).toMatchObject({ type: 'ReplaceMember' });
  });
  test('has a disk that stays marked as removed, also after an answer with the old member list', () => {
    const { marks } = plan({ wanted: 2, disks: [diskOf('c', 0, 't', true), diskOf('c', 1, 't', true), released(2)] });
    expect(marks).toEqual([]);
  });
  test('gets a new disk', () => {
    const list = [...listOf('c', [0, 2]), ...learner(1, { id: 'new', name: '' })];
    const given = { list, states: ['Serving', 'Dead', 'Serving'] } as const;
    // First the plan records that a majority has removed this member.
    const { step: none, marks } = plan(given);
    expect(none).toBeUndefined();
    expect(marks).toEqual([{ disk: 'data-c-1', member: 'cafe/1a left', resourceVersion: '100' }]);
    const disks = [diskOf('c', 0, 't', true), released(1), diskOf('c', 2, 't', true)];
    const { step, joining } = plan({ ...given, disks });
    expect(step).toMatchObject({
      kind: 'renewDisk',
      disk: 'data-c-1',
      uid: 'uid-of-data-c-1',
      memberId: '1a',
      pod: { name: 'c-1' },
    });
    expect(joining).toEqual(['c-1']);
  });
  test('keeps an empty disk that was marked as removed once it has started on it, and gets its vote', () => {
    const list = [...listOf('c', [0, 2]), ...learner(1, { id: 'new' })];
    const input = learns({ list, disks: [diskOf('c', 0, 't', true), released(1), diskOf('c', 2, 't', true)] }, 1);
    const members = input.members.map((one) =>
      one.ordinal === 1 ? { ...one, status: { ...one.status!, memberId: 'new' } } : one,
    );
    expect(planMembership({ ...input, members })).toMatchObject({
      marks: [{ disk: 'data-c-1', member: 'cafe/new' }],
      step: { kind: 'promoteMember', id: 'new' },
    });
  });
  test('that hangs as a learner gets an entry of the log, which a cluster without writes would never have', () => {
    const list = [...listOf('c'), ...learner(3, { name: '' })];
    const stepWith = (state: MemberState) =>
      plan({ wanted: 4, size: 4, list, states: ['Serving', 'Serving', 'Serving', state] }).step;
    expect(stepWith('Hung')).toEqual({ kind: 'wakeLearner', member: 'c-3' });
    expect(stepWith('Starting')).toBeUndefined();
  });
  test('that is a learner is removed and added again', () => {
    const list = [...listOf('c'), ...learner(3)];
    const { step } = plan({ wanted: 5, size: 4, list, states: ['Serving', 'Serving', 'Serving', 'Lost'] });
    expect(step).toMatchObject({ kind: 'removeMember', member: 'c-3' });
  });
  test('is not replaced without a quorum, and the condition says what to do', () => {
    for (const given of [
      { size: 1, wanted: 1, list: undefined, states: ['Lost'] },
      { list: undefined, states: ['Slow', 'Lost', 'Lost'] },
    ] as const) {
      const { step, waiting } = plan(given as Look);
      expect(step).toBeUndefined();
      expect(waiting).toMatchObject({ reason: 'DataLost' });
      expect(waiting?.message).toMatch(
        /^(the only member has|2 of 3 members have) no usable data.*: kubectl raftsman status c -n default$/,
      );
    }
  });
  test('of three, without a leader, is reported, and waits', () =>
    expect(plan({ list: undefined, states: ['Slow', 'Lost', 'Dead'] }).waiting?.reason).toBe('MemberLost'));
});

describe('without a leader', () => {
  const learners = [...listOf('c', 1), ...learner(1, { name: '' }), ...learner(2, { name: '' })];
  const leaderless = (states: readonly MemberState[], members: MembershipInput['list'] = []) => {
    const input = look({ states, list: undefined });
    const { leaderId: _, ...status } = viewsOf('c', 0, 1, { members }).get('c-0')!.status!;
    const said = input.members.map((one) => (one.state === 'Slow' ? { ...one, status } : one));
    return planMembership({ ...input, members: said }).waiting?.reason;
  };
  test('empty learners have lost nothing, and the others may have all data', () => {
    expect(leaderless(['Slow', 'Lost', 'Lost'], learners)).not.toBe('DataLost');
    expect(leaderless(['Slow', 'Lost', 'Lost'], listOf('c'))).toBe('DataLost');
  });
  test('a loss is reported only after the remaining members have started', () => {
    expect(leaderless(['Starting', 'Lost', 'Lost'])).toBeUndefined();
    expect(leaderless(['Dead', 'Lost', 'Lost'])).toBe('DataLost');
  });
});

describe('members that another one has left out (--force-new-cluster)', () => {
  const alone = { list: listOf('c', 1), states: ['Serving', 'Dead', 'Dead'] } as const;
  const apart = (ordinal: number) =>
    diskOf('c', ordinal, 't', true, { annotations: { [MEMBER]: `cafe apart/${ordinal}a` } });
  test('keep their disks, which may contain writes that only they have confirmed', () => {
    const { step, marks, waiting } = plan(alone);
    expect(step).toBeUndefined();
    expect(marks.map(({ disk, member }) => [disk, member])).toEqual([
      ['data-c-1', 'cafe apart/1a'],
      ['data-c-2', 'cafe apart/2a'],
    ]);
    expect(waiting?.reason).toBe('DisksDiffer');
    expect(waiting?.message).toContain('writes that it confirmed may exist nowhere else');
    expect(waiting?.message).toContain('kubectl delete --namespace=default --wait=false pvc/data-c-1 pod/c-1');
  });
  test('also when a user has added a member of their name', () => {
    const list = [...listOf('c', 1), ...learner(1, { id: 'new', name: '' })];
    for (const disks of [undefined, [diskOf('c', 0, 't', true), apart(1), apart(2)]]) {
      const { step, waiting } = plan({ ...alone, list, ...(disks && { disks }) });
      expect(step).toBeUndefined();
      expect(waiting?.reason).toBe('DisksDiffer');
    }
  });
  test('and however many others join meanwhile', () => {
    const disks = [diskOf('c', 0, 't', true), apart(1), apart(2), diskOf('c', 3, 't', true), diskOf('c', 4, 't', true)];
    const states = ['Serving', 'Dead', 'Dead', 'Serving', 'Serving'] as const;
    const { step, marks } = plan({ size: 5, wanted: 5, list: listOf('c', [0, 3, 4]), disks, states });
    expect([step, marks]).toEqual([undefined, []]);
  });
  test('are replaced once a user deletes the disk', () => {
    const { step } = plan({ ...alone, disks: [diskOf('c', 0, 't', true), apart(2)] });
    expect(step).toMatchObject({ kind: 'addMember', member: 'c-1' });
    expect(newcomersOf(step)).toEqual(['c-1']);
  });
  test('are distinguished from those that version 0.2 removed, which have no pods', () => {
    const { marks } = plan({ ...alone, wanted: 3, size: 1, disks: [0, 1, 2].map((o) => diskOf('c', o, 't', true)) });
    expect(marks.map(({ member }) => member)).toEqual(['cafe/1a left', 'cafe/2a left']);
  });
});

describe('unexpected members and disks', () => {
  test('an unknown member stops every change', () => {
    const foreign = { ...listOf('c', [3])[0]!, peerUrls: ['http://10.1.2.3:2380'] };
    for (const wanted of [3, 5]) {
      const { waiting, strangers } = plan({ wanted, list: [...listOf('c'), foreign] });
      expect(waiting).toMatchObject({
        reason: 'ForeignMember',
        message:
          'member 3a at http://10.1.2.3:2380 (c-3) does not belong to this RaftCluster, and its vote counts: remove it (etcdctl member remove 3a)',
      });
      expect(strangers).toEqual([foreign]);
    }
  });
  test('another cluster’s disk is never replaced', () => {
    const list = [...listOf('c'), ...learner(3, { name: '' })];
    const disks = [diskOf('c', 3, 't', true, { annotations: { [MEMBER]: 'beef/3a' } })];
    const { step, waiting } = plan({ wanted: 5, size: 3, list, disks });
    expect(step).toBeUndefined();
    expect(waiting).toMatchObject({ reason: 'DisksDiffer' });
  });
  test('nor does it prevent the replacement of another learner’s disk', () => {
    const list = [...listOf('c'), ...learner(3, { name: '' }), ...learner(4, { name: '' })];
    const disks = [3, 4].map((o) => {
      const annotations = { [MEMBER]: o === 3 ? 'beef/3a' : 'cafe/gone left' };
      return diskOf('c', o, 't', true, { annotations });
    });
    expect(plan({ wanted: 5, size: 3, list, disks }).step).toMatchObject({ kind: 'renewDisk', disk: 'data-c-4' });
  });
  test('a voter’s disk is never replaced', () => {
    const list = [...listOf('c', [0, 2]), ...listOf('c', [1], { id: 'new' })];
    expect(plan({ list, states: ['Serving', 'Dead', 'Serving'] }).step).toBeUndefined();
  });
  test('without a leader nothing is changed, and a pending change is reported', () => {
    const states = ['Slow', 'Dead', 'Dead'] as const;
    const input = look({ wanted: 5, states, list: undefined });
    const { leaderId: _, ...status } = input.members[0]!.status!;
    const members = [{ ...input.members[0]!, status }, ...input.members.slice(1)];
    expect(planMembership({ ...input, members })).toMatchObject({ waiting: { reason: 'QuorumLost' } });
  });
});

describe('followed step by step', () => {
  const settle = (model: MemberModel, most = 150) => {
    for (let ticks = 0; ticks < most; ticks++) {
      const { step, operation } = model.tick();
      if (!step && !operation && model.seats.length === model.wanted && model.size === model.wanted) return ticks;
    }
    throw new Error(
      `it does not settle: ${JSON.stringify({ ...model, disks: [...model.disks] })} ${JSON.stringify(model.tick())}`,
    );
  };

  test.each([false, true])('1, 3, 5, 3, 5, 2, 1; disks deleted: %s', (deletes) => {
    const model = new MemberModel(1, deletes);
    for (const wanted of [1, 3, 5, 3, 5, 2, 1]) {
      model.wanted = wanted;
      settle(model);
      expect(model.voters.map(({ ordinal }) => ordinal).sort()).toEqual(Array.from({ length: wanted }, (_, o) => o));
    }
  });

  const event = fc.oneof(
    { weight: 6, arbitrary: fc.record({ kind: fc.constant('tick' as const), count: fc.integer({ min: 1, max: 6 }) }) },
    fc.record({ kind: fc.constant('wanted' as const), count: fc.integer({ min: 0, max: 7 }) }),
    fc.record({ kind: fc.constantFrom('lose' as const, 'loseDisk' as const), ordinal: fc.integer({ min: 0, max: 6 }) }),
    fc.record({ kind: fc.constantFrom('down' as const, 'up' as const), ordinal: fc.integer({ min: 0, max: 6 }) }),
    fc.record({ kind: fc.constant('lead' as const), ordinal: fc.integer({ min: 0, max: 6 }) }),
    fc.record({ kind: fc.constant('strike' as const) }),
    fc.record({ kind: fc.constant('room' as const), isThere: fc.boolean() }),
    fc.record({ kind: fc.constant('killed' as const), after: fc.constantFrom('marks', 'config', 'half') }),
    fc.record({ kind: fc.constant('pods' as const), count: fc.integer({ min: 1, max: 6 }) }),
  );

  test('a learner that is no longer wanted makes room for a missing member', () => {
    const model = new MemberModel(4, false);
    model.lose(3);
    model.tick();
    model.tick();
    model.lose(0);
    model.wanted = 3;
    settle(model);
    expect(model.voters.map(({ ordinal }) => ordinal).sort()).toEqual([0, 1, 2]);
  });

  test('from any state, a cluster whose pods come back reaches the wanted size, and no step costs data or a quorum', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 5 }),
        fc.boolean(),
        fc.array(event, { maxLength: 40 }),
        fc.integer({ min: 1, max: 7 }),
        (voters, deletes, events, wanted) => {
          const model = new MemberModel(voters, deletes);
          for (const each of events) {
            switch (each.kind) {
              case 'tick':
                for (let count = 0; count < each.count; count++) model.tick();
                break;
              case 'wanted':
                model.wanted = each.count;
                break;
              case 'lose':
              case 'loseDisk':
                if (model.canLose(each.ordinal)) model[each.kind](each.ordinal);
                break;
              case 'down':
                model.down.add(each.ordinal);
                break;
              case 'strike':
                for (const { ordinal } of model.seats.filter(({ isLearner }) => isLearner)) model.down.add(ordinal);
                break;
              case 'room':
                model.takesTwo = each.isThere;
                break;
              case 'killed':
                model.tick(each.after as Killed);
                break;
              case 'pods':
                model.takePods(each.count);
                break;
              case 'up':
                model.down.delete(each.ordinal);
                break;
              case 'lead': {
                const seat = model.voters.find(({ ordinal }) => ordinal === each.ordinal);
                if (seat && model.serves(seat)) model.leader = seat.id;
                break;
              }
            }
          }
          model.down.clear();
          model.wanted = wanted;
          settle(model);
          expect(model.voters.map(({ ordinal }) => ordinal).sort()).toEqual(
            Array.from({ length: wanted }, (_, o) => o),
          );
          expect(model.hasQuorum).toBe(true);
        },
      ),
      { seed: 20261122, numRuns: 300 },
    );
  });
});
