/** Several installations of the operator that watch the same objects. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { EVERYWHERE_LEASE, NAMESPACE_LEASE } from '../../../src/api/operator-leases.ts';
import { createLog } from '../../../src/base/log.ts';
import { createClient } from '../../../src/kube/client.ts';
import { type Event, events, leases, statefulSets } from '../../../src/kube/kinds.ts';
import type { ObjectRef } from '../../../src/kube/objects.ts';
import { ARCHIVE_FINALIZER } from '../../../src/operator/resources/stores/expired-snapshots.ts';
import { createOperator } from '../../../src/operator/start/operator.ts';
import { letGo } from '../../../src/operator/start/uninstall.ts';
import { type FaultProxy, faultProxy } from '../../kube/fault-proxy.ts';
import { until } from '../../setup/until.ts';
import { kinds, type Plane, patience, plane, small } from '../resources/plane.ts';
import { type StandInNode, standInNode } from '../resources/stand-in-node.ts';

let server: Plane;
let installations: Installation[] = [];
const nodes: StandInNode[] = [];

beforeAll(async () => {
  server = await plane('several-operators', { alone: true });
});

afterEach(async () => {
  // An operator that ended with an error has failed this test. The next one must not fail as well.
  await Promise.allSettled(installations.splice(0).map((one) => one.stop()));
  await Promise.all(nodes.splice(0).map((one) => one.stop()));
  // Without a node these members would never run another image, and an operator updates only a few clusters at a time.
  for (const { metadata } of (await server.client.listAll(kinds.cluster)).items)
    await server.client.delete(kinds.cluster, metadata as Required<ObjectRef>);
  // All operators have ended, so those of the next test need not wait for their Leases.
  const { items } = await server.client.listAll(leases);
  for (const { metadata } of items)
    if ([NAMESPACE_LEASE, EVERYWHERE_LEASE.name].includes(metadata.name))
      await server.client.delete(leases, metadata as Required<ObjectRef>);
});

afterAll(async () => {
  await server?.stop();
});

/** Long enough for a busy machine. An operator that ends releases its Lease, so no other one waits that long. */
const leader = { leaseDurationMs: 60_000, renewDeadlineMs: 50_000, retryPeriodMs: 500 };

let made = 0;
let started = 0;
const fresh = (name: string) => server.namespace(`${name}-${++made}`);

interface Installation {
  readonly name: string;
  readonly proxy: FaultProxy;
  readonly log: string[];
  ready(): Promise<string>;
  metrics(): Promise<string>;
  /** Makes the operator reconcile the cluster, and resolves when it has. */
  look(namespace: string): Promise<void>;
  /** Its writes in a namespace since the last `proxy.forget`, without events and Leases. */
  writes(namespace: string): readonly string[];
  stop(): Promise<void>;
}

async function installation(home: string, name: string, image: string, namespace?: string): Promise<Installation> {
  const proxy = await faultProxy(server.connection);
  const client = createClient(proxy.connection);
  const stop = new AbortController();
  const log: string[] = [];
  let url = '';
  const operator = await createOperator({
    client,
    log: createLog({ level: 'info', write: (line) => log.push(line) }),
    settings: { image, imagePullPolicy: 'Never', operator: `${home}/${name}` },
    leader: { namespace: home, name: `${name}-operator`, identity: `${name}-pod-${++started}`, ...leader },
    patience,
    settleMs: 0,
    httpAddress: '127.0.0.1:0',
    listening: (at) => {
      url = at;
    },
    fetchProgress: async () => '{}',
    ...(namespace === undefined ? {} : { namespace }),
  });
  const done = operator.start(stop.signal);
  // `stop` reports a failure. Until then it must not count as an unhandled rejection.
  done.catch(() => {});
  const read = async (path: string) => (await fetch(`${url}${path}`)).text();
  const reconciles = async () => {
    const counted = operator.manager.metrics.getSingleMetric('raftsman_reconciles_total');
    const { values } = await counted!.get();
    return values.filter(({ labels }) => labels['controller'] === 'cluster').reduce((sum, { value }) => sum + value, 0);
  };
  const one: Installation = {
    name: `${home}/${name}`,
    proxy,
    log,
    ready: () => read('/readyz'),
    metrics: () => read('/metrics'),
    async look(where) {
      const before = await reconciles();
      operator.manager.enqueue('cluster', `${where}/demo`);
      await until(async () => (await reconciles()) > before);
    },
    writes: (where) =>
      proxy.asked
        .filter(({ method, path }) => method !== 'GET' && path.includes(`/namespaces/${where}/`))
        .map(({ method, path }) => `${method} ${path}`)
        .filter((request) => !/\/(events|leases)(\/|$)/.test(request)),
    async stop() {
      installations = installations.filter((other) => other !== one);
      stop.abort();
      try {
        await done;
      } finally {
        client.close();
        await proxy.close();
      }
    },
  };
  installations.push(one);
  return one;
}

