/**
 * Makes the same calls for locks, elections and leases to a real etcd and to Raftsman. Answers, revisions and errors
 * must be the same.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { EtcdError } from '../../src/etcd/errors.ts';
import type { LeaderKey } from '../../src/etcd/gen/election.ts';
import { electionMethods, lockMethods, methods } from '../../src/etcd/methods.ts';
import { patientClient } from '../etcd/client.ts';
import { type Single, startSingle } from '../etcd/single.ts';
import { until } from '../setup/until.ts';
import { type RealEtcd, startEtcd } from './real-etcd.ts';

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

const bytes = (text: string): Uint8Array => Buffer.from(text);

/** The value without the fields that differ between clusters, and with bytes as text. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (value instanceof EtcdError) return { status: value.status, message: value.message };
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  const { clusterId: _, memberId: __, raftTerm: ___, ...rest } = value as Record<string, unknown>;
  return Object.fromEntries(Object.entries(rest).map(([key, inner]) => [key, plain(inner)]));
}

async function story(etcd: EtcdClient): Promise<unknown[]> {
  const told: unknown[] = [];
  const tell = async (answer: Promise<unknown>): Promise<void> => {
    told.push(plain(await answer.catch((error: unknown) => error)));
  };
  const grant = (ID: string, TTL = 600) => etcd.call(methods.leaseGrant, { ID, TTL });
  const revoke = (ID: string) => etcd.call(methods.leaseRevoke, { ID });
  const lock = (name: string, lease: string) => etcd.call(lockMethods.lock, { name: bytes(name), lease });
  const unlock = (key: string) => etcd.call(lockMethods.unlock, { key: bytes(key) });
  const exists = (key: string) =>
    until(key, async () => (await etcd.range({ key: bytes(key), countOnly: true })).count === 1);

  await tell(lock('l', '55'));
  for (const id of ['7', '-8', '9', '10']) await grant(id);
  await tell(lock('l', '7'));
  await tell(lock('l', '7'));
  const waiting = lock('l', '-8');
  await exists('l/-8');
  await tell(unlock('l/7'));
  await tell(waiting);
  await tell(unlock(''));
  await tell(unlock('nobody has it'));
  await tell(lock('', '7'));
  const lost = tell(lock('l', '9'));
  await exists('l/9');
  await revoke('9');
  await revoke('-8');
  await lost;

  const named = { name: bytes('e') };
  const campaign = (lease: string, value: string) =>
    etcd.call(electionMethods.campaign, { ...named, lease, value: bytes(value) });
  const proclaim = (leader: LeaderKey | undefined, value: string) =>
    etcd.call(electionMethods.proclaim, { leader, value: bytes(value) });
  const resign = (leader: LeaderKey | undefined) => etcd.call(electionMethods.resign, { leader });
  const leader = () => etcd.call(electionMethods.leader, named);
  await tell(leader());
  await tell(proclaim(undefined, 'x'));
  await tell(resign(undefined));
  await tell(campaign('7', 'first'));
  await tell(campaign('7', 'second'));
  await tell(leader());
  const { leader: key } = await campaign('7', 'second');
  await tell(proclaim(key, 'third'));
  const other = { ...key!, rev: 1 };
  await tell(proclaim(other, 'fourth'));
  await tell(resign(other));
  const next = campaign('10', 'next');
  await exists('e/a');
  await tell(resign(key));
  await tell(next);
  await tell(leader());
  return told;
}

test('locks and elections get etcd’s answers', async () => {
  const [theirs, own] = await Promise.all([story(real.client), story(client)]);
  expect(own).toEqual(theirs);
  expect(own).toHaveLength(21);
});
