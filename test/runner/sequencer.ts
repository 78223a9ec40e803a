import { createRequire } from 'node:module';
import { relative } from 'node:path';
import type { Test } from '@jest/test-result';
import { root } from './suites.ts';
import { readTimes, secondsOf } from './times.ts';

// The package's types describe its CommonJS module, so that one is loaded.
const { default: Sequencer } = createRequire(import.meta.url)(
  '@jest/test-sequencer',
) as typeof import('@jest/test-sequencer');

/**
 * Runs the longest test files first, so that all workers are busy until the end. In a new clone, Jest would order them
 * by size.
 */
export default class LongestFirst extends Sequencer {
  override sort(tests: Test[]): Test[] {
    const times = readTimes();
    return tests
      .map((test) => ({ test, seconds: secondsOf(relative(root, test.path), times) }))
      .sort((a, b) => b.seconds - a.seconds)
      .map(({ test }) => test);
  }
}
