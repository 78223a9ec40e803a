/** Decides why a cluster lacks a recent backup which restores. */

import { CHANGES_ARCHIVED } from '../../../api/changes.ts';
import { type AnyCluster, hibernates } from '../../../api/cluster.ts';
import { type Condition, findCondition } from '../../../api/conditions.ts';
import { isFleet } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { awaitsFirstSnapshot, BACKUP_LOST, isRestored, troubleOf } from '../../resources/backups/cluster-backups.ts';
import { findRestorable, judgeArchive, lacksKey, newestFirst } from '../../resources/backups/restorable.ts';
import { isLasting, SKIP_SNAPSHOTS } from '../../resources/labels.ts';
import { STORE_READ_ONLY } from '../../resources/stores/store-readiness.ts';
import type { Cause, Finding, Trouble } from '../finding.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { nameWithKind, type Related } from '../related.ts';
import { findPolicyProblem, type Policy } from '../rows.ts';
import { backupLost, backupOverdue, backupsFail, storeReadOnly, takingBackup } from './backups.ts';
import { findRunTrouble } from './runs.ts';

/**
 * `runs`: those that have not ended. `recorded`: what the operator has concluded from an object that the caller does
 * not see.
 */
export function findBackupLack(
  cluster: AnyCluster,
  { runs, policies, stores }: Related,
  patience: Patience,
  recorded: Finding | undefined,
): Finding | undefined {
  const { metadata, status = {} } = cluster;
  const { formed, lastSnapshot, snapshotDueTime = status.nextSnapshotTime } = status;
  const backedUp = findCondition(status.conditions, 'BackedUp');
  const isSkipped = (metadata.annotations?.[SKIP_SNAPSHOTS] ?? 'false') !== 'false' && backedUp === undefined;
  // A cluster that has never served has no data yet, and those of a hibernating one do not change.
  if (!formed || !isLasting(cluster) || isSkipped) return undefined;
  const failure = backedUp && findFailure(cluster, backedUp, policies);
  if (failure || hibernates(cluster)) return failure;
  const lateMs = limitsMs.lateSnapshot + (snapshotDueTime === undefined ? limitsMs.unscheduled : 0);
  if (lastSnapshot && !patience.hasRunOut(lateMs, snapshotDueTime ?? lastSnapshot.time)) return undefined;
  const taking = runs.filter((run) => run.kind === 'RaftSnapshot' && run.spec.copyOf === undefined);
  const troubles = taking.map((run) => findRunTrouble(run, patience));
  const underway =
    taking.length === 0
      ? policies.find((policy) => owesSnapshot(policy, cluster, patience))
      : taking.find((_, at) => troubles[at] === undefined);
  if (underway) return takingBackup.describe(nameWithKind(underway));
  if (recorded?.id === takingBackup.id) return recorded;
  const [stuck] = troubles;
  return stuck ? backupOverdue.whileStuck(cluster, stuck) : backupOverdue.describe(cluster, stores);
}

/**
 * A policy takes its first snapshot at once, one after a restore, and one for its changes to build on. It first waits
 * for the pod that archives them.
 */
function owesSnapshot(policy: Policy, cluster: AnyCluster, patience: Patience): boolean {
  if (policy.kind !== 'RaftSnapshotPolicy' || policy.spec.suspend) return false;
  const { clusterId, conditions } = cluster.status ?? {};
  const { reason = '', lastTransitionTime } = findCondition(policy.status?.conditions, CHANGES_ARCHIVED) ?? {};
  const isOwed =
    (!isFleet(policy) && awaitsFirstSnapshot(policy)) ||
    ['Starting', 'NeedsSnapshot'].includes(reason) ||
    (isRestored(cluster) && policy.status?.restoredClusterId !== clusterId);
  const servesSince = findCondition(conditions, 'Available')?.lastTransitionTime;
  return (
    isOwed && !patience.hasRunOut(limitsMs.step, servesSince, lastTransitionTime, policy.metadata.creationTimestamp)
  );
}

function findFailure(cluster: AnyCluster, backedUp: Condition, all: Related['policies']): Trouble | undefined {
  const { status, reason, message } = backedUp;
  // A policy needs a moment to see that the cluster has formed.
  if (status !== 'False' || reason === 'ClusterNotReady') return undefined;
  const policies = all.filter((policy) => policy.kind === 'RaftSnapshotPolicy');
  const quoted = policies.flatMap((policy): Cause[] => {
    const trouble = policy.spec.suspend ? undefined : troubleOf(policy);
    return [
      ...(trouble && trouble === findPolicyProblem(policy) ? [`problem/${nameWithKind(policy)}` as const] : []),
      ...(trouble?.reason === 'RunsFail' ? [`failure/${policy.metadata.name}` as const] : []),
    ];
  });
  const tells: Cause[] = ['backups', ...quoted];
  if (reason === BACKUP_LOST) return { ...backupLost.describe(cluster, message), tells };
  if (reason === STORE_READ_ONLY) return { ...storeReadOnly.describe(cluster, message), tells };
  return { ...backupsFail.describe(cluster, backedUp, policies), tells };
}

/** An archive that no encryption key opens may be the cause of `lack`. */
export function blameLackingKey(
  cluster: AnyCluster,
  snapshots: readonly RaftSnapshot[],
  lack: Finding | undefined,
): Finding | undefined {
  if (!snapshots.some(lacksKey)) return lack;
  const [newest] = snapshots
    .filter((snapshot) => snapshot.spec.copyOf === undefined && judgeArchive(snapshot))
    .sort(newestFirst);
  if (newest === undefined || !lacksKey(newest) || findRestorable(snapshots).has(newest)) return lack;
  // Without a policy, an older snapshot would pass for a recent backup, while restores of the newest fail.
  const lost = lack ?? backupLost.withoutKey(cluster, newest);
  const isEffect = lost.id === backupLost.id || (lost.id === backupOverdue.id && lost.about === undefined);
  return isEffect ? { ...lost, follows: [...(lost.follows ?? []), `archive/${newest.metadata.name}`] } : lost;
}
