/**
 * The real Krew downloads what `make krew` has packed.
 * @needs root conda debian tar
 */
import { once } from 'node:events';
import { copyFileSync, createReadStream, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run, which } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { krewProgram } from '../../../hack/kubernetes/products.ts';
import { version } from '../../../src/base/version.ts';
import { kinds, plane } from '../../operator/resources/plane.ts';
import { Place, small } from '../../operator/web-ui/world.ts';
import { newFolder } from '../../setup/folder.ts';

const built = newFolder();
const downloads = createServer(({ url }, answer) => createReadStream(join(built, 'krew', basename(url!))).pipe(answer));

beforeAll(async () => {
  await once(downloads.listen(0, '127.0.0.1'), 'listening');
  for (const name of ['kubectl-raftsman', 'THIRD-PARTY-LICENSES.txt'])
    copyFileSync(join(process.env['RAFTSMAN_TEST_BUNDLE']!, name), join(built, name));
  const address = `http://127.0.0.1:${(downloads.address() as AddressInfo).port}`;
  await run(process.execPath, [resolve(import.meta.dirname, '../../../hack/generate/krew.ts'), built, address]);
});

afterAll(() => void downloads.close());

/** Resolves to Krew's folder for PATH. */
async function install(machine: { KREW_OS?: string; KREW_ARCH?: string } = {}): Promise<string> {
  // Without the last one, Krew asks GitHub for its newest version.
  const env = { ...machine, PATH: process.env['PATH'], KREW_ROOT: newFolder(), KREW_NO_UPGRADE_CHECK: '1' };
  await run(await krewProgram(), ['install', `--manifest=${built}/krew/raftsman.yaml`], { env });
  return join(env.KREW_ROOT, 'bin');
}

test('the plugin that Krew installs checks a cluster, with no node on the PATH', async () => {
  const PATH = await install();
  for (const path of [await tool('kubectl'), which('readlink')!, which('dirname')!])
    symlinkSync(path, join(PATH, basename(path)));
  const server = await plane('krew');
  try {
    const here = await Place.in(server, 'krew');
    await here.put(kinds.cluster, 'orders', small);
    const line = `kubectl raftsman check orders -n ${here.namespace} 2>&1 || echo "status $?"`;
    const said = await run('/bin/sh', ['-c', line], { env: { PATH, KUBECONFIG: server.kubeconfig } });
    expect(said).toMatch(/^If you lose\n.*a volume of 64Mi cannot hold the quota.*\nstatus 1\n$/s);
  } finally {
    await server.stop();
  }
});

test.each(['amd64', 'arm64'])('for macOS on %s, Krew takes the archive of that name', async (arch) => {
  const folder = await install({ KREW_OS: 'darwin', KREW_ARCH: arch });
  expect(realpathSync(join(folder, 'kubectl-raftsman'))).toContain(`/raftsman-${version}-darwin-${arch}/`);
});

test('for a processor without such an archive, Krew takes the single file', async () => {
  const plugin = join(await install({ KREW_OS: 'linux', KREW_ARCH: 's390x' }), 'kubectl-raftsman');
  expect(readFileSync(plugin, 'utf8')).toMatch(/^#!\/usr\/bin\/env node\n/);
  expect(await run(process.execPath, [plugin, 'version', '--client'])).toBe(`${version}\n`);
});
