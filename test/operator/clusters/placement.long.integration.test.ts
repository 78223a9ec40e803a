/** Protection, hibernation and disks that grow, with a real API server and controller-manager. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import {
  configMaps,
  networkPolicies,
  type PersistentVolumeClaim,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  services,
  statefulSets,
  storageClasses,
} from '../../../src/kube/kinds.ts';
import type { Live, Manifest, ResourceType } from '../../../src/kube/objects.ts';
import { Reader, recipe } from '../../e2e/pages.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put, valueAt } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-placement');
});
afterAll(async () => {
  await server?.stop();
});

const change = ({ client, namespace }: Ground, spec: object) =>
  client.patch(kinds.cluster, { namespace, name: 'c' }, { spec });

async function write(ground: Ground, key: string, value: string): Promise<void> {
  const etcd = clientOf(ground, 'c');
  await put(etcd, key, value);
  etcd.close();
}

async function reads(ground: Ground, key: string): Promise<string | undefined> {
  const etcd = clientOf(ground, 'c');
  try {
    return await valueAt(etcd, key);
  } finally {
    etcd.close();
  }
}

async function memberPods({ client, namespace }: Ground): Promise<Map<string, string>> {
  const { items } = await client.listAll(pods, { namespace });
  return new Map(items.map(({ metadata }) => [metadata.name, metadata.uid]));
}

test.concurrent('protection: a budget and a NetworkPolicy that the API server accepts; edits of either are reverted, and each works without the other', () =>
  server.on('protect', async (ground) => {
    const { client, namespace } = ground;
    const ref = { namespace, name: 'c' };
    const clients = [{ namespaceSelector: { matchLabels: { team: 'a' } } }, { ipBlock: { cidr: '10.0.0.0/8' } }];
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, networkPolicy: { clients } });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const policy = async () => (await client.find(networkPolicies, ref))?.['spec'] as { ingress?: unknown[] };
    const budget = async () => (await client.get(podDisruptionBudgets, ref))['spec'] as { maxUnavailable?: number };
    const meant = await policy();
    expect(meant.ingress).toHaveLength(3);
    expect(JSON.stringify(meant)).toContain('10.0.0.0/8');
    expect(await budget()).toMatchObject({ maxUnavailable: 1, unhealthyPodEvictionPolicy: 'AlwaysAllow' });

    await client.patch(networkPolicies, ref, { spec: { ingress: [{}] } });
    await client.patch(podDisruptionBudgets, ref, { spec: { maxUnavailable: 7 } });
    await until(async () => (await budget()).maxUnavailable === 1 && (await policy()).ingress?.length === 3, {
      withinMs: 20_000,
      seen: () => 'the edits stay',
    });
    expect(await policy()).toEqual(meant);

    await change(ground, { networkPolicy: { enabled: false } });
    await until(async () => (await client.find(networkPolicies, ref)) === undefined);
    // A policy of that name that a user creates then does not belong to the operator.
    const theirs = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: ref } as Manifest;
    await client.create(networkPolicies, { ...theirs, spec: { podSelector: {} } } as Manifest);
    await change(ground, { log: { trailingLogs: 9 } });
    await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'UpToDate' });
    expect((await policy()).ingress).toBeUndefined();
  }));

test.concurrent('hibernation: no pods, every disk, and a condition; afterwards the same data and identity, and only then another size', () =>
  server.on('sleep', async (ground) => {
    const { client, namespace } = ground;
    const retention = { whenScaled: 'Delete' };
    await ground.create(kinds.cluster, 'c', { ...small, storage: { ...small.storage, retention } });
    const awake = await ground.until(
      kinds.cluster,
      'c',
      (one) => one?.status?.formed === true && one.status.clusterId !== undefined && one.status.leader !== undefined,
    );
    await write(ground, 'a', 'kept');
    const config = await ground.until(
      configMaps,
      'c-config',
      (one) => one?.data?.['initial-cluster-state'] === 'existing',
    );

    await change(ground, { replicas: 0 });
    const asleep = await ground.condition(kinds.cluster, 'c', 'Available', { reason: 'Hibernated' });
    await until(async () => (await memberPods(ground)).size === 0);
    for (const type of ['Available', 'Degraded'])
      expect(findCondition(asleep.status?.conditions, type)).toMatchObject({
        status: 'False',
        reason: 'Hibernated',
      });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True', reason: 'Hibernated' });
    expect(asleep.status).toMatchObject({ size: 3, clusterId: awake?.status?.clusterId, formed: true });
    const disks = async () => {
      const { items } = await client.listAll(persistentVolumeClaims, { namespace });
      return items.map(({ metadata: { name, uid } }) => `${name} ${uid}`);
    };
    const kept = await disks();
    expect(kept).toHaveLength(3);
    expect((await client.get(configMaps, { namespace, name: 'c-config' })).data).toEqual(config?.data);

    // It wakes up with its three members, whatever the spec says, and then shrinks.
    await change(ground, { replicas: 1 });
    await until(async () => (await memberPods(ground)).size === 3);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.membersReady === '1/1' && one.status.size === 1);
    const again = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(again.status?.clusterId).toBe(awake?.status?.clusterId);
    expect(await reads(ground, 'a')).toBe('kept');
    // spec.storage.retention.whenScaled applies to members that were removed, and now two were.
    await until(async () => (await disks()).length === 1);
    expect(kept).toEqual(expect.arrayContaining(await disks()));
  }));

const sizes = (items: readonly Live<PersistentVolumeClaim>[]) =>
  items.map(({ spec }) => spec.resources?.requests?.['storage']).sort();

/** Does what a storage driver does when a larger volume is requested. */
async function expand({ client, namespace }: Ground, name: string): Promise<void> {
  const { spec } = await client.get(persistentVolumeClaims, { namespace, name });
  const status = { phase: 'Bound', capacity: { storage: spec.resources!.requests!['storage'] } };
  await client.patch(persistentVolumeClaims, { namespace, name }, { status }, { subresource: 'status' });
}

