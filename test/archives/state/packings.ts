/** Packs a snapshot as other tools do. */
import { crc32, deflateRawSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';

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
  const packed = Buffer.alloc(Math.ceil(((bytes.length + Math.ceil(bytes.length / 200) + 1) * 9) / 8));
  let bit = 0;
  const add = (code: number) => {
    packed[bit >>> 3]! |= code << (bit & 7);
    packed[(bit >>> 3) + 1]! |= code >>> (8 - (bit & 7));
    bit += 9;
  };
  for (let at = 0; at < bytes.length; at++) {
    if (at % 200 === 0) add(256);
    add(bytes[at]!);
  }
  add(257);
  return packed;
}

export const packings: Readonly<Record<string, (bytes: Buffer) => Buffer>> = {
  gzip: gzipSync,
  zlib: deflateSync,
  zstd: zstdCompressSync,
  zip: zipOf,
  lzw: lzwOf,
};
