import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { parseRequestTimeout } from '../../../../src/tools/plugin/flags/connection-flags.ts';

test.each([
  ['5', 5_000],
  ['1.5s', 1_500],
  ['250ms', 250],
  ['0', Number.POSITIVE_INFINITY],
  ['0s', Number.POSITIVE_INFINITY],
])('--request-timeout %s is %d ms', (text, milliseconds) => {
  expect(parseRequestTimeout(text)).toBe(milliseconds);
});

test.each(['', '-1s', '1.5', '1M', '5 s', '1m30'])('--request-timeout "%s" is refused', (text) => {
  expect(() => parseRequestTimeout(text)).toThrow(`--request-timeout is "${text}"`);
});

test('the parts of --request-timeout add up', async () => {
  const property = fc.property(fc.nat(99), fc.nat(99), fc.integer({ min: 1, max: 99 }), (h, m, s) => {
    expect(parseRequestTimeout(`${h}h${m}m${s}s`)).toBe(((h * 60 + m) * 60 + s) * 1000);
  });
  await fc.assert(property, { seed: 1 });
});
