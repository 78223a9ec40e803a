/**
 * The database file of an etcd, read as a snapshot that a user brings. The checksums of its meta pages are corrected,
 * since random changes would never match them.
 */
import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { fnv64a, magic, pageHeader } from '../../../../src/archives/format/etcd/bolt.ts';
import { BoltWriter } from '../../../../src/archives/format/etcd/bolt-writer.ts';
import { openNameless } from '../../../../src/archives/format/file.ts';
import { verifyAnyForm } from '../../../../src/archives/state/verify-any-form.ts';
import { refusedBy, type Target } from '../target.ts';

/** The database of an etcd with this many keys. */
async function database(keys: number): Promise<Buffer> {
  const file = await openNameless(tmpdir());
  try {
    const bolt = new BoltWriter(file);
    for (const name of ['alarm', 'auth', 'authUsers', 'cluster', 'lease', 'members', 'members_removed'])
      bolt.bucket(name);
    bolt.bucket('cluster').add(Buffer.from('clusterVersion'), Buffer.from('3.6.0'));
    bolt.bucket('meta').add(Buffer.from('consistent_index'), Buffer.from([0, 0, 0, 0, 0, 0, 0, 9]));
    bolt.bucket('meta').add(Buffer.from('term'), Buffer.from([0, 0, 0, 0, 0, 0, 0, 2]));
    const tree = bolt.bucket('key');
    for (let n = 0; n < keys; n++) {
      const revision = Buffer.alloc(17, '_');
      revision.writeBigInt64BE(BigInt(n + 2), 0);
      revision.writeBigInt64BE(0n, 9);
      tree.add(
        revision,
        Buffer.from([0x0a, 2, 0x61, 0x61 + (n % 26), 0x10, n + 2, 0x18, n + 2, 0x20, 1, 0x2a, 1, 0x76]),
      );
    }
    await bolt.flush();
    await bolt.end();
    const { size } = await file.stat();
    const bytes = Buffer.alloc(size);
    await file.read(bytes, 0, size, 0);
    return bytes;
  } finally {
    await file.close();
  }
}

function withSums(input: Buffer): Buffer {
  const bytes = Buffer.from(input);
  for (const page of [0, 4096]) {
    const at = page + pageHeader;
    if (bytes.length < at + 64 || bytes.readUInt32LE(at) !== magic) continue;
    bytes.writeBigUInt64LE(fnv64a(bytes.subarray(at, at + 56)), at + 56);
  }
  return bytes;
}

export const target: Target = {
  seeds: async () => [await database(0), await database(3), await database(200)],
  take: (input) => refusedBy(['ArchiveError'], () => verifyAnyForm(Readable.from([withSums(input)]))),
};
