import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { bareText } from '../../../src/base/bare-text.ts';
import { nearest } from '../../../src/base/did-you-mean.ts';
import { durationOf, switchOf } from '../../../src/member/flags/flag-values.ts';

/** Whole milliseconds as Go's `time.Duration.String` writes them. */
function goText(ms: number): string {
  if (ms === 0) return '0s';
  if (ms < 1000) return `${ms}ms`;
  const [hours, minutes, seconds] = [Math.floor(ms / 3_600_000), Math.floor(ms / 60_000) % 60, (ms % 60_000) / 1000];
  if (hours > 0) return `${hours}h${minutes}m${seconds}s`;
  return minutes > 0 ? `${minutes}m${seconds}s` : `${seconds}s`;
}

describe('durations', () => {
  test.each([
    ['0', 0],
    ['0s', 0],
    ['100ms', 100],
    ['1h30m', 5_400_000],
    ['5m0s', 300_000],
    ['1.5s', 1500],
    ['.5s', 500],
    ['1h0m0.25s', 3_600_250],
    ['250us', 0.25],
    ['250µs', 0.25],
    ['5000000000ns', 5000],
  ])('%s is %d ms', (text, ms) => {
    expect(durationOf(text)).toBe(ms);
  });

  test.each(['', '5', '5 s', 's', '1d', '-5s', '5sx', '1h 30m', '1..5s', 'h1'])('%j is none', (text) => {
    expect(durationOf(text)).toBeUndefined();
  });

  test('of any length are read as Go writes them', async () => {
    await fc.assert(
      fc.property(fc.nat({ max: 1_000_000_000 }), (ms) => {
        expect(durationOf(goText(ms))).toBe(ms);
      }),
      { seed: 19 },
    );
  });
});

describe('values', () => {
  test.each([
    ['m0', 'm0'],
    [' m0 \r', 'm0'],
    ['"m0"', 'm0'],
    [" 'm0 ' ", 'm0'],
    ['"m0', '"m0'],
    ['""', ''],
  ])('%j is %j without the white space and line ends of files', (text, value) => {
    expect(bareText(text)).toBe(value);
  });

  test('of a switch are those of Go', () => {
    expect(['1', 't', 'TRUE', 'true', '0', 'F', 'False', 'yes', '', 'constructor'].map(switchOf)).toEqual([
      true,
      true,
      true,
      true,
      false,
      false,
      false,
      undefined,
      undefined,
      undefined,
    ]);
  });

  test('that are misspelled get the most similar name as a suggestion, and others none', () => {
    const names = ['data-dir', 'listen-client-urls', 'listen-peer-urls', 'name'];
    expect(
      ['datadir', 'listen-client-url', 'listen-peers-urls', 'nmae', 'colour'].map((word) => nearest(word, names)),
    ).toEqual(['data-dir', 'listen-client-urls', 'listen-peer-urls', 'name', undefined]);
  });
});
