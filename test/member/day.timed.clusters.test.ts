/**
 * A day in the life of a cluster as one story: it grows from one member to five through learners, the leader moves, a
 * snapshot is taken, a member falls behind, the leader and another member are removed, and all restart. Clients write
 * all the time.
 */
import { afterEach, expect, test } from '@jest/globals';
import { until } from '../setup/until.ts';
import { bytes, idOf, TestCluster, type TestMember, textOf } from './members.ts';

/** Long enough that a busy machine is not taken for a dead leader. */
const heartbeatMs = 100;
const electionMs = 1000;
/** The slowest election: the longest possible timeout, a round of pre-votes, and a round of votes. */
const longestPauseMs = 2 * electionMs + 2 * heartbeatMs;

let cluster: TestCluster | undefined;
let day: Writing | undefined;
afterEach(async () => {
  await day?.stop();
  await cluster?.end();
});

/** Each writer puts one key at a time through any serving member, and records what was acknowledged and when. */
class Writing {
  readonly acknowledged = new Map<string, string>();
  /** The longest time between two acknowledgements, in milliseconds. */
  longestPause = 0;
  /** The members that clients know. They change during the day. */
  serving: readonly TestMember[];
  #lastAt = performance.now();
  #stopped = false;
  readonly #writers: Promise<void>[];

  constructor(serving: readonly TestMember[]) {
    this.serving = serving;
    this.#writers = [0, 1, 2].map((writer) => this.#write(writer));
  }

  async #write(writer: number): Promise<void> {
    for (let i = 0; !this.#stopped; i++) {
      const [key, value] = [`w${writer}-${i}`, `${i * 7919}`];
      const { client } = this.serving[(writer + i) % this.serving.length]!;
      try {
        await client.put({ key: bytes(key), value: bytes(value) }, { deadlineMs: longestPauseMs });
      } catch {
        // The outcome is unknown, or the member is about to leave. The next key goes through another member.
        await new Promise((resolve) => setTimeout(resolve, 5));
        continue;
      }
      this.acknowledged.set(key, value);
      const now = performance.now();
      this.longestPause = Math.max(this.longestPause, now - this.#lastAt);
      this.#lastAt = now;
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#writers);
  }
}

const voters = async (via: TestMember): Promise<string[]> => {
  const { members } = await via.client.memberList();
  return members.flatMap(({ name, isLearner }) => (isLearner ? [] : [name])).sort();
};

/** Acknowledged keys that this member does not have. */
async function missing(member: TestMember, wanted: ReadonlyMap<string, string>, serializable: boolean) {
  const { kvs } = await member.client.range({ key: bytes('w'), rangeEnd: bytes('x'), serializable });
  const found = new Map(kvs.map(({ key, value }) => [textOf(key), textOf(value)]));
  return [...wanted].filter(([key, value]) => found.get(key) !== value);
}

test('D1 D10 a scripted day: every acknowledged write is there at its end, and no pause was longer than one election', async () => {
  cluster = await TestCluster.create(1, [
    `--heartbeat-interval=${heartbeatMs}`,
    `--election-timeout=${electionMs}`,
    '--snapshot-count=300',
    '--snapshot-catchup-entries=20',
  ]);
  await cluster.start();
  const [first] = cluster.members as [TestMember];
  day = new Writing([first]);

  // The cluster grows to five members.
  for (let size = 2; size <= 5; size++) {
    const learner = await cluster.grow(first);
    await until('promoted', async () => {
      await first.client.memberPromote(await idOf(learner, first));
      return true;
    });
    day.serving = [...day.serving, learner];
    expect(await voters(first)).toHaveLength(size);
  }

  // The leader hands over to another member.
  const next = cluster.members[3]!;
  await first.client.moveLeader(await idOf(next));
  expect(await cluster.leader()).toBe(next);

  // A member is down while others write, and misses more than the log keeps.
  const late = cluster.members[2]!;
  day.serving = day.serving.filter((member) => member !== late);
  const seen = await late.metric('raftsman_raft_last_index');
  await late.stop('SIGKILL');
  await until('more was written than the log keeps', async () => {
    return (await next.metric('etcd_server_proposals_committed_total')) > seen + 100;
  });
  expect((await fetch(`${next.httpUrl}/snapshot`, { method: 'POST' })).status).toBe(200);
  await next.metricReaches('raftsman_raft_first_index', seen + 2);
  late.start();
  await late.ready();
  await late.metricReaches('raftsman_snapshots_received_total', 1);
  day.serving = [...day.serving, late];

  // The cluster shrinks to three members: first the leader leaves, and then a follower.
  await next.client.memberRemove(await idOf(next));
  day.serving = day.serving.filter((member) => member !== next);
  expect(await next.ended()).toBe(1);
  const leader = await cluster.leader();
  expect(leader).not.toBe(next);
  const leaving = (await cluster.followers())[0]!;
  await leader.client.memberRemove(await idOf(leaving));
  day.serving = day.serving.filter((member) => member !== leaving);
  expect(await leaving.ended()).toBe(1);
  const staying = [...day.serving];
  expect(await voters(leader)).toEqual(staying.map(({ name }) => name).sort());

  const before = day.acknowledged.size;
  await until('it goes on', async () => day!.acknowledged.size > Math.max(before + 50, 500));
  await day.stop();
  expect(day.longestPause).toBeLessThanOrEqual(longestPauseMs);

  // All members stop, and start again.
  await Promise.all(staying.map((member) => member.stop()));
  for (const member of staying) member.start();
  await Promise.all(staying.map((member) => member.ready()));
  for (const member of staying) {
    expect(await missing(member, day.acknowledged, true)).toEqual([]);
    expect(await missing(member, day.acknowledged, false)).toEqual([]);
  }
  const { header } = await staying[0]!.client.hashKv();
  const hashes = await Promise.all(staying.map(({ client }) => client.hashKv(header!.revision)));
  expect(new Set(hashes.map(({ hash }) => hash)).size).toBe(1);
  expect(day.acknowledged.size).toBeGreaterThan(500);
});
