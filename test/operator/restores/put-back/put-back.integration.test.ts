/**
 * Keys are put back into running clusters, with a real API server, real Jobs and real members of both engines. The data are compared.
 *
 * @needs root conda go
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { patientClient } from '../../../etcd/client.ts';
import { put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-put-back');
});
afterAll(async () => {
  await server?.stop();
});

const succeeded = { status: 'True', reason: 'Succeeded' } as const;
const waitsFor = (reason: string) => ({ status: 'False', reason }) as const;

/** A cluster `c` in which one key of `/shop/` was deleted, and then one changed and one created. */
async function afterMistake(ground: Ground, engine: object) {
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, engine });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const client = patientClient({ endpoints: [ground.node.endpoint('c-0')] });
  await put(client, '/shop/apples', 'red');
  await put(client, '/shop/pears', 'green');
  await put(client, '/other', 'old');
  await client.deleteRange({ key: Buffer.from('/shop/apples') });
  await put(client, '/shop/pears', 'rotten');
  await put(client, '/shop/plums', 'blue');
  await put(client, '/other', 'new');
  const read = async () => {
    const { kvs } = await client.range({ key: Buffer.from('/'), rangeEnd: Buffer.from('0') });
    return Object.fromEntries(
      kvs.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]),
    );
  };
  return { client, read };
}

const mistaken = { '/other': 'new', '/shop/pears': 'rotten', '/shop/plums': 'blue' };
const beforeDeletion = (clusterName: string) => ({ moment: { clusterName, before: { deletionOf: '/shop/apples' } } });

async function question(ground: Ground, name: string) {
  await ground.condition(kinds.restore, name, 'Complete', waitsFor('NeedsAcknowledgement'));
  return (await ground.client.get(kinds.restore, { namespace: ground.namespace, name })).status!;
}

async function acknowledge(ground: Ground, name: string) {
  const ref = { namespace: ground.namespace, name };
  await ground.client.patch(kinds.restore, ref, { spec: { acknowledge: (await question(ground, name)).acknowledge } });
  await ground.condition(kinds.restore, name, 'Complete', succeeded);
  return (await ground.until(kinds.restore, name, (one) => !one?.metadata.finalizers?.length))!;
}

test.concurrent.each([{ type: 'Embedded' }, { type: 'Etcd', version: versions.etcd }])(
  '$type: a prefix comes back once that is acknowledged, other keys stay, and it can be undone',
  async (engine) => {
    await server.on(`keys-${engine.type.toLowerCase()}`, async (ground) => {
      const { client, read } = await afterMistake(ground, engine);
      const target = { keys: { clusterName: 'c', prefix: '/shop/', mode: 'Exact' } };
      await ground.create(kinds.restore, 'shop', { source: beforeDeletion('c'), target });
      const asked = await question(ground, 'shop');
      expect(asked.putBack?.comesBack).toEqual(
        ['Created', 'Deleted', 'Overwritten'].map((kind) => ({ kind, count: 1 })),
      );
      expect(await read()).toEqual(mistaken);

      const done = await acknowledge(ground, 'shop');
      expect(await read()).toEqual({ '/other': 'new', '/shop/apples': 'red', '/shop/pears': 'green' });
      expect(done.status?.putBack?.written).toMatchObject({ count: 3, keptNewer: 0, goneAgain: 0 });
      expect(JSON.stringify([asked, done.status])).not.toMatch(/pears|plums|green|rotten/);
      const { status } = await ground.client.get(kinds.cluster, { namespace: ground.namespace, name: 'c' });
      expect([status?.operation, status?.pastRestores, status?.lineage]).toEqual([undefined, undefined, undefined]);

      await ground.create(kinds.restore, 'back', { source: { undoOf: 'shop' }, target });
      await acknowledge(ground, 'back');
      expect(await read()).toEqual(mistaken);
      client.close();
    });
  },
);

test.concurrent('an external etcd is written to only once it allows that', async () => {
  await server.on('keys-external', async (ground) => {
    const { client, read } = await afterMistake(ground, { type: 'Etcd', version: versions.etcd });
    await ground.create(kinds.cluster, 'theirs', { external: { endpoints: [ground.node.endpoint('c-0')] } });
    const target = { keys: { clusterName: 'theirs', names: ['/shop/apples', '/shop/pears'] } };
    await ground.create(kinds.restore, 'shop', { source: beforeDeletion('theirs'), target });
    await ground.condition(kinds.restore, 'shop', 'Complete', waitsFor('PutBackNotAllowed'));
    const ref = { namespace: ground.namespace, name: 'theirs' };
    await ground.client.patch(kinds.cluster, ref, { spec: { external: { allowPutBack: true } } });
    await acknowledge(ground, 'shop');
    expect(await read()).toEqual({ ...mistaken, '/shop/apples': 'red' });
    client.close();
  });
});

test.concurrent('keys come from a snapshot and from the newest archive, and an undo outlasts a compaction', async () => {
  await server.on('keys-store', async (ground) => {
    const { client, read } = await afterMistake(ground, { type: 'Embedded' });
    await volumeStore(ground, 's');
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', succeeded);
    await put(client, '/shop/plums', 'sour');
    const target = { keys: { clusterName: 'c', prefix: '/shop/', mode: 'Overwrite', safetyStoreName: 's' } };
    const sources = {
      newest: { newest: { storeName: 's', clusterName: 'c' } },
      moment: { moment: { ...beforeDeletion('c').moment, storeName: 's' } },
      named: { snapshotName: 'n' },
    };
    for (const [name, source] of Object.entries(sources)) await ground.create(kinds.restore, name, { source, target });
    const asked = await Promise.all(Object.keys(sources).map((name) => question(ground, name)));
    expect(asked.map(({ putBack }) => putBack?.comesBack?.map(({ kind }) => kind))).toEqual([
      ['Overwritten'],
      ['Created', 'Overwritten'],
      ['Overwritten'],
    ]);
    await acknowledge(ground, 'named');
    expect(await read()).toEqual(mistaken);

    const { header } = await client.range({ key: Buffer.from('/') });
    await client.compact(header!.revision);
    await ground.create(kinds.restore, 'back', { source: { undoOf: 'named' }, target });
    await acknowledge(ground, 'back');
    expect(await read()).toEqual({ ...mistaken, '/shop/plums': 'sour' });
    client.close();
  });
});