async function withClass(ground: Ground, name: string, allowVolumeExpansion: boolean): Promise<void> {
  const { client, namespace } = ground;
  const provisioner = 'example.org/nobody';
  const type = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name }, provisioner };
  await client.create(storageClasses, { ...type, allowVolumeExpansion } as Manifest);
  await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '64Mi', storageClassName: name } });
  await until(async () => (await client.listAll(persistentVolumeClaims, { namespace })).items.length === 3);
  // Only a bound claim may grow.
  for (const each of ['data-c-0', 'data-c-1', 'data-c-2']) await expand(ground, each);
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
}

test.concurrent('disks grow one after another while the members run, and later members get the new size', () =>
  server.on('grow', async (ground) => {
    const { client, namespace } = ground;
    await withClass(ground, 'grows', true);
    await write(ground, 'a', 'before');
    const before = await memberPods(ground);
    const old = await client.get(statefulSets, { namespace, name: 'c' });
    const disks = async () => (await client.listAll(persistentVolumeClaims, { namespace })).items;

    const reader = await Reader.of(server.kubeconfig, { demo: `c --namespace ${namespace}`, '20Gi': '128Mi' });
    await reader.type(recipe('grow-disks'));
    for (const [at, name] of ['data-c-0', 'data-c-1', 'data-c-2'].entries()) {
      await until(async () => sizes(await disks()).filter((size) => size === '128Mi').length === at + 1);
      const cluster = await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'GrowDisk' });
      expect(findCondition(cluster.status?.conditions, 'Progressing')?.message).toContain(name);
      await expand(ground, name);
    }
    await until(async () => {
      const now = await client.find(statefulSets, { namespace, name: 'c' });
      return now !== undefined && now.metadata.uid !== old.metadata.uid;
    });
    const renewed = await client.get(statefulSets, { namespace, name: 'c' });
    expect(JSON.stringify(renewed.spec['volumeClaimTemplates'])).toContain('"storage":"128Mi"');
    await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'UpToDate' });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    // The pods are the same, and belong to the new StatefulSet.
    expect(await memberPods(ground)).toEqual(before);
    await until(async () => {
      const { items } = await client.listAll(pods, { namespace });
      return items.every(({ metadata }) => metadata.ownerReferences?.[0]?.uid === renewed.metadata.uid);
    });
    expect(await reads(ground, 'a')).toBe('before');
    expect((await disks()).map(({ metadata }) => metadata.deletionTimestamp)).toEqual([
      undefined,
      undefined,
      undefined,
    ]);

    await change(ground, { replicas: 4 });
    await until(async () => (await disks()).length === 4);
    expect(new Set(sizes(await disks()))).toEqual(new Set(['128Mi']));
  }));

