import { expect, test } from '@jest/globals';
import { escapeInJson } from '../../../../src/tools/archive/change-lines.ts';
import { printItems } from '../../../../src/tools/archive/history/output.ts';

test('a long list waits for its reader, so that it does not pile up in memory', async () => {
  const items = Array.from({ length: 2_000 }, (_, n) => ({ n, text: 'x'.repeat(1_000) }));
  let [printed, waiting, most] = ['', 0, 0];
  const stdout = (text: string) => {
    printed += text;
    waiting += text.length;
    most = Math.max(most, waiting);
  };
  const drain = async () => {
    await new Promise(setImmediate);
    waiting = 0;
  };
  await printItems({ stdout, drain, stderr: () => {}, env: {} }, (all) => ({ all }), items, 'json');
  expect(JSON.parse(printed)).toEqual({ all: items });
  expect(most).toBeLessThan(100_000);
});

test('JSON has no character that could act on a terminal, and all others as they are', () => {
  const text = 'a\u007f\u009b\u202e\u{e0041}ä😀';
  const json = escapeInJson(JSON.stringify({ text }, undefined, 1));
  expect(json).toBe('{\n "text": "a\\u007f\\u009b\\u202e\\udb40\\udc41ä😀"\n}');
  expect(JSON.parse(json)).toEqual({ text });
});
