import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { FrameReader, frameHeaderBytes, preface, writeFrameHeader } from '../../../src/etcd/http2/frames.ts';

function frameOf(payload: string): Buffer {
  const header = Buffer.alloc(frameHeaderBytes);
  writeFrameHeader(header, 0, { length: payload.length, type: 0, flags: 0, stream: 1 });
  return Buffer.concat([header, Buffer.from(payload)]);
}

test('the frames are the same, wherever their bytes are cut into chunks', async () => {
  const anyLengths = fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 1 });
  await fc.assert(
    fc.property(fc.array(fc.string()), anyLengths, (payloads, lengths) => {
      const found: string[] = [];
      const reader = new FrameReader((_type, _flags, _stream, payload) => found.push(payload.toString()));
      let rest = Buffer.concat([preface, ...payloads.map(frameOf)]);
      for (let n = 0; rest.length > 0; n = (n + 1) % lengths.length) {
        reader.push(rest.subarray(0, lengths[n]));
        rest = rest.subarray(lengths[n]);
      }
      expect(found).toEqual(payloads);
    }),
    { seed: 1, numRuns: 500 },
  );
});
