/**
 * When the operator writes the Secret of a RaftClient, and with what. Each write of its data can restart an
 * application.
 */
import { expect, test } from '@jest/globals';
import type { RaftClient } from '../../../../src/api/client.ts';
import type { RaftCluster } from '../../../../src/api/cluster.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import { ApiError } from '../../../../src/kube/errors.ts';
import type { Secret } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { encode } from '../../../../src/operator/tls/authority.ts';
import { textAt } from '../../../../src/operator/tls/inspect-secret.ts';
import { clientController } from '../../../../src/operator/users/clients/client-controller.ts';
import { DeclaredUsers } from '../../../../src/operator/users/clients/declared-users.ts';
import type { UsersTarget } from '../../../../src/operator/users/users-actions.ts';
import { contextOf, fakeDependencies } from '../../resources/fake-dependencies.ts';
import { clusterOf, condition, meta, view } from '../../resources/objects.ts';

const cluster = clusterOf('c', { tls: { mode: 'Disabled' }, engine: { embedded: { users: { enabled: true } } } });
const clientOf = (spec = {}) =>
  ({
    apiVersion,
    kind: 'RaftClient',
    metadata: meta('api'),
    spec: {
      cluster: { name: 'c' },
      authentication: 'Password',
      access: [{ prefix: '/shop/', permission: 'Read' }],
      ...spec,
    },
  }) as Live<RaftClient>;

/** One reconcile of an operator that has just started. `written` is undefined if it leaves the Secret alone. */
async function reconcile(
  client: Live<RaftClient>,
  there?: Secret,
  of: Live<RaftCluster> = cluster,
  hasService = true,
  api = {},
) {
  const result: { written?: Secret; status?: RaftClient['status']; events: string[] } = { events: [] };
  const write = async (_: unknown, object: Secret | RaftClient) => {
    if (object.kind === 'Secret') result.written = object as Secret;
    else result.status = (object as RaftClient).status;
    return object;
  };
  const patch = (_: unknown, __: unknown, { data }: { data: object }) => {
    const entries = Object.entries({ ...there?.data, ...data }).filter(([, value]) => value !== null);
    return write(_, { ...there!, data: Object.fromEntries(entries) });
  };
  const secrets = there ? view({ ...there, metadata: meta('api', there.metadata) } as never) : view();
  const services = hasService ? view({ metadata: meta('c-client') } as never) : view();
  const deps = fakeDependencies({
    client: { create: write, replace: write, patch, ...api },
    events: { record: (_: unknown, { reason }: { reason: string }) => result.events.push(reason) },
    views: { clients: view(client), clusters: view(of), secrets, services },
  });
  const declared = new DeclaredUsers(deps, () => {});
  const members = { names: async () => [], declare: async () => {} };
  await declared.follow({ cluster: of, users: members } as unknown as UsersTarget, () => {});
  await clientController(deps, declared).reconcile('default/api', contextOf(deps));
  return result;
}

test('a Secret of version 0.6 gains host, port and address only with its next change', async () => {
  const fresh = (await reconcile(clientOf())).written!;
  expect(textAt(fresh, 'address')).toBe('c-client.default.svc:2379');
  expect((await reconcile(clientOf(), fresh)).written).toBeUndefined();

  const { host: _host, port: _port, address: _address, ...old } = fresh.data!;
  const { written, status } = await reconcile(clientOf(), { ...fresh, data: old });
  expect(written).toBeUndefined();
  expect(status?.conditions?.[0]?.message).toBe('Secret "api" has endpoints, username, password');
  for (const key of ['endpoints', 'host'])
    expect((await reconcile(clientOf(), { ...fresh, data: { ...old, [key]: encode('x') } })).written?.data).toEqual(
      fresh.data,
    );
});

const certificate = { 'tls.crt': encode('certificate'), 'tls.key': encode('key') };
const usersOff = clusterOf('c', { tls: { mode: 'Disabled' } });

test.each<[string, Live<RaftClient>, Live<RaftCluster>]>([
  ['UsersOff', clientOf(), usersOff],
  ['NeedsPassword', clientOf({ authentication: 'Certificate' }), cluster],
])('a client that is refused with %s loses its certificate, and keeps its password', async (reason, client, of) => {
  const served = (await reconcile(clientOf())).written!;
  const { written, status } = await reconcile(client, { ...served, data: { ...served.data, ...certificate } }, of);
  expect([status?.conditions?.[0]?.reason, written?.data]).toEqual([reason, served.data]);
  expect((await reconcile(client, written, of)).written).toBeUndefined();
  expect((await reconcile(client, undefined, of)).written).toBeUndefined();
  expect((await reconcile(clientOf(), written)).status?.user).toBe(textAt(served, 'username'));
});

