/**
 * A RaftClient and its cluster's `allowedClients` change one after the other, as Git applies them, while the
 * application writes.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import { type Secret, secrets } from '../../../../src/kube/kinds.ts';
import { textAt } from '../../../../src/operator/tls/inspect-secret.ts';
import { until } from '../../../setup/until.ts';
import { put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane } from '../../resources/plane.ts';
import { roomy } from '../../restores/changes/archiving.ts';
import { application, right, rightsOf, use } from './application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('asking-for-more');
});
afterAll(() => server?.stop());

const users = { enabled: true };
const engines = [
  { type: 'Embedded', embedded: { users } },
  { type: 'Etcd', version: versions.etcd, etcd: { users } },
];
const [shop, carts, flags, bank] = [right('/shop/'), right('/shop/carts/'), right('/flags/'), right('/bank/')];

/** A cluster, and a password client of another namespace that has `/shop/`. */
async function setUp(ground: Ground, tenant: string, engine: object) {
  const { client, namespace } = ground;
  const api = application(ground, tenant, 'api');
  const ask = (...access: object[]) => api.apply({ access, authentication: 'Password' });
  const allow = (...rights: object[]) => {
    const allowedClients = rights.map((one) => ({ namespace: tenant, ...one }));
    return client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { allowedClients } });
  };
  await ground.create(kinds.cluster, 'c', { ...roomy, tls: {}, engine });
  await allow(shop);
  await ask(shop);
  const secret = await api.secret();
  const keys = ['/shop/carts/1', '/shop/1', '/flags/1', '/bank/1'];
  const rights = async () => (await Promise.all(keys.map((key) => rightsOf(ground, secret, key)))).join(' ');
  const gets = (expected: string) =>
    until(`the rights ${expected}`, async () => (await rights()) === expected, { seen: rights });
  return { api, ask, allow, secret, gets };
}

async function onTwoNamespaces(name: string, story: (ground: Ground, tenant: string) => Promise<void>) {
  const tenant = await server.namespace(`shop-${name}`);
  const operator = { namespace: `${tenant},${tenant.replace('shop', 'data')}` };
  await server.on(`data-${name}`, (ground) => story(ground, tenant), { operator });
}

/** Writes over one connection, one write after the other, until `work` ends. Resolves to the errors. */
function writingDuring(ground: Ground, secret: Secret, work: () => Promise<void>): Promise<string[]> {
  return use(ground, secret, async (etcd) => {
    const errors = new Set<string>();
    const write = () => put(etcd, '/shop/carts/1', 'x').catch((error: Error) => errors.add(error.message));
    let isOver = false;
    await write();
    const writing = (async () => {
      while (!isOver) await write();
    })();
    await work().finally(() => {
      isOver = true;
      return writing;
    });
    return [...errors];
  });
}

test.concurrent.each(engines)('$type: a password client writes all along, whichever object changes first', (engine) =>
  onTwoNamespaces(engine.type.toLowerCase(), async (ground, tenant) => {
    const { api, ask, allow, secret, gets } = await setUp(ground, tenant, engine);
    const errors = await writingDuring(ground, secret, async () => {
      await ask(shop, flags);
      expect(await api.reaches('NotAllowed')).toContain(
        `{namespace: ${tenant}, prefix: "/flags/", permission: ReadWrite}`,
      );
      expect(await ground.client.find(secrets, api.ref)).toEqual(secret);
      await gets('rw rw -- --');
      await ground.until(kinds.cluster, 'c', (one) => one?.status?.clients?.listed[0]?.reason === 'NotAllowed');
      await ground.stopOperator();
      await ground.startOperator();
      await allow(shop, flags);
      await api.secret();
      await gets('rw rw rw --');

      await allow(shop, flags, bank);
      await ask(shop, flags, bank);
      await api.secret();
      await gets('rw rw rw rw');

      // The right to write moves from one range to another.
      await allow(right('/shop/', 'Read'), carts, right('/flags/', 'Read'));
      await gets('rw r- r- --');
      await api.reaches('NotAllowed');
      const user = textAt(secret, 'username');
      await until(async () => (await ground.client.get(kinds.client, api.ref)).status?.user === user);
    });
    expect(errors).toEqual([]);
    expect(await ground.client.find(secrets, api.ref)).toEqual(secret);

    await allow(right('/other/'));
    await gets('-- -- -- --');
    await api.losesCertificate();
  }),
);

test.concurrent.each(engines)(
  '$type: a client with unknown fields gains nothing, and loses what the owner ends',
  (engine) =>
    onTwoNamespaces(`unknown-${engine.type.toLowerCase()}`, async (ground, tenant) => {
      const { api, ask, allow, secret, gets } = await setUp(ground, tenant, engine);
      await allow(shop, flags);
      await ask(shop, flags);
      await gets('rw rw rw --');
      const fieldsV1 = { 'f:spec': { 'f:later': {} } };
      const managedFields = [{ manager: 'tenant', operation: 'Apply', apiVersion, fieldsType: 'FieldsV1', fieldsV1 }];
      await ground.client.patch(kinds.client, api.ref, { metadata: { managedFields } });
      await api.reaches('SpecNotKnown');

      // Its spec no longer names /flags/, which its user still has.
      await ground.client.patch(kinds.client, api.ref, { spec: { access: [shop, bank] } });
      await api.reaches('NotAllowed');
      await ground.stopOperator();
      await allow(shop, bank);
      await ground.startOperator();
      await gets('rw rw -- --');
      await api.reaches('SpecNotKnown');
      await allow(right('/shop/', 'Read'), carts, bank);
      await gets('rw r- -- --');
      await allow();
      await gets('-- -- -- --');
      expect(textAt(await api.losesCertificate(), 'password')).toBe(textAt(secret, 'password'));
    }),
);
