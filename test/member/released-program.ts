/** The program of the last release. It is built from the history of this repository, once, and stays in the cache. */
import { execFile, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { cacheRoot } from '../../hack/kubernetes/places.ts';
import { released } from '../setup/last-release.ts';

const firstCommit = 'd2f7ab2';
const root = resolve(import.meta.dirname, '../..');
const run = promisify(execFile);

/** False in a shallow clone, which has only the newest commits. */
export const isInHistory = spawnSync('git', ['cat-file', '-e', `${firstCommit}^{commit}`], { cwd: root }).status === 0;

export async function releasedProgram(): Promise<string> {
  const { commit } = released;
  const folder = join(cacheRoot(), `released-${commit}`);
  const program = join(folder, 'main.mjs');
  if (existsSync(program)) return program;
  const aside = `${folder}.${randomBytes(4).toString('hex')}`;
  await mkdir(aside, { recursive: true });
  try {
    const sources = join(aside, 'sources.tar');
    await run('git', ['archive', `--output=${sources}`, commit], { cwd: root });
    await run('tar', ['-xf', sources, '-C', aside]);
    const there = { cwd: aside, env: { ...process.env, NODE_OPTIONS: '' } };
    // A release needs the libraries of its own time.
    await run('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--include=dev'], there);
    await run(process.execPath, ['esbuild.config.js'], there);
    await rename(join(aside, 'dist'), folder).catch((error: unknown) => {
      // Another process has built it meanwhile.
      if (!existsSync(program)) throw error;
    });
  } finally {
    await rm(aside, { recursive: true, force: true });
  }
  return program;
}
