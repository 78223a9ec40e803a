/**
 * Measures the members' memory half a minute after a load, when garbage has been collected. Embedded members run from the bundle, as in the
 * image.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { compiled, mainFile } from '../program.ts';
import { judged, type Verdict } from './limits.ts';
import { type Kind, withBoth } from './members.ts';
import { output } from './owned.ts';
import { row, title } from './table.ts';

const restMs = 30_000;
const runWithinMs = 600_000;
const atMost = 1.5;

/** The variables of members in the image: see the Dockerfile. */
export const memberEnvironment = { MALLOC_ARENA_MAX: '2', MALLOC_MMAP_THRESHOLD_: '131072', NODE_ENV: 'production' };

interface Load {
  readonly name: string;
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

export async function benchMemory(benchmark: string, etcd: string): Promise<readonly Verdict[]> {
  const ours: Kind = {
    name: 'raftsman',
    command: [process.execPath, mainFile, 'node'],
    environment: { ...memberEnvironment, ...compiled },
  };
  return await measure(benchmark, [ours, { name: 'etcd', command: [etcd] }]);
}

async function measure(benchmark: string, kinds: readonly [Kind, Kind]): Promise<readonly Verdict[]> {
  title(`Resident memory of a member in MiB, mean of three, ${restMs / 1000} s after the load`);
  row('load', 'ours', 'etcd', 'ratio', 'at most', 'holds');
  const verdicts: Verdict[] = [];
  for (const { name, flags } of loads) {
    await withBoth(kinds, async (ours, theirs) => {
      if (flags.length > 0)
        for (const members of [ours, theirs]) {
          const endpoints = (await members.leaderFirst()).join(',');
          const argv = [`--endpoints=${endpoints}`, '--conns=16', '--clients=64', 'put', '--key-size=16', ...flags];
          await output(benchmark, argv, runWithinMs);
        }
      await delay(restMs);
      const [own, other] = [ours, theirs].map((members) => members.residentBytes() / 3 / 2 ** 20) as [number, number];
      const ratio = own / other;
      if (flags.length === 0) {
        row(name, Math.round(own), Math.round(other), ratio.toFixed(2));
        return;
      }
      const verdict = judged(ratio, atMost);
      verdicts.push(verdict);
      row(name, Math.round(own), Math.round(other), ratio.toFixed(2), atMost, verdict);
    });
  }
  return verdicts;
}
