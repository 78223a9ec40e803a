/** What holds for the image that users get, from `docker build` as from `make release`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { version } from '../../src/base/version.ts';
import { newFolder } from '../setup/folder.ts';
import { patienceMs } from '../setup/until.ts';
import { newNamespace, removeNamespace, root } from './namespace.ts';

const podWith = (image: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'any' },
  spec: {
    terminationGracePeriodSeconds: 0,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1_000_650_000,
      runAsGroup: 0,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [
      {
        name: 'any',
        image,
        command: ['sleep', '3600'],
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
      },
    ],
  },
});

const showCompiling = `child_process.spawnSync('node', ['/app/main.mjs', 'node', '--help'], {
  env: { ...process.env, NODE_DEBUG_NATIVE: 'COMPILE_CACHE' }, encoding: 'utf8' }).stderr`;

export async function expectSmallImage(image: string): Promise<void> {
  const kubectl = await newNamespace('e2e-image');
  const exec = async (...words: string[]) => (await kubectl.run(['exec', 'any', '--', ...words])).trim();
  try {
    await kubectl.apply(JSON.stringify(podWith(image)));
    await kubectl.untilCondition('pod', 'any', { type: 'Ready', status: 'True' }, patienceMs);
    expect(await exec('node', '-p', 'process.getuid()')).toBe('1000650000');
    expect(await exec('node', '/app/main.mjs', 'version')).toBe(version);
    expect(await exec('node', '-p', showCompiling)).toContain('main.mjs was accepted');
    expect(await exec('ls', '-m', '/bin/')).toBe('cat, du, ls, sleep, tar, test');
    expect(await exec('ls', '/usr/local/bin')).toBe('node');
    expect(await exec('ls', '-ld', '/tmp')).toMatch(/^drwxrwxrwt/);
    expect(await exec('cat', '/app/THIRD-PARTY-LICENSES.txt')).toContain('fastify');
    const copy = join(newFolder(), 'LICENSE');
    await kubectl.run(['cp', 'any:/app/LICENSE', copy]);
    expect(readFileSync(copy, 'utf8')).toBe(readFileSync(join(root, 'LICENSE'), 'utf8'));
    // The tiny files for scanners take two blocks each, which says nothing about the program's size.
    expect(Number.parseInt(await exec('du', '-sk', '--exclude=bundled', '/app'), 10)).toBeLessThan(20 * 1024);
  } finally {
    await removeNamespace(kubectl);
  }
}
