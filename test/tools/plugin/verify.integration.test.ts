/** `verify` with a real operator, member and archive. */
import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { status } from '../../../src/tools/plugin/inspect/status.ts';
import { snapshot } from '../../../src/tools/plugin/runs.ts';
import { verify } from '../../../src/tools/plugin/verify.ts';
import { createCluster, write } from '../../operator/changes/archiving.ts';
import { kinds, type Plane, plane, volumeStore } from '../../operator/resources/plane.ts';
import { type Command, start } from './typing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('plugin-verify');
});
afterAll(() => server?.stop());

test('passes a good snapshot, and neither one whose store is gone nor one that was damaged since', () =>
  server.on('verify', async (ground) => {
    const { client, namespace } = ground;
    const type = async (line: string, run: Command = verify) =>
      (await start({ server, namespace }, run, line).ended).printed;
    await Promise.all([volumeStore(ground), createCluster(ground, 'orders')]);
    await expect(type('verify order')).rejects.toThrow('did you mean "orders"');
    await expect(type('verify orders')).rejects.toThrow('orders has no complete snapshot');
    await expect(type('verify orders --mode Exact')).rejects.toThrow('use Restore or Checksum');
    await write(ground, 'orders', 'a', 'b');
    await type('snapshot orders --name n', snapshot);
    await expect(type('verify orders --store far')).rejects.toThrow('no complete snapshot in store far');

    expect(await type('verify orders')).toMatch(/^RaftSnapshot n has passed: .*2 keys/);
    expect(await type('status orders', status)).toMatch(/restore test: passed .*, none scheduled/);

    const { key } = (await client.get(kinds.snapshot, { namespace, name: 'n' })).status!;
    truncateSync(join(ground.node.disk('archives'), key!), 100);
    await expect(type('verify orders rsnap/n --mode Checksum')).rejects.toThrow('n has failed the test');

    await client.delete(kinds.store, { namespace, name: 'archives' });
    await expect(type('verify orders')).rejects.toThrow('n could not be tested');
  }));
