/** What lies beside the program in the bundle that `setup/program-setup.ts` has built for this run. */
import { globSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { filesBelow } from '../architecture/imports.ts';
import { mainFile } from '../setup/program.ts';

const root = resolve(import.meta.dirname, '../..');
const folder = dirname(mainFile);

test('the image has the licences of the packages in it', () => {
  const text = readFileSync(join(folder, 'THIRD-PARTY-LICENSES.txt'), 'utf8');
  const { devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    devDependencies: Record<string, string>;
  };
  const imported = filesBelow(join(root, 'src')).imports.filter((each) => each.isPackage && !each.typesOnly);
  const inImage = Object.entries(devDependencies).filter(([name]) =>
    imported.some(({ target }) => target === name || target.startsWith(`${name}/`)),
  );
  expect(inImage.length).toBeGreaterThan(10);
  for (const [name, version] of inImage) expect(text).toContain(`${name} ${version} (`);
  const fastify = readFileSync(join(root, 'node_modules/fastify/LICENSE'), 'utf8');
  expect(text).toContain(fastify.trim());
  expect(text).toContain(readFileSync(join(root, 'src/archives/kubernetes/gen/LICENSE'), 'utf8').trim());
  for (const entry of text.split(/\n\n-{80}\n\n/)) expect(entry).toMatch(/permission|Apache License/i);
  expect(text).toContain('Copyright 2008 Google Inc.');
  expect(text).not.toMatch(/^(undici|pino|js-yaml) \d/m);
});

test('its source maps fit, and stay apart from the program', () => {
  const code = readFileSync(mainFile, 'utf8');
  const before = code.slice(0, code.indexOf('process.argv')).split('\n');
  const map = new SourceMap(JSON.parse(readFileSync(join(folder, 'maps/main.mjs.map'), 'utf8')));
  expect(map.findEntry(before.length - 1, before.at(-1)!.length)).toMatchObject({ originalSource: '../src/main.ts' });
  expect(globSync('*.map', { cwd: folder })).toEqual([]);
});
