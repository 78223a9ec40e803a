/**
 * Bundles Raftsman as the image has it, for test files that start it many times. Node takes a second of processor time
 * to read hundreds of source files, and a fifth of that for the bundle.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

const root = resolve(import.meta.dirname, '../..');

export default async function setup(): Promise<void> {
  // Another project of this run has already made it.
  if (process.env['RAFTSMAN_TEST_BUNDLE'] !== undefined) return;
  const folder = mkdtempSync(join(tmpdir(), 'raftsman-bundle-'));
  process.env['RAFTSMAN_TEST_BUNDLE'] = folder;
  const env = { ...process.env, NODE_OPTIONS: '', NODE_COMPILE_CACHE: join(folder, 'compiled') };
  const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: root, env });
  await node('esbuild.config.js', folder, join(folder, 'maps'));
  const names = readFileSync(join(root, 'test/operator/resources/stand-in-names.ts'), 'utf8');
  writeFileSync(join(folder, 'stand-in-names.mjs'), stripTypeScriptTypes(names));
  // Only a process that ends by itself stores the compiled code, and most members in tests are killed.
  await node(join(folder, 'main.mjs'), 'node', '--help');
}
