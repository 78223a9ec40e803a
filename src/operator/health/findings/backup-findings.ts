/** Whether a cluster has a recent backup that restores. */
import { CHANGES_ARCHIVED } from '../../../api/changes.ts';
import { type AnyCluster, hibernates } from '../../../api/cluster.ts';
import { type Condition, findCondition } from '../../../api/conditions.ts';
import { type RaftSnapshot, STORED } from '../../../api/snapshot.ts';
import { BACKUP_LOST, isRestored, troubleOf } from '../../resources/backups/cluster-backups.ts';
import { describeFault, isMarkedMissing, judgeArchive, newestFirst } from '../../resources/backups/restorable.ts';
import { isLasting, SKIP_SNAPSHOTS } from '../../resources/labels.ts';
import { STORE_READ_ONLY } from '../../resources/stores/store-readiness.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../cluster-state.ts';
import type { Cause, Finding, Trouble } from '../finding.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { nameWithKind, type Own, type Related } from '../related.ts';
import { findPolicyProblem, type Policy } from '../rows.ts';
import type { Run } from '../run-state.ts';
import { blameStoresOf } from '../store-troubles.ts';
import { byKindAndName, findRunTrouble } from './run-findings.ts';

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
  const lack = lastSnapshot ? 'The backup is overdue' : 'No backup';
  const taking = runs.filter((run) => run.kind === 'RaftSnapshot' && run.spec.copyOf === undefined);
  const troubles = taking.map((run) => findRunTrouble(run, patience));
  const underway =
    taking.length === 0
      ? policies.find((policy) => owesSnapshot(policy, cluster, patience))
      : taking.find((_, at) => troubles[at] === undefined);
  if (underway) return { id: 'TakingBackup', title: 'Taking a backup', message: '', about: nameWithKind(underway) };
  if (recorded?.id === 'TakingBackup') return recorded;
  const [stuck] = troubles;
  if (stuck) return { ...stuck, id: 'BackupOverdue', title: `${lack}. ${stuck.title}`, follows: [] };
  const skipping = cluster.status?.restoredFrom
    ? `. If this is a clone that needs none, annotate it with ${SKIP_SNAPSHOTS}=true`
    : '';
  const schedule = backedUp
    ? ''
    : `. For regular ones, create a RaftSnapshotPolicy, or resume one that is suspended${skipping}`;
  const last = lastSnapshot ? `the last good snapshot is of ${lastSnapshot.time}` : 'it has no good snapshot';
  if (stores?.length === 0)
    return {
      id: 'BackupOverdue',
      title: lack,
      message: `${last}, and you can list no store for one. Create a RaftSnapshotStore and a RaftSnapshotPolicy. This lists the fields of a store:`,
      command: 'kubectl explain raftsnapshotstore.spec',
    };
  const command = pluginCommand('snapshot', namedAs(cluster));
  return { id: 'BackupOverdue', title: lack, message: `${last}. Take one now${schedule}`, command };
}

/**
 * A policy takes a snapshot at once after a restore, and for its changes to build on. It first waits for the pod that
 * archives them.
 */
function owesSnapshot(policy: Policy, cluster: AnyCluster, patience: Patience): boolean {
  if (policy.kind !== 'RaftSnapshotPolicy' || policy.spec.suspend) return false;
  const { clusterId, conditions } = cluster.status ?? {};
  const { reason = '', lastTransitionTime } = findCondition(policy.status?.conditions, CHANGES_ARCHIVED) ?? {};
  const isOwed =
    ['Starting', 'NeedsSnapshot'].includes(reason) ||
    (isRestored(cluster) && policy.status?.restoredClusterId !== clusterId);
  const servesSince = findCondition(conditions, 'Available')?.lastTransitionTime;
  return isOwed && !patience.hasRunOut(limitsMs.step, servesSince, lastTransitionTime);
}

/**
 * The overlay for a rehearsal also turns off all other findings about backups. A rehearsal has never written to its
 * store, so this one is about a cluster that has got the overlay by mistake.
 */
export function findWritesWithoutBackup(cluster: AnyCluster, { runs, policies, stores }: Own): Trouble | undefined {
  const { lastSnapshot, revision = 0, clusterId } = cluster.status ?? {};
  if (policies.some(({ kind, spec }) => kind === 'RaftSnapshotPolicy' && !spec.suspend)) return undefined;
  const last = runs
    .filter((run) => run.kind === 'RaftSnapshot')
    .find((snapshot) => snapshot.metadata.name === lastSnapshot?.name);
  const store = stores.find(({ metadata, spec }) => spec.readOnly && metadata.name === last?.spec.storeName);
  if (!store || last?.status?.clusterId !== clusterId || revision <= (last?.status?.revision ?? revision))
    return undefined;
  return {
    id: 'StoreReadOnly',
    title: READ_ONLY_TITLE,
    message: `store ${store.metadata.name} has its backups, and spec.readOnly. Clients have written since the last snapshot. If the overlay for a rehearsal has reached this cluster by mistake, apply its own manifests again`,
    command: kubectlCommand('edit', store.kind, namedAs(store)),
    about: nameWithKind(store),
  };
}

