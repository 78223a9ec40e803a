import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { createLog } from '../../../../src/base/log.ts';
import { formatLogLine, formatLogText } from '../../../../src/tools/plugin/inspect/log-text.ts';

test.each([
  ['json', 'WARN cannot reach peer=demo-1 error.message="no route" error.code=EHOSTUNREACH'],
  ['text', 'WARN  cannot reach component=node peer=demo-1 error={"message":"no route","code":"EHOSTUNREACH"}'],
] as const)('our own %s line is read without its time', (format, readable) => {
  const lines: string[] = [];
  const error = Object.assign(new Error('no route'), { code: 'EHOSTUNREACH' });
  createLog({ format, write: (line) => lines.push(line) }, { component: 'node' }).warn('cannot reach', {
    peer: 'demo-1',
    error,
  });
  expect(lines.map(formatLogText)).toEqual([readable]);
});

test.each([
  [
    '{"level":"info","ts":"2026-12-22T14:03:00.1Z","caller":"a/b.go:7","msg":"added member","id":10276657743932975437,"urls":["http://a"],"share":0.12345678901234567}',
    'INFO added member id=10276657743932975437 urls=["http://a"] share=0.12345678901234566',
  ],
  ['{"msg":"a \\"12345678901234567\\"","empty":"","none":{}}', 'a "12345678901234567" empty="" none={}'],
  ['{"key":"a result without a message"}', '{"key":"a result without a message"}'],
  ['{"message":"cut of', '{"message":"cut of'],
  ['panic: two  spaces', 'panic: two  spaces'],
])('%s is read as %s', (text, readable) => {
  expect(formatLogText(text)).toBe(readable);
});

test('no field is lost, whatever its value', async () => {
  const keeps = (message: string, value: unknown) =>
    expect(formatLogText(JSON.stringify({ message, first: value, last: 1 }))).toMatch(/ first[.=].* last=1$/s);
  await fc.assert(fc.property(fc.string(), fc.jsonValue(), keeps), { seed: 45 });
});

test('a terminal gets all of a line within its width, and a pipe gets it as one', async () => {
  const fits = (source: string, text: string) => {
    const line = { time: '2026-12-22T14:03:07.999999999Z', source, text };
    const screen = { columns: 60, toned: (_: unknown, one: string) => one };
    const whole = `2026-12-22T14:03:07Z ${source} ${text}`;
    expect(formatLogLine(line, { ...screen, isTerminal: false })).toEqual([whole]);
    const lines = formatLogLine(line, { ...screen, isTerminal: true });
    expect(lines.filter(({ length }) => length > 60)).toEqual([]);
    expect(lines.join('').replaceAll(' ', '')).toBe(whole.replaceAll(' ', ''));
  };
  await fc.assert(
    fc.property(
      fc.stringMatching(/^[a-z0-9-]{1,58}$/, { size: 'max' }),
      fc.string({ maxLength: 300, size: 'max' }),
      fits,
    ),
    { seed: 45 },
  );
});
