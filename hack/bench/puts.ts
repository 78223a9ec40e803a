/**
 * Measures puts per second, p99 and processor time under etcd's own load generator, for three embedded members and
 * three etcds.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { putCpu, puts } from './figures.ts';
import { judge, MIN_ROUNDS, type Verdict } from './limits.ts';
import { type Load, type LoadFigures, pairs } from './load.ts';
import { type Kind, type Members, withBoth } from './members.ts';
import { rateRow } from './rate.ts';
import { median, medianOf, type Pair, ratioOf, ratiosOf, row, title } from './table.ts';

export interface PutOptions {
  readonly benchmark: string;
  /** A member of each kind. Each fsync takes this many milliseconds longer. 0: the disk as it is. */
  readonly ours: (delayMs: number) => Kind;
  readonly theirs: (delayMs: number) => Kind;
  readonly rounds: number;
}

/** Puts for each run. It takes about three seconds on two cores. With slow disks, there are fewer puts. */
const loads = [
  { delayMs: 0, loads: loadsOf(3000, 10_000, 20_000, 30_000) },
  { delayMs: 1, loads: loadsOf(800, 6000, 12_000, 20_000) },
  { delayMs: 10, loads: loadsOf(150, 1500, 5000, 15_000) },
] as const;
const warmUp: Load = { clients: 64, total: 20_000 };
/** If the disk decides the speed, figures vary less. */
const slowDiskRounds = MIN_ROUNDS;
/** Garbage is collected only when the members are idle. */
const restMs = 30_000;

function loadsOf(one: number, few: number, some: number, many: number) {
  const clients = [1, 16, 64, 256] as const;
  return [one, few, some, many].map((total, n) => ({ clients: clients[n]!, total }));
}

interface Measured {
  readonly clients: number;
  readonly pairs: readonly Pair<LoadFigures>[];
}

export async function benchPuts(options: PutOptions): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  for (const { delayMs, loads: some } of loads) {
    const rounds = delayMs === 0 ? options.rounds : Math.min(options.rounds, slowDiskRounds);
    const disk = delayMs === 0 ? 'the disk as it is' : `${delayMs} ms added to each fsync`;
    title(`puts, ${disk}: 3 members and the load generator on one machine, 256-byte values, ${rounds} rounds in turn`);
    row('clients', 'puts/s ours', 'etcd', 'ratio', 'p99 ms ours', 'etcd', 'ratio');
    await withBoth([options.ours(delayMs), options.theirs(delayMs)], async (ours, theirs) => {
      const measured: Measured[] = [];
      await pairs(options.benchmark, [ours, theirs], warmUp, 1);
      for (const load of some) {
        const found = { clients: load.clients, pairs: await pairs(options.benchmark, [ours, theirs], load, rounds) };
        if (load.clients === 1) checkDelay(found, delayMs);
        verdicts.push(...rateRow(load.clients, found.pairs, puts[delayMs][load.clients]));
        measured.push(found);
      }
      if (delayMs > 0) return;
      verdicts.push(...judgeCpu(measured));
      await delay(restMs);
      printMemory(ours, theirs);
    });
  }
  return verdicts;
}

/** Measures processor time only, in longer runs. These figures are useful on a busy machine, too. */
export async function benchCpu(
  benchmark: string,
  kinds: readonly [Kind, Kind],
  rounds: number,
): Promise<readonly Verdict[]> {
  title(`processor time at 64 and 256 clients, ${rounds} rounds of 40,000 puts in turn`);
  const measured: Measured[] = [];
  await withBoth(kinds, async (ours, theirs) => {
    await pairs(benchmark, [ours, theirs], warmUp, 1);
    for (const clients of [64, 256]) {
      const load: Load = { clients, total: 40_000 };
      measured.push({ clients, pairs: await pairs(benchmark, [ours, theirs], load, rounds) });
    }
  });
  return judgeCpu(measured);
}

/** A single client waits for at least one fsync on a majority. This checks that both kinds have the delay. */
function checkDelay({ pairs: found }: Measured, delayMs: number): void {
  for (const side of ['ours', 'theirs'] as const) {
    const average = median(found.map((pair) => pair[side].average));
    if (average < delayMs) throw new Error(`${side}: a put took ${average} ms, with ${delayMs} ms added to each fsync`);
  }
}

const roles = ['leader', 'follower'] as const;

/** Only rounds in which both kept their leader count. */
function judgeCpu(measured: readonly Measured[]): readonly Verdict[] {
  const verdicts: Verdict[] = [];
  title('processor time per put in µs, user and system');
  row('clients', 'leader ours', 'etcd', 'ratio', 'follower ours', 'etcd', 'ratio');
  for (const { clients, pairs: found } of measured) {
    const settled = found.flatMap(({ ours, theirs }) =>
      ours.cpu && theirs.cpu ? [{ ours: ours.cpu, theirs: theirs.cpu }] : [],
    );
    const limits = putCpu[clients];
    if (limits !== undefined)
      verdicts.push(
        ...roles.map((role) =>
          judge(
            limits[role],
            ratiosOf(settled, (cpu) => cpu[role]),
          ),
        ),
      );
    if (settled.length === 0) {
      row(clients, 'the leader changed in every round');
      continue;
    }
    const cells = roles.flatMap((role) => [
      Math.round(medianOf(settled, 'ours', (cpu) => cpu[role])),
      Math.round(medianOf(settled, 'theirs', (cpu) => cpu[role])),
      ratioOf(settled, (cpu) => cpu[role]).toFixed(2),
    ]);
    row(clients, ...cells);
  }
  return verdicts;
}

function printMemory(ours: Members, theirs: Members): void {
  const mib = (members: Members): number => Math.round(members.residentBytes() / 1048576);
  console.log(
    `\nresident memory of three members, ${restMs / 1000} s after this load: ours ${mib(ours)} MiB, etcd ${mib(theirs)} MiB`,
  );
}
