import { createHash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { chunkBytes, decrypt, encrypt } from '../../../src/archives/format/encryption.ts';
import type { Keys, Packing } from '../../../src/archives/format/types.ts';
import { collect, sampleState, stream, verdict, verify, written } from './samples.ts';

const key = { id: '2026-12', key: createHash('sha256').update('a').digest() };
const another = { id: 'older', key: createHash('sha256').update('b').digest() };
const keysOf = (...held: readonly { readonly id: string; readonly key: Uint8Array }[]): Keys => ({
  place: 'Secret "backup-keys"',
  secretName: 'backup-keys',
  held: async () => new Map(held.map((one) => [one.id, one.key])),
});
const keys = keysOf(another, key);
const forms: readonly (readonly [string, Packing])[] = [
  ['gzip', { key, compression: 'Gzip' }],
  ['zstd', { key, compression: 'Zstd' }],
];

describe('an encrypted archive', () => {
  test.each(forms)('%s: is read like any other, and its checksum is that of sha256sum', async (_, packing) => {
    const state = sampleState(1_300_000);
    const bytes = await written(state, {}, packing);
    const [out, plain]: [Uint8Array[], Uint8Array[]] = [[], []];
    const summary = await verify(bytes, {
      keys,
      onState: (chunk) => void out.push(Uint8Array.from(chunk)),
      onPlain: (chunk) => void plain.push(Uint8Array.from(chunk)),
    });
    expect(Buffer.concat(out).equals(state)).toBe(true);
    expect(summary.checksum).toBe(`sha-256=${createHash('sha256').update(bytes).digest('base64')}`);
    expect(bytes.toString('latin1', 0, 29)).toBe('raftsman-encrypted 1 2026-12 ');
    // The encryption contains a complete archive.
    expect(await verdict(verify(Buffer.concat(plain)))).toBe('good');
    if (packing.compression === 'Gzip') expect(gunzipSync(Buffer.concat(plain)).includes('meta.json')).toBe(true);
  });

  test('a state about as long as a chunk is read unchanged, in chunks of any size', async () => {
    const bytes = sampleState(2 * chunkBytes + 300);
    const near = fc.constantFrom(0, chunkBytes, 2 * chunkBytes);
    await fc.assert(
      fc.property(
        near,
        fc.integer({ min: -2, max: 2 }),
        fc.integer({ min: 999, max: 900_000 }),
        async (size, more, cut) => {
          const some = bytes.subarray(0, Math.max(0, size + more));
          const sealed = await collect(encrypt(stream(some, cut), key));
          expect((await collect(decrypt(stream(sealed, cut), keys))).equals(some)).toBe(true);
        },
      ),
      { numRuns: 25, seed: 6 },
    );
  });

  test('the same state never gives the same archive twice, and none of it is readable', async () => {
    const state = Buffer.alloc(50_000, 'the secret of somebody');
    const [first, second] = [await written(state, {}, { key }), await written(state, {}, { key })];
    expect(first.subarray(200).equals(second.subarray(200))).toBe(false);
    expect(first.includes('secret')).toBe(false);
  });

  test('missing, repeated, moved or foreign chunks are noticed', async () => {
    const state = sampleState(3 * chunkBytes + 10);
    const cut = (bytes: Buffer) => {
      const start = bytes.indexOf('\n') + 1;
      const size = chunkBytes + 20;
      const chunks = [0, 1, 2, 3].map((n) => bytes.subarray(start + n * size, start + (n + 1) * size));
      const [a, b, c, d] = chunks as [Buffer, Buffer, Buffer, Buffer];
      return [bytes.subarray(0, start), a, b, c, d] as const;
    };
    const sealed = async () => cut(await collect(encrypt(stream(state), key)));
    const [head, a, b, c, d] = await sealed();
    const [otherHead, , otherB, , otherD] = await sealed();
    const open = (...parts: readonly Uint8Array[]) => verdict(collect(decrypt(stream(Buffer.concat(parts)), keys)));
    expect(await open(head, a, b, c, d)).toBe('good');
    for (const parts of [
      [head, b, c, d],
      [head, a, c, d],
      [head, a, a, b, c, d],
      [head, b, a, c, d],
      [head, a, b, d],
      [head, a, otherB, c, d],
      [head, a, b, c, otherD],
      [otherHead, a, b, c, d],
    ])
      expect(await open(...parts)).toBe('ARCHIVE_ENCRYPTION_CORRUPT');
    expect(await open(head, a, b, c)).toBe('ARCHIVE_TRUNCATED');
    expect(await open(head, a, b, c, d, d)).toBe('ARCHIVE_TRAILING_BYTES');
  });

  test('a missing, a wrong and a malformed key have an error each', async () => {
    const bytes = await written(sampleState(700), {}, { key });
    const cases: readonly [Keys | undefined, string, string][] = [
      [undefined, 'ARCHIVE_KEY_MISSING', 'encrypted with the key "2026-12", and no keys were given'],
      [keysOf(another), 'ARCHIVE_KEY_MISSING', '"2026-12", which Secret "backup-keys" does not have (it has "older")'],
      [
        { place: 'Secret "gone"', held: async () => undefined },
        'ARCHIVE_KEY_MISSING',
        '"2026-12", and Secret "gone", which should have it, does not exist',
      ],
      [
        keysOf({ ...another, id: key.id }),
        'ARCHIVE_KEY_WRONG',
        'another key than the "2026-12" in Secret "backup-keys"',
      ],
      [
        keysOf({ id: key.id, key: Buffer.from('password') }),
        'ARCHIVE_KEY_INVALID',
        'Use the saved key that the archive was encrypted with',
      ],
    ];
    for (const [given, code, words] of cases)
      await expect(verify(bytes, { keys: given })).rejects.toMatchObject({
        code,
        message: expect.stringContaining(words),
      });
  });

  test('one of a later version of the format is refused', async () => {
    const bytes = Buffer.from('raftsman-encrypted 2 something else 60b1f3ce\n');
    expect(await verdict(verify(bytes, { keys }))).toMatch(/ARCHIVE_(ENCRYPTION_CORRUPT|VERSION_UNSUPPORTED)/);
  });

  test('an archive without encryption is read as before, whatever keys there are', async () => {
    expect(await verdict(verify(await written(sampleState(700)), { keys }))).toBe('good');
  });
});
