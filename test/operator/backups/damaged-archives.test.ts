import { expect, test } from '@jest/globals';
import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { planMakeUp } from '../../../src/operator/backups/policy/make-up.ts';
import { failuresOf } from '../../../src/operator/backups/policy/policy-failures.ts';
import { markWanted, provenGood } from '../../../src/operator/backups/verification/verification-status.ts';
import { backedUp } from '../../../src/operator/resources/backups/cluster-backups.ts';
import { isSound } from '../../../src/operator/resources/backups/restorable.ts';
import { findNextPlace } from '../../../src/operator/restores/put-back/older-data.ts';
import { backup, copyOf, hoursAgo, marked, refuted } from '../resources/backups.ts';
import { clusterOf, now, policyOf, restoreOf } from '../resources/objects.ts';

const [monday, tuesday] = [backup('monday', 25), backup('tuesday', 1)];

test.each([
  ['ArchiveDamaged', true],
  ['ArchiveChanged', true],
  ['ArchiveMissing', true],
  ['DataDiffer', true],
  ['KeysMissing', false],
  ['StaysSealed', false],
])('after a verification with %s, the newest backup is lost and replaced: %s', (reason, isReplaced) => {
  const policy = policyOf({}, { lastSuccessfulTime: hoursAgo(1) });
  const runs = [monday, refuted(tuesday, reason)];
  expect(planMakeUp({ policy, runs }, now, failuresOf(policy.status, runs, now))?.isDue ?? false).toBe(isReplaced);
  expect(backedUp({ cluster: clusterOf(), policies: [policy], snapshots: runs }, 'cafe', now)?.reason).toBe(
    isReplaced ? 'BackupLost' : 'SnapshotsGood',
  );
});

test('a note of damage counts until a verification has succeeded', () => {
  const noted = backup('found', 1, { status: { damaged: true } });
  const statuses = [noted.status, markWanted(noted, 'Checksum', now), provenGood(noted, 'ChecksumRight', '', now)];
  expect(statuses.map((status) => isSound({ ...noted, status }))).toEqual([false, false, true]);
});

function listSearched(snapshots: readonly Live<RaftSnapshot>[], putBack: object = {}): string[] {
  const order = restoreOf({ moment: { clusterName: 'c', time: hoursAgo(0) } });
  const restore = { ...order, spec: { ...order.spec, target: { objects: {} } } };
  const failure = { code: 'ARCHIVE_OBJECT_MISSING', message: '', isOfStore: true };
  const next = findNextPlace({ restore, snapshots } as never, putBack as never, failure);
  return next ? [next.changes.olderSnapshot!.name, ...listSearched(snapshots, next.changes)] : [];
}

test.each([
  ['good', tuesday, 'tuesday'],
  ['missing', marked(tuesday, 'Missing'), 'tuesday-far'],
  ['cold', marked(tuesday, 'Cold'), 'tuesday-far'],
  ['damaged', refuted(tuesday), 'tuesday-far'],
])('an undelete reads a readable archive of each day if the newest is %s', (_, newest, first) => {
  expect(listSearched([monday, newest, copyOf(tuesday, 1)])).toEqual([first, 'monday']);
});
