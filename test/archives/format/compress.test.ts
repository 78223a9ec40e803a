import { gunzipSync, gzipSync } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import { gzip } from '../../../src/archives/format/compress.ts';
import { gunzip } from '../../../src/archives/format/gzip.ts';
import { collect, mixedState, sampleState, stream } from './samples.ts';

const compressed = (bytes: Uint8Array, chunk?: number) => collect(gzip(stream(bytes, chunk)));

describe('compressing', () => {
  test('data that compress well, only a little, or not at all become one gzip member for any reader', async () => {
    const bytes = mixedState();
    const member = await compressed(bytes);
    expect(gunzipSync(member).equals(bytes)).toBe(true);
    expect((await collect(gunzip(stream(member)))).equals(bytes)).toBe(true);
  });

  test.each([
    [
      'text',
      Buffer.from(Array.from({ length: 60_000 }, (_, n) => `{"name":"web-${n % 977}","ready":${n % 3}}`).join()),
    ],
    ['base64', Buffer.from(Buffer.from(sampleState(900_000)).toString('base64'))],
    ['data that do not compress', Buffer.from(sampleState(1_200_000))],
    ['data that do not compress, but repeat', Buffer.concat(Array.from({ length: 300 }, () => sampleState(5_000)))],
    [
      'both in turn',
      Buffer.concat(
        Array.from({ length: 100 }, (_, n) => [Buffer.alloc(9_000, `row ${n}`), sampleState(4_000, n)]).flat(),
      ),
    ],
  ])('%s: about as small as zlib makes it', async (_, bytes) => {
    const byZlib = gzipSync(bytes, { level: 6 }).length;
    expect((await compressed(bytes)).length).toBeLessThan(1.03 * byZlib + bytes.length / 200);
  });

  test('the same bytes give the same member, in chunks of any size', async () => {
    const bytes = mixedState();
    const member = await compressed(bytes);
    for (const chunk of [1_000, 524_288, 3_000_000]) expect((await compressed(bytes, chunk)).equals(member)).toBe(true);
  });

  test('an empty input gives an empty member', async () => {
    expect(gunzipSync(await compressed(new Uint8Array(0)))).toHaveLength(0);
  });
});
