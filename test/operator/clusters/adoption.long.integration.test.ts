/** The operator takes back its own objects when they have lost their owners, and no others. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import {
  configMaps,
  jobs,
  persistentVolumeClaims,
  pods,
  secrets,
  services,
  statefulSets,
} from '../../../src/kube/kinds.ts';
import { controllerOf, type Manifest, type ResourceType } from '../../../src/kube/objects.ts';
import { objectLabels } from '../../../src/operator/resources/labels.ts';
import { lifetimeOf } from '../../../src/operator/tls/authority.ts';
import { leafOf } from '../../../src/operator/tls/certificate-names.ts';
import { issueLeaf, newAuthority } from '../../../src/operator/tls/x509.ts';
import { until } from '../../setup/until.ts';
import { allKinds, bringBack, removeObjects, saveObjects } from '../resources/bring-back.ts';
import { put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';
import { freshClient, secretOf } from '../tls/served.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('adoption');
});
afterAll(() => server?.stop());

const spec = { ...small, replicas: 1, tls: { mode: 'Managed' } };
const besideDisks = allKinds.filter((type) => type !== (persistentVolumeClaims as ResourceType));
const isTrue = (ground: Ground, type: ResourceType, name: string, condition: string) =>
  ground.condition(type, name, condition, { status: 'True' }, 120_000);

/** The operator's objects that have no owner. */
async function listOwnerless({ client, namespace }: Ground): Promise<string[]> {
  const labelSelector = 'app.kubernetes.io/managed-by=raftsman';
  const lists = await Promise.all(besideDisks.map((type) => client.listAll(type, { namespace, labelSelector })));
  return lists
    .flatMap(({ items }) => items)
    .filter((one) => one.kind !== 'RaftSnapshot' && controllerOf(one) === undefined)
    .map(({ kind, metadata }) => `${kind} ${metadata.name}`);
}

async function untilAllOwned(ground: Ground): Promise<void> {
  let left: string[] = [];
  const isDone = async () => {
    left = await listOwnerless(ground);
    return left.join() === 'Secret c-ca-seed';
  };
  await until('owners', isDone, { seen: () => left.join(', '), withinMs: 120_000 });
}

test.concurrent('a namespace that comes back without owners and status keeps its data and its CA, and is backed up', () =>
  server.on('brought-back', async (ground) => {
    const { client, namespace } = ground;
    await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...spec, clientService: { type: 'NodePort', labels: { team: 'a' } } });
    await isTrue(ground, kinds.cluster, 'c', 'Ready');
    const application = await freshClient(ground, { replicas: 1 });
    await put(application, 'a', '1');
    const of = { clusterName: 'c', storeName: 'archives' };
    await ground.create(kinds.policy, 'p', { ...of, schedule: '0 0 1 1 *', changes: {} });
    await isTrue(ground, kinds.policy, 'p', 'ChangesArchived');
    await ground.until(secrets, 'c-ca-seed', Boolean);
    const ca = await secretOf(ground, 'c-ca');
    // It saves the times of revisions when it stops.
    await ground.stopOperator();
    const saved = await saveObjects(client, namespace, besideDisks);
    expect(saved.map(([, { metadata }]) => metadata.name)).toContain('c-revision-times');
    await removeObjects(client, namespace, besideDisks);
    await bringBack(client, saved);
    await ground.startOperator();

    await isTrue(ground, kinds.cluster, 'c', 'Ready');
    await untilAllOwned(ground);
    expect((await secretOf(ground, 'c-ca')).data).toEqual(ca.data);
    expect(await ground.events('c')).not.toContain('NameTaken');
    const { kvs } = await until(() => application.range({ key: Buffer.from('a') }));
    expect(`${Buffer.from(kvs[0]!.value)}`).toBe('1');
    application.close();
    await ground.create(kinds.snapshot, 'after', of);
    await isTrue(ground, kinds.snapshot, 'after', 'Complete');
    await isTrue(ground, kinds.policy, 'p', 'ChangesArchived');

    // The tool that created the Service has written these fields too, and that must not keep them.
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { clientService: null } });
    await ground.until(
      services,
      'c-client',
      (one) => (one!['spec'] as { type?: string }).type === 'ClusterIP' && !one!.metadata.labels?.['team'],
    );
  }));

test.concurrent('work that was running at the time of the backup holds up no snapshot, and a restore test names what to delete', () =>
  server.on('in-flight', async (ground) => {
    const { client, namespace } = ground;
    await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', spec);
    await isTrue(ground, kinds.cluster, 'c', 'Ready');
    const of = { clusterName: 'c', storeName: 'archives' };
    await ground.create(kinds.snapshot, 'first', of, { annotations: { 'raftsman.dev/verify': 'Restore' } });
    await ground.until(statefulSets, 'proof-first', Boolean);
    await ground.stopOperator();
    const saved = await saveObjects(client, namespace, besideDisks);
    const save = JSON.stringify(await ground.get(jobs, 'first-save')).replaceAll('first', 'second');
    const { metadata, spec: job } = JSON.parse(save);
    const template = { ...job.template, metadata: {} };
    await removeObjects(client, namespace, besideDisks);
    await bringBack(client, saved);
    await client.create(jobs, {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: metadata.name, namespace, labels: metadata.labels },
      spec: { template, suspend: true },
    } as never);
    await ground.create(kinds.snapshot, 'second', of);
    await ground.startOperator();

    await isTrue(ground, kinds.snapshot, 'second', 'Complete');
    const { status } = await ground.condition(kinds.snapshot, 'first', 'Verified', { reason: 'Waiting' });
    expect(findCondition(status?.conditions, 'Verified')?.message).toContain('kubectl delete raftcluster proof-first');
    await ground.until(statefulSets, 'proof-first', (one) => controllerOf(one!) !== undefined);
    await client.delete(kinds.cluster, { namespace, name: 'proof-first' });
    await ground.condition(kinds.snapshot, 'first', 'Verified', { reason: 'Restored' }, 120_000);
    await ground.until(kinds.cluster, 'proof-first', (one) => one === undefined);
    await untilAllOwned(ground);
  }));

