/** Mistakes of users are reported, and can be corrected in the same object. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { persistentVolumeClaims } from '../../../src/kube/kinds.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put, valueAt } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('corrected');
});
afterAll(async () => {
  await server?.stop();
});

const typo = { ...small, replicas: 1, storage: { size: '64Mi', storageClassName: 'typo' } };
const change = ({ client, namespace }: Ground, spec: object) =>
  client.patch(kinds.cluster, { namespace, name: 'c' }, { spec });
const said = (ground: Ground, words: string) =>
  ground.until(kinds.cluster, 'c', (one) =>
    (findCondition(one?.status?.conditions, 'Ready')?.message ?? '').includes(words),
  );
const claim = ({ client, namespace }: Ground) => client.find(persistentVolumeClaims, { namespace, name: 'data-c-0' });

test.concurrent('a StorageClass that does not exist, and a size: the claim that waits for them is replaced', () =>
  server.on('class', async (ground) => {
    await ground.create(kinds.cluster, 'c', typo);
    await until(async () => (await claim(ground))?.status?.phase === 'Pending');
    await change(ground, { storage: { size: '32Mi', storageClassName: null } });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const { spec } = (await claim(ground))!;
    expect([spec.storageClassName, spec.resources?.requests]).toEqual([undefined, { storage: '32Mi' }]);
  }));

test.concurrent('a claim without a volume that a deleted cluster left does not block its name', () =>
  server.on('left', async (ground) => {
    const { client, namespace } = ground;
    await ground.create(kinds.cluster, 'c', typo);
    await until(async () => (await claim(ground))?.status?.phase === 'Pending');
    await client.delete(kinds.cluster, { namespace, name: 'c' });
    await until(async () => (await ground.get(kinds.cluster, 'c')) === undefined);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  }));

test.concurrent('the key of an archive; and once the cluster has formed, its manifest may omit the archive', () =>
  server.on('key', async (ground) => {
    const { client, namespace } = ground;
    await volumeStore(ground);
    await ground.create(kinds.cluster, 'first', { ...small, replicas: 1 });
    await ground.condition(kinds.cluster, 'first', 'Ready', { status: 'True' });
    const writer = clientOf(ground, 'first', 1);
    await put(writer, 'a', 'saved');
    writer.close();
    await ground.create(kinds.snapshot, 'n', { clusterName: 'first', storeName: 'archives' });
    const snapshot = await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
    const restore = { storeName: 'archives', key: 'wrong.snap' };
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, bootstrap: { restore } });
    await said(ground, 'spec.bootstrap.restore names archive "wrong.snap" in RaftSnapshotStore "archives"');
    await change(ground, { bootstrap: { restore: { key: snapshot.status!.key } } });
    const { status } = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(status?.restoredFrom).toMatchObject({ key: snapshot.status!.key });
    const reader = clientOf(ground, 'c', 1);
    expect(await valueAt(reader, 'a')).toBe('saved');
    reader.close();
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { bootstrap: null } });
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.observedGeneration === one?.metadata.generation);
    expect((await ground.get(kinds.cluster, 'c'))?.status).toMatchObject({ restoredFrom: { storeName: 'archives' } });
  }));

test.concurrent('scaling an external cluster: the message says that it has no effect', () =>
  server.on('scaled', async (ground) => {
    const { client, namespace } = ground;
    const mute = createServer(() => {}).listen(0, '127.0.0.1');
    await once(mute, 'listening');
    const { port } = mute.address() as AddressInfo;
    try {
      await ground.create(kinds.cluster, 'c', { external: { endpoints: [`http://127.0.0.1:${port}`] } });
      const before = await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'External' });
      expect(findCondition(before.status?.conditions, 'Progressing')?.message).toContain('never creates');
      await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { replicas: 5 } }, { subresource: 'scale' });
      await ground.until(kinds.cluster, 'c', (one) =>
        (findCondition(one?.status?.conditions, 'Progressing')?.message ?? '').startsWith(
          'spec.replicas is 5, which has',
        ),
      );
      await until(async () => (await ground.events('c')).includes('NotScaled'));
    } finally {
      mute.close();
    }
  }));
