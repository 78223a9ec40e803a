/** All disks are lost, and the RaftCluster still exists. */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { configMaps, persistentVolumeClaims, pods } from '../../../../src/kube/kinds.ts';
import { restore as restoreCommand } from '../../../../src/tools/plugin/restore/restore.ts';
import { start } from '../../../tools/plugin/typing.ts';
import { everythingOf } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { awaitEnd, last } from '../changes/archiving.ts';
import { automatic, change, into, listRestores, ready, snapshot, write } from '../new-cluster/losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('lost-disks');
});
afterAll(() => server?.stop());

const awaitLoss = (ground: Ground) =>
  ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary === 'All disks are lost');

async function loseDisks(ground: Ground, members: readonly string[]) {
  await change(ground, { replicas: 0 });
  for (const member of members) {
    const name = `data-${member}`;
    await ground.until(pods, member, (one) => !one);
    await ground.client.delete(persistentVolumeClaims, { namespace: ground.namespace, name });
    await ground.until(persistentVolumeClaims, name, (one) => !one);
    ground.node.eraseDisk(name);
  }
  await change(ground, { replicas: members.length });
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
    const { status } = await loseDisks(ground, members);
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
