import { expect } from '@jest/globals';
import { sim } from './process.ts';

/**
 * Simulates `count` clusters from the seed `from` on, and expects that all kept their promises through faults of each
 * kind.
 */
export async function expectPromisesKept(from: number, count: number): Promise<void> {
  process.stderr.write(`simulating: make sim SEEDS=${count} ARGS='--from ${from}'\n`);
  const { code, out } = await sim('--from', String(from), '--seeds', String(count), '--processes', '1');
  expect(out).toMatch(new RegExp(`^${count} runs, \\d+ events, \\d+ events per second`));
  expect(code).toBe(0);
  // If few calls were answered, the run would prove nothing.
  const times = (what: string): number => Number(new RegExp(`\\b${what} (\\d+)`).exec(out)?.[1] ?? 0);
  expect(times('answered')).toBeGreaterThan(50 * count);
  expect(times('diverged')).toBeGreaterThan(0);
  expect(times('late starts')).toBeGreaterThan(0);
  for (const what of [
    'elections',
    'kill',
    'losePower',
    'installs',
    'changes',
    'stopped over the disk',
    'retired',
    'slow reads',
    'early calls',
  ])
    expect({ what, often: times(what) > count / 4 }).toEqual({ what, often: true });
}
