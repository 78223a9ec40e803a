/** Objects and kinds of a newer version than the operator: which it handles, and which it leaves unchanged. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { EXPIRED, POLICY } from '../../../src/operator/resources/labels.ts';
import { installKinds, without } from '../../api/install-kinds.ts';
import { until } from '../../setup/until.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
let kubectl: string;

beforeAll(async () => {
  kubectl = await tool('kubectl');
  server = await plane('newer-version', { alone: true });
});

afterAll(async () => {
  await server?.stop();
});

/** Fields that the next version may add. */
const added: Readonly<Record<string, readonly string[]>> = {
  RaftSnapshotPolicy: ['retention', 'decades'],
  RaftSnapshotStore: ['seal'],
  RaftSnapshot: ['hold'],
};

interface Schema {
  properties: Record<string, Schema>;
}

const newer = () =>
  installKinds(server.client, (crd, { kind }) => {
    const copy = structuredClone(crd) as unknown as {
      spec: { versions: { schema: { openAPIV3Schema: Schema } }[] };
    };
    const [field = '', ...path] = [...(added[kind] ?? [])].reverse();
    const spec = copy.spec.versions[0]!.schema.openAPIV3Schema.properties['spec']!;
    const parent = path.reverse().reduce((inner, name) => inner.properties[name]!, spec);
    if (field) parent.properties[field] = { type: 'integer' } as never;
    return copy;
  });

const archives = (folder: string) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.snap'));

async function taken(on: Ground, name: string, more: object = {}, labels: Record<string, string> = {}) {
  const order = { clusterName: 'c', storeName: 'archives', deletionPolicy: 'Delete', ...more };
  await on.create(kinds.snapshot, name, order, { labels });
  await on.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
}

test('after a downgrade the operator takes snapshots as before, deletes none under rules that it does not know, and says so', async () => {
  await newer();
  await server.on('back', async (on) => {
    const { client, namespace } = on;
    await on.create(kinds.cluster, 'c', { replicas: 1, ...small });
    const folder = await volumeStore(on);
    for (const name of ['a', 'b', 'd']) await taken(on, name, {}, { [POLICY]: 'tiered' });
    await until(async () => {
      const spec = { clusterName: 'c', storeName: 'archives', schedule: '@yearly', retention: { last: 1, decades: 2 } };
      const made = await on.create(kinds.policy, 'tiered', spec);
      // The API server may not use the newer kinds yet.
      if ('decades' in made.spec.retention) return true;
      await client.delete(kinds.policy, { namespace, name: 'tiered' });
      return false;
    });
    const wouldDelete = (count: number) =>
      on.until(kinds.policy, 'tiered', (one) => one?.status?.retention?.wouldDelete?.snapshots === count);
    await wouldDelete(2);
    await until(async () => (await on.events('tiered')).includes('SpecNotKnown'));

    // `helm rollback` restores the older kinds, which drop the field from the object.
    await installKinds(server.client);
    await client.patch(kinds.policy, { namespace, name: 'tiered' }, { spec: { retention: { last: 2 } } });
    const left = await wouldDelete(1);
    expect(left?.spec.retention).toEqual({ last: 2 });
    expect(archives(folder)).toHaveLength(3);

    // Until a user confirms that the remaining spec is complete.
    const given = [
      'patch',
      'raftsnapshotpolicies',
      'tiered',
      '--type=merge',
      '-p',
      '{"metadata":{"managedFields":[{}]}}',
    ];
    execFileSync(kubectl, ['--kubeconfig', server.kubeconfig, '-n', namespace, ...given]);
    await until(async () => archives(folder).length === 2);
  });
});

