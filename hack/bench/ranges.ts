/** Measures reads of one key per second under etcd's own load generator, for three embedded members and three etcds. */
import { EtcdClient } from '../../src/etcd/client.ts';
import { ranges } from './figures.ts';
import type { Verdict } from './limits.ts';
import { pairs } from './load.ts';
import { type Kind, type Members, withBoth } from './members.ts';
import { rateRow } from './rate.ts';
import { row, title } from './table.ts';

const key = 'bench/range';
const [clients, total] = [256, 100_000];
const consistencies = [
  ['linearizable', 'l'],
  ['serializable', 's'],
] as const;

export async function benchRanges(
  benchmark: string,
  kinds: readonly [ours: Kind, theirs: Kind],
  rounds: number,
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(
    `ranges of one key with 256 bytes, ${clients} clients: 3 members and the load generator on one machine, ${rounds} rounds in turn`,
  );
  row('', 'per s ours', 'etcd', 'ratio', 'p99 ms ours', 'etcd', 'ratio');
  await withBoth(kinds, async (ours, theirs) => {
    for (const members of [ours, theirs]) await write(members);
    for (const [name, consistency] of consistencies) {
      const load = { clients, total, what: ['range', key, `--consistency=${consistency}`] };
      await pairs(benchmark, [ours, theirs], { ...load, total: total / 5 }, 1);
      verdicts.push(...rateRow(name, await pairs(benchmark, [ours, theirs], load, rounds), ranges[name]));
    }
  });
  return verdicts;
}

async function write({ endpoints }: Members): Promise<void> {
  const client = new EtcdClient({ endpoints });
  try {
    await client.put({ key: Buffer.from(key), value: Buffer.alloc(256, 'v') });
  } finally {
    client.close();
  }
}
