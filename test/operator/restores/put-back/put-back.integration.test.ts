/**
 * Keys are put back into running clusters, with a real API server, real Jobs and real members of both engines. The data
 * are compared.
 *
 * @needs root conda go
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import { raftClient } from '../../../../src/api/kinds.ts';
import { put } from '../../resources/data.ts';
import { kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { acknowledge, afterMistake, beforeDeletion, mistaken, question, succeeded, waitsFor } from './mistake.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-put-back');
});
afterAll(async () => {
  await server?.stop();
});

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

test.concurrent('the question and the result name only the RaftClients whose keys are selected', async () => {
  await server.on('keys-clients', async (ground) => {
    (await afterMistake(ground, { type: 'Embedded' })).client.close();
    for (const name of ['shop', 'bank'])
      await ground.create(raftClient, name, {
        cluster: { name: 'c' },
        access: [{ prefix: `/${name}/`, permission: 'Read' }],
      });
    const target = { keys: { clusterName: 'c', prefix: '/shop/' } };
    await ground.create(kinds.restore, 'shop', { source: beforeDeletion('c'), target });
    const asked = await question(ground, 'shop');
    const { status } = await acknowledge(ground, 'shop');
    const names = `${ground.namespace}/shop`;
    const affected = `These RaftClients may be affected: ${names}. `;
    expect(findCondition(asked.conditions, 'Complete')?.message).toContain(`a restart afterwards. ${affected}`);
    expect(findCondition(status?.conditions, 'Complete')?.message).toContain(`a restart now. ${affected}`);
    expect([asked.putBack?.affectedClients, status?.putBack?.affectedClients]).toEqual([names, names]);
  });
});
