/** The demo on a real node. */
import { expect, test } from '@jest/globals';
import { destroy } from '../../hack/demo/story.ts';
import { deleteAndUndelete, shopName } from '../../hack/demo/undelete.ts';
import { example, kubeconfig, localName, newNamespace, ready, removeNamespace } from './namespace.ts';
import { image } from './setup.ts';
import { SHOP_OBJECTS } from './shop.ts';

test('its disaster does not wait for the garbage collector', async () => {
  const kubectl = await newNamespace('demo-disaster');
  await kubectl.apply(example('cluster.yaml'));
  await ready(kubectl, 'demo');
  // So the StatefulSet looks to a collector that does not know RaftClusters yet. A paused operator does not put the owner back.
  await kubectl.run(['patch', 'raftcluster', 'demo', '--type=merge', '-p', '{"spec":{"paused":true}}']);
  await kubectl.run(['wait', 'raftcluster/demo', '--for=jsonpath={.status.observedGeneration}=2', '--timeout=60s']);
  await kubectl.run(['patch', 'statefulset', 'demo', '--type=merge', '-p', '{"metadata":{"ownerReferences":null}}']);
  await destroy(kubectl, 'demo');
  expect(await kubectl.list('statefulsets,pods,persistentvolumeclaims')).toEqual([]);
  await removeNamespace(kubectl);
});

test('its deleted namespace comes back', async () => {
  const kubectl = await newNamespace('demo-undelete');
  expect(await deleteAndUndelete({ name: localName(), kubeconfig: kubeconfig() }, kubectl, image)).toBe(SHOP_OBJECTS);
  await Promise.all([kubectl, kubectl.in(shopName)].map(removeNamespace));
});
