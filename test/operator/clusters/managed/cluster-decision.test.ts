/** One thing at a time: which of the possible steps is taken. */
import { describe, expect, test } from '@jest/globals';
import { firstWork, onOwnDisks } from '../../../../src/operator/clusters/managed/cluster-decision.ts';
import type { ClusterWork } from '../../../../src/operator/clusters/managed/cluster-step.ts';
import { LEADER } from '../../../../src/operator/resources/labels.ts';
import { clusterOf, formedStatus, viewsOf } from '../../resources/objects.ts';
import { actionsOf, type Look, running } from './scene.ts';

const cluster = clusterOf('c', {}, formedStatus);
const members = [0, 1, 2].map((ordinal) => ({ name: `c-${ordinal}`, ready: ordinal !== 2 }));
const idle: ClusterWork = {};
const waits: ClusterWork = { waiting: { reason: 'MemberDown', message: 'c-2 is down' } };
const joins: ClusterWork = { operation: { type: 'ScaleUp', member: 'c-3', message: 'c-3 joins' } };
const replaces = (pod: string): ClusterWork => ({
  operation: { type: 'Update', member: pod },
  step: { kind: 'replaceMember', pod, uid: 'u', mayLead: false },
});
const grows: ClusterWork = {
  operation: { type: 'GrowDisk', member: 'c-0' },
  step: { kind: 'growDisk', disk: 'data-c-0', uid: 'u', resourceVersion: '1', size: '2Gi' },
};

describe('the first work that has begun goes on', () => {
  test.each<[string, ClusterWork, readonly ClusterWork[], ClusterWork]>([
    ['and later work waits', idle, [replaces('c-1'), grows], replaces('c-1')],
    ['although earlier work must wait', waits, [idle, grows], grows],
    [
      'and if all must wait, the first reason is reported',
      waits,
      [{ waiting: { reason: 'Locked', message: '' } }],
      waits,
    ],
    ['even if members only wait, and others serve', joins, [replaces('c-1')], joins],
    [
      'but a member that cannot start is replaced meanwhile',
      joins,
      [replaces('c-2')],
      { ...joins, step: replaces('c-2').step },
    ],
    [
      'also while the operator tries to wake it',
      { ...joins, step: { kind: 'wakeLearner', member: 'c-2' } },
      [replaces('c-2')],
      { ...joins, step: replaces('c-2').step },
    ],
  ])('%s', (_, membership, others, expected) => {
    expect(firstWork({ cluster }, members, membership, others)).toEqual(expected);
  });

  test('no work begins while another object has the cluster’s lock, and it begins afterwards', () => {
    const operation = { type: 'Compaction' as const, holder: 'RaftCompaction/x', since: '2026-11-22T02:00:00Z' };
    const locked = clusterOf('c', {}, { ...formedStatus, operation });
    const waiting = { reason: 'Locked', message: 'waits for RaftCompaction/x (Compaction)' };
    expect(firstWork({ cluster: locked }, members, idle, [grows])).toEqual({ waiting });
    expect(firstWork({ cluster: locked, holderEnded: true }, members, idle, [grows])).toEqual(grows);
  });

  test('while keys are put back, members join, and other work waits', () => {
    const operation = { type: 'PutBack' as const, holder: 'RaftRestore/x', since: '2026-11-22T02:00:00Z' };
    const cluster = clusterOf('c', {}, { ...formedStatus, operation });
    expect(firstWork({ cluster }, members, joins, [grows])).toEqual(joins);
    expect(firstWork({ cluster }, members, idle, [grows]).waiting?.reason).toBe('Locked');
  });
});

describe('a foreign disk in the place of a new member', () => {
  const newcomer = (ordinal: number) => ({ member: `c-${ordinal}`, peerUrl: `http://c-${ordinal}:2380` });
  const adds: ClusterWork = { ...joins, step: { kind: 'addMember', ...newcomer(3), next: newcomer(4) } };

  test('blocks the first one, and leaves out the second', () => {
    expect(onOwnDisks(adds)).toEqual(adds);
    expect(onOwnDisks(adds, ['data-c-3'])).toMatchObject({ waiting: { reason: 'NameTaken' } });
    expect(onOwnDisks(adds, ['data-c-3']).step).toBeUndefined();
    expect(onOwnDisks(adds, ['data-c-4'])).toEqual({ ...joins, step: { kind: 'addMember', ...newcomer(3) } });
  });

  test('does not keep a learner from its vote', () => {
    const promotes: ClusterWork = { step: { kind: 'promoteMember', member: 'c-3', id: '3a', next: newcomer(4) } };
    expect(onOwnDisks(promotes, ['data-c-4'])).toEqual({ step: { kind: 'promoteMember', member: 'c-3', id: '3a' } });
  });
});

describe('the member that an annotation names', () => {
  const stepsFor = (name: string, more: Look = {}) => {
    const scene = running(more);
    const metadata = { ...scene.cluster.metadata, annotations: { [LEADER]: name } };
    const actions = actionsOf({ ...scene, cluster: { ...scene.cluster, metadata } });
    return actions.flatMap((action) => (action.kind === 'step' ? [action.step] : []));
  };

  test('gets the lead', () => {
    expect(stepsFor('c-2')).toEqual([{ kind: 'moveLeader', from: 'c-0', to: 'c-2', toId: '2a' }]);
  });

  test.each<[string, string, Look]>([
    ['it leads already', 'c-0', {}],
    ['it does not exist', 'c-7', {}],
    ['another member is silent', 'c-1', { views: viewsOf('c', 0, 2) }],
    ['the cluster is paused', 'c-1', { spec: { paused: true } }],
  ])('causes no step if %s', (_, name, more) => {
    expect(stepsFor(name, more)).toEqual([]);
  });
});
