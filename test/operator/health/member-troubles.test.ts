import { expect, test } from '@jest/globals';
import type { MemberStatus } from '../../../src/api/cluster.ts';
import { findMemberTrouble } from '../../../src/operator/health/findings/judge-members.ts';
import { Patience } from '../../../src/operator/health/patience.ts';
import { clusterOf, condition, formedStatus, now } from '../resources/objects.ts';

const [replace, describe] = ['kubectl raftsman replace c -n default c-1', 'kubectl describe pod c-1 -n default'];

test.each([
  ['3 node(s) had volume node affinity conflict', 'True', replace],
  ["3 node(s) didn't match PersistentVolume's node affinity", 'True', replace],
  ["1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity", 'True', describe],
  [
    '1 node(s) had untolerated taint {node.kubernetes.io/unreachable: }, 2 node(s) had volume node affinity conflict',
    'True',
    describe,
  ],
  ['3 Insufficient memory', 'True', describe],
  ['3 node(s) had volume node affinity conflict', 'False', describe],
] as const)(
  'the next step for a pod of which the scheduler says "%s", with Available %s',
  (words, available, command) => {
    const members = [
      { name: 'c-1', ready: false, obstacle: 'Unschedulable' as const, message: `0/3 nodes are available: ${words}` },
    ];
    const conditions = [condition('Available', available, 'Any'), condition('Degraded', 'True', 'MembersNotReady')];
    const cluster = clusterOf('c', {}, { ...formedStatus, members, conditions });
    expect(findMemberTrouble(cluster, new Patience(now.getTime()))?.command).toBe(command);
  },
);

function troubleWith(...members: MemberStatus[]) {
  const conditions = [condition('Available', 'True', 'Any'), condition('Degraded', 'True', 'MembersNotReady')];
  return findMemberTrouble(clusterOf('c', {}, { ...formedStatus, members, conditions }), new Patience(now.getTime()));
}

const taint = (node: string) =>
  `kubectl taint node ${node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute --overwrite`;
const onDeadNode = (name: string, node: string) => ({ name, ready: false, node, nodeSilent: true });

test('the cure for a dead node begins with its taint, and gives up a volume only if that cannot move', () => {
  expect(troubleWith(onDeadNode('c-1', 'n1'))?.steps).toEqual([
    { words: expect.stringMatching(/switch it off.*Remove the taint once its pods have moved/), command: taint('n1') },
    { words: expect.stringContaining('cannot move'), command: 'kubectl delete node n1' },
    { words: expect.any(String), command: replace },
  ]);
});

test('a screen with room for one command gets no step of that cure, since each needs its words', () => {
  expect(troubleWith(onDeadNode('c-1', 'n1'))?.command).toBe('kubectl raftsman status c -n default');
});

test('all dead nodes are tainted first, and each only once', () => {
  const { steps = [] } = troubleWith(onDeadNode('c-1', 'n1'), onDeadNode('c-2', 'n2'), onDeadNode('c-3', 'n1')) ?? {};
  expect(steps.map(({ command }) => command)).toEqual([
    taint('n1'),
    taint('n2'),
    'kubectl delete node n1',
    replace,
    replace.replace('c-1', 'c-3'),
    'kubectl delete node n2',
    replace.replace('c-1', 'c-2'),
  ]);
});

const waitingFor = (cause: string): MemberStatus => ({
  name: 'c-1',
  ready: false,
  node: 'new',
  obstacle: 'CannotStart',
  message: `pod "c-1" cannot mount a volume: ${cause}`,
});

test.each([
  `Multi-Attach error for volume "pvc-1" Volume is already exclusively attached to one node and can't be attached to another`,
  'Multi-Attach error for volume "pvc-1" Volume is already used by pod(s) other',
])('a pod that waits with %s has no logs, so the advice is about the node that has its volume', (cause) => {
  expect(troubleWith(waitingFor(cause))).toMatchObject({
    title: 'A volume of c-1 is attached to another node',
    command: 'kubectl get volumeattachments',
    steps: [{ command: 'kubectl get volumeattachments' }, { command: taint('NODE') }],
  });
});

test('another failed mount gets no advice about nodes', () => {
  const trouble = troubleWith(waitingFor('secret "tls" not found'));
  expect([trouble?.title, trouble?.steps]).toEqual(['Members cannot start', undefined]);
});
