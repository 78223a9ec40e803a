import { expect, test } from '@jest/globals';
import { etcdVersions } from '../../../hack/kubernetes/parts.ts';
import { PutRequest, type RequestOp } from '../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../src/etcd/requests.ts';
import { seedOfCommit } from '../../setup/seeds.ts';
import { follow } from './followed-member.ts';
import {
  askMember,
  expectRestored,
  expectSameHistory,
  findMoment,
  rebuildRandomHistory,
  startMember,
} from './rebuilt-moments.ts';

const [six, , five, seven] = etcdVersions;
const seeds = [20261229, seedOfCommit()];

test.each((['Embedded', five, six, seven] as const).flatMap((kind) => seeds.map((seed) => [kind, seed] as const)))(
  'a random history of %s equals the member at random revisions, by HashKV and key by key (seed %d)',
  async (kind, seed) => {
    await using member = await startMember(kind);
    await rebuildRandomHistory(member, { seed, steps: 1_200, moments: 7 });
  },
);

test.each(['Embedded', six] as const)('one transaction of %s deletes 100,000 keys', async (kind) => {
  await using member = await startMember(kind);
  const { client } = member;
  await using followed = await follow(member.engine, member.url);
  const putOf = (at: number): RequestOp => ({
    request: {
      $case: 'requestPut',
      value: withDefaults(PutRequest, { key: Buffer.from(`/many/${at}`), value: Buffer.from(`${at}`) }),
    },
  });
  let filled = 0;
  for (let at = 0; at < 100_000; at += 125) {
    if (at === 50_000) await followed.save('half');
    const { header } = await client.txn({ success: Array.from({ length: 125 }, (_, next) => putOf(at + next)) });
    filled = header!.revision;
  }
  const before = await askMember(client, filled);
  const { deleted } = await client.deleteRange({ key: Buffer.from('/many/'), rangeEnd: Buffer.from('/many0') });
  expect(deleted).toBe(100_000);
  await client.put({ key: Buffer.from('/many/7'), value: Buffer.from('again') });
  const after = await askMember(client, filled + 2);
  await followed.archived(after.revision);

  for (const [said, count] of [
    [before, 50_000],
    [after, 150_001],
  ] as const) {
    const found = await findMoment(followed, said);
    expect(found.changes.count).toBe(count);
    await expectSameHistory(member, followed, found, said);
    await expectRestored(member, followed, found, said);
  }
  const { outcome } = await followed.job('moment', '--prefix=ns/demo/', '--before-deletion-of=/many/99999');
  expect(outcome).toMatchObject(before.fingerprint);
});
