/**
 * Reads in slices of a few keys give what a real etcd gives in one go, while keys are written, deleted and compacted
 * between the slices.
 */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  type Compare,
  RangeRequest,
  RangeResponse,
  type RequestOp,
  type TxnRequest,
  TxnResponse,
} from '../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../src/etcd/methods.ts';
import type { ReadSteps } from '../../../src/member/mvcc/reading.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { rangeOperation, rangeResponse, txnOperation, txnResponse } from '../../../src/member/state/kv-messages.ts';
import { startEtcd } from '../../compat/real-etcd.ts';
import { del, put } from './operations.ts';

const KEYS = 60;
const keyOf = (n: number) => `k${String(n).padStart(2, '0')}`;
const number = fc.nat(KEYS);
const span = fc.oneof(
  fc.constant({ key: Buffer.of(0), rangeEnd: Buffer.of(0) }),
  fc
    .tuple(number, number)
    .map(([a, b]) => ({ key: Buffer.from(keyOf(Math.min(a, b))), rangeEnd: Buffer.from(keyOf(Math.max(a, b))) })),
  number.map((n) => ({ key: Buffer.from(keyOf(n)), rangeEnd: Buffer.alloc(0) })),
);
/** Revisions count back from the newest. Not by version: etcd leaves the order of equal ones to chance. */
const range = fc.record({
  span,
  limit: fc.constantFrom(0, 0, 1, 3, 25),
  back: fc.constantFrom(undefined, undefined, 0, 4, 30),
  since: fc.constantFrom(undefined, undefined, 40),
  sortOrder: fc.constantFrom(0, 1, 2),
  sortTarget: fc.constantFrom(0, 2, 3, 4),
  form: fc.constantFrom({}, {}, { keysOnly: true }, { countOnly: true }),
});
const change = fc.oneof(
  { weight: 12, arbitrary: fc.record({ put: number }) },
  { weight: 2, arbitrary: fc.record({ from: number, count: fc.integer({ min: 1, max: 3 }) }) },
  { weight: 1, arbitrary: fc.record({ compactBack: fc.constantFrom(0, 10, 60) }) },
);
const round = fc.record({
  ranges: fc.array(range, { minLength: 1, maxLength: 3 }),
  /** Without it, the first range is read outside a transaction. */
  compare: fc.option(fc.record({ span, back: fc.constantFrom(5, 500) }), { freq: 2, nil: undefined }),
  sliceKeys: fc.integer({ min: 1, max: 7 }),
  changes: fc.array(change, { minLength: 3, maxLength: 8 }),
});
type Of<T> = T extends fc.Arbitrary<infer V> ? V : never;

function toRequest({ span, back, since, form, ...rest }: Of<typeof range>, now: number): RangeRequest {
  const before = (revisions: number | undefined) => (revisions === undefined ? 0 : Math.max(1, now - revisions));
  // etcd 3.6 sorts by values that it has dropped already.
  const sorted = 'keysOnly' in form && rest.sortTarget === 4 ? { sortTarget: 3 as const } : {};
  const empty = RangeRequest.decode(Buffer.alloc(0));
  return { ...empty, ...span, ...rest, ...sorted, ...form, revision: before(back), minModRevision: before(since) };
}

/** The revisions of headers, and all else as it is sent. */
const show = (message: unknown) =>
  JSON.stringify(message, (name, value) =>
    name === 'header'
      ? value?.revision
      : value?.type === 'Buffer' || value instanceof Uint8Array
        ? String(Buffer.from(value))
        : value,
  );

test('600 seeded reads', async () => {
  const etcd = await startEtcd();
  const { client } = etcd;
  const store = new MvccStore();
  const seen = { paused: 0, overtaken: 0 };
  async function perform(one: Of<typeof change>): Promise<void> {
    if ('put' in one) {
      const value = `${(store.revision * 7919) % 10_007} ${store.revision}`;
      store.put(put(keyOf(one.put), value));
      await client.put({ key: Buffer.from(keyOf(one.put)), value: Buffer.from(value) });
    } else if ('from' in one) {
      const [from, to] = [keyOf(one.from), keyOf(one.from + one.count)];
      store.deleteRange(del({ kind: 'span', from, to }));
      await client.deleteRange({ key: Buffer.from(from), rangeEnd: Buffer.from(to) });
    } else if (store.revision - one.compactBack > Math.max(1, store.compactRevision)) {
      store.compact(store.revision - one.compactBack);
      while (store.sweep());
      await client.compact(store.compactRevision);
    }
  }
  /** Makes one change in each pause, and the others afterwards. */
  async function read<T>(steps: ReadSteps<T>, changes: Of<typeof change>[]): Promise<T | 'compacted'> {
    try {
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value;
        seen.paused++;
        if (changes.length > 0) await perform(changes.shift()!);
      }
    } catch (error) {
      expect(error).toMatchObject({ code: 'MVCC_COMPACTED' });
      return 'compacted';
    }
  }
  const orCompacted = (error: Error) => (/compacted/.test(error.message) ? 'compacted' : Promise.reject(error));
  try {
    for (let n = 0; n < KEYS; n++) await perform({ put: (n * 17) % KEYS });
    for (const { ranges, compare, sliceKeys, changes } of await fc.sample(round, { seed: 20270103, numRuns: 600 })) {
      const revision = store.revision;
      const header = { clusterId: '0', memberId: '0', raftTerm: 0, revision };
      const requests = ranges.map((one) => toRequest(one, revision));
      let [expected, found]: unknown[] = [];
      if (compare === undefined) {
        expected = await client.call(methods.range, requests[0]!).catch(orCompacted);
        const result = await read(store.rangeInSteps(rangeOperation(requests[0]!), sliceKeys), changes);
        found =
          result === 'compacted'
            ? result
            : RangeResponse.decode(RangeResponse.encode(rangeResponse(header, result)).finish());
      } else {
        const operations = requests.map((value): RequestOp => ({ request: { $case: 'requestRange', value } }));
        const targetUnion = { $case: 'modRevision', value: revision - compare.back } as const;
        const isNewer: Compare = { ...compare.span, result: 1, target: 2, targetUnion };
        const request: TxnRequest = { compare: [isNewer], success: operations, failure: operations.slice(-1) };
        expected = await client.call(methods.txn, request).catch(orCompacted);
        const result = await read(store.txnInSteps(txnOperation(request), sliceKeys), changes);
        found =
          result === 'compacted'
            ? result
            : TxnResponse.decode(TxnResponse.encode(txnResponse(header, result)).finish());
      }
      const oldest = Math.min(...requests.map((one) => one.revision || revision));
      if (found === 'compacted' && expected !== found && store.compactRevision > oldest) seen.overtaken++;
      else expect([requests, show(found)]).toEqual([requests, show(expected)]);
      for (const one of changes) await perform(one);
    }
    expect([seen.paused > 2000, seen.overtaken > 5]).toEqual([true, true]);
  } finally {
    await etcd.stop();
  }
});
