import { expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { notSeenYet, UsersState } from '../../../../src/operator/resources/clients/users-state.ts';
import { turnOf } from '../../../../src/operator/resources/replacement/users-turn.ts';
import { fakeDependencies } from '../fake-dependencies.ts';
import { clusterOf, formedStatus } from '../objects.ts';

const since = '2026-11-22T02:14:00Z';
const wanting = (status: RaftClusterStatus, more: object = {}) =>
  clusterOf(
    'c',
    { engine: { type: 'Etcd', etcd: { users: { enabled: true } } } },
    { ...formedStatus, ...status },
    more,
  );

test.each([
  ['RaftRestore', undefined, undefined, undefined, 'leaving'],
  ['RaftRestore', 'Shutting', undefined, 2, 'leaving'],
  ['RaftRestore', 'Replacing', 2, undefined, 'waiting'],
  ['RaftRestore', 'Comparing', 2, 2, 'arriving'],
  ['RaftRestore', 'Opening', 2, undefined, 'waiting'],
  ['RaftRestore', 'Opening', 2, 2, 'opening'],
  ['RaftRestore', 'Opening', undefined, undefined, 'opening'],
  ['RaftRecovery', 'Applying', 2, 2, 'waiting'],
  ['RaftRecovery', 'Opening', 3, 3, 'opening'],
] as const)(
  'a %s in step %s that wants lineage %s of a cluster in lineage %s: %s',
  (kind, step, wanted, lineage, turn) => {
    const replacement = step && { step, ...(wanted && { lineage: { number: wanted } }) };
    const cluster = wanting({ lineage, operation: { type: 'Restore', holder: `${kind}/oops`, since } });
    const viewsWith = (status: object) => {
      const holders = { get: () => ({ kind, status }) };
      return fakeDependencies({ views: { restores: holders, recoveries: holders } }).views;
    };
    expect(turnOf(cluster, viewsWith({ replacement }))).toBe(turn);
    expect(turnOf(cluster, viewsWith({ replacement, completionTime: since }))).toBe('free');
  },
);

test('what is known of users holds neither in another lineage nor for another cluster of the same name', () => {
  const state = new UsersState();
  const report = { status: 'True', reason: 'Enabled', message: '' } as const;
  const [first, second, other] = [wanting({}), wanting({ lineage: 2 }), wanting({}, { uid: 'another' })];
  state.set(first, { report, admission: { kind: 'admit' }, changes: ['it brings back user "ann"'] });
  expect([state.of(first), state.of(first, 2), state.of(second), state.of(other)]).toEqual([
    report,
    notSeenYet,
    notSeenYet,
    undefined,
  ]);
  for (const cluster of [second, other]) expect(state.settled(cluster)).toEqual({ isSettled: false, changes: [] });
  // If spec leaves users alone, clients wait only without TLS, where root needs the password of its Secret.
  const isSettled = (mode: string) => state.settled(clusterOf('c', { tls: { mode } }, { lineage: 2 })).isSettled;
  expect([isSettled('Managed'), isSettled('Disabled')]).toEqual([true, false]);
});
