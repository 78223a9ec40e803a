/**
 * A new RaftCluster object has the CA of the one before it, so the certificates of revoked clients still pass the
 * handshake.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { configMaps, persistentVolumeClaims, pods, secrets, services } from '../../../../src/kube/kinds.ts';
import type { ResourceType } from '../../../../src/kube/objects.ts';
import { until } from '../../../setup/until.ts';
import { allKinds, bringBack, removeObjects, saveObjects } from '../../resources/bring-back.ts';
import { type Ground, kinds, type Plane, plane } from '../../resources/plane.ts';
import { startEmpty } from '../../restores/new-cluster/losing.ts';
import { application, right, rightsOf } from './application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('new-cluster');
});
afterAll(() => server?.stop());

const spec = { replicas: 1, storage: { size: '64Mi' }, engine: { embedded: { users: { enabled: true } } } };

/** Whether the Service leads to a member, by Kubernetes' own rule. */
async function leadsToMember(ground: Ground): Promise<boolean> {
  const [service, pod] = await Promise.all([ground.get(services, 'c-client'), ground.get(pods, 'c-0')]);
  const { selector } = (service?.['spec'] ?? {}) as { selector?: object };
  return !!selector && Object.entries(selector).every(([name, value]) => pod?.metadata.labels?.[name] === value);
}

async function begin(ground: Ground) {
  await ground.create(kinds.cluster, 'c', spec);
  const [gone, kept] = [application(ground, ground.namespace, 'gone'), application(ground, ground.namespace, 'kept')];
  for (const one of [gone, kept]) await one.apply({ access: [right('/a/')] });
  const [revoked, valid] = [await gone.secret(), await kept.secret()];
  await ground.until(secrets, 'c-ca-seed', Boolean);
  return { gone, kept, revoked, valid };
}

async function deleteCluster(ground: Ground): Promise<void> {
  await ground.client.delete(kinds.cluster, { namespace: ground.namespace, name: 'c' });
  await ground.until(pods, 'c-0', (one) => one === undefined);
  await ground.until(services, 'c-client', (one) => one === undefined);
  await ground.until(configMaps, 'c-config', (one) => one === undefined);
}

/** With three replicas, the third member gets no claim. */
async function allowTwoClaims({ client, namespace }: Ground): Promise<void> {
  const quota = { group: '', version: 'v1', kind: 'ResourceQuota', plural: 'resourcequotas', namespaced: true };
  const [metadata, hard] = [{ name: 'q', namespace }, { persistentvolumeclaims: 2 }];
  await client.create(quota, { apiVersion: 'v1', kind: quota.kind, metadata, spec: { hard } } as never);
  const status = { hard, used: { persistentvolumeclaims: 0 } };
  await client.patch(quota, metadata, { status }, { subresource: 'status' });
}

test.concurrent('a cluster that starts empty has authentication on before its Service, although a member is missing', () =>
  server.on('empty', async (ground) => {
    const { gone, revoked, valid } = await begin(ground);
    await gone.delete();
    await deleteCluster(ground);
    await ground.client.delete(persistentVolumeClaims, { namespace: ground.namespace, name: 'data-c-0' });
    await ground.until(persistentVolumeClaims, 'data-c-0', (one) => one === undefined);
    await allowTwoClaims(ground);
    await ground.create(kinds.cluster, 'c', { ...spec, replicas: 3 });
    await startEmpty(ground);

    await until('the Service', () => leadsToMember(ground));
    expect(await ground.get(pods, 'c-0')).toHaveProperty('status.podIP');
    expect(await rightsOf(ground, revoked, '/other')).toBe('--');
    expect(await rightsOf(ground, valid, '/a/1')).toBe('rw');
    expect((await ground.get(kinds.cluster, 'c'))?.status?.formed).toBeUndefined();
  }));

test.concurrent('a cluster on kept disks has lost the user of a deleted RaftClient before it has a Service', () =>
  server.on('kept', async (ground) => {
    const { gone, revoked, valid } = await begin(ground);
    await deleteCluster(ground);
    await gone.delete();
    ground.node.badImages.add('raftsman:test');
    await ground.create(kinds.cluster, 'c', spec);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.members?.[0]?.obstacle === 'CannotStart');
    expect(await ground.get(services, 'c-client')).toBeUndefined();
    ground.node.badImages.clear();
    await ground.client.delete(pods, { namespace: ground.namespace, name: 'c-0' });

    await until('the Service', () => leadsToMember(ground));
    expect(await rightsOf(ground, revoked, '/a/1')).toBe('--');
    expect(await rightsOf(ground, valid, '/a/1')).toBe('rw');
  }));

test.concurrent('a Service that has come back from a backup is shut until then, and keeps its port', () =>
  server.on('brought-back', async (ground) => {
    const { client, namespace } = ground;
    const { revoked } = await begin(ground);
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { clientService: { type: 'NodePort' } } });
    const before = await ground.until(services, 'c-client', (one) => JSON.stringify(one ?? {}).includes('"nodePort"'));
    await ground.stopOperator();
    const types = allKinds.filter((type) => type !== (persistentVolumeClaims as ResourceType));
    const saved = await saveObjects(client, namespace, types);
    await removeObjects(client, namespace, types);
    ground.node.badImages.add('raftsman:test');
    await bringBack(
      client,
      saved.filter(([, { metadata }]) => metadata.name !== 'gone'),
    );
    await ground.startOperator();
    await until('a shut Service', async () => !(await leadsToMember(ground)));
    ground.node.badImages.clear();
    await client.delete(pods, { namespace, name: 'c-0' });

    await until('the Service', () => leadsToMember(ground));
    expect(await rightsOf(ground, revoked, '/a/1')).toBe('--');
    const { ports } = before!['spec'] as { ports: unknown };
    expect(await ground.get(services, 'c-client')).toHaveProperty('spec.ports', ports);
  }));

test.concurrent('a new cluster whose users wait for a person says so, and has no Service until that person acts', () =>
  server.on('waiting', async (ground) => {
    const { client, namespace } = ground;
    const plain = { ...spec, tls: { mode: 'Disabled' } };
    await ground.create(kinds.cluster, 'c', plain);
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const { metadata, ...root } = await client.get(secrets, { namespace, name: 'c-root' });
    await deleteCluster(ground);
    await client.delete(secrets, { namespace, name: 'c-root' });
    await ground.create(kinds.cluster, 'c', plain);
    await ground.condition(kinds.cluster, 'c', 'UsersReady', { reason: 'AuthenticationRequired' });
    const { status } = await ground.condition(kinds.cluster, 'c', 'Ready', { reason: 'AwaitingUsers' });
    expect(findCondition(status?.conditions, 'Ready')?.message).toContain('UsersReady');
    expect(await ground.get(services, 'c-client')).toBeUndefined();

    await client.create(secrets, { ...root, metadata: { name: metadata.name, namespace } });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(await leadsToMember(ground)).toBe(true);
  }));

test.concurrent('a Service that has served stays as it is when users are turned on, and the operator and the member restart', () =>
  server.on('served', async (ground) => {
    const { client, namespace } = ground;
    await ground.create(kinds.cluster, 'c', { ...spec, engine: {} });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const before = await ground.get(services, 'c-client');
    await ground.stopOperator();
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { engine: spec.engine } });
    await client.delete(pods, { namespace, name: 'c-0' });
    await ground.startOperator();
    await ground.condition(kinds.cluster, 'c', 'UsersReady', { reason: 'Enabled' });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(await ground.get(services, 'c-client')).toEqual(before);
  }));
