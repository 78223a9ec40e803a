/**
 * A RaftClient or its cluster comes back with a new uid. With a real API server and a real member.
 *
 * @needs root conda go history
 */
import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { persistentVolumeClaims, pods, type Secret, secrets } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { ownerlessLabels } from '../../../../src/operator/resources/labels.ts';
import { textAt } from '../../../../src/operator/tls/inspect-secret.ts';
import { restore as restoreCommand } from '../../../../src/tools/plugin/restore/restore.ts';
import { until } from '../../../setup/until.ts';
import { start } from '../../../tools/plugin/typing.ts';
import { allKinds, bringBack, removeObjects, saveObjects } from '../../resources/bring-back.ts';
import { put, valueAt } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { last, roomy } from '../../restores/changes/archiving.ts';
import { application, right, rightsOf, use } from './application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('clients-coming-back');
});
afterAll(() => server?.stop());

const secured = { ...roomy, tls: {}, engine: { embedded: { users: { enabled: true } } } };
const specs = {
  api: { access: [right('/shop/')] },
  json: { access: [right('/shop/')], authentication: 'Password' },
};
const rightsWith = (ground: Ground, all: readonly Secret[]) =>
  Promise.all(all.map((secret) => rightsOf(ground, secret, '/shop/1')));

async function startClients(ground: Ground, namespace = ground.namespace) {
  const apps = Object.entries(specs).map(([name, spec]) => ({ ...application(ground, namespace, name), spec }));
  for (const { apply, spec } of apps) await apply(spec);
  const read = () => Promise.all(apps.map(({ secret }) => secret()));
  return { apps, read, before: await read() };
}

test.concurrent('a RaftClient takes back its Secret with new credentials, which the last release accepts', () =>
  server.on('adopted', async (ground) => {
    const { client } = ground;
    await ground.create(kinds.cluster, 'c', secured);
    const { apps, read, before } = await startClients(ground);
    await ground.stopOperator();
    const orphans: Live<Secret>[] = [];
    for (const [at, app] of apps.entries()) {
      orphans.push(await client.patch(secrets, app.ref, { metadata: { ownerReferences: null } }));
      await app.delete();
      await app.apply(app.spec);
      expect(orphans[at]!.data).toEqual(before[at]!.data);
    }
    await ground.startOperator();

    const after = await read();
    expect(await rightsWith(ground, [...before, ...after])).toEqual(['--', '--', 'rw', 'rw']);
    for (const [at, { metadata, data }] of after.entries()) {
      const { uid } = (await client.get(kinds.client, apps[at]!.ref)).metadata;
      expect(metadata).toMatchObject({ uid: orphans[at]!.metadata.uid, ownerReferences: [{ uid, controller: true }] });
      const kept = Object.keys(data!).filter((key) => data![key] === before[at]!.data![key]);
      expect(kept.sort()).toEqual(['address', 'ca.crt', 'endpoints', 'host', 'port']);
      // An operator that ends between two writes would leave an owned Secret with the old password.
      const { resourceVersion, name, namespace } = orphans[at]!.metadata;
      const selection = { namespace, fieldSelector: `metadata.name=${name}`, resourceVersion };
      for await (const event of client.watch(secrets, selection)) {
        if (event.type === 'BOOKMARK') continue;
        expect(event.object).toEqual(after[at]);
        break;
      }
    }
  }));

