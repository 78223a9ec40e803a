import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { krewProgram } from '../../../hack/kubernetes/products.ts';
import { version } from '../../../src/base/version.ts';
import { newFolder } from '../../setup/folder.ts';

const folder = newFolder();

test('the real Krew installs the plugin from its manifest and archive', async () => {
  const krew = await krewProgram();
  // Otherwise, Krew asks GitHub for its newest version.
  const env = {
    PATH: `${dirname(process.execPath)}:${process.env['PATH']}`,
    KREW_ROOT: folder,
    KREW_NO_UPGRADE_CHECK: '1',
  };
  const run = (command: string, ...args: string[]) => promisify(execFile)(command, args, { env, cwd: folder });
  for (const name of ['kubectl-raftsman', 'THIRD-PARTY-LICENSES.txt'])
    copyFileSync(join(process.env['RAFTSMAN_TEST_BUNDLE']!, name), join(folder, name));
  await run(
    process.execPath,
    resolve(import.meta.dirname, '../../../hack/generate/krew.ts'),
    folder,
    'https://example.com/',
  );
  const [{ uri }] = parse(readFileSync(join(folder, 'krew/raftsman.yaml'), 'utf8')).spec.platforms;
  await run(krew, 'install', '--manifest=krew/raftsman.yaml', `--archive=krew${new URL(uri).pathname}`);
  expect((await run(join(folder, 'bin/kubectl-raftsman'), 'version', '--client')).stdout).toBe(`${version}\n`);
});
