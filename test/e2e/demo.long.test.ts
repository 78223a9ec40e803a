/** A rare state in the demo. test/hack/demo/bare-debian.long.clusters.test.ts runs the whole demo. */
import { expect, test } from '@jest/globals';
import { destroy } from '../../hack/demo/story.ts';
import { example, newNamespace, ready, removeNamespace } from './namespace.ts';

test('its disaster does not wait for the garbage collector', async () => {
  const kubectl = await newNamespace('demo-disaster');
  await kubectl.apply(example('cluster.yaml'));
  await ready(kubectl, 'demo');
  // So the StatefulSet looks to a collector that does not know RaftClusters yet. A paused operator does not put the
  // owner back.
  await kubectl.run(['patch', 'raftcluster', 'demo', '--type=merge', '-p', '{"spec":{"paused":true}}']);
  await kubectl.run(['wait', 'raftcluster/demo', '--for=jsonpath={.status.observedGeneration}=2', '--timeout=60s']);
  await kubectl.run(['patch', 'statefulset', 'demo', '--type=merge', '-p', '{"metadata":{"ownerReferences":null}}']);
  await destroy(kubectl, 'demo');
  expect(await kubectl.list('statefulsets,pods,persistentvolumeclaims')).toEqual([]);
  await removeNamespace(kubectl);
});
