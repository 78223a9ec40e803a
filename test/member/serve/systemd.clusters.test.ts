/**
 * Runs members as units of `Type=notify`. systemd kills a member that does not report in time that it serves.
 *
 * @needs linux
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { until } from '../../setup/until.ts';
import { TestCluster } from '../members.ts';
import { NotifySocket } from '../notify-socket.ts';

let cluster: TestCluster;
let socket: NotifySocket;
afterEach(async () => {
  await cluster.end();
  socket.close();
});

test.each(['a path', 'an abstract name'])(
  'a member says READY=1 at %s, once it has joined its cluster',
  async (kind) => {
    cluster = await TestCluster.create(3);
    const [one, ...others] = cluster.members;
    const path = join(cluster.folder, 'notify');
    const isPath = kind === 'a path';
    socket = new NotifySocket(isPath ? path : `\0${path}`);
    one!.environment = { NOTIFY_SOCKET: isPath ? path : `@${path}` };
    one!.start();
    await until('alive', async () => (await one!.http('/livez')).status === 200);
    // Without a majority, the member serves no client. etcd reports nothing either.
    await until('without a leader', async () => (await one!.http('/readyz')).status === 503);
    expect(socket.take()).toBeUndefined();
    for (const other of others) other.start();
    const { text, pid } = await until('told', async () => socket.take());
    expect(text).toBe('READY=1');
    // The message must come from the member itself, since systemd ignores other processes of the unit.
    expect(readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')).toContain(`--data-dir=${one!.dataDir}`);
    const { members } = await one!.client.memberList();
    expect(members.map(({ name }) => name)).toContain(one!.name);

    await one!.stop();
    one!.start();
    await until('told again', async () => socket.take());
    await one!.ready();
  },
);

test('a member whose NOTIFY_SOCKET does not work goes on, and logs what to change', async () => {
  cluster = await TestCluster.create(1);
  socket = new NotifySocket(join(cluster.folder, 'another'));
  const [one] = cluster.members;
  one!.environment = { NOTIFY_SOCKET: join(cluster.folder, 'nowhere') };
  await cluster.start();
  await until('warned', async () => one!.output.includes('Type=exec'));
  expect(one!.output).toContain('no process listens there');
  expect((await one!.http('/readyz')).status).toBe(200);
});
