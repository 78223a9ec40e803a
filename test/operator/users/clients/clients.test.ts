/** The rules for RaftClients, without members or an API server. */
import { expect, test } from '@jest/globals';
import type { RaftClient } from '../../../../src/api/client.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import { EngineError } from '../../../../src/base/engine-error.ts';
import type { DeclaredUser } from '../../../../src/engines/engine.ts';
import type { Secret } from '../../../../src/kube/kinds.ts';
import { type Live, ownedBy } from '../../../../src/kube/objects.ts';
import { listClients } from '../../../../src/operator/clusters/managed/list-clients.ts';
import {
  findRefusal,
  isDeclaredName,
  treatClient,
  userNameOf,
} from '../../../../src/operator/users/clients/admit-client.ts';
import { clientController } from '../../../../src/operator/users/clients/client-controller.ts';
import { certify, clientSecret } from '../../../../src/operator/users/clients/client-secret.ts';
import { DeclaredUsers } from '../../../../src/operator/users/clients/declared-users.ts';
import type { UsersTarget } from '../../../../src/operator/users/users-actions.ts';
import { contextOf, fakeDependencies } from '../../resources/fake-dependencies.ts';
import { clusterOf, condition, memberPod, meta, now, view } from '../../resources/objects.ts';
import { life } from '../../tls/life.ts';
import { DAY } from '../../tls/secrets.ts';

const asks = (prefix: string, permission = 'ReadWrite') => ({ access: [{ prefix, permission }] });
const password = { authentication: 'Password' };
const users = { enabled: true };
const etcd = { engine: { type: 'Etcd', version: '3.6.8', etcd: { users } } };
const allowedClients = [
  { namespace: 'shop', prefix: '/shop/', permission: 'ReadWrite' },
  { namespace: 'shop', prefix: '/all/', permission: 'Read' },
  { namespace: 'bank', prefix: '/bank/', permission: 'ReadWrite' },
];
const clusterWith = (spec = {}, name = 'c') =>
  clusterOf(name, { tls: { mode: 'Managed' }, engine: { embedded: { users } }, allowedClients, ...spec });
const clientOf = (name: string, spec = {}, metadata = {}) =>
  ({
    apiVersion,
    kind: 'RaftClient',
    metadata: meta(name, { namespace: 'shop', ...metadata }),
    spec: { cluster: { name: 'c', namespace: 'default' }, authentication: 'Certificate', ...asks('/shop/'), ...spec },
  }) as Live<RaftClient>;

test.each<[string, RaftClient, object, string | undefined]>([
  ['the allowed prefix', clientOf('a'), {}, undefined],
  ['a longer prefix', clientOf('a', asks('/shop/a', 'Read')), {}, undefined],
  ['a shorter prefix', clientOf('a', asks('/shop')), {}, 'NotAllowed'],
  ['reading where that is allowed', clientOf('a', asks('/all/', 'Read')), {}, undefined],
  ['writing there', clientOf('a', asks('/all/')), {}, 'NotAllowed'],
  [
    "also another namespace's prefix",
    clientOf('a', { access: [...asks('/shop/').access, ...asks('/bank/').access] }),
    {},
    'NotAllowed',
  ],
  ['a namespace that is not listed', clientOf('a', {}, { namespace: 'shop2' }), {}, 'NotAllowed'],
  ["the cluster's namespace", clientOf('a', asks('/'), { namespace: 'default' }), {}, undefined],
  ['users that are not set', clientOf('a'), { engine: {} }, 'UsersOff'],
  ['users that are off', clientOf('a'), { engine: { embedded: { users: { enabled: false } } } }, 'UsersOff'],
  ['an external cluster', clientOf('a'), { external: { endpoints: [] } }, 'ClusterIsExternal'],
  ["a password for etcd, beside a user with the cluster's name", clientOf('a', password), etcd, 'UserNamedAsCluster'],
  ['a certificate there', clientOf('a'), etcd, undefined],
  ['a password for the embedded engine there', clientOf('a', password), {}, undefined],
])('what is refused: %s', (_, client, spec, reason) => {
  const { why, shortfall } = treatClient(client, clusterWith(spec), ['root', 'c']);
  expect((why ?? shortfall)?.reason).toBe(reason);
});

