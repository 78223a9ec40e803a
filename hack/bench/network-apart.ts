/**
 * Measures members on narrow links and with a slow DNS, and prints the figures as JSON. network.ts runs this program in
 * mount, network and process namespaces of its own, so the machine's network and resolver are not affected.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdClient } from '../../src/etcd/client.ts';
import { until } from '../../test/setup/until.ts';
import { type Kind, type Members, withBoth } from './members.ts';
import { temporaryFolder } from './owned.ts';
import { startSlowDns } from './slow-dns.ts';
import { inTurn, type Pair } from './table.ts';

interface Narrow {
  readonly elections: number;
  readonly putMs: number;
}

export interface ApartFigures {
  readonly narrow: readonly Pair<Narrow>[];
  readonly restartMs: readonly Pair<number>[];
}

const hub = '192.0.2.1';
const hosts = [0, 1, 2].map((n) => ({ name: `m${n}`, address: `192.0.2.${10 + n}`, host: `m${n}.peers.bench.svc` }));
/** As in a pod: only the third question finds a member's name. */
const resolver = `nameserver ${hub}\nsearch bench.svc.cluster.test svc.cluster.test cluster.test\noptions ndots:5\n`;
const largePuts = 6;

function run(line: string): void {
  const [command, ...words] = line.split(' ');
  execFileSync(command!, words);
}

function buildNetwork(): void {
  const file = join(temporaryFolder('raftsman-bench-dns-'), 'resolv.conf');
  writeFileSync(file, resolver);
  run('ip link set lo up');
  run('ip link add hub up type bridge');
  run(`ip address add ${hub}/24 dev hub`);
  execFileSync('mount', ['--bind', file, '/etc/resolv.conf']);
  run('mount --mkdir -t tmpfs tmpfs /run/netns');
  for (const { name, address } of hosts) {
    run(`ip netns add ${name}`);
    run(`ip link add ${name} up master hub type veth peer name eth0 netns ${name}`);
    run(`ip -n ${name} address add ${address}/24 dev eth0`);
    for (const device of ['lo', 'eth0']) run(`ip -n ${name} link set ${device} up`);
    run(`tc -n ${name} qdisc add dev eth0 root tbf rate 10mbit burst 32k latency 50ms`);
  }
}

const placed = (kind: Kind, port: number): Kind => ({
  ...kind,
  environment: { ...kind.environment, NO_PROXY: '*', no_proxy: '*' },
  wrap: (name, command) => ['nsenter', `--net=/run/netns/${name}`, ...command],
  places: hosts.map(({ name, address, host }) => ({
    name,
    client: `http://${address}:${port}`,
    peer: `http://${host}:${port + 1}`,
    listenPeer: `http://${address}:${port + 1}`,
    metrics: `http://${address}:${port + 2}`,
  })),
});

async function put(endpoint: string, bytes: number): Promise<true> {
  // A new client each time: one that has found the port closed waits before it tries again.
  const client = new EtcdClient({ endpoints: [endpoint], deadlineMs: bytes > 0 ? 10_000 : 250 });
  try {
    await client.put({ key: Buffer.from('bench/network'), value: Buffer.alloc(bytes) });
    return true;
  } finally {
    client.close();
  }
}

async function putLargeValues(members: Members): Promise<Narrow> {
  const term = await members.settledTerm();
  const leader = members.endpoints[await members.leader()]!;
  const from = performance.now();
  for (let n = 0; n < largePuts; n++) await until('a large put', () => put(leader, 1_000_000));
  const putMs = (performance.now() - from) / largePuts;
  // Both kinds share the links, so the slower follower must have caught up before the next round.
  for (const endpoint of members.endpoints) await until('a write at each member', () => put(endpoint, 0));
  return { elections: (await members.settledTerm()) - term, putMs };
}

async function restart(members: Members): Promise<number> {
  await Promise.all(hosts.map((_, at) => members.kill(at)));
  const from = performance.now();
  for (const at of hosts.keys()) members.startAgain(at);
  await until('the first write', () => put(members.endpoints[0]!, 0), { withinMs: 60_000, everyMs: 50 });
  return performance.now() - from;
}

if (process.pid !== 1) throw new Error('this program needs namespaces of its own: run make bench ARGS=network');
const { kinds, rounds } = JSON.parse(process.argv[2]!) as { kinds: [Kind, Kind]; rounds: number };
buildNetwork();
const dns = await startSlowDns(hub, new Map(hosts.map(({ host, address }) => [`${host}.cluster.test`, address])));
await withBoth([placed(kinds[0], 2379), placed(kinds[1], 3379)], async (...both) => {
  dns.delayMs = 800;
  const restartMs = await inTurn(both, rounds, restart);
  dns.delayMs = 0;
  const narrow = await inTurn(both, rounds, putLargeValues);
  console.log(JSON.stringify({ narrow, restartMs } satisfies ApartFigures));
});
