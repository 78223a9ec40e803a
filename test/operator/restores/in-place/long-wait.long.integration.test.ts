/** A restore in place that waits for a repair, with a real API server, a real member and Jobs. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { MINUTE_MS } from '../../../../src/base/time-units.ts';
import { putOp } from '../../../../src/etcd/requests.ts';
import { clientOf, everythingOf } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { roomy } from '../changes/archiving.ts';
import { ready, snapshot, write } from '../new-cluster/losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('long-wait');
});
afterAll(() => server?.stop());

/** Resolves to the data of the snapshot. */
async function waitForStore(on: Ground) {
  await Promise.all([volumeStore(on, 's'), on.create(kinds.cluster, 'c', roomy)]);
  await ready(on);
  const data = await write(on, 'saved');
  await snapshot(on, 'n');
  await write(on, 'wrong');
  await on.until(kinds.cluster, 'c', (one) => one?.status?.revision === 3);
  await on.client.delete(kinds.store, { namespace: on.namespace, name: 's' });
  await on.until(kinds.store, 's', (one) => one === undefined);
  await on.create(kinds.restore, 'r', { source: { snapshotName: 'n' }, target: { cluster: { name: 'c' } } });
  await on.condition(kinds.restore, 'r', 'Complete', { reason: 'StoreNotFound' });
  return data;
}

const repair = (on: Ground) => on.create(kinds.store, 's', { volume: { claimName: 's' } });

test.concurrent('it asks after the repair if clients have written, and later writes do not change the answer', () =>
  server.on('written', async (on) => {
    const data = await waitForStore(on);
    await write(on, 'later');
    await on.until(kinds.cluster, 'c', (one) => one?.status?.revision === 4);
    await on.stopOperator();
    on.clock.aheadMs = 11 * MINUTE_MS;
    await repair(on);
    await on.startOperator();
    const { status } = await on.condition(kinds.restore, 'r', 'Complete', { reason: 'NeedsAcknowledgement' });
    expect(await write(on, 'latest')).toEqual({ key: 'latest @5' });
    await on.until(kinds.cluster, 'c', (one) => one?.status?.revision === 5);
    const spec = { acknowledge: status!.acknowledge };
    await on.client.patch(kinds.restore, { namespace: on.namespace, name: 'r' }, { spec });
    await on.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
    expect(await everythingOf(on, 'c-0')).toEqual(data);
  }));

test.concurrent('it goes on by itself if no client has written', () =>
  server.on('idle', async (on) => {
    const data = await waitForStore(on);
    on.clock.aheadMs = 11 * MINUTE_MS;
    await repair(on);
    const { status } = await on.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
    expect([status?.longWaitSince !== undefined, await everythingOf(on, 'c-0')]).toEqual([true, data]);
  }));

test.concurrent('keys that do not fit the memory of the members keep no client out, and more memory lets them in', () =>
  server.on('memory', async (on) => {
    const heap = (mebibytes: number) => ({
      podTemplate: { env: [{ name: 'NODE_OPTIONS', value: `--max-old-space-size=${mebibytes}` }] },
    });
    await volumeStore(on, 's');
    await Promise.all([
      on.create(kinds.cluster, 'c', { ...roomy, ...heap(64) }),
      on.create(kinds.cluster, 'big', roomy),
    ]);
    await Promise.all([ready(on), on.condition(kinds.cluster, 'big', 'Ready', { status: 'True' })]);
    const client = clientOf(on, 'big', 1);
    for (let batch = 0; batch < 700; batch++) {
      const success = Array.from({ length: 128 }, (_, at) => putOp({ key: Buffer.from(`${batch}/${at}`) }));
      await client.txn({ success });
    }
    client.close();
    await on.create(kinds.snapshot, 'n', { clusterName: 'big', storeName: 's' });
    await on.create(kinds.restore, 'r', { source: { snapshotName: 'n' }, target: { cluster: { name: 'c' } } });
    await on.condition(kinds.restore, 'r', 'Complete', { reason: 'MemoryTooSmall' });
    expect(await write(on, 'still')).toEqual({ key: 'still @2' });
    await on.client.patch(kinds.cluster, { namespace: on.namespace, name: 'c' }, { spec: heap(256) });
    await on.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
    expect(await everythingOf(on, 'c-0')).toEqual(await everythingOf(on, 'big-0'));
  }));
