/** `spec.autoRestore` with more than one store, and with a wrong one. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { explainSilence } from '../../../../src/operator/heartbeat/heartbeat-plan.ts';
import { everythingOf } from '../../resources/data.ts';
import { createSettledPolicy, type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { last, restore } from '../changes/archiving.ts';
import { automatic, change, into, loseCluster, ready, removeStore, snapshot, waits, write } from './losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('several-stores');
});
afterAll(() => server?.stop());

const policy = { clusterName: 'c', storeName: 's', schedule: '0 0 29 2 *' };
const healthIs = (ground: Ground, wanted: string) =>
  ground.until(kinds.cluster, 'c', (one) => (one?.status?.health?.summary ?? one?.status?.health?.state) === wanted);

test.concurrent('after a move to another store, the later data come back, also at a second loss', () =>
  server.on('moved', async (ground) => {
    await Promise.all([volumeStore(ground, 's'), volumeStore(ground, 'second')]);
    await ground.create(kinds.cluster, 'c', automatic);
    await ready(ground);
    await write(ground, 'before the move');
    await snapshot(ground, 'before');
    await createSettledPolicy(ground, 'p', { ...policy, storeName: 'second' });
    for (const round of ['moved', 'restored']) {
      const data = await write(ground, round);
      await snapshot(ground, round, 'second');
      await loseCluster(ground);
      await ground.create(kinds.cluster, 'c', automatic);
      expect((await ready(ground)).status!.firstStart?.taken?.storeName).toBe('second');
      expect(await everythingOf(ground, 'c-0')).toEqual(data);
      await healthIs(ground, 'Healthy');
    }
  }));

test.concurrent('if a rebuild has missed later data, the next one asks before it gives them up', () =>
  server.on('forked', async (ground) => {
    await Promise.all([volumeStore(ground, 's'), volumeStore(ground, 'second')]);
    await ground.create(kinds.cluster, 'c', automatic);
    await ready(ground);
    for (const store of ['s', 'second']) {
      await write(ground, store);
      await snapshot(ground, `in-${store}`, store);
    }
    await loseCluster(ground);
    const applyStore = await removeStore(ground, 'second');
    await ground.create(kinds.cluster, 'c', automatic);
    const { restoreName } = (await ready(ground)).status!.autoRestore!;
    await ground.condition(kinds.restore, restoreName!, 'Complete', { status: 'True' });
    await write(ground, 'after the fork');
    await snapshot(ground, 'forked');
    await loseCluster(ground);
    await applyStore();
    await ground.create(kinds.policy, 'p', { ...policy, storeName: 'second' });
    await ground.create(kinds.cluster, 'c', automatic);
    expect(JSON.stringify(await waits(ground, 'BackupUnclear'))).toMatch(
      /--store s --cluster-id .*--store second --cluster-id/,
    );
  }));

test.concurrent('after an empty start by a typo, the corrected store stops the heartbeat until its data are restored', () =>
  server.on('typo', async (ground) => {
    const { client, namespace } = ground;
    const setPath = (path: string | null) =>
      client.patch(kinds.store, { namespace, name: 's' }, { spec: { volume: { path } } });
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', automatic);
    const { clusterId } = (await ready(ground)).status!;
    const data = await write(ground, 'real');
    await snapshot(ground, 'real');
    await loseCluster(ground);
    await setPath('typo');
    await ground.condition(kinds.snapshot, 'real', 'Stored', { status: 'False' });

    const watching = await ground.create(kinds.policy, 'p', policy);
    await ground.create(kinds.cluster, 'c', { ...automatic, autoRestore: { storeName: 's', whenEmpty: 'Wait' } });
    expect((await waits(ground, 'NoBackupFound')).health?.state).toBe('NeedsYou');
    await change(ground, { autoRestore: { whenEmpty: 'Start' } });
    expect((await ready(ground)).status!.firstStart?.stores).toMatchObject([
      { location: expect.stringMatching(/typo$/) },
    ]);
    const { lastSnapshot } = (await ground.until(kinds.cluster, 'c', (one) => !!one?.status?.lastSnapshot))!.status!;

    await ground.stopOperator();
    await setPath(null);
    await ground.startOperator();
    const cluster = (await healthIs(ground, 'A store has data that it lacks'))!;
    expect(cluster.status!.health).toMatchObject({
      state: 'NeedsYou',
      command: `kubectl raftsman restore c -n ${namespace} last moment --store s --cluster-id ${clusterId}`,
    });
    expect(explainSilence(watching, [{ cluster, related: { runs: [], policies: [] } }], Date.now())).toContain(
      'data that it lacks',
    );
    expect(await restore(ground, 'back', { moment: { ...last.moment, clusterId } }, into)).toMatchObject({
      reason: 'Succeeded',
    });
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
    // The snapshot of the empty cluster lies under the mistyped path.
    await healthIs(ground, 'An archive is missing');
    await client.delete(kinds.snapshot, { namespace, name: lastSnapshot!.name });
    await healthIs(ground, 'Healthy');
  }));
