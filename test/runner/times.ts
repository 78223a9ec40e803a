/**
 * How long each test file took in a real run. The longest files start first, and the parts of `make test-all` are cut
 * by these times.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Results } from './results.ts';
import { allTestFiles, root, suiteOf } from './suites.ts';

/** Seconds, by the file's path in the repository. */
export type Times = Readonly<Record<string, number>>;

const timesFile = join(import.meta.dirname, 'seconds.json');

export const readTimes = (): Times => JSON.parse(readFileSync(timesFile, 'utf8')) as Times;

/** A new file is taken for an average one of its suite. */
export function secondsOf(file: string, times: Times): number {
  if (times[file] !== undefined) return times[file];
  const others = Object.entries(times).filter(([other]) => suiteOf(other) === suiteOf(file));
  return others.reduce((sum, [, seconds]) => sum + seconds / others.length, 0) || 1;
}

/** The times of `files` after a run. A file keeps its old time unless all its tests have run and passed. */
export function updateTimes(times: Times, { testResults }: Results, files: readonly string[]): Times {
  const all = { ...times };
  for (const { testFilePath, perfStats, testExecError, testResults: tests } of testResults)
    if (perfStats && !testExecError && tests.every(({ status }) => status === 'passed'))
      all[relative(root, testFilePath)] = Math.ceil(perfStats.runtime / 100) / 10;
  return Object.fromEntries(files.flatMap((file) => (all[file] === undefined ? [] : [[file, all[file]]])));
}

export function recordTimes(results: Results): void {
  writeFileSync(timesFile, `${JSON.stringify(updateTimes(readTimes(), results, allTestFiles()), null, 2)}\n`);
}
