/** The answers that clients get over real gRPC, from a cluster of one member. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { shortestTtl } from '../../../../src/member/serve/lease/lease-service.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { ManualClock } from '../../manual-clock.ts';
import { KeepAliveStream } from './keep-alive-stream.ts';

let single: Single;
let client: EtcdClient;
const clock = new ManualClock();

beforeAll(async () => {
  single = await startSingle({ leaseClock: clock });
  client = patientClient({ endpoints: [single.url] });
  // The leader needs an entry of its own term first.
  await client.put({ key: Buffer.from('first') });
});

afterAll(async () => {
  client.close();
  await single.close();
});

const grant = (ID: string, TTL: number) => client.call(methods.leaseGrant, { ID, TTL });
const revoke = (ID: string) => client.call(methods.leaseRevoke, { ID });
const left = (ID: string, withKeys = false) => client.call(methods.leaseTimeToLive, { ID, keys: withKeys });

describe('a lease is granted', () => {
  test('with an id that the server chooses, or the client', async () => {
    const { ID, TTL, header } = await grant('0', 60);
    expect(BigInt(ID)).toBeGreaterThan(0n);
    expect([TTL, header?.revision]).toEqual([60, 2]);
    for (const id of ['77', '-1', '9223372036854775807']) {
      expect(await grant(id, 60)).toMatchObject({ ID: id, TTL: 60 });
      await revoke(id);
    }
    await revoke(ID);
  });

  test('for at least one and a half election timeouts, and at most etcd’s limit', async () => {
    for (const ttl of [-5, 0, 1, 2]) {
      expect(await grant('78', ttl)).toMatchObject({ TTL: 2 });
      await revoke('78');
    }
    expect(await grant('78', 9_000_000_000)).toMatchObject({ TTL: 9_000_000_000 });
    await revoke('78');
    const error = { code: 'ETCD_LEASE_TTL_TOO_LARGE', message: 'etcdserver: too large lease TTL' };
    await expect(grant('78', 9_000_000_001)).rejects.toMatchObject(error);
    expect([shortestTtl(100, 1000), shortestTtl(50, 500), shortestTtl(500, 5000)]).toEqual([2, 1, 8]);
  });

  test('once', async () => {
    await grant('79', 60);
    const error = { code: 'ETCD_LEASE_EXISTS', message: 'etcdserver: lease already exists' };
    await expect(grant('79', 60)).rejects.toMatchObject(error);
    await revoke('79');
  });
});

test('a lease that does not exist can be neither revoked nor used, and has no time left', async () => {
  const error = { code: 'ETCD_LEASE_NOT_FOUND', message: 'etcdserver: requested lease not found' };
  for (const id of ['0', '80']) await expect(revoke(id)).rejects.toMatchObject(error);
  await expect(client.put({ key: Buffer.from('k'), lease: '80' })).rejects.toMatchObject(error);
  expect(await left('80', true)).toMatchObject({ ID: '80', TTL: -1, grantedTTL: 0, keys: [] });
});

test('time to live lists the keys on request, and revoking deletes them', async () => {
  await grant('81', 60);
  for (const key of ['b', 'a']) await client.put({ key: Buffer.from(key), lease: '81' });
  clock.advance(10_500);
  expect(await left('81')).toMatchObject({ TTL: 49, grantedTTL: 60, keys: [] });
  expect((await left('81', true)).keys.map(String).sort()).toEqual(['a', 'b']);
  const before = single.keyValues.revision;
  expect((await revoke('81')).header?.revision).toBe(before + 1);
  expect((await client.range({ key: Buffer.from('a') })).count).toBe(0);
});

test('leases are listed in the order in which they end', async () => {
  for (const [id, ttl] of [
    ['82', 90],
    ['83', 30],
    ['84', 60],
  ] as const)
    await grant(id, ttl);
  const { leases } = await client.call(methods.leaseLeases, {});
  expect(leases.map(({ ID }) => ID)).toEqual(['83', '84', '82']);
  for (const id of ['82', '83', '84']) await revoke(id);
});

test('keep-alives are answered in order, with 0 for a lease that does not exist, and the rest after the last request', async () => {
  await grant('85', 60);
  await grant('86', 30);
  const stream = new KeepAliveStream(single.url);
  const answers = ['85', '87', '86', '85'].map((id) => stream.renew(id));
  stream.halfClose();
  expect((await Promise.all(answers)).map(({ ID, TTL }) => [ID, TTL])).toEqual([
    ['85', 60],
    ['87', 0],
    ['86', 30],
    ['85', 60],
  ]);
  expect(await stream.ended).toBe(undefined);
  stream.close();
});
