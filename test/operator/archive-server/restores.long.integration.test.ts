/**
 * Restores from a ReadWriteOnce claim, with real members of both engines and a real archive server. The data are
 * compared.
 *
 * @needs root conda go history
 */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import {
  jobs,
  networkPolicies,
  persistentVolumeClaims,
  pods,
  secrets,
  services,
  statefulSets,
} from '../../../src/kube/kinds.ts';
import type { ResourceType } from '../../../src/kube/objects.ts';
import { ARCHIVE_SERVER, VERIFY } from '../../../src/operator/resources/labels.ts';
import { listClaims } from '../../../src/operator/resources/pods/pods.ts';
import { released } from '../../setup/last-release.ts';
import { until } from '../../setup/until.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { createClaim, type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { afterArchivedMistake, awaitEnd, last, newCluster, restore, roomy } from '../restores/changes/archiving.ts';
import { beforeDeletion } from '../restores/put-back/mistake.ts';
import { startReleased } from '../restores/released-operator.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('archive-server');
});
afterAll(() => server?.stop());

const embedded = { type: 'Embedded' };
const engines = [embedded, { type: 'Etcd', version: versions.etcd }];
const inPlace = { cluster: { name: 'c' } };
const succeeded = { reason: 'Succeeded' };

async function listServerObjects({ client, namespace }: Ground): Promise<string[]> {
  const types = [jobs, secrets, services, networkPolicies] as ResourceType[];
  const lists = await Promise.all(
    types.map((type) => client.listAll(type, { namespace, labelSelector: ARCHIVE_SERVER })),
  );
  return lists.flatMap(({ items }) => items.map(({ kind, metadata }) => `${kind} ${metadata.name}`));
}

const untilServersAreGone = (ground: Ground) => until(async () => (await listServerObjects(ground)).length === 0);

async function claimsOf(ground: Ground, member: string): Promise<string[]> {
  return listClaims((await ground.get(pods, member))!.spec);
}

/** The cluster `c`, and its snapshot `n` in the encrypted store `s`. The cluster has one more key by now. */
async function afterSnapshot(ground: Ground, replicas = 1) {
  const { client, namespace } = ground;
  await ground.create(kinds.cluster, 'c', { ...roomy, replicas });
  await createClaim(ground, 's', 'ReadWriteOnce');
  const data = { first: Buffer.from('ab'.repeat(32)).toString('base64') };
  await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name: 'keys' }, data });
  const encryption = { secretName: 'keys', keyId: 'first' };
  await ground.create(kinds.store, 's', { volume: { claimName: 's', path: 'raftsman' }, encryption });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const writer = clientOf(ground, 'c', replicas);
  await put(writer, '/shop/apples', 'red');
  await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
  const { status } = await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
  const saved = await everythingOf(ground, 'c-0');
  await put(writer, '/shop/pears', 'rotten');
  writer.close();
  return { saved, key: status!.key! };
}

test.each(engines)('$type: a moment in place, a new cluster and autoRestore get their data from a server', (engine) =>
  server.on(`moments-${engine.type.toLowerCase()}`, async (ground) => {
    const { client, namespace } = ground;
    const { client: member, good } = await afterArchivedMistake(ground, engine, 'ReadWriteOnce');
    member.close();
    const result = await restore(ground, 'oops', beforeDeletion('c'), inPlace);
    expect(result).toMatchObject({ ...succeeded, archive: { changes: { count: 2 } } });
    expect(result.message).not.toContain('has not recorded');
    expect(await everythingOf(ground, 'c-0')).toEqual(good.data);
    expect(await claimsOf(ground, 'c-0')).toEqual(['data-c-0']);

    await ground.until(kinds.cluster, 'c', (one) => one?.status?.pastRestores !== undefined);
    expect(await restore(ground, 'last', last, newCluster('d', engine))).toMatchObject(succeeded);
    expect(await everythingOf(ground, 'd-0')).toEqual(good.data);
    expect(await claimsOf(ground, 'd-0')).toEqual(['data-d-0']);
    await untilServersAreGone(ground);

    await client.delete(kinds.cluster, { namespace, name: 'c' });
    await ground.until(pods, 'c-0', (pod) => pod === undefined);
    await client.delete(persistentVolumeClaims, { namespace, name: 'data-c-0' });
    await ground.create(kinds.cluster, 'c', { ...roomy, engine, autoRestore: { storeName: 's' } });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(await everythingOf(ground, 'c-0')).toEqual(good.data);
    expect(await claimsOf(ground, 'c-0')).toEqual(['data-c-0']);
    await untilServersAreGone(ground);
  }),
);

