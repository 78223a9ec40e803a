import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { needsOf } from './needs.ts';
import { choosePart } from './parts.ts';
import { allTestFiles, quickSamples, root, suiteOf } from './suites.ts';

const read = (file: string) => readFileSync(join(root, file), 'utf8');
const files = allTestFiles();

test('the parts of the nightly workflow have each file once', () => {
  const parts: number[] = parse(read('.github/workflows/nightly.yml')).jobs['test-all'].strategy.matrix.part;
  expect(parts.flatMap((part) => choosePart(files, `${part}/${parts.length}`)).sort()).toEqual(files);
});

test.each(['3', '0/8', '9/8', 'a/b'])('PART=%s is refused', (typed) => {
  expect(() => choosePart(files, typed)).toThrow('such as 3/13');
});

test('make test has its real cases, and none that Go has to compile for', () => {
  const quick = files.filter((file) => suiteOf(file) === 'quick');
  expect(quick).toEqual(expect.arrayContaining([...quickSamples]));
  expect(quick.filter((file) => needsOf(file, read(file)).includes('go'))).toEqual([]);
});