test.concurrent('objects that a deletion leaves on purpose stay, and the next cluster takes them with its running members', () =>
  server.on('orphaned', async (ground) => {
    const { client, namespace } = ground;
    await ground.create(kinds.cluster, 'c', spec);
    await isTrue(ground, kinds.cluster, 'c', 'Ready');
    const uids = async () => {
      const found = [ground.get(statefulSets, 'c'), ground.get(pods, 'c-0'), ground.get(secrets, 'c-ca')];
      return (await Promise.all(found)).map((one) => one?.metadata.uid);
    };
    const before = await uids();
    await client.delete(kinds.cluster, { namespace, name: 'c' }, { propagationPolicy: 'Orphan' });
    await ground.until(kinds.cluster, 'c', (one) => one === undefined);
    expect(await listOwnerless(ground)).toEqual(expect.arrayContaining(['StatefulSet c', 'Secret c-ca']));
    await ground.create(kinds.cluster, 'c', spec);
    await isTrue(ground, kinds.cluster, 'c', 'Ready');
    await untilAllOwned(ground);
    expect(await uids()).toEqual(before);
  }));

test.concurrent('objects that come back on empty volumes start no empty cluster', () =>
  server.on('empty-volumes', async (ground) => {
    const { client, namespace } = ground;
    await ground.create(kinds.cluster, 'c', spec);
    await isTrue(ground, kinds.cluster, 'c', 'Ready');
    await ground.stopOperator();
    const saved = await saveObjects(client, namespace, besideDisks);
    await removeObjects(client, namespace, besideDisks);
    ground.node.eraseDisk('data-c-0');
    await bringBack(client, saved);
    await ground.startOperator();
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary === 'All disks are lost');
  }));

test.concurrent('an etcd with given certificates takes back its copy of them', () =>
  server.on('carried', async (ground) => {
    const { client, namespace } = ground;
    const lifetime = lifetimeOf(90, Date.now());
    const ca = newAuthority('theirs', lifetime);
    for (const role of ['server', 'peer', 'client'] as const) {
      const { certificate, key } = issueLeaf(ca, leafOf(role, 'c', namespace), lifetime);
      const data = { 'tls.crt': btoa(certificate), 'tls.key': btoa(key), 'ca.crt': btoa(ca.certificate) };
      await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name: role, namespace }, data });
    }
    const tls = { mode: 'Secrets', secrets: { server: 'server', peer: 'peer', client: 'client' } };
    await ground.create(kinds.cluster, 'c', { ...spec, replicas: 0, engine: { type: 'Etcd' }, tls });
    await ground.until(secrets, 'c-carried-tls', Boolean);
    await client.patch(secrets, { namespace, name: 'c-carried-tls' }, { metadata: { ownerReferences: null } });
    await ground.until(secrets, 'c-carried-tls', (one) => controllerOf(one!)?.name === 'c');
  }));

test.concurrent('Secrets that come back into another namespace give no second cluster the same CA', () =>
  server.on('original', (original) =>
    server.on('mapped', async (mapped) => {
      const { client, namespace } = mapped;
      await original.create(kinds.cluster, 'c', { ...spec, replicas: 0 });
      await isTrue(original, kinds.cluster, 'c', 'CertificatesReady');
      const saved = await saveObjects(client, original.namespace, [secrets, kinds.cluster] as typeof allKinds);
      await bringBack(
        client,
        saved.map(([type, one]) => [type, { ...one, metadata: { ...one.metadata, namespace } }]),
      );
      const { status } = await mapped.condition(kinds.cluster, 'c', 'CertificatesReady', { reason: 'NameTaken' });
      expect(findCondition(status?.conditions, 'Ready')?.message).toContain('in another namespace');
      expect(controllerOf(await secretOf(mapped, 'c-ca'))).toBeUndefined();
      expect(await mapped.get(statefulSets, 'c')).toBeUndefined();
    }),
  ));

test.concurrent.each([
  ['a ConfigMap with an owner that is no controller', configMaps, 'c-config', 'c', true],
  ['a Secret with an owner that is no controller', secrets, 'c-peer-tls', 'c', true],
  ['a ConfigMap with the labels of another cluster', configMaps, 'c-config', 'd', false],
  ['a Secret with the labels of another cluster', secrets, 'c-peer-tls', 'd', false],
] as const)('%s is not taken', (_, type, name, cluster, hasOwner) =>
  server.on(`kept-${name}-${cluster}`, async (ground) => {
    const { client, namespace } = ground;
    const base = { apiVersion: 'v1', kind: 'ConfigMap' };
    const { uid } = (await client.create(configMaps, { ...base, metadata: { name: 'theirs', namespace } })).metadata;
    const ownerReferences = hasOwner ? [{ ...base, name: 'theirs', uid }] : [];
    const metadata = { name, namespace, labels: objectLabels(cluster, 'member'), ownerReferences };
    const made = await client.create(type as ResourceType<Manifest>, { ...base, kind: type.kind, metadata });
    await ground.create(kinds.cluster, 'c', spec);
    const { status } = await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'NameTaken' });
    expect(findCondition(status?.conditions, 'Progressing')?.message).toContain(`"${name}" is in the way`);
    expect(await ground.get(type as ResourceType<Manifest>, name)).toEqual(made);
  }),
);
