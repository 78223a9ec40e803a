/** A verification without a result, from the plan of its tries to what the screens say. */
import { describe, expect, test } from '@jest/globals';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { planVerification } from '../../../../src/operator/backups/verification/verification-plan.ts';
import { markWanted, provenGood } from '../../../../src/operator/backups/verification/verification-status.ts';
import type { VerificationObserved } from '../../../../src/operator/backups/verification/verification-types.ts';
import { changesHealth } from '../../../../src/operator/health/health.ts';
import { judgeArchive } from '../../../../src/operator/resources/backups/restorable.ts';
import { VERIFIED_SNAPSHOT, VERIFY } from '../../../../src/operator/resources/labels.ts';
import { findContradiction, readScreens } from '../../health/screens.ts';
import { backup, marked } from '../../resources/backups.ts';
import {
  clusterOf,
  condition,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  meta,
  now,
  ownerOf,
  policyOf,
  restoreOf,
  settings,
  storeOf,
} from '../../resources/objects.ts';

type Snapshot = Live<RaftSnapshot>;
type Seen = Partial<VerificationObserved>;
/** What the operator sees, some minutes after the verification became due. */
type Look = readonly [minutes: number, seen?: Seen];

const at = (minutes: number) => new Date(now.getTime() + minutes * 60_000);

function wanted(mode: 'Restore' | 'Checksum' = 'Restore', name = 'n', minutes = 0): Snapshot {
  const snapshot = backup(name, 0.1 - minutes / 60);
  return { ...snapshot, status: markWanted(snapshot, mode, at(minutes)) };
}

function follow(first: Snapshot, ...looks: readonly Look[]): Snapshot {
  const policy = policyOf({ verification: { mode: first.status?.verification?.running?.mode } });
  const usual = { cluster: clusterOf(), store: storeOf(), policy, jobs: [], pods: [], full: false, settings };
  let snapshot = first;
  for (const [minutes, seen] of looks) {
    const { actions } = planVerification({ ...usual, snapshot, ...seen }, at(minutes));
    snapshot = { ...snapshot, status: actions.findLast((one) => one.kind === 'status')?.status ?? snapshot.status };
  }
  return snapshot;
}

function restore(reason: string, message: string): Seen {
  const end = ['Failed', 'Rejected'].includes(reason) && { completionTime: timestamp(now) };
  const made = restoreOf(
    { snapshotName: 'n' },
    { conditions: [condition('Complete', 'False', reason, message)], ...end },
  );
  const ownerReferences = [ownerOf('RaftSnapshot', 'n')];
  return { restore: { ...made, metadata: meta('proof-n', { ownerReferences, creationTimestamp: timestamp(now) }) } };
}

const testCluster = (status: object): Seen => ({
  target: clusterOf('proof-n', {}, status, { labels: { [VERIFIED_SNAPSHOT]: 'n' } }),
});
const member = (obstacle: string, message: string): Seen => ({
  ...restore('Restoring', message),
  ...testCluster({ members: [{ name: 'proof-n-0', ready: false, obstacle }] }),
});

function endedJob(minutes: number, code: string): Seen {
  const made = jobOf('proof-n', ownerOf('RaftSnapshot', 'n'), failedJob());
  const job = { ...made, metadata: { ...made.metadata, creationTimestamp: timestamp(at(minutes)) } };
  const error = { code, message: 'the Job says why', permanent: false };
  return { jobs: [job], pods: [endedPod(job, JSON.stringify({ error }), 1)] };
}

function sceneOf(...runs: readonly Snapshot[]) {
  const conditions = [condition('Ready', 'True', 'MembersReady'), condition('BackedUp', 'True', 'SnapshotsGood')];
  const status = { ...formedStatus, conditions, lastSnapshot: { name: 'n', time: timestamp(now) } };
  const policies = [policyOf({ verification: { mode: 'Restore' } })];
  return [clusterOf('c', {}, status), { runs, policies, stores: [storeOf()] }, now.getTime()] as const;
}

const healthOf = (...runs: readonly Snapshot[]) => readScreens(...sceneOf(...runs)).health.state;
const deleted = restore('Failed', 'its cluster was deleted');
const refusedDisk = member('PodRefused', 'exceeded quota');
const timedOut = () => follow(wanted(), [0], [60, refusedDisk]);
const passed = (snapshot: Snapshot, minutes: number) => ({
  ...snapshot,
  status: provenGood(snapshot, 'Restored', 'it is good', at(minutes)),
});

