/**
 * Debian's packages from a mirror of the test.
 * @needs linux tar
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { pack } from 'tar-stream';
import { glibcComplaint } from '../../../hack/kubernetes/debian.ts';
import { PackageIndex } from '../../../hack/kubernetes/debian-mirror.ts';
import { newFolder } from '../../setup/folder.ts';

let served: Buffer | undefined;
const mirror = createServer(({ url }, response) => {
  if (url!.startsWith('/debian/')) response.writeHead(302, { location: '/moved' }).end();
  else response.writeHead(served ? 200 : 404).end(served);
});

beforeAll(async () => {
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
  const { port } = mirror.address() as AddressInfo;
  Object.assign(process.env, { DEBIAN_MIRROR: `http://127.0.0.1:${port}/debian/`, no_proxy: '*' });
});

afterAll(() => void mirror.close());

async function servePackage(control: Uint8Array, content: string): Promise<PackageIndex> {
  const tar = pack();
  tar.entry({ name: 'program' }, content);
  tar.finalize();
  const files = Object.entries({ 'control.tar.xz': control, 'data.tar.gz': gzipSync(await buffer(tar)) });
  const parts = files.flatMap(([name, bytes]) => [
    Buffer.from(`${name.padEnd(48)}${String(bytes.length).padEnd(10)}\`\n`),
    bytes,
    Buffer.alloc(bytes.length % 2),
  ]);
  served = Buffer.concat([Buffer.from('!<arch>\n'), ...parts]);
  return new PackageIndex(`Package: a\nFilename: a.deb\nSHA256: ${createHash('sha256').update(served).digest('hex')}`);
}

test('a package is unpacked, whatever comes before its files', () =>
  fc.assert(
    fc.property(fc.uint8Array(), fc.string(), async (control, content) => {
      const root = newFolder();
      await (await servePackage(control, content)).unpack(['a'], root);
      expect(readFileSync(join(root, 'program'), 'utf8')).toBe(content);
    }),
    { seed: 1, numRuns: 20 },
  ));

test('a mirror that sends something else, or nothing, is named with the next step', async () => {
  const [index, root] = [await servePackage(new Uint8Array(), ''), newFolder()];
  served = Buffer.from('<html>Please log in</html>');
  await expect(index.unpack(['a'], root)).rejects.toThrow(/wrong checksum.*DEBIAN_MIRROR/);
  await expect(PackageIndex.download('amd64')).rejects.toThrow(/list of packages.*DEBIAN_MIRROR/);
  served = undefined;
  await expect(index.unpack(['a'], root)).rejects.toThrow('does not give a.deb (HTTP 404)');
  expect(readdirSync(root)).toEqual([]);
});

test('a package brings the libraries of its libraries, but not the C library', () => {
  const index = new PackageIndex(
    [
      'Package: a\nDepends: adduser, libb1.2 (>= 1), libc6 (>= 2.34), libjs-x',
      'Package: libb1.2\nDepends: libc++1, libb1.2',
      'Package: libc++1',
    ].join('\n\n'),
  );
  expect(index.addLibraries(['a'])).toEqual(['a', 'libb1.2', 'libc++1']);
});

test('only a C library that is older than that of the programs is refused', () => {
  expect(['', '2.9', '2.31', '2.34', '2.41'].filter((version) => glibcComplaint(version))).toEqual(['', '2.9', '2.31']);
});