const tooMuch = { access: ['/shop/', '/all/', '/bank/'].flatMap((prefix) => asks(prefix).access) };
test.each<[string, object, object, string, string]>([
  ['a part is allowed', tooMuch, {}, 'follows', 'NotAllowed'],
  ['nothing is allowed', asks('/bank/'), {}, 'goes', 'NotAllowed'],
  ['users are off', tooMuch, { engine: {} }, 'goes', 'UsersOff'],
  ['it needs a password', tooMuch, { tls: { mode: 'Secrets' } }, 'goes', 'NeedsPassword'],
  ["a user has the cluster's name", { ...tooMuch, ...password }, etcd, 'goes', 'UserNamedAsCluster'],
])('the user and the Secret of a client that asks for too much, if %s', (_, ofClient, spec, fate, reason) => {
  const { user, secret, why, shortfall } = treatClient(clientOf('a', ofClient), clusterWith(spec), ['c']);
  const ofSecret = fate === 'goes' ? 'losesCertificate' : fate;
  expect([user, secret, (why ?? shortfall)?.reason]).toEqual([fate, ofSecret, reason]);
});

test('a client with unknown fields also loses its certificate when its allowance ends', () => {
  const client = clientOf('a', asks('/bank/'), { unknownFields: 'spec.field was dropped' });
  expect(treatClient(client, clusterWith(), [])).toMatchObject({ user: 'goes', secret: 'losesCertificate' });
});

test('the status names each refused entry, and what the client gets', () => {
  expect(treatClient(clientOf('a', tooMuch), clusterWith(), []).shortfall?.message).toContain(
    '{namespace: shop, prefix: "/all/", permission: ReadWrite}, {namespace: shop, prefix: "/bank/", permission: ReadWrite}. Until then it gets only "/shop/" (ReadWrite), "/all/" (Read)',
  );
});

test('before the members are asked, a status changes only if the owner has changed the rights', async () => {
  const wide = [{ namespace: 'shop', prefix: '/', permission: 'ReadWrite' }];
  const asking = clientOf('api', tooMuch, { generation: 1 });
  const said = `${treatClient(asking, clusterWith(), []).shortfall?.message}. Secret "api" has endpoints`;
  const writtenAfter = async (ready: object, allowed: object[]) => {
    const status = { observedGeneration: 1, user: userNameOf(asking, undefined), conditions: [ready] };
    const client = { ...asking, status } as Live<RaftClient>;
    const cluster = { ...clusterWith({ allowedClients: allowed }), status: { formed: true } };
    const secret = { metadata: meta('api', { namespace: 'shop', ownerReferences: [ownedBy(client)] }), data: {} };
    const written: RaftClient[] = [];
    const deps = fakeDependencies({
      client: { replace: async (_: unknown, one: RaftClient) => written[written.push(one) - 1] },
      views: { clients: view(client), clusters: view(cluster as never), secrets: view(secret as never) },
    });
    await clientController(deps, new DeclaredUsers(deps, () => {})).reconcile('shop/api', contextOf(deps));
    return findCondition(written[0]?.status?.conditions, 'Ready')?.reason;
  };
  const [whole, partial] = [
    condition('Ready', 'True', 'SecretReady'),
    { ...condition('Ready', 'False', 'NotAllowed'), message: said },
  ];
  expect([await writtenAfter(whole, wide), await writtenAfter(partial, allowedClients)]).toEqual([
    undefined,
    undefined,
  ]);
  expect(await writtenAfter(whole, allowedClients)).toBe('NotAllowed');
  expect(await writtenAfter(partial, allowedClients.slice(0, 1))).toBe('NotAllowed');
  expect(await writtenAfter(partial, wide)).toBe('ClusterNotReady');
});

test.each(['root', 'raftsman-operator'])('nobody is told to delete the user %s', (name) => {
  expect(findRefusal(clientOf('a', password), clusterWith(etcd, name), [name])?.message).toMatch(/another name$/);
});

test('each RaftClient and each password has its own user, whose name fits into a certificate', () => {
  const [first, second] = [clientOf('a'.repeat(253)), clientOf('a'.repeat(253), {}, { uid: 'new' })];
  const names = [
    userNameOf(first, undefined),
    userNameOf(second, undefined),
    userNameOf(first, 'x'),
    userNameOf(first, 'y'),
  ];
  expect(new Set(names).size).toBe(4);
  expect(names.filter((name) => name.length > 64 || !isDeclaredName(name))).toEqual([]);
  expect(['root', 'raftsman-operator', 'c-client', 'raftsman.shop.api'].filter(isDeclaredName)).toEqual([]);
});

test.each(['Secrets', 'CertManager'])(
  "mode %s gives a password and the CA, and never the operator's key",
  async (mode) => {
    const [cluster, client] = [clusterWith({ tls: { mode } }), clientOf('a', password)];
    expect(findRefusal(clientOf('a'), cluster, [])?.reason).toBe('NeedsPassword');
    expect(findRefusal(client, cluster, [])).toBeUndefined();
    const deps = fakeDependencies({
      certificates: { of: () => ({ kind: 'on', credentials: { ca: 'CA', cert: 'C', key: 'K' } }) },
    });
    const admitted = { client, cluster, user: { name: 'u', password: 'p', access: [] }, there: undefined };
    const { files } = (await certify(deps, admitted, now, contextOf(deps).signal))!;
    expect(clientSecret(admitted, files).data).toEqual({
      endpoints: btoa('https://c-client.default.svc:2379'),
      host: btoa('c-client.default.svc'),
      port: btoa('2379'),
      address: btoa('c-client.default.svc:2379'),
      'ca.crt': btoa('CA'),
      username: btoa('u'),
      password: btoa('p'),
    });
  },
);

