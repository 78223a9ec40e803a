import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { extract } from 'tar-stream';
import { parse } from 'yaml';
import { version } from '../../../src/base/version.ts';
import { newFolder } from '../../setup/folder.ts';

function packed(address: string) {
  const built = newFolder();
  for (const name of ['kubectl-raftsman', 'THIRD-PARTY-LICENSES.txt']) writeFileSync(join(built, name), name);
  const program = resolve(import.meta.dirname, '../../../hack/generate/krew.ts');
  const { status, stderr } = spawnSync(process.execPath, [program, built, address], { encoding: 'utf8' });
  return { status, stderr, folder: join(built, 'krew') };
}

test('the manifest for Krew has the address and checksum of an archive with the plugin, the licences and no times', async () => {
  const { status, folder } = packed('https://example.com/downloads/');
  expect(status).toBe(0);
  const name = `kubectl-raftsman-${version}.tar.gz`;
  const archive = readFileSync(join(folder, name));
  const sha256 = createHash('sha256').update(archive).digest('hex');
  expect(parse(readFileSync(join(folder, 'raftsman.yaml'), 'utf8')).spec).toMatchObject({
    version: `v${version}`,
    platforms: [{ uri: `https://example.com/downloads/${name}`, sha256, bin: 'kubectl-raftsman' }],
  });
  const tar = extract();
  tar.end(gunzipSync(archive));
  const entries = [];
  for await (const entry of tar) {
    entries.push([entry.header.name, entry.header.mode, entry.header.mtime?.getTime()]);
    entry.resume();
  }
  expect(entries).toEqual([
    ['kubectl-raftsman', 0o755, 0],
    ['THIRD-PARTY-LICENSES.txt', 0o644, 0],
    ['LICENSE', 0o644, 0],
  ]);
});

test('without an address for the archive, nothing is packed', () => {
  const { status, stderr, folder } = packed('downloads');
  expect([status, existsSync(folder)]).toEqual([2, false]);
  expect(stderr).toContain('say where the archive will be');
});
