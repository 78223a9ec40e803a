/** Tests the summary at the end of a run of Jest. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, jest, test } from '@jest/globals';
import { ids } from '../../hack/generate/conformance.ts';
import { newFolder } from '../setup/folder.ts';
import Reporter from './reporter.ts';
import { type FileResult, failuresIn } from './results.ts';
import { allTestFiles, root } from './suites.ts';

const result = (fullName: string, status = 'passed', testFilePath = join(root, 'test/a.test.ts')): FileResult => ({
  testFilePath,
  testResults: [{ fullName, status, failureMessages: status === 'failed' ? [`Error: ${fullName} is not so`] : [] }],
});
const everyFile = allTestFiles().map((file) => result('', 'passed', join(root, file)));
const everyStatement = ids.map((id) => result(`something ${id} does`));

interface Ended {
  readonly printed: string;
  readonly failed: boolean;
}

/** A run with seven passed tests, one failed test, and `testResults`. */
function ended(testResults: readonly FileResult[], config: object = {}, options: object = {}): Ended {
  const printed: string[] = [];
  const write = jest.spyOn(process.stdout, 'write').mockImplementation((text) => printed.push(String(text)) > 0);
  try {
    const reporter = new Reporter({ rootDir: root, ...config }, options);
    const counts = { numPassedTests: 7, numFailedTests: 1, numRuntimeErrorTestSuites: 1 };
    reporter.onRunComplete(new Set(), { ...counts, testResults });
    return { printed: printed.join(''), failed: reporter.getLastError() !== undefined };
  } finally {
    write.mockRestore();
  }
}

describe('the last lines of a run', () => {
  test('of a part of the suite are only the count', () => {
    expect(ended(everyStatement)).toEqual({ printed: '\n7 passed, 2 failed\n', failed: false });
    expect(ended(everyFile, { testNamePattern: 'D1' }).failed).toBe(false);
  });

  test('of the whole suite say how many statements were proven', () => {
    expect(ended([...everyStatement, ...everyFile])).toEqual({
      printed: `\nconformance: ${ids.length} of ${ids.length} statements proven\n\n7 passed, 2 failed\n`,
      failed: false,
    });
  });

  test('count a statement that was not proven as a failure, and name it', () => {
    const others = everyStatement.filter((_, at) => ids[at] !== 'GR-08');
    const { printed, failed } = ended([...others, ...everyFile, result('GR-08', 'pending')]);
    expect(failed).toBe(true);
    expect(printed).toContain(`conformance: ${ids.length - 1} of ${ids.length} statements proven\n`);
    expect(printed).toContain('No test that names them passed: GR-08\n');
    expect(printed.endsWith('\n7 passed, 3 failed, 1 skipped\n')).toBe(true);
  });

  test('name and count skipped tests, which fail the run in CI', () => {
    const results = [result('it mounts', 'pending'), result('it counts')];
    expect(ended(results)).toEqual({
      printed: '\nSkipped:\n○ test/a.test.ts › it mounts\n\n7 passed, 2 failed, 1 skipped\n',
      failed: false,
    });
    expect(ended(results, {}, { isStrict: true }).failed).toBe(true);
    expect(ended(results, { testNamePattern: 'counts' }, { isStrict: true })).toEqual({
      printed: '\n7 passed, 2 failed\n',
      failed: false,
    });
  });

  test('say what was left out, just before the count', () => {
    expect(ended([], {}, { leftOut: 'Left out 3.' }).printed).toBe('\nLeft out 3.\n7 passed, 2 failed\n');
  });

  test('name the ten slowest files, the slowest first', () => {
    const files = [3, 12, 1, 7, 9, 2, 11, 4, 8, 10, 6, 5].map((seconds) => ({
      ...result('it works', 'passed', join(root, `test/${seconds}.test.ts`)),
      perfStats: { runtime: seconds * 1000 },
    }));
    const lines = ended(files).printed.split('\n');
    expect(lines.slice(1, 3)).toEqual(['The slowest files:', '   12 s  test/12.test.ts']);
    expect(lines.slice(11, 13)).toEqual(['    3 s  test/3.test.ts', '']);
  });

  test('name the failed tests', () => {
    const { printed } = ended([result('it works', 'failed'), result('it counts')]);
    expect(printed).toBe(
      '\nWhat failed:\n● test/a.test.ts › it works\n    Error: it works is not so\n\n7 passed, 2 failed\n',
    );
  });
});

describe('two runs', () => {
  const folder = newFolder();
  const file = join(folder, 'results');

  test('are counted together, with the failures of the first and the statements that both have proven', () => {
    const half = everyFile.length >> 1;
    const first = ended(
      [...everyStatement, result('early', 'failed'), ...everyFile.slice(0, half)],
      {},
      { earlier: file },
    );
    expect(first.printed).not.toContain('conformance');
    expect(first.printed.endsWith('\n7 passed, 2 failed\n')).toBe(true);
    const second = ended(everyFile.slice(half), {}, { earlier: file });
    expect(second.failed).toBe(false);
    expect(second.printed).toContain('● test/a.test.ts › early\n');
    expect(second.printed).toContain(`conformance: ${ids.length} of ${ids.length} statements proven\n`);
    expect(second.printed.endsWith('\n14 passed, 4 failed\n')).toBe(true);
    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ numPassedTests: 14 });
  });
});

describe('failures', () => {
  const long = (name: string): FileResult => ({
    testFilePath: '/r/test/b.test.ts',
    testResults: [
      {
        fullName: name,
        status: 'failed',
        failureMessages: [
          `\u001b[31mexpected\u001b[39m\n\n${'line\n'.repeat(30)}    at f (/r/node_modules/x.js:1:1)\n    at /r/test/b.test.ts:2:3`,
        ],
      },
    ],
  });
  const of = (...testResults: FileResult[]) =>
    failuresIn({ numPassedTests: 0, numFailedTests: 0, numRuntimeErrorTestSuites: 0, testResults }, '/r');

  test('have a few lines each, without colours, and all of them are in the last hundred lines', () => {
    expect(of(long('a')).slice(0, 3)).toEqual(['● test/b.test.ts › a', '    expected', '    line']);
    for (const count of [1, 5, 30, 80, 500]) {
      const lines = of(...Array.from({ length: count }, (_, at) => long(`test ${at}`)));
      expect(lines.length).toBeLessThan(85);
      expect(lines.filter((line) => line.startsWith('●'))).toHaveLength(Math.min(count, 80));
    }
    expect(of(...Array.from({ length: 500 }, () => long('a'))).at(-1)).toBe('and 420 more');
  });

  test('of a file that does not load are named, too', () => {
    const message = 'cannot find x';
    expect(of({ testFilePath: '/r/test/c.test.ts', testExecError: { message }, testResults: [] })).toEqual([
      '● test/c.test.ts',
      '    cannot find x',
    ]);
  });
});
