/** Members with a small heap refuse writes before their versions fill it. */
import { afterEach, expect, test } from '@jest/globals';
import { AlarmRequest_AlarmAction, AlarmType } from '../../src/etcd/gen/rpc.ts';
import { methods } from '../../src/etcd/methods.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { until } from '../setup/until.ts';
import { bytes, TestCluster, type TestMember, textOf } from './members.ts';

const KEYS = 128;
/** Their versions would take twice the heap. */
const MAX_ROUNDS = 8_000;

const clusters: TestCluster[] = [];
afterEach(async () => {
  await Promise.all(clusters.splice(0).map((cluster) => cluster.end()));
});

async function start(size: number): Promise<TestCluster> {
  const cluster = await TestCluster.create(size, ['--snapshot-catchup-entries=1']);
  clusters.push(cluster);
  for (const member of cluster.members)
    member.environment = { NODE_OPTIONS: '--disable-warning=ExperimentalWarning --max-old-space-size=64' };
  return cluster.start();
}

/** Returns the last round that was acknowledged. */
async function fill({ client }: TestMember, keyOf: (round: number, at: number) => string): Promise<number> {
  let acknowledged = 0;
  const writing = async () => {
    for (let round = 1; round <= MAX_ROUNDS; acknowledged = round++) {
      const puts = Array.from({ length: KEYS }, (_, at) => ({
        key: bytes(keyOf(round, at)),
        value: bytes(`${round}`),
      }));
      await client.txn({ success: puts.map((put) => putOp(put)) });
    }
  };
  await expect(writing()).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
  return acknowledged;
}

const read = async ({ client }: TestMember, key: string) =>
  textOf((await client.range({ key: bytes(key) })).kvs[0]!.value);

test('a member stays up far below its quota, raises NoSpace, restarts, and is cured by a compaction', async () => {
  const [member] = (await start(1)).members as [TestMember];
  const last = await fill(member, (_, at) => `k${at}`);
  const { room, dbSize, dbSizeQuota, header } = await member.client.status();
  expect(room).toMatchObject({ versions: last * KEYS, heapShare: expect.closeTo(1, 1) });
  expect(dbSize).toBeLessThan(dbSizeQuota / 100);

  await member.stop('SIGKILL');
  member.start();
  await member.ready();
  expect(await read(member, 'k0')).toBe(`${last}`);
  const [alarm] = (await member.client.alarms()).alarms;
  expect(alarm?.alarm).toBe(AlarmType.NOSPACE);
  await member.client.compact(header!.revision, true);
  expect(await member.metric('raftsman_versions_heap_used_ratio')).toBeLessThan(0.01);
  await member.client.call(methods.alarm, { ...alarm!, action: AlarmRequest_AlarmAction.DEACTIVATE });
  await member.client.put({ key: bytes('k0'), value: bytes('again') });
  expect([await read(member, 'k0'), await read(member, 'k1')]).toEqual(['again', `${last}`]);
});

test('a member that is at the limit with live keys still catches up by a snapshot', async () => {
  const cluster = await start(3);
  const leader = await cluster.leader();
  const [follower] = (await cluster.followers()) as [TestMember];
  const last = await fill(leader, (round, at) => `/a/long/name/as/kubernetes/has/them/${round}/${at}`);
  await until(async () => (await follower.client.status()).room!.heapShare >= 1);
  await follower.stop();
  for (let round = 0; round < 3; round++) {
    for (let left = 3; left > 0; left--) await leader.client.deleteRange({ key: bytes('nothing') });
    expect((await fetch(`${leader.httpUrl}/snapshot`, { method: 'POST' })).status).toBe(200);
  }
  follower.start();
  await follower.ready();
  expect(await read(follower, `/a/long/name/as/kubernetes/has/them/${last}/0`)).toBe(`${last}`);
  expect(follower.output).toMatch(/replaced the state by a snapshot/);
});
