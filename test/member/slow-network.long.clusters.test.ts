import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { electionFlags, quickElections } from '../setup/elections.ts';
import { freePorts } from '../setup/ports.ts';
import { until } from '../setup/until.ts';
import { bytes, TestCluster, type TestMember } from './members.ts';
import { PeerProxy } from './proxy.ts';

let cluster: TestCluster;
const proxies: PeerProxy[] = [];
afterEach(async () => {
  await cluster.end();
  await Promise.all(proxies.splice(0).map((proxy) => proxy.close()));
});

test('members start, and take writes after a restart, although each lookup takes longer than a connection may', async () => {
  cluster = await TestCluster.create(3);
  const { members } = cluster;
  const named = ({ name, peerUrl }: TestMember) => peerUrl.replace('127.0.0.1', `${name}.test`);
  const initial = members.map((member) => `${member.name}=${named(member)}`).join();
  for (const revision of [2, 3]) {
    for (const member of members) {
      member.environment = { NODE_OPTIONS: `--import=${join(import.meta.dirname, 'slow-names.ts')}` };
      member.start(`--initial-cluster=${initial}`, `--initial-advertise-peer-urls=${named(member)}`);
    }
    await Promise.all(members.map((member) => member.ready()));
    expect(await members[0]!.client.put({ key: bytes('a') })).toMatchObject({ header: { revision } });
    await Promise.all(members.map((member) => member.stop('SIGKILL')));
  }
});

test('an entry that travels for more than two election timeouts deposes no leader, and is sent once', async () => {
  cluster = await TestCluster.create(3, electionFlags(quickElections));
  const { members } = cluster;
  for (const [at, target] of (await freePorts(3)).entries()) {
    proxies.push(await PeerProxy.listen(Number(new URL(members[at]!.peerUrl).port), target));
    members[at]!.start(`--listen-peer-urls=http://127.0.0.1:${target}`);
  }
  await Promise.all(members.map((member) => member.ready()));
  for (const member of members) await member.metricReaches('raftsman_peers_connected', 2);
  const leader = await cluster.leader();
  const { raftTerm } = await leader.client.status();
  for (const proxy of proxies) proxy.bytesPerSecond = 200_000;
  await leader.client.put({ key: bytes('large'), value: new Uint8Array(1_000_000) });
  for (const { client } of members) {
    await until('the value', async () => (await client.range({ key: bytes('large') })).kvs.length === 1);
    expect(await client.status()).toMatchObject({ raftTerm });
  }
  // A copy would arrive before this write.
  await leader.client.put({ key: bytes('small') });
  expect(Math.max(...proxies.flatMap(({ carried }) => carried))).toBeLessThan(1_100_000);
});
