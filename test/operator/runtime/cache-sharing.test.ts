import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { sharing } from '../../../src/operator/runtime/cache.ts';

test('the equal parts of two values are shared, and the others stay', () => {
  const known = { spec: { ports: [{ port: 1 }, { port: 2 }], labels: { app: 'a' } }, name: 'one' };
  const given = { spec: { ports: [{ port: 1 }, { port: 3 }], labels: { app: 'a' } }, name: 'two' };
  const shared = sharing(structuredClone(given), known);
  expect(shared).toEqual(given);
  expect(shared.spec.labels).toBe(known.spec.labels);
  expect(shared.spec.ports[0]).toBe(known.spec.ports[0]);
  expect(sharing(structuredClone(given.spec), given.spec)).toBe(given.spec);
});

test('neither value changes, whatever it is compared with', async () => {
  const some = fc.jsonValue({ maxDepth: 4 });
  const pairs = fc.oneof(
    fc.tuple(some, some),
    // Two values with many equal parts.
    fc.tuple(fc.array(some), some).map(
      ([all, more]) =>
        [
          [...all, { all, more }],
          [...all, { all }],
        ] as const,
    ),
  );
  await fc.assert(
    fc.property(pairs, ([value, known]) => {
      const before = JSON.stringify([value, known]);
      const [mine, theirs] = JSON.parse(before) as [unknown, unknown];
      expect(JSON.stringify([sharing(mine, theirs), theirs])).toBe(before);
    }),
    { seed: 4, numRuns: 2000 },
  );
});
