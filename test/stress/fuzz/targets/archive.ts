/** Archives as a store returns them: compressed by gzip or zstd, and encrypted. */
import { encrypt } from '../../../../src/archives/format/encryption.ts';
import { verifyArchive } from '../../../../src/archives/format/verify.ts';
import { zstd } from '../../../../src/archives/format/zstd.ts';
import { archiveOf, collect, goodPieces, stream, tarOf } from '../../../archives/format/samples.ts';
import { pieces, refusedBy, type Target } from '../target.ts';

export const key = { id: 'k', key: Buffer.alloc(32, 7) };
export const keys = { place: 'a test', held: async () => new Map([[key.id, key.key]]) };

export const target: Target = {
  seeds: async () => {
    const plain = await archiveOf(goodPieces());
    const packed = await collect(zstd(stream(await tarOf(goodPieces()))));
    return [plain, packed, await collect(encrypt(stream(plain), key)), await collect(encrypt(stream(packed), key))];
  },
  take: (input) => refusedBy(['ArchiveError'], () => verifyArchive(pieces(input), { keys })),
};
