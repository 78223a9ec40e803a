import { beforeEach, describe, expect, test } from '@jest/globals';
import { EngineError } from '../../../../src/base/engine-error.ts';
import type { Engine, Member, MemberStatus } from '../../../../src/engines/engine.ts';
import { keyOf } from '../../../../src/kube/objects.ts';
import type { ClusterStep } from '../../../../src/operator/clusters/managed/cluster-step.ts';
import { performStep, proveSize } from '../../../../src/operator/clusters/managed/perform-step.ts';
import type { Dependencies } from '../../../../src/operator/resources/dependencies.ts';
import { MEMBER } from '../../../../src/operator/resources/labels.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { clusterOf, diskOf, formedStatus, listOf, memberPod, viewsOf } from '../../resources/objects.ts';

/**
 * The members' answers at the time of the step, which may differ from the plan. The calls to members and to the API
 * server are recorded.
 */
let answers: Map<string, MemberStatus>;
let list: Member[];
let disks: ReturnType<typeof diskOf>[];
let pods: ReturnType<typeof memberPod>[];
let done: string[];
let refusal: EngineError | undefined;
/** The refused call. By default every call is refused. */
let refused: string;

const cluster = clusterOf('c', {}, formedStatus);
const signal = new AbortController().signal;

beforeEach(() => {
  answers = new Map([...viewsOf('c')].map(([name, { status }]) => [name, status!]));
  list = listOf('c');
  disks = [0, 1, 2].map((ordinal) => diskOf('c', ordinal, 't', true));
  pods = [0, 1, 2, 3].map((ordinal) => memberPod('c', ordinal));
  done = [];
  refusal = undefined;
  refused = '';
});

function world(): Dependencies {
  const act = async (what: string) => {
    if (refusal && what.includes(refused)) throw refusal;
    done.push(what);
  };
  const engine: Partial<Engine> = {
    status: async ({ url }) => {
      const status = answers.get(url);
      if (!status) throw new EngineError('ENGINE_UNAVAILABLE', 'nobody', { reason: 'refused' });
      return status;
    },
    members: async () => list,
    addMember: async (_, { peerUrls, learner }) => {
      await act(`add ${peerUrls} ${learner}`);
      return list[0]!;
    },
    removeMember: (_, id) => act(`remove ${id}`),
    promoteMember: (_, id) => act(`promote ${id}`),
    proveWrite: () => act('write'),
    moveLeader: ({ url }, id) => act(`move ${url} to ${id}`),
  };
  const change = async (verb: string, name: string) => void done.push(`${verb} ${name}`);
  return fakeDependencies({
    engine,
    certificates: { endpoint: (_: unknown, pod: { metadata: { name: string } }) => ({ url: pod.metadata.name }) },
    views: {
      pods: { byIndex: () => pods, get: (key: string) => pods.find((pod) => keyOf(pod) === key) },
      disks: { get: (key: string) => disks.find((disk) => keyOf(disk) === key) },
    },
    client: {
      delete: (_: unknown, { name }: { name: string }) => change('delete', name),
      patch: (_: unknown, { name }: { name: string }, { metadata }: { metadata: { annotations: object } }) =>
        change('mark', `${name} ${Object.values(metadata.annotations)}`),
    },
  });
}

const perform = (step: ClusterStep) => performStep(world(), cluster, step, signal);
const learner = (ordinal: number, id = `${ordinal}a`) => listOf('c', [ordinal], { isLearner: true, id })[0]!;
const answer = (name: string, more: Partial<MemberStatus>) =>
  answers.set(name, { ...viewsOf('c').get('c-0')!.status!, ...more });

