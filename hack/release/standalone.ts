/** `make standalone`: packs Raftsman with a Node.js, for machines that have neither that nor our image. */
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { version } from '../../src/base/version.ts';
import { type Entry, packFiles } from '../generate/pack-files.ts';
import { PackageIndex } from '../kubernetes/debian-mirror.ts';
import { listFiles } from '../kubernetes/images.ts';
import { bundle, root } from '../kubernetes/own-programs.ts';
import { type Architecture, architectures } from '../kubernetes/parts.ts';
import { unpackNode } from './locked-node.ts';

interface StandaloneSources {
  /** The folder with the bundle. */
  readonly app: string;
  /** Debian's files for this architecture, with libatomic and its licence. */
  readonly debian: string;
  /** A temporary folder. */
  readonly work: string;
}

function listEntries({ app, debian }: StandaloneSources, node: string): Entry[] {
  const [atomic] = globSync('usr/lib/*-linux-gnu/libatomic.so.1', { cwd: debian });
  const program = listFiles(app, 'lib/dist').flatMap((file): Entry[] =>
    'from' in file ? [[file.path, file.from, file.mode!]] : [],
  );
  return [
    ['raftsman', join(import.meta.dirname, 'standalone.sh'), 0o755],
    ['LICENSE', join(root, 'LICENSE'), 0o644],
    ['licenses/THIRD-PARTY-LICENSES.txt', join(app, 'THIRD-PARTY-LICENSES.txt'), 0o644],
    ['licenses/node.txt', join(node, 'LICENSE'), 0o644],
    ['licenses/libatomic.txt', join(debian, 'usr/share/doc/gcc-12-base/copyright'), 0o644],
    ['licenses/GPL-3.txt', join(debian, 'usr/share/common-licenses/GPL-3'), 0o644],
    ['lib/atomic/libatomic.so.1', join(debian, atomic!), 0o644],
    ['lib/bin/raftsman', join(root, 'bin/raftsman'), 0o755],
    ['lib/dist/node', join(node, 'bin/node'), 0o755],
    ...program,
  ];
}

/** Writes the archive into `folder`. Resolves to its path. */
export async function packStandalone(
  architecture: Architecture,
  sources: StandaloneSources,
  folder: string,
): Promise<string> {
  const name = `raftsman-${version}-linux-${architecture}`;
  const node = join(sources.work, `node-${architecture}`);
  await unpackNode(architecture, node);
  const entries = listEntries(sources, node).map(([path, ...rest]): Entry => [`${name}/${path}`, ...rest]);
  const archive = join(folder, `${name}.tar.gz`);
  mkdirSync(folder, { recursive: true });
  writeFileSync(archive, await packFiles(entries));
  return archive;
}

/** Packs this work tree, with libatomic from Debian's mirror. A release takes that from its image. Resolves to the archives' paths. */
export async function buildStandalone(wanted: readonly Architecture[], folder: string): Promise<string[]> {
  const work = mkdtempSync(join(tmpdir(), 'raftsman-standalone-'));
  try {
    const app = join(work, 'app');
    await bundle(app);
    const archives: string[] = [];
    for (const architecture of wanted) {
      const debian = join(work, `debian-${architecture}`);
      await (await PackageIndex.download(architecture)).unpack(['libatomic1', 'gcc-12-base', 'base-files'], debian);
      archives.push(await packStandalone(architecture, { app, debian, work }, folder));
    }
    return archives;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

if (import.meta.main) {
  try {
    const asked = process.argv[2] ?? '';
    const wanted = architectures.filter((one) => asked === '' || one === asked);
    if (wanted.length === 0) throw new Error(`ARCH=${asked}: must be ${architectures.join(' or ')}`);
    console.log((await buildStandalone(wanted, 'dist/standalone')).join('\n'));
  } catch (error) {
    console.error(`make standalone: ${(error as Error).message}`);
    process.exitCode = 1;
  }
}
