import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import swc from '@swc/core';
import { rules as rulesOfYear } from '../year/rules.ts';
import { mutants } from './all.ts';
import { changedFiles, changedText } from './mutant.ts';

/** Rules for which there must be a mutant. */
const rules = [
  'acknowledged-before-sync',
  'count-self-before-sync',
  'old-term-commit',
  'double-vote',
  'forgotten-term',
  'read-without-a-round',
  'compacted-before-the-snapshot',
  'snapshot-behind-configuration',
  'two-configurations',
  'learner-counted',
  'truncates-committed',
  'lost-tail-taken-for-clean',
];

describe('mutants', () => {
  test.each(mutants.map((mutant) => [mutant.name, mutant] as const))(
    '%s: the replaced text is in the source exactly once, and the result can be parsed',
    (_, mutant) => {
      const files = [...changedFiles(mutant)];
      expect(files.length).toBeGreaterThan(0);
      for (const [, text] of files) swc.parseSync(text, { syntax: 'typescript', target: 'es2024' });
    },
  );

  test.each(Object.entries(rulesOfYear))(
    'the rule %s, which a year can switch off, is in the source once',
    (_, change) => {
      const text = readFileSync(join(import.meta.dirname, '../../../src', change.file), 'utf8');
      expect(changedText(text, change)).not.toBe(text);
    },
  );

  test('each has its own name, and a rule with its source', () => {
    expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
    for (const { rule, source } of mutants) expect([rule, source]).not.toContain('');
  });

  test('the twelve rules that every promise depends on are among them', () => {
    const names = mutants.map(({ name }) => name);
    expect(rules.filter((rule) => !names.includes(rule))).toEqual([]);
  });

  test('a text that is missing, or there twice, is an error that names the file', () => {
    const change = { file: 'member/raft/raft.ts', from: 'b', to: 'x' };
    expect(() => changedText('a', change)).toThrow('src/member/raft/raft.ts holds this 0 times instead of once:\nb');
    expect(() => changedText('abcb', change)).toThrow('2 times');
    expect(changedText('abc', { ...change, to: '$&$1' })).toBe('a$&$1c');
  });
});
