import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import {
  divergencePages,
  evidence,
  ids,
  idsIn,
  isKnown,
  placesOf,
  proofs,
  report,
} from '../../hack/generate/conformance.ts';
import { isWhole, type Run, unproven } from './coverage.ts';

const root = resolve(import.meta.dirname, '../..');

describe('every statement and the tests', () => {
  const all = proofs();

  test('each has a test that names it', () => {
    const named = new Set(all.flatMap((proof) => proof.ids));
    expect(ids.filter((id) => !named.has(id))).toEqual([]);
  });

  test('no title names a statement that does not exist', () => {
    const unknown = all.flatMap(({ file, title, ids: named }) =>
      named.filter((id) => !isKnown(id)).map((id) => `${file}: ${id} in ${title}`),
    );
    expect(unknown).toEqual([]);
  });

  test('each lives in a file that exists', () => {
    const places = placesOf();
    expect(ids.filter((id) => places.get(id)!.length === 0)).toEqual([]);
    expect([...new Set([...places.values()].flat())].filter((file) => !existsSync(join(root, file)))).toEqual([]);
  });

  test('the documents name none that does not exist', () => {
    const texts = [...divergencePages.map((page) => readFileSync(join(root, page), 'utf8')), report()];
    expect(texts.flatMap(idsIn).filter((id) => !isKnown(id))).toEqual([]);
  });

  test('the document has a row for each', () => {
    const text = report();
    for (const id of ids) expect(text).toContain(`\n| ${id} | `);
  });

  test('a statement can be listed with the files that implement it and the tests that prove it', () => {
    const proof = { file: 'test/member/raft/x.test.ts', title: 'a | b › GR-08 D3 <c>', ids: ['GR-08', 'D3'] };
    const lines = evidence(['GR-08', 'GR-10'], [proof]).split('\n');
    expect(lines.filter((line) => /^\S/.test(line)).map((line) => line.split(' ')[0])).toEqual(['GR-08', 'GR-10']);
    expect(lines.filter((line) => line === '  test/member/raft/x.test.ts: a | b › GR-08 D3 <c>')).toHaveLength(1);
    expect(lines.filter((line) => line.startsWith('  src/')).length).toBeGreaterThan(1);
  });
});

test.each([
  ['HR-12 D12: at the threshold', ['HR-12', 'D12']],
  ['a leader (D1 D3), RS-01; NS-05, NS-05', ['D1', 'D3', 'RS-01', 'NS-05']],
  ['HR-99 is an id as well', ['HR-99']],
  ['SHA-256, UTF-8, CRC-32, D, 3D8, XD4 and HR- are none', []],
])('ids of %j', (title, expected) => {
  expect(idsIn(title)).toEqual(expected);
});

const result = (fullName: string, status = 'passed', testFilePath = '/a.test.ts') => ({
  testFilePath,
  testResults: [{ fullName, status }],
});

/** A run in which each statement has a test of its own. */
const complete: Run = { testResults: ids.map((id) => result(`something ${id} does`)) };
const without = (id: string, ...more: Run['testResults']): Run => ({
  testResults: [
    ...complete.testResults.filter(({ testResults: [only] }) => !idsIn(only!.fullName).includes(id)),
    ...more,
  ],
});

describe('a run proves', () => {
  test('the statements that its passed tests name', () => {
    expect(unproven(complete)).toEqual([]);
    expect(unproven(without('GR-08', result('GR-08', 'pending'), result('GR-08', 'failed')))).toEqual(['GR-08']);
    expect(unproven(without('GR-08', result('GR-08', 'failed'), result('D3 GR-08')))).toEqual([]);
  });

  test('nothing unless every file ran and no test was left out by its name', () => {
    const run = { testResults: [result('', 'passed', '/a'), result('', 'passed', '/b')] };
    expect(isWhole(run, ['/b', '/a'], undefined)).toBe(true);
    expect(isWhole(run, ['/a', '/b', '/c'], undefined)).toBe(false);
    expect(isWhole(run, ['/a'], 'HR-12')).toBe(false);
  });
});
