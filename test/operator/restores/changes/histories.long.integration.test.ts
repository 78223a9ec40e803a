/**
 * A cluster is lost right after a restore, and is created again. With a real API server, members and Jobs.
 *
 * @needs root conda
 */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { persistentVolumeClaims, pods } from '../../../../src/kube/kinds.ts';
import { dataAt } from '../../resources/data.ts';
import { kinds, type Plane, plane } from '../../resources/plane.ts';
import { afterArchivedMistake, last, newCluster, restore, roomy } from './archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('restore-histories');
});
afterAll(async () => {
  await server?.stop();
});

test('last has neither the writes that a restore gave up, nor the data of an empty successor', async () => {
  await server.on('histories', async (ground) => {
    const engine = { type: 'Embedded' };
    const succeeded = { reason: 'Succeeded' };
    const ref = (name: string) => ({ namespace: ground.namespace, name });
    const dataOf = (name: string) => dataAt({ url: ground.node.endpoint(`${name}-0`) });
    const { client, good } = await afterArchivedMistake(ground, engine);
    client.close();
    await ground.client.patch(kinds.policy, ref('p'), { spec: { suspend: true } });
    const source = { moment: { clusterName: 'c', revision: good.revision } };
    expect(await restore(ground, 'oops', source, { cluster: { name: 'c' } })).toMatchObject(succeeded);
    const restored = await dataOf('c');
    await ground.client.delete(kinds.cluster, ref('c'));
    await ground.until(pods, 'c-0', (one) => one === undefined);
    await ground.client.patch(persistentVolumeClaims, ref('data-c-0'), { metadata: { finalizers: null } });
    await ground.client.delete(persistentVolumeClaims, ref('data-c-0'));
    ground.node.eraseDisk('data-c-0');

    expect(await restore(ground, 'first', last, newCluster('d', engine))).toMatchObject(succeeded);
    expect(await dataOf('d')).toEqual(restored);

    await ground.create(kinds.cluster, 'c', roomy, { annotations: { 'raftsman.dev/accept-loss': 'all' } });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await ground.create(kinds.snapshot, 'empty', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'empty', 'Complete', succeeded);
    const { reason, failureCode, message } = await restore(ground, 'second', last, newCluster('e', engine));
    expect([reason, failureCode]).toEqual(['Rejected', 'ARCHIVE_HISTORY_AMBIGUOUS']);
    const clusterId = /does not continue (\w+)/.exec(message)![1];
    const named = { moment: { ...last.moment, clusterId } };
    expect(await restore(ground, 'third', named, newCluster('e', engine))).toMatchObject(succeeded);
    expect(await dataOf('e')).toEqual(restored);

    // Without archived changes, only the next snapshot tells the store of a restore.
    await ground.client.patch(kinds.policy, ref('p'), { spec: { changes: null } });
    expect(await restore(ground, 'back', named, { cluster: { name: 'c' } })).toMatchObject(succeeded);
    await ground.create(kinds.snapshot, 'full', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'full', 'Complete', succeeded);
    await ground.client.delete(kinds.cluster, ref('c'));
    await ground.until(kinds.cluster, 'c', (one) => one === undefined);
    expect(await restore(ground, 'fourth', last, newCluster('f', engine))).toMatchObject(succeeded);
    expect(await dataOf('f')).toEqual(restored);
  });
});
