/** Compares three embedded members with three etcds on slow networks, and on loopback. */
import { join } from 'node:path';
import { compiled, mainFile } from '../../test/setup/program.ts';
import { complaint } from '../../test/stress/torture/sandbox.ts';
import { Failure } from '../kubernetes/failure.ts';
import { startFarPort } from './far-port.ts';
import { network, promises } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { type LoadFigures, pairs, runLoad } from './load.ts';
import { type Kind, type Members, withBoth } from './members.ts';
import type { ApartFigures } from './network-apart.ts';
import { output } from './owned.ts';
import { inTurn, medianOf, type Pair, ratioOf, ratiosOf, row, title } from './table.ts';

/** Prints a figure of both kinds, and returns each round's ratio. */
function compare<T>(what: string, found: readonly Pair<T>[], figure: (of: T) => number): number[] {
  const medians = (['ours', 'theirs'] as const).map((side) => Math.round(medianOf(found, side, figure)));
  row(what.padEnd(44), ...medians, ratioOf(found, figure).toFixed(2));
  return ratiosOf(found, figure);
}

async function apart(kinds: readonly [Kind, Kind], rounds: number): Promise<Verdict[]> {
  const namespaces = [
    '--mount',
    '--propagation',
    'private',
    '--net',
    '--pid',
    '--fork',
    '--kill-child',
    '--mount-proc',
  ];
  const program = [process.execPath, join(import.meta.dirname, 'network-apart.ts'), JSON.stringify({ kinds, rounds })];
  const { narrow, restartMs } = JSON.parse(
    await output('unshare', [...namespaces, ...program], 600_000),
  ) as ApartFigures;
  const elections = (side: 'ours' | 'theirs') => narrow.map((pair) => pair[side].elections);
  row('10 Mbit/s: elections in each round'.padEnd(44), elections('ours').join(' '), elections('theirs').join(' '));
  compare('10 Mbit/s: ms for a put of 1 MB', narrow, ({ putMs }) => putMs);
  return [
    judge(promises.narrowElections, elections('ours')),
    judge(
      network.slowDns,
      compare('slow DNS: ms from a restart to a write', restartMs, (ms) => ms),
    ),
  ];
}

async function farPutMs(benchmark: string, members: Members): Promise<number> {
  await using far = await startFarPort(members.endpoints[await members.leader()]!, 40);
  // With fewer puts, the load generator prints no p99.
  const load = { clients: 1, total: 100, what: ['put', '--val-size=1000000'], endpoints: [far.url] };
  return (await runLoad(benchmark, members, load)).average;
}

export async function benchNetwork(
  benchmark: string,
  kinds: readonly [Kind, Kind],
  rounds: number,
): Promise<readonly Verdict[]> {
  const missing = complaint();
  if (missing !== undefined) throw new Failure('NO_NAMESPACES', missing);
  title(`slow networks and loopback, ${rounds} rounds in turn`);
  row(''.padEnd(44), 'ours', 'etcd', 'ratio');
  // A restart is timed with the bundle, as in the image. The sources take much longer to load.
  const bundled = { ...kinds[0], command: [process.execPath, mainFile, 'node'], environment: compiled };
  const verdicts = await apart([bundled, kinds[1]], rounds);
  await withBoth(kinds, async (...both) => {
    // The first round warms the members up.
    const near = (await pairs(benchmark, both, { clients: 64, total: 20_000 }, rounds + 1)).slice(1);
    verdicts.push(
      judge(
        network.puts,
        compare('loopback: puts/s of 64 clients', near, ({ perSecond }) => perSecond),
      ),
    );
    for (const role of ['leader', 'follower'] as const) {
      const spent = ({ cpu }: LoadFigures): number => cpu?.[role] ?? Number.NaN;
      verdicts.push(judge(network.cpu[role], compare(`loopback: µs of a ${role} per put`, near, spent)));
    }
    const far = await inTurn(both, rounds, (members) => farPutMs(benchmark, members));
    verdicts.push(
      judge(
        network.farPut,
        compare('40 ms away: ms for a put of 1 MB', far, (ms) => ms),
      ),
    );
  });
  return verdicts;
}
