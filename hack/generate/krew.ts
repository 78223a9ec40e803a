/** `make krew`: packs the plugin for Krew, with the manifest that names each archive's address and checksum. */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { version } from '../../src/base/version.ts';
import { architectures } from '../kubernetes/parts.ts';
import { archiveOf, folderOf, platforms, splitPlatform, systems } from '../release/platforms.ts';
import { buildStandalone } from '../release/standalone.ts';
import { packFiles } from './pack-files.ts';

const PLUGIN = 'kubectl-raftsman';

/** Resolves to the archive's name. */
async function packSingleFile(built: string, folder: string): Promise<string> {
  const archive = await packFiles([
    [PLUGIN, join(built, PLUGIN), 0o755],
    ['THIRD-PARTY-LICENSES.txt', join(built, 'THIRD-PARTY-LICENSES.txt'), 0o644],
    ['LICENSE', new URL('../../LICENSE', import.meta.url), 0o644],
  ]);
  const name = `${PLUGIN}-${version}.tar.gz`;
  writeFileSync(join(folder, name), archive);
  return name;
}

/** `folder` has the archives with Node.js of all platforms. Adds that of the single file, and the manifest. */
export async function packForKrew(built: string, address: string, folder: string): Promise<void> {
  const download = (name: string) => ({
    uri: `${address.replace(/\/$/, '')}/${name}`,
    sha256: createHash('sha256')
      .update(readFileSync(join(folder, name)))
      .digest('hex'),
  });
  const withNode = platforms.map((platform) => ({
    selector: { matchLabels: splitPlatform(platform) },
    ...download(archiveOf(platform)),
    bin: `${folderOf(platform)}/${PLUGIN}`,
  }));
  const otherProcessors = {
    selector: {
      matchExpressions: [
        { key: 'os', operator: 'In', values: systems },
        { key: 'arch', operator: 'NotIn', values: architectures },
      ],
    },
    ...download(await packSingleFile(built, folder)),
    bin: PLUGIN,
  };

  const manifest = {
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'raftsman' },
    spec: {
      version: `v${version}`,
      shortDescription: 'Inspect, back up and restore Raftsman clusters',
      description:
        'Shows the clusters of the Raftsman operator, connects etcdctl to them, takes snapshots, and restores their data. ' +
        'On processors other than amd64 and arm64, it needs Node.js 26 or newer on the PATH.',
      platforms: [...withNode, otherProcessors],
    },
  };
  writeFileSync(join(folder, 'raftsman.yaml'), stringify(manifest));
}

if (import.meta.main) {
  const [built = 'dist', address = ''] = process.argv.slice(2);
  if (!/^https?:\/\/\S+$/.test(address)) {
    process.stderr.write('make krew: say where the archives will be, such as URL=https://example.com/downloads\n');
    process.exit(2);
  }
  const folder = join(built, 'krew');
  try {
    await buildStandalone(platforms, folder);
    await packForKrew(built, address, folder);
    process.stdout.write(`${folder} has the archives and their manifest, raftsman.yaml\n`);
  } catch (error) {
    process.stderr.write(`make krew: ${(error as Error).message}\n`);
    process.exitCode = 1;
  }
}
