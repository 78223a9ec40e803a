/** A small archive of each form, with each of its bytes changed and cut at each of its lengths. */
import { expect, test } from '@jest/globals';
import type { Keys, Packing } from '../../../src/archives/format/types.ts';
import { sampleState, verdict, verify, written } from './samples.ts';

const key = { id: '2026-12', key: sampleState(32) };
const keys: Keys = { place: 'Secret "backup-keys"', held: async () => new Map([[key.id, key.key]]) };
const magic = 'raftsman-encrypted '.length;
// A changed length may reach beyond the end of the archive. Without its first words the file is not recognized as an
// encrypted archive.
const encrypted = (at: number) =>
  at < magic ? /^ARCHIVE_NOT_GZIP$/ : /^ARCHIVE_(ENCRYPTION_CORRUPT|TRUNCATED|TRAILING_BYTES)$/;

const forms: readonly (readonly [string, Packing, (at: number) => RegExp])[] = [
  // Bytes 4 to 9 of gzip hold time and operating system, and one bit of byte 3 is a hint. Readers ignore them.
  [
    'gzip',
    {},
    (at) => (at >= 3 && at < 10 ? /^(good|ARCHIVE_GZIP_CORRUPT|ARCHIVE_TRUNCATED)$/ : /^ARCHIVE_(?!READ_FAILED)/),
  ],
  ['zstd', { compression: 'Zstd' }, () => /^ARCHIVE_(?!READ_FAILED)/],
  ['encrypted gzip', { key }, encrypted],
  ['encrypted zstd', { key, compression: 'Zstd' }, encrypted],
];

test.each(forms)('%s: every changed byte is noticed', async (_, packing, right) => {
  const state = sampleState(300);
  const bytes = await written(state, {}, packing);
  for (let at = 0; at < bytes.length; at++) {
    const damaged = Buffer.from(bytes);
    damaged[at]! ^= 1 << (at % 8);
    const given: Uint8Array[] = [];
    const found = await verdict(verify(damaged, { keys, onState: (chunk) => void given.push(Uint8Array.from(chunk)) }));
    expect([at, found]).toEqual([at, expect.stringMatching(right(at))]);
    if (found === 'good') expect(Buffer.concat(given).equals(state)).toBe(true);
    // An encrypted chunk is authenticated before any of it is returned.
    if (packing.key !== undefined) expect([at, given]).toEqual([at, []]);
  }
});

test.each(forms)('%s: every cut is reported as one, and so are bytes after the end', async (_, packing) => {
  const bytes = await written(sampleState(300), {}, packing);
  for (let length = 0; length < bytes.length; length++)
    expect([length, await verdict(verify(bytes.subarray(0, length), { keys }))]).toEqual([length, 'ARCHIVE_TRUNCATED']);
  expect(await verdict(verify(bytes, { keys }))).toBe('good');
  for (const tail of [Buffer.alloc(1), Buffer.from('text'), bytes])
    expect(await verdict(verify(Buffer.concat([bytes, tail]), { keys }))).toBe('ARCHIVE_TRAILING_BYTES');
});
