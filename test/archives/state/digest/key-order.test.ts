import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { KeyOrder } from '../../../../src/archives/state/digest/key-order.ts';
import { KeySort } from '../../../../src/archives/state/digest/key-sort.ts';

interface Added {
  readonly key: Uint8Array;
  readonly length: number;
}

/** The expected result: the last place of each key, in the order of the keys' bytes. */
function expected(added: readonly Added[]) {
  const last = new Map(
    added.map(({ key, length }, position) => [Buffer.from(key).toString('hex'), { position, length }]),
  );
  // Hexadecimal text sorts in the same order as its bytes.
  return [...last].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, place]) => place);
}

async function ordered(added: readonly Added[], sort: KeySort) {
  const order = await KeyOrder.open(tmpdir(), sort);
  try {
    for (const [position, { key, length }] of added.entries()) {
      const buffer = Buffer.concat([Buffer.from('before'), key, Buffer.from('behind')]);
      order.add(buffer, 6, 6 + key.length, position, length);
    }
    return Array.from(order.places(), ({ position, length }) => ({ position, length }));
  } finally {
    await order.close();
  }
}

// Keys have few different bytes, among them those that pad, and share long beginnings. So most keys occur several
// times, or are the beginning of another.
const byte = fc.constantFrom(0, 1, 0x2f, 0xff);
const key = fc
  .tuple(fc.constantFrom('', '/registry/pods/', '/registry/pods/default/'), fc.array(byte, { maxLength: 14 }))
  .map(([start, bytes]) => Buffer.concat([Buffer.from(start), Uint8Array.from(bytes)]));
const keys = fc.array(fc.record({ key, length: fc.nat(3) }), { maxLength: 400 });

test.each([
  ['in memory', 10_000],
  ['in pieces of 30 keys', 30],
])('keys come in the order of their bytes, each with its last place: %s', async (_, max) => {
  await fc.assert(
    fc.property(keys, async (added) => {
      expect(await ordered(added, new KeySort(1 << 16, max))).toEqual(expected(added));
    }),
    { seed: 20261221, numRuns: 150 },
  );
});

test('keys that are longer than one read are sorted as well', async () => {
  const long = (end: string) => ({ key: Buffer.from(`${'k'.repeat(300_000)}${end}`), length: 1 });
  const added = [long('b'), { key: Buffer.from('k'), length: 1 }, long('a'), long('b'), long('')];
  expect(await ordered(added, new KeySort(700_000, 10))).toEqual(expected(added));
  await expect(ordered(added, new KeySort(200_000, 10))).rejects.toThrow('a key has 300001 bytes');
});
