import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { needsOf } from './needs.ts';
import { choosePart } from './parts.ts';
import { alwaysQuick, countWorkers, filesOfTestAll, root, suiteOf } from './suites.ts';
import { readTimes, updateTimes } from './times.ts';

const read = (file: string) => readFileSync(join(root, file), 'utf8');
const files = filesOfTestAll();

test('the parts of the nightly workflow have each file once', () => {
  const parts: number[] = parse(read('.github/workflows/nightly.yml')).jobs['test-all'].strategy.matrix.part;
  expect(parts.flatMap((part) => choosePart(files, `${part}/${parts.length}`, readTimes())).sort()).toEqual(files);
});

test('parts take equally long, follow the suites, and take a new file for an average one', () => {
  const times = { 'a.timed.test.ts': 30, 'b.test.ts': 10, 'c.test.ts': 50, 'd.test.ts': 30 };
  const all = [...Object.keys(times), 'new.test.ts'];
  expect([1, 2, 3].map((part) => choosePart(all, `${part}/3`, times))).toEqual([
    ['b.test.ts', 'c.test.ts'],
    ['d.test.ts', 'new.test.ts'],
    ['a.timed.test.ts'],
  ]);
});

test('a run records the times of files that passed whole, and forgets deleted files', () => {
  const testResults = ['passed', 'failed', 'pending'].map((status) => ({
    testFilePath: join(root, status),
    perfStats: { runtime: 1_234 },
    testResults: ['passed', status].map((one) => ({ fullName: one, status: one })),
  }));
  const results = { numPassedTests: 4, numFailedTests: 1, numRuntimeErrorTestSuites: 0, testResults };
  const before = { passed: 9, failed: 9, other: 9, deleted: 9 };
  const after = updateTimes(before, results, ['passed', 'failed', 'pending', 'other']);
  expect(after).toEqual({ passed: 1.3, failed: 9, other: 9 });
});

test.each([
  ['timed', 64, 256, 1],
  ['flows', 64, 256, 4],
  ['flows', 2, 256, 2],
  ['stories', 8, 12, 2],
  ['stories', 2, 4, 1],
] as const)('the suite %s with %i cores and %i GiB runs %i files at once', (suite, cores, gibibytes, workers) => {
  expect(countWorkers(suite, cores, gibibytes * 2 ** 30)).toBe(workers);
});

test.each(['3', '0/8', '9/8', 'a/b'])('PART=%s is refused', (typed) => {
  expect(() => choosePart(files, typed, {})).toThrow('such as 3/6');
});

test('make test has its real cases, and none that Go has to compile for', () => {
  const quick = files.filter((file) => suiteOf(file) === 'quick');
  expect(quick).toEqual(expect.arrayContaining([...alwaysQuick]));
  expect(quick.filter((file) => needsOf(file, read(file)).includes('go'))).toEqual([]);
});
