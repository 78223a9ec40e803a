/** Finds the members of an external cluster from the answers at its addresses. */
import { describe, expect, test } from '@jest/globals';
import { EngineError } from '../../../../src/base/engine-error.ts';
import type { MemberStatus } from '../../../../src/engines/engine.ts';
import {
  type Answers,
  addressesOf,
  type Given,
  seenIn,
  seenWithKubernetes,
} from '../../../../src/operator/resources/external-members/external-members.ts';
import type { PollAnswer } from '../../../../src/operator/runtime/polls.ts';

const list = ['a', 'b', 'c'].map((id) => ({
  id,
  name: `m-${id}`,
  peerUrls: [],
  clientUrls: [`http://${id}:2379`],
  isLearner: false,
}));
const said = (memberId: string, more: Partial<MemberStatus> = {}): PollAnswer<MemberStatus> => ({
  value: {
    memberId,
    clusterId: 'c1',
    name: '',
    leaderId: 'a',
    isLearner: false,
    term: 2,
    index: 9,
    appliedIndex: 9,
    revision: 5,
    sizeBytes: 1,
    sizeInUseBytes: 1,
    version: '3.6.8',
    members: list,
    alarms: [],
    errors: [],
    ...more,
  },
  at: 1,
  failures: 0,
});
const silent = (words: string): PollAnswer<MemberStatus> => ({ failures: 3, error: new Error(words) });
/** By default the user has given every address that answers. */
const look = (all: Answers, before?: string, given: readonly string[] = [...all.keys()]) =>
  seenIn({ endpoints: given, before }, all);
const answers = (all: Record<string, PollAnswer<MemberStatus>>): Answers => new Map(Object.entries(all));

test('one address leads to the others, except to unusable ones', () => {
  const members = [...list, { ...list[0]!, id: 'd', clientUrls: ['http://127.0.0.1:2379', 'http://[::]:2379'] }];
  expect(addressesOf(['http://svc:2379/'], answers({ 'http://svc:2379': said('a', { members }) }))).toEqual([
    'http://svc:2379',
    'http://a:2379',
    'http://b:2379',
    'http://c:2379',
  ]);
});

test('of several addresses of a member, one that no other member has is asked', () => {
  const members = list.map((one) => ({ ...one, clientUrls: ['http://svc:2379', ...one.clientUrls] }));
  expect(addressesOf(['http://a:2379'], answers({ 'http://a:2379': said('a', { members }) }))).toEqual([
    'http://a:2379',
    'http://b:2379',
    'http://c:2379',
  ]);
});

test('an address that two members advertise leads to one of them, and the other needs an address of its own', () => {
  const members = list.slice(0, 2).map((one) => ({ ...one, clientUrls: ['http://a:2379'] }));
  expect(look(answers({ 'http://a:2379': said('a', { members }) }))).toMatchObject({
    members: [
      { state: 'Serving' },
      {
        state: 'Unseen',
        message: expect.stringMatching(/at http:\/\/a:2379, which leads to m-a: add its own address/),
      },
    ],
  });
});

test('members are recognized by their ids, at whatever address they answer', () => {
  const seen = look(
    answers({
      'http://svc:2379': said('a'),
      'http://a:2379': said('a'),
      'http://b:2379': said('b'),
      'http://c:2379': silent('refused'),
    }),
  );
  expect(seen).toMatchObject({
    clusterId: 'c1',
    members: [
      { name: 'm-a', state: 'Serving' },
      { name: 'm-b', state: 'Serving' },
      { name: 'm-c', state: 'Dead', message: 'http://c:2379 does not answer: refused' },
    ],
  });
});

test('a learner of etcd, which returns no member list, hides no member when its answer is the newest', () => {
  const members = [...list, { ...list[0]!, id: 'd', name: 'm-d', clientUrls: ['http://d:2379'], isLearner: true }];
  const learner = said('d', { index: 99, isLearner: true, members: [] });
  const all = answers({ 'http://a:2379': said('a', { members }), 'http://d:2379': learner });
  expect(addressesOf(['http://a:2379'], all)).toHaveLength(4);
  expect(look(all)).toMatchObject({ members: { length: 4 } });
});

test('members with the same name, or without one, are called by their ids', () => {
  const members = list.map((one) => ({ ...one, name: one.id === 'c' ? '' : 'default' }));
  const seen = look(answers({ 'http://a:2379': said('a', { members }) }));
  expect(seen).toMatchObject({ members: [{ name: 'a' }, { name: 'b' }, { name: 'c' }] });
});

