/** What a policy's own plan does for its changes: extra snapshots, and bases. */
import { expect, test } from '@jest/globals';
import type { RaftSnapshotPolicyStatus } from '../../../src/api/policy.ts';
import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { copyManifest } from '../../../src/operator/backups/policy/copies-plan.ts';
import { planPolicy } from '../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotRuns } from '../../../src/operator/backups/policy/snapshot-policy.ts';
import { BASE, INTERIM } from '../../../src/operator/resources/labels.ts';
import { condition, now, policyOf, snapshotOf } from '../resources/objects.ts';
import { ago } from './observed.ts';

const says = (status: 'True' | 'False', reason: string) => ({
  conditions: [condition('ChangesArchived', status, reason)],
});
const needs = { ...says('False', 'NeedsSnapshot'), changes: { clusterId: 'cafe', needsSnapshotAfter: 40 } };
const longAgo = { snapshotsForChanges: { firstTime: ago(7200), lastTime: ago(7200) } };
const outgrown = { ...says('True', 'Archiving'), ...longAgo, changes: { wantsSnapshotFor: 'Size' } };
const taken = (seconds: number, more: object = {}, annotations = {}) =>
  snapshotOf(
    'n',
    {},
    {
      completionTime: ago(seconds),
      clusterId: 'cafe',
      revision: 40,
      conditions: [condition('Complete', 'True', 'Succeeded')],
      ...more,
    },
    { annotations },
  );

function plan(
  status: RaftSnapshotPolicyStatus,
  spec: object = {},
  runs: readonly Live<RaftSnapshot>[] = [],
  at = now,
  restoredClusterId?: string,
) {
  const policy = policyOf({ schedule: '@yearly', changes: {}, ...spec }, status);
  const { actions, requeueAfterMs } = planPolicy(snapshotRuns, { policy, runs, restoredClusterId }, at);
  const run = actions.find((action) => action.kind === 'create')?.run;
  const written = actions.find((action) => action.kind === 'status')?.status;
  return {
    made:
      run && (run.metadata.annotations?.[BASE] ? 'base' : run.metadata.annotations?.[INTERIM] ? 'interim' : 'plain'),
    status: written ?? status,
    requeueAfterMs,
  };
}

test.each<[string, RaftSnapshotPolicyStatus, object, Live<RaftSnapshot>[], string | undefined]>([
  ['the pod needs one', { ...needs, ...longAgo }, {}, [], 'base'],
  ['changes have just begun', says('True', 'Archiving'), {}, [taken(3600)], 'base'],
  ['a new pod cannot be asked', says('False', 'PodNotAnswering'), {}, [], 'base'],
  ['the pod has not started yet', says('False', 'JobNotStarting'), {}, [], undefined],
  ['all is in order', { ...says('True', 'Archiving'), ...longAgo }, {}, [], undefined],
  ['the policy is suspended', needs, { suspend: true }, [], undefined],
  ['the policy has no changes any more', { ...needs, firstSnapshotFor: 'c/s' }, { changes: undefined }, [], undefined],
  ['another snapshot is running', needs, {}, [snapshotOf('n', {}, { startTime: ago(5) })], undefined],
  ['the pod has yet to find the last one', needs, {}, [taken(100)], undefined],
  ['the pod has had time to find it', needs, {}, [taken(180)], 'base'],
  ['the last one is too early', needs, {}, [taken(5, { revision: 39 })], 'base'],
  ['the last one is of other data', needs, {}, [taken(5, { clusterId: 'beef' })], 'base'],
  [
    'one is scheduled while changes are archived',
    { ...says('True', 'Archiving'), ...longAgo },
    { schedule: '@hourly' },
    [],
    'plain',
  ],
  [
    'one is scheduled while they are not',
    { ...says('False', 'StoreAway'), ...longAgo },
    { schedule: '@hourly' },
    [],
    'base',
  ],
  ['one is scheduled without changes', {}, { schedule: '@hourly', changes: undefined }, [], 'plain'],
  ['the changes have outgrown the data', outgrown, {}, [taken(300)], 'interim'],
  ['they have, soon after the last one', outgrown, {}, [taken(299)], undefined],
  ['they have, soon after a failure', { ...outgrown, lastFailedTime: ago(60) }, {}, [], undefined],
  ['they have, and archives are locked', outgrown, { lockDays: 1 }, [taken(3599)], undefined],
  ['they have, and archives are retained', outgrown, { deletionPolicy: 'Retain' }, [taken(3599)], undefined],
  ['they have, an hour after a locked one', outgrown, { lockDays: 1 }, [taken(3600)], 'interim'],
  ['they have, and one is scheduled', outgrown, { schedule: '@hourly' }, [], 'plain'],
])('the snapshot if %s', (_, status, spec, runs, made) => {
  expect(plan(status, spec, runs).made).toBe(made);
});

