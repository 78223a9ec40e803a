/**
 * Processes that start from copies of the members' data folders, as after a restore into a second namespace, while a
 * client writes.
 */
import { cpSync } from 'node:fs';
import { expect } from '@jest/globals';
import { freePorts } from '../setup/ports.ts';
import { until } from '../setup/until.ts';
import { bytes, TestCluster, TestMember } from './members.ts';

const conflicts = 'raftsman_peer_id_conflicts_total';

/** The copy listens elsewhere, and announces the address of the original. */
async function copyOf(member: TestMember): Promise<TestMember> {
  const folder = `${member.dataDir}-copy`;
  member.pause();
  cpSync(member.dataDir, folder, { recursive: true });
  member.resume();
  const shared = member.args.filter((arg) => /^--(initial-|election-|heartbeat-)/.test(arg));
  return new TestMember(member.name, await freePorts(3), folder, shared);
}

/** Writes through each member in turn. The result is the number of writes, and rejects if one has failed. */
function keepWriting(members: readonly TestMember[]): () => Promise<number> {
  let [written, isStopped] = [0, false];
  const writing = (async () => {
    for (; !isStopped; written++)
      await members[written % members.length]!.client.put({ key: bytes(`k${written}`), value: bytes('v') });
  })();
  writing.catch(() => {});
  return async () => {
    isStopped = true;
    await writing;
    return written;
  };
}

const linesWith = ({ output }: TestMember, text: string) => output.split('\n').filter((line) => line.includes(text));

export async function expectCopiesHarmless(): Promise<void> {
  const cluster = await TestCluster.create(3);
  const copies: TestMember[] = [];
  const { members } = cluster;
  const eachMetric = (name: string) => Promise.all(members.map((member) => member.metric(name)));
  const knockedAgain = async (at: readonly TestMember[]) => {
    for (const member of at) await member.metricReaches(conflicts, (await member.metric(conflicts)) + 4);
  };
  try {
    await cluster.start();
    for (const member of members) await member.metricReaches('raftsman_peers_connected', 2);
    for (const member of members) copies.push(await copyOf(member));
    const terms = await eachMetric('raftsman_raft_term');
    const lost = () => members.map((member) => linesWith(member, 'lost the connection').length);
    const lostBefore = lost();

    let stop = keepWriting(members);
    for (const copy of copies) {
      copy.start();
    }
    const answers = ({ output }: TestMember) =>
      output.match(/a member refuses the connection|connected to a member/g) ?? [];
    await until('each copy to have two answers', async () => copies.every((copy) => answers(copy).length >= 2));
    expect(copies.flatMap((copy) => linesWith(copy, 'connected to a member'))).toEqual([]);
    await knockedAgain(members);
    const written = await stop();
    expect(lost()).toEqual(lostBefore);
    for (const member of members) {
      const warnings = linesWith(member, 'two processes claim the ID of one member');
      expect(warnings).toEqual(Array(2).fill(expect.stringMatching(/"keptAddress":"127.*"refusedAddress":"127/)));
      const all = { key: bytes('k'), rangeEnd: bytes('l'), countOnly: true };
      expect(await member.client.range(all)).toMatchObject({ count: written });
    }

    // The copy of a member that is down does not take its place.
    const restarted = (await cluster.followers())[0]!;
    const others = members.filter((member) => member !== restarted);
    stop = keepWriting(others);
    await restarted.stop('SIGKILL');
    await knockedAgain(others);
    expect(linesWith(copies[members.indexOf(restarted)]!, 'connected to a member')).toEqual([]);
    restarted.start();
    await restarted.ready();
    await restarted.client.put({ key: bytes('back'), value: bytes('v') });
    await stop();
    expect(await eachMetric('raftsman_raft_term')).toEqual(terms);
  } finally {
    members.push(...copies);
    await cluster.end();
  }
}
