/** Steps for tests in which the cluster `c` is lost, and created again. */
import { expect } from '@jest/globals';
import { persistentVolumeClaims, pods, services, statefulSets } from '../../../../src/kube/kinds.ts';
import { clientOf, everythingOf, put } from '../../resources/data.ts';
import { type Ground, kinds } from '../../resources/plane.ts';
import { roomy } from '../changes/archiving.ts';

export const automatic = { ...roomy, autoRestore: { storeName: 's' } };
export const into = { cluster: { name: 'c' } };

export const ready = (ground: Ground) => ground.condition(kinds.cluster, 'c', 'Ready', { reason: 'MembersReady' });
export const change = ({ client, namespace }: Ground, spec: object) =>
  client.patch(kinds.cluster, { namespace, name: 'c' }, { spec });
export const listRestores = async ({ client, namespace }: Ground) =>
  (await client.listAll(kinds.restore, { namespace })).items;

export async function waits(ground: Ground, reason: string) {
  const { status } = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'False', reason });
  expect([await ground.get(statefulSets, 'c'), await ground.get(services, 'c-client')]).toEqual([undefined, undefined]);
  return status!;
}

/** Sets the annotation that a waiting cluster prints as its last command. */
export async function startEmpty(ground: Ground, name = 'c') {
  const waiting = await ground.until(kinds.cluster, name, (one) => !!one?.status?.autoRestore?.askedTime);
  const [key, value] = waiting!.status!.commands!.at(-1)!.split(' ').at(-1)!.split('=');
  const metadata = { annotations: { [key!]: value } };
  await ground.client.patch(kinds.cluster, { namespace: ground.namespace, name }, { metadata });
}

/** Resolves to the step that brings the store back. Its archives stay. */
export async function removeStore(ground: Ground, name: string) {
  const { spec } = (await ground.get(kinds.store, name))!;
  await ground.client.delete(kinds.store, { namespace: ground.namespace, name });
  await ground.until(kinds.store, name, (left) => !left);
  return () => ground.create(kinds.store, name, spec);
}

export async function deleteCluster(ground: Ground) {
  await ground.client.delete(kinds.cluster, { namespace: ground.namespace, name: 'c' });
  await ground.until(pods, 'c-0', (one) => !one);
}

export async function loseCluster(ground: Ground) {
  await deleteCluster(ground);
  await ground.client.delete(persistentVolumeClaims, { namespace: ground.namespace, name: 'data-c-0' });
  await ground.until(persistentVolumeClaims, 'data-c-0', (one) => !one);
  ground.node.eraseDisk('data-c-0');
}

export async function write(ground: Ground, value: string) {
  const etcd = clientOf(ground, 'c', 1);
  await put(etcd, 'key', value);
  etcd.close();
  return everythingOf(ground, 'c-0');
}

export async function snapshot(ground: Ground, name: string, storeName = 's') {
  await ground.create(kinds.snapshot, name, { clusterName: 'c', storeName });
  return (await ground.condition(kinds.snapshot, name, 'Complete', { status: 'True' })).status!;
}
