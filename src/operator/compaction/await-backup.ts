/**
 * Decides whether an urgent compaction first waits for an interim snapshot. Without archived changes, the revisions
 * that it deletes may be the only copy of good values.
 */
import type { RaftCompaction } from '../../api/compaction.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import type { Live } from '../../kube/objects.ts';
import { usesWithKey } from '../resources/backups/restorable.ts';
import { continueSeries } from '../resources/backups/snapshot-series.ts';
import { findTarget } from './compaction-work.ts';
import { isPressed, newestRevision, type SpaceObserved } from './near-quota-plan.ts';

export interface BackupsSeen extends Pick<SpaceObserved, 'cluster' | 'answers' | 'samples' | 'archiving'> {
  readonly policies: readonly RaftSnapshotPolicy[];
  /** Without copies, which read no member. */
  readonly snapshots: readonly Live<RaftSnapshot>[];
}

/** The name of the policy whose snapshot the run waits for. */
export function findAwaitedPolicy(run: Live<RaftCompaction>, seen: BackupsSeen, now: Date): string | undefined {
  const { metadata, spec, status } = run;
  const mayWait = spec.urgentBecause !== undefined && status?.compactedAt === undefined;
  if (!mayWait || seen.archiving.length > 0 || isPressed(seen)) return undefined;
  const target = findTarget(spec, newestRevision(seen.answers), seen.samples, now);
  // One try is enough, whatever becomes of it. Until it has begun, the run's lock would hold it up.
  const isEnough = (snapshot: Live<RaftSnapshot>) =>
    (snapshot.status?.startTime ?? snapshot.status?.completionTime ?? '') >= metadata.creationTimestamp ||
    (usesWithKey(snapshot).restores &&
      snapshot.status?.clusterId === seen.cluster.status?.clusterId &&
      (snapshot.status?.revision ?? 0) >= target);
  if (target === 0 || seen.snapshots.some(isEnough)) return undefined;
  return chooseSaver(seen.policies, now, metadata.creationTimestamp)?.metadata.name;
}

/**
 * Undefined while no policy has a ready store, and during the pause between two such snapshots. A pause that began at
 * `since` or later does not count: it follows the very snapshot that is awaited, which the cache may not show yet.
 */
export function chooseSaver(
  policies: readonly RaftSnapshotPolicy[],
  now: Date,
  since?: string,
): RaftSnapshotPolicy | undefined {
  const [policy] = policies
    .filter(
      ({ metadata, spec, status }) =>
        isTrue(status?.conditions, 'Ready') && !spec.suspend && !metadata.deletionTimestamp,
    )
    .sort((a, b) => a.metadata.name.localeCompare(b.metadata.name));
  const series = policy?.status?.snapshotsNearQuota;
  const isOwn = series && since && series.lastTime >= since;
  return !isOwn && continueSeries(series, [], now).notBefore > now ? undefined : policy;
}

export const awaitsBackup = ({ status }: RaftCompaction): boolean =>
  findCondition(status?.conditions, 'Complete')?.reason === 'WaitingForBackup';
