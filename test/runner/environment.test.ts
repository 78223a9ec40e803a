import { cachedDataVersionTag } from 'node:v8';
import { expect, test } from '@jest/globals';
import { collectGarbage, doWithoutLastCompiler } from '../../src/base/release-memory.ts';

test('code that tunes its process leaves the flags of V8 to the next test file as they were', () => {
  // V8 computes this tag from its flags.
  const before = cachedDataVersionTag();
  doWithoutLastCompiler();
  expect(cachedDataVersionTag()).toBe(before);
});

test('garbage can still be collected', async () => {
  const garbage = new WeakRef({});
  // A weak reference holds its object until the turn ends.
  await new Promise(setImmediate);
  collectGarbage();
  expect(garbage.deref()).toBeUndefined();
});
