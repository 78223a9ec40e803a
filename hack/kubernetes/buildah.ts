/**
 * Runs a real buildah without a container engine. It builds Dockerfiles in a chroot, and keeps its layers in the cache.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './command.ts';
import { debianEnvironment, unpackDebian } from './debian.ts';
import { withLock } from './lock.ts';
import { cacheRoot, isOverlay } from './places.ts';
import type { Progress } from './progress.ts';

export type Buildah = (args: readonly string[]) => Promise<string>;

/** The folder with buildah's settings and the files that are mounted into the containers of a build. */
export function buildahSettings(): string {
  const folder = join(cacheRoot(), 'buildah', 'config');
  mkdirSync(join(folder, 'home'), { recursive: true });
  return folder;
}

/** `temporary`: the folder in which buildah packs and unpacks images. */
export async function openBuildah(temporary: string, progress: Progress): Promise<Buildah> {
  const root = await unpackDebian('image', progress);
  const storage = join(cacheRoot(), 'buildah');
  const config = buildahSettings();
  writeFileSync(join(config, 'policy.json'), JSON.stringify({ default: [{ type: 'insecureAcceptAnything' }] }));
  writeFileSync(join(config, 'registries.conf'), '');
  writeFileSync(join(config, 'containers.conf'), '');
  const { PATH, LD_LIBRARY_PATH } = debianEnvironment(root);
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    PATH: `${PATH}:${process.env['PATH'] ?? ''}`,
    BUILDAH_ISOLATION: 'chroot',
    STORAGE_DRIVER: isOverlay(storage) ? 'vfs' : 'overlay',
    HOME: join(config, 'home'),
    CONTAINERS_CONF: join(config, 'containers.conf'),
    CONTAINERS_REGISTRIES_CONF: join(config, 'registries.conf'),
    TMPDIR: temporary,
  };
  const storageFlags = ['--root', join(storage, 'storage'), '--runroot', join(storage, 'run')];
  // For a RUN step, buildah starts itself again without its environment. So it finds its libraries through a linker
  // cache of its own, which covers the machine's in a mount namespace.
  const libraries = join(config, 'ld.so');
  // Two runs of ldconfig would write the same temporary file.
  await withLock('buildah-libraries', async () => {
    writeFileSync(`${libraries}.conf`, `${LD_LIBRARY_PATH.replaceAll(':', '\n')}\ninclude /etc/ld.so.conf\n`);
    await run('/sbin/ldconfig', ['-X', '-C', `${libraries}.cache`, '-f', `${libraries}.conf`]);
  });
  const script = `mount --bind '${libraries}.cache' /etc/ld.so.cache && exec buildah "$@"`;
  return ([command = '', ...args]) => {
    const policy = ['build', 'pull', 'push'].includes(command)
      ? ['--signature-policy', join(config, 'policy.json')]
      : [];
    const words = ['buildah', ...storageFlags, command, ...policy, ...args];
    return run('unshare', ['--mount', 'sh', '-c', script, ...words], { env, failure: 'BUILD_FAILED' });
  };
}

/** The name of the image in a Docker archive. The image is imported first if buildah does not have it. */
export async function takeArchive(buildah: Buildah, archive: string): Promise<string> {
  const key = createHash('sha256')
    .update(readFileSync(archive).subarray(0, 1 << 20))
    .digest('hex')
    .slice(0, 12);
  const name = `localhost/raftsman-base:${key}`;
  const known = await buildah(['images', '--quiet', name]).catch(() => '');
  if (known.trim() === '') {
    const id = (await buildah(['pull', '--quiet', `docker-archive:${archive}`])).trim();
    await buildah(['tag', id, name]);
  }
  return name;
}

/**
 * Each build keeps its layers for the next one. After some dozens of builds, all are deleted, since they would fill the
 * disk.
 */
export async function makeRoom(buildah: Buildah): Promise<void> {
  const images = await buildah(['images', '--all', '--quiet']);
  if (images.split('\n').length > 400) await buildah(['rmi', '--all', '--force']);
}
