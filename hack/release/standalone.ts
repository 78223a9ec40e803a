/**
 * `make standalone`: packs Raftsman and its plugin with a Node.js, for machines that have neither that nor our image.
 */
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Entry, packFiles } from '../generate/pack-files.ts';
import { PackageIndex } from '../kubernetes/debian-mirror.ts';
import { listFiles } from '../kubernetes/images.ts';
import { bundle, root } from '../kubernetes/own-programs.ts';
import type { Architecture } from '../kubernetes/parts.ts';
import { hasNode, lockedNodeVersion, unpackNode } from './locked-node.ts';
import { archiveOf, folderOf, type Platform, platforms, splitPlatform } from './platforms.ts';

interface StandaloneSources {
  /** The folder with the bundle. */
  readonly app: string;
  /** Gives the folder with Debian's files for an architecture, with libatomic and its licence. */
  readonly debian: (architecture: Architecture) => string | Promise<string>;
  /** A temporary folder. */
  readonly work: string;
}

/** Each is a copy of the script, because Krew unpacks no links. */
const launchers = ['raftsman', 'kubectl-raftsman', 'kubectl_complete-raftsman'];

function listProgram(app: string): Entry[] {
  const bundled = listFiles(app, 'lib/dist').flatMap((file): Entry[] =>
    'from' in file ? [[file.path, file.from, file.mode!]] : [],
  );
  return [
    ...launchers.map((name): Entry => [name, join(import.meta.dirname, 'standalone.sh'), 0o755]),
    ['LICENSE', join(root, 'LICENSE'), 0o644],
    ['licenses/THIRD-PARTY-LICENSES.txt', join(app, 'THIRD-PARTY-LICENSES.txt'), 0o644],
    ['lib/bin/raftsman', join(root, 'bin/raftsman'), 0o755],
    ...bundled,
  ];
}

/** An archive without Node.js has its version instead, and the launcher then takes the one on PATH. */
async function listNode(platform: Platform, path: string): Promise<Entry[]> {
  if (!hasNode(platform)) {
    writeFileSync(path, `${lockedNodeVersion()}\n`);
    return [['lib/node-version', path, 0o644]];
  }
  await unpackNode(platform, path);
  return [
    ['licenses/node.txt', join(path, 'LICENSE'), 0o644],
    ['lib/dist/node', join(path, 'bin/node'), 0o755],
  ];
}

function listLibatomic(debian: string): Entry[] {
  const [atomic] = globSync('usr/lib/*-linux-gnu/libatomic.so.1', { cwd: debian });
  return [
    ['licenses/libatomic.txt', join(debian, 'usr/share/doc/gcc-12-base/copyright'), 0o644],
    ['licenses/GPL-3.txt', join(debian, 'usr/share/common-licenses/GPL-3'), 0o644],
    ['lib/atomic/libatomic.so.1', join(debian, atomic!), 0o644],
  ];
}

/** Writes the archive into `folder`. Resolves to its path. */
export async function packStandalone(
  platform: Platform,
  { app, debian, work }: StandaloneSources,
  folder: string,
): Promise<string> {
  const { os, arch } = splitPlatform(platform);
  const node = await listNode(platform, join(work, `node-${platform}`));
  const files = [...listProgram(app), ...node, ...(os === 'linux' ? listLibatomic(await debian(arch)) : [])];
  const entries = files.map(([path, ...rest]): Entry => [`${folderOf(platform)}/${path}`, ...rest]);
  const archive = join(folder, archiveOf(platform));
  mkdirSync(folder, { recursive: true });
  writeFileSync(archive, await packFiles(entries));
  return archive;
}

/**
 * Packs this work tree, with libatomic from Debian's mirror. A release takes that from its image. Resolves to the
 * archives' paths.
 */
export async function buildStandalone(wanted: readonly Platform[], folder: string): Promise<string[]> {
  const work = mkdtempSync(join(tmpdir(), 'raftsman-standalone-'));
  try {
    const app = join(work, 'app');
    await bundle(app);
    const debian = async (architecture: Architecture) => {
      const unpacked = join(work, `debian-${architecture}`);
      await (await PackageIndex.download(architecture)).unpack(['libatomic1', 'gcc-12-base', 'base-files'], unpacked);
      return unpacked;
    };
    const archives: string[] = [];
    for (const platform of wanted) archives.push(await packStandalone(platform, { app, debian, work }, folder));
    return archives;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

if (import.meta.main) {
  try {
    const asked = process.argv[2] ?? '';
    const wanted = platforms.filter((one) => asked === '' || one === asked || one === `linux-${asked}`);
    if (wanted.length === 0) throw new Error(`ARCH=${asked}: must be amd64, arm64, darwin-amd64 or darwin-arm64`);
    console.log((await buildStandalone(wanted, 'dist/standalone')).join('\n'));
  } catch (error) {
    console.error(`make standalone: ${(error as Error).message}`);
    process.exitCode = 1;
  }
}
