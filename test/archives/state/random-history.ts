/**
 * A seeded history, written by a client: puts, deletions of keys and ranges, transactions, puts that keep a value or a
 * lease, leases that end, and compactions.
 */
import * as fc from 'fast-check';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import type { PutRequest } from '../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../src/etcd/methods.ts';

const key = fc.nat(120).map((at) => Buffer.from(`/k/${at}`));
const value = fc.tuple(fc.nat(), fc.nat(400)).map(([word, times]) => Buffer.from(`${word} `.repeat(times)));
const leaseId = fc.integer({ min: 11, max: 30 }).map(String);
const step = fc.oneof(
  { weight: 12, arbitrary: fc.record({ kind: fc.constant('put' as const), key, value }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('leased' as const), key, value, lease: leaseId }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('delete' as const), key }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('deleteRange' as const), key }) },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant('txn' as const), at: fc.integer({ min: 20, max: 100 }), value }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('keep' as const), key, value, keepsValue: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('revoke' as const), lease: leaseId }) },
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** Leases of the history end after this time unless it revokes them. */
export const leaseSeconds = 600;

interface HistoryOptions {
  readonly seed: number;
  readonly steps: number;
  /** After so many steps the history until then is compacted, all but the last revisions. */
  readonly compactAfter?: readonly number[];
  /** Gets how many steps are done, and the revision after them. It runs before a compaction. */
  readonly onStep?: (done: number, revision: number) => Promise<void>;
}

export async function writeHistory(
  client: EtcdClient,
  { seed, steps, compactAfter = [], onStep }: HistoryOptions,
): Promise<number> {
  let revision = 1;
  const leases = new Set<string>();
  for (const [at, one] of (await fc.sample(step, { seed, numRuns: steps })).entries()) {
    revision = (await write(client, one, leases)) ?? revision;
    await onStep?.(at + 1, revision);
    if (compactAfter.includes(at + 1)) await client.compact(revision - 10, true);
  }
  return revision;
}

async function write(client: EtcdClient, one: Step, leases: Set<string>): Promise<number | undefined> {
  switch (one.kind) {
    case 'put':
      return (await client.put({ key: one.key, value: one.value })).header?.revision;
    case 'leased':
      if (!leases.has(one.lease)) await client.call(methods.leaseGrant, { ID: one.lease, TTL: leaseSeconds });
      leases.add(one.lease);
      return (await client.put({ key: one.key, value: one.value, lease: one.lease })).header?.revision;
    case 'delete':
      return (await client.deleteRange({ key: one.key })).header?.revision;
    case 'deleteRange':
      return (await client.deleteRange({ key: one.key, rangeEnd: Buffer.concat([one.key, Buffer.of(0x35)]) })).header
        ?.revision;
    case 'txn': {
      const puts = [0, 1, 2, 3].map((next) => putOf(`/k/${one.at + next}`, one.value));
      const [begin, rangeEnd] = [Buffer.from('/k/12'), Buffer.from('/k/13')];
      const deletion = { $case: 'requestDeleteRange', value: { key: begin, rangeEnd, prevKv: false } } as const;
      return (await client.txn({ success: [...puts, { request: deletion }] })).header?.revision;
    }
    case 'keep': {
      // A member refuses both for a key that it does not have.
      if ((await client.range({ key: one.key, countOnly: true })).count === 0) return undefined;
      const rest = one.keepsValue ? { ignoreValue: true } : { ignoreLease: true, value: one.value };
      return (await client.put({ key: one.key, ...rest })).header?.revision;
    }
    case 'revoke':
      if (!leases.delete(one.lease)) return undefined;
      return (await client.call(methods.leaseRevoke, { ID: one.lease })).header?.revision;
  }
}

function putOf(name: string, value: Uint8Array) {
  const put: PutRequest = {
    ...{ key: Buffer.from(name), value, lease: '0' },
    ...{ prevKv: false, ignoreValue: false, ignoreLease: false },
  };
  return { request: { $case: 'requestPut', value: put } } as const;
}
