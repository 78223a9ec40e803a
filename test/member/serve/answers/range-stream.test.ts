/** Ranges in pieces, in any requested order. */
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { type RangeRequest, RangeRequest_SortTarget as Target } from '../../../../src/etcd/gen/rpc.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { streamRange } from './stream-range.ts';

let server: Single;
let client: ReturnType<typeof patientClient>;
const keys = Array.from({ length: 95 }, (_, at) => `k${String(at).padStart(3, '0')}`);
const prefix = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
beforeAll(async () => {
  server = await startSingle();
  client = patientClient({ endpoints: [server.url] });
  // The greatest keys have the smallest values, and were written first.
  for (const key of ['j', 'l', ...keys.toReversed()])
    await client.put({ key: Buffer.from(key), value: Buffer.alloc(70_000, Buffer.from(key).reverse()) });
});
afterAll(async () => {
  client?.close();
  await server?.close();
});

test.each([
  [Target.KEY, 0],
  [Target.VALUE, 0],
  [Target.VALUE, 37],
  [Target.MOD, 0],
  [Target.VERSION, 0],
])('without an order every key comes once, in the order of keys: target %d, limit %d', async (sortTarget, limit) => {
  const pieces = await streamRange(server.url, { ...prefix, sortTarget, limit });
  expect(pieces.length).toBeGreaterThan(2);
  expect(pieces.flatMap(({ kvs }) => kvs.map(({ key }) => Buffer.from(key).toString()))).toEqual(
    keys.slice(0, limit || undefined),
  );
});

test.each<Partial<RangeRequest>>([
  ...[0, 1, 10, 11, 94, 95, 96].map((limit) => ({ limit })),
  { revision: 40 },
  { countOnly: true, limit: 3 },
  { rangeEnd: Buffer.of(0) },
  { rangeEnd: Buffer.from('a') },
  { key: Buffer.from('j'), rangeEnd: Buffer.of() },
])('the pieces together are the answer of Range: %j', async (fields) => {
  const request = { ...prefix, keysOnly: true, ...fields };
  const pieces = await streamRange(server.url, request);
  expect({ ...pieces.at(-1), kvs: pieces.flatMap(({ kvs }) => kvs) }).toEqual(await client.range(request));
  for (const piece of pieces.slice(0, -1)) expect(piece).toMatchObject({ header: undefined, more: false, count: 0 });
});

test('the range is counted once', async () => {
  const counting = jest.spyOn(server.keyValues.store, 'rangeInSteps');
  await streamRange(server.url, prefix);
  expect(counting).toHaveBeenCalledTimes(1);
});
