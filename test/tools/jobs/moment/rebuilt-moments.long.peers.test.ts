import { expect, test } from '@jest/globals';
import { etcdVersions } from '../../../../hack/kubernetes/parts.ts';
import type { EngineType } from '../../../../src/api/engine.ts';
import { raisedAbove } from '../../../../src/base/lineage.ts';
import { PutRequest, type RequestOp } from '../../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../../src/etcd/requests.ts';
import { writeHistory } from '../../../archives/state/random-history.ts';
import { formedEtcds } from '../../../engines/etcd/etcd-members.ts';
import { Pods } from '../../../engines/etcd/pods.ts';
import { begin, type Members, shut } from '../../../engines/lineages.ts';
import { patientClient } from '../../../etcd/client.ts';
import { formedMembers } from '../../../member/formed-members.ts';
import { TestCluster } from '../../../member/members.ts';
import { searchSeed } from '../../../setup/seeds.ts';
import { follow } from '../followed-member.ts';
import { beforeDeletion } from '../job-arguments.ts';
import {
  askMember,
  expectRestored,
  expectSameHistory,
  findMoment,
  readKeys,
  rebuildRandomHistory,
  startMember,
} from './rebuilt-moments.ts';

const [six, , five, seven] = etcdVersions;
const seeds = [20261229, searchSeed()];

test.each((['Embedded', five, six, seven] as const).flatMap((kind) => seeds.map((seed) => [kind, seed] as const)))(
  'a random history of %s equals the member at random revisions, by HashKV and key by key (seed %d)',
  async (kind, seed) => {
    await using member = await startMember(kind);
    await rebuildRandomHistory(member, { seed, steps: 600, moments: 4 });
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
  const { outcome } = await followed.job({ verb: 'moment', prefix: 'ns/demo/', moment: beforeDeletion('/many/99999') });
  expect(outcome).toMatchObject(before.fingerprint);
});

/** The members keep running on their disks, and each makes the new data by itself. */
async function restoreInPlace(members: Members): Promise<void> {
  const { engine, names } = members;
  const endpoints = names.map((name) => members.endpoint(name));
  const client = patientClient({ endpoints: endpoints.map(({ url }) => url) });
  try {
    await using followed = await follow(engine.type as EngineType, endpoints[0]!.url);
    const onStep = async (done: number) => void (done === 50 && (await followed.save('base')));
    const until = await writeHistory(client, { seed: 20261230, steps: 200, onStep });
    const said = await askMember(client, until);
    const { header } = await client.deleteRange({ key: Buffer.of(0), rangeEnd: Buffer.of(0) });
    await followed.archived(header!.revision);
    await client.compact(header!.revision);
    const { key, checksum, changes } = await findMoment(followed, said);
    const revision = raisedAbove(until, await shut(members));
    const archive = { key, checksum, changes: changes.folder };
    members.archive = { ...archive, until, env: followed.store.list, volumeMounts: [], volumes: [] };
    await begin(members, client, { number: 2, revision, members: names, origin: { archive, until } });
    expect(await readKeys(client)).toEqual(said.keys);
    await engine.open(endpoints);
    expect((await client.put({ key: Buffer.from('next') })).header?.revision).toBeGreaterThan(revision);
  } finally {
    client.close();
  }
}

test('three running members of etcd take up a moment behind a snapshot', async () => {
  const pods = await Pods.of();
  await formedEtcds(pods)
    .then(restoreInPlace)
    .finally(() => pods.close());
});

test('three running embedded members take up a moment behind a snapshot', async () => {
  const cluster = await TestCluster.create(3);
  await formedMembers(cluster)
    .then((members) => restoreInPlace(members).finally(() => members.engine.close()))
    .finally(() => cluster.end());
});