test('rights end before users are added, a refused user holds up no other, and at rest members are not asked', async () => {
  const deps = fakeDependencies({ views: { clients: view(clientOf('bad'), clientOf('new'), clientOf('old')) } });
  const declared = new DeclaredUsers(deps, () => {});
  const present = new Set(['old', 'gone'].map((name) => userNameOf(clientOf(name), undefined)));
  const calls: string[] = [];
  let refuses = true;
  const members = {
    async names() {
      calls.push('list');
      return [...present];
    },
    async remove(_: unknown, name: string) {
      calls.push(`-${name.split('.')[2]}`);
      present.delete(name);
    },
    async declare(_: unknown, { name }: DeclaredUser) {
      calls.push(`+${name.split('.')[2]}`);
      if (refuses && name.includes('.bad.')) throw new EngineError('ENGINE_REFUSED', 'no');
      present.add(name);
    },
  };
  const asked = { cluster: clusterWith(), users: members } as unknown as UsersTarget;
  const follow = () => declared.follow(asked, () => {}).then(() => calls.splice(0).join(' '));
  expect(await follow()).toBe('list -gone +old +bad +new');
  refuses = false;
  expect([await follow(), await follow()]).toEqual(['list +bad', '']);
});

const served = { conditions: [condition('UsersReady', 'True', 'Enabled')] };
test.each<[string, string, object | undefined, { spec?: object; status?: object; isRenewed?: true }]>([
  ['is deleted', 'record change', undefined, {}],
  ['gets a narrower prefix', 'record change', asks('/shop/a/'), {}],
  ['loses only the right to write', 'change', asks('/shop/', 'Read'), {}],
  ['is deleted from an embedded cluster', 'change', undefined, { spec: {} }],
  ['comes back with a restore', 'change', undefined, { isRenewed: true }],
  ['is in the backup of a new cluster', 'change', undefined, { status: {} }],
  [
    'is refused, since users are off',
    'change',
    {},
    { spec: { engine: { ...etcd.engine, etcd: { users: { enabled: false } } } } },
  ],
])(
  'the pods of an etcd are recorded before a right to read ends: a client that %s gives "%s"',
  async (_, wanted, asked, given) => {
    const { spec = etcd, status = served, isRenewed } = given;
    const cluster = { ...clusterWith(spec), status } as never;
    const calls: string[] = [];
    const pod = memberPod('c', 0);
    const replace = async (_: unknown, written: { status: object }) => {
      expect(written.status).toEqual({ ...status, openWatches: { pods: [pod.metadata.uid] } });
      calls.push('record');
      return written;
    };
    const clients = asked ? view(clientOf('api', asked)) : view();
    const deps = fakeDependencies({
      client: { replace },
      views: { clients, clusters: view(cluster), pods: view(pod) },
    });
    const change = async () => calls.push('change');
    const members = {
      names: async () => [userNameOf(clientOf('api'), undefined)],
      accessOf: async () => asks('/shop/').access,
      remove: change,
      declare: change,
    };
    await new DeclaredUsers(deps, () => {}).follow({ cluster, users: members, isRenewed } as never, () => {});
    expect(calls.join(' ')).toBe(wanted);
  },
);

test('a certificate lasts as long as its CA, unless certificateDays is changed', async () => {
  const authority = life();
  authority.live(now.getTime());
  const client = clientOf('api');
  const owned = meta('c-ca', { ownerReferences: [ownedBy(clusterWith())] });
  const secrets = view({ ...authority.secrets.authority, metadata: owned } as never);
  const deps = fakeDependencies({ views: { secrets } });
  async function issue(certificateDays: number, day: number, there?: Live<Secret>) {
    const cluster = clusterWith({ tls: { managed: { certificateDays } } });
    const admitted = { client, cluster, user: { name: 'u', password: undefined, access: [] }, there };
    const at = new Date(now.getTime() + day * DAY);
    const { files, expiresAt } = (await certify(deps, admitted, at, contextOf(deps).signal))!;
    const secret = clientSecret(admitted, files) as Live<Secret>;
    return { secret, ends: Math.round((expiresAt! - now.getTime()) / DAY) };
  }
  const [long, short] = [await issue(90, 0), await issue(89, 0)];
  expect([long.ends, short.ends]).toEqual([3650, 89]);
  expect(await issue(90, 3000, long.secret)).toEqual(long);
  // An upgrade changes no Secret before its renewal, but a shorter lifetime does.
  expect(await issue(90, 58, short.secret)).toEqual(short);
  expect((await issue(90, 60, short.secret)).ends).toBe(3650);
  expect((await issue(60, 1, long.secret)).ends).toBe(61);
});

