/** Archives that another Kubernetes cluster has written, before the store was created or since. */
import { expect, test } from '@jest/globals';
import type { RaftSnapshotStore } from '../../../../src/api/store.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { planSearch } from '../../../../src/operator/backups/store/earlier-search.ts';
import { listOfOtherWriters, planUnrecorded } from '../../../../src/operator/backups/store/other-writers.ts';
import { FIND_ARCHIVES, FOUND_BY } from '../../../../src/operator/resources/labels.ts';
import { clusterDetails } from '../../../../src/operator/screens/cluster-details.ts';
import type { CheckFacts } from '../../../../src/tools/plugin/check/finding.ts';
import { checkLeftArchives } from '../../../../src/tools/plugin/check/left-archives.ts';
import { backup, hoursAgo } from '../../resources/backups.ts';
import { clusterOf, formedStatus, now, policyOf, storeOf } from '../../resources/objects.ts';

function store(spec: object = {}, status: RaftSnapshotStore['status'] = {}, metadata: object = {}) {
  const made = storeOf('s', true, { s3: { bucket: 'snaps' }, ...spec });
  return { ...made, metadata: { ...made.metadata, ...metadata }, status: { ...made.status, ...status } };
}
const owned = { earlierArchives: 'Owned' };
const found = (metadata = {}) =>
  backup('old', 99, { metadata: { annotations: { [FOUND_BY]: 'uid-of-s' }, ...metadata } });
const wrote = (hours: number) => ({
  unrecorded: [{ clusterName: 'c', earlier: 0, otherWriter: { clusterId: 'beef', time: hoursAgo(hours) } }],
});

test.each([
  ['another prefix', { s3: { bucket: 'snaps', prefix: 'p' } }, {}, 'Awaited'],
  ['another server', { s3: { bucket: 'snaps', endpoint: 'http://127.0.0.1' } }, {}, 'Awaited'],
  ['Owned', owned, {}, 'Awaited'],
  ['a request', {}, { annotations: { [FIND_ARCHIVES]: '1' } }, 'Awaited'],
  ['another compression', { compression: 'Zstd' }, {}, 'Returned'],
])('the search after %s', (_, spec, metadata, state) => {
  const next = planSearch(store(spec, { ...planSearch(store()), earlierArchives: 'Returned' }, metadata));
  expect(next.earlierArchives).toBe(state);
  expect(planSearch(store(spec, { ...next, earlierArchives: 'Returned' }, metadata)).earlierArchives).toBe('Returned');
});

test('an upgrade starts no search', () => {
  expect(planSearch(store(owned, { earlierArchives: 'Returned' })).earlierArchives).toBe('Returned');
});

test.each([
  ['a rehearsal', { since: hoursAgo(1.5) }, { lineage: 2 }, true],
  ['a cluster that began empty', {}, {}, true],
  [
    'the parent, after a further restore',
    { clusterId: 'cafe' },
    { clusterId: 'c2', lineage: 2, restoredFrom: { storeName: 's', key: 'k' } },
    true,
  ],
  ['this cluster', { clusterId: 'cafe' }, {}, false],
  ['its first history', {}, { lineage: 2 }, false],
  ['its second history', { since: clusterOf().metadata.creationTimestamp }, { lineage: 3 }, false],
  ['a predecessor', { time: hoursAgo(9) }, {}, false],
])('whether an archive of %s shows another writer', (_, later, status, isOther) => {
  const seen = [{ clusterName: 'c', earlier: 0, later: { clusterId: 'beef', time: hoursAgo(1), ...later } }];
  const plan = (one: RaftSnapshotStore) =>
    planUnrecorded(one, seen, () => clusterOf('c', {}, { ...formedStatus, ...status }), [found()]);
  const { unrecorded, events } = plan(store());
  expect([unrecorded !== undefined, events.length]).toEqual([isOther, Number(isOther)]);
  expect(plan(store({}, { unrecorded })).events).toEqual([]);
  expect(plan(store({ readOnly: true })).unrecorded).toBeUndefined();
});

const old = { creationTimestamp: hoursAgo(90) };
test.each([
  ['is new', store(owned), false, 1],
  ['is new and full', store(owned), true, 0],
  ['has been silent', store(owned, {}, old), false, 0],
  ['has another writer, and is full', store(owned, wrote(20), old), true, 1],
  ['had another writer', store(owned, wrote(25), old), false, 0],
  ['deletes no earlier archive anyway', store(), false, 0],
])('what retention spares in a store that %s', (_, one, isFull, count) => {
  expect(listOfOtherWriters(policyOf(), one, [found(), backup('own', 1)], now.getTime(), isFull)).toHaveLength(count);
});

const left = { unrecorded: [{ clusterName: 'c', earlier: 3 }] };
test.each([
  ['kept archives', store({}, left), found(), /^Note .* 4 archives .* patch .*find-archives.*"Owned"/],
  ['owned ones without a record', store(owned, left), found(), /^Note .* 3 archives .* patch .*find-archives/],
  ['one without a policy', store(owned), found({ labels: {} }), /^Note .* delete old, .* delete .*old/],
  ['a second cluster', store({}, wrote(1)), found(), /^Problem a second cluster .* beef/],
  ['adopted ones', store(owned), found(), /^$/],
  ['a read-only store', store({ readOnly: true }), found(), /^$/],
])('what check says of %s', (_, one, snapshot, words) => {
  const around = { runs: [snapshot], policies: [policyOf()], stores: [one] };
  const details = clusterDetails(clusterOf('c', {}, formedStatus), around, now.getTime());
  const finding = checkLeftArchives({ around, details, now: now.getTime() } as unknown as CheckFacts);
  expect(Object.values(finding ?? {}).join(' ')).toMatch(words);
  expect(details.otherWriters).toEqual(finding?.result === 'Problem' ? [finding.message] : undefined);
});

test('a spared archive pushes no other one over maxTotalSize', () => {
  const runs = [1, 2, 3].map((hours) => backup(`n${hours}`, hours, { status: { sizeBytes: 100 } }));
  const policy = policyOf({ suspend: true, retention: { last: 3, maxTotalSize: '200' } });
  const { actions } = planPolicy(snapshotRuns, { policy, runs, shared: new Set(['n3']) }, now);
  expect(actions.flatMap((one) => (one.kind === 'keptFor' ? one.keptFor : []))).toEqual(['last', 'last', 'in-use']);
});
