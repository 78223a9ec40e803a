import { join } from 'node:path';
import { ids } from '../../hack/generate/conformance.ts';
import { isWhole, unproven } from '../architecture/coverage.ts';
import { failuresIn, type Results, skippedIn, slowestIn, withEarlier } from './results.ts';
import { filesOfTestAll } from './suites.ts';

interface Config {
  readonly rootDir: string;
  readonly testNamePattern?: string;
}

interface Options {
  /** A file with the results of earlier runs, which count as well. */
  readonly earlier?: string | undefined;
  /** The line about files that cannot run on this machine. */
  readonly leftOut?: string | undefined;
  /** A skipped test is a failure, as in CI. */
  readonly isStrict?: boolean;
}

/**
 * Ends every run of Jest with the slowest files, the failed and skipped tests, and the line `N passed, N failed`, which
 * people and CI read. A file that cannot be loaded is a failure. If all files of `make test-all` have run, it also
 * prints how many statements passed tests have proven. If some are missing, that is one more failure.
 */
export default class PlainLine {
  readonly #config: Config;
  readonly #options: Options;
  #error: Error | undefined;

  constructor(config: Config, options: Options = {}) {
    this.#config = config;
    this.#options = options;
  }

  onRunComplete(_contexts: unknown, now: Results): void {
    const { rootDir, testNamePattern } = this.#config;
    const { earlier, leftOut, isStrict = false } = this.#options;
    const results = earlier === undefined ? now : withEarlier(now, earlier);
    // Jest also reports the tests that `-t` does not choose as skipped.
    const skipped = testNamePattern ? [] : skippedIn(results, rootDir);
    const list = (title: string, lines: readonly string[]): void => {
      if (lines.length > 0) process.stdout.write(`\n${title}\n${lines.join('\n')}\n`);
    };
    list('The slowest files:', slowestIn(results, rootDir));
    list(isStrict ? 'Skipped, which is a failure with CI=true:' : 'Skipped:', skipped);
    list('What failed:', failuresIn(results, rootDir));
    const files = filesOfTestAll().map((file) => join(rootDir, file));
    if (isWhole(results, files, testNamePattern)) {
      const missing = unproven(results);
      process.stdout.write(`\nconformance: ${ids.length - missing.length} of ${ids.length} statements proven\n`);
      if (missing.length > 0) {
        process.stdout.write(`No test that names them passed: ${missing.join(' ')}\n`);
        this.#error = new Error(`statements without a passed test: ${missing.join(' ')}`);
      }
    }
    const failed = results.numFailedTests + results.numRuntimeErrorTestSuites + (this.#error ? 1 : 0);
    if (isStrict && skipped.length > 0) this.#error ??= new Error('tests were skipped');
    const counts = [`${results.numPassedTests} passed`, `${failed} failed`];
    if (skipped.length > 0) counts.push(`${skipped.length} skipped`);
    process.stdout.write(`\n${leftOut === undefined ? '' : `${leftOut}\n`}${counts.join(', ')}\n`);
  }

  /** Makes Jest exit with 1 even if every test has passed. */
  getLastError(): Error | undefined {
    return this.#error;
  }
}
