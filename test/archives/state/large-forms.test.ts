/** A few keys fit into the first bytes of a file. These snapshots have megabytes that no packer can shrink. */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { createZstdCompress, zstdCompressSync } from 'node:zlib';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { openForeignFile } from '../../../src/archives/state/foreign/foreign-file.ts';
import { formOf } from '../../../src/archives/state/foreign/foreign-form.ts';
import { verifyAnyForm } from '../../../src/archives/state/verify-any-form.ts';
import { patientClient } from '../../etcd/client.ts';
import { saveAs } from '../../etcd/saved.ts';
import { startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { collect } from '../format/samples.ts';
import { packings } from './packings.ts';

const folder = newFolder();

beforeAll(async () => {
  const single = await startSingle();
  const client = patientClient({ endpoints: [single.url] });
  for (const key of 'abcdef') {
    const value = createHash('shake128', { outputLength: 400_000 }).update(key).digest();
    await client.put({ key: Buffer.from(key), value });
  }
  for (const saver of ['etcdctl', 'earlier'] as const) await saveAs(saver, single.url, join(folder, saver));
  client.close();
  await single.close();
});

/** In a pipe, zstd does not know the size, and writes another header. */
const pipeToZstd = async (bytes: Buffer) =>
  Buffer.concat(await Readable.from([bytes]).pipe(createZstdCompress()).toArray());

describe.each([
  ['etcdctl', 'etcd snapshot'],
  ['earlier', 'snapshot of a member of Raftsman'],
])('what %s saved', (saver, name) => {
  test.each<[string, (bytes: Buffer) => Buffer | Promise<Buffer>]>([...Object.entries(packings), ['zstd', pipeToZstd]])(
    'has the same content after %s, as a stream and as a file',
    async (packing, pack) => {
      const saved = readFileSync(join(folder, saver));
      const packed = await pack(saved);
      expect(packed.length).toBeGreaterThan(2_000_000);
      const pieces = Array.from({ length: packed.length / 50_000 + 1 }, (_, at) =>
        packed.subarray(at * 50_000, (at + 1) * 50_000),
      );
      const { foreign, meta } = await verifyAnyForm(Readable.from(pieces));
      expect(foreign?.form).toBe(`${name}, ${packing}`);
      expect(meta.raftsman).toMatchObject({ keys: 6 });

      writeFileSync(join(folder, 'packed'), packed);
      const file = (await openForeignFile(join(folder, 'packed')))!;
      const unpacked = await collect(file.state());
      await file.close();
      expect(unpacked.subarray(0, saved.length - 32).equals(saved.subarray(0, -32))).toBe(true);
    },
  );
});

test('only the first block of zstd is unpacked, because the first bytes may hold gigabytes', () => {
  const packed = zstdCompressSync(Buffer.from('RAFTSMAN'.padEnd(1_000_000)));
  // Further on, this damage would be noticed.
  expect(formOf(packed.fill(255, packed.length - 16))?.name).toBe('snapshot of a member of Raftsman, zstd');
});

test.each([
  ['pzstd', Buffer.from('502a4d180400000000100000', 'hex'), /pzstd: unpack it first/],
  // As `zstd --long=30` begins a pipe.
  ['a large window', Buffer.from('28b52ffd04a0090000ff', 'hex'), /unpack it first with zstd -d --long=31/],
])('zstd with %s is not called damaged', (_, head, advice) => expect(() => formOf(head)).toThrow(advice));
