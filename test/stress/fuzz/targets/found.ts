/** Snapshots that users bring, packed as other tools do: zip, LZW, gzip, zlib, zstd. */
import { Readable } from 'node:stream';
import { crc32, deflateRawSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { verifyAnyForm } from '../../../../src/archives/state/verify-any-form.ts';
import { pieces, refusedBy, type Target } from '../target.ts';
import { target as bolt } from './bolt.ts';

/** A zip with length and checksum after the data, as k3s writes it. */
function zipOf(bytes: Buffer): Buffer {
  const [name, packed] = [Buffer.from('snapshot'), deflateRawSync(bytes)];
  const header = Buffer.alloc(30);
  header.writeUInt32LE(0x04034b50, 0);
  header.writeUInt16LE(8, 6);
  header.writeUInt16LE(8, 8);
  header.writeUInt16LE(name.length, 26);
  const sizes = Buffer.alloc(16);
  sizes.writeUInt32LE(0x08074b50, 0);
  sizes.writeUInt32LE(crc32(bytes), 4);
  sizes.writeUInt32LE(packed.length, 8);
  sizes.writeUInt32LE(bytes.length, 12);
  const listed = Buffer.alloc(46);
  listed.writeUInt32LE(0x02014b50, 0);
  listed.writeUInt16LE(8, 10);
  sizes.copy(listed, 16, 4);
  listed.writeUInt16LE(name.length, 28);
  const end = Buffer.alloc(22);
  end.writeUInt32LE(0x06054b50, 0);
  end.writeUInt16LE(1, 8);
  end.writeUInt16LE(1, 10);
  end.writeUInt32LE(listed.length + name.length, 12);
  end.writeUInt32LE(header.length + name.length + packed.length + sizes.length, 16);
  return Buffer.concat([header, name, packed, sizes, listed, name, end]);
}

/** LZW with codes of nine bits. The table is cleared before it would need ten. */
function lzwOf(bytes: Buffer): Buffer {
  const codes = [...bytes].flatMap((byte, at) => (at % 200 === 0 ? [256, byte] : [byte]));
  const packed = Buffer.alloc(Math.ceil(((codes.length + 1) * 9) / 8));
  for (const [at, code] of [...codes, 257].entries())
    for (let bit = 0; bit < 9; bit++)
      if ((code >>> bit) & 1) packed[(at * 9 + bit) >>> 3]! |= 1 << ((at * 9 + bit) & 7);
  return packed;
}

export const target: Target = {
  seeds: async () => {
    const [empty, small] = (await bolt.seeds()) as [Buffer, Buffer];
    const packings = [gzipSync, deflateSync, zstdCompressSync, zipOf, lzwOf] as ((bytes: Buffer) => Buffer)[];
    return [empty, small].flatMap((bytes) => packings.map((pack) => pack(bytes)));
  },
  words: ['PK\x07\x08', 'PK\x05\x06', 'PK\x01\x02', '<?xml', 'SQLite format 3\0'],
  take: (input) => refusedBy(['ArchiveError'], () => verifyAnyForm(Readable.from(pieces(input)))),
};
