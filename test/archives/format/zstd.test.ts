import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { blockBytes } from '../../../src/archives/format/blocks.ts';
import { unzstd, zstd } from '../../../src/archives/format/zstd.ts';
import { collect, goodPieces, mixedState, sampleState, stream, tarOf, verify } from './samples.ts';

const compressed = (bytes: Uint8Array, chunk?: number) => collect(zstd(stream(bytes, chunk)));

describe('archives in zstd', () => {
  test('are one stream that any program reads, as we do, in chunks of any size', async () => {
    const bytes = mixedState();
    const frames = await compressed(bytes);
    expect(zstdDecompressSync(frames).equals(bytes)).toBe(true);
    for (const chunk of [1_000, 524_288, 3_000_000]) {
      expect((await compressed(bytes, chunk)).equals(frames)).toBe(true);
      expect((await collect(unzstd(stream(frames, chunk)))).equals(bytes)).toBe(true);
    }
  });

  test('contain a state about as long as a block unchanged', async () => {
    const bytes = sampleState(2 * blockBytes + 300);
    const near = fc.constantFrom(0, 256, blockBytes, 2 * blockBytes);
    await fc.assert(
      fc.property(near, fc.integer({ min: -2, max: 2 }), async (size, more) => {
        const some = bytes.subarray(0, Math.max(0, size + more));
        expect((await collect(unzstd(stream(await compressed(some))))).equals(some)).toBe(true);
      }),
      { numRuns: 20, seed: 4 },
    );
  });

  test('with any other content are refused with the reason', async () => {
    const tar = await tarOf(goodPieces());
    await expect(verify(zstdCompressSync(tar))).rejects.toMatchObject({
      code: 'ARCHIVE_ZSTD_CORRUPT',
      message: expect.stringContaining('not as Raftsman writes them'),
    });
  });
});
