/** Makes the image that the Dockerfile describes, without Docker and with the same digest each time. */
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { version } from '../../src/base/version.ts';
import { run } from '../kubernetes/command.ts';
import { listFiles, writeImage } from '../kubernetes/images.ts';
import { compileModules, configOf } from '../kubernetes/own-image.ts';
import { type Architecture, architectures, ownArchitecture } from '../kubernetes/parts.ts';
import { lockedNodeVersion } from './locked-node.ts';
import { explain, IMAGE, type Release } from './release.ts';
import { writeSmallRoot } from './small-root.ts';

export interface ImageSources {
  /** The folder with the bundle. */
  readonly app: string;
  /** Replaces the Dockerfile's DEBIAN, unless it is empty. */
  readonly debian: string;
  /** The address of the repository, or empty. */
  readonly source: string;
}

/** Where `stageImage` leaves the files of the image that it builds on. */
export const debianFolder = (work: string, architecture: Architecture): string => join(work, `debian-${architecture}`);

/** Every later pull names the digest, so both architectures come from one image even if its tag moves. */
async function pinImage({ tools }: Release, image: string): Promise<string> {
  if (image.includes('@')) return image;
  const digest = await tools
    .crane('digest', image)
    .catch(explain(`cannot pull ${image}: name a copy of it with DEBIAN=`));
  return `${image}@${digest}`;
}

/** The program of another architecture cannot be run, but it has its version in a string. */
function refuseOtherNode(image: string, folder: string): void {
  const file = join(folder, 'usr/local/bin/node');
  const [, found = 'none'] =
    /node\.js\/v(\d+\.\d+\.\d+)/.exec(existsSync(file) ? readFileSync(file, 'latin1') : '') ?? [];
  const tested = lockedNodeVersion();
  if (found !== tested)
    throw new Error(
      `${image} has Node.js ${found}, but the tests ran on ${tested}: name an image with that in DEBIAN=`,
    );
}

async function unpackImage({ tools, work }: Release, image: string, architecture: Architecture): Promise<string> {
  const folder = debianFolder(work, architecture);
  mkdirSync(folder);
  await tools
    .crane('export', `--platform=linux/${architecture}`, image, `${folder}.tar`)
    .catch(explain(`cannot pull ${image} for ${architecture}: name a copy of it with DEBIAN=`));
  await run('tar', ['-xf', `${folder}.tar`, '-C', folder, 'etc', 'usr', 'var/lib/dpkg']);
  // An image for a single platform is pulled for every platform.
  if (JSON.parse(await tools.crane('config', `--platform=linux/${architecture}`, image)).architecture !== architecture)
    throw new Error(`${image} has no ${architecture}: copy it with all its platforms, as crane copy does`);
  refuseOtherNode(image, folder);
  return folder;
}

async function writeSbom({ tools, files, commit }: Release, root: string, architecture: Architecture): Promise<void> {
  const catalogers =
    '--override-default-catalogers=javascript-package-cataloger,dpkg-db-cataloger,binary-classifier-cataloger';
  const names = ['--source-name=raftsman', `--source-version=${version}`];
  const sbom = JSON.parse(
    await tools.syft(`dir:${root}`, catalogers, '--select-catalogers=-file', ...names, '--output=cyclonedx-json'),
  );
  // These differ with each run.
  delete sbom.serialNumber;
  sbom.metadata.component['bom-ref'] = IMAGE;
  sbom.metadata.timestamp = commit.time;
  writeFileSync(join(files, `sbom-${architecture}.cdx.json`), `${JSON.stringify(sbom, undefined, 2)}\n`);
}

/** Puts the image into the staging registry, and writes its SBOMs and the name of its base. Resolves to its digest. */
export async function stageImage(release: Release, sources: ImageSources): Promise<string> {
  const { tools, work, files, staging, commit } = release;
  const dockerfile = readFileSync('Dockerfile', 'utf8');
  const debian = await pinImage(release, sources.debian || /^FROM (\S+) AS public$/m.exec(dockerfile)![1]!);
  writeFileSync(join(files, 'base-image.txt'), `${debian}\n`);
  const values: Readonly<Record<string, string>> = {
    DEBIAN: debian,
    VERSION: version,
    SOURCE: sources.source,
    REVISION: commit.id,
    CREATED: commit.time.toISOString(),
  };
  const labels = [...dockerfile.matchAll(/(org\.opencontainers\.\S+)="(.*)"/g)].map(([, name, text]) => [
    name,
    text!.replace(/\$\{(\w+).*\}/, (_, variable: string) => values[variable]!),
  ]);
  const config = { ...configOf(dockerfile), Labels: Object.fromEntries(labels) };
  const manifests: string[] = [];
  for (const architecture of architectures) {
    const root = join(work, architecture);
    writeSmallRoot(await unpackImage(release, debian, architecture), root);
    cpSync(sources.app, join(root, 'app'), { recursive: true });
    cpSync('LICENSE', join(root, 'app/LICENSE'));
    mkdirSync(join(root, 'app/compiled'));
    if (process.platform === 'linux' && architecture === ownArchitecture) await compileModules(join(root, 'app'));
    await writeSbom(release, root, architecture);
    const name = `${staging}/${IMAGE}:${architecture}`;
    await writeImage(`${root}.tar`, name, listFiles(root, '/'), config, architecture);
    await tools.crane('push', `${root}.tar`, name);
    manifests.push(`--manifest=${name}`);
  }
  const index = `${staging}/${IMAGE}:${version}`;
  await tools.crane('index', 'append', '--docker-empty-base', ...manifests, `--tag=${index}`);
  return tools.crane('digest', index);
}
