import { afterEach, expect, test } from '@jest/globals';
import { methods } from '../../../../src/etcd/methods.ts';
import { electionFlags, quickElections } from '../../../setup/elections.ts';
import { until } from '../../../setup/until.ts';
import { bytes, TestCluster, type TestMember, textOf } from '../../members.ts';
import { KeepAliveStream } from './keep-alive-stream.ts';

let cluster: TestCluster | undefined;
const streams: KeepAliveStream[] = [];
afterEach(async () => {
  for (const stream of streams.splice(0)) stream.close();
  await cluster?.end();
  cluster = undefined;
});

const grant = async (member: TestMember, TTL: number): Promise<string> =>
  (await member.client.call(methods.leaseGrant, { ID: '0', TTL })).ID;
const put = (member: TestMember, key: string, lease: string) =>
  member.client.put({ key: bytes(key), value: bytes('here'), lease });
const left = (member: TestMember, ID: string) => member.client.call(methods.leaseTimeToLive, { ID, keys: true });
const count = async (member: TestMember, key: string): Promise<number> =>
  (await member.client.range({ key: bytes(key) })).count;

function keepAlive(member: TestMember): KeepAliveStream {
  const stream = new KeepAliveStream(member.clientUrl);
  streams.push(stream);
  return stream;
}

test('a lease is granted, read and kept alive through any member, also while the leader is killed, and its keys are deleted when its client stops renewing it', async () => {
  cluster = await (await TestCluster.create(3, electionFlags(quickElections))).start();
  const { members } = cluster;
  const leader = await cluster.leader();
  const [one, other] = (await cluster.followers()) as [TestMember, TestMember];
  const lease = await grant(one, 8);
  const brief = await grant(other, 4);
  await put(other, 'kept', lease);
  await put(leader, 'brief', brief);

  for (const member of members) {
    const { TTL, grantedTTL, keys } = await left(member, lease);
    expect([grantedTTL, keys.map(textOf)]).toEqual([8, ['kept']]);
    expect(TTL).toBeLessThanOrEqual(9);
    expect(await keepAlive(member).renew(lease)).toMatchObject({ ID: lease, TTL: 8 });
  }
  const stream = keepAlive(one);
  await until('the other lease to end', async () => (await stream.renew(lease)) && (await count(one, 'brief')) === 0);
  for (const member of members) expect(await keepAlive(member).renew(brief)).toMatchObject({ ID: brief, TTL: 0 });
  expect(await left(one, brief)).toMatchObject({ TTL: -1, grantedTTL: 0, keys: [] });

  await stream.renew(lease);
  await leader.stop('SIGKILL');
  expect((await stream.renew(lease)).TTL).toBe(8);
  // The time is taken before the request: on a busy machine, the answer is seen late.
  const renewed = performance.now();
  expect((await stream.renew(lease)).TTL).toBe(8);
  await until('the lease to end', async () => (await count(other, 'kept')) === 0);
  expect(performance.now() - renewed).toBeGreaterThan(7900);
  expect((await one.client.call(methods.leaseLeases, {})).leases).toEqual([]);
});
