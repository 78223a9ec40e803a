/** What happens around a restore while it runs: a client changes roles, a member is late, or the majority is lost. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { raftRecovery } from '../../src/api/kinds.ts';
import { apiVersion } from '../../src/api/meta.ts';
import { authMethods } from '../../src/etcd/methods.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { example, newNamespace, removeNamespace } from './namespace.ts';
import { expectData, orderRestore, outcomeOf, runRestore, withBothEngines, writeBatch } from './restoring.ts';

let kubectl: Kubectl;
beforeAll(async () => {
  kubectl = await newNamespace('e2e-disturbed');
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
});
afterAll(() => removeNamespace(kubectl));

/**
 * Once these pods are deleted, they stay and do not run, like those of a node that is away. Resolves to the function
 * that ends that.
 */
async function awayOnceDeleted(pods: readonly string[]): Promise<() => Promise<unknown>> {
  const set = (finalizers: string[] | null) =>
    kubectl.run(['patch', 'pod', ...pods, '--type=merge', `--patch=${JSON.stringify({ metadata: { finalizers } })}`]);
  await set(['example.com/away']);
  return () => set(null);
}

test('a client adds roles during a restore: all members have the same roles, and all later writes', () =>
  withBothEngines(kubectl, 'roles', async (cluster, type) => {
    await cluster.edit({ engine: { [type.toLowerCase()]: { users: { enabled: true } } } });
    await cluster.untilCondition('UsersReady', { reason: 'Enabled' }, patienceMs);
    await cluster.calm(3);
    const { source, digests } = await writeBatch(cluster, 'good');
    await writeBatch(cluster, 'bad');
    const connect = async () =>
      (await cluster.urls()).map((url) => patientClient({ endpoints: [url], ...cluster.connection() }));

    // These clients know only the old pods, so they write until their member ends.
    const old = await connect();
    let isRestoring = true;
    const adding = [...old, ...old].map(async (client, at) => {
      let count = 0;
      await until(
        async () => {
          if (isRestoring) await client.call(authMethods.roleAdd, { name: `${at}-${count++}` }, { deadlineMs: 1_000 });
          return !isRestoring;
        },
        { everyMs: 20, withinMs: 2 * patienceMs },
      );
    });
    const outcome = await runRestore(cluster, cluster.name, source).finally(() => {
      isRestoring = false;
    });
    await Promise.all(adding);
    for (const client of old) client.close();
    expect(outcome).toMatchObject({ reason: 'Succeeded' });
    await expectData(cluster, { digests });

    const clients = await connect();
    try {
      const keys = clients.map((_, at) => `after/${at}`);
      for (const [at, client] of clients.entries())
        await client.put({ key: Buffer.from(keys[at]!), value: Buffer.from('x') });
      const held = await Promise.all(
        clients.map(async (client) => ({
          keys: (await client.range({ key: Buffer.from('after/'), rangeEnd: Buffer.from('after0') })).kvs.length,
          roles: (await client.call(authMethods.roleList, {})).roles.length,
        })),
      );
      expect(held[0]!.roles).toBeGreaterThan(10);
      expect(held).toEqual(Array(3).fill({ keys: 3, roles: held[0]!.roles }));
    } finally {
      for (const client of clients) client.close();
    }
  }));

test('a member whose pod is made only after a restore from an archive has ended joins the others', () =>
  withBothEngines(kubectl, 'late', async (cluster) => {
    const { name } = cluster;
    const { digests } = await writeBatch(cluster, 'good');
    await kubectl.apply(example('snapshot.yaml', { 'demo-first': name, 'clusterName: demo': `clusterName: ${name}` }));
    await kubectl.untilCondition('raftsnapshot', name, { type: 'Complete', status: 'True' }, patienceMs);
    await writeBatch(cluster, 'bad');
    const comeBack = await awayOnceDeleted([`${name}-2`]);
    let outcome: unknown;
    try {
      outcome = await runRestore(cluster, name, { snapshotName: name });
      await cluster.until(
        'to be free of the restore',
        patienceMs,
        ({ status }) => status?.operation?.type !== 'Restore',
      );
    } finally {
      await comeBack();
    }
    await expectData(cluster, { digests });
    expect(outcome).toMatchObject({ reason: 'Succeeded', message: expect.stringContaining('. 2 of the 3 members') });
  }));

test('the majority is lost during a restore: it fails, and a recovery brings back all that was there before it', () =>
  withBothEngines(kubectl, 'lost', async (cluster) => {
    const { name } = cluster;
    const { source } = await writeBatch(cluster, 'early');
    const { digests } = await writeBatch(cluster, 'late');
    const comeBack = await awayOnceDeleted([`${name}-1`, `${name}-2`]);
    const recovery = async () =>
      (await cluster.kube.get(raftRecovery, { namespace: kubectl.namespace, name })).status ?? {};
    try {
      await orderRestore(cluster, name, source);
      await cluster.until('to take up the restored data', patienceMs, ({ status }) => status?.lineage === 2);
      await kubectl.apply(
        JSON.stringify({ apiVersion, kind: 'RaftRecovery', metadata: { name }, spec: { clusterName: name } }),
      );
      expect(await outcomeOf(cluster, name)).toMatchObject({ reason: 'Failed' });
      await cluster.until('to be served by its survivor', patienceMs, async () => {
        const { state, acknowledge } = await recovery();
        const patch = `--patch=${JSON.stringify({ spec: { acknowledge } })}`;
        if (state === 'NeedsAcknowledgement') await kubectl.run(['patch', 'raftrecovery', name, '--type=merge', patch]);
        return state === 'Growing';
      });
    } finally {
      await comeBack();
    }
    await cluster.until('to be recovered', patienceMs, async () => (await recovery()).state === 'Complete');
    await expectData(cluster, { digests });
  }));
