/**
 * Measures the members' memory half a minute after a load, when garbage has been collected. Embedded members run from
 * the bundle, as in the image.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { compiled, mainFile } from '../../test/setup/program.ts';
import { memory } from './figures.ts';
import { judge, MIN_ROUNDS, type Verdict } from './limits.ts';
import { type Kind, withBoth } from './members.ts';
import { output } from './owned.ts';
import { median, type Pair, ratiosOf, row, title } from './table.ts';

const restMs = 30_000;
const runWithinMs = 600_000;

/** The variables of members in the image: see the Dockerfile. */
export const memberEnvironment = { MALLOC_ARENA_MAX: '2', MALLOC_MMAP_THRESHOLD_: '131072', NODE_ENV: 'production' };

interface Load {
  readonly name: 'idle' | 'many' | 'large';
  readonly flags: readonly string[];
}

/** No load; 250,000 puts of 256 bytes to 100,000 keys; 150,000 keys of 1 KiB. */
const loads: readonly Load[] = [
  { name: 'idle', flags: [] },
  {
    name: 'many',
    flags: ['--key-space-size=100000', '--val-size=256', '--total=250000'],
  },
  {
    name: 'large',
    flags: ['--key-space-size=150000', '--sequential-keys', '--val-size=1024', '--total=150000'],
  },
];

export async function benchMemory(benchmark: string, etcd: string, rounds: number): Promise<readonly Verdict[]> {
  const ours: Kind = {
    name: 'raftsman',
    command: [process.execPath, mainFile, 'node'],
    environment: { ...memberEnvironment, ...compiled },
  };
  // A round takes minutes, and memory varies little.
  return await measure(benchmark, [ours, { name: 'etcd', command: [etcd] }], Math.min(rounds, MIN_ROUNDS));
}

async function measure(benchmark: string, kinds: readonly [Kind, Kind], rounds: number): Promise<readonly Verdict[]> {
  title(`Resident memory of a member in MiB, mean of three, ${restMs / 1000} s after the load: medians of ${rounds}`);
  row('load', 'ours', 'etcd', 'ratio');
  const verdicts: Verdict[] = [];
  for (const { name, flags } of loads) {
    const found: Pair<number>[] = [];
    for (let round = 0; round < rounds; round++)
      await withBoth(kinds, async (ours, theirs) => {
        if (flags.length > 0)
          for (const members of [ours, theirs]) {
            const endpoints = (await members.leaderFirst()).join(',');
            const argv = [`--endpoints=${endpoints}`, '--conns=16', '--clients=64', 'put', '--key-size=16', ...flags];
            await output(benchmark, argv, runWithinMs);
          }
        await delay(restMs);
        found.push({ ours: ours.residentBytes() / 3 / 2 ** 20, theirs: theirs.residentBytes() / 3 / 2 ** 20 });
      });
    const [own, other] = [found.map(({ ours }) => ours), found.map(({ theirs }) => theirs)];
    const ratios = ratiosOf(found, (mebibytes) => mebibytes);
    row(name, Math.round(median(own)), Math.round(median(other)), median(ratios).toFixed(2));
    verdicts.push(judge(memory[name], ratios));
    if (name === 'idle') verdicts.push(judge(memory.idleMebibytes, own));
  }
  return verdicts;
}