// biome-ignore format: a table
test.each<[string, Snapshot, readonly Look[], cause: string]>([
  ['a quota refuses its disk', wanted(), [[0], [60, refusedDisk]], 'exceeded quota'],
  ['admission refuses its pod', wanted(), [[0], [60, member('PodRefused', 'lacks the label team')]], 'lacks the label team'],
  ['its claim gets no volume, and the operator sees that late', wanted(), [[0], [600, member('Unschedulable', 'unbound claim')]], 'unbound claim'],
  ['its cluster is refused, and the operator sees that late', wanted(), [[0], [600, restore('ClusterRefused', 'a webhook says no')]], 'a webhook says no'],
  ['the archive does not fit its disk', wanted(), [[0], [1, restore('Rejected', 'no member could hold them')]], 'no member could hold them'],
  ['it takes too long', wanted(), [[0], [60, restore('Restoring', 'the member fetches')]], 'not finished within 60 minutes'],
  ['it is interrupted again and again', wanted(), [[0], [5, deleted], [10], [15, deleted]], 'its cluster was deleted'],
  ['its RaftRestore is refused', wanted(), [[0], [10, { refused: 'too many restores' }]], 'too many restores'],
  ['the cluster of an earlier try stays', wanted(), [[60, testCluster({})]], 'kubectl delete raftcluster proof-n'],
  ['other objects have its name', wanted(), [[60, { leftovers: ['secret/proof-n-ca'] }]], 'secret/proof-n-ca'],
  ['its Job for the changes is refused', wanted(), [[10, { policy: policyOf({ changes: {}, verification: { mode: 'Restore' } }), refused: 'too many Jobs' }]], 'too many Jobs'],
  ['the Job for a checksum is refused', wanted('Checksum'), [[0], [10, { refused: 'too many Jobs' }]], 'too many Jobs'],
  ['the Job for a checksum runs out of time', wanted('Checksum'), [[0], [60, endedJob(0, 'DeadlineExceeded')]], 'DeadlineExceeded'],
  ['Jobs for a checksum keep failing', wanted('Checksum'), [[5], [6, endedJob(5, 'X')], [20, endedJob(15, 'X')]], 'the Job says why'],
])('a verification needs a person if %s, and its archive still counts', (_, first, looks, cause) => {
  const snapshot = follow(first, ...looks);
  const { health, details, status, check, silence } = readScreens(...sceneOf(snapshot));
  expect(health.state).toBe('NeedsYou');
  const quoting = [status, JSON.stringify(check), JSON.stringify(details.troubles)];
  expect(quoting.map((text) => text.split(cause).length - 1)).toEqual([1, 1, 1]);
  const added = check.problems - readScreens(...sceneOf(first)).check.problems;
  expect([judgeArchive(snapshot), added, silence !== undefined]).toEqual(['Good', 1, true]);
  expect(check.lines.data?.command).toBeUndefined();
  expect(changesHealth(first, snapshot, now.getTime())).toBe(true);
  expect(findContradiction(...sceneOf(snapshot))).toBeUndefined();
});

// biome-ignore format: a table
test.each<[string, Snapshot, readonly Look[]]>([
  ['waits for its turn', wanted(), [[600, { full: true }]]],
  ['has time left to get its disk', wanted(), [[0], [59, refusedDisk]]],
  ['was interrupted once', wanted(), [[0], [30, deleted]]],
  ['was interrupted twice within minutes', wanted(), [[0], [1, deleted], [2], [3, deleted]]],
  ['has lost its member once', wanted(), [[0], [60, { ...restore('Restoring', 'no data'), ...testCluster({ quorumLoss: {} }) }]]],
  ['has timed out while no operator ran', wanted(), [[0], [600, restore('Verifying', 'it is read')]]],
  ['is refused for a moment', wanted(), [[0], [9, { refused: 'too many restores' }]]],
  ['waits a moment for the cluster of its last try', wanted(), [[0], [30, deleted], [61, testCluster({})]]],
  ['has one failed Job, however long ago', wanted('Checksum'), [[60], [61, endedJob(60, 'X')], [100, endedJob(60, 'X')]]],
])('a verification that %s wakes no one', (_, first, looks) => {
  expect(healthOf(follow(first, ...looks))).toBe('Healthy');
});

describe('a restore test that cannot run', () => {
  test('is reported during its next try, and while a newer snapshot is tested', () => {
    const again = follow(timedOut(), [120], [121, restore('Restoring', 'it starts')]);
    expect(again.status?.conditions?.at(-1)).toMatchObject({ reason: 'Proving' });
    expect(readScreens(...sceneOf(again, wanted('Restore', 'newer', 100))).status).toContain('exceeded quota');
  });

  test('is no longer reported once it passes, or a later restore test does', () => {
    expect(healthOf(passed(timedOut(), 130))).toBe('Healthy');
    expect(healthOf(timedOut(), passed(wanted('Restore', 'other'), 61))).toBe('Healthy');
    expect(healthOf(timedOut(), passed(wanted('Restore', 'other'), 59))).toBe('NeedsYou');
    expect(healthOf(timedOut(), passed(wanted('Checksum', 'other'), 61))).toBe('NeedsYou');
    const other = wanted('Restore', 'other');
    expect(changesHealth(other, passed(other, 61), now.getTime())).toBe(true);
  });

  test('is not reported beside its missing archive', () => {
    const { troubles } = readScreens(...sceneOf(marked(timedOut(), 'Missing'))).details;
    expect(troubles.map(({ title }) => title)).toEqual(['An archive is missing']);
  });

  test('is tried at once after the command that HEALTH advises', () => {
    const failed = timedOut();
    expect(readScreens(...sceneOf(failed)).health.command).toBe('kubectl raftsman verify c -n default n');
    const asked = { ...failed, metadata: { ...failed.metadata, annotations: { [VERIFY]: 'Restore now' } } };
    const begun = follow(asked, [61], [61]);
    expect(begun.status?.verification).toMatchObject({ request: 'Restore now', running: { tried: timestamp(at(61)) } });
    expect(healthOf(begun)).toBe('NeedsYou');
  });

  test('ends when neither its policy nor an annotation asks for it', () => {
    const failed = timedOut();
    const ended = follow(failed, [61, { policy: policyOf() }]);
    expect([ended.status?.verification?.running, healthOf(ended)]).toEqual([undefined, 'Healthy']);
    const asked = { ...failed, metadata: { ...failed.metadata, annotations: { [VERIFY]: 'Restore' } } };
    expect(healthOf(follow(asked, [61, { policy: undefined }]))).toBe('NeedsYou');
  });
});
