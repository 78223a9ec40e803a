import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { ArchiveError } from '../../../src/archives/format/types.ts';
import { Seal } from '../../../src/archives/state/etcd/snapshot-file.ts';
import { openForeignFile } from '../../../src/archives/state/foreign/foreign-file.ts';
import { verifyAnyForm } from '../../../src/archives/state/verify-any-form.ts';
import { newFolder } from '../../setup/folder.ts';
import { archiveOf, goodPieces } from '../format/samples.ts';

async function verdict(bytes: Uint8Array): Promise<string> {
  try {
    return `good: ${(await verifyAnyForm(Readable.from([bytes]))).meta.id}`;
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    return `${error.code}: ${error.message}`;
  }
}

describe('a file that users mistake for a snapshot', () => {
  test.each([
    ['<?xml version="1.0"?>\n<Error><Code>NoSuchKey</Code></Error>', 'the answer of a web server (NoSuchKey)'],
    ['\n<!DOCTYPE html><html><head><title>Sign in</title>', 'the answer of a web server (Sign in)'],
    ['[{"etcdEvent":{"kv":{"key":"YQ=="}},"time":"2026-01-01T00:00:00Z"}]', 'a delta of etcd-druid'],
    ['{\n  "etcdVersion": "3.5.21",\n  "timestamp": "1767225600"\n}', 'take etcd.backup.gz in the same folder'],
    [`${'0123456789abcdef'.repeat(4)}  backup.db\n`, 'the checksum of a file'],
    ['\x08\x01\x12\x40\x0a\x3e{"Root":{"Path":"/","CreatedIndex":0', 'a store of etcd v2'],
    ['SQLite format 3\0', 'an SQLite database'],
    ['BZh91AY&SY', 'compressed by bzip2: unpack it first'],
  ])('%j is named, also when it is compressed', async (text, words) => {
    const bytes = Buffer.from(text, 'latin1');
    for (const packed of [bytes, gzipSync(bytes), deflateSync(bytes), zstdCompressSync(bytes)])
      expect(await verdict(packed)).toMatch(`ARCHIVE_SOURCE_UNKNOWN: this is no snapshot, but`);
    expect(await verdict(bytes)).toContain(words);
  });

  test('is quoted if it is unknown text, and called empty if it is empty', async () => {
    expect(await verdict(Buffer.from('apiVersion: v1\nkind: Secret'))).toContain(
      'that begins with "apiVersion: v1\\nkind: Secret"',
    );
    expect(await verdict(Buffer.from([1, 2, 3]))).toMatch(/^ARCHIVE_NOT_GZIP: .* no etcd snapshot either$/);
    expect(await verdict(Buffer.alloc(0))).toContain('the archive is empty');
  });

  test('is not judged if its source fails at the beginning', async () => {
    async function* failing() {
      yield Buffer.from([0, 0]);
      throw new Error('the store went away');
    }
    await expect(verifyAnyForm(failing())).rejects.toMatchObject({ code: 'ARCHIVE_READ_FAILED' });
  });

  test('archives of Raftsman are verified as usual', async () => {
    const bytes = Buffer.from(await archiveOf(goodPieces()));
    expect(await verdict(bytes)).toMatch(/^good/);
    expect(await verdict(bytes.subarray(0, -5))).toMatch(/^ARCHIVE_TRUNCATED/);
  });
});

test('a database that is written to while it is read is refused, with advice', async () => {
  const folder = newFolder();

  const path = join(folder, 'member/snap/db');
  mkdirSync(dirname(path), { recursive: true });
  const pages = Buffer.alloc(65_536);
  pages.writeUInt32LE(0xed0cdaed, 16);
  writeFileSync(path, pages);
  const stopped = openForeignFile(folder);
  await expect(stopped).rejects.toThrow(
    `${path}: the snapshot is not a good bbolt file: neither of its meta pages is whole`,
  );
  const running = openForeignFile(folder, { onProgress: () => appendFileSync(path, 'more') });
  await expect(running).rejects.toThrow(
    `${path}: it was written to while it was read, so its etcd runs: take a snapshot`,
  );
});

test('a seal is found and checked however the bytes are divided', async () => {
  const seed = 20261221;
  const pieces = fc.array(fc.uint8Array({ maxLength: 700 }), { maxLength: 12 });
  await fc.assert(
    fc.property(pieces, fc.boolean(), fc.nat(100), (parts, isSealed, size) => {
      const joined = Buffer.concat(parts);
      const plain = joined.subarray(0, joined.length - (joined.length % 512));
      const hash = createHash('sha256').update(plain).digest();
      const whole = isSealed ? Buffer.concat([plain, hash]) : plain;
      const sealing = new Seal();
      for (let at = 0; at < whole.length; at += size + 1) sealing.update(whole.subarray(at, at + size + 1));
      const { seal, sealed, state } = sealing.end();
      expect({ seal, sealed }).toEqual({ seal: hash, sealed: isSealed });
      expect(state).toEqual(createHash('sha256').update(plain).update(hash).digest());
    }),
    { seed },
  );
});