/** A namespace with a cluster of one member, and a node that runs it. */
async function team(name: string): Promise<string> {
  const namespace = await fresh(name);
  nodes.push(standInNode(server.client, namespace));
  await server.client.create(kinds.cluster, {
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftCluster',
    metadata: { namespace, name: 'demo' },
    spec: { replicas: 1, ...small },
  } as never);
  return namespace;
}

const members = async (namespace: string) => {
  const set = await server.client.find(statefulSets, { namespace, name: 'demo' });
  const template = set?.spec['template'] as { spec: { containers: { image: string }[] } } | undefined;
  return { image: template?.spec.containers[0]?.image, generation: set?.metadata.generation };
};

const runs = (namespace: string, image: string) =>
  until(async () => (await members(namespace)).image === image, {
    withinMs: 60_000,
    seen: () =>
      `members of ${namespace} do not run ${image}\n${installations.map(({ name, log }) => [name, ...log.slice(-8)].join('\n')).join('\n')}`,
  });

const told = async (namespace: string) => {
  const { items } = await server.client.listAll<Event>(events, { namespace });
  return items.filter(({ reason }) => reason === 'ManagedElsewhere').map(({ note }) => note);
};

describe('two operators with different images over one cluster', () => {
  test('the one for the namespace has it for itself: nothing is done twice, and the other takes over when it is gone', async () => {
    const home = await fresh('ops');
    const namespace = await team('team');
    const other = await team('other');
    const wide = await installation(home, 'wide', 'raftsman:wide');
    await runs(namespace, 'raftsman:wide');
    const own = await installation(home, 'own', 'raftsman:own', namespace);
    await runs(namespace, 'raftsman:own');
    const { generation } = await members(namespace);
    for (const one of [wide, own]) one.proxy.forget();
    for (let round = 0; round < 5; round++) for (const one of [wide, own]) await one.look(namespace);
    expect(await members(namespace)).toEqual({ image: 'raftsman:own', generation });
    expect(wide.writes(namespace)).toEqual([]);
    expect((await members(other)).image).toBe('raftsman:wide');
    await until(async () => (await told(namespace)).length > 0);
    expect(await told(namespace)).toEqual([
      `The operator ${own.name} manages namespace ${namespace}. ${wide.name} changes nothing there until that one is gone.`,
    ]);
    expect(await wide.ready()).toBe(`ok\n${own.name} manages ${namespace}; this operator changes nothing there\n`);
    expect(await wide.metrics()).toContain(`raftsman_managed_elsewhere{where="${namespace}",operator="${own.name}"} 1`);
    await own.stop();
    await runs(namespace, 'raftsman:wide');
    expect(await wide.ready()).toBe('ok\n');
  });

  test('a restart of the acting one does not change who acts', async () => {
    const home = await fresh('ops');
    const namespace = await team('team');
    const wide = await installation(home, 'wide', 'raftsman:wide');
    const own = await installation(home, 'own', 'raftsman:own', namespace);
    await runs(namespace, 'raftsman:own');
    await own.stop();
    wide.proxy.forget();
    await wide.look(namespace);
    const again = await installation(home, 'own', 'raftsman:own', namespace);
    await again.look(namespace);
    await until(async () => again.log.some((line) => line.includes('"acts"')));
    expect(wide.writes(namespace)).toEqual([]);
  });

  test('one that does not learn of a new operator asks before it writes', async () => {
    const home = await fresh('ops');
    const namespace = await team('team');
    const wide = await installation(home, 'wide', 'raftsman:wide');
    await runs(namespace, 'raftsman:wide');
    // The watch of Leases stays open, but sends nothing more.
    wide.proxy.inject(({ kind, path }) =>
      kind === 'watch' && path.endsWith('/leases') ? { kind: 'stall', afterEvents: 0 } : undefined,
    );
    wide.proxy.cutAll();
    const own = await installation(home, 'own', 'raftsman:own', namespace);
    await runs(namespace, 'raftsman:own');
    wide.proxy.forget();
    const { generation } = await members(namespace);
    await wide.look(namespace);
    await own.look(namespace);
    expect(await members(namespace)).toEqual({ image: 'raftsman:own', generation });
    expect(wide.writes(namespace)).toEqual([]);
  });

  test('the first of two for all namespaces acts; the second one reports it, and takes over when the first is gone', async () => {
    const namespace = await team('team');
    const first = await installation(await fresh('ops-a'), 'first', 'raftsman:first');
    await runs(namespace, 'raftsman:first');
    const second = await installation(await fresh('ops-b'), 'second', 'raftsman:second');
    await until(async () => (await told(namespace)).length > 0);
    const standsBy = `ok\n${first.name} manages all namespaces; this operator changes nothing there\n`;
    await until(async () => (await second.ready()) === standsBy);
    expect(second.log.join('\n')).toContain('standing by: another operator acts');
    expect(second.writes(namespace)).toEqual([]);
    await first.stop();
    await runs(namespace, 'raftsman:second');
  });
});

