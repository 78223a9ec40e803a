/** Habits that make code hard to read for a stranger. The linter has no rule for them. */
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { filesBelow } from './imports.ts';

const root = resolve(import.meta.dirname, '../..');
const { texts } = filesBelow(root, ['src', 'test', 'hack']);
const lines = [...texts]
  .filter(([file]) => !file.startsWith('src/etcd/gen/'))
  .flatMap(([file, text]) => text.split('\n').map((line, at) => ({ line, place: `${file}:${at + 1}` })));

const isComment = (line: string): boolean => /^\s*(\/[/*]|\* )/.test(line);
const listPlaces = (isWrong: (line: string, place: string) => boolean): string[] =>
  lines.filter(({ line, place }) => isWrong(line, place)).map(({ place }) => place);

test('no variable of the source is called `one`: its name says what it holds', () => {
  const declared = /\b(const|let) one\b|[([]one[,:)\]]|, one(: \w.*)?[)\]]+ (=>|of |= )|^ +one: [A-Z]\w*,$/;
  expect(listPlaces((line, place) => place.startsWith('src/') && !isComment(line) && declared.test(line))).toEqual([]);
});

test('comments wrap at 120 columns, except for commands, tables and the orders to the linter', () => {
  const cannotWrap = /^\s*(\/\/ biome-ignore|\* ( {2,}|\|))/;
  expect(listPlaces((line) => isComment(line) && [...line].length > 120 && !cannotWrap.test(line))).toEqual([]);
});

test('no comment only calls its file pure: the page on the architecture says which modules are', () => {
  expect(listPlaces((line) => isComment(line) && / Pure\./.test(line))).toEqual([]);
});

test('each property is awaited or returned: else its test passes before it has run', () => {
  const forgotten = /(?<!(await|return|=>)\s+)\bfc\.assert\(/;
  expect([...texts].filter(([, text]) => forgotten.test(text)).map(([file]) => file)).toEqual([]);
});

test('a contributor reads at most 1,200 words before the first change', () => {
  expect(readFileSync(join(root, 'CONTRIBUTING.md'), 'utf8').split(/\s+/).length).toBeLessThanOrEqual(1200);
});

test('the README has at most 900 words', () => {
  expect(readFileSync(join(root, 'README.md'), 'utf8').split(/\s+/).length).toBeLessThanOrEqual(900);
});

/** Generated pages do not count. */
const readWritten = (pattern: string, exclude: string[] = []): string[] =>
  globSync(pattern, { cwd: root, exclude })
    .map((file) => readFileSync(join(root, file), 'utf8'))
    .filter((page) => !page.startsWith('<!-- Generated'));

test('the manual for users stays short', () => {
  const written = readWritten('docs/**/*.md', ['docs/internals/**']);
  expect(written.length).toBeLessThanOrEqual(50);
  expect(written.join('\n').split(/\s+/).length).toBeLessThanOrEqual(40_000);
});

test('so do the internals', () => {
  expect(readWritten('docs/internals/**/*.md').join('\n').split(/\s+/).length).toBeLessThanOrEqual(18_000);
});
