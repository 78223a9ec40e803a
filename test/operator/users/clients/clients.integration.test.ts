/** RaftClients in another namespace than their cluster, with a real member of each engine. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { authMethods } from '../../../../src/etcd/methods.ts';
import { networkPolicies, persistentVolumeClaims, pods, secrets } from '../../../../src/kube/kinds.ts';
import { restore as restoreCommand } from '../../../../src/tools/plugin/restore/restore.ts';
import { until } from '../../../setup/until.ts';
import { start } from '../../../tools/plugin/typing.ts';
import { valueAt } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { restore, roomy } from '../../restores/changes/archiving.ts';
import { application, right, rightsOf, use } from './application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('clients');
});
afterAll(() => server?.stop());

const succeeded = { reason: 'Succeeded' };

test.concurrent.each([{ type: 'Embedded' }, { type: 'Etcd', version: versions.etcd }])(
  '$type: rights follow the manifests, also through a restore',
  async (engine) => {
    const type = engine.type.toLowerCase();
    const shop = await server.namespace(`shop-${type}`);
    const story = async (ground: Ground) => {
      const { client, namespace } = ground;
      const change = (spec: object) => client.patch(kinds.cluster, { namespace, name: 'c' }, { spec });
      const [api, json, old] = [
        application(ground, shop, 'api'),
        application(ground, shop, 'json'),
        application(ground, shop, 'old'),
      ];
      await old.apply({ access: [right('/shop/')] });
      await old.reaches('ClusterNotFound');
      await ground.create(kinds.cluster, 'c', { ...roomy, tls: {}, engine });
      expect(await old.reaches('NotAllowed')).toContain(
        `{namespace: ${shop}, prefix: "/shop/", permission: ReadWrite}`,
      );
      await change({ allowedClients: [{ namespace: shop, ...right('/shop/') }] });
      expect(await old.reaches('UsersOff')).toContain(`spec.engine.${type}.users.enabled`);
      expect(await client.find(secrets, old.ref)).toBeUndefined();
      await change({ engine: { [type]: { users: { enabled: true } } } });
      const revoked = await old.secret();
      await ground.until(networkPolicies, 'c', (one) => JSON.stringify(one).includes(shop));
      const operator = (await ground.get(secrets, 'c-operator-tls'))!;
      const byHand = { name: 'raftsman.mine', password: '', options: { noPassword: true }, hashedPassword: '' };
      await use(ground, operator, (etcd) => etcd.call(authMethods.userAdd, byHand));
      await volumeStore(ground, 's');
      await ground.create(kinds.snapshot, 'early', { clusterName: 'c', storeName: 's' });
      await ground.condition(kinds.snapshot, 'early', 'Complete', { status: 'True' });

      await old.delete();
      await old.apply({ access: [right('/shop/')] });
      await api.apply({ access: [right('/shop/a/'), right('/shop/ä/', 'Read')] });
      await json.apply({ access: [right('/shop/ä/')], authentication: 'Password' });
      const [again, certified, signed] = [await old.secret(), await api.secret(), await json.secret()];
      const unsigned = { ...signed, data: { ...signed.data, password: '' } };
      const table = () =>
        Promise.all(
          [certified, signed, unsigned, revoked, again].map(async (secret) =>
            (await Promise.all(['/shop/a/1', '/shop/ä/1', '/shop0'].map((key) => rightsOf(ground, secret, key)))).join(
              ' ',
            ),
          ),
        );
      const declared = ['rw r- --', '-- rw --', '-- -- --', '-- -- --', 'rw rw --'];
      expect(await table()).toEqual(declared);
      await ground.stopOperator();
      await ground.startOperator();
      expect(await restore(ground, 'back', { snapshotName: 'early' }, { cluster: { name: 'c' } })).toMatchObject(
        succeeded,
      );
      expect(await table()).toEqual(declared);
      expect([await api.secret(), await json.secret()]).toEqual([certified, signed]);

      await api.apply({ access: [right('/shop/a/', 'Read')] });
      await api.secret();
      expect((await table())[0]).toBe('r- -- --');
      await change({ allowedClients: [{ namespace: shop, ...right('/shop/', 'Read') }] });
      await json.reaches('NotAllowed');
      await until(async () => (await table()).join() === 'r- -- --,-- r- --,-- -- --,-- -- --,r- r- --');
      expect(await client.find(secrets, json.ref)).toEqual(signed);
      await change({ allowedClients: [{ namespace: shop, ...right('/shop/a/', 'Read') }] });
      await until(async () => (await table()).join() === `r- -- --${',-- -- --'.repeat(3)},r- -- --`);
      const { 'tls.crt': certificate, 'tls.key': _, ...kept } = signed.data!;
      expect((await json.losesCertificate()).data).toEqual(kept);
      await change({ allowedClients: [{ namespace: shop, ...right('/shop/') }] });
      const allowedAgain = await json.secret();
      expect(allowedAgain.data).toMatchObject(kept);
      expect(allowedAgain.data!['tls.crt']).not.toBe(certificate);
      for (const secret of [signed, allowedAgain]) expect(await rightsOf(ground, secret, '/shop/ä/1')).toBe('rw');
      expect((await use(ground, operator, (etcd) => etcd.call(authMethods.userList, {}))).users).toContain(byHand.name);
    };
    await server.on(`data-${type}`, story, { operator: { namespace: `${shop},${shop.replace('shop', 'data')}` } });
  },
);

test.concurrent('without TLS: a taken name, a new password, a clone, and an automatic restore', () =>
  server.on('plain', async (ground) => {
    const { client, namespace } = ground;
    const engine = { embedded: { users: { enabled: true } } };
    await ground.create(kinds.cluster, 'c', { ...roomy, engine });
    const [api, far] = [application(ground, namespace, 'api'), application(ground, namespace, 'far')];
    await far.apply({ cluster: { name: 'c', namespace: 'elsewhere' }, access: [right('/')] });
    await far.reaches('NamespaceNotWatched');
    const theirs = await client.create(secrets, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: api.ref,
      data: { password: btoa('mine') },
    });
    await api.apply({ access: [right('/')] });
    await api.reaches('NeedsPassword');
    await api.apply({ access: [right('/')], authentication: 'Password' });
    await api.reaches('NameTaken');
    expect(await client.get(secrets, api.ref)).toEqual(theirs);
    await client.delete(secrets, api.ref);
    await api.apply({ access: [right('/shop/')], authentication: 'Password' });
    const first = await api.secret();
    await client.delete(secrets, api.ref);
    const second = (await ground.until(secrets, 'api', Boolean))!;
    expect([await rightsOf(ground, first, '/shop/1'), await rightsOf(ground, second, '/shop/1')]).toEqual(['--', 'rw']);

    await volumeStore(ground, 's');
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    // Without TLS, the operator reaches the copy only if that has users.enabled too.
    await start({ server, namespace }, restoreCommand, 'restore c snapshot n --into clone --engine etcd').ended;
    await ground.condition(kinds.cluster, 'clone', 'UsersReady', { reason: 'Enabled' });
    expect(await rightsOf(ground, second, '/shop/1', 'clone-0')).toBe('--');

    await client.delete(kinds.cluster, { namespace, name: 'c' });
    await api.reaches('ClusterNotFound');
    await api.apply({ access: [right('/shop/', 'Read')], authentication: 'Password' });
    await ground.until(pods, 'c-0', (one) => !one);
    await client.delete(persistentVolumeClaims, { namespace, name: 'data-c-0' });
    await ground.until(persistentVolumeClaims, 'data-c-0', (one) => !one);
    ground.node.eraseDisk('data-c-0');
    await ground.create(kinds.cluster, 'c', { ...roomy, engine, autoRestore: { storeName: 's' } });
    expect(await api.secret()).toEqual(second);
    expect(await rightsOf(ground, second, '/shop/1')).toBe('r-');
    expect(await use(ground, second, (etcd) => valueAt(etcd, '/shop/1'))).toBe('x');
    const { restoreName } = (await ground.get(kinds.cluster, 'c'))!.status!.autoRestore!;
    const { status } = await ground.condition(kinds.restore, restoreName!, 'Complete', { status: 'True' });
    expect(status!.renewed).toBeUndefined();

    // A restore that creates a lost cluster again knows nothing of spec.engine, until the manifest is applied again.
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { engine: { embedded: { users: null } } } });
    await api.reaches('UsersOff');
    await until(async () => (await rightsOf(ground, second, '/shop/1')) === '--');
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { engine } });
    expect(await api.secret()).toEqual(second);
    expect(await rightsOf(ground, second, '/shop/1')).toBe('r-');
  }));

test.concurrent('a Secret follows its template, also when it is created again', () =>
  server.on('template', async (ground) => {
    await ground.create(kinds.cluster, 'c', { ...roomy, engine: { embedded: { users: { enabled: true } } } });
    const api = application(ground, ground.namespace, 'api');
    const spec = { access: [right('/shop/')], authentication: 'Password' };
    const secretTemplate = { labels: { team: 'shop' }, annotations: { 'example.org/copy': 'yes' } };
    await api.apply({ ...spec, secretTemplate });
    expect((await api.secret()).metadata).toMatchObject(secretTemplate);
    await ground.client.delete(secrets, api.ref);
    const again = (await ground.until(secrets, 'api', Boolean))!;
    expect(again.metadata).toMatchObject(secretTemplate);
    await api.apply(spec);
    const { metadata, data } = await api.secret();
    expect([metadata.labels?.['team'], metadata.annotations, data]).toEqual([undefined, undefined, again.data]);
  }));
