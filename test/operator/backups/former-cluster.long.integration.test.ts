/**
 * A policy is changed to another cluster, with a real API server, real members and Jobs.
 * @needs root conda
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { formerPolicyLabel, POLICY } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { createCluster, write } from '../changes/archiving.ts';
import { everythingOf } from '../resources/data.ts';
import { createClaim, type Ground, kinds, type Plane, plane } from '../resources/plane.ts';
import { newCluster, restore } from '../restores/changes/archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('former-cluster');
});
afterAll(() => server?.stop());

async function take(on: Ground, clusterName: string, name: string): Promise<void> {
  const spec = { clusterName, storeName: 'archives', deletionPolicy: 'Delete' };
  await on.create(kinds.snapshot, name, spec, { labels: { [POLICY]: 'p' } });
  const { status } = await on.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
  // Snapshots are ordered by times in whole seconds.
  await until(() => Date.now() >= Date.parse(status!.completionTime!) + 1000);
}

test('the snapshots of a former cluster outlive the policy’s retention, and return to the policy with its name', () =>
  server.on('former', async (on) => {
    const { client, namespace } = on;
    const point = (clusterName: string) =>
      client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { clusterName } });
    const awaitLabel = (name: string, value: string) =>
      on.until(kinds.snapshot, name, (one) => one?.metadata.labels?.[POLICY] === value);
    await Promise.all([createClaim(on, 'archives'), createCluster(on, 'a'), createCluster(on, 'b')]);
    await on.create(kinds.store, 'archives', { volume: { claimName: 'archives' } });
    const policy = { clusterName: 'a', storeName: 'archives', schedule: '0 0 29 2 *', retention: { last: 2 } };
    // Otherwise it would take a first snapshot of each cluster. Retention goes on.
    await on.create(kinds.policy, 'p', { ...policy, suspend: true });
    await write(on, 'a', 'key');
    const data = await everythingOf(on, 'a-0');
    for (const name of ['a-1', 'a-2']) await take(on, 'a', name);
    await point('b');
    for (const name of ['a-1', 'a-2']) await awaitLabel(name, formerPolicyLabel('p'));

    for (const name of ['b-1', 'b-2', 'b-3']) await take(on, 'b', name);
    await on.until(kinds.snapshot, 'b-1', (one) => one === undefined);

    await point('a');
    for (const name of ['a-1', 'a-2']) await awaitLabel(name, 'p');
    for (const name of ['b-2', 'b-3']) await awaitLabel(name, formerPolicyLabel('p'));
    await restore(on, 'r', { snapshotName: 'a-1' }, newCluster('back', {}));
    expect(await everythingOf(on, 'back-0')).toEqual(data);
  }));
