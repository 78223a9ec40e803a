import { join } from 'node:path';
import { expect } from '@jest/globals';
import { type Lineage, tokenOf } from '../../src/base/lineage.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import type { MemberArchive } from '../../src/engines/profile.ts';
import { runJob } from '../../src/tools/jobs/job-command.ts';
import type { Members } from '../engines/lineages.ts';
import type { TestCluster, TestMember } from './members.ts';

/** What the init container of its pod does. */
async function fetchFor(
  member: TestMember,
  output: string,
  { key, env, changes, until }: MemberArchive,
  lineage: Lineage | undefined,
): Promise<void> {
  const given = Object.fromEntries(env.map(({ name, value }) => [name, value])) as Record<string, string>;
  const own = {
    POD_NAME: member.name,
    RAFTSMAN_LINEAGE: JSON.stringify(lineage),
    RAFTSMAN_TERMINATION_LOG: `${member.dataDir}.termination`,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const flags = [`--key=${key}`, `--output=${output}`, `--if-older=${member.dataDir}`, '--engine=Embedded'];
  if (changes !== undefined) flags.push(`--changes=${changes}`, `--until=${until}`);
  const silent = { stdout: () => {}, stderr: () => {} };
  expect(await runJob(['fetch', ...flags], { ...given, ...own }, silent)).toBe(0);
}

/** Three members of the embedded engine that have formed a cluster. */
export async function formedMembers(cluster: TestCluster): Promise<Members> {
  await cluster.start();
  const of = (name: string): TestMember => cluster.members.find((member) => member.name === name)!;
  const begin = async (name: string) => {
    const { lineage, archive } = members;
    const member = of(name);
    const fetched = join(member.dataDir, 'restore.tar.gz');
    if (archive !== undefined) await fetchFor(member, fetched, archive, lineage);
    member.environment = lineage === undefined ? {} : { RAFTSMAN_LINEAGE: JSON.stringify(lineage) };
    member.output = '';
    member.start(
      `--initial-cluster-token=${tokenOf('test', lineage)}`,
      '--initial-cluster-state=existing',
      ...(archive === undefined ? [] : [`--restore-archive=${fetched}`, '--restore-archive-once']),
    );
    return member;
  };
  const members: Members = {
    engine: new EmbeddedEngine(),
    names: ['m0', 'm1', 'm2'],
    data: 'member',
    lineage: undefined,
    archive: undefined,
    endpoint: (name) => ({ url: of(name).clientUrl }),
    peerUrl: (name) => of(name).peerUrl,
    disk: (name) => of(name).dataDir,
    start: async (name) => {
      await begin(name);
    },
    kill: async (name) => {
      await of(name).stop('SIGKILL');
    },
    volume: (name) => members.engine.volume!(members.endpoint(name)),
    log: (name) => of(name).output,
    readyz: async (name) => (await of(name).http('/readyz')).status,
    refused: async (name) => {
      const member = await begin(name);
      expect(await member.ended()).toBe(1);
      return member.output;
    },
    // It asks the others.
    mayJoin: () => {},
  };
  return members;
}
