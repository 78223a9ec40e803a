import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { stringify } from 'yaml';
import { AS_WRITTEN, parseYaml, readSavedFile, type Shape } from '../../src/base/saved-yaml.ts';
import { newFolder } from '../setup/folder.ts';

const refuse = (problem: string) => new Error(`f ${problem}`);
const read = (saved: string | Buffer, shape?: Shape) => [...parseYaml(Buffer.from(saved), refuse, shape)];

test.each<[string, unknown]>([
  ['[y, Yes, ON, true, n, no, Off, FALSE]', [true, true, true, true, false, false, false, false]],
  ['[0123, 0o17, 0x10, 0b11, 089, 1_000, 1e3, -1.5, +2, .5]', [83, 15, 16, 3, 89, 1000, 1000, -1.5, 2, 0.5]],
  [
    '[2027-01-09, 1:30, 1.2.3, yES, ., 5s, "no", !!str 1]',
    ['2027-01-09', '1:30', '1.2.3', 'yES', '.', '5s', 'no', '1'],
  ],
  ['[!!int "1", !!binary YQ==, !other b, ~]', [1, 'a', 'b', null]],
  ['{a: 1, a: 2, b: , c: null, 01: x, no: y}', { a: 2, '01': 'x', no: true }],
  ['{<<: {a: 1, b: 1}, a: 2, b: }', { a: 2 }],
  ['{a: 1, <<: {a: 2}}', { a: 2 }],
  ['{<<: [{a: 1}, {a: 2, b: 2}]}', { a: 1, b: 2 }],
  ['{"<<": {a: 1}}', { '<<': { a: 1 } }],
  ['[&a 1, *a, &a 2, *a]', [1, 1, 2, 2]],
  ['%YAML 1.1\n---\n{a: 2027-01-09, <<: {b: 1:30}}', { a: '2027-01-09', b: '1:30' }],
])('%j means what it means to kubectl', (text, value) => {
  expect(read(text)).toEqual([value]);
});

test('a field of text stays as written, also through an alias and a merge', () => {
  const shape = { properties: { name: AS_WRITTEN, list: { items: AS_WRITTEN }, deep: AS_WRITTEN } };
  expect(read('{n: &n 0123, <<: [{name: *n}], list: [no], deep: {a: [1e3]}}', shape)).toEqual([
    { n: 83, name: '0123', list: ['no'], deep: { a: ['1e3'] } },
  ]);
});

test('files that were joined are read, and a fault in a later one does not keep the first from being read', () => {
  expect(read('\ufeffa: 1\n---\n\ufeffb: 2\n')).toEqual([{ a: 1 }, { b: 2 }]);
  const [first] = parseYaml(Buffer.from('a: 1\n---\nb: ['), refuse);
  expect(first).toEqual({ a: 1 });
});

const bomb = (first: string) =>
  Array.from({ length: 30 }, (_, at) => `a${at}: &a${at} [${at === 0 ? first : `*a${at - 1}, *a${at - 1}`}]`).join(
    '\n',
  );

test.each<[string, string | Buffer, string]>([
  ['a tab', 'a:\n\tb: hush', 'line 2 is indented with a tab'],
  ['a colon in a value', 'a: 1\nb: hush: x', 'line 2 is indented wrongly, or has a colon too many'],
  ['an open quote', 'a: "hush', 'line 1 lacks'],
  ['a path of Windows', 'a: "C:\\hush"', 'line 1 has a backslash'],
  ['a password with *', 'a: *hush', 'line 1 has an alias without an anchor'],
  ['a password with |', 'a: |hush', 'line 1 has something unexpected'],
  ['a password with @', 'a: @hush', 'line 1 has a value that begins with a reserved character'],
  ['a merge of text', 'a: 1\r<<: hush', 'line 2 merges something that has no fields'],
  ['Latin-1', Buffer.from('# é\na: hush-é', 'latin1'), 'line 2 has a character in another encoding'],
  ['UTF-16 without its mark', Buffer.from('a: hush', 'utf16le'), 'save it as UTF-8'],
  ['an alias in itself', 'a: &a {<<: *a}', 'line 1 has an alias that contains itself'],
  ['billions of lists', bomb(''), 'is repeated too often'],
  ['gigabytes of text', bomb('hush'.repeat(10_000)), 'is repeated too often'],
  ['deep lists', `${'['.repeat(300)}${']'.repeat(300)}`, 'line 1 is nested too deeply'],
])('%s is refused with its cause, and is not quoted', (_, saved, words) => {
  expect(() => read(saved)).toThrow(words);
  expect(() => read(saved)).not.toThrow('hush');
});

test('a missing file, a folder and a huge file are refused without being read', () => {
  const folder = newFolder();
  expect(() => readSavedFile(join(folder, 'huge'), refuse)).toThrow('f does not exist');
  expect(() => readSavedFile(folder, refuse)).toThrow('f is a folder');
  writeFileSync(join(folder, 'huge'), '');
  truncateSync(join(folder, 'huge'), 2 ** 32);
  expect(() => readSavedFile(join(folder, 'huge'), refuse)).toThrow('f has more than 16 MiB');
});

test('any value is read back, in every encoding and with every line ending', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'yn0x1e.:-#"\'*& é😀'), maxLength: 6 });
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      ...[text, fc.integer(), fc.boolean(), fc.array(tie('value'), { maxLength: 3 })],
      fc.dictionary(text, tie('value'), { maxKeys: 3 }),
    ),
  }));
  const write = fc.constantFrom<(value: unknown) => string>(
    (value) => stringify(value, { version: '1.1' }),
    (value) => JSON.stringify(value, null, '\t'),
  );
  const encode = fc.constantFrom<(text: string) => Buffer>(
    (text) => Buffer.from(text),
    (text) => Buffer.from(`\ufeff${text}`),
    (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
    (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
  );
  const property = fc.property(value, write, fc.constantFrom('\n', '\r\n', '\r'), encode, (one, write, end, encode) => {
    // The writer of YAML makes an alias of the second.
    const saved = encode(write({ one, again: one }).replaceAll('\n', end));
    expect(read(saved)).toEqual([{ one, again: one }]);
  });
  await fc.assert(property, { seed: 20270109, numRuns: 300 });
});
