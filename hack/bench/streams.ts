/** Measures watches and leases: events and keep-alives per second, for three embedded members and three etcds. */
import { join } from 'node:path';
import { buildProgram } from '../../test/compat/go-program.ts';
import { streams } from './figures.ts';
import type { Verdict } from './limits.ts';
import { type Kind, type Members, withBoth } from './members.ts';
import { output } from './owned.ts';
import { rateRow } from './rate.ts';
import { type Pair, row, title } from './table.ts';

interface Load {
  readonly name: keyof typeof streams;
  readonly kind: 'watch' | 'leases';
  /** The number of watchers or leases. */
  readonly count: number;
  /** The number of puts, which each watcher sees, or of keep-alives. */
  readonly total: number;
}

const loads: readonly Load[] = [
  { name: 'events to 100 watchers', kind: 'watch', count: 100, total: 5000 },
  { name: 'events to 10,000 watchers', kind: 'watch', count: 10_000, total: 100 },
  { name: 'keep-alives of 10,000 leases', kind: 'leases', count: 10_000, total: 100_000 },
];
const runWithinMs = 180_000;

interface Figures {
  readonly perSecond: number;
  /** Milliseconds from a put to its event, or from a request to its answer. */
  readonly p99: number;
}

export async function benchStreams(kinds: readonly [ours: Kind, theirs: Kind], rounds: number) {
  const program = await buildProgram(join(import.meta.dirname, 'streams'));
  title(`watches and leases: 3 members and the load generator on one machine, ${rounds} rounds in turn`);
  row('', 'per s ours', 'etcd', 'ratio', 'p99 ms ours', 'etcd', 'ratio');
  const verdicts: Verdict[] = [];
  await withBoth(kinds, async (ours, theirs) => {
    for (const load of loads) {
      const found: Pair<Figures>[] = [];
      for (let round = 0; round < rounds; round++) {
        const first = await run(program, round % 2 === 0 ? ours : theirs, load);
        const second = await run(program, round % 2 === 0 ? theirs : ours, load);
        found.push(round % 2 === 0 ? { ours: first, theirs: second } : { ours: second, theirs: first });
      }
      console.log(load.name);
      verdicts.push(...rateRow('', found, streams[load.name]));
    }
  });
  return verdicts;
}

async function run(program: string, members: Members, { kind, count, total }: Load): Promise<Figures> {
  const endpoints = (await members.leaderFirst()).join(',');
  const argv = [`-endpoints=${endpoints}`, `-load=${kind}`, `-count=${count}`, `-total=${total}`];
  return JSON.parse(await output(program, argv, runWithinMs)) as Figures;
}
