/** Runs etcd's own load generator against three members, and measures their processor time. */
import type { Members } from './members.ts';
import { output } from './owned.ts';
import { inTurn, type Pair } from './table.ts';

export interface Load {
  readonly clients: number;
  readonly total: number;
  /**
   * Verb and flags of `benchmark`. Default: puts with values of 256 bytes and keys of 16 bytes, as in etcd's published
   * figures.
   */
  readonly what?: readonly string[];
  /** Default: those of the members. */
  readonly endpoints?: readonly string[];
}

export interface LoadFigures {
  readonly perSecond: number;
  /** Milliseconds from a request to its answer. */
  readonly p99: number;
  readonly average: number;
  /** Processor time for each request, in microseconds. Undefined if the leader changed meanwhile. */
  readonly cpu: { readonly leader: number; readonly follower: number } | undefined;
}

const runWithinMs = 180_000;
/** Clients share connections, as in etcd's published figures. */
const maxConnections = 16;

const puts = ['put', '--key-size=16', '--key-space-size=100000', '--val-size=256'];

/** Runs `benchmark` once, with a time limit. */
export async function runLoad(
  benchmark: string,
  members: Members,
  { clients, total, what = puts, endpoints }: Load,
): Promise<LoadFigures> {
  const leader = await members.leader();
  const before = members.cpuMicroseconds();
  const printed = await output(
    benchmark,
    [
      `--endpoints=${(endpoints ?? (await members.leaderFirst())).join(',')}`,
      `--conns=${Math.min(clients, maxConnections)}`,
      `--clients=${clients}`,
      ...what,
      `--total=${total}`,
    ],
    runWithinMs,
  );
  const spent = members.cpuMicroseconds().map((after, n) => (after - before[n]!) / total);
  const [perSecond, p99, average] = [
    /Requests\/sec:\s+([\d.]+)/,
    /99% in ([\d.]+) secs/,
    /Average:\s+([\d.]+) secs/,
  ].map((figure) => Number(figure.exec(printed)?.[1])) as [number, number, number];
  if (![perSecond, p99, average].every(Number.isFinite) || /Error distribution/.test(printed))
    throw new Error(`benchmark against ${members.name} printed no figures:\n${printed.slice(-2000)}`);
  const followers = spent.filter((_, n) => n !== leader);
  const stayed = leader === (await members.leader());
  return {
    perSecond,
    p99: p99 * 1000,
    average: average * 1000,
    cpu: stayed
      ? { leader: spent[leader]!, follower: followers.reduce((a, b) => a + b) / followers.length }
      : undefined,
  };
}

/** Runs the same load on both kinds in turn. The order alternates. */
export function pairs(
  benchmark: string,
  both: readonly [Members, Members],
  load: Load,
  rounds: number,
): Promise<Pair<LoadFigures>[]> {
  return inTurn(both, rounds, (members) => runLoad(benchmark, members, load));
}
