/**
 * Makes the image that the Dockerfile describes from the packages that are already installed in this checkout, so that
 * the demo need not install them again. The end-to-end tests build the Dockerfile itself.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { baseFiles } from './base-image.ts';
import { run } from './command.ts';
import { unpackDebian } from './debian.ts';
import { type ImageConfig, listFiles, writeImage } from './images.ts';
import { bundle, root } from './own-programs.ts';
import type { Progress } from './progress.ts';

/** The settings of the image's process, from the last stage of a Dockerfile. */
export function configOf(dockerfile: string): ImageConfig {
  const stage = dockerfile.slice(dockerfile.lastIndexOf('\nFROM '));
  const words = (instruction: string) =>
    [...stage.matchAll(new RegExp(`^${instruction} (.*)$`, 'gm'))].map(([, rest]) => rest!);
  return {
    Entrypoint: JSON.parse(words('ENTRYPOINT').at(-1)!) as string[],
    Env: ['PATH=/usr/local/bin:/usr/bin:/bin', ...words('ENV').flatMap((line) => line.split(' '))],
    User: words('USER').at(-1)!,
    WorkingDir: words('WORKDIR').at(-1)!,
  };
}

/** Adds V8's code for each command to the bundle in this folder, as the Dockerfile does. */
export async function compileModules(cwd: string): Promise<void> {
  // The code contains paths and seeded hashes. With this path and a fixed seed, it is the same each time.
  const folder = '/proc/self/cwd';
  const flags = ['--random-seed=1', '--preserve-symlinks', '--preserve-symlinks-main'];
  const env = { NODE_COMPILE_CACHE: `${folder}/compiled`, NODE_COMPILE_CACHE_PORTABLE: '1' };
  for (const command of ['node', 'operator', 'job', 'archive'])
    await run(process.execPath, [...flags, `${folder}/main.mjs`, command, '--help'], { cwd, env });
}

/** Writes the image as a Docker archive. */
export async function ownImage(tag: string, archive: string, progress: Progress): Promise<void> {
  const busybox = join(await unpackDebian('node', progress), 'bin', 'busybox');
  mkdirSync(dirname(archive), { recursive: true });
  const work = mkdtempSync(`${archive}.`);
  try {
    await bundle(work);
    await compileModules(work);
    const app = listFiles(work, '/app');
    const config = configOf(readFileSync(join(root, 'Dockerfile'), 'utf8'));
    await writeImage(archive, tag, [...(await baseFiles(busybox)), { path: '/app', folder: true }, ...app], config);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
