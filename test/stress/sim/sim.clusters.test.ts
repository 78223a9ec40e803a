import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { mutants } from '../mutants/all.ts';
import { checkers } from '../mutants/checkers.ts';
import { copyOf } from '../mutants/mutant.ts';
import { sim } from './process.ts';
import { expectPromisesKept } from './promises.ts';

describe('simulated clusters', () => {
  test('RS-01 RS-03 RS-04 keep all promises through crashes, cuts, bad disks and changes of members: the first 100 seeds', () =>
    expectPromisesKept(1, 100));

  test('a member reports damage to a snapshot that it is about to install', async () => {
    expect(await sim('--seed', '259953215')).toMatchObject({ code: 0 });
  });

  test('a member that gets its own put within a snapshot answers the next one', async () => {
    expect(await sim('--seed', '83819446')).toMatchObject({ code: 0 });
  });

  test('a member whose snapshot has overtaken a slow link answers once that link is free', async () => {
    expect(await sim('--seed', '74229036')).toMatchObject({ code: 0 });
  });

  test('the same seed gives the same run', async () => {
    const once = await sim('--seeds', '12', '--processes', '1', '--digest');
    const again = await sim('--seeds', '12', '--processes', '1', '--digest');
    const digests = (out: string): string[] => out.split('\n').filter((line) => /^seed \d+: [0-9a-f]+$/.test(line));
    expect(digests(once.out)).toHaveLength(12);
    expect(digests(again.out)).toEqual(digests(once.out));
    expect(new Set(digests(once.out)).size).toBe(12);
  });

  test('a diverged member that starts after the election and acknowledges its own commit index is caught', async () => {
    const mutant = mutants.find(({ name }) => name === 'acknowledges-own-commit')!;
    const copy = copyOf(mutant, 'cluster');
    try {
      expect(await checkers.cluster(copy.folder, mutant)).toMatchObject({ caught: true });
    } finally {
      copy.remove();
    }
  });

  test('a rule that is switched off is caught, reported with its seed, and reduced to the fewest steps', async () => {
    const copy = copyOf(mutants.find(({ name }) => name === 'answered-before-the-disk')!, 'cluster');
    try {
      const { code, out } = await sim('--seeds', '50', '--processes', '1', '--source', join(copy.folder, 'src'));
      expect(code).toBe(1);
      expect(out).toMatch(/^seed \d+ after \d+ runs: .*which is not on its disk/);
      expect(out).toMatch(/\d+ of \d+ deeds do it/);
      expect(out).toMatch(/once more: make sim SEED=\d+/);
    } finally {
      copy.remove();
    }
  });
});
