/**
 * Backups after a restore into the cluster, with a real API server, and real members, Jobs and archives on a stand-in
 * node.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { createSettledPolicy, type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('after-restore');
});
afterAll(() => server?.stop());

const complete = { status: 'True', reason: 'Succeeded' } as const;
const take = { clusterName: 'c', storeName: 'archives' } as const;

/** A snapshot "good", a mistake, and a restore "oops" that takes it out. Resolves to the data of that snapshot. */
async function mendMistake(ground: Ground): Promise<Record<string, string>> {
  await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '1Gi' }, replicas: 1 });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const client = clientOf(ground, 'c', 1);
  await put(client, 'first', 'one');
  const good = await everythingOf(ground, 'c-0');
  await ground.create(kinds.snapshot, 'good', take);
  await ground.condition(kinds.snapshot, 'good', 'Complete', complete);
  await put(client, 'first', 'a mistake');
  client.close();
  const target = { cluster: { name: 'c', safetyStoreName: 'archives' } };
  await ground.create(kinds.restore, 'oops', { source: { snapshotName: 'good' }, target });
  await ground.condition(kinds.restore, 'oops', 'Complete', complete);
  return good;
}

test.concurrent('the last snapshot stays, and the newest archive in the store alone is the one without the mistake', () =>
  server.on('newest', async (ground) => {
    await volumeStore(ground);
    const good = await mendMistake(ground);
    await ground.until(kinds.cluster, 'c', (one) => {
      const { name, beforeRestore } = one?.status?.lastSnapshot ?? {};
      return name === 'good' && beforeRestore === true;
    });
    const { items } = await ground.client.listAll(kinds.snapshot, { namespace: ground.namespace });
    const safety = items.find(({ metadata }) => metadata.name !== 'good')!.metadata.name;
    await ground.until(kinds.snapshot, safety, (one) => one?.status?.givenUpBy === 'oops');
    await ground.client.delete(kinds.cluster, { namespace: ground.namespace, name: 'c' });
    await ground.until(kinds.cluster, 'c', (one) => one === undefined);

    const target = { newCluster: { name: 'd', spec: { ...small, replicas: 1 } } };
    await ground.create(kinds.restore, 'again', { source: { newest: take }, target });
    const { status } = await ground.condition(kinds.restore, 'again', 'Complete', complete);
    expect(await everythingOf(ground, 'd-0')).toEqual(good);
    expect(status?.conditions?.find(({ type }) => type === 'Verified')?.message).toContain(
      'has a state that RaftRestore "oops" gave up',
    );
  }));

test.concurrent('a policy takes a snapshot of the restored data, long before its schedule asks for one', () =>
  server.on('policy', async (ground) => {
    await volumeStore(ground);
    await createSettledPolicy(ground, 'p', { ...take, schedule: '0 0 29 2 *' });
    await mendMistake(ground);
    const cluster = await ground.until(kinds.cluster, 'c', (one) => /^p-/.test(one?.status?.lastSnapshot?.name ?? ''));
    const { lastSnapshot, clusterId } = cluster!.status!;
    expect(lastSnapshot).not.toHaveProperty('beforeRestore');
    expect((await ground.get(kinds.snapshot, lastSnapshot!.name))?.status).toMatchObject({ clusterId, keys: 1 });
  }));
