/** The build refuses to make a bundle that `bundle.clusters.test.ts` would find wrong. */
import { execFile } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { newFolder } from '../setup/folder.ts';

const root = resolve(import.meta.dirname, '../..');

test.each([
  ['a stub matches no import', 'const stubs = [', "const stubs = ['left-pad',", 'Nothing imports left-pad.'],
  ['a package has no licence text', "'abstract-logging':", 'other:', 'abstract-logging has no licence text.'],
])('the build fails if %s', async (_, before, after, message) => {
  const folder = newFolder();
  for (const name of ['package.json', 'node_modules']) symlinkSync(join(root, name), join(folder, name));
  const config = join(folder, 'build.mjs');
  const text = readFileSync(join(root, 'esbuild.config.js'), 'utf8');
  writeFileSync(config, text.replace(before, after));

  const built = promisify(execFile)(process.execPath, [config, join(folder, 'dist')], { cwd: root });
  await expect(built).rejects.toThrow(message);
});
