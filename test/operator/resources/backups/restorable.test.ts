import { describe, expect, test } from '@jest/globals';
import { setCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { listExpected, planMarks } from '../../../../src/operator/backups/store/archive-marks.ts';
import { archivesOf } from '../../../../src/operator/backups/store/store-plan.ts';
import { backedUp, lastSnapshot } from '../../../../src/operator/resources/backups/cluster-backups.ts';
import { judgeArchive, limitMoments } from '../../../../src/operator/resources/backups/restorable.ts';
import { clusterDetails } from '../../../../src/operator/screens/cluster-details.ts';
import { describeOutcome } from '../../../../src/tools/plugin/inspect/cluster-lines.ts';
import { adviseOnSnapshots } from '../../../../src/tools/plugin/inspect/snapshot-advice.ts';
import { backup, copyOf, hoursAgo, marked } from '../backups.ts';
import { clusterOf, condition, formedStatus, now, policyOf, snapshotOf, storeOf } from '../objects.ts';

const [old, newest] = [backup('old', 3, { status: { revision: 10 } }), backup('new', 1, { status: { revision: 50 } })];
const [gone, cold] = [
  (one: Live<RaftSnapshot>) => marked(one, 'Missing'),
  (one: Live<RaftSnapshot>) => marked(one, 'Cold'),
];

function show(snapshots: Live<RaftSnapshot>[]) {
  const policies = [policyOf({}, { lastSuccessfulTime: hoursAgo(1) })];
  const observed = { cluster: clusterOf('c', {}, formedStatus), policies, snapshots };
  const ready = ['Ready', 'Available'].map((type) => condition(type, 'True', 'Fine'));
  const conditions = [...setCondition(ready, backedUp(observed, formedStatus.clusterId, now)!, now)];
  const status = { ...formedStatus, conditions, lastSnapshot: lastSnapshot(observed, formedStatus.clusterId) };
  const details = clusterDetails(clusterOf('c', {}, status), { runs: snapshots, policies, stores: [] }, now.getTime());
  return [
    details.summary ?? details.state,
    status.lastSnapshot?.name,
    details.snapshots.map((row) => `${describeOutcome(row)}${row.restoreCommand ? ' +' : ''}`).join(' | '),
  ];
}

test.each([
  ['all are there', [old, newest], 'Healthy', 'new', 'complete + | complete +'],
  ['all are gone', [gone(old), gone(newest)], 'No backup can be restored', undefined, 'missing | missing'],
  ['all are cold', [cold(old), cold(newest)], 'No backup can be restored', undefined, 'cold | cold'],
  ['the newest is gone', [old, gone(newest)], 'The newest backup cannot be restored', 'old', 'missing | complete +'],
  ['an old one is gone', [gone(old), newest], 'An archive is missing', 'new', 'complete + | missing'],
  ['an old one is cold', [cold(old), newest], 'Healthy', 'new', 'complete + | cold'],
  ['only a copy is left', [gone(newest), copyOf(newest, 1)], 'An archive is missing', 'new', 'missing, has a copy +'],
  ['the copy is gone too', [gone(newest), gone(copyOf(newest, 1))], 'No backup can be restored', undefined, 'missing'],
  ['the store does not tell', [marked(newest, 'Unknown')], 'Healthy', 'new', 'unconfirmed +'],
  [
    'it stops telling after a loss',
    [marked(gone(newest), 'Unknown')],
    'No backup can be restored',
    undefined,
    'missing',
  ],
  ['the archive is back', [marked(gone(newest), 'Stored')], 'Healthy', 'new', 'complete +'],
])('health, the last snapshot and the offered restores if %s', (_, snapshots, ...shown) => {
  expect(show(snapshots)).toEqual(shown);
});

test('a cluster whose RaftSnapshots were all deleted is not backed up', () => {
  const policies = [policyOf({}, { lastSuccessfulTime: hoursAgo(1) })];
  expect(backedUp({ cluster: clusterOf(), policies, snapshots: [] }, 'cafe', now)?.status).toBe('Unknown');
  expect(show([])[0]).toBe('No backup');
});

describe('marks', () => {
  test.each(['Stored', 'Missing', 'Cold', 'Unknown'] as const)('a second %s writes nothing', (presence) => {
    expect(
      planMarks(storeOf(), [marked(old, presence)], { keys: [old.status!.key!], presence: [presence] }, now),
    ).toEqual([]);
  });

  test('spare a snapshot that was completed or deleted while the store was listed', () => {
    const deleted = backup('old', 3, { metadata: { deletionTimestamp: hoursAgo(0) } });
    const keys = listExpected([old, snapshotOf('new', {}, { key: newest.status!.key })]).map(({ key }) => key);
    expect(planMarks(storeOf(), [deleted, newest], { keys, presence: keys.map(() => 'Missing') }, now)).toEqual([]);
  });

  test.each([
    ['ArchiveMissing', 'Good'],
    ['ArchiveDamaged', 'Bad'],
  ])('an archive that returns after a verification with %s is %s', (reason, state) => {
    const conditions = [...old.status!.conditions!, condition('Verified', 'False', reason)];
    expect(judgeArchive(marked(gone(backup('a', 1, { status: { conditions } })), 'Stored'))).toBe(state);
  });

  test('the newest of each cluster is looked for first, and only a hundred known losses are asked for again', () => {
    const many = Array.from({ length: 150 }, (_, at) => gone(backup(`n${at}`, at)));
    const expected = listExpected([...many, backup('other', 999, { spec: { clusterName: 'd' } })]);
    expect(expected[1]!.key).toContain('other');
    expect(expected.filter(({ settled }) => settled === 'Missing')).toHaveLength(50);
  });
});

describe('the moments of a paused policy', () => {
  const moments = {
    clusterId: formedStatus.clusterId,
    anyMomentSince: hoursAgo(3),
    safeUntil: hoursAgo(0.5),
    archivedRevision: 70,
  };

  test.each([
    ['stay with their base', [old, newest], hoursAgo(3)],
    ['begin later without it', [gone(old), newest], hoursAgo(1)],
    ['do not build on a snapshot whose changes have expired', [backup('monthly', 500), cold(old), newest], hoursAgo(1)],
    ['end with the last archive', [gone(old), gone(newest)], undefined],
  ])('%s', (_, snapshots, since) => {
    expect(limitMoments(moments, snapshots).anyMomentSince).toBe(since);
  });

  test('have a wider gap without the snapshot after it', () => {
    const gap = { afterRevision: 20, nextRevision: 30, from: hoursAgo(2.5), until: hoursAgo(2) };
    const after = backup('after', 2, { status: { revision: 30 } });
    const gapWith = (...some: RaftSnapshot[]) => limitMoments({ ...moments, lastGaps: [gap] }, [old, ...some]).lastGaps;
    expect(gapWith(after, newest)).toEqual([gap]);
    expect(gapWith(gone(after), newest)).toEqual([{ ...gap, nextRevision: 50, until: hoursAgo(1) }]);
    expect(gapWith(gone(after))).toEqual([{ ...gap, nextRevision: 71, until: hoursAgo(0.5) }]);
  });
});

test("changes count in a store's size, and those of a cluster at rest cause no write", () => {
  const sums = { count: 1, bytes: 853 };
  const archives = archivesOf({ ...sums, changesBytes: 24e6 }, storeOf());
  expect(archives).toEqual({
    count: 1,
    bytes: 24_000_853,
    size: '22.9 MiB',
    changesBytes: 24e6,
    changesSize: '22.9 MiB',
  });
  const store = { ...storeOf(), status: { archives } };
  expect(archivesOf({ ...sums, changesBytes: 24e6 + 900 }, store)).toEqual(archives);
  expect(archivesOf(sums, store)).toEqual(archives);
  expect(archivesOf({ ...sums, changesBytes: 0 }, store)).toEqual({ ...sums, size: '853 bytes' });
});

test('`snapshots` says how to accept a loss, and how to hand over the snapshots of a renamed policy', () => {
  const commands = (...args: Parameters<typeof adviseOnSnapshots>) =>
    adviseOnSnapshots(...args).flatMap((one) => one.commands);
  expect(commands([gone(old), gone(newest), cold(backup('x', 9))], [policyOf()])).toEqual([
    'kubectl delete raftsnapshot old new -n default',
  ]);
  expect(commands([old, copyOf(old, 3)], [policyOf({}, undefined, { name: 'q' })])).toEqual([
    'kubectl label raftsnapshots -n default -l raftsman.dev/policy=p raftsman.dev/policy=q --overwrite',
    'kubectl label raftsnapshots -n default -l raftsman.dev/copied-by=p raftsman.dev/copied-by=q --overwrite',
  ]);
  expect(commands([copyOf(old, 3)], [policyOf({ copies: [{ storeName: 'far' }] }, undefined, { name: 'q' })])).toEqual([
    'kubectl label raftsnapshots -n default -l raftsman.dev/copied-by=p raftsman.dev/copied-by=q --overwrite',
  ]);
  expect(commands([copyOf(old, 3)], [])).toEqual([]);
  expect(commands([old], [policyOf()])).toEqual([]);
  expect(commands([backup('a', 1, { status: { keptFor: 'last' } })], [])).toEqual([]);
});