test('an operator that is uninstalled first releases its snapshots and its namespaces: no deletion hangs, and another operator goes on', async () => {
  const home = await fresh('ops');
  const namespace = await team('team');
  const leaving = await installation(home, 'leaving', 'raftsman:leaving');
  await runs(namespace, 'raftsman:leaving');
  const next = await installation(home, 'next', 'raftsman:next');
  await until(async () => (await next.ready()).includes('changes nothing there'));
  const metadata = { namespace, name: 'kept', finalizers: [ARCHIVE_FINALIZER] };
  const spec = { clusterName: 'demo', storeName: 'none', deletionPolicy: 'Delete' };
  await server.client.create(kinds.snapshot, {
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftSnapshot',
    metadata,
    spec,
  } as never);
  const client = createClient(server.connection);
  const lease = { namespace: home, name: 'leaving-operator' };
  const { signal } = new AbortController();
  const log = createLog({ write: () => {} });
  expect(await letGo({ client, log, lease, operator: leaving.name, signal, leaderMs: 6_000 })).toBe(1);
  client.close();
  expect(await server.client.find(leases, lease)).toBeUndefined();
  // Its process had to end, since it lost its leadership without giving it up.
  await expect(leaving.stop()).rejects.toMatchObject({ code: 'LEADERSHIP_LOST' });
  await runs(namespace, 'raftsman:next');
});

test('after an uninstall no Lease is left, and a new installation begins at once; a remaining pod of the old one does not', async () => {
  const home = await fresh('ops');
  const namespace = await team('team');
  const before = await installation(home, 'only', 'raftsman:before');
  await runs(namespace, 'raftsman:before');
  const standby = await installation(home, 'only', 'raftsman:before');
  await until(async () => standby.log.some((line) => line.includes('"holder":"only-pod-')));
  const client = createClient(server.connection);
  const lease = { namespace: home, name: 'only-operator' };
  const log = createLog({ write: () => {} });
  await letGo({ client, log, lease, operator: before.name, signal: new AbortController().signal, leaderMs: 6_000 });
  client.close();
  for (const ref of [lease, EVERYWHERE_LEASE]) expect(await server.client.find(leases, ref)).toBeUndefined();
  await expect(before.stop()).rejects.toMatchObject({ code: 'LEADERSHIP_LOST' });
  const told = standby.log.find((line) => line.includes('"holder":"uninstall"'));
  expect(Date.parse(JSON.parse(told ?? '{}').unlessRenewedUntil)).toBeGreaterThan(Date.now());
  const after = await installation(home, 'only', 'raftsman:after');
  await until(async () => after.log.some((line) => line.includes('"message":"leading"')), { withinMs: 10_000 });
  expect(standby.log.filter((line) => line.includes('"message":"leading"'))).toEqual([]);
  await runs(namespace, 'raftsman:after');
});

test('several namespaces are watched at once, and no other', async () => {
  const home = await fresh('ops');
  const [a, b, c] = [await team('a'), await team('b'), await team('c')];
  await installation(home, 'teams', 'raftsman:teams', `${a},${b}`);
  await runs(a, 'raftsman:teams');
  await runs(b, 'raftsman:teams');
  expect((await members(c)).image).toBeUndefined();
});
