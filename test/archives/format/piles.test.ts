import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Piles } from '../../../src/archives/format/piles.ts';
import { newFolder } from '../../setup/folder.ts';

test('records come back by rank, whatever their order and sizes', async () => {
  const folder = newFolder();
  const records = fc.array(fc.tuple(fc.uint8Array({ maxLength: 60, size: 'max' }), fc.nat()), {
    maxLength: 80,
    size: 'max',
  });
  const property = fc.property(records, fc.integer({ min: 1, max: 500 }), async (all, pileBytes) => {
    await using piles = new Piles(
      Uint32Array.from(all, ([bytes]) => bytes.length),
      folder,
      pileBytes,
    );
    for (const [rank, [bytes]] of [...all.entries()].sort(([, a], [, b]) => a[1] - b[1])) await piles.put(rank, bytes);
    const taken: string[] = [];
    for await (const batch of piles.take()) taken.push(...batch.map((one) => one.toString('hex')));
    expect(taken).toEqual(all.map(([bytes]) => Buffer.from(bytes).toString('hex')));
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});
