/** All disks are lost, and the RaftCluster still exists. */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { configMaps, persistentVolumeClaims, pods, statefulSets } from '../../../../src/kube/kinds.ts';
import type { ResourceType } from '../../../../src/kube/objects.ts';
import { restore as restoreCommand } from '../../../../src/tools/plugin/restore/restore.ts';
import { start } from '../../../tools/plugin/typing.ts';
import { clientOf, everythingOf, put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { awaitEnd, last } from '../changes/archiving.ts';
import { automatic, change, into, listRestores, ready, snapshot, write } from '../new-cluster/losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('lost-disks');
});
afterAll(() => server?.stop());

const readClusterId = async (ground: Ground) => (await ground.get(kinds.cluster, 'c'))!.status!.clusterId;

const awaitLoss = (ground: Ground) =>
  ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary === 'All disks are lost');

async function eraseDisks(ground: Ground, members: readonly string[]) {
  await change(ground, { replicas: 0 });
  for (const member of members) {
    const name = `data-${member}`;
    await ground.until(pods, member, (one) => !one);
    await ground.client.delete(persistentVolumeClaims, { namespace: ground.namespace, name });
    await ground.until(persistentVolumeClaims, name, (one) => !one);
    ground.node.eraseDisk(name);
  }
}

async function wakeEmpty(ground: Ground, replicas: number) {
  await change(ground, { replicas });
  return (await awaitLoss(ground))!;
}

test.concurrent.each([
  ['Embedded', 3],
  ['Etcd', 1],
])('the command in the status brings back %s with %i members, also after a restore that has failed', (type, replicas) =>
  server.on(type.toLowerCase(), async (ground) => {
    const { client, namespace } = ground;
    const members = Array.from({ length: replicas }, (_, at) => `c-${at}`);
    const disk = await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', { ...automatic, replicas, engine: { type } });
    await ready(ground);
    const data = await write(ground, 'saved');
    const file = join(disk, (await snapshot(ground, 'n')).key!);
    await eraseDisks(ground, members);
    const { status } = await wakeEmpty(ground, replicas);
    expect(status!.health).toMatchObject({
      state: 'Down',
      command: `kubectl raftsman restore c -n ${namespace} last moment`,
    });
    expect(await listRestores(ground)).toEqual([]);

    await ground.create(kinds.restore, 'failing', { source: last, target: into });
    const { acknowledge } = (
      await ground.condition(kinds.restore, 'failing', 'Complete', { reason: 'NeedsAcknowledgement' })
    ).status!;
    await client.patch(kinds.restore, { namespace, name: 'failing' }, { spec: { acknowledge } });
    await ground.condition(kinds.restore, 'failing', 'Verified', { status: 'True' });
    renameSync(file, `${file}.away`);
    await ground.stopOperator();
    await ground.startOperator();
    expect(await awaitEnd(ground, 'failing')).toMatchObject({
      reason: 'Failed',
      message: expect.stringContaining('still has no data'),
    });
    renameSync(`${file}.away`, file);
    await awaitLoss(ground);

    const { printed } = await start({ server, namespace }, restoreCommand, 'restore c last moment --yes').ended;
    expect(printed).toContain('there is no undo');
    await ready(ground);
    for (const member of members) expect(await everythingOf(ground, member)).toEqual(data);
    expect(
      JSON.stringify((await client.listAll(configMaps, { namespace })).items.map(({ data }) => data)),
    ).not.toContain('empty-begin');
    await write(ground, 'afterwards');
    await snapshot(ground, 'afterwards');
  }),
);

test.concurrent('data that have outgrown the spec are reported, restore onto their enlarged volume, and not onto a new disk', () =>
  server.on('outgrown', async (ground) => {
    const { client, namespace } = ground;
    const restoreSaved = () => start({ server, namespace }, restoreCommand, 'restore c snapshot n --yes').ended;
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', { ...automatic, replicas: 1, storage: { size: '16Mi' } });
    await ready(ground);
    const enlarged = { status: { capacity: { storage: '2Gi' } } };
    await client.patch(persistentVolumeClaims, { namespace, name: 'data-c-0' }, enlarged, { subresource: 'status' });
    const members = clientOf(ground, 'c', 1);
    for (let at = 0; at < 18; at++) await put(members, `large/${at}`, 'x'.repeat(1_000_000));
    members.close();
    const data = await write(ground, 'saved');
    await snapshot(ground, 'n');
    await write(ground, 'mistake');
    await restoreSaved();
    await ready(ground);
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
    await ground.condition(kinds.cluster, 'c', 'Undersized', { reason: 'NewDiskTooSmall' });

    await eraseDisks(ground, ['c-0']);
    await wakeEmpty(ground, 1);
    await expect(restoreSaved()).rejects.toThrow('spec.storage.size is 16Mi');
  }));

/**
 * As a restore of Kubernetes leaves them: the objects know nothing of the last lineage, and the disks cannot tell
 * either.
 */
async function rememberObjects(ground: Ground) {
  const { client, namespace } = ground;
  const { status } = (await ground.get(kinds.cluster, 'c'))!;
  const types: readonly ResourceType[] = [configMaps, statefulSets];
  const saved = await Promise.all(types.map(async (type) => (await client.listAll(type, { namespace })).items));
  return async () => {
    await ground.stopOperator();
    for (const { metadata } of await listRestores(ground)) await client.delete(kinds.restore, metadata);
    for (const [at, type] of types.entries())
      for (const one of saved[at]!)
        await client.replace(type, { ...one, metadata: { ...one.metadata, resourceVersion: '' } });
    const cluster = (await ground.get(kinds.cluster, 'c'))!;
    await client.replace(kinds.cluster, { ...cluster, status }, { subresource: 'status' });
    await ground.startOperator();
  };
}

test.concurrent.each(['Embedded', 'Etcd'])('%s gets a new ID although its objects have forgotten a restore', (type) =>
  server.on(`forgotten-${type.toLowerCase()}`, async (ground) => {
    const restoreSaved = async () => {
      await start({ server, namespace: ground.namespace }, restoreCommand, 'restore c last moment --yes').ended;
      await ready(ground);
      return readClusterId(ground);
    };
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', { ...automatic, replicas: 1, engine: { type } });
    await ready(ground);
    const data = await write(ground, 'saved');
    await snapshot(ground, 'n');
    await eraseDisks(ground, ['c-0']);
    const goBack = await rememberObjects(ground);
    await wakeEmpty(ground, 1);
    const forgotten = await restoreSaved();

    await eraseDisks(ground, ['c-0']);
    await goBack();
    await wakeEmpty(ground, 1);
    expect(await restoreSaved()).not.toBe(forgotten);
    expect((await ground.get(kinds.cluster, 'c'))!.status!.lineage).toBe(2);
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
  }),
);
