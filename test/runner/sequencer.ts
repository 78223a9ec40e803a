import { createRequire } from 'node:module';
import type { Test } from '@jest/test-result';

// The package's types describe its CommonJS module, so that one is loaded.
const { default: Sequencer } = createRequire(import.meta.url)(
  '@jest/test-sequencer',
) as typeof import('@jest/test-sequencer');

/**
 * The beginnings or endings of test files that take minutes. After them come tests that mostly wait, and then those that mostly compute. In
 * a new clone, Jest would order files by size, but the two longest tests have four lines each.
 */
const order = [
  'test/e2e/etcd-day.long.test.ts',
  'test/e2e/embedded-day.long.test.ts',
  'test/stress/sim/thousands.long.clusters.test.ts',
  'test/e2e/company.long.test.ts',
  '.integration.test.ts',
  // The node for these tests needs half a minute to start.
  'test/e2e/',
  '.clusters.test.ts',
  '.peers.test.ts',
] as const;

const rank = (path: string): number => {
  const at = order.findIndex((part) => path.includes(part));
  return at < 0 ? order.length : at;
};

/** Runs the longest test files first, so that all workers are busy until the end. */
export default class LongestFirst extends Sequencer {
  override async sort(tests: Test[]): Promise<Test[]> {
    const sorted = await super.sort(tests);
    // After its first run, Jest knows how long each file takes.
    if (sorted.some(({ duration }) => duration !== undefined)) return sorted;
    return sorted.sort((a, b) => rank(a.path) - rank(b.path));
  }
}