test.concurrent('a RaftClient trusts no certificate of another user, and takes no Secret of a cluster or of another owner', () =>
  server.on('foreign', async (ground) => {
    const { client, namespace } = ground;
    await ground.create(kinds.cluster, 'c', secured);
    const [api, other] = [application(ground, namespace, 'api'), application(ground, namespace, 'other')];
    for (const one of [api, other]) await one.apply(specs.api);
    const [own, foreign] = [await api.secret(), await other.secret()];
    await client.patch(secrets, api.ref, { data: foreign.data });
    const nameIn = (secret: Secret) => new X509Certificate(textAt(secret, 'tls.crt')!).subject;
    await ground.until(secrets, 'api', (one) => nameIn(one!) === nameIn(own));

    const { labels, ownerReferences } = foreign.metadata;
    for (const [name, more] of Object.entries({
      kept: { labels: ownerlessLabels('c') },
      owned: { labels, ownerReferences },
    })) {
      const metadata = { name, namespace, ...more };
      const theirs = await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, data: foreign.data });
      const taker = application(ground, namespace, name);
      await taker.apply(specs.api);
      await taker.reaches('NameTaken');
      expect(await client.get(secrets, taker.ref)).toEqual(theirs);
    }

    const seed = application(ground, namespace, 'later-ca-seed');
    await seed.apply(specs.api);
    expect(await seed.reaches('NameTaken')).toContain('must not end with -ca-seed');

    // A restore may bring the Secret after the RaftClient has found its name taken.
    await client.patch(secrets, { namespace, name: 'owned' }, { metadata: { ownerReferences: null } });
    await until(async () => {
      const { status } = (await ground.get(kinds.client, 'owned'))!;
      return findCondition(status?.conditions, 'Ready')?.status === 'True';
    });
  }));

test.concurrent('a RaftClient in another namespace keeps its user and password while its cluster goes and comes back', async () => {
  const shop = await server.namespace('shop');
  const story = async (ground: Ground) => {
    const { client, namespace, node } = ground;
    const allowedClients = [{ namespace: shop, ...right('/shop/') }];
    const spec = { ...secured, allowedClients, autoRestore: { storeName: 's' } };
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', spec);
    const { apps, read, before } = await startClients(ground, shop);
    await use(ground, before[0]!, (etcd) => put(etcd, '/shop/kept', 'one'));
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
    // A Secret that was deleted has another uid, and a password that was replaced never returns.
    const expectServed = async () => {
      await ground.condition(kinds.cluster, 'c', 'UsersReady', { reason: 'Enabled' });
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      expect(await read()).toEqual(before);
      expect(await rightsWith(ground, before)).toEqual(['rw', 'rw']);
      expect(await use(ground, before[1]!, (etcd) => valueAt(etcd, '/shop/kept'))).toBe('one');
    };

    const loseCluster = async () => {
      await client.delete(kinds.cluster, { namespace, name: 'c' });
      for (const app of apps) await app.reaches('ClusterNotFound');
      await ground.until(pods, 'c-0', (one) => !one);
      await client.delete(persistentVolumeClaims, { namespace, name: 'data-c-0' });
      await ground.until(persistentVolumeClaims, 'data-c-0', (one) => !one);
      node.eraseDisk('data-c-0');
    };

    await loseCluster();
    await ground.stopOperator();
    await ground.startOperator();
    await ground.create(kinds.cluster, 'c', spec);
    // An operator that has not seen the deletion waits until the store has been quiet, or until a person answers.
    await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'StoreNotQuiet' });
    for (const app of apps) await app.reaches('ClusterNotReady');
    await ground.create(kinds.restore, 'now', { source: last, target: { cluster: { name: 'c' } } });
    await expectServed();

    await ground.stopOperator();
    const types = allKinds.filter(({ kind }) => kind !== 'PersistentVolumeClaim');
    const saved = await saveObjects(client, namespace, types);
    await removeObjects(client, namespace, types);
    await ground.startOperator();
    await bringBack(client, saved);
    await expectServed();

    // The manual's command for a lost cluster creates one that allows no client.
    await loseCluster();
    const { told } = await start({ server, namespace }, restoreCommand, 'restore c last moment --size 1Gi').ended;
    expect(told).toContain('Apply your RaftCluster again');
    for (const app of apps) await app.losesCertificate();
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { engine: spec.engine, allowedClients } });
    const after = await read();
    expect(after.map((one) => textAt(one, 'password'))).toEqual(before.map((one) => textAt(one, 'password')));
    expect(await rightsWith(ground, [...before, ...after])).toEqual(['rw', 'rw', 'rw', 'rw']);
    expect(await use(ground, before[1]!, (etcd) => valueAt(etcd, '/shop/kept'))).toBe('one');
  };
  await server.on('data', story, { operator: { namespace: `${shop},${shop.replace('shop', 'data')}` } });
});