describe('a step, based on the members’ present answers,', () => {
  test('needs a leader', async () => {
    for (const [name, status] of answers) answers.set(name, { ...status, memberId: `${status.memberId}x` });
    expect(await perform({ kind: 'removeMember', member: 'c-2', id: '2a' })).toEqual({
      waitsFor: 'no member that answers leads',
    });
    expect(done).toEqual([]);
  });

  test('ignores a member of another cluster', async () => {
    for (const [name, status] of answers) answers.set(name, { ...status, clusterId: 'beef' });
    expect(await perform({ kind: 'removeMember', member: 'c-2', id: '2a' })).toHaveProperty('waitsFor');
  });

  test.each([
    [undefined, 'restarting c-0 to apply new settings. Its disk stays'],
    ['its volume is read-only', 'restarting c-0: its volume is read-only. Its disk stays'],
  ])('the event of a restart does not read as the loss of a member: %s', async (why, note) => {
    const noted: string[] = [];
    const deps = world();
    deps.events.record = (_, event) => void noted.push(event.note);
    const { uid } = pods[0]!.metadata;
    const single = clusterOf('c', { replicas: 1 }, formedStatus);
    await performStep(deps, single, { kind: 'replaceMember', pod: 'c-0', uid, mayLead: true, why }, signal);
    expect([done, noted]).toEqual([['delete c-0'], [note]]);
  });

  const add = { kind: 'addMember', member: 'c-3', peerUrl: 'http://c-3:2380' } as const;
  test('a member is added as a learner, once, and its waiting pod is restarted', async () => {
    expect(await perform(add)).toBe('done');
    expect(done).toEqual(['add http://c-3:2380 true', 'delete c-3']);
    list.push(learner(3));
    expect(await perform(add)).toBe('already');
    expect(done).toHaveLength(2);
  });

  test('a pod whose disk must be replaced is not restarted', async () => {
    disks.push(diskOf('c', 3, 't', true));
    await perform(add);
    expect(done).toEqual(['add http://c-3:2380 true']);
  });

  test('one whose data are of an older lineage is: its member puts them aside', async () => {
    disks.push(diskOf('c', 3, 't', true));
    await performStep(world(), clusterOf('c', {}, { ...formedStatus, lineage: 2 }), add, signal);
    expect(done).toEqual(['add http://c-3:2380 true', 'delete c-3']);
  });

  test('two are added one after the other, and the first also if the second is refused', async () => {
    const next = { member: 'c-4', peerUrl: 'http://c-4:2380' };
    expect(await perform({ ...add, next })).toBe('done');
    expect(done.filter((each) => each.startsWith('add'))).toEqual([
      'add http://c-3:2380 true',
      'add http://c-4:2380 true',
    ]);
    done = [];
    refusal = new EngineError('ENGINE_UNSAFE', 'etcdserver: too many learner members in cluster');
    refused = 'http://c-4:2380';
    expect(await perform({ ...add, next })).toBe('done');
    expect(done.filter((each) => each.startsWith('add'))).toEqual(['add http://c-3:2380 true']);
  });

  const promote = { kind: 'promoteMember', member: 'c-3', id: '3a' } as const;
  const next = { member: 'c-4', peerUrl: 'http://c-4:2380' };
  test('a learner gets its vote once it answers and has caught up, and the next one is added right before', async () => {
    list.push(learner(3));
    expect(await perform(promote)).toEqual({ waitsFor: 'c-3 does not answer' });
    answer('c-3', { memberId: '3a', isLearner: true, index: 8 });
    expect(await perform({ ...promote, next })).toEqual({ waitsFor: 'c-3 has not caught up yet' });
    expect(done).toEqual([]);
    answer('c-3', { memberId: '3a', isLearner: true, index: 9 });
    expect(await perform({ ...promote, next })).toBe('done');
    expect(done).toEqual(['add http://c-4:2380 true', 'promote 3a']);
    list = listOf('c', 4);
    expect(await perform(promote)).toBe('already');
  });

  test('the disk of a learner that was to be removed, and gets a vote instead, is marked as needed', async () => {
    list.push(learner(3));
    answer('c-3', { memberId: '3a', isLearner: true, index: 9 });
    disks.push(diskOf('c', 3, 't', false, { annotations: { [MEMBER]: 'cafe/3a left' } }));
    expect(await perform(promote)).toBe('done');
    expect(done).toEqual(['mark data-c-3 cafe/3a', 'promote 3a']);
  });

  test('a refusal by the members is a reason to wait and no failure', async () => {
    refusal = new EngineError('ENGINE_UNSAFE', 'etcdserver: unhealthy cluster');
    expect(await perform(add)).toEqual({ waitsFor: 'etcdserver: unhealthy cluster' });
  });

  const remove = { kind: 'removeMember', member: 'c-2', id: '2a' } as const;
  test('a member is not removed if it leads now, has another name, or is needed for the quorum', async () => {
    for (const [name, status] of answers) answers.set(name, { ...status, leaderId: '2a', term: 3 });
    expect(await perform(remove)).toEqual({ waitsFor: 'c-2 is the leader now' });
    answers = new Map([...viewsOf('c')].map(([name, { status }]) => [name, status!]));
    expect(await perform({ ...remove, member: 'c-1' })).toEqual({ waitsFor: 'member 2a is not c-1' });
    answers.delete('c-1');
    expect(await perform(remove)).toEqual({ waitsFor: 'only 1 of the 2 members that stay answer' });
    expect(done).toEqual([]);
    answers.delete('c-2');
    answer('c-1', { memberId: '1a' });
    expect(await perform(remove)).toBe('done');
    list = listOf('c', 2);
    expect(await perform(remove)).toBe('already');
    expect(done).toEqual(['remove 2a', 'mark data-c-2 cafe/2a left']);
  });

  test('a removed member that went on alone leaves a disk that is kept', async () => {
    answer('c-2', { memberId: '2a', leaderId: '2a', term: 1, members: listOf('c', [2]) });
    expect(await perform(remove)).toBe('done');
    expect(done).toEqual(['remove 2a', 'mark data-c-2 cafe apart/2a']);
  });

  test('the disk of a removed learner is marked, so that the next one of its name does not use it', async () => {
    list.push(learner(3));
    disks.push(diskOf('c', 3, 't', false, { annotations: {} }));
    await perform({ kind: 'removeMember', member: 'c-3', id: '3a' });
    expect(done).toEqual(['mark data-c-3 cafe/3a left', 'remove 3a']);
  });

  test('but not if the learner has never used it: data from before a recovery may be there, and exist nowhere else', async () => {
    list.push(learner(3));
    disks.push(diskOf('c', 3, 't', false, { annotations: { [MEMBER]: 'dead/9a' } }));
    await perform({ kind: 'removeMember', member: 'c-3', id: '3a' });
    expect(done).toEqual(['remove 3a']);
  });

  test.each([
    ['Embedded', 'raftsman node: NODE_DATA_LOST: it holds no data\n'],
    ['Etcd', 'ETCD_DATA_LOST: it holds no data\n'],
  ])(
    'nor if it is empty: its pod may restart as the next learner, which needs the disk (%s)',
    async (type, message) => {
      list.push(learner(3));
      disks.push(diskOf('c', 3, 't', false, { annotations: {} }));
      const containerStatuses = [{ name: 'member', state: { terminated: { exitCode: 1, message } } }];
      pods[3] = { ...pods[3]!, status: { containerStatuses } };
      const own = clusterOf('c', { engine: { type } }, formedStatus);
      await performStep(world(), own, { kind: 'removeMember', member: 'c-3', id: '3a' }, signal);
      list.pop();
      await performStep(world(), own, add, signal);
      expect(done).toEqual(['remove 3a', 'add http://c-3:2380 true', 'delete c-3']);
    },
  );

  test.each([
    ['goes if it ends as a removed member', 1, ['mark data-c-3 cafe/3a left,2', 'remove 3a']],
    ['stays if a probe has ended it', 720, ['remove 3a']],
  ])('after a recovery, the disk of an etcd that learns %s', async (_, ran, expected) => {
    list.push(learner(3));
    disks.push(diskOf('c', 3, 't', true));
    const [startedAt, finishedAt] = [0, ran].map((second) => new Date(second * 1000).toISOString());
    const containerStatuses = [{ name: 'member', state: { terminated: { exitCode: 0, startedAt, finishedAt } } }];
    pods[3] = { ...pods[3]!, status: { containerStatuses } };
    const recovered = clusterOf('c', { engine: { type: 'Etcd' } }, { ...formedStatus, lineage: 2 });
    await performStep(world(), recovered, { kind: 'removeMember', member: 'c-3', id: '3a' }, signal);
    expect(done).toEqual(expected);
  });

  test('the leader moves its leadership, to a member that answers', async () => {
    const move = { kind: 'moveLeader', from: 'c-0', to: 'c-1', toId: '1a' } as const;
    expect(await perform({ ...move, from: 'c-2' })).toBe('already');
    expect(await perform(move)).toBe('done');
    answers.delete('c-1');
    expect(await perform(move)).toEqual({ waitsFor: 'c-1 does not answer' });
    expect(done).toEqual(['move c-0 to 1a']);
  });
});

