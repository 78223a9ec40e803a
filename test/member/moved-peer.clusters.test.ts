/** A member that has not yet learnt of a changed peer URL must still reach that peer, or it never learns of it. */
import { afterEach, expect, test } from '@jest/globals';
import { freePorts } from '../setup/ports.ts';
import { bytes, idOf, TestCluster, type TestMember } from './members.ts';

let cluster: TestCluster;
afterEach(() => cluster.end());

/** As with etcd, the flags of the first start stay as they are. */
async function move(member: TestMember): Promise<string> {
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  await member.client.memberUpdate(await idOf(member), [url]);
  await member.stop();
  member.start(`--listen-peer-urls=${url}`);
  await member.ready();
  await member.client.put({ key: bytes('moved'), value: bytes('') });
  return url;
}

async function expectCaughtUp(learner: TestMember): Promise<void> {
  await learner.ready();
  expect((await learner.client.range({ key: bytes('moved'), serializable: true })).count).toBe(1);
}

test('a learner that joins after the move catches up', async () => {
  cluster = await (await TestCluster.create(1)).start();
  const first = cluster.members[0]!;
  const url = await move(first);
  const learner = await cluster.newMember();
  await first.client.memberAdd([learner.peerUrl], true);
  learner.start(`--initial-cluster=m0=${url},m1=${learner.peerUrl}`);
  await expectCaughtUp(learner);
});

test('a member that was down during the move catches up', async () => {
  cluster = await (await TestCluster.create(1)).start();
  const first = cluster.members[0]!;
  const learner = await cluster.grow(first);
  await learner.stop();
  await move(first);
  learner.start();
  await expectCaughtUp(learner);
});
