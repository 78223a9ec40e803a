import { expect, test } from '@jest/globals';
import { factsOf } from '../../../../../src/operator/clusters/managed/cluster-facts.ts';
import { BROUGHT_BACK } from '../../../../../src/operator/resources/labels.ts';
import { listOf, memberPod, viewsOf } from '../../../resources/objects.ts';
import { running } from '../scene.ts';

test.each([
  [
    'Velero has restored',
    { [BROUGHT_BACK]: 'night' },
    /later than the others.*: kubectl raftsman replace c -n default c-2$/,
  ],
  ['its StatefulSet has created', {}, /^its pod is not ready yet$/],
])('the message of a member that does not get ready beside a majority, in a pod that %s', (_, labels, message) => {
  const late = memberPod('c', 2, { ready: false });
  const pods = [memberPod('c', 0), memberPod('c', 1), { ...late, metadata: { ...late.metadata, labels } }];
  const views = viewsOf('c', 0, 3, { members: listOf('c') });
  expect(factsOf(running({ pods, views })).members[2]?.message).toMatch(message);
});
