import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { diffLines } from '../../../../src/tools/archive/history/line-diff.ts';

test('the hunks make the second text of the first', async () => {
  const text = fc.array(fc.constantFrom('a', 'b', '', '+c', '-d'), { maxLength: 40 });
  const property = fc.property(text, text, text, (from, shared, to) => {
    const [before, after] = [
      [...from, ...shared, ...to],
      [...to, ...shared],
    ];
    const patched: string[] = [];
    let at = 0;
    for (const line of diffLines(before, after)) {
      const [, start, count] = /^@@ -(\d+),(\d+) /.exec(line)?.map(Number) ?? [];
      if (start !== undefined) while (at < start - Math.min(1, count!)) patched.push(before[at++]!);
      else {
        if (line[0] !== '+') expect(before[at++]).toBe(line.slice(1));
        if (line[0] !== '-') patched.push(line.slice(1));
      }
    }
    expect([...patched, ...before.slice(at)]).toEqual(after);
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});
