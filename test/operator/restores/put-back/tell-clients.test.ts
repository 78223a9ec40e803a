import { expect, test } from '@jest/globals';
import type { RaftClient } from '../../../../src/api/client.ts';
import { selectsKeysOf } from '../../../../src/operator/resources/clients/affected-clients.ts';
import { tellClients } from '../../../../src/operator/restores/put-back/tell-clients.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { clusterOf, meta, view } from '../../resources/objects.ts';

const clientOf = (name: string, prefix: string, restoreMarker?: boolean, status?: object) =>
  ({ metadata: meta(name), spec: { access: [{ prefix, permission: 'Read' }], restoreMarker }, status }) as never;

test.each<[object, string, boolean]>([
  [{ keys: { prefix: '/shop/a' } }, '/shop/', true],
  [{ keys: { prefix: '/' } }, '/shop/', true],
  [{ keys: { prefix: '/shopping' } }, '/shop/', false],
  [{ keys: { names: ['/bank/1', '/shop/1'] } }, '/shop/', true],
  [{ keys: { names: ['/shop'] } }, '/shop/', false],
  [{ objects: {} }, '/registry/pods/', true],
  [{ objects: {} }, '/vault/', false],
  [{ objects: { etcdPrefix: '/tenant' } }, '/tenant/', true],
])('whether %j selects keys below %s', (target, prefix, expected) => {
  expect(selectsKeysOf(target as never, clientOf('a', prefix), undefined)).toBe(expected);
});

test.each<[string, object, boolean]>([
  ['/shop/a', {}, true],
  ['/bank/', {}, false],
  ['/bank/', { unknownFields: 'spec.allowedClients was dropped' }, true],
])(
  'whether %s has keys of a client that asks for all and may read /shop/, in a cluster with %j',
  (prefix, more, expected) => {
    const client = { ...(clientOf('a', '/') as RaftClient), metadata: meta('a', { namespace: 'shop' }) };
    const known = clusterOf('c', { allowedClients: [{ namespace: 'shop', prefix: '/shop/', permission: 'Read' }] });
    const cluster = { ...known, metadata: { ...known.metadata, ...more } };
    expect(selectsKeysOf({ keys: { prefix } } as never, client, cluster)).toBe(expected);
  },
);

const completionTime = '2026-01-01T00:00:00Z';
test.each<[string, object, string[]]>([
  ['has ended, and may have written', { completionTime, putBack: { mayHaveWritten: true } }, ['asks']],
  ['still writes', { putBack: { mayHaveWritten: true } }, []],
  ['has ended before it wrote', { completionTime, putBack: {} }, []],
])('which clients learn of a put-back that %s', async (_, status, expected) => {
  const metadata = meta('back');
  const clients = view(
    clientOf('asks', '/shop/', true),
    clientOf('asks-not', '/shop/'),
    clientOf('elsewhere', '/bank/', true),
    clientOf('knows', '/shop/', true, { lastPutBack: metadata.uid }),
  );
  const told: RaftClient[] = [];
  const replace = async (_: unknown, client: RaftClient) => told[told.push(client) - 1];
  const spec = { target: { keys: { clusterName: 'c', prefix: '/shop/' } } };
  await tellClients(fakeDependencies({ client: { replace }, views: { clients } }), { metadata, spec, status } as never);
  expect(told.map((one) => [one.metadata.name, one.status?.lastPutBack])).toEqual(
    expected.map((name) => [name, metadata.uid]),
  );
});
