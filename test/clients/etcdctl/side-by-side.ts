/** Runs one session in a terminal with a real etcd and with Raftsman. All output of etcdctl must be the same. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import type { TestCluster } from '../../member/members.ts';
import { startMembers, tried } from '../engines.ts';
import { comparable } from './comparable.ts';
import { type Said, Terminal } from './terminal.ts';

export type Session = (terminal: Terminal) => Promise<void>;

export interface Sides {
  readonly flags?: readonly string[];
  /** The number of members of the real etcd. With one, all answers are as with three, except about members. */
  readonly realMembers?: number;
}

/**
 * Starts both clusters for the tests of this file. Returns a `test` whose session must have the same output on both.
 */
export function sideBySide({
  flags,
  realMembers = 1,
}: Sides = {}): (title: string, session: Session, withinMs?: number) => void {
  let etcdctl: string;
  let clusters: readonly TestCluster[] = [];
  beforeAll(async () => {
    etcdctl = await tool('etcdctl');
    // One after the other, so that the first is ended even if the second does not start.
    clusters = [await startMembers('etcd', flags, realMembers)];
    clusters = [...clusters, await startMembers(tried, flags)];
  });
  afterAll(() => Promise.all(clusters.map((cluster) => cluster.end())));

  return (title, session, withinMs) =>
    test(
      title,
      async () => {
        await level(clusters);
        const [real, own] = await Promise.allSettled(clusters.map((cluster) => perform(etcdctl, cluster, session)));
        if (real!.status === 'rejected') throw new Error('not even a real etcd does this', { cause: real!.reason });
        if (own!.status === 'rejected') throw own!.reason;
        expect(real!.value.length).toBeGreaterThan(0);
        expect(own!.value).toEqual(real!.value);
      },
      withinMs,
    );
}

async function perform(etcdctl: string, cluster: TestCluster, session: Session): Promise<readonly Said[]> {
  const terminal = new Terminal(etcdctl, cluster);
  try {
    await session(terminal);
  } catch (error) {
    const said = terminal.transcript.map(({ command, output, error }) => `$ ${command}\n${output}${error}`);
    throw new Error(`${String(error)}\n\nup to there:\n${said.join('\n')}`, { cause: error });
  } finally {
    await terminal.close();
  }
  return comparable(terminal.transcript, cluster);
}

/** Brings both clusters to the same revision before a session, whatever an earlier one did. */
async function level(clusters: readonly TestCluster[]): Promise<void> {
  const key = Buffer.from('level');
  const put = async ({ members }: TestCluster) => (await members[0]!.client.put({ key })).header!.revision;
  const revisions = await Promise.all(clusters.map(put));
  const highest = Math.max(...revisions);
  await Promise.all(
    clusters.map(async (cluster, at) => {
      for (let revision = revisions[at]!; revision < highest;) revision = await put(cluster);
    }),
  );
}
