/**
 * Members of the last release and of this version in one cluster.
 *
 * @needs history
 */
import { afterAll, expect, test } from '@jest/globals';
import { methods } from '../../src/etcd/methods.ts';
import { released } from '../setup/last-release.ts';
import { mainFile } from '../setup/program.ts';
import { until } from '../setup/until.ts';
import { bytes, idOf, programIn, TestCluster, type TestMember } from './members.ts';
import { releasedProgram } from './released-program.ts';

let cluster: TestCluster;
afterAll(() => cluster?.end());

test(`members are updated from ${released.version}, and at each step every member can lead, write and read`, async () => {
  const old = await releasedProgram();
  cluster = await TestCluster.create(3);
  const { members } = cluster;
  for (const member of members) member.program = programIn(old);
  await cluster.start();
  let count = 0;
  for (const member of members) {
    expect(await member.stop()).toBe(0);
    member.program = programIn(mainFile);
    member.start();
    await member.ready();
    for (const each of members) await each.metricReaches('raftsman_peers_connected', 2);
    for (const next of members) {
      await (await cluster.leader()).client.call(methods.moveLeader, { targetID: await idOf(next) });
      await until(`${next.name} leads`, async () => (await cluster.leader()) === next);
      for (const { client } of members) {
        const { ID: lease } = await client.call(methods.leaseGrant, { TTL: 3600, ID: '0' });
        await client.put({ key: bytes(`k${count++}`), value: new Uint8Array(100_000), lease });
        // Only the leader knows this, so the others ask it.
        expect(await client.call(methods.leaseTimeToLive, { ID: lease, keys: false })).toMatchObject({ ID: lease });
      }
      for (const { client } of members)
        expect(await client.range({ key: bytes('k'), rangeEnd: bytes('l'), countOnly: true })).toMatchObject({
          count,
        });
    }
  }
  for (const { output } of members) {
    expect(output).toMatch(/connected to a member.*urgent/);
    expect(output).not.toMatch(/what no member sends|refused a connection|ignored a message/);
  }
});

test(`a member of ${released.version} that has caught up by a snapshot grants leases while another member is down`, async () => {
  const mixed = await TestCluster.create(3, ['--snapshot-count=5', '--snapshot-catchup-entries=1']);
  const [first, second, old] = mixed.members as [TestMember, TestMember, TestMember];
  try {
    old.program = programIn(await releasedProgram());
    await mixed.start();
    expect(await old.stop()).toBe(0);
    for (let at = 0; at < 50; at++) await first.client.put({ key: bytes(`k${at}`), value: bytes('v') });
    await until('a snapshot of those', async () => /took a snapshot.*"index":[2-9]\d/.test(first.output));
    expect(await second.stop()).toBe(0);
    old.start();
    await old.ready();
    expect(old.output).toMatch(/replaced the state by a snapshot/);
    expect(await old.client.call(methods.leaseGrant, { TTL: 3600, ID: '7' })).toMatchObject({ ID: '7' });
  } finally {
    await mixed.end();
  }
});
