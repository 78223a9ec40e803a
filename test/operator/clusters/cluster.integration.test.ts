/** RaftClusters with a real API server and controller-manager, and real members on a stand-in node. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import {
  configMaps,
  networkPolicies,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  services,
  statefulSets,
} from '../../../src/kube/kinds.ts';
import type { Manifest, ResourceType } from '../../../src/kube/objects.ts';
import { FORMED, TOKEN } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put, valueAt } from '../resources/data.ts';
import { kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-cluster');
});
afterAll(async () => {
  await server?.stop();
});

describe('a RaftCluster', () => {
  test('from apply to a serving, formed cluster with a correct status, and then no further requests', () =>
    server.on('start', async (ground) => {
      const { client, namespace } = ground;
      await ground.create(kinds.cluster, 'c', small);
      const cluster = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      expect(cluster.status).toMatchObject({ formed: true, membersReady: '3/3', replicas: 3 });

      const etcd = clientOf(ground, 'c');
      await put(etcd, 'a', '1');
      expect(await valueAt(etcd, 'a')).toBe('1');
      etcd.close();

      const led = await ground.until(kinds.cluster, 'c', (one) => one?.status?.leader !== undefined);
      expect(led?.status?.members).toHaveLength(3);
      expect(led?.status?.members?.filter(({ role }) => role === 'Leader')).toHaveLength(1);
      const config = await client.get(configMaps, { namespace, name: 'c-config' });
      expect(config.data).toMatchObject({ 'initial-cluster-state': 'existing', joining: '' });
      const disk = await client.get(persistentVolumeClaims, { namespace, name: 'data-c-0' });
      expect(disk.metadata.annotations?.[FORMED]).toBe(disk.metadata.annotations?.[TOKEN]);
      for (const [type, name] of [
        [services, 'c-peers'],
        [services, 'c-client'],
        [statefulSets, 'c'],
      ] as const) {
        const object = await client.get(type as ResourceType, { namespace, name });
        expect(object.metadata.ownerReferences).toMatchObject([{ kind: 'RaftCluster', name: 'c', controller: true }]);
      }
      await until(async () => {
        const told = await ground.events('c');
        return ['Created', 'Formed', 'MembersReady'].every((reason) => told.includes(reason));
      });

      // The operator asks the members every three seconds, and sends the API server no request at all.
      await until(async () => (await ground.get(kinds.cluster, 'c'))?.status?.revision !== undefined);
      await new Promise((done) => setTimeout(done, 1_000));
      const before = ground.operatorClient.requests;
      const { resourceVersion } = (await ground.get(kinds.cluster, 'c'))!.metadata;
      await new Promise((done) => setTimeout(done, 6_000));
      expect(ground.operatorClient.requests - before).toBe(0);
      expect((await ground.get(kinds.cluster, 'c'))!.metadata.resourceVersion).toBe(resourceVersion);
    }));

  test('its client Service takes type, labels and annotations, reports a wrong key, and goes back at the same address', () =>
    server.on('service', async (ground) => {
      const { client, namespace } = ground;
      const read = () => client.get(services, { namespace, name: 'c-client' });
      const set = (clientService: object | null) =>
        client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { clientService } });
      const untilType = (type: string) => until(async () => JSON.stringify(await read()).includes(`"type":"${type}"`));
      await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      const before = await read();

      const spec = { type: 'LoadBalancer', externalTrafficPolicy: 'Local' };
      const annotations = { 'example.org/internal': 'true' };
      await set({ ...spec, annotations, labels: { team: 'data', 'raftsman.dev/cluster': 'other' } });
      await untilType('LoadBalancer');
      expect(await read()).toMatchObject({
        spec,
        metadata: { annotations, labels: { ...before.metadata.labels, team: 'data' } },
      });

      await set({ labels: { 'two words': 'a' } });
      await ground.until(kinds.cluster, 'c', (one) => JSON.stringify(one?.status?.conditions).includes('two words'));

      await set(null);
      await untilType('ClusterIP');
      const { metadata } = before;
      expect(await read()).toEqual({
        ...before,
        metadata: expect.objectContaining({ uid: metadata.uid, labels: metadata.labels }),
      });
      expect((await read()).metadata.annotations).toEqual(metadata.annotations);
    }));

  test('a leader that hangs and is killed: another one leads, the status says so, and the member comes back', () =>
    server.on('leader', async (ground) => {
      await ground.create(kinds.cluster, 'c', small);
      const led = await ground.until(
        kinds.cluster,
        'c',
        (one) => one?.status?.leader !== undefined && one.status.formed === true,
      );
      const { leader, term } = led!.status!;
      // After SIGKILL it would be back before the others begin an election, and might lead again.
      ground.node.kill(leader!, 'SIGSTOP');
      const after = await ground.until(
        kinds.cluster,
        'c',
        (one) => one?.status?.leader !== undefined && one.status.leader !== leader,
      );
      expect(after!.status!.term).toBeGreaterThan(term!);
      ground.node.kill(leader!);
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      await until(async () => (await ground.events('c')).includes('LeaderChanged'));
    }));

  test('deleted, it keeps its disks; created again, it has the same data and identity', () =>
    server.on('again', async (ground) => {
      const { client, namespace } = ground;
      await ground.create(kinds.cluster, 'c', small);
      const first = await ground.until(
        kinds.cluster,
        'c',
        (one) => one?.status?.formed === true && !!one.status.clusterId,
      );
      const etcd = clientOf(ground, 'c');
      await put(etcd, 'a', 'kept');
      etcd.close();
      await client.delete(kinds.cluster, { namespace, name: 'c' });
      // At once, while the objects of the first cluster are still being removed.
      await ground.create(kinds.cluster, 'c', small);
      const again = await ground.until(
        kinds.cluster,
        'c',
        (one) =>
          one?.status?.membersReady === '3/3' &&
          one.status.clusterId !== undefined &&
          one.metadata.uid !== first?.metadata.uid,
      );
      expect(again?.status?.clusterId).toBe(first?.status?.clusterId);
      const reader = clientOf(ground, 'c');
      await until(async () => (await valueAt(reader, 'a')) === 'kept');
      reader.close();
    }));

  test('deleted while it has no StatefulSet, its pods go, unless the user has asked to keep its objects', () =>
    server.on('left', async (ground) => {
      const { client, namespace } = ground;
      const deletions = [
        ['a-kept', 'Orphan'],
        ['b-gone', 'Background'],
      ] as const;
      for (const [name] of deletions) await ground.create(kinds.cluster, name, { ...small, replicas: 1 });
      for (const [name] of deletions) await ground.condition(kinds.cluster, name, 'Ready', { status: 'True' });
      await ground.stopOperator();
      for (const [name, propagationPolicy] of deletions) {
        await client.delete(statefulSets, { namespace, name }, { propagationPolicy: 'Orphan' });
        await ground.until(statefulSets, name, (one) => !one);
        await client.delete(kinds.cluster, { namespace, name }, { propagationPolicy });
        await ground.until(kinds.cluster, name, (one) => !one);
      }
      await ground.startOperator();
      await ground.until(pods, 'b-gone-0', (one) => !one);
      expect((await ground.get(pods, 'a-kept-0'))!.metadata.deletionTimestamp).toBeUndefined();
      expect((await ground.get(persistentVolumeClaims, 'data-b-gone-0'))!.metadata.deletionTimestamp).toBeUndefined();
    }));

  test('objects of other owners are never changed; the cluster starts once they are gone', () =>
    server.on('taken', async (ground) => {
      const { client, namespace } = ground;
      const labels = { app: 'other' };
      const theirs = [
        [services, 'c-client', { ports: [{ port: 1 }] }],
        [
          statefulSets,
          'c',
          {
            replicas: 0,
            serviceName: 'other',
            selector: { matchLabels: labels },
            template: { metadata: { labels }, spec: { containers: [{ name: 'other', image: 'other' }] } },
          },
        ],
        [
          persistentVolumeClaims,
          'data-c-0',
          { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
        ],
      ] as const;
      for (const [type, name, spec] of theirs) {
        const { group, version: of, kind } = type as ResourceType;
        const apiVersion = group === '' ? of : `${group}/${of}`;
        await client.create(type as ResourceType, { apiVersion, kind, metadata: { name, namespace }, spec } as never);
      }
      await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
      for (const [each, name] of theirs) {
        const type = each as ResourceType;
        const ref = { namespace, name };
        const words = `${type.kind} \\"${name}\\" is in the way`;
        await ground.until(kinds.cluster, 'c', (one) => JSON.stringify(one?.status?.conditions ?? []).includes(words));
        const { managedFields } = (await client.get(type, ref)).metadata;
        expect(managedFields?.filter(({ operation }) => operation === 'Apply')).toEqual([]);
        await client.delete(type, ref);
      }
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    }));

  test('changes and deletions of its objects by others are repaired', () =>
    server.on('drift', async (ground) => {
      const { client, namespace } = ground;
      await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      await client.patch(configMaps, { namespace, name: 'c-config' }, { data: { 'initial-cluster-state': 'new' } });
      await client.delete(services, { namespace, name: 'c-client' });
      const theirs = { replicas: 2, template: { spec: { terminationGracePeriodSeconds: 5 } } };
      await client.patch(statefulSets, { namespace, name: 'c' }, { spec: theirs });
      await until(async () => {
        const { spec } = await client.get(statefulSets, { namespace, name: 'c' });
        const pod = (spec['template'] as { spec: { terminationGracePeriodSeconds?: number } }).spec;
        return spec.replicas === 1 && pod.terminationGracePeriodSeconds === 20;
      });
      await until(async () => {
        const config = await client.get(configMaps, { namespace, name: 'c-config' });
        const service = await client.find(services, { namespace, name: 'c-client' });
        return config.data?.['initial-cluster-state'] === 'existing' && service !== undefined;
      });
    }));
});

describe('objects of the released version', () => {
  test('go on unchanged: none is replaced, refused or renamed, and Argo CD does not delete the disks', () =>
    server.on('released', async (ground) => {
      const { client, namespace } = ground;
      await ground.stopOperator();
      // The spec from which its StatefulSet was made.
      const spec = { storage: { size: '1Gi' }, tls: { mode: 'Disabled' } };
      const cluster = await ground.create(kinds.cluster, 'demo', spec);
      const text = readFileSync(join(import.meta.dirname, '../resources/testdata/released-cluster.yaml'), 'utf8')
        .replaceAll('uid-of-demo', cluster.metadata.uid)
        .replace(/\bdefault\b/g, namespace)
        .replaceAll('VERSION', '0.1.0');
      for (const document of parseAllDocuments(text)) {
        const object = document.toJS() as Manifest;
        const kind = [configMaps, services, podDisruptionBudgets, networkPolicies, statefulSets].find(
          (type) => type.kind === object.kind,
        ) as ResourceType;
        await client.apply(kind, object);
      }
      const ref = { namespace, name: 'demo' };
      const before = await client.get(statefulSets, ref);
      await ground.startOperator();
      const ready = await ground.condition(kinds.cluster, 'demo', 'Ready', { status: 'True' });
      expect(ready.status?.formed).toBe(true);
      const after = await client.get(statefulSets, ref);
      expect(after.metadata.uid).toBe(before.metadata.uid);
      for (const field of ['selector', 'volumeClaimTemplates'] as const)
        expect(after.spec[field]).toEqual(before.spec[field]);
      const disk = await client.get(persistentVolumeClaims, { namespace, name: 'data-demo-0' });
      await until(async () => {
        const { metadata } = await client.get(persistentVolumeClaims, { namespace, name: 'data-demo-0' });
        return metadata.annotations?.['argocd.argoproj.io/sync-options'] === 'Prune=false,Delete=false';
      });
      expect(disk.metadata.ownerReferences).toBeUndefined();
      expect(await ground.events('demo')).not.toContain('Refused');
    }));
});
