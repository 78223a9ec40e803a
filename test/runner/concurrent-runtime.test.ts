import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';

const first = Promise.withResolvers<void>();

test.concurrent('a test can import a module', async () => {
  expect(await import('../../src/base/did-you-mean.ts').finally(first.resolve)).toHaveProperty('nearest');
});

test.concurrent('so can another one, after the first has ended', async () => {
  await first.promise;
  // Jest needs a turn to notice that end.
  await turn();
  expect(await import('../../src/base/did-you-mean.ts')).toHaveProperty('nearest');
});
