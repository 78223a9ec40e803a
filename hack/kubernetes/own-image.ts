/**
 * Makes the image that the Dockerfile describes from the packages that are already installed in this checkout, so that the demo need not
 * install them again. The end-to-end tests build the Dockerfile itself.
 */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { baseFiles } from './base-image.ts';
import { run } from './command.ts';
import { unpackDebian } from './debian.ts';
import { type ImageConfig, type ImageFile, writeImage } from './images.ts';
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

/** Writes the image as a Docker archive. */
export async function ownImage(tag: string, archive: string, progress: Progress): Promise<void> {
  const busybox = join(await unpackDebian('node', progress), 'bin', 'busybox');
  mkdirSync(dirname(archive), { recursive: true });
  const work = mkdtempSync(`${archive}.`);
  try {
    await bundle(work);
    const env = { ...process.env, NODE_COMPILE_CACHE: join(work, 'compiled'), NODE_COMPILE_CACHE_PORTABLE: '1' };
    for (const command of ['node', 'operator', 'job'])
      await run(process.execPath, [join(work, 'main.mjs'), command, '--help'], { env });
    const app = readdirSync(work, { recursive: true, withFileTypes: true }).map((entry): ImageFile => {
      const from = join(entry.parentPath, entry.name);
      const path = join('/app', relative(work, from));
      return entry.isDirectory() ? { path, folder: true } : { path, from, mode: 0o644 };
    });
    const config = configOf(readFileSync(join(root, 'Dockerfile'), 'utf8'));
    await writeImage(archive, tag, [...(await baseFiles(busybox)), { path: '/app', folder: true }, ...app], config);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
