/**
 * A policy is changed to another cluster, with a real API server, real members and Jobs, and the operator of 0.9.0.
 * @needs root conda history
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { secrets } from '../../../src/kube/kinds.ts';
import { formerPolicyLabel, POLICY } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { createCluster, write } from '../changes/archiving.ts';
import { everythingOf } from '../resources/data.ts';
import { createClaim, type Ground, kinds, type Plane, plane } from '../resources/plane.ts';
import { newCluster, restore } from '../restores/changes/archiving.ts';
import { startReleased } from '../restores/released-operator.ts';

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

test('the snapshots of a former cluster outlive a rollback to 0.9.0, and return to the policy with its name', () =>
  server.on('rollback', async (on) => {
    const { client, namespace } = on;
    const setKey = (name: string) =>
      client.apply(secrets, {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name: 'keys', namespace },
        stringData: { first: Buffer.alloc(32, 1).toString('base64'), [name]: Buffer.alloc(32, 2).toString('base64') },
      } as never);
    const point = (clusterName: string) =>
      client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { clusterName } });
    const awaitLabel = (name: string, value: string) =>
      on.until(kinds.snapshot, name, (one) => one?.metadata.labels?.[POLICY] === value);
    await Promise.all([setKey('second'), createClaim(on, 'archives'), createCluster(on, 'a'), createCluster(on, 'b')]);
    const encryption = { secretName: 'keys', keyId: 'first' };
    await on.create(kinds.store, 'archives', { volume: { claimName: 'archives' }, encryption });
    const policy = { clusterName: 'a', storeName: 'archives', schedule: '0 0 29 2 *', retention: { last: 2 } };
    await on.create(kinds.policy, 'p', policy);
    await write(on, 'a', 'key');
    const data = await everythingOf(on, 'a-0');
    for (const name of ['a-1', 'a-2']) await take(on, 'a', name);
    await point('b');
    for (const name of ['a-1', 'a-2']) await awaitLabel(name, formerPolicyLabel('p'));

    await on.stopOperator();
    // That release knows no `untilTime`.
    const triedKeys = { untilTime: '2027-01-01T00:00:00Z', version: 'x' };
    await client.patch(
      kinds.store,
      { namespace, name: 'archives' },
      { status: { triedKeys } },
      { subresource: 'status' },
    );
    const stopReleased = await startReleased(server, on, '4cd19480');
    try {
      await setKey('third');
      await on.until(kinds.store, 'archives', (store) => store?.status?.triedKeys?.entries?.includes('third') === true);
      expect((await on.get(kinds.store, 'archives'))?.status?.triedKeys).not.toHaveProperty('untilTime');
      for (const name of ['b-1', 'b-2', 'b-3']) await take(on, 'b', name);
      await on.until(kinds.snapshot, 'b-1', (one) => one === undefined);
    } finally {
      await stopReleased();
    }

    await on.startOperator();
    await point('a');
    for (const name of ['a-1', 'a-2']) await awaitLabel(name, 'p');
    for (const name of ['b-2', 'b-3']) await awaitLabel(name, formerPolicyLabel('p'));
    await restore(on, 'r', { snapshotName: 'a-1' }, newCluster('back', {}));
    expect(await everythingOf(on, 'back-0')).toEqual(data);
  }));
