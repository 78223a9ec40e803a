import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { compileSettings } from '../../hack/kubernetes/go-settings.ts';
import { cacheRoot } from '../../hack/kubernetes/places.ts';

/**
 * Builds Go programs that use the code of other projects. Their modules are downloaded when a test first needs them.
 */

const run = promisify(execFile);

export async function go(sources: string, ...argv: string[]): Promise<string> {
  try {
    return (await run('go', argv, { cwd: sources, env: compileSettings().environment })).stdout;
  } catch (error) {
    if ((error as { code?: unknown }).code !== 'ENOENT') throw error;
    throw new Error('Go is not on PATH: install it, these tests run against a Go module', { cause: error });
  }
}

/** The program in the folder `sources`. It is built once and stays in the cache. */
export async function buildProgram(sources: string): Promise<string> {
  const hash = createHash('sha256');
  const code = (await readdir(sources)).filter((name) => name.endsWith('.go')).sort();
  for (const name of [...code, 'go.mod', 'go.sum']) hash.update(await readFile(join(sources, name)));
  const folder = join(cacheRoot(), 'compat');
  const path = join(folder, `${basename(sources)}-${hash.digest('hex').slice(0, 12)}`);
  if (existsSync(path)) return path;
  await mkdir(folder, { recursive: true });
  const aside = `${path}.${randomBytes(4).toString('hex')}`;
  try {
    // With the same flags as for other programs, packages that were compiled for etcd can be used again.
    await go(sources, 'build', ...compileSettings().flags, '-o', aside, '.');
    await rename(aside, path);
  } finally {
    await rm(aside, { force: true });
  }
  return path;
}

/** Resolves to the standard output of one run. A program that hangs is ended so that it writes where it stood. */
export async function perform(program: string, ...argv: string[]): Promise<string> {
  return (await run(program, argv, { timeout: 300_000, killSignal: 'SIGQUIT' })).stdout;
}
