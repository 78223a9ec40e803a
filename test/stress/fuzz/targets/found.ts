/** Snapshots that users bring, packed as other tools do: zip, LZW, gzip, zlib, zstd. */
import { Readable } from 'node:stream';
import { verifyAnyForm } from '../../../../src/archives/state/verify-any-form.ts';
import { packings } from '../../../archives/state/packings.ts';
import { pieces, refusedBy, type Target } from '../target.ts';
import { target as bolt } from './bolt.ts';

export const target: Target = {
  seeds: async () => {
    const [empty, small] = (await bolt.seeds()) as [Buffer, Buffer];
    return [empty, small].flatMap((bytes) => Object.values(packings).map((pack) => pack(bytes)));
  },
  words: ['PK\x07\x08', 'PK\x05\x06', 'PK\x01\x02', '<?xml', 'SQLite format 3\0'],
  take: (input) => refusedBy(['ArchiveError'], () => verifyAnyForm(Readable.from(pieces(input)))),
};