test('if Kubernetes refuses to remove the certificate, the status says so beside the cause', async () => {
  const served = (await reconcile(clientOf())).written!;
  const patch = () => Promise.reject(new ApiError('PATCH', 403, { message: 'a rule denies it' }));
  const there = { ...served, data: { ...served.data, ...certificate } };
  const { status } = await reconcile(clientOf(), there, usersOff, true, { patch });
  expect(status?.conditions?.[0]).toMatchObject({
    reason: 'UsersOff',
    message: expect.stringMatching(/users\.enabled .*Secret "api" still has its certificate.*a rule denies it/),
  });
});

const serving = { formed: true, clusterId: 'a1', conditions: [condition('Available', 'True', 'QuorumServes')] };
const withStatus = (status: object | undefined) => ({ ...cluster, status }) as Live<RaftCluster>;
const marked = clientOf({ restoreMarker: true });
const restored = { ...serving, clusterId: 'b2' };
const lock = (type: string) => ({ operation: { type, holder: 'RaftRestore/r', since: '2026-01-01T00:00:00Z' } });

test.each<[string, object | undefined, string | undefined, string | undefined]>([
  ['nothing has happened', serving, 'p1', undefined],
  ['the RaftClient has lost its status', serving, undefined, undefined],
  ['the RaftCluster has lost its status', undefined, 'p1', undefined],
  ['a restore still holds the lock', { ...restored, ...lock('Restore') }, 'p1', undefined],
  ['an alarm keeps clients out', { ...restored, alarms: [{ type: 'Shut' }] }, 'p1', undefined],
  ['the members with the new data do not serve', { ...restored, conditions: [] }, 'p1', undefined],
  ['the new cluster has not formed', { ...restored, formed: undefined }, 'p1', undefined],
  ['the new data are served', restored, 'p1', 'b2/p1'],
  ['they are served while members are added', { ...restored, ...lock('ScaleUp') }, 'p1', 'b2/p1'],
  ['keys were put back', serving, 'p2', 'a1/p2'],
])('restore-marker, if %s', async (_, status, lastPutBack, expected) => {
  const first = await reconcile({ ...marked, status: { lastPutBack: 'p1' } }, undefined, withStatus(serving));
  expect([textAt(first.written!, 'restore-marker'), first.status?.lastPutBack]).toEqual(['a1/p1', 'p1']);
  const { written } = await reconcile({ ...marked, status: { lastPutBack } }, first.written, withStatus(status));
  expect(written && textAt(written, 'restore-marker')).toBe(expected);
});

test('restore-marker waits for a first ID and for the Service of a new cluster, and leaves with its field', async () => {
  expect((await reconcile(marked, undefined, withStatus({}))).written).toBeUndefined();
  const first = (await reconcile(marked, undefined, withStatus(serving))).written;
  expect((await reconcile(marked, first, withStatus(restored), false)).written).toBeUndefined();
  const { 'restore-marker': _, ...others } = first!.data!;
  expect((await reconcile(clientOf(), first, withStatus(serving))).written?.data).toEqual(others);
});

test('the Secret follows its template, and keeps its data and the entries of others', async () => {
  const shaped = (labels: object, annotations: object) => clientOf({ secretTemplate: { labels, annotations } });
  const own = { 'app.kubernetes.io/managed-by': 'raftsman' };
  const client = shaped({ team: 'shop', tier: '1' }, { copy: 'yes' });
  const first = (await reconcile(client)).written!;
  expect(first.metadata).toMatchObject({ labels: { ...own, team: 'shop', tier: '1' }, annotations: { copy: 'yes' } });
  const { host: _host, port: _port, address: _address, ...data } = first.data!;
  const labels = { ...first.metadata.labels, copy: 'theirs' };
  const there = { ...first, data, metadata: { ...first.metadata, labels } };
  expect((await reconcile(client, there)).written).toBeUndefined();

  const second = (await reconcile(shaped({ team: 'bank' }, {}), there)).written!;
  expect([second.metadata.labels, second.data]).toEqual([{ ...own, team: 'bank', copy: 'theirs' }, data]);
  expect(second.metadata.annotations).not.toHaveProperty('copy');
  const { metadata } = (await reconcile(clientOf(), second)).written!;
  expect([metadata.labels, metadata.annotations]).toEqual([{ ...own, copy: 'theirs' }, {}]);
});

test.each([
  ['/shop/*', true],
  ['^/shop/', true],
  ['/shop/.+', true],
  ['/shop/[a-z]', true],
  ['/{shop,bank}/', true],
  ['/shop/', false],
  ['/$shop/a.b+c', false],
])('whether the prefix %s gets a warning, with one event', async (prefix, warns) => {
  const client = clientOf({ access: [{ prefix, permission: 'Read' }] });
  const { written, status, events } = await reconcile(client);
  const ready = status?.conditions?.[0];
  expect([ready?.status, ready?.message.includes('looks like a pattern')]).toEqual(['True', warns]);
  expect(events).toEqual(warns ? ['PrefixLikePattern'] : []);
  expect((await reconcile({ ...client, status }, written)).events).toEqual([]);
});
