/** Tests whether a cluster accepts another member while one is down, with a real etcd and with Raftsman. */
import { expect, test } from '@jest/globals';
import { startMembers } from '../clients/engines.ts';
import { until } from '../setup/until.ts';

/** The metrics of a leader that has noticed the missing member. */
const noticed = {
  etcd: () => /^etcd_network_active_peers\{.*\} 0$/m,
  embedded: (size: number) => new RegExp(`^raftsman_peers_connected ${size - 2}$`, 'm'),
};

const unhealthy = 'etcdserver: unhealthy cluster';

test.each([
  ['etcd', 3, unhealthy],
  ['embedded', 3, unhealthy],
  ['etcd', 4, 'added'],
  ['embedded', 4, 'added'],
] as const)('%s with %d voters, one of them away: %s', async (engine, size, expected) => {
  const cluster = await startMembers(engine, [], size);
  try {
    const [away] = await cluster.followers();
    const leader = await cluster.leader();
    const add = () =>
      leader.client.memberAdd(['http://127.0.0.1:1']).then(
        () => 'added',
        (error: Error) => error.message,
      );
    await away!.stop('SIGKILL');
    await until('noticed', async () => noticed[engine](size).test((await leader.http('/metrics')).text));
    // etcd only counts members that have been connected for 5 seconds.
    await until(expected, async () => (await add()).includes(expected));
    expect((await leader.client.memberList()).members).toHaveLength(expected === 'added' ? size + 1 : size);
  } finally {
    await cluster.end();
  }
});
