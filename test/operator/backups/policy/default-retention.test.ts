import { expect, test } from '@jest/globals';
import { retentionOf } from '../../../../src/api/copies.ts';
import { type FilledRetention, fillRetention } from '../../../../src/api/retention.ts';
import { toRetention } from '../../../../src/operator/backups/policy/kept-runs.ts';
import { ageless, goesOf, judge, type Kept } from '../../../../src/operator/schedule/index.ts';
import { policyOf } from '../../resources/objects.ts';

const now = new Date('2027-03-01T23:00:00Z');
/** Two a day, for 50 days. */
const snapshots = Array.from(
  { length: 100 },
  (_, at): Kept => ({
    name: `n${at}`,
    outcome: 'succeeded',
    at: new Date(now.getTime() - (1 + 12 * at) * 3_600_000),
    deleting: false,
    sizeBytes: 2 ** 20,
  }),
);
const countKept = (spec: FilledRetention, change = (rules: ReturnType<typeof toRetention>) => rules) =>
  snapshots.length - goesOf(judge(snapshots, change(toRetention(spec, policyOf({}))), now)).length;

test.each([
  [{}, 7, 7],
  [{ maxAgeDays: 30 }, 60, 60],
  [{ maxAgeDays: 1 }, 2, 7],
  [{ maxAgeDays: 30, maxTotalSize: '9Mi' }, 9, 60],
  [{ maxAgeDays: 30, last: 7 }, 7, 7],
  [{ maxAgeDays: 30, daily: 10 }, 13, 13],
  [{ last: 2 }, 2, 7],
  [{ last: 20, maxAgeDays: 3 }, 6, 20],
  [{ last: 20, maxTotalSize: '3Mi' }, 3, 20],
])('the retention %j keeps %i snapshots, and %i copies', (retention, own, copies) => {
  expect(countKept(fillRetention(retention))).toBe(own);
  expect(countKept(retentionOf({ storeName: 'far' }, retention))).toBe(copies);
});

test('copies with their own retention inherit nothing, and the others wait for the end of a dry run', () => {
  const tried = { daily: 30, dryRun: true };
  const own = retentionOf({ storeName: 'far', retention: { last: 3 } }, tried);
  expect([countKept(own), own.dryRun]).toEqual([3, undefined]);
  expect(retentionOf({ storeName: 'far' }, tried).dryRun).toBe(true);
});

test('while the clock is in doubt, maxAgeDays alone deletes nothing', () =>
  expect(countKept(fillRetention({ maxAgeDays: 30 }), ageless)).toBe(100));
