/**
 * The tar inside an archive. The checksums of its headers are corrected, and it is compressed after the change, since
 * random changes would get past neither.
 */
import { gzipSync } from 'node:zlib';
import { encrypt } from '../../../../src/archives/format/encryption.ts';
import { verifyArchive } from '../../../../src/archives/format/verify.ts';
import { zstd } from '../../../../src/archives/format/zstd.ts';
import { goodPieces, metaText, stream, tarOf } from '../../../archives/format/samples.ts';
import { refusedBy, type Target } from '../target.ts';
import { key, keys } from './archive.ts';

function withSums(input: Buffer): Buffer {
  const bytes = Buffer.from(input);
  for (let at = 0; at + 512 <= bytes.length; at += 512) {
    // A block with a number in the place of the checksum may be a header.
    if (!/^[0-7 ]{6}/.test(bytes.toString('latin1', at + 148, at + 154))) continue;
    bytes.fill(' ', at + 148, at + 156);
    const sum = bytes.subarray(at, at + 512).reduce((all, byte) => all + byte, 0);
    bytes.write(`${sum.toString(8).padStart(6, '0')}\0 `, at + 148, 'latin1');
  }
  return bytes;
}

export const target: Target = {
  words: [
    'ustar\0',
    '\x80\0\0\0\0\0\0\0\0',
    'path=',
    '18 size=1234567\n',
    'SHA256SUMS.sealed',
    '"Version":1',
    metaText(9),
  ],
  seeds: async () => [await tarOf(goodPieces()), await tarOf(goodPieces('').toReversed())],
  take: (input) => {
    const tar = withSums(input);
    const packings = [
      () => stream(gzipSync(tar, { level: 0 })),
      () => zstd(stream(tar)),
      () => encrypt(stream(gzipSync(tar, { level: 0 })), key),
    ];
    const pack = packings[(input.at(-1) ?? 0) % packings.length]!;
    return refusedBy(['ArchiveError'], () => verifyArchive(pack(), { keys }));
  },
};
