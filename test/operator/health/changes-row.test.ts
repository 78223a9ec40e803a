/** A quiet cluster must not look at risk, and a dead pod or operator must not look quiet. */
import { expect, test } from '@jest/globals';
import type { ChangesStatus } from '../../../src/api/changes.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { changesRow, chooseChanges } from '../../../src/operator/health/changes-row.ts';
import { explainRisk, formatRisk, isOverLimit } from '../../../src/operator/health/changes-words.ts';
import { clusterOf, condition, formedStatus, now, policyOf } from '../resources/objects.ts';

const ago = (seconds: number) => timestamp(new Date(now.getTime() - seconds * 1000));
const archiving = condition('ChangesArchived', 'True', 'Archiving');
const away = { ...condition('ChangesArchived', 'False', 'StoreAway'), lastTransitionTime: ago(300) };
const written = (secondsAgo: number, atRiskSeconds = 4): ChangesStatus => ({
  atRiskSeconds,
  updateTime: ago(secondsAgo),
  safeUntil: ago(secondsAgo + atRiskSeconds),
  anyMomentSince: ago(86_400),
});
const policy = (changes: ChangesStatus | undefined, archived = archiving, spec: object = {}) =>
  policyOf({ changes: {}, ...spec }, { changes, conditions: [archived] });
const reported = (atRiskSeconds: number, storeName = 's') => [
  { storeName, policies: ['p'], everySeconds: 10, atRiskSeconds, anyMomentSince: ago(86_400) },
];

const lastGaps = [9_000, 1_200].map((seconds, at) => ({
  afterRevision: 10 * at,
  nextRevision: 10 * at + 5,
  from: ago(seconds),
}));

// biome-ignore format: a table
test.each([
  ['a busy cluster', policy(written(30)), [], '4 seconds', false],
  ['a cluster at rest', policy(written(590)), [], '4 seconds', false],
  ['a status that no operator updates', policy(written(3_000)), [], '50 minutes, or less: no operator has reported since then', true],
  ['a store that is away', policy(written(50, 100), away), [], '2 minutes', true],
  ['a pod that never reported', policy(undefined, away), [], 'no moment yet', true],
  ['a long interval', policy(written(5, 1_100), archiving, { changes: { everySeconds: 600 } }), [], '18 minutes', false],
  ['a report that is newer than the status', policy(written(3_000)), reported(7), '7 seconds', false],
  ['a silent pod, before the status says so', policy(written(30)), reported(90), '90 seconds', true],
  ['a report about another store', policy(written(50, 100), away), reported(1, 'other'), '2 minutes', true],
  ['a suspended policy', policy(written(7_200), away, { suspend: true }), [], 'paused, the policy is suspended. The last archived moment was 2 hours ago', false],
  ['a policy without a status', policyOf({ changes: {} }), [], 'unknown, archiving has not begun', false],
  ['a cluster that has never served', policy({}, { ...away, status: 'Unknown', reason: 'Starting' }), [], 'unknown, archiving has not begun', false],
  ['changes behind a gap that is still open', policy({ ...written(1), lastGaps }, { ...away, reason: 'NeedsSnapshot' }), [], '20 minutes, until the next snapshot', true],
  ['the same while the policy is suspended', policy({ ...written(1), lastGaps, archivedRevision: 14 }, away, { suspend: true }), [], 'paused, the policy is suspended. The last archived moment was 20 minutes ago', false],
  ['the same while the store is away', policy({ ...written(1), lastGaps, archivedRevision: 14 }, away), [], '20 minutes, until the next snapshot', true],
  ['an open gap, and no snapshot before it', policy({ ...written(1), lastGaps, archivedRevision: 14, anyMomentSince: undefined }, away, { suspend: true }), [], 'paused, the policy is suspended', false],
  ['two open gaps', policy({ ...written(1), lastGaps: lastGaps.map((gap) => ({ ...gap, nextRevision: 15 })), archivedRevision: 14 }, away, { suspend: true }), [], 'paused, the policy is suspended. The last archived moment was 2 hours ago', false],
  ['gaps that are closed', policy({ ...written(1), lastGaps, archivedRevision: 15 }, away, { suspend: true }), [], 'paused, the policy is suspended. The last archived moment was 5 seconds ago', false],
])('%s', (_, given, reports, words, isAlarming) => {
  const row = changesRow(given, now.getTime(), { reported: reports })!;
  expect([formatRisk(row), explainRisk(row, now.getTime())].filter(Boolean).join(', ')).toBe(words);
  expect(isOverLimit(row)).toBe(isAlarming);
});

test('of several policies, the one with the least at risk counts, and one without changes never does', () => {
  const others = [policyOf(), policy(written(1), archiving, { suspend: true }), policy(written(50, 100), away)];
  const best = policy(written(30), archiving, { storeName: 'far' });
  expect(chooseChanges([...others, best], now.getTime())?.store).toBe('far');
  expect(chooseChanges([policyOf()], now.getTime())).toBeUndefined();
});

const lostSince = (seconds: number, state: 'Lost' | 'Unseen' = 'Lost') =>
  clusterOf(
    'c',
    {},
    {
      ...formedStatus,
      members: [{ name: 'c-0', ready: false, state }],
      quorumLoss: { since: ago(seconds), message: '', members: [] },
    },
  );
const ended = 'before the majority ended 90 seconds ago';

// biome-ignore format: a table
test.each([
  ['stops in a report', policy(written(30)), { cluster: lostSince(90), reported: reported(92) }, `2 seconds, ${ended}`],
  ['stops in a status', policy(written(20, 72), away), { cluster: lostSince(90) }, `2 seconds, ${ended}`],
  ['stops in a status that still says Archiving', policy(written(80, 12)), { cluster: lostSince(90) }, `2 seconds, ${ended}`],
  ['keeps what was late before', policy(written(30)), { cluster: lostSince(90), reported: reported(690) }, `10 minutes, ${ended}`],
  ['goes on if a member is only unseen', policy(written(30)), { cluster: lostSince(90, 'Unseen'), reported: reported(92) }, '92 seconds'],
  ['goes on if the pod has read the cluster since', policy(written(30)), { cluster: lostSince(90), reported: reported(30) }, '30 seconds'],
  ['goes on while no operator works', policy(written(20, 72), away), { cluster: lostSince(90), isUnattended: true }, '92 seconds, or less: no operator has reported since then'],
])('without a majority, the time at risk %s', (_, given, known, words) => {
  const row = chooseChanges([given], now.getTime(), known)!;
  expect([formatRisk(row), explainRisk(row, now.getTime())].filter(Boolean).join(', ')).toBe(words);
});
