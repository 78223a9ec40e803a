/**
 * A stand-in for the public Debian image of Node.js, for use without a registry: Debian's packages, and Node from npm.
 */
import { createHash } from 'node:crypto';
import { existsSync, globSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { keptFiles } from '../release/small-root.ts';
import { run } from './command.ts';
import { PackageIndex } from './debian-mirror.ts';
import { listFiles, writeImage } from './images.ts';
import { withLock } from './lock.ts';
import type { Architecture } from './parts.ts';
import { cacheRoot } from './places.ts';

/** Like the public image, it has a shell and a package manager. */
const packages = [...Object.keys(keptFiles), 'dash', 'dpkg'];

async function unpack(architecture: Architecture, cwd: string): Promise<string> {
  const root = join(cwd, 'root');
  for (const name of ['bin', 'lib', 'lib64', 'sbin']) {
    mkdirSync(join(root, 'usr', name), { recursive: true });
    symlinkSync(`usr/${name}`, join(root, name));
  }
  const index = await PackageIndex.download(architecture);
  await index.unpack(packages, root);
  const status = packages.map((name) => `${index.describe(name)}\nStatus: install ok installed\n\n`).join('');
  writeFileSync(join(root, 'var/lib/dpkg/status'), status);
  const node = `node-linux-${architecture.replace('amd64', 'x64')}@${process.versions.node}`;
  const packed = (await run('npm', ['pack', '--silent', node], { cwd, failure: 'DOWNLOAD_FAILED' })).trim();
  const wanted = ['package/bin/node', 'package/LICENSE'];
  await run('tar', ['-xf', packed, '--transform=s,^package,root/usr/local,', ...wanted], { cwd });
  // The slim image has none of these either.
  for (const path of globSync(['usr/share/{locale,man,info}', 'usr/share/doc/*/*.gz'], { cwd: root }))
    rmSync(join(root, path), { recursive: true, force: true });
  return root;
}

/** The image as a Docker archive. It is made once. */
export function debianArchive(architecture: Architecture): Promise<string> {
  const key = createHash('sha256').update(packages.join(' ')).digest('hex').slice(0, 12);
  const archive = join(cacheRoot(), 'images', `debian-node-${process.version}-${architecture}-${key}.tar`);
  return withLock(`debian-image-${architecture}`, async () => {
    if (existsSync(archive)) return archive;
    const work = `${archive}.${process.pid}.work`;
    try {
      const files = listFiles(await unpack(architecture, work), '/');
      await writeImage(archive, 'local.raftsman.dev/node:debian', files, {}, architecture);
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
    return archive;
  });
}
