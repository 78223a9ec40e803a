/** Staging from production: two namespaces share a store, and each has a cluster called `c`. */
import { readdirSync, rmdirSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { jobs, pods } from '../../../../src/kube/kinds.ts';
import { restore as restoreCommand } from '../../../../src/tools/plugin/restore/restore.ts';
import { patientClient } from '../../../etcd/client.ts';
import { until } from '../../../setup/until.ts';
import { start } from '../../../tools/plugin/typing.ts';
import { everythingOf, put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { afterArchivedMistake, newCluster, restore } from './archiving.ts';

let server: Plane;
let production: Ground;
let staging: Ground;
beforeAll(async () => {
  server = await plane('clone');
  [production, staging] = await Promise.all([server.ground('production'), server.ground('staging')]);
});
afterAll(async () => {
  await Promise.all([production?.stop(), staging?.stop()]);
  await server?.stop();
});

test('a clone has the data of another namespace, is backed up in its own, and changes nothing of its source', async () => {
  const { client: writer, base, good, bad } = await afterArchivedMistake(production, {});
  writer.close();
  const { namespace } = production;
  // From here on, production itself writes nothing to the store.
  await production.stopOperator();
  for (const { metadata } of (await server.client.listAll(jobs, { namespace })).items)
    await server.client.delete(jobs, { namespace, name: metadata.name });
  await until(async () => (await server.client.listAll(pods, { namespace })).items.length === 1);
  const disk = production.node.disk('s');
  const listing = (prefix: string) =>
    readdirSync(disk, { recursive: true, encoding: 'utf8' })
      .filter((key) => key.startsWith(prefix))
      .sort()
      .map((key) => `${key} ${statSync(join(disk, key), { throwIfNoEntry: false })?.mtimeMs}`);
  const before = listing(namespace);
  expect(before.length).toBeGreaterThan(5);
  rmdirSync(staging.node.disk('s'));
  symlinkSync(disk, staging.node.disk('s'));
  await volumeStore(staging, 's');
  const labels = { team: 'shop' };
  const inheritedMetadata = { labels, annotations: { 'example.com/copy-to': 'all' } };
  await server.client.patch(kinds.store, { namespace: staging.namespace, name: 's' }, { spec: { inheritedMetadata } });
  const type = (words: string) =>
    start(
      { server, namespace: staging.namespace },
      restoreCommand,
      `restore c ${words} --from-namespace ${namespace} --yes`,
    ).ended;

  await type('last moment');
  expect(await everythingOf(staging, 'c-0')).toEqual(bad.data);
  const clone = await staging.get(kinds.cluster, 'c');
  expect(clone?.spec.inheritedMetadata).toEqual({ labels });
  for (const made of [clone, await staging.get(pods, 'c-0')]) expect(made?.metadata.labels).toMatchObject(labels);

  const policy = {
    clusterName: 'c',
    storeName: 's',
    schedule: '0 0 29 2 *',
    changes: { everySeconds: 1 },
    retention: { last: 1 },
  };
  await staging.create(kinds.policy, 'p', policy);
  await staging.until(kinds.policy, 'p', (one) => one?.status?.changes?.anyMomentSince !== undefined);
  const client = patientClient({ endpoints: [staging.node.endpoint('c-0')] });
  await put(client, '/shop/apples', 'of staging');
  await put(client, '/staging', 'only here');

  // Staging's `c` now has newer backups than production's.
  const source = { storeName: 's', namespace, clusterName: 'c' };
  await restore(staging, 'newest', { newest: source }, newCluster('n', {}));
  expect(await everythingOf(staging, 'n-0')).toEqual(base);

  await type(`revision ${good.revision} --key /shop/apples --mode Overwrite --name key`);
  const { kvs } = await client.range({ key: Buffer.from('/shop/apples') });
  expect(Buffer.from(kvs[0]!.value).toString()).toBe('red');
  client.close();

  await type('before deletion of /shop/apples --name refresh');
  expect(await everythingOf(staging, 'c-0')).toEqual(good.data);

  expect(listing(`${staging.namespace}/c/`)).not.toEqual([]);
  expect(listing(`${staging.namespace}.changes/c/`)).not.toEqual([]);
  expect(listing(namespace)).toEqual(before);
});