test('B1: the users of a watched namespace stay while it cannot be read', async () => {
  const present = new Set(
    ['shop', 'other'].map((namespace) => userNameOf(clientOf('api', {}, { namespace }), undefined)),
  );
  const members = { names: async () => [...present], remove: async (_: unknown, name: string) => present.delete(name) };
  const asked = { cluster: clusterWith(), users: members } as unknown as UsersTarget;
  let isReadable = false;
  const declared = new DeclaredUsers({ ...fakeDependencies(), isReadable: () => isReadable }, () => {});
  await declared.follow(asked, () => {});
  expect([...present]).toEqual([expect.stringMatching(/^raftsman\.shop\./)]);
  isReadable = true;
  await declared.follow(asked, () => {});
  expect([...present]).toEqual([]);
});

const dropped = { unknownFields: 'spec.field was dropped' };
test.each<[string, object, object, object, boolean]>([
  ['the cluster has lost allowedClients', {}, { allowedClients: undefined }, dropped, true],
  ['the cluster has lost users.enabled', {}, { engine: {} }, dropped, true],
  ['the client has lost a field, and needs a password now', dropped, { tls: { mode: 'Secrets' } }, {}, true],
  // A tenant can write managedFields, and so claim that a field was dropped.
  [
    "the client has lost a field, and the cluster's owner ends the allowance",
    dropped,
    { allowedClients: [] },
    {},
    false,
  ],
])('no Secret is deleted, and only the owner ends a user, if %s', async (_, ofClient, spec, ofCluster, stays) => {
  const [client, known] = [clientOf('api', {}, ofClient), clusterWith(spec)];
  const cluster = { ...known, metadata: { ...known.metadata, ...ofCluster } };
  const secret = { metadata: meta('api', { namespace: 'shop', ownerReferences: [ownedBy(client)] }), data: {} };
  const deleted: string[] = [];
  const deps = fakeDependencies({
    client: {
      delete: async (_: unknown, { name }: { name: string }) => deleted.push(name),
      replace: async () => client,
    },
    views: { clients: view(client), clusters: view(cluster), secrets: view(secret as never) },
  });
  const declared = new DeclaredUsers(deps, () => {});
  const [own, ofDeleted] = [
    userNameOf(client, undefined),
    userNameOf(clientOf('api', {}, { uid: 'earlier' }), undefined),
  ];
  const present = new Set([own, ofDeleted]);
  const members = {
    accessOf: async () => client.spec.access,
    names: async () => [...present],
    remove: async (_: unknown, name: string) => present.delete(name),
  };
  await declared.follow({ cluster, users: members } as unknown as UsersTarget, () => {});
  await clientController(deps, declared).reconcile('shop/api', contextOf(deps));
  expect([[...present], deleted]).toEqual([stays ? [own] : [], []]);
});

test('a client with unknown fields loses the rights that the owner ends, also those that its spec no longer names', async () => {
  const client = clientOf('api', { access: [...asks('/shop/').access, ...asks('/all/new/', 'Read').access] }, dropped);
  const declared = new DeclaredUsers(fakeDependencies({ views: { clients: view(client) } }), () => {});
  let access: unknown = [...asks('/shop/a/').access, ...asks('/all/old/').access, ...asks('/bank/').access];
  const members = {
    names: async () => [userNameOf(client, undefined)],
    accessOf: async () => access,
    declare: async (_: unknown, user: DeclaredUser) => (access = user.access),
  };
  await declared.follow({ cluster: clusterWith(), users: members } as unknown as UsersTarget, () => {});
  expect(access).toEqual([...asks('/shop/a/').access, ...asks('/all/old/', 'Read').access]);
});

test("a cluster's list is bounded, begins with trouble, and has no clients of other namespaces", () => {
  const status = { conditions: [condition('Ready', 'True', 'SecretReady')] };
  const ready = Array.from({ length: 60 }, (_, at) => ({ ...clientOf(`a${at}`), status }));
  const all = [...ready, clientOf('z'), clientOf('a', {}, { namespace: 'other' })];
  const list = (clients: RaftClient[]) => listClients(clusterWith(), clients, (namespace) => namespace !== 'bank')!;
  expect(list(all)).toMatchObject({ total: 61, ready: 60, message: expect.stringContaining('in bank get no Secret') });
  expect([list(all).listed.length, list(all).listed[0]?.name]).toEqual([50, 'z']);
  expect(list(all.toReversed())).toEqual(list(all));
  expect(listClients(clusterWith(), [], () => true)).toBeUndefined();
});
