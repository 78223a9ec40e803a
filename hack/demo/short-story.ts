/** The demo for a machine that cannot start a Kubernetes. Members run as processes, so it needs only Node.js. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { bytes, run, TestCluster } from '../../test/member/members.ts';
import { electionFlags, quickElections } from '../../test/setup/elections.ts';
import { compareKeys, count, writeKeys } from './keys.ts';
import type { Steps } from './steps.ts';

/** Resolves to the number of restored keys. No process and no file is left afterwards. */
export async function tellShortStory(steps: Steps): Promise<number> {
  const cluster = await TestCluster.create(3, electionFlags(quickElections), 'demo');
  const interrupt = () => cluster.end().finally(() => process.exit(130));
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  // A pipe that closes, as with `head`, must not leave members running.
  process.stdout.on('error', interrupt);
  try {
    return await loseAndRestore(cluster, steps);
  } finally {
    await cluster.end();
  }
}

async function loseAndRestore(cluster: TestCluster, steps: Steps): Promise<number> {
  const { members, folder } = cluster;
  const archive = join(folder, 'demo.tar.gz');

  await steps.run('three members start: raftsman node', async (note) => {
    await cluster.start();
    note(`a cluster runs: three members with a folder each, led by ${(await cluster.leader()).name}`);
  });

  const keys = await steps.run('writing keys', (note) => writeKeys({ url: members[0]!.clientUrl }, note));

  const leader = await steps.run('the leader is killed', async (note) => {
    const killed = await cluster.leader();
    await killed.stop('SIGKILL');
    const next = await cluster.leader();
    const key = bytes('after the election');
    await next.client.put({ key, value: key });
    await next.client.deleteRange({ key });
    await compareKeys({ url: next.clientUrl }, keys);
    note(`the leader ${killed.name} is killed: ${next.name} leads, has every key, and takes writes`);
    return next;
  });

  await steps.run('a backup: raftsman archive save', async (note) => {
    const { code, stderr } = await run(['archive', 'save', `--endpoints=${leader.clientUrl}`, archive]);
    if (code !== 0) throw new Error(stderr);
    note(`a backup of the ${count(keys.items.length)} keys is in a file`);
  });

  await steps.run('the disaster: all members are killed, and their disks are deleted', async () => {
    await Promise.all(members.map((member) => member.stop('SIGKILL')));
    for (const { dataDir } of members) rmSync(dataDir, { recursive: true });
  });

  await steps.run('a new cluster from the backup: raftsman node --restore-archive', async (note) => {
    await cluster.start(`--restore-archive=${archive}`, '--restore-revision=2000000000');
    for (const { clientUrl } of members) await compareKeys({ url: clientUrl }, keys);
    note('three new members run from the backup, and on each, every key, value and revision is as it was');
  });
  return keys.items.length;
}
