/**
 * A put with only a key and a value is decoded by a faster path, if the two fields come in this order. In the other
 * order, the same put takes the general path. So the test can compare the two.
 */
import { Client, credentials, type ServiceError } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { etcdError } from '../../../src/etcd/errors.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { defaultLimits } from '../../../src/etcd/validate.ts';
import { patientClient } from '../../etcd/client.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { everyKey } from '../data.ts';
import { TestWatches } from './watch/client.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

/** One byte for the field's tag, and always four for the length. So all values take the same space. */
function field(tag: number, content: Uint8Array): Buffer {
  const { length } = content;
  const head = [tag, (length & 127) | 128, ((length >> 7) & 127) | 128, ((length >> 14) & 127) | 128, length >> 21];
  return Buffer.concat([Buffer.from(head), content]);
}

class World {
  readonly single: Single;
  readonly client: EtcdClient;
  readonly #raw: Client;
  readonly watches: TestWatches;
  readonly #isPlain: boolean;
  readonly short: ReturnType<typeof jest.spyOn>;

  constructor(single: Single, isPlain: boolean) {
    this.single = single;
    this.#isPlain = isPlain;
    this.client = patientClient({ endpoints: [single.url] });
    this.#raw = new Client(single.url.replace('http://', ''), credentials.createInsecure());
    this.watches = new TestWatches(single.url);
    this.short = jest.spyOn(single.keyValues, 'put');
  }

  /** The bytes of the answer, or the error. */
  put(key: string, value: Uint8Array): Promise<unknown> {
    const fields = [field(10, bytes(key)), field(18, value)];
    const request = Buffer.concat(this.#isPlain ? fields : fields.reverse());
    return new Promise((resolve) => {
      const same = (message: Buffer): Buffer => message;
      this.#raw.makeUnaryRequest(methods.put.path, same, same, request, (error: ServiceError | null, answer?: Buffer) =>
        resolve(error === null ? answer!.toString('hex') : [error.code, error.details]),
      );
    });
  }

  async close(): Promise<void> {
    this.watches.close();
    this.client.close();
    this.#raw.close();
    await this.single.close();
  }
}

let worlds: readonly [plain: World, general: World];
beforeAll(async () => {
  const start = () => startSingle({ process: 7, quotaBytes: 30_000 });
  worlds = [new World(await start(), true), new World(await start(), false)];
});
afterAll(() => Promise.all(worlds.map((world) => world.close())));

const told = (error: { readonly code?: string }): string => String(error.code);
const key = fc.constantFrom('a', 'b', 'c/1', 'c/2', '\xff\0', 'k'.repeat(200));
const size = fc.oneof(fc.nat(3), fc.nat(600));
const put = fc.record({ key, size }).map(
  ({ key, size }) =>
    (world: World) =>
      world.put(key, new Uint8Array(size).fill(size)),
);
const alarm = fc
  .constantFrom(AlarmRequest_AlarmAction.ACTIVATE, AlarmRequest_AlarmAction.DEACTIVATE)
  .map((action) => ({ client, single }: World) => {
    const memberID = BigInt(`0x${single.driver.memberId}`).toString();
    return client.call(methods.alarm, { action, memberID, alarm: AlarmType.NOSPACE });
  });
const operation = fc.oneof(
  { weight: 20, arbitrary: put },
  { weight: 1, arbitrary: fc.constant((world: World) => world.put('', bytes('no key'))) },
  {
    weight: 1,
    arbitrary: fc.constant((world: World) => world.put('large', new Uint8Array(defaultLimits.requestBytes))),
  },
  { weight: 2, arbitrary: key.map((key) => (world: World) => world.client.deleteRange({ key: bytes(key) })) },
  { weight: 1, arbitrary: alarm },
  {
    weight: 2,
    arbitrary: fc.constant(async ({ single, client }: World) => {
      await client.call(methods.compact, { revision: single.keyValues.revision, physical: true });
    }),
  },
  {
    weight: 1,
    arbitrary: put.map((put) => async (world: World) => {
      world.single.refuse = etcdError('ETCD_NO_LEADER');
      const refused = await put(world);
      world.single.refuse = undefined;
      return refused;
    }),
  },
);

test('a put gets the same answer, and makes the same state, history and events, on the fast path and on the general one', async () => {
  const [plain, general] = worlds;
  for (const { watches } of worlds) watches.create('\0', { rangeEnd: bytes('\0') });
  for (const { watches } of worlds) expect(await watches.next()).toMatchObject({ created: true });
  const outcomes = new Set<string>();
  for (const perform of await fc.sample(operation, { seed: 3, numRuns: 600 })) {
    const [one, other] = await Promise.all(worlds.map((world) => perform(world).catch(told)));
    expect(one).toEqual(other);
    outcomes.add(Array.isArray(one) ? String(one[1]) : typeof one);
    expect(everyKey(plain.single.keyValues)).toEqual(everyKey(general.single.keyValues));
  }
  expect([...outcomes]).toEqual(
    expect.arrayContaining([
      'string',
      etcdError('ETCD_EMPTY_KEY').message,
      etcdError('ETCD_REQUEST_TOO_LARGE').message,
      etcdError('ETCD_NO_SPACE').message,
      etcdError('ETCD_NO_LEADER').message,
    ]),
  );
  expect(plain.short.mock.calls.length).toBeGreaterThan(100);
  expect(general.short).not.toHaveBeenCalled();
  const [{ keyValues }, { keyValues: others }] = [plain.single, general.single];
  expect([keyValues.revision, keyValues.sizeBytes]).toEqual([others.revision, others.sizeBytes]);
  expect(await keyValues.hash()).toEqual(await others.hash());
  expect([...keyValues.snapshot().slices()]).toEqual([...others.snapshot().slices()]);
  const events = await plain.watches.events(keyValues.revision - 1);
  expect(events).toEqual(await general.watches.events(others.revision - 1));
});

test('a put that its member refuses at once or gives up later fails with the reason, on both paths', async () => {
  for (const world of worlds) {
    const propose = jest.spyOn(world.single.driver, 'propose');
    propose.mockImplementationOnce(() => {
      throw etcdError('ETCD_TOO_MANY_REQUESTS');
    });
    const { status, message } = etcdError('ETCD_TOO_MANY_REQUESTS');
    expect(await world.put('k', bytes('away'))).toEqual([status, message]);
    propose.mockImplementationOnce((_, lost) => void setImmediate(() => lost(etcdError('ETCD_TIMEOUT'))));
    const late = etcdError('ETCD_TIMEOUT');
    expect(await world.put('k', bytes('late'))).toEqual([late.status, late.message]);
    expect(world.single.keyValues.waiting).toBe(0);
    propose.mockRestore();
  }
});
