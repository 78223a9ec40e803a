import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, test } from '@jest/globals';
import { readingOn } from '../../../src/archives/format/blocks.ts';

describe('readingOn', () => {
  test('reads the next block while the caller works with the last, and reports a read error after the blocks before it', async () => {
    const read: number[] = [];
    let isClosed = false;
    async function* source(): AsyncGenerator<number, void> {
      try {
        for (const number of [1, 2, 3]) {
          read.push(number);
          yield number;
        }
        throw new Error('the source breaks');
      } finally {
        isClosed = true;
      }
    }
    const numbers = readingOn(source());
    const seen: (readonly number[])[] = [];
    for (const number of [1, 2, 3]) {
      expect(await numbers.next()).toEqual({ done: false, value: number });
      await turn();
      seen.push([...read]);
    }
    expect(seen).toEqual([
      [1, 2],
      [1, 2, 3],
      [1, 2, 3],
    ]);
    await expect(numbers.next()).rejects.toThrow('the source breaks');
    expect(isClosed).toBe(true);
  });

  test('closes the source when its caller stops early', async () => {
    let isClosed = false;
    async function* source(): AsyncGenerator<number, void> {
      try {
        for (let number = 0; ; number++) yield number;
      } finally {
        isClosed = true;
      }
    }
    for await (const number of readingOn(source())) if (number === 2) break;
    expect(isClosed).toBe(true);
  });
});
