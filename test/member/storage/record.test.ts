import { createHash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { decodeEntry } from '../../../src/member/storage/payload.ts';
import { decodeRecord, encodeBatch, type NewRecord } from '../../../src/member/storage/record.ts';
import type { LogEntry } from '../../../src/member/storage/storage-types.ts';

/** Some payloads have whole sectors of one byte, which are masked. */
const bytes = fc
  .tuple(fc.nat(3000), fc.nat(255), fc.nat(2))
  .map(([length, first, step]) => Uint8Array.from({ length }, (_, at) => first + at * step));
const entry: fc.Arbitrary<LogEntry> = fc.record({
  term: fc.maxSafeNat(),
  index: fc.maxSafeNat(),
  kind: fc.constantFrom('normal', 'noop', 'configuration'),
  data: bytes,
});
const other = fc.record({ type: fc.constantFrom('head', 'hardState', 'snapshot'), payload: bytes });
const batch = fc.tuple(
  fc.array(fc.oneof<fc.Arbitrary<NewRecord>[]>(entry, other), { minLength: 1, maxLength: 12 }),
  fc.nat(1000),
  fc.nat(1 << 20).map((at) => at * 16),
  fc.nat(0xffff_ffff),
);

describe('a batch of the log', () => {
  test('is read as it was written', async () => {
    await fc.assert(
      fc.property(batch, ([records, segment, , number]) => {
        const file = encodeBatch(records, segment, 0, number);
        let at = 0;
        for (const [i, record] of records.entries()) {
          const found = decodeRecord(file, at, segment);
          if (found.is !== 'record') throw new Error(found.is);
          expect([found.batch, found.endsBatch]).toEqual([number, i === records.length - 1]);
          expect(found.record.type).toBe('kind' in record ? 'entry' : record.type);
          const { data, ...rest } = 'kind' in record ? record : { data: record.payload };
          const { data: foundData, ...foundRest } =
            'kind' in record ? decodeEntry(found.record.payload) : { data: found.record.payload };
          expect(Buffer.compare(foundData, data)).toBe(0);
          expect(foundRest).toEqual(rest);
          at = found.end;
        }
        expect(at).toBe(file.length);
      }),
      { seed: 22, numRuns: 60 },
    );
  });

  test('has the same bytes as in version 0.1.0', async () => {
    const hash = createHash('sha256');
    for (const [records, segment, offset, number] of await fc.sample(batch, { seed: 23, numRuns: 500 }))
      hash.update(encodeBatch(records, segment, offset, number));
    expect(hash.digest('hex')).toBe('581c968012b3b734dc1ad90dd818fa8008c0dbb7e2e253c7110adaed35ab35c6');
  });
});
