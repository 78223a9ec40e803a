/**
 * An operator with a Role in each of its namespaces, as the chart's `watchNamespaces` gives it, while one of them is
 * deleted.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { NAMESPACE_LEASE } from '../../../src/api/operator-leases.ts';
import { createLog } from '../../../src/base/log.ts';
import { createClient } from '../../../src/kube/client.ts';
import { leases, namespaces } from '../../../src/kube/kinds.ts';
import type { Manifest, ResourceType } from '../../../src/kube/objects.ts';
import { createOperator } from '../../../src/operator/start/operator.ts';
import { type OperatorFlags, parseOperatorFlags } from '../../../src/operator/start/operator-flags.ts';
import { letGo } from '../../../src/operator/start/uninstall.ts';
import { until } from '../../setup/until.ts';
import { type Ground, kinds, type Plane, patience, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('watched-namespaces');
});
afterAll(() => server?.stop());

const group = 'rbac.authorization.k8s.io';
const complete = { status: 'True', reason: 'Succeeded' } as const;

async function grant(user: string, namespace: string): Promise<void> {
  const create = (kind: string, rest: object) =>
    server.client.create(
      { group, version: 'v1', kind, plural: `${kind.toLowerCase()}s`, namespaced: true } as ResourceType,
      {
        ...{ apiVersion: `${group}/v1`, kind, metadata: { name: 'raftsman', namespace }, ...rest },
      } as Manifest,
    );
  await create('Role', { rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] });
  await create('RoleBinding', {
    roleRef: { apiGroup: group, kind: 'Role', name: 'raftsman' },
    subjects: [{ kind: 'User', name: user }],
  });
}

function clientOf(user: string) {
  const credentials = async () => {
    const own = await server.connection.credentials();
    return { ...own, headers: { ...own.headers, 'impersonate-user': user } };
  };
  return createClient({ ...server.connection, credentials });
}

/** Replaces the ground's operator by one that also watches `other`. */
async function watchWith(ground: Ground, other: string) {
  await ground.stopOperator();
  const client = clientOf(ground.namespace);
  const flags = parseOperatorFlags([`--watch-namespace=${ground.namespace},${other}`], {
    RAFTSMAN_IMAGE: 'raftsman:test',
  });
  const { namespace, settings } = flags as OperatorFlags;
  // A test deletes a watched namespace, and an operator ends if its own Lease is deleted.
  const home = await server.namespace(`${ground.namespace}-home`);
  await grant(ground.namespace, home);
  const leader = { namespace: home, name: 'operator', identity: 'pod', ...patience };
  const { clock, node } = ground;
  const log = createLog({ level: 'error' });
  const operator = await createOperator({
    client,
    log,
    namespace,
    settings,
    leader,
    patience,
    clock,
    fetchProgress: node.fetchProgress,
  });
  const stop = new AbortController();
  const done = operator.start(stop.signal);
  return {
    unreadable: async () =>
      [...(await operator.manager.metrics.metrics()).matchAll(/raftsman_namespace_unreadable\{where="(.*)"/g)].map(
        ([, one]) => one,
      ),
    async [Symbol.asyncDispose]() {
      stop.abort();
      await done;
      client.close();
    },
  };
}

async function take(ground: Ground, name: string, folder: string): Promise<string> {
  await ground.create(kinds.snapshot, name, { clusterName: 'c', storeName: 'archives', deletionPolicy: 'Delete' });
  return join(folder, (await ground.condition(kinds.snapshot, name, 'Complete', complete)).status!.key!);
}

test.concurrent('B1: it serves the namespaces that it can read, names the other, and takes it up when it returns', () =>
  server.on('serving', async (ground) => {
    const gone = `${ground.namespace}-gone`;
    await grant(ground.namespace, ground.namespace);
    await using operator = await watchWith(ground, gone);
    const folder = await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    expect(existsSync(await take(ground, 'n', folder))).toBe(true);
    expect(await operator.unreadable()).toEqual([gone]);

    await server.client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: gone } });
    await grant(ground.namespace, gone);
    await ground.create(kinds.snapshot, 'there', { clusterName: 'c', storeName: 's' }, { namespace: gone });
    await until(
      'a status',
      async () => (await server.client.get(kinds.snapshot, { namespace: gone, name: 'there' })).status?.conditions,
    );
    expect(await operator.unreadable()).toEqual([]);
  }));

test.concurrent('an uninstallation releases the namespaces that are left', () =>
  server.on('leaving', async (ground) => {
    const { namespace } = ground;
    await ground.stopOperator();
    await grant(namespace, namespace);
    const held = { namespace, name: NAMESPACE_LEASE };
    const manifest = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: held };
    await server.client.apply(leases, { ...manifest, spec: { holderIdentity: 'ops/leaving' } });
    const client = clientOf(namespace);
    await letGo({
      client,
      log: createLog({ level: 'error' }),
      lease: { namespace, name: 'leaving' },
      operator: 'ops/leaving',
      namespaces: [`${namespace}-gone`, namespace],
      signal: new AbortController().signal,
    }).finally(() => client.close());
    expect(await server.client.find(leases, held)).toBeUndefined();
  }));

test.concurrent('B2: its snapshots have no finalizer. Their archives go with them, unless they are kept or the namespace goes', () =>
  server.on('ending', async (ground) => {
    const { client, namespace, clock } = ground;
    const folder = await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    const earlier = await take(ground, 'earlier', folder);
    expect((await ground.get(kinds.snapshot, 'earlier'))?.metadata.finalizers).toHaveLength(1);
    await grant(namespace, namespace);
    await using _operator = await watchWith(ground, 'none');
    await ground.until(kinds.snapshot, 'earlier', (one) => one?.metadata.finalizers === undefined);

    const [kept, deleted] = [await take(ground, 'kept', folder), await take(ground, 'deleted', folder)];
    const annotations = { 'raftsman.dev/keep-archive': 'true' };
    await client.patch(kinds.snapshot, { namespace, name: 'kept' }, { metadata: { annotations } });
    for (const name of ['kept', 'deleted']) await client.delete(kinds.snapshot, { namespace, name });
    await until('the archive to go', () => !existsSync(deleted));

    const listOfPolicy = async () =>
      (await client.listAll(kinds.snapshot, { namespace, labelSelector: 'raftsman.dev/policy' })).items;
    clock.toTheMinute();
    await ground.create(kinds.policy, 'p', {
      clusterName: 'c',
      storeName: 'archives',
      schedule: '* * * * *',
      retention: { last: 1 },
    });
    const first = await until('a snapshot', async () =>
      (await listOfPolicy()).find(({ status }) => status?.completionTime),
    );
    clock.toTheMinute();
    await client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { startingDeadlineSeconds: 50 } });
    await until('retention', async () => {
      const all = await listOfPolicy();
      expect(all.flatMap(({ metadata }) => metadata.finalizers ?? [])).toEqual([]);
      return all.every(({ metadata }) => metadata.uid !== first.metadata.uid);
    });
    expect(existsSync(join(folder, first.status!.key!))).toBe(false);

    await client.delete(namespaces, { name: namespace });
    await until('no snapshot', async () => (await client.listAll(kinds.snapshot, { namespace })).items.length === 0);
    expect([existsSync(earlier), existsSync(kept)]).toEqual([true, true]);
  }));
