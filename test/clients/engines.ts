/**
 * Starts the clusters for the tests of clients: three members of a real etcd, whose answers are the expected ones, and
 * three embedded ones.
 *
 * `make test-clients ENGINE=etcd` tests a second real etcd in place of the embedded engine. What fails then is a
 * mistake of the test.
 */
import { tool } from '../../hack/kubernetes/go-build.ts';
import { TestCluster, type TestTls } from '../member/members.ts';

const names = ['etcd', 'embedded'] as const;

export type EngineName = (typeof names)[number];

/** The engine under test. Some tests run it alone, and others beside a real etcd. */
export const tried: EngineName = names.find((name) => name === process.env['ENGINE']) ?? 'embedded';

/** Resolves when the members serve. Default: three members. */
export async function startMembers(
  engine: EngineName,
  flags: readonly string[] = [],
  size = 3,
  tls?: TestTls,
): Promise<TestCluster> {
  const cluster = await TestCluster.create(
    size,
    engine === 'etcd' ? ['--unsafe-no-fsync', '--log-level=error', ...flags] : flags,
    'test',
    tls,
  );
  if (engine === 'etcd') {
    const program = [await tool('etcd')] as const;
    for (const member of cluster.members) member.program = program;
  }
  try {
    for (const member of cluster.members) member.start();
    await Promise.race([
      Promise.all(cluster.members.map((member) => member.ready())),
      ...cluster.members.map(async (member) => {
        throw new Error(`${member.name} ended with ${await member.ended()}`);
      }),
    ]);
    return cluster;
  } catch (error) {
    await cluster.end();
    const said = cluster.members.map(({ name, output }) => `${name}: ${output.slice(-2000)}`);
    throw new Error(`the members of ${engine} do not start\n${said.join('\n')}`, { cause: error });
  }
}

export const endpointsOf = ({ members }: TestCluster): string =>
  members
    .filter(({ isRunning }) => isRunning)
    .map(({ clientUrl }) => clientUrl)
    .join(',');
