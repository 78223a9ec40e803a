/**
 * The write-ahead log of a member. The input is read as it is, and once more as the payloads of valid records, since
 * random changes would never match a checksum.
 */
import {
  decodeEntry,
  decodeHardState,
  decodeSnapshotMark,
  encodeHardState,
  encodeJson,
  type SegmentHead,
} from '../../../../src/member/storage/payload.ts';
import { encodeBatch, type RecordType, type WalRecord } from '../../../../src/member/storage/record.ts';
import { readSegment } from '../../../../src/member/storage/segment.ts';
import { refusedBy, type Target } from '../target.ts';

const allocationBytes = 4096;
const head: SegmentHead = {
  format: 1,
  segment: 0,
  allocationBytes,
  firstIndex: 1,
  previousEnd: -1,
  clusterId: 'c',
  memberId: 'm',
  hardState: undefined,
  snapshots: [],
};
const entry = (index: number) => ({ kind: 'normal', term: 1, index, data: Buffer.from('some data') }) as const;

const padded = (bytes: Buffer): Buffer =>
  Buffer.concat([
    bytes,
    Buffer.alloc((Math.floor(bytes.length / allocationBytes) + 1) * allocationBytes - bytes.length),
  ]);

function log(): Buffer {
  const first = encodeBatch([{ type: 'head', payload: encodeJson(head) }], 0, 0, 1);
  const state = { type: 'hardState', payload: encodeHardState({ term: 1, vote: 'm', commit: 1 }) } as const;
  const second = encodeBatch([entry(1), entry(2), state], 0, first.length, 2);
  const mark = { index: 1, term: 1, configuration: {}, configurationIndex: 0, replacesLog: false };
  const third = encodeBatch([{ type: 'snapshot', payload: encodeJson(mark) }], 0, first.length + second.length, 3);
  return padded(Buffer.concat([first, second, third]));
}

const types: readonly RecordType[] = ['head', 'entry', 'hardState', 'snapshot'];
const decoders = {
  head: () => {},
  entry: decodeEntry,
  hardState: decodeHardState,
  snapshot: decodeSnapshotMark,
} as const;

/** Makes each line the payload of a record. The first record is a head. */
function records(input: Buffer): Buffer {
  const payloads: WalRecord[] = [];
  for (let at = 0; at < input.length && payloads.length < 50;) {
    const type = payloads.length === 0 ? 'head' : types[input[at]! % types.length]!;
    const end = input.indexOf('\n', at + 1);
    payloads.push({ type, payload: input.subarray(at + 1, end < 0 ? undefined : end) });
    at = end < 0 ? input.length : end + 1;
  }
  const [first, ...rest] = payloads;
  if (first === undefined) return Buffer.alloc(0);
  const bytes = encodeBatch([first], 0, 0, 1);
  return padded(Buffer.concat([bytes, ...(rest.length === 0 ? [] : [encodeBatch(rest, 0, bytes.length, 2)])]));
}

export const target: Target = {
  words: [
    '"format":1',
    '"allocationBytes":4096',
    '"hardState":{"term":1,"commit":1}',
    '"snapshots":[]',
    '"replacesLog":true',
  ],
  seeds: () => [
    log(),
    Buffer.concat([
      Buffer.from(' '),
      encodeJson(head),
      Buffer.from('\n\x02'),
      encodeHardState({ term: 1, vote: 'm', commit: 1 }),
    ]),
  ],
  take: async (input) => {
    for (const file of [input, records(input)])
      for (const isLast of [true, false])
        await refusedBy(['StorageError'], () => readSegment('log', Buffer.from(file), 0, isLast));
    for (const type of ['entry', 'hardState', 'snapshot'] as const)
      await refusedBy(['RangeError', 'SyntaxError'], () => decoders[type](input));
  },
};
