/** Sends the same requests to a real etcd and to Raftsman. The etcd is built first if it is not in the cache. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { EtcdError } from '../../src/etcd/errors.ts';
import { methods } from '../../src/etcd/methods.ts';
import { patientClient } from '../etcd/client.ts';
import { type Single, startSingle } from '../etcd/single.ts';
import { type RealEtcd, startEtcd } from './real-etcd.ts';
import { anyCall, type Call } from './requests.ts';

/**
 * A response or an error without the fields that differ between clusters. Bytes are in hex, so that a difference can be
 * read.
 */
function comparable(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  if (Array.isArray(value)) return value.map(comparable);
  if (value instanceof EtcdError) return { status: value.status, message: value.message };
  if (typeof value !== 'object' || value === null) return value;
  const { clusterId: _, memberId: __, raftTerm: ___, ...rest } = value as Record<string, unknown>;
  return Object.fromEntries(Object.entries(rest).map(([key, inner]) => [key, comparable(inner)]));
}

function perform(client: EtcdClient, call: Call, revision: number): Promise<unknown> {
  switch (call.kind) {
    case 'range':
      return client.range(call.request);
    case 'put':
      return client.put(call.request);
    case 'deleteRange':
      return client.deleteRange(call.request);
    case 'txn':
      return client.txn(call.request);
    case 'grant':
      return client.call(methods.leaseGrant, call.request);
    case 'revoke':
      return client.call(methods.leaseRevoke, { ID: call.lease });
    case 'timeToLive':
      return timeToLive(client, call.lease);
    case 'compact':
      return client.compact(revision - call.back, true);
    case 'hash':
      return client.hashKv(Math.max(0, revision - call.back));
  }
}

/** The remaining time differs between two answers, and etcd lists keys in any order. */
async function timeToLive(client: EtcdClient, ID: string): Promise<unknown> {
  const { TTL, keys, ...rest } = await client.call(methods.leaseTimeToLive, { ID, keys: true });
  return { ...rest, exists: TTL >= 0, keys: keys.map((key) => Buffer.from(key).toString('hex')).sort() };
}

const answer = async (client: EtcdClient, call: Call, revision: number): Promise<unknown> =>
  comparable(await perform(client, call, revision).catch((error: unknown) => error));

describe('our etcd services beside a real etcd', () => {
  let real: RealEtcd;
  let ours: Single;
  let client: EtcdClient;
  beforeAll(async () => {
    real = await startEtcd();
    ours = await startSingle();
    client = patientClient({ endpoints: [ours.url] });
  });
  afterAll(async () => {
    client?.close();
    await ours?.close();
    await real?.stop();
  });

  test('give the same answers, revisions, errors and hashes to 2000 random requests', async () => {
    const calls = await fc.sample(anyCall, { seed: 20_240, numRuns: 2_000 });
    const seen = new Map<string, number>();
    const compacted = new Set<number>();
    for (const [at, call] of calls.entries()) {
      const { revision } = ours.keyValues;
      // At the revision of a compaction, etcd answers from memory with an older hash until it restarts. Raftsman gives
      // the right one, so they cannot be compared.
      if (call.kind === 'hash' && compacted.has(revision - call.back)) continue;
      if (call.kind === 'compact') compacted.add(revision - call.back);
      const [theirs, own] = await Promise.all([answer(real.client, call, revision), answer(client, call, revision)]);
      expect({ at, call: comparable(call), answer: own }).toEqual({ at, call: comparable(call), answer: theirs });
      const kind = (own as { message?: string }).message ?? call.kind;
      seen.set(kind, (seen.get(kind) ?? 0) + 1);
    }
    // The calls must have covered enough: each kind of call with an answer, and each kind of refusal.
    for (const kind of ['range', 'put', 'deleteRange', 'txn', 'compact', 'hash', 'grant', 'revoke', 'timeToLive'])
      expect(seen.get(kind)).toBeGreaterThan(10);
    expect([...seen.keys()]).toEqual(
      expect.arrayContaining([
        'etcdserver: key is not provided',
        'etcdserver: key not found',
        'etcdserver: value is provided',
        'etcdserver: duplicate key given in txn request',
        'etcdserver: invalid sort option',
        'etcdserver: requested lease not found',
        'etcdserver: lease already exists',
        'etcdserver: too large lease TTL',
        'etcdserver: mvcc: required revision has been compacted',
        'etcdserver: mvcc: required revision is a future revision',
      ]),
    );
  });

  test('hash alike when every key is gone and the history is compacted', async () => {
    for (const either of [real.client, client]) {
      await either.deleteRange({ key: Buffer.from('\0'), rangeEnd: Buffer.from('\0') });
      await either.put({ key: Buffer.from('last'), value: Buffer.from('v') });
      const { header } = await either.deleteRange({ key: Buffer.from('last') });
      await either.compact(header!.revision - 1, true);
    }
    expect(comparable(await client.hashKv())).toEqual(comparable(await real.client.hashKv()));
    for (const either of [real.client, client]) {
      const { header } = await either.put({ key: Buffer.from('again'), value: Buffer.from('v') });
      await either.compact(header!.revision - 1, true);
    }
    expect(comparable(await client.hashKv())).toEqual(comparable(await real.client.hashKv()));
  });
});