test('a store with an unknown field in its spec takes no archive without encryption; its archives can be restored and are not deleted', async () => {
  await newer();
  await server.on('sealed', async (on) => {
    const { client, namespace } = on;
    await on.create(kinds.cluster, 'c', { replicas: 1, ...small });
    const folder = await volumeStore(on);
    await taken(on, 'before');
    await client.patch(kinds.store, { namespace, name: 'archives' }, { spec: { seal: 1 } });
    const said = await on.condition(kinds.store, 'archives', 'Ready', { status: 'False', reason: 'SpecNotKnown' });
    expect(JSON.stringify(said.status)).toContain('spec.seal is of a newer version than this operator');
    const order = { clusterName: 'c', storeName: 'archives', deletionPolicy: 'Delete' };
    await on.create(kinds.snapshot, 'after', order);
    await on.condition(kinds.snapshot, 'after', 'Complete', { status: 'False', reason: 'StoreNotReady' });
    await on.create(kinds.restore, 'r', {
      source: { snapshotName: 'before' },
      target: { newCluster: { name: 'again', spec: { replicas: 1, ...small } } },
    });
    await on.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
    await client.delete(kinds.snapshot, { namespace, name: 'before' });
    await on.condition(kinds.snapshot, 'before', 'Deleting', { reason: 'SpecNotKnown' });
    expect(archives(folder)).toHaveLength(1);

    // Without the field the operator continues by itself.
    await client.patch(kinds.store, { namespace, name: 'archives' }, { spec: { seal: null } });
    await on.condition(kinds.snapshot, 'after', 'Complete', { status: 'True' });
    await on.until(kinds.snapshot, 'before', (one) => one === undefined);
  });
});

test('a policy for many clusters that has lost its selector keeps the policies that it made, and says what to do', async () => {
  await installKinds(server.client);
  await server.on('fleet', async (on) => {
    const { client, namespace } = on;
    const matchLabels = { team: 'shop' };
    await on.create(kinds.cluster, 'c', { replicas: 1, ...small }, { labels: matchLabels });
    await volumeStore(on);
    const spec = { clusterSelector: { matchLabels }, storeName: 'archives', schedule: '@yearly' };
    await on.create(kinds.policy, 'all', spec);
    const parts = async () =>
      (await client.listAll(kinds.policy, { namespace, labelSelector: 'raftsman.dev/fleet=all' })).items;
    await until(async () => (await parts())[0]?.status?.nextScheduleTime !== undefined);
    const [part] = await parts();

    // As after a downgrade and an upgrade: the operator is replaced together with its kinds.
    await on.stopOperator();
    await installKinds(server.client, (crd) => without(crd, ['clusterSelector']));
    const change = (more: object) => client.patch(kinds.policy, { namespace, name: 'all' }, { spec: more });
    // Each write stores the object without the fields that the current kinds do not have.
    await until(async () => !('clusterSelector' in (await change({ failedHistoryLimit: Date.now() % 5 })).spec));
    await installKinds(server.client);
    const probe = { apiVersion, kind: kinds.policy.kind, metadata: { name: 'probe', namespace }, spec };
    await until(async () => {
      const taken = await client.apply(kinds.policy, probe as never, { dryRun: true });
      return 'clusterSelector' in taken.spec;
    });
    await on.startOperator();
    const said = await on.condition(kinds.policy, 'all', 'Ready', { status: 'False', reason: 'SpecNotKnown' });
    expect(JSON.stringify(said.status)).toContain('spec.clusterSelector was dropped');
    expect((await parts()).map(({ metadata }) => metadata.uid)).toEqual([part?.metadata.uid]);

    await until(async () => 'clusterSelector' in (await change({ clusterSelector: { matchLabels } })).spec);
    await on.condition(kinds.policy, 'all', 'Ready', { status: 'True', reason: 'Scheduled' });
    expect((await parts()).map(({ metadata }) => metadata.uid)).toEqual([part?.metadata.uid]);
  });
});

test('a snapshot with an unknown field keeps its archive when it is marked as expired', async () => {
  await newer();
  await server.on('held', async (on) => {
    const { client, namespace } = on;
    await on.create(kinds.cluster, 'c', { replicas: 1, ...small });
    const folder = await volumeStore(on);
    await taken(on, 'held', { hold: 1 }, { [POLICY]: 'short' });
    await taken(on, 'free', {}, { [POLICY]: 'short' });
    await taken(on, 'last', {}, { [POLICY]: 'short' });
    const spec = { clusterName: 'c', storeName: 'archives', schedule: '@yearly', retention: { last: 1 } };
    await on.create(kinds.policy, 'short', spec);
    await on.until(kinds.snapshot, 'free', (one) => one === undefined);
    expect((await on.get(kinds.snapshot, 'held'))?.metadata.deletionTimestamp).toBeUndefined();
    await client.patch(
      kinds.snapshot,
      { namespace, name: 'held' },
      { metadata: { annotations: { [EXPIRED]: 'true' } } },
    );
    await on.condition(kinds.snapshot, 'held', 'Deleting', { reason: 'SpecNotKnown' });
    expect(archives(folder)).toHaveLength(2);
  });
});
