/**
 * RaftClients while older CRDs drop a field, as `helm rollback` makes them do. With a real API server and a real
 * member.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { secrets } from '../../../../src/kube/kinds.ts';
import { installKinds, without } from '../../../api/install-kinds.ts';
import { until } from '../../../setup/until.ts';
import { kinds, type Plane, plane } from '../../resources/plane.ts';
import { roomy } from '../../restores/changes/archiving.ts';
import { application, right, rightsOf } from './application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('clients-rollback', { alone: true });
});
afterAll(() => server?.stop());

test('a dropped allowedClients revokes nothing, and a deleted RaftClient loses its rights all the same', async () => {
  const shop = await server.namespace('shop');
  await server.on(
    'data',
    async (ground) => {
      const { client, namespace } = ground;
      const ref = { namespace, name: 'c' };
      const allowedClients = [{ namespace: shop, ...right('/shop/') }];
      const engine = { embedded: { users: { enabled: true } } };
      await ground.create(kinds.cluster, 'c', { ...roomy, tls: {}, engine, allowedClients });
      const named = (name: string) => application(ground, shop, name);
      const [api, json, gone] = [named('api'), named('json'), named('gone')];
      for (const one of [api, gone]) await one.apply({ access: [right('/shop/')] });
      await json.apply({ access: [right('/shop/')], authentication: 'Password' });
      const before = [await api.secret(), await json.secret(), await gone.secret()];
      const rights = async () => (await Promise.all(before.map((one) => rightsOf(ground, one, '/shop/1')))).join(' ');

      let writes = 0;
      /** The older operator writes a status, and Kubernetes stores the object without the field. */
      async function rollBackAndForward(): Promise<void> {
        await ground.stopOperator();
        await installKinds(client, (crd) => without(crd, ['allowedClients']));
        await until(async () => {
          const written = await client.patch(
            kinds.cluster,
            ref,
            { status: { term: ++writes } },
            { subresource: 'status' },
          );
          return !('allowedClients' in written.spec);
        });
        await installKinds(client);
        await ground.startOperator();
      }

      await rollBackAndForward();
      for (const one of [api, json])
        expect(await one.reaches('SpecNotKnown')).toContain('spec.allowedClients was dropped');
      await gone.delete();
      await until(async () => (await rights()).endsWith('--'));
      expect(await rights()).toBe('rw rw --');
      expect([await client.get(secrets, api.ref), await client.get(secrets, json.ref)]).toEqual(before.slice(0, 2));

      await until(
        async () => 'allowedClients' in (await client.patch(kinds.cluster, ref, { spec: { allowedClients } })).spec,
      );
      expect([await api.secret(), await json.secret()]).toEqual(before.slice(0, 2));
      expect(await rights()).toBe('rw rw --');

      // The cluster's owner chooses to continue without the field, which changes no generation.
      await rollBackAndForward();
      await api.reaches('SpecNotKnown');
      await client.patch(kinds.cluster, ref, { metadata: { managedFields: [{}] } });
      await api.reaches('NotAllowed');
      await until(async () => (await rights()) === '-- -- --');
      await api.losesCertificate();
    },
    { operator: { namespace: `${shop},${shop.replace('shop', 'data')}` } },
  );
});