test.concurrent('a size that is lowered in the middle of a growth replaces the disk that has grown too far', () =>
  server.on('too-far', async (ground) => {
    const { client, namespace } = ground;
    await withClass(ground, 'too-far', true);
    await write(ground, 'a', 'before');
    const disks = async () => (await client.listAll(persistentVolumeClaims, { namespace })).items;
    const untilSizes = (all: string) => until(async () => sizes(await disks()).join() === all);
    const old = (await disks()).map(({ metadata }) => metadata.uid);
    await change(ground, { storage: { size: '10Gi' } });
    await untilSizes('10Gi,64Mi,64Mi');
    await expand(ground, 'data-c-0');
    await untilSizes('10Gi,10Gi,64Mi');

    await change(ground, { storage: { size: '1Gi' } });
    await untilSizes('1Gi,1Gi,64Mi');
    await expand(ground, 'data-c-1');
    await untilSizes('1Gi,1Gi,1Gi');
    await expand(ground, 'data-c-2');
    await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'UpToDate' });
    expect((await disks()).map(({ metadata }) => old.includes(metadata.uid))).toEqual([false, true, true]);
    expect(await reads(ground, 'a')).toBe('before');
  }));

test.concurrent('disks do not grow if the class forbids it: the condition says so, and nothing else stops', () =>
  server.on('fixed', async (ground) => {
    const { client, namespace } = ground;
    await withClass(ground, 'fixed', false);
    const old = await client.get(statefulSets, { namespace, name: 'c' });
    await change(ground, { storage: { size: '128Mi' } });
    const cluster = await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'DiskCannotGrow' });
    expect(findCondition(cluster.status?.conditions, 'Progressing')?.message).toContain('StorageClass "fixed"');
    expect(findCondition(cluster.status?.conditions, 'Ready')?.status).toBe('True');
    const { items } = await client.listAll(persistentVolumeClaims, { namespace });
    expect(new Set(sizes(items))).toEqual(new Set(['64Mi']));
    expect((await client.get(statefulSets, { namespace, name: 'c' })).metadata.uid).toBe(old.metadata.uid);
    await client.patch(storageClasses, { name: 'fixed' }, { allowVolumeExpansion: true });
    await until(async () =>
      sizes((await client.listAll(persistentVolumeClaims, { namespace })).items).includes('128Mi'),
    );
  }));

const quotas: ResourceType<Manifest> = {
  group: '',
  version: 'v1',
  kind: 'ResourceQuota',
  plural: 'resourcequotas',
  namespaced: true,
};

test.concurrent('a cluster whose client Service is refused is not Ready until it has one', () =>
  server.on('no-service', async (ground) => {
    const { client, namespace } = ground;
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const metadata = { namespace, name: 'one' };
    await client.create(quotas, { apiVersion: 'v1', kind: quotas.kind, metadata, spec: { hard: { services: '1' } } });
    await ground.until(quotas, 'one', (one) => JSON.stringify(one?.['status']).includes('used'));
    await client.delete(services, { namespace, name: 'c-client' });
    const { status } = await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'Refused' });
    expect(findCondition(status?.conditions, 'Ready')).toMatchObject({
      status: 'False',
      reason: 'ServiceMissing',
      message: expect.stringMatching(/c-client.*exceeded quota/),
    });
    await client.delete(quotas, metadata);
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  }));
