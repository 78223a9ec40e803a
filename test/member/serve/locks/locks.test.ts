/** Locks and elections over real gRPC, by a cluster of one member. */
import { Client, credentials, status } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { etcdError } from '../../../../src/etcd/errors.ts';
import type { LeaderResponse } from '../../../../src/etcd/gen/election.ts';
import { electionMethods, lockMethods, methods } from '../../../../src/etcd/methods.ts';
import { asUnknown } from '../../../../src/member/serve/locks/lock-queue.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { until } from '../../../setup/until.ts';

let single: Single;
let client: EtcdClient;
beforeAll(async () => {
  single = await startSingle();
  client = patientClient({ endpoints: [single.url] });
});
afterAll(async () => {
  client.close();
  await single.close();
});

const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (value: Uint8Array | undefined): string => Buffer.from(value ?? []).toString();
let lastLease = 0;
async function lease(): Promise<string> {
  const ID = `${++lastLease}`;
  await client.call(methods.leaseGrant, { ID, TTL: 600 });
  return ID;
}
const keysBelow = async (name: string): Promise<string[]> =>
  (await client.range({ key: bytes(`${name}/`), rangeEnd: bytes(`${name}0`) })).kvs.map(({ key }) => text(key));
const untilKeys = (name: string, count: number): Promise<true> =>
  until(`${count} keys`, async () => (await keysBelow(name)).length === count);

describe('a lock', () => {
  const lock = async (name: string, options?: { signal?: AbortSignal }) =>
    client.call(lockMethods.lock, { name: bytes(name), lease: await lease() }, options);

  test('goes to its clients in the order in which they asked', async () => {
    const order: number[] = [];
    let holder = await lock('queue');
    const others = [];
    for (let n = 0; n < 3; n++) {
      others.push(
        lock('queue').then((held) => {
          order.push(n);
          return held;
        }),
      );
      await untilKeys('queue', n + 2);
    }
    for (const other of others) {
      await client.call(lockMethods.unlock, { key: holder.key });
      holder = await other;
    }
    expect(order).toEqual([0, 1, 2]);
  });

  test('is free when the lease of its holder has ended', async () => {
    const { key } = await lock('ended');
    const next = lock('ended');
    await untilKeys('ended', 2);
    await client.call(methods.leaseRevoke, { ID: BigInt(`0x${text(key).split('/')[1]}`).toString() });
    expect(text((await next).key)).toBe(`ended/${lastLease.toString(16)}`);
  });

  test('skips a client that has disconnected', async () => {
    await lock('gone');
    const impatient = lock('gone', { signal: AbortSignal.timeout(200) });
    await expect(impatient).rejects.toMatchObject({ code: 'ETCD_CANCELLED' });
    await untilKeys('gone', 1);
  });
});

test('a learner refuses with etcd’s status for it, and all other refusals lose theirs', async () => {
  const refused = (code: 'ETCD_NOT_SUPPORTED_FOR_LEARNER' | 'ETCD_LEASE_NOT_FOUND') =>
    asUnknown(Promise.reject(etcdError(code)));
  await expect(refused('ETCD_NOT_SUPPORTED_FOR_LEARNER')).rejects.toMatchObject({ status: status.FAILED_PRECONDITION });
  await expect(refused('ETCD_LEASE_NOT_FOUND')).rejects.toMatchObject({ status: status.UNKNOWN });
});

test('an election is observed from leader to leader, with every value that they proclaim', async () => {
  const connection = new Client(new URL(single.url).host, credentials.createInsecure());
  const { path, requestSerialize, responseDeserialize } = electionMethods.observe;
  const heard: string[] = [];
  const listening = connection.makeServerStreamRequest(path, requestSerialize, responseDeserialize, {
    name: bytes('who'),
  });
  listening.on('data', ({ kv }: LeaderResponse) => heard.push(text(kv?.value)));
  listening.on('error', () => {});
  const hears = (count: number): Promise<true> => until(`${count} answers`, async () => heard.length >= count);
  const campaign = async (value: string) =>
    client.call(electionMethods.campaign, { name: bytes('who'), lease: await lease(), value: bytes(value) });

  const { leader } = await campaign('first');
  await hears(1);
  await client.call(electionMethods.proclaim, { leader, value: bytes('first again') });
  await hears(2);
  const second = campaign('second');
  await untilKeys('who', 2);
  await client.call(electionMethods.resign, { leader });
  await second;
  await hears(3);
  expect(heard).toEqual(['first', 'first again', 'second']);
  expect(text((await client.call(electionMethods.leader, { name: bytes('who') })).kv?.value)).toBe('second');
  listening.cancel();
  connection.close();
});
