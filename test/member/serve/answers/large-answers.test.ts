import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { RangeResponse, TxnResponse } from '../../../../src/etcd/gen/rpc.ts';
import { jsonMethod } from '../../../../src/etcd/json.ts';
import { jsonPieces } from '../../../../src/etcd/json-pieces.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { MvccStore } from '../../../../src/member/mvcc/store.ts';
import { MvccError, type Result, type TxnResult } from '../../../../src/member/mvcc/types.ts';
import { AnswerMemory } from '../../../../src/member/serve/answers/answer-memory.ts';
import { encodeAnswer, isQuick } from '../../../../src/member/serve/answers/large-answers.ts';
import { txnResponse } from '../../../../src/member/state/kv-messages.ts';
import { ValueFile } from '../../../../src/member/storage/value-file.ts';
import { all, anyTxn, one, put, range } from '../../mvcc/operations.ts';
import { MemoryDisk } from '../../storage/memory-disk.ts';

const header = { clusterId: '1', memberId: '2', revision: 3, raftTerm: 4 };
const caller = { token: undefined, commonName: undefined, requiresLeader: false, onGone() {} };
const encode = async (result: Result, by = caller) =>
  (await encodeAnswer(header, result, by, new AnswerMemory())).bytes;

function newStore(keptBytes: number, isSlow: boolean) {
  const [store, disk] = [new MvccStore(), new MemoryDisk({ journal: false })];
  const look = () => ({ free: 2 ** 40, total: 2 ** 40 });
  store.leaveValuesTo(new ValueFile({ disk, folder: '/', dataBytes: 0, keptBytes, look, isSlow: () => isSlow }));
  return { store, disk };
}

test('any answer has the bytes of the generated encoder, and the same JSON in pieces', async () => {
  const json = jsonMethod(methods.txn.path)!;
  const stories = fc.array(anyTxn, { maxLength: 30, size: 'max' });
  await fc.assert(
    fc.property(stories, fc.boolean(), fc.nat(200), async (operations, isSlow, pieceBytes) => {
      const { store } = newStore(64, isSlow);
      for (const lease of ['7', '-8']) store.grantLease(lease, 60);
      for (const operation of operations) {
        let result: TxnResult;
        try {
          result = store.txn(operation);
        } catch (error) {
          if (error instanceof MvccError) continue;
          throw error;
        }
        const bytes = await encode(result);
        expect(bytes.toString('hex')).toBe(
          Buffer.from(TxnResponse.encode(txnResponse(header, result)).finish()).toString('hex'),
        );
        expect([...jsonPieces(json.response, bytes, pieceBytes)].join('')).toBe(
          JSON.stringify(json.responseJson(bytes)),
        );
      }
    }),
    { seed: 1, numRuns: 150 },
  );
});

test.each([10, 1_000])('a list of only the keys has no values, with names of %i bytes', async (length) => {
  const { store } = newStore(64, false);
  const keys = Array.from({ length: 2_500 }, (_, n) => `${n}`.padStart(length, '0'));
  for (const key of keys) store.put(put(key, 'value'));
  const { kvs, count } = RangeResponse.decode(await encode(store.range({ ...range(all), keysOnly: true })));
  expect(count).toBe(keys.length);
  expect(kvs.map(({ key, value }) => `${Buffer.from(key)}${Buffer.from(value)}`)).toEqual(keys);
});

/** 5 MB in a snapshot, written in another order than that of the keys. */
async function fillSnapshot(isSlow = false) {
  const { store, disk } = newStore(65_536, isSlow);
  for (let n = 0; n < 5_000; n++) store.put(put(`k${(n * 1_237) % 5_000}`, 'v'.repeat(1_000)));
  const snapshot = store.snapshot({ index: 1, term: 1, attachment: {} });
  const bytes = Buffer.concat([...snapshot.slices()]);
  await disk.writeNew('/state.bin', bytes);
  const adoption = snapshot.adopt('/state.bin')!;
  adoption.file.append(bytes);
  Array.from(adoption.moveValues('all'));
  const reads: { at: number; length: number }[] = [];
  disk.onRead = (_, { length }, at) => reads.push({ at, length });
  return { store, reads, fileBytes: bytes.length };
}

test('a list reads its file once, from front to back, in large pieces', async () => {
  const { store, reads, fileBytes } = await fillSnapshot();
  await encode(store.range(range(all)));
  expect(reads.length).toBeLessThan(12);
  expect(reads).toEqual(reads.toSorted((a, b) => a.at - b.at));
  expect(reads.reduce((sum, { length }) => sum + length, 0) / fileBytes).toBeCloseTo(1, 1);
});

test('a list reads no more when its client has gone', async () => {
  const { store, reads } = await fillSnapshot();
  const leaving = Object.defineProperty({ ...caller }, 'isGone', { get: () => reads.length > 0 });
  await expect(encode(store.range(range(all)), leaving)).rejects.toMatchObject({ code: 'ETCD_CANCELLED' });
  expect(reads.length).toBeLessThanOrEqual(4);
});

test.each([false, true])('one older value takes the quick path unless the disk is slow: %s', async (isSlow) => {
  const { store } = await fillSnapshot(isSlow);
  expect(isQuick(store.range(range(one('k0'))))).toBe(!isSlow);
});
