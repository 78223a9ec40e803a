/**
 * The results of a run of Jest. `make test-all` and CI run it several times, and each run adds the results of those
 * before it.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';

export interface Results {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  /** Files that could not be loaded, or whose setup has failed. */
  readonly numRuntimeErrorTestSuites: number;
  readonly testResults: readonly FileResult[];
}

export interface FileResult {
  readonly testFilePath: string;
  readonly perfStats?: { readonly runtime: number } | undefined;
  readonly testExecError?: { readonly message: string; readonly stack?: string } | null | undefined;
  readonly testResults: readonly {
    readonly fullName: string;
    readonly status: string;
    readonly failureMessages?: readonly string[];
  }[];
}

export const readResults = (file: string): Results | undefined =>
  existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Results) : undefined;

/** Adds the results of earlier runs, which are in `file`, and stores the sum there for the next run. */
export function withEarlier(now: Results, file: string): Results {
  const runs = [readResults(file), now].filter((run) => run !== undefined);
  const sum = (count: (run: Results) => number): number => runs.reduce((total, run) => total + count(run), 0);
  const all: Results = {
    numPassedTests: sum((run) => run.numPassedTests),
    numFailedTests: sum((run) => run.numFailedTests),
    numRuntimeErrorTestSuites: sum((run) => run.numRuntimeErrorTestSuites),
    testResults: runs.flatMap(({ testResults }) => testResults.map(kept)),
  };
  writeFileSync(file, JSON.stringify(all));
  return all;
}

const kept = ({ testFilePath, perfStats, testExecError, testResults }: FileResult): FileResult => ({
  testFilePath,
  perfStats: perfStats && { runtime: perfStats.runtime },
  testExecError: testExecError && { message: testExecError.message, stack: testExecError.stack ?? '' },
  testResults: testResults.map(({ fullName, status, failureMessages = [] }) => ({ fullName, status, failureMessages })),
});

/** The ten files that took longest. Empty for a run of no more than ten files, where Jest's own lines say enough. */
export function slowestIn({ testResults }: Results, rootDir: string): readonly string[] {
  const timed = testResults.flatMap(({ testFilePath, perfStats }) =>
    perfStats ? [{ file: relative(rootDir, testFilePath), seconds: perfStats.runtime / 1000 }] : [],
  );
  if (timed.length <= 10) return [];
  return timed
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, 10)
    .map(({ file, seconds }) => `${seconds.toFixed(0).padStart(5)} s  ${file}`);
}

export const skippedIn = ({ testResults }: Results, rootDir: string): readonly string[] =>
  testResults.flatMap(({ testFilePath, testResults: tests }) =>
    tests
      .filter(({ status }) => status !== 'passed' && status !== 'failed')
      .map(({ fullName }) => `○ ${relative(rootDir, testFilePath)} › ${fullName}`),
  );

/** The most lines for failures. With the lines after them, they fit into the last hundred lines, which a CI keeps. */
const room = 80;
const widest = 300;

/** All failed tests, with as much of their messages as fits. */
export function failuresIn({ testResults }: Results, rootDir: string): readonly string[] {
  const fromRoot = (text: string): string => text.replaceAll(`${rootDir}/`, '');
  const failures = testResults.flatMap(({ testFilePath, testExecError, testResults: tests }) => [
    ...(testExecError ? [{ title: testFilePath, message: testExecError.stack || testExecError.message }] : []),
    ...tests
      .filter(({ status }) => status === 'failed')
      .map(({ fullName, failureMessages = [] }) => ({
        title: `${testFilePath} › ${fullName}`,
        message: failureMessages.join('\n'),
      })),
  ]);
  const each = Math.max(0, Math.min(12, Math.floor(room / failures.length) - 1));
  const lines = failures.slice(0, room).flatMap(({ title, message }) => [`● ${title}`, ...told(message, each)]);
  const untold = failures.length - room;
  return [...lines, ...(untold > 0 ? [`and ${untold} more`] : [])].map((line) => fromRoot(line).slice(0, widest));
}

/** The first lines with information, without colours and without lines about packages. */
const told = (message: string, count: number): readonly string[] =>
  message
    // biome-ignore lint/suspicious/noControlCharactersInRegex: colours begin with one
    .replace(/\u001b\[[\d;]*m/g, '')
    .split('\n')
    .filter((line) => line.trim() !== '' && !/^\s+at .*(node_modules|node:)/.test(line))
    .slice(0, count)
    .map((line) => `    ${line}`);
