import { execFileSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { run } from './command.ts';
import { unpackDebian } from './debian.ts';
import { type ImageFile, writeImage } from './images.ts';
import { withLock } from './lock.ts';
import { cacheRoot } from './places.ts';
import type { Progress } from './progress.ts';

/** The shared libraries that a binary loads, with the paths at which it looks for them. */
export function parseLdd(text: string): string[] {
  const paths = text.split('\n').map((line) => /=> (\/\S+)/.exec(line)?.[1] ?? /^\s*(\/\S+) \(/.exec(line)?.[1]);
  return paths.filter((path) => path !== undefined);
}

/**
 * Where an image needs these libraries. A machine may find some through its ld.so.cache, such as those of a newer GCC.
 * The image has no such cache, so all go beside the C library. Only the loader is named by its path.
 */
export function placeLibraries(paths: readonly string[]): { path: string; from: string }[] {
  const folder = dirname(paths.find((path) => basename(path) === 'libc.so.6')!);
  return paths.map((from) => ({ path: basename(from).startsWith('ld-') ? from : join(folder, basename(from)), from }));
}

const APPLETS = [
  'sh',
  'ls',
  'cat',
  'mkdir',
  'ln',
  'chmod',
  'chown',
  'rm',
  'cp',
  'mv',
  'env',
  'id',
  'sleep',
  'tar',
  'wget',
] as const;

/**
 * The files of an image in place of the public Node image, for use without a registry: node, its libraries, and a
 * shell.
 */
export async function baseFiles(busybox: string): Promise<ImageFile[]> {
  const node = realpathSync(process.execPath);
  const loaded = parseLdd(await run('ldd', [node]));
  // The public image has all of the C library. Nomad loads its resolver in a restore test.
  const more = loaded.filter((path) => path.endsWith('/libc.so.6')).map((path) => join(path, '..', 'libresolv.so.2'));
  const libraries = placeLibraries([...new Set([...loaded, ...more])]);
  const folders = [
    '/tmp',
    '/home',
    '/home/node',
    '/etc',
    '/bin',
    '/usr',
    '/usr/bin',
    '/usr/local',
    '/usr/local/bin',
    '/lib',
    '/lib64',
  ];
  return [
    ...folders.map((path): ImageFile => ({ path, folder: true, mode: path === '/tmp' ? 0o1777 : 0o755 })),
    {
      path: '/etc/passwd',
      text: 'root:x:0:0:root:/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n',
    },
    { path: '/etc/group', text: 'root:x:0:\nnode:x:1000:\nnogroup:x:65534:\n' },
    { path: '/etc/nsswitch.conf', text: 'passwd: files\ngroup: files\nhosts: files dns\n' },
    { path: '/usr/local/bin/node', from: node },
    // The same path as in the public image. npm itself is mounted there during a build (npm.ts).
    { path: '/usr/local/bin/npm', link: '../lib/node_modules/npm/bin/npm-cli.js' },
    { path: '/usr/bin/env', link: '/bin/busybox' },
    ...libraries.map(({ path, from }): ImageFile => ({ path, from: realpathSync(from) })),
    { path: '/bin/busybox', from: busybox },
    ...APPLETS.map((name): ImageFile => ({ path: `/bin/${name}`, link: 'busybox' })),
  ];
}

/** The archive of the base image. It is made once for each Node binary. */
export async function baseArchive(progress: Progress): Promise<string> {
  const busybox = join(await unpackDebian('node', progress), 'bin', 'busybox');
  const version = execFileSync(realpathSync(process.execPath), ['--version'], { encoding: 'utf8' }).trim();
  const archive = join(cacheRoot(), 'images', `base-node-${version}-7.tar`);
  return withLock('images', async () => {
    if (!existsSync(archive)) {
      await progress.step(`base image from Node ${version}`, async () =>
        writeImage(archive, 'local.raftsman.dev/node:base', await baseFiles(busybox), {
          Entrypoint: ['/usr/local/bin/node'],
          Env: [
            'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
            `NODE_VERSION=${version.slice(1)}`,
          ],
        }),
      );
    }
    return archive;
  });
}