test('the snapshot after a restore is a base', () => {
  expect(plan({ ...says('True', 'Archiving'), ...longAgo }, {}, [], now, 'beef').made).toBe('base');
});

test('a need that never ends causes pauses that double up to an hour, and a later need is met at once', () => {
  let status: RaftSnapshotPolicyStatus = needs;
  const minutes: number[] = [];
  for (let ms = 0; ms < 200 * 60_000;) {
    const next = plan(status, {}, [], new Date(now.getTime() + ms));
    if (next.made) minutes.push(ms / 60_000);
    else ms += next.requeueAfterMs!;
    status = next.status;
  }
  expect(minutes).toEqual([0, 1, 2, 4, 8, 16, 32, 64, 124, 184]);
  const later = new Date(now.getTime() + 300 * 60_000);
  expect(plan(status, {}, [], later).status).toMatchObject({ snapshotsForChanges: { firstTime: timestamp(later) } });
});

test.each([BASE, INTERIM])('a copy has the mark %s of its original', (mark) => {
  const copy = copyManifest(policyOf(), taken(5, {}, { [mark]: 'true' }), { storeName: 'away' });
  expect(copy.metadata.annotations).toHaveProperty([mark]);
});

test.each([
  [{}, undefined],
  [{ clusterId: 'beef' }, 'base'],
  [{ historyId: 'cafe-2' }, 'base'],
])('a new history gets its base without a pause: %j', (more, made) => {
  const series = {
    ...(plan(needs).status as RaftSnapshotPolicyStatus).snapshotsForChanges,
    firstTime: ago(1800),
    lastTime: ago(120),
  };
  expect(plan({ ...needs, changes: { ...needs.changes, ...more }, snapshotsForChanges: series }).made).toBe(made);
});

test('a snapshot from before the need, whose key may be gone, does not hold up the next', () => {
  const conditions = [{ ...needs.conditions[0]!, lastTransitionTime: ago(1) }];
  expect(plan({ ...needs, conditions }, {}, [taken(100)]).made).toBe('base');
});

test('users that change all the time cause pauses that double, which do not hold up the snapshot after a gap', () => {
  let status: RaftSnapshotPolicyStatus = {
    ...says('True', 'Archiving'),
    ...longAgo,
    changes: { wantsSnapshotFor: 'Users' },
  };
  const minutes: number[] = [];
  for (let minute = 0; minute < 130; minute++) {
    const next = plan(status, {}, [], new Date(now.getTime() + minute * 60_000));
    if (next.made === 'base') minutes.push(minute);
    status = next.status;
  }
  expect(minutes).toEqual([0, 1, 2, 4, 8, 16, 32, 64, 124]);
  expect(plan({ ...status, ...needs }, {}, [], new Date(now.getTime() + 130 * 60_000)).made).toBe('base');
});

test('a rebuilt cluster takes one snapshot, once the pod follows its changes', () => {
  const starting = {
    conditions: [{ ...condition('ChangesArchived', 'False', 'Starting'), status: 'Unknown' as const }],
  };
  expect(plan(starting, {}, [], now, 'cafe').made).toBeUndefined();
  expect(plan(says('False', 'JobNotStarting'), {}, [], now, 'cafe').made).toBe('base');
  expect(plan(needs, {}, [], now, 'cafe').made).toBe('base');
});

test.each([says('True', 'Archiving'), says('False', 'PodNotAnswering')])(
  'the snapshot after a rebuild is the first base, also once it has expired: %#',
  (archived) => {
    const next = plan({ ...archived, restoredClusterId: 'cafe' }, {}, [taken(90, {}, { [BASE]: 'true' })], now, 'cafe');
    expect(next.made).toBeUndefined();
    expect(plan(next.status, {}, [], now, 'cafe').made).toBeUndefined();
  },
);
