/** Whether the name of the new cluster is free, and which cluster has it. */

import { awaitsData, type RaftCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { type RaftRestore, targetName } from '../../../api/restore.ts';
import type { Live } from '../../../kube/objects.ts';
import type { RunExplanation } from '../../resources/conditions/run-reasons.ts';
import { RESTORE, RESTORE_UID } from '../../resources/labels.ts';
import { DISK, ordinalOf } from '../../resources/names.ts';
import type { RestoreObserved } from '../restore-types.ts';
import { newClusterOf } from './new-cluster-types.ts';
export interface Taken extends RunExplanation {
  readonly final: boolean;
}

/** What is in the way of the cluster to be created. If that is already being deleted, the restore waits. */
export function takenTarget({ restore, target, disks }: RestoreObserved): Taken | undefined {
  const { name } = newClusterOf(restore);
  if (target && !isOfRestore(restore, target)) {
    const { deletionTimestamp, finalizers = [] } = target.metadata;
    if (deletionTimestamp !== undefined) return describeTerminating(`RaftCluster "${name}"`, finalizers);
    if (awaitsData(target)) {
      const message = `spec.target.newCluster.name: RaftCluster "${name}" exists, and waits for its data. To give it these, use spec.target.cluster in a new RaftRestore`;
      return { final: true, reason: 'TargetExists', message };
    }
    const never = 'a restore never touches an existing cluster';
    return {
      final: true,
      reason: 'TargetExists',
      message: isOfNamesake(restore, target)
        ? `spec.target.newCluster.name: RaftCluster "${name}" ${EARLIER}, and ${never}. The operator cannot tell whether its data were compared with the archive: check them before you use it. To restore again, choose another name in a new RaftRestore`
        : `spec.target.newCluster.name: RaftCluster "${name}" exists, and ${never}. Choose another name in a new RaftRestore. docs/recover/restore.md says how to restore under the old name`,
    };
  }
  // Disks of any ordinal are in the way: a cluster that starts from an archive accepts no disk that has data
  // (`operator/clusters/managed/objects/cluster-ownership.ts`).
  const left = target ? [] : disks.filter(({ metadata }) => ordinalOf(name, metadata.name, `${DISK}-`) !== undefined);
  if (left.length === 0) return undefined;
  const names = left.map(({ metadata }) => metadata.name).join(', ');
  if (left.every(({ metadata }) => metadata.deletionTimestamp !== undefined))
    return describeTerminating(`PersistentVolumeClaims ${names}`, [
      ...new Set(left.flatMap(({ metadata }) => metadata.finalizers ?? [])),
    ]);
  return {
    final: false,
    reason: 'TargetDisksLeft',
    message: `an earlier RaftCluster "${name}" has left its disks, and their data may be newer than the archive. To use those data, create RaftCluster "${name}" again, with as many members as before. To restore the archive instead, name another cluster in another RaftRestore; or delete PersistentVolumeClaims ${names} for good, and this restore continues`,
  };
}

/** Kubernetes deletes no object that has a finalizer: the program that added it still has to do its part. */
function describeTerminating(what: string, finalizers: readonly string[]): Taken {
  const finalizing =
    finalizers.length === 0 ? '' : `. It is held back by metadata.finalizers: ${finalizers.join(', ')}`;
  return { final: false, reason: 'TargetTerminating', message: `waiting until the old ${what} is gone${finalizing}` };
}

export function isOfRestore(restore: Live<RaftRestore>, cluster: RaftCluster): boolean {
  const uid = cluster.status?.autoRestore?.from?.restoreUid ?? cluster.metadata.annotations?.[RESTORE_UID];
  return uid === restore.metadata.uid;
}

const EARLIER = 'was created by an earlier RaftRestore of this name';

/**
 * Whether an earlier object of this restore's name has created the cluster, as when the restore itself came back from a
 * backup.
 */
function isOfNamesake(restore: Live<RaftRestore>, { metadata: { annotations } }: RaftCluster): boolean {
  return annotations?.[RESTORE] === restore.metadata.name && annotations[RESTORE_UID] !== undefined;
}

/** Describes the RaftCluster with the target's name, for a restore that does nothing about it. */
export function whatIsThere({ restore, target }: RestoreObserved): string {
  const name = targetName(restore);
  if (!target) return `there is no RaftCluster "${name}"`;
  const ready = findCondition(target.status?.conditions, 'Ready')?.message ?? 'nothing is known of its members yet';
  return `RaftCluster "${name}" exists${isOfNamesake(restore, target) ? ` and ${EARLIER}` : ''} (${ready})`;
}
