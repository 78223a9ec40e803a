import { expect, test } from '@jest/globals';
import { checkRetention } from '../../../../src/tools/plugin/check/retention.ts';
import { policyOf } from '../../../operator/resources/objects.ts';

const check = (spec: object) =>
  checkRetention({
    around: { policies: [policyOf({ schedule: '0 2 * * *', ...spec })] },
    now: Date.parse('2027-03-01'),
  } as never);

test.each<[string, object, string | undefined]>([
  ['seven nightly snapshots', { retention: { last: 7, maxAgeDays: 30 } }, '7 days'],
  ['seven hourly ones', { schedule: '@hourly', retention: { last: 7, maxAgeDays: 30 } }, '1 day'],
  ['a zone with summer time', { timeZone: 'Europe/Berlin', retention: { last: 29, maxAgeDays: 30 } }, '29 days'],
  ['a copy', { copies: [{ storeName: 'far', retention: { last: 3, maxAgeDays: 30 } }] }, '3 days'],
  ['30 daily ones', { retention: { last: 7, daily: 30, maxAgeDays: 30 } }, undefined],
  ['seven weekly runs', { schedule: '@weekly', retention: { last: 7, maxAgeDays: 30 } }, undefined],
  ['two monthly ones', { retention: { last: 1, monthly: 2, maxAgeDays: 30 } }, undefined],
  ['30 days of changes', { changes: { keepDays: 30 }, retention: { last: 1, maxAgeDays: 30 } }, undefined],
  ['an invalid schedule', { schedule: 'nightly', retention: { last: 1, maxAgeDays: 30 } }, undefined],
  ['no count', { retention: { maxAgeDays: 30 } }, undefined],
  ['no limit', { retention: { last: 1 } }, undefined],
])('maxAgeDays beside %s', (_, spec, kept) => {
  expect(check(spec)?.message).toBe(
    kept && `policy p keeps at most ${kept}, and not 30: beside a count, maxAgeDays only deletes`,
  );
});

test('the advice removes a stored count, or adds days to other periods', () => {
  expect(check({ retention: { last: 7, maxAgeDays: 30 } })?.command).toBe(
    `kubectl patch raftsnapshotpolicy p -n default --type=merge -p '{"spec":{"retention":{"last":null}}}'`,
  );
  expect(check({ retention: { hourly: 24, maxAgeDays: 30 } })?.advice).toContain('add "daily: 30"');
});