test('no client is shut out before the server serves, and members restart without it', () =>
  server.on('waits', async (ground) => {
    const { client, namespace } = ground;
    const { saved } = await afterSnapshot(ground, 3);
    ground.node.holdsServers = true;
    await ground.create(kinds.restore, 'r', {
      source: { snapshotName: 'n' },
      target: { cluster: { name: 'c', safetyStoreName: 's' } },
    });
    const { status } = await ground.condition(kinds.restore, 'r', 'Complete', { reason: 'JobStarting' });
    expect(findCondition((await ground.get(kinds.snapshot, 'r-before'))?.status?.conditions, 'Complete')?.status).toBe(
      'True',
    );
    await until(async () => (await listServerObjects(ground)).length === 4);
    const writer = clientOf(ground, 'c');
    await put(writer, '/shop/plums', 'while it waits');
    writer.close();
    expect(status?.replacement).toBeUndefined();
    expect((await ground.get(kinds.cluster, 'c'))?.status?.operation).toBeUndefined();

    await ground.stopOperator();
    ground.node.holdsServers = false;
    await ground.startOperator();
    expect(await awaitEnd(ground, 'r')).toMatchObject({ ...succeeded, replacement: { compared: 3 } });
    await untilServersAreGone(ground);
    const before = await ground.get(pods, 'c-1');
    await client.delete(pods, { namespace, name: 'c-1' });
    await ground.until(
      pods,
      'c-1',
      (pod) => pod?.metadata.uid !== before?.metadata.uid && pod?.status?.conditions?.[0]?.status === 'True',
    );
    for (const member of ['c-0', 'c-1', 'c-2']) expect(await everythingOf(ground, member)).toEqual(saved);
  }));

test('a restore in place changes nothing if the archive goes before the server starts', () =>
  server.on('gone', async (ground) => {
    const { key } = await afterSnapshot(ground);
    const present = await everythingOf(ground, 'c-0');
    ground.node.holdsServers = true;
    await ground.create(kinds.restore, 'r', { source: { snapshotName: 'n' }, target: inPlace });
    await ground.condition(kinds.restore, 'r', 'Complete', { reason: 'JobStarting' });
    const file = join(ground.node.disk('s'), 'raftsman', key);
    renameSync(file, `${file}.away`);
    ground.node.holdsServers = false;
    const { reason, message, replacement } = await awaitEnd(ground, 'r');
    expect([reason, replacement]).toEqual(['Failed', undefined]);
    expect(message).toMatch(/has failed: .*Nothing was changed$/);
    expect(await everythingOf(ground, 'c-0')).toEqual(present);
    await untilServersAreGone(ground);
  }));

test('bootstrap.restore names a wrong key, and starts once it is corrected. A restore test passes too', () =>
  server.on('bootstrap', async (ground) => {
    const { client, namespace } = ground;
    const { saved, key } = await afterSnapshot(ground);
    const from = (named: string) => ({ bootstrap: { restore: { storeName: 's', key: named } } });
    await ground.create(kinds.cluster, 'd', { ...roomy, ...from(`${namespace}/c/typo.snap`) });
    const { status } = await ground.condition(kinds.cluster, 'd', 'Progressing', { reason: 'ArchiveUnreadable' });
    expect(findCondition(status?.conditions, 'Progressing')?.message).toMatch(
      /typo\.snap.*Correct spec\.bootstrap\.restore\.key/,
    );
    expect(await ground.get(statefulSets, 'd')).toBeUndefined();
    // As the volume lists it.
    await client.patch(kinds.cluster, { namespace, name: 'd' }, { spec: from(`raftsman/${key}`) });
    await ground.condition(kinds.cluster, 'd', 'Ready', { status: 'True' });
    expect(await everythingOf(ground, 'd-0')).toEqual(saved);

    await client.patch(
      kinds.snapshot,
      { namespace, name: 'n' },
      { metadata: { annotations: { [VERIFY]: 'Restore' } } },
    );
    const tested = await ground.until(kinds.snapshot, 'n', (one) => one?.status?.verification?.mode === 'Restore');
    expect(findCondition(tested?.status?.conditions, 'Verified')?.status).toBe('True');
    await untilServersAreGone(ground);
  }));

test(`restores that ${released.version} has begun go on, and no member restarts`, () =>
  server.on('upgrade', async (ground) => {
    const { saved } = await afterSnapshot(ground);
    await ground.stopOperator();
    const stop = await startReleased(server, ground);
    try {
      expect(await restore(ground, 'formed', { snapshotName: 'n' }, newCluster('formed', embedded))).toMatchObject(
        succeeded,
      );
      ground.node.holdsMembers = true;
      await ground.create(kinds.restore, 'begun', {
        source: { snapshotName: 'n' },
        target: newCluster('begun', embedded),
      });
      await ground.create(kinds.restore, 'r', { source: { snapshotName: 'n' }, target: inPlace });
      await ground.until(pods, 'begun-0', (pod) => pod !== undefined);
      await ground.until(pods, 'c-0', (pod) => JSON.stringify(pod?.spec ?? '').includes('c-archive-'));
    } finally {
      await stop();
    }
    const listMembers = async () => {
      const members = await Promise.all(['formed-0', 'begun-0', 'c-0'].map((name) => ground.get(pods, name)));
      return members.map((pod) => pod!.metadata.uid);
    };
    const before = await listMembers();
    await ground.startOperator();
    ground.node.holdsMembers = false;
    for (const name of ['begun', 'r']) expect(await awaitEnd(ground, name)).toMatchObject(succeeded);
    for (const member of ['formed-0', 'begun-0', 'c-0']) expect(await everythingOf(ground, member)).toEqual(saved);
    expect(await listMembers()).toEqual(before);
    await untilServersAreGone(ground);
  }));

test('members mount a ReadWriteMany claim themselves', () =>
  server.on('many', async (ground) => {
    await ground.create(kinds.cluster, 'c', roomy);
    await volumeStore(ground, 's', 'ReadWriteMany');
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    ground.node.holdsServers = true;
    expect(await restore(ground, 'r', { snapshotName: 'n' }, newCluster('d', embedded))).toMatchObject(succeeded);
    expect(await claimsOf(ground, 'd-0')).toEqual(['data-d-0', 's']);
  }));
