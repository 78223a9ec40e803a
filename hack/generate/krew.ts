/** `make krew`: packs the plugin of a built folder for Krew, with the manifest that names the archive's address and checksum. */
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { version } from '../../src/base/version.ts';
import { packFiles } from './pack-files.ts';

/** Writes both files into `folder`. Resolves to the archive's name. */
export async function packForKrew(built: string, address: string, folder: string): Promise<string> {
  const bin = 'kubectl-raftsman';
  const archive = await packFiles([
    [bin, join(built, bin), 0o755],
    ['THIRD-PARTY-LICENSES.txt', join(built, 'THIRD-PARTY-LICENSES.txt'), 0o644],
    ['LICENSE', new URL('../../LICENSE', import.meta.url), 0o644],
  ]);
  const name = `${bin}-${version}.tar.gz`;

  const manifest = {
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'raftsman' },
    spec: {
      version: `v${version}`,
      shortDescription: 'Inspect, back up and restore Raftsman clusters',
      description:
        'Shows the clusters of the Raftsman operator, connects etcdctl to them, takes snapshots, and restores their data.',
      caveats: 'It needs Node.js 20.16 or newer on the PATH.',
      platforms: [
        {
          selector: { matchExpressions: [{ key: 'os', operator: 'In', values: ['darwin', 'linux'] }] },
          uri: `${address.replace(/\/$/, '')}/${name}`,
          sha256: createHash('sha256').update(archive).digest('hex'),
          bin,
        },
      ],
    },
  };

  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, name), archive);
  writeFileSync(join(folder, 'raftsman.yaml'), stringify(manifest));
  return name;
}

if (import.meta.main) {
  const [built = 'dist', address = ''] = process.argv.slice(2);
  if (!/^https?:\/\/\S+$/.test(address)) {
    process.stderr.write('make krew: say where the archive will be, such as URL=https://example.com/downloads\n');
    process.exit(2);
  }
  const folder = join(built, 'krew');
  process.stdout.write(`${folder} has ${await packForKrew(built, address, folder)} and its manifest, raftsman.yaml\n`);
}
