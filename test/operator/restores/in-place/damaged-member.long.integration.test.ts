/** The log of a cluster's only member is damaged, as by a power cut. */
import { globSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { pods } from '../../../../src/kube/kinds.ts';
import { restore as restoreCommand } from '../../../../src/tools/plugin/restore/restore.ts';
import { start } from '../../../tools/plugin/typing.ts';
import { everythingOf } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { awaitEnd, last, roomy } from '../changes/archiving.ts';
import { change, into, ready, snapshot, write } from '../new-cluster/losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('damaged-member');
});
afterAll(() => server?.stop());

const awaitDamage = (ground: Ground) =>
  ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary === 'Its only member has damaged data');

/** Changes a record in the middle of the log. Returns the file's new content. */
function damageLog(disk: string): Buffer {
  const files = globSync('**/wal/*', { cwd: disk }).map((name) => join(disk, name));
  const file = files.find((one) => readFileSync(one).includes('saved'))!;
  const bytes = readFileSync(file);
  bytes.write('SAVED', bytes.indexOf('saved'));
  writeFileSync(file, bytes);
  return bytes;
}

test.concurrent.each(['Embedded', 'Etcd'])('the command in the status restores %s, and keeps the damaged log', (type) =>
  server.on(type.toLowerCase(), async (ground) => {
    const { client, namespace } = ground;
    const store = await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', { ...roomy, engine: { type } });
    await ready(ground);
    const data = await write(ground, 'saved');
    const archive = join(store, (await snapshot(ground, 'n')).key!);
    await write(ground, 'later');
    await change(ground, { replicas: 0 });
    await ground.until(pods, 'c-0', (one) => !one);
    const disk = ground.node.disk('data-c-0');
    const damaged = damageLog(disk);
    const hasLog = (pattern: string) =>
      globSync(pattern, { cwd: disk }).some((name) => readFileSync(join(disk, name)).equals(damaged));
    await change(ground, { replicas: 1 });
    expect((await awaitDamage(ground))!.status!.health).toMatchObject({
      state: 'Down',
      command: `kubectl raftsman restore c -n ${namespace} last moment`,
    });

    await ground.create(kinds.restore, 'failing', { source: last, target: into });
    const asked = await ground.condition(kinds.restore, 'failing', 'Complete', { reason: 'NeedsAcknowledgement' });
    const { acknowledge } = asked.status!;
    await client.patch(kinds.restore, { namespace, name: 'failing' }, { spec: { acknowledge } });
    await ground.condition(kinds.restore, 'failing', 'Verified', { status: 'True' });
    renameSync(archive, `${archive}.away`);
    expect(await awaitEnd(ground, 'failing')).toMatchObject({ reason: 'Failed' });
    renameSync(`${archive}.away`, archive);
    await awaitDamage(ground);
    expect(hasLog('**/wal/*')).toBe(true);

    const { told } = await start({ server, namespace }, restoreCommand, 'restore c last moment --yes').ended;
    expect(told).toContain('The damaged files stay on its volume');
    await ready(ground);
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
    expect(hasLog('before-*/**/wal/*')).toBe(true);
    await write(ground, 'afterwards');
  }),
);
