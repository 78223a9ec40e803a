import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { baseArchive } from './base-image.ts';
import { buildahSettings, makeRoom, openBuildah, takeArchive } from './buildah.ts';
import { unpackDebian } from './debian.ts';
import { debianArchive } from './debian-image.ts';
import { Failure } from './failure.ts';
import { makeVisible, runningMachines } from './further-machines.ts';
import { containerd, importArchive } from './images.ts';
import { withLock } from './lock.ts';
import { npmVolumes } from './npm.ts';
import { ownArchitecture } from './parts.ts';
import { cachedInside, cacheRoot } from './places.ts';
import type { Progress } from './progress.ts';
import { readRecord } from './record.ts';
import { isAlive, type Sandbox } from './sandbox.ts';

export interface ImageRequest {
  /** The cluster whose nodes get the image. Default: none, and the archive is only built. */
  readonly name?: string;
  readonly file: string;
  readonly tag: string;
  /** The build context. Default: the folder of the Dockerfile. */
  readonly context?: string;
  /** Also writes the image there, as a Docker archive. */
  readonly output?: string;
  /** Builds without `BASE`, as users do. That image has no shell, which the pods of many tests need. */
  readonly small?: boolean;
}

/**
 * Builds the unchanged Dockerfile, with `BASE` set to an image that is made from the project's own Node, and imports
 * the result.
 */
export async function buildImage(request: ImageRequest, progress: Progress): Promise<void> {
  const file = resolve(request.file);
  if (!existsSync(file)) throw new Failure('BAD_ARGUMENT', `--file ${request.file}: there is no such file`);
  const record = request.name === undefined ? undefined : nodeRecord(request.name);
  const context = resolve(request.context ?? dirname(file));
  const base = await baseArchive(progress);
  const archives = request.small ? { BUILDER: base, DEBIAN: await debianArchive(ownArchitecture) } : { BASE: base };
  const volumes = await npmVolumes(buildahSettings(), progress);
  mkdirSync(join(cacheRoot(), 'images'), { recursive: true });
  const work = mkdtempSync(join(cacheRoot(), 'images', '.build-'));
  try {
    const archive = join(work, 'image.tar');
    const buildah = await openBuildah(work, progress);
    await progress.step(`build image ${request.tag}`, () =>
      withLock('buildah', async () => {
        await makeRoom(buildah);
        const options = [
          '--quiet',
          '--layers',
          '--pull=never',
          ...volumes.map((volume) => `--volume=${volume}`),
          `--file=${file}`,
        ];
        for (const [name, from] of Object.entries(archives))
          options.push(`--build-arg=${name}=${await takeArchive(buildah, from)}`);
        await buildah(['build', ...options, `--tag=${request.tag}`, context]);
        await buildah(['push', '--quiet', request.tag, `docker-archive:${archive}:${request.tag}`]);
      }),
    );
    if (record) await importImage(record.name, archive, progress);
    if (request.output !== undefined) copyFileSync(archive, resolve(request.output));
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

export interface Registry {
  /** `HOST:PORT`, without TLS. */
  readonly address: string;
  readonly user: string;
  readonly password: string;
}

/** Pushes an image that was built before. When it is pulled, the registry may have another name. */
export async function pushImage(tag: string, { address, user, password }: Registry, progress: Progress): Promise<void> {
  const work = mkdtempSync(join(cacheRoot(), 'images', '.push-'));
  try {
    const buildah = await openBuildah(work, progress);
    const target = `docker://${address}/${tag.slice(tag.lastIndexOf('/') + 1)}`;
    const flags = ['--quiet', '--tls-verify=false', `--creds=${user}:${password}`];
    await progress.step(`push ${tag}`, () => withLock('buildah', () => buildah(['push', ...flags, tag, target])));
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Loads a Docker archive from the cache into all running nodes of a cluster. */
export async function importImage(name: string, archive: string, progress: Progress): Promise<void> {
  const record = nodeRecord(name);
  const debian = cachedInside(await unpackDebian('node', progress));
  const load = (sandbox: Sandbox, file: string) => importArchive(sandbox, debian, file, () => {});
  await progress.step(`import it into ${name}`, () =>
    Promise.all([
      load(record.sandbox, archive),
      ...runningMachines(name).map(({ node, sandbox }) => load(sandbox, makeVisible(name, node, archive))),
    ]),
  );
}

/** Gives an image on all running nodes a second name, such as its public one. `image` is a name without a registry. */
export async function tagImage(name: string, image: string, tag: string, progress: Progress): Promise<void> {
  const record = nodeRecord(name);
  const debian = cachedInside(await unpackDebian('node', progress));
  for (const { sandbox } of [record, ...runningMachines(name)])
    await containerd(sandbox, debian, ['images', 'tag', '--force', `docker.io/library/${image}`, tag]);
}

function nodeRecord(name: string) {
  const record = readRecord(name);
  if (!record || !isAlive(record.sandbox) || record.depth !== 'node') {
    throw new Failure('NO_CLUSTER', `no whole node called ${name} is up: start one with \`up --name ${name}\``);
  }
  return record;
}
