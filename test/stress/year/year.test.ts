import { expect, test } from '@jest/globals';
import { run } from './run.ts';

test('all checks hold on each day of the year of seed 3, which has rollbacks', async () => {
  expect(await run('--first=3')).toMatch(/^365 days, [23]\d\d of them calm.*Violations: 0\n/);
});

// Other draws need other seeds: `make year ARGS='--without marks'` finds one.
test.each([
  ['marks', 3, /offered: snapshot \S+ has no archive/],
  ['leaving-archives', 2, /left: deleting a RaftSnapshot deletes/],
  ['former-cluster', 1, /spared: the policy of other deletes/],
  ['retries', 2, /recovered: .*STORE_UNREACHABLE/],
  ['interim-bases', 6, /kept: .* no longer restores/],
  ['waiting-for-store', 13, /applied again: it restores, although its policy’s store is silent/],
  ['own-history', 2, /rehearsal: production's last moment was in c\d+, and is now in/],
  ['forks', 2, /rehearsal: a new cluster gets a last moment/],
  ['last-changes', 1, /applied again: it has revision \d+, and the store has/],
])('the checks notice a product without %s', async (rule, seed, violation) => {
  expect(await run(`--first=${seed}`, `--without=${rule}`)).toMatch(violation);
});