test.each([
  ['is recorded', 'c1', undefined, { id: 'k', hasDeployments: false }, 'k'],
  ['stays while the answer is missing', 'c1', 'k', undefined, 'k'],
  ['stays when the etcd starts empty', 'c1', 'k', { id: 'empty', hasDeployments: false }, 'k'],
  ['is replaced by one with Deployments', 'c1', 'k', { id: 'new', hasDeployments: true }, 'new'],
  ['lets a restored etcd have another cluster ID', 'c0', 'k', { id: 'k', hasDeployments: true }, 'k'],
  ['does not for another Kubernetes', 'c0', 'k', { id: 'new', hasDeployments: true }, 'AnotherCluster'],
  ['does not before the answer', 'c0', 'k', undefined, 'AnotherCluster'],
  ['does not if there is none', 'c0', undefined, { hasDeployments: false }, 'AnotherCluster'],
])('the Kubernetes of an etcd %s', (_, before, recorded, found, expected) => {
  const given = { endpoints: ['http://a:2379'], before };
  const seen = seenWithKubernetes(given, answers({ 'http://a:2379': said('a') }), recorded, () => found);
  expect('obstacle' in seen ? seen.obstacle.reason : seen.kubernetesId).toBe(expected);
});

describe('no member is taken for another', () => {
  test.each<[string, Answers, string | undefined, string, RegExp]>([
    [
      'two clusters in one list',
      answers({ 'http://a:2379': said('a'), 'http://x:2379': said('x', { clusterId: 'c2' }) }),
      undefined,
      'SeveralClusters',
      /http:\/\/x:2379 leads to cluster c2/,
    ],
    [
      'another cluster than before',
      answers({ 'http://a:2379': said('a') }),
      'c0',
      'AnotherCluster',
      /leads to cluster c1, but this RaftCluster was for cluster c0/,
    ],
    [
      'no address answers',
      answers({ 'http://a:2379': silent('connection refused') }),
      undefined,
      'NoAnswer',
      /http:\/\/a:2379: connection refused/,
    ],
    ['no address was asked yet', answers({ 'http://a:2379': { failures: 0 } }), undefined, 'Asking', /are being asked/],
  ])('%s', (_, given, before, reason, message) => {
    expect(look(given, before)).toEqual({ obstacle: { reason, message: expect.stringMatching(message) } });
  });
});

test('an address without a port is reported when it does not answer', () => {
  expect(look(answers({ 'http://a:80': silent('refused') }), undefined, ['http://a/'])).toMatchObject({
    obstacle: { message: expect.stringMatching(/http:\/\/a\/ has no port: etcd mostly has 2379$/) },
  });
});

test('a server that accepts connections without an answer is not reported as unreachable', () => {
  const error = new EngineError('ENGINE_UNAVAILABLE', 'no answer within the deadline', { reason: 'timeout' });
  expect(look(answers({ 'http://a:2379': { failures: 3, error } }))).toMatchObject({
    obstacle: {
      reason: 'NoAnswer',
      message: expect.stringMatching(/http:\/\/a:2379: it accepts connections, but does not answer/),
    },
  });
});

test('a member without an address of its own is dead when an address that the user gave for it does not answer', () => {
  const members = list.map((one) => ({ ...one, clientUrls: ['http://0.0.0.0:2379'] }));
  const of = (last: PollAnswer<MemberStatus>) => {
    const seen = look(
      answers({
        'http://x:2379': said('a', { members }),
        'http://y:2379': said('b', { members }),
        'http://z:2379': last,
      }),
    );
    return 'obstacle' in seen ? seen : seen.members.map(({ state }) => state);
  };
  expect(of(said('c', { members }))).toEqual(['Serving', 'Serving', 'Serving']);
  expect(of(silent('refused'))).toEqual(['Serving', 'Serving', 'Dead']);
  expect(of({ ...said('c'), ...silent('refused') })).toEqual(['Serving', 'Serving', 'Dead']);
  expect(look(answers({ 'http://x:2379': said('a', { members }) }))).toMatchObject({
    members: [{ state: 'Serving' }, { state: 'Unseen' }, { state: 'Unseen' }],
  });
});

test('a learner that was added and never started has no vote, and is no failure', () => {
  const learner = { ...list[2]!, name: '', clientUrls: [], isLearner: true };
  const seen = look(answers({ 'http://a:2379': said('a', { members: [list[0]!, learner] }) }));
  expect(seen).toMatchObject({ members: [{ name: 'c', state: 'Learning' }, { state: 'Serving' }] });
});

