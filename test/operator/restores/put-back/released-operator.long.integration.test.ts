/**
 * The operator of 0.3.0 meets put-backs, as after a downgrade. Its source comes from the history of this repository.
 *
 * @needs root conda history
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { apiVersion } from '../../../../src/api/meta.ts';
import { type RaftRestore, withStandIn } from '../../../../src/api/restore.ts';
import { beforeChanges } from '../../../e2e/released.ts';
import { kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { startReleased } from '../released-operator.ts';
import { afterMistake, answer, beforeDeletion, mistaken, question, succeeded, waitsFor } from './mistake.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('put-back-released');
});
afterAll(async () => {
  await server?.stop();
});

test(`${beforeChanges.version} writes nothing for a put-back, creates no cluster and frees the lock, and the next upgrade goes on`, async () => {
  await server.on('downgrade', async (ground) => {
    const { namespace } = ground;
    const { client, read } = await afterMistake(ground, { type: 'Embedded' });
    await volumeStore(ground, 's');
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', succeeded);
    const source = beforeDeletion('c');
    const keys = (clusterName: string, name: string) => ({ keys: { clusterName, names: [name], mode: 'Overwrite' } });
    // These are written by hand, so the operator adds the stand-in.
    await ground.create(kinds.restore, 'asking', { source, target: keys('c', '/shop/pears') });
    await ground.create(kinds.restore, 'stored', {
      source: { moment: { ...source.moment, storeName: 's' } },
      target: keys('c', '/shop/pears'),
    });
    await ground.create(kinds.restore, 'writing', { source, target: keys('c', '/shop/apples') });
    const [asked] = await Promise.all([question(ground, 'asking'), question(ground, 'stored')]);
    await answer(ground, 'writing');
    await ground.condition(kinds.restore, 'writing', 'Complete', waitsFor('Checking'));
    await ground.stopOperator();
    expect((await ground.get(kinds.cluster, 'c'))?.status?.operation?.type).toBe('PutBack');
    const spec = { source: { snapshotName: 'n' }, target: keys('absent', '/shop/pears') };
    const unseen = { apiVersion, kind: 'RaftRestore', metadata: { namespace, name: 'unseen' }, spec } as RaftRestore;
    await ground.client.create(kinds.restore, withStandIn(unseen));
    // No operator has added the stand-in to this one. The release fails at it, and goes on with all others.
    await ground.create(kinds.restore, 'bare', { source, target: keys('c', '/shop/pears') });

    const stop = await startReleased(server, ground);
    try {
      await ground.until(kinds.cluster, 'c', (one) => one?.status?.operation?.type !== 'PutBack');
      await ground.condition(kinds.restore, 'unseen', 'Complete', waitsFor('Rejected'));
      await ground.condition(kinds.restore, 'stored', 'Complete', waitsFor('Failed'));
      for (const name of ['asking', 'writing'])
        await ground.condition(kinds.restore, name, 'Complete', waitsFor('SnapshotNotFound'));
    } finally {
      await stop();
    }
    const { items } = await ground.client.listAll(kinds.cluster, { namespace });
    expect(items.map(({ metadata, status }) => [metadata.name, status?.lineage])).toEqual([['c', undefined]]);

    await ground.startOperator();
    await ground.condition(kinds.restore, 'writing', 'Complete', succeeded);
    expect((await question(ground, 'asking')).acknowledge).toBe(asked.acknowledge);
    await question(ground, 'bare');
    expect(await read()).toEqual({ ...mistaken, '/shop/apples': 'red' });
    client.close();
  });
});
