/** Reading all keys of a member, against a store that counts as etcd does. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { digestKeys } from '../../src/engines/digest-member.ts';
import { RangeRequest } from '../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { MvccStore } from '../../src/member/mvcc/store.ts';
import { hashKeysAt } from '../../src/member/state/hash-keys.ts';
import { innerHeader, rangeOperation, rangeResponse } from '../../src/member/state/kv-messages.ts';
import { put } from '../member/mvcc/operations.ts';

async function digest(keys: readonly string[], maxValues: number) {
  const store = new MvccStore();
  for (const key of keys) store.put(put(key, 'v'));
  const spent = { sent: 0, counted: 0, calls: 0, shares: [] as number[] };
  const client = {
    status: async () => ({ dbSizeInUse: 1 }) as never,
    async range(request: Partial<RangeRequest>) {
      const result = store.range(rangeOperation(withDefaults(RangeRequest, request)));
      spent.sent += result.records.length;
      spent.counted += result.count;
      spent.calls++;
      return rangeResponse(innerHeader(store.revision), result);
    },
  };
  const { hash } = await digestKeys(client, 0, () => ({}), {
    maxValues,
    onHashed: (share) => spent.shares.push(share),
  });
  expect([hash, spent.sent]).toEqual([(await hashKeysAt(store, store.revision)).hash, store.keys]);
  return spent;
}

test('any keys are each read once', async () => {
  const key = fc.string({ unit: fc.constantFrom('\0', '\x01', 'a', '\x7f', '\xff'), minLength: 1, maxLength: 6 });
  const keys = fc.array(key, { maxLength: 300, size: 'max' });
  await fc.assert(
    fc.property(keys, fc.integer({ min: 1, max: 4 }), async (all, maxValues) => void (await digest(all, maxValues))),
    { seed: 1, numRuns: 150 },
  );
});

test('the member counts each key a few times, and not once for each page. Progress moves meanwhile', async () => {
  const keys = Array.from(
    { length: 30_000 },
    (_, n) => `/registry/pods/shop-${n % 97}/web-${Math.imul(n, 0x9e3779b1) >>> 0}`,
  );
  const { counted, calls, shares } = await digest(keys, 30);
  expect(counted / keys.length).toBeLessThan(30);
  expect(calls).toBeLessThan(3_000);
  expect([shares[0], shares.at(-1)]).toEqual([0.001, 1]);
});
