/**
 * The manual's commands for an application's user, typed into the real etcdctl.
 *
 * @needs root conda go
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import { recipe } from '../../e2e/pages.ts';
import { newFolder } from '../../setup/folder.ts';
import { kinds, type Plane, plane } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('users-recipe');
});
afterAll(() => server?.stop());

test('an application gets its prefix, and gains nothing by leaving out its password', () =>
  server.on('recipe', async (ground) => {
    const engine = { embedded: { users: { enabled: true } } };
    await ground.create(kinds.cluster, 'demo', { replicas: 1, storage: { size: '64Mi' }, engine });
    await ground.condition(kinds.cluster, 'demo', 'UsersReady', { reason: 'Enabled' });
    const [root, tls] = await Promise.all(['demo-root', 'demo-client-tls'].map((name) => ground.get(secrets, name)));
    const folder = newFolder();
    const flags = Object.entries({ cert: 'tls.crt', key: 'tls.key' }).map(([flag, item]) => {
      writeFileSync(join(folder, item), atob(tls!.data![item]!));
      return `--${flag}=${join(folder, item)}`;
    });
    // The member's certificate does not name the address of its stand-in pod.
    flags.push(
      '--insecure-skip-tls-verify',
      '--command-timeout=60s',
      '--dial-timeout=60s',
      `--endpoints=${ground.node.endpoint('demo-0', 'https')}`,
    );
    const etcdctl = async (line: string) => run(await tool('etcdctl'), [...flags, ...line.split(' ')]);
    const lines = recipe('create-user')
      .replaceAll('"root:$password"', `root:${atob(root!.data!['password']!)}`)
      .match(/(?<=^etcdctl ).*/gm)!;
    for (const line of lines) await etcdctl(line);
    // A second time, they may be refused.
    for (const line of lines) await etcdctl(line).catch(() => {});

    await expect(etcdctl('get /billing/card')).rejects.toThrow('permission denied');
    await expect(etcdctl('--user shop:PASSWORD get /billing/card')).rejects.toThrow('permission denied');
    expect(await etcdctl('--user shop:PASSWORD put /shop/apples red')).toContain('OK');
  }));
