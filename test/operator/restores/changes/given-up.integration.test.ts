/**
 * The last moment of a cluster whose data a restore has replaced, with a real API server and real members.
 *
 * @needs root conda
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { dataAt, put } from '../../resources/data.ts';
import { kinds, type Plane, plane, small, volumeStore } from '../../resources/plane.ts';
import { afterMistake, succeeded } from '../put-back/mistake.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('restore-given-up');
});
afterAll(async () => {
  await server?.stop();
});

test('last takes no snapshot whose data a restore has given up', async () => {
  await server.on('given-up', async (ground) => {
    const { client } = await afterMistake(ground, { type: 'Embedded' });
    await volumeStore(ground, 's');
    await ground.create(kinds.snapshot, 'good', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'good', 'Complete', succeeded);
    const good = await dataAt({ url: ground.node.endpoint('c-0') });
    await put(client, '/wrong', 'write');
    client.close();
    const target = { cluster: { name: 'c', safetyStoreName: 's' } };
    await ground.create(kinds.restore, 'oops', { source: { snapshotName: 'good' }, target });
    await ground.condition(kinds.restore, 'oops', 'Complete', succeeded);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.pastRestores !== undefined);

    await ground.create(kinds.restore, 'last', {
      source: { moment: { clusterName: 'c', storeName: 's', last: true } },
      target: { newCluster: { name: 'd', spec: { ...small, replicas: 1 } } },
    });
    await ground.condition(kinds.restore, 'last', 'Complete', succeeded);
    expect(await dataAt({ url: ground.node.endpoint('d-0') })).toEqual(good);
  });
});
