/**
 * A backup brings back the user of a RaftClient that was deleted since, and the cluster that starts from it has the
 * same CA.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { configMaps, persistentVolumeClaims, pods, services } from '../../../../src/kube/kinds.ts';
import { until } from '../../../setup/until.ts';
import { kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { application, right, rightsOf } from './application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('revoked');
});
afterAll(() => server?.stop());

test('the Service appears only once that user is gone, although a member is still missing', () =>
  server.on('revoked', async (ground) => {
    const { client, namespace, node } = ground;
    const spec = { storage: { size: '64Mi' }, engine: { embedded: { users: { enabled: true } } } };
    await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...spec, replicas: 1 });
    const [gone, kept] = ['gone', 'kept'].map((name) => application(ground, namespace, name));
    for (const one of [gone!, kept!]) await one.apply({ access: [right('/a/')] });
    const [revoked, valid] = [await gone!.secret(), await kept!.secret()];
    await ground.create(kinds.snapshot, 'old', { clusterName: 'c', storeName: 'archives' });
    await ground.condition(kinds.snapshot, 'old', 'Complete', { status: 'True' });
    await gone!.delete();
    await until(async () => (await rightsOf(ground, revoked, '/a/1')) === '--');

    await client.delete(kinds.cluster, { namespace, name: 'c' });
    await client.delete(persistentVolumeClaims, { namespace, name: 'data-c-0' });
    for (const [type, name] of [
      [pods, 'c-0'],
      [persistentVolumeClaims, 'data-c-0'],
      [services, 'c-client'],
      [configMaps, 'c-config'],
    ] as const)
      await ground.until(type as typeof pods, name, (one) => one === undefined);
    node.eraseDisk('data-c-0');
    const quota = { group: '', version: 'v1', kind: 'ResourceQuota', plural: 'resourcequotas', namespaced: true };
    const hard = { persistentvolumeclaims: 3 };
    // One claim is the store's, so the third member gets none.
    await client.create(quota, {
      apiVersion: 'v1',
      kind: quota.kind,
      metadata: { name: 'q', namespace },
      spec: { hard },
    } as never);
    await client.patch(
      quota,
      { namespace, name: 'q' },
      { status: { hard, used: { persistentvolumeclaims: 1 } } },
      { subresource: 'status' },
    );
    await ground.create(kinds.cluster, 'c', { ...spec, replicas: 3, autoRestore: { storeName: 'archives' } });

    await ground.until(services, 'c-client', Boolean);
    expect(await rightsOf(ground, revoked, '/a/1')).toBe('--');
    expect(await rightsOf(ground, valid, '/a/1')).toBe('rw');
    expect((await ground.get(kinds.cluster, 'c'))?.status?.formed).toBeUndefined();
  }));
