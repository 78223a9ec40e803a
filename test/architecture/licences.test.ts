import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { newFolder } from '../setup/folder.ts';
import { modulesBelow } from './modules.ts';

const root = resolve(import.meta.dirname, '../..');

test('the image has the licences of the packages in it', async () => {
  const folder = newFolder();

  await promisify(execFile)(process.execPath, ['esbuild.config.js', folder], { cwd: root });
  const text = readFileSync(join(folder, 'THIRD-PARTY-LICENSES.txt'), 'utf8');
  const { devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    devDependencies: Record<string, string>;
  };
  const imported = modulesBelow(join(root, 'src')).imports.filter((each) => each.isPackage && !each.typesOnly);
  const inImage = Object.entries(devDependencies).filter(([name]) =>
    imported.some(({ target }) => target === name || target.startsWith(`${name}/`)),
  );
  expect(inImage.length).toBeGreaterThan(10);
  for (const [name, version] of inImage) expect(text).toContain(`${name} ${version} (`);
  const fastify = readFileSync(join(root, 'node_modules/fastify/LICENSE'), 'utf8');
  expect(text).toContain(fastify.trim());
  expect(text).toContain(readFileSync(join(root, 'src/archives/kubernetes/gen/LICENSE'), 'utf8').trim());
});