const READ_ONLY_TITLE = 'No new backups: the store is read-only';

function findFailure(cluster: AnyCluster, backedUp: Condition, all: Related['policies']): Trouble | undefined {
  const { status, reason, message } = backedUp;
  // A policy needs a moment to see that the cluster has formed.
  if (status !== 'False' || reason === 'ClusterNotReady') return undefined;
  const named = namedAs(cluster);
  const hasOne = cluster.status?.lastSnapshot !== undefined;
  const policies = all.filter((policy) => policy.kind === 'RaftSnapshotPolicy');
  const quoted = policies.flatMap((policy): Cause[] => {
    const trouble = policy.spec.suspend ? undefined : troubleOf(policy);
    return [
      ...(trouble && trouble === findPolicyProblem(policy) ? [`problem/${nameWithKind(policy)}` as const] : []),
      ...(trouble?.reason === 'RunsFail' ? [`failure/${policy.metadata.name}` as const] : []),
    ];
  });
  const tells: Cause[] = ['backups', ...quoted];
  if (reason === BACKUP_LOST) {
    const title = hasOne ? 'The newest backup cannot be restored' : 'No backup can be restored';
    return { id: 'BackupLost', title, message, command: pluginCommand('snapshots', named), tells };
  }
  const listStores = `kubectl get raftsnapshotstores -n ${named.namespace}`;
  if (reason === STORE_READ_ONLY)
    return {
      id: 'StoreReadOnly',
      title: READ_ONLY_TITLE,
      message: `${message}. Unless this is a rehearsal, remove that field, or name another store`,
      command: listStores,
      tells,
    };
  const title = hasOne ? 'Backups fail' : 'No backup: snapshots fail';
  if (reason === 'StoreNotFound')
    return {
      id: 'BackupsFail',
      title,
      message: `${message}. Apply the store's manifest again, or name one of these in the policy:`,
      command: listStores,
      tells,
    };
  return {
    id: 'BackupsFail',
    title,
    message,
    command: reason === 'StoreNotReady' ? listStores : pluginCommand('logs', named),
    ...blameStoresOf(policies, message),
    tells,
  };
}

/** A bad archive explains why a backup lacks, so it comes first unless the policy has a trouble of its own. */
export function listBackupFindings(cluster: AnyCluster, runs: readonly Run[], lack: Finding | undefined) {
  const isFailing = findCondition(cluster.status?.conditions, 'BackedUp')?.status === 'False';
  const bad = findBadArchive(runs);
  return [...(isFailing ? [lack, bad] : [bad, lack]), findMissingArchives(cluster, runs)];
}

const listNewest = (runs: readonly Run[], counts: (snapshot: RaftSnapshot) => boolean): RaftSnapshot[] =>
  runs
    .filter((run): run is RaftSnapshot => run.kind === 'RaftSnapshot' && counts(run))
    .sort((a, b) => newestFirst(a, b) || byKindAndName(a, b));

/** Newer snapshots do not end this trouble: what has deleted one archive may delete the next. */
function findMissingArchives(cluster: AnyCluster, runs: readonly Run[]): Trouble | undefined {
  const missing = listNewest(runs, (snapshot) => judgeArchive(snapshot) === 'Missing');
  const [newest] = missing;
  return (
    newest && {
      id: 'ArchiveMissing',
      title: missing.length === 1 ? 'An archive is missing' : `${missing.length} archives are missing`,
      message: `RaftSnapshot "${newest.metadata.name}": ${findCondition(newest.status?.conditions, STORED)?.message}`,
      command: pluginCommand('snapshots', namedAs(cluster)),
      about: nameWithKind(newest),
      tells: [`archive/${newest.metadata.name}`],
    }
  );
}

/** The status of a cluster does not say that one of its archives has failed verification. */
export function findBadArchive(runs: readonly Run[]): Trouble | undefined {
  const [newest] = listNewest(runs, (snapshot) => describeFault(snapshot) !== undefined && !isMarkedMissing(snapshot));
  return (
    newest && {
      id: 'ArchiveBad',
      title: 'A backup is bad',
      message: `RaftSnapshot "${newest.metadata.name}": ${describeFault(newest)}`,
      command: kubectlCommand('describe', newest.kind, namedAs(newest)),
      about: nameWithKind(newest),
      tells: [`archive/${newest.metadata.name}`],
    }
  );
}
