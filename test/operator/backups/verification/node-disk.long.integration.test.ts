/**
 * Restore tests without a claim that are interrupted. This API server has no StorageClass.
 *
 * @needs root conda go history
 */
import { afterAll, beforeAll, test } from '@jest/globals';
import { pods } from '../../../../src/kube/kinds.ts';
import { NO_CLAIM, VERIFIED_SNAPSHOT } from '../../../../src/operator/resources/labels.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('proof-node-disk');
});
afterAll(async () => {
  await server?.stop();
});

async function takeSnapshot(ground: Ground, type: string, metadata = {}) {
  const spec = { ...small, replicas: 1, engine: { type } };
  await volumeStore(ground);
  await ground.create(kinds.cluster, 'c', spec);
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' }, metadata);
  await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
  return spec;
}

// Otherwise the comparison would call a good archive bad.
test.each(['Embedded', 'Etcd'])('%s: a member that loses its data with its pod does not serve empty', (type) =>
  server.on(`evicted-${type.toLowerCase()}`, async (ground) => {
    const { client, namespace } = ground;
    const target = { newCluster: { name: 'd', spec: await takeSnapshot(ground, type) } };
    // Unlike the operator's own, this restore stays when it is complete.
    const marks = { labels: { [VERIFIED_SNAPSHOT]: 'n' }, annotations: { [NO_CLAIM]: 'true' } };
    await ground.create(kinds.restore, 'r', { source: { snapshotName: 'n' }, target }, marks);
    await ground.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
    await client.delete(pods, { namespace, name: 'd-0' });
    await ground.until(kinds.cluster, 'd', (one) => {
      const { state = '', message = '' } = one?.status?.members?.[0] ?? {};
      return ['Dead', 'Lost'].includes(state) && message.includes('ended with status');
    });
  }),
);
