import { expect, test } from '@jest/globals';
import { run } from './run.ts';

test.each([
  ['all-stores', /applied again: it has revision \d+, and the store has/],
  ['missed-data', /applied again: after a typo it stays empty/],
])('the checks notice a rebuild without %s', async (rule, violation) => {
  expect(await run('--first=1', `--without=${rule}`)).toMatch(violation);
});
