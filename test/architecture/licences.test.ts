import { execFile } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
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
  expect(text).not.toMatch(/^(undici|pino|js-yaml) \d/m);
});

test('the build fails if a stub matches no import', async () => {
  const folder = newFolder();
  for (const name of ['package.json', 'node_modules']) symlinkSync(join(root, name), join(folder, name));
  const config = join(folder, 'build.mjs');
  const text = readFileSync(join(root, 'esbuild.config.js'), 'utf8');
  writeFileSync(config, text.replace('const stubs = [', "const stubs = ['left-pad',"));

  const built = promisify(execFile)(process.execPath, [config, join(folder, 'dist')], { cwd: root });
  await expect(built).rejects.toThrow('Nothing imports left-pad.');
});