test('no state is reported until every address has been asked', () => {
  expect(look(answers({ 'http://a:2379': said('a'), 'http://b:2379': { failures: 0 } }), 'c1')).toMatchObject({
    obstacle: { reason: 'Asking' },
  });
});

test('the only address that the user gave may be that of a member that is down', () => {
  const down = { ...said('a'), failures: 5, error: new Error('refused') };
  const all = answers({ 'http://a:2379': down, 'http://b:2379': said('b'), 'http://c:2379': said('c') });
  expect(addressesOf(['http://a:2379'], all)).toEqual(['http://a:2379', 'http://b:2379', 'http://c:2379']);
  expect(look(all, 'c1', ['http://a:2379'])).toMatchObject({
    members: [{ state: 'Dead' }, { state: 'Serving' }, { state: 'Serving' }],
  });
});

describe('members with an address of their own', () => {
  const at = (clientUrls: Record<string, string[]>) => {
    const members = list.map((one) => ({ ...one, clientUrls: clientUrls[one.id] ?? one.clientUrls }));
    return (id: string) => said(id, { members });
  };
  const local = ['http://localhost:2379'];
  const hidden = { a: local, b: local, c: local };
  const elusive = (given: Given, all: Answers) => {
    const seen = seenIn(given, all);
    return 'obstacle' in seen ? seen : seen.members.map((one) => (one.elusive === undefined ? 'alone' : one.elusive));
  };
  const shared = /http:\/\/svc:2379 may lead to other members as well/;
  const unseen = /it says that it is at http:\/\/localhost:2379: add its address to spec\.external\.endpoints/;

  test('those that answer at their advertised address, beside a common address', () => {
    const who = at({});
    const all = answers({
      'http://svc:2379': who('b'),
      'http://a:2379': who('a'),
      'http://b:2379': who('b'),
      'http://c:2379': who('c'),
    });
    expect(elusive({ endpoints: ['http://svc:2379'] }, all)).toEqual(['alone', 'alone', 'alone']);
  });

  test('none behind one common address, whichever member answers there', () => {
    const who = at(hidden);
    expect(elusive({ endpoints: ['http://svc:2379'] }, answers({ 'http://svc:2379': who('b') }))).toEqual([
      expect.stringMatching(unseen),
      expect.stringMatching(shared),
      expect.stringMatching(unseen),
    ]);
  });

  test('all, if the user gave an address for each, unless several members answered at one', () => {
    const who = at(hidden);
    const urls = ['http://1:2379', 'http://2:2379', 'http://svc:2379'];
    const all = answers({ [urls[0]!]: who('a'), [urls[1]!]: who('b'), [urls[2]!]: who('c') });
    expect(elusive({ endpoints: urls }, all)).toEqual(['alone', 'alone', 'alone']);
    const met = new Map([['http://svc:2379', new Set(['a', 'c'])]]);
    expect(elusive({ endpoints: urls, met }, all)).toEqual(['alone', 'alone', expect.stringMatching(shared)]);
  });

  test('none at an address that several members advertise', () => {
    const who = at({ a: ['http://svc:2379'], b: ['http://svc:2379'], c: ['http://c:2379'] });
    const all = answers({ 'http://svc:2379': who('a'), 'http://c:2379': who('c') });
    expect(elusive({ endpoints: ['http://svc:2379'] }, all)).toMatchObject({
      0: expect.stringMatching(shared),
      2: 'alone',
    });
  });

  test('a member that is down counts if it answered before, and otherwise its address is reported', () => {
    const who = at({});
    const down = (value?: MemberStatus) => ({ ...silent('refused'), value });
    const of = (last: PollAnswer<MemberStatus>) =>
      elusive(
        { endpoints: ['http://a:2379'] },
        answers({ 'http://a:2379': who('a'), 'http://b:2379': who('b'), 'http://c:2379': last }),
      );
    expect(of(down(who('c').value))).toEqual(['alone', 'alone', 'alone']);
    expect(of(down())).toEqual(['alone', 'alone', 'http://c:2379 does not answer: refused']);
  });
});

test('a scheme’s default port is kept', () => {
  expect(addressesOf(['https://etcd.example.com:443/', 'http://e'], new Map())).toEqual([
    'https://etcd.example.com:443',
    'http://e:80',
  ]);
});
