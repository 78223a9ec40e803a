/**
 * `spec.autoRestore` with a real API server, real members and real Jobs.
 *
 * @needs root conda go
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { pods } from '../../../../src/kube/kinds.ts';
import { everythingOf } from '../../resources/data.ts';
import { kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { afterArchivedMistake, awaitEnd, last, restore, roomy } from '../changes/archiving.ts';
import {
  automatic,
  change,
  deleteCluster,
  into,
  listRestores,
  loseCluster,
  ready,
  snapshot,
  startEmpty,
  waits,
  write,
} from './losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('auto-restore');
});
afterAll(() => server?.stop());

test.concurrent('the last moment comes back once, and retained disks win over the store', () =>
  server.on('back', async (ground) => {
    const { client, bad } = await afterArchivedMistake(ground, {});
    client.close();
    const { metadata } = await change(ground, { autoRestore: automatic.autoRestore });
    const running = await ground.until(
      kinds.cluster,
      'c',
      (one) => one?.status?.observedGeneration === metadata.generation,
    );
    expect([running!.status!.autoRestore, await listRestores(ground)]).toEqual([undefined, []]);

    await loseCluster(ground);
    await ground.create(kinds.cluster, 'c', automatic);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.autoRestore?.restoreName !== undefined);
    await ground.stopOperator();
    await ground.startOperator();
    const back = await ready(ground);
    expect(await everythingOf(ground, 'c-0')).toEqual(bad.data);
    expect([back.metadata.generation, back.status!.restoredFrom?.revision]).toEqual([1, bad.revision]);
    const name = back.status!.autoRestore!.restoreName!;
    expect(await awaitEnd(ground, name)).toMatchObject({ reason: 'Succeeded', restored: { keys: 2 } });

    await ground.client.delete(kinds.restore, { namespace: ground.namespace, name });
    await ground.client.delete(kinds.policy, { namespace: ground.namespace, name: 'p' });
    const newer = await write(ground, 'on the disk');
    await snapshot(ground, 'later');
    expect(await listRestores(ground)).toEqual([]);
    await deleteCluster(ground);
    await ground.create(kinds.cluster, 'c', automatic);
    expect((await ready(ground)).status!.autoRestore).toBeUndefined();
    expect([await everythingOf(ground, 'c-0'), await listRestores(ground)]).toEqual([newer, []]);
  }));

test.concurrent('it waits for its store and starts empty; later, no older snapshot stands in for a damaged one', () =>
  server.on('damaged', async (ground) => {
    await ground.create(kinds.cluster, 'c', automatic);
    await waits(ground, 'StoreNotFound');
    const disk = await volumeStore(ground, 's');
    await ready(ground);
    expect([await everythingOf(ground, 'c-0'), await listRestores(ground)]).toEqual([{}, []]);
    const older = await write(ground, 'older');
    await snapshot(ground, 'older');
    await write(ground, 'newer');
    const file = join(disk, (await snapshot(ground, 'newer')).key!);
    writeFileSync(file, readFileSync(file).fill(7, 200, 240));

    await loseCluster(ground);
    await ground.create(kinds.cluster, 'c', { ...automatic, replicas: 0 });
    await ground.condition(kinds.cluster, 'c', 'Ready', { reason: 'Hibernated' });
    await change(ground, { replicas: 1 });
    const { status } = await ground.condition(kinds.cluster, 'c', 'Stalled', { reason: 'RestoreEnded' });
    expect([status!.health?.state, await ground.get(pods, 'c-0')]).toEqual(['NeedsYou', undefined]);
    expect(await restore(ground, 'chosen', { snapshotName: 'older' }, into)).toMatchObject({ reason: 'Succeeded' });
    expect(await everythingOf(ground, 'c-0')).toEqual(older);
  }));

test.concurrent('Confirm waits, a RaftRestore that is left in Git asks, and two histories need a choice', () =>
  server.on('confirm', async (ground) => {
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', roomy);
    const { clusterId } = (await ready(ground)).status!;
    const first = await write(ground, 'first');
    await snapshot(ground, 'first');
    await loseCluster(ground);

    await ground.create(kinds.restore, 'left', { source: last, target: into });
    await ground.create(kinds.cluster, 'c', { ...roomy, autoRestore: { storeName: 's', mode: 'Confirm' } });
    expect((await waits(ground, 'BackupFound')).health).toEqual({
      state: 'NeedsYou',
      summary: 'It waits for its data',
      command: `kubectl raftsman restore c -n ${ground.namespace} last moment --store s`,
    });
    await ground.condition(kinds.restore, 'left', 'Complete', { reason: 'NeedsAcknowledgement' });
    await change(ground, { autoRestore: null });
    await startEmpty(ground);
    await ready(ground);
    expect(await awaitEnd(ground, 'left')).toMatchObject({ reason: 'Rejected' });
    expect(await everythingOf(ground, 'c-0')).toEqual({});
    await write(ground, 'second');
    await snapshot(ground, 'second');
    await loseCluster(ground);

    await ground.create(kinds.cluster, 'c', automatic);
    const { conditions } = await waits(ground, 'BackupUnclear');
    expect(conditions!.find(({ type }) => type === 'Ready')!.message).toContain(`--store s --cluster-id ${clusterId}`);
    const chosen = { moment: { ...last.moment, clusterId } };
    expect(await restore(ground, 'chosen', chosen, into)).toMatchObject({ reason: 'Succeeded' });
    expect(await everythingOf(ground, 'c-0')).toEqual(first);
  }));

test.concurrent('an etcd that was never written to comes back, and its policy takes a snapshot at once', () =>
  server.on('blank', async (ground) => {
    const spec = { ...automatic, engine: { type: 'Etcd' } };
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', spec);
    await ready(ground);
    await snapshot(ground, 'blank');
    await loseCluster(ground);

    await ground.create(kinds.policy, 'p', { clusterName: 'c', storeName: 's', schedule: '0 0 29 2 *' });
    await ground.create(kinds.cluster, 'c', spec);
    const { autoRestore, clusterId } = (await ready(ground)).status!;
    expect(await awaitEnd(ground, autoRestore!.restoreName!)).toMatchObject({ reason: 'Succeeded' });
    expect(await everythingOf(ground, 'c-0')).toEqual({});
    await ground.until(kinds.policy, 'p', (one) => one?.status?.restoredClusterId === clusterId);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.state === 'Healthy');
  }));
