import { createHash } from 'node:crypto';
import {
  createReadStream,
  createWriteStream,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Pack, pack } from 'tar-stream';
import { until } from '../../test/setup/until.ts';
import { debianEnvironment } from './debian.ts';
import { withLock } from './lock.ts';
import { ownArchitecture } from './parts.ts';
import { cachedInside, cacheRoot, inside } from './places.ts';
import { runInside, type Sandbox } from './sandbox.ts';

export const PAUSE_IMAGE = 'local.raftsman.dev/pause:1';

/** A file of an image: one from the host, a folder, a symbolic link, or a text. */
export type ImageFile =
  | { readonly path: string; readonly from: string; readonly mode?: number }
  | { readonly path: string; readonly folder: true; readonly mode?: number }
  | { readonly path: string; readonly link: string }
  | { readonly path: string; readonly text: string };

export interface ImageConfig {
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly Env?: readonly string[];
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly Labels?: Readonly<Record<string, string>>;
}

/**
 * All that is in `folder`, as files of an image below `target`. Their order and modes are the same on every machine.
 */
export function listFiles(folder: string, target: string): ImageFile[] {
  const entries = readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  return entries.flatMap((entry): ImageFile[] => {
    const [from, path] = [join(folder, entry.name), join(target, entry.name)];
    if (entry.isSymbolicLink()) return [{ path, link: readlinkSync(from) }];
    const { mode } = statSync(from);
    if (!entry.isDirectory()) return [{ path, from, mode: mode & 0o100 ? 0o755 : 0o644 }];
    return [{ path, folder: true, mode: mode & 0o1000 ? 0o1777 : 0o755 }, ...listFiles(from, path)];
  });
}

const EPOCH = new Date(0);

async function add(tar: Pack, file: ImageFile): Promise<void> {
  const name = file.path.replace(/^\//, '');
  if ('folder' in file) {
    tar.entry({ name: `${name}/`, type: 'directory', mode: file.mode ?? 0o755, mtime: EPOCH });
  } else if ('link' in file) {
    tar.entry({ name, type: 'symlink', linkname: file.link, mtime: EPOCH });
  } else if ('text' in file) {
    tar.entry({ name, mode: 0o644, mtime: EPOCH }, file.text);
  } else {
    const entry = tar.entry({ name, mode: file.mode ?? 0o755, size: statSync(file.from).size, mtime: EPOCH });
    await pipeline(createReadStream(file.from), entry);
  }
}

/**
 * Writes an image with one layer as a Docker archive, reproducibly. The file is renamed into place, so it is always
 * whole.
 */
export async function writeImage(
  archive: string,
  name: string,
  files: readonly ImageFile[],
  config: ImageConfig,
  architecture = ownArchitecture,
): Promise<void> {
  const layer = `${archive}.${process.pid}.layer`;
  const aside = `${archive}.${process.pid}.new`;
  mkdirSync(dirname(archive), { recursive: true });
  try {
    const digest = createHash('sha256');
    const layerTar = pack();
    const written = pipeline(
      layerTar,
      async function* (chunks: AsyncIterable<Uint8Array>) {
        for await (const chunk of chunks) {
          digest.update(chunk);
          yield chunk;
        }
      },
      createWriteStream(layer),
    );
    for (const file of files) await add(layerTar, file);
    layerTar.finalize();
    await written;
    const id = digest.digest('hex');
    const image = JSON.stringify({
      architecture,
      os: 'linux',
      created: EPOCH.toISOString(),
      config,
      rootfs: { type: 'layers', diff_ids: [`sha256:${id}`] },
      history: [{ created: EPOCH.toISOString(), created_by: 'local-kubernetes' }],
    });
    const imageId = createHash('sha256').update(image).digest('hex');
    const tar = pack();
    const done = pipeline(tar, createWriteStream(aside));
    await add(tar, { path: `${id}/layer.tar`, from: layer, mode: 0o644 });
    await add(tar, { path: `${imageId}.json`, text: image });
    const manifest = [{ Config: `${imageId}.json`, RepoTags: [name], Layers: [`${id}/layer.tar`] }];
    await add(tar, { path: 'manifest.json', text: JSON.stringify(manifest) });
    tar.finalize();
    await done;
    renameSync(aside, archive);
  } finally {
    rmSync(layer, { force: true });
    rmSync(aside, { force: true });
  }
}

/** The archive in the cache. It is written first if it does not exist. */
export const cachedImage = (archive: string, write: () => Promise<void>): Promise<string> =>
  withLock('images', async () => {
    if (!existsSync(archive)) await write();
    return archive;
  });

/**
 * The image of the container that holds a pod's namespaces: a static binary that sleeps. `debian`: an unpacked tree
 * that has busybox.
 */
export function pauseArchive(debian: string): Promise<string> {
  const archive = join(cacheRoot(), 'images', 'pause-1.tar');
  const busybox = join(debian, 'bin', 'busybox');
  return cachedImage(archive, () =>
    writeImage(archive, PAUSE_IMAGE, [{ path: '/busybox', from: busybox }], {
      Entrypoint: ['/busybox', 'sleep', '2147483647'],
      User: '65535:65535',
    }),
  );
}

/**
 * Imports a Docker archive into the node's containerd. `archive` is in the cache, and `debian` is a path as seen from
 * the cluster.
 */
export async function importArchive(
  sandbox: Sandbox,
  debian: string,
  archive: string,
  check: () => void,
): Promise<void> {
  const visible = archive.startsWith(inside.state) ? archive : cachedInside(archive);
  await until(
    'containerd to answer',
    () =>
      containerd(sandbox, debian, ['version']).then(
        () => true,
        () => false,
      ),
    { withinMs: 30_000, everyMs: 30, check },
  );
  await containerd(sandbox, debian, ['images', 'import', visible]);
}

/** Runs a command of containerd's own client on the images and containers of Kubernetes. */
export function containerd(sandbox: Sandbox, debian: string, args: readonly string[]): Promise<string> {
  const env = { ...process.env, LD_LIBRARY_PATH: debianEnvironment(debian).LD_LIBRARY_PATH };
  return runInside(sandbox, [`${debian}/usr/bin/ctr`, '--namespace=k8s.io', ...args], { env });
}