test('a learner is woken by a write that changes nothing', async () => {
  expect(await perform({ kind: 'wakeLearner', member: 'c-3' })).toEqual({ waitsFor: 'c-3 does not answer' });
  expect(done).toEqual(['write']);
});

describe('a disk is deleted only', () => {
  const renew = {
    kind: 'renewDisk',
    member: 'c-1',
    disk: 'data-c-1',
    uid: 'u',
    resourceVersion: '1',
    clusterId: 'cafe',
    memberId: '1a',
    pod: { name: 'c-1', uid: 'p' },
  } as const;
  beforeEach(() => {
    list = [...listOf('c', [0, 2]), learner(1, 'new')];
    answers.delete('c-1');
  });
  test('when its member is gone and a learner has its place: first the disk, then the pod that uses it', async () => {
    expect(await perform(renew)).toBe('done');
    expect(done).toEqual(['delete data-c-1', 'delete c-1']);
  });
  test.each<[string, () => unknown, string]>([
    ['not while its member is in the list', () => list.push(...listOf('c', [3], { id: '1a' })), '1a is still a member'],
    [
      'not of a voter',
      () => list.splice(0, 9, ...listOf('c', 3, { id: 'x' })),
      'c-1 has no new member that is a learner',
    ],
    [
      'not when its place is empty',
      () => list.splice(0, 9, ...listOf('c', [0, 2])),
      'c-1 has no new member that is a learner',
    ],
    [
      'not when the new one has started',
      () => answer('c-1', { memberId: 'new', isLearner: true }),
      'c-1 has started already',
    ],
  ])('%s', async (_, change, why) => {
    change();
    expect(await perform(renew)).toEqual({ waitsFor: why });
    expect(done).toEqual([]);
  });
  test('with the pod of a new one that has started on it, if its deletion has begun', async () => {
    answer('c-1', { memberId: 'new', isLearner: true });
    disks[1] = diskOf('c', 1, 't', true, { uid: 'u', deletionTimestamp: '2030-01-01T00:00:00Z' });
    expect(await perform(renew)).toBe('done');
    expect(done).toEqual(['delete data-c-1', 'delete c-1']);
  });
  test('not on the answer of another cluster', async () => {
    expect(await perform({ ...renew, clusterId: 'beef' })).toEqual({ waitsFor: 'this is cluster cafe now' });
    expect(done).toEqual([]);
  });
});

test('pods are removed only if the member list does not contain them', async () => {
  expect(await proveSize(world(), cluster, 3, signal)).toBe('done');
  expect(await proveSize(world(), cluster, 2, signal)).toEqual({ waitsFor: 'c-2 is still a member' });
  answers.clear();
  expect(await proveSize(world(), cluster, 3, signal)).toHaveProperty('waitsFor');
});

describe('a learner that is removed from a disk with data of an earlier lineage', () => {
  const recovered = clusterOf('c', {}, { ...formedStatus, lineage: 3 });
  const remove = () => performStep(world(), recovered, { kind: 'removeMember', member: 'c-2', id: 'new' }, signal);
  beforeEach(() => {
    list = [...listOf('c', [0, 1]), learner(2, 'new')];
    answers.delete('c-2');
  });

  test('leaves that disk as it is if it has never started', async () => {
    await remove();
    expect(done).toEqual(['remove new']);
  });

  test('marks it with the present lineage if it has, so that the next member does not start with its ID', async () => {
    answer('c-2', { memberId: 'new', isLearner: true });
    await remove();
    expect(done).toEqual(['mark data-c-2 cafe/new left,3', 'remove new']);
  });
});
