import { expect, test } from '@jest/globals';
import { findMemberTrouble } from '../../../src/operator/overview/member-troubles.ts';
import { Patience } from '../../../src/operator/overview/patience.ts';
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
