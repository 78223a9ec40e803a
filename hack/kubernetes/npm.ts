/** Provides npm for the stage of an image that installs packages, with this machine's way to the registry. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { run } from './command.ts';
import { withLock } from './lock.ts';
import { versions } from './parts.ts';
import { cacheRoot } from './places.ts';
import type { Progress } from './progress.ts';

/** The folder of npm in the cache. On Debian, the machine's own npm is spread over several folders. */
async function npmFolder(progress: Progress): Promise<string> {
  const folder = join(cacheRoot(), `npm-${versions.npm}`);
  return withLock('npm', async () => {
    if (!existsSync(folder)) {
      const aside = `${folder}.new`;
      rmSync(aside, { recursive: true, force: true });
      await progress.step(`npm ${versions.npm}`, () =>
        run('npm', ['install', '--silent', '--no-save', '--prefix', aside, `npm@${versions.npm}`], {
          failure: 'DOWNLOAD_FAILED',
        }),
      );
      renameSync(join(aside, 'node_modules', 'npm'), folder);
      rmSync(aside, { recursive: true });
    }
    return folder;
  });
}

/**
 * What a container needs to run `npm ci` as this machine does, as `--volume` flags for buildah: npm itself, its cache,
 * the registry with its certificates, and the user's credentials. Nothing of it stays in the image.
 */
export async function npmVolumes(config: string, progress: Progress): Promise<string[]> {
  const folder = await npmFolder(progress);
  const { registry, cafile, cache, userconfig } = JSON.parse(await run('npm', ['config', 'list', '--json'])) as Record<
    'registry' | 'cache' | 'userconfig',
    string
  > & { cafile: string | null };
  const settings = join(config, 'npmrc');
  writeFileSync(settings, [`registry=${registry}`, ...(cafile ? [`cafile=${cafile}`] : []), ''].join('\n'));
  mkdirSync(cache, { recursive: true });
  return [
    `${folder}:/usr/local/lib/node_modules/npm:ro`,
    `${cache}:/root/.npm`,
    `${settings}:/usr/local/etc/npmrc:ro`,
    ...(existsSync(userconfig) ? [`${userconfig}:/root/.npmrc:ro`] : []),
    ...(cafile ? [`${dirname(cafile)}:${dirname(cafile)}:ro`] : []),
  ];
}
