import { expect, test } from '@jest/globals';
import { run } from './run.ts';

test.each([7, 11, 15])('all checks hold with the rollbacks of seed %i', async (seed) => {
  expect(await run(`--first=${seed}`)).toMatch(/^365 days, [23]\d\d of them calm.*Violations: 0\n/);
});

test.each([
  ['returning-records', 3, /records: the policy's archive \S+ has 0 records/],
  ['dropping-records', 3, /recovered: .*missing/],
  ['noting-kept', 3, /kept: the operator deletes/],
  ['renewed-secrets', 2, /keys: .* more than 0 s/],
  ['resetting-pauses', 2, /keys: .* more than 15 s/],
])('the checks notice a product without %s', async (rule, seed, violation) => {
  expect(await run(`--first=${seed}`, `--without=${rule}`)).toMatch(violation);
});
