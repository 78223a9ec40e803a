/**
 * A restore into a cluster that waits for its first data. It is one into a new cluster, except that the
 * RaftCluster exists already. That takes the verified archive of one such restore.
 */
import { awaitsData, type RaftCluster } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { type RaftRestore, targetName } from '../../../api/restore.ts';
import { profileOf } from '../../../engines/register.ts';
import { orderedVersion } from '../../../engines/versions.ts';
import { controllerOf, type Live } from '../../../kube/objects.ts';
import { isAutomatic } from '../../resources/backups/first-data.ts';
import { formatRestoreQuestion } from '../../resources/replacement/question.ts';
import { findSmallestDisk } from '../../resources/space/restore-disk.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import { planEnd, planProgress, planWait } from '../restore-status.ts';
import { phrasesOfExisting, type RestorePlan } from '../restore-types.ts';
import { planSource } from '../source/verifying-archive.ts';
import { isOfRestore } from './cluster-name.ts';
import { planRestoredCluster } from './new-cluster-plan.ts';
import type { NewClusterObserved } from './new-cluster-types.ts';

/** Such a restore never replaces data, also if its cluster starts without it. */
export function isForFirstStart(restore: Live<RaftRestore>, target: Live<RaftCluster> | undefined): boolean {
  const { spec, status } = restore;
  if (spec.target.cluster === undefined || spec.source.undoOf !== undefined || status?.replacement) return false;
  return (
    isAutomatic(restore) || status?.orderedFor?.firstStart === true || (target !== undefined && awaitsData(target))
  );
}

export function planFirstStart(observed: NewClusterObserved, now: Date): RestorePlan {
  const { restore, target, snapshot } = observed;
  const { metadata, spec, status } = restore;
  const name = targetName(restore);
  const uid = isAutomatic(restore) ? controllerOf(restore)?.uid : status?.orderedFor?.uid;
  if (
    !target ||
    target.metadata.deletionTimestamp !== undefined ||
    (uid ?? target.metadata.uid) !== target.metadata.uid
  )
    return planEnd(observed, 'Failed', `RaftCluster "${name}" was deleted before this restore was complete`, now);
  if (isOfRestore(restore, target)) return planRestoredCluster(observed, status?.archive ?? {}, now);
  if (!awaitsData(target)) {
    const message = `RaftCluster "${name}" no longer waits for its first data. Nothing was changed. To replace the data that it has now, create another RaftRestore`;
    return planEnd(observed, 'Rejected', message, now);
  }
  // The snapshot waits for the cluster, which would wait for this restore.
  if (
    snapshot?.spec.clusterName === name &&
    findCondition(snapshot.status?.conditions, 'Complete')?.reason === 'ClusterNotReady'
  ) {
    const message = `RaftSnapshot "${snapshot.metadata.name}" has no archive, and cannot be taken before RaftCluster "${name}" has data. Create another RaftRestore with an older snapshot, or with a moment`;
    return planEnd(observed, 'Rejected', message, now);
  }
  const orderedFor = { uid: target.metadata.uid, lineage: 1, firstStart: true };
  const acknowledge = `start-${hashOf([metadata.uid, target.metadata.uid]).slice(0, 6)}`;
  if (mayBeLeftOver(restore, target) && spec.acknowledge !== acknowledge) {
    const facts = `this restore was created before RaftCluster "${name}" had asked for one. If it is left from an earlier day, it names old data. Nothing was changed: delete this RaftRestore if you do not want it.`;
    const question = formatRestoreQuestion(restore, facts, acknowledge);
    return planWait(observed, 'NeedsAcknowledgement', question, now, { orderedFor, acknowledge });
  }
  if (!status?.orderedFor?.firstStart || status.acknowledge !== undefined) {
    // No member has a history in which a moment could be found.
    const storeName = spec.source.moment?.storeName ?? findOnlyStore(target, observed.policyStores);
    if (spec.source.moment && storeName === undefined) {
      const message = `spec.source.moment.storeName: RaftCluster "${name}" has no data yet, and its policies do not name a single store. Name the RaftSnapshotStore in another RaftRestore`;
      return planEnd(observed, 'Rejected', message, now);
    }
    const archive = spec.source.moment && { storeName };
    const message = `RaftCluster "${name}" waits for its first data`;
    return {
      ...planProgress(observed, 'Verifying', message, now, { orderedFor, archive }),
      requeueAfterMs: REQUEUE_NOW,
    };
  }
  if (isTrue(status.conditions, 'Verified')) return { actions: [] };
  // The operator does not write to the spec, so it cannot choose a version that fits the archive.
  const { engine } = target.spec;
  const version = orderedVersion(engine, profileOf(engine.type));
  const phrases = { ...phrasesOfExisting, next: 'the members start with these data' };
  const disk = findSmallestDisk(target, observed.disks);
  return planSource(observed, { name, spec: { ...target.spec, engine: { ...engine, version } }, disk, phrases }, now);
}

/** Among the stores of several policies, a guess could take older data. */
const findOnlyStore = ({ spec }: RaftCluster, policyStores: readonly string[] = []): string | undefined =>
  spec.autoRestore?.storeName ?? (new Set(policyStores).size === 1 ? policyStores[0] : undefined);

/** A RaftRestore that stays in Git is applied again with the cluster. */
function mayBeLeftOver(restore: Live<RaftRestore>, { status }: RaftCluster): boolean {
  const { askedTime } = status?.autoRestore ?? {};
  return !isAutomatic(restore) && (askedTime === undefined || restore.metadata.creationTimestamp < askedTime);
}
