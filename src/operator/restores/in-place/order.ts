/**
 * Whether a restore that has not begun would still replace the data that its author had before them. It may have waited
 * for days, or a GitOps tool may have created it once more.
 *
 * The cluster remembers the names and sources of its last 32 restores. So do the members' claims, in case the
 * RaftCluster is created again on them.
 */

import { hasDamagedData, hasLostAllData } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { targetName } from '../../../api/restore.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { Live } from '../../../kube/objects.ts';
import { isOfRecovery } from '../../resources/replacement/kept-aside.ts';
import { holderName } from '../../resources/replacement/lock.ts';
import { formatRestoreQuestion, REBUILD } from '../../resources/replacement/question.ts';
import { readNotedRestores } from '../../resources/replacement/restores-note.ts';
import { notFound } from '../../resources/words/not-found.ts';
import { hashOf } from '../../runtime/manifests.ts';
import type { Obstacle, WithCluster } from '../existing-cluster/existing-cluster.ts';
import { explainLongWait } from './long-wait.ts';

/** A tool that applies a cluster and its restore together may create them in any order. */
const TOGETHER_MS = 60_000;
/** Within this time no user deletes a cluster and creates it again. */
const AT_ONCE_MS = 2_000;
/** The clock of the restore's author may be ahead by this much. */
const AHEAD_MS = 5_000;

export function explainMissingCluster(restore: Live<RaftRestore>): Obstacle {
  const name = targetName(restore);
  if (restore.status?.orderedFor)
    return {
      reason: 'ClusterDeleted',
      message: `RaftCluster "${name}" was deleted while this restore waited. For a new cluster of that name, create another RaftRestore`,
      isFinal: true,
    };
  return {
    reason: 'ClusterNotFound',
    message: `spec.target.cluster.name: ${notFound('RaftCluster', { ...restore.metadata, name })}. To create it from the snapshot, use spec.target.newCluster in another RaftRestore`,
  };
}

/** Why the restore must never begin. */
export function outdatedOrder(observed: WithCluster, now: Date): Obstacle | undefined {
  const { restore, target, recoveries = [] } = observed;
  const creationTimestamp = observed.restore.metadata.creationTimestamp;
  const { time } = restore.spec.source.moment ?? {};
  if (time !== undefined && Date.parse(time) > now.getTime() + AHEAD_MS)
    return {
      reason: 'MomentInFuture',
      message: `spec.source.moment.time: ${time} is in the future: it is ${timestamp(now)} now. Check the time zone, and create another RaftRestore`,
      isFinal: true,
    };
  const begun = recoveries.find(({ status }) => (status?.startTime ?? '') > creationTimestamp);
  const recorded = target.status?.keptAside?.find(
    (kept) =>
      isOfRecovery(kept) &&
      kept.since > creationTimestamp &&
      !recoveries.some(({ metadata }) => metadata.uid === kept.uid),
  );
  const recovery = begun ? holderName(begun) : recorded?.record;
  if (recovery === undefined) return undefined;
  return {
    reason: 'ClusterRecovered',
    message: `${recovery} began while this restore waited, so RaftCluster "${target.metadata.name}" has other data than those that the restore was made for. If you still want it, create another RaftRestore`,
    isFinal: true,
  };
}

/** Asks the user, if the restore may not be what they want any more. */
export function questionOf(observed: WithCluster): Obstacle | undefined {
  const { restore, target } = observed;
  const ofOrder = explainRisk(observed);
  const isLost = hasLostAllData(target);
  const ofWait = isLost ? undefined : explainLongWait(observed);
  const risk = [ofOrder, ofWait, explainDiskRisk(observed)].filter(Boolean).join('. Also, ') || undefined;
  // An answer from before the loss or the wait does not accept it.
  const news = isLost ? [REBUILD] : ofWait ? [restore.status?.longWaitSince] : [];
  const facts = [restore.metadata.uid, target.metadata.uid, target.status?.lineage, ...news];
  const acknowledge = `${isLost && !ofOrder ? REBUILD : 'replace-'}${hashOf(facts).slice(0, 6)}`;
  if (risk === undefined || restore.spec.acknowledge === acknowledge) return undefined;
  const words = `${risk}. Nothing was changed: delete this RaftRestore if you do not want it.`;
  const message = formatRestoreQuestion(restore, words, acknowledge);
  return { reason: 'NeedsAcknowledgement', message, acknowledge };
}

function explainDiskRisk({ restore, target }: WithCluster): string | undefined {
  const cluster = `RaftCluster "${target.metadata.name}"`;
  if (hasDamagedData(target))
    return `the data of the only member of ${cluster} are damaged. This restore starts it with a backup, so later writes are lost. The damaged files stay on its volume for spec.target.cluster.undoHours`;
  if (hasLostAllData(target))
    return `no member of ${cluster} has its data any more. This restore starts them with a backup, so later writes are lost, also if a volume comes back`;
  return restore.spec.acknowledge?.startsWith(REBUILD)
    ? `${cluster} has its data again, which this restore would replace`
    : undefined;
}

function explainRisk(observed: WithCluster): string | undefined {
  const { restore, target } = observed;
  const { metadata, spec, status } = restore;
  const { pastRestores = [], keptAside = [], lineage = 1, autoRestore } = target.status ?? {};
  const cluster = `RaftCluster "${target.metadata.name}"`;
  const source = hashOf(spec.source);
  const namesake = [...readNotedRestores(observed.disks), ...pastRestores].findLast(
    (past) => past.name === metadata.name && past.source === source,
  );
  if (namesake)
    return `a RaftRestore with this name and source has replaced the data of ${cluster} already, at ${namesake.time}. This one would take the cluster back again, and all writes since then would go`;
  if (autoRestore?.restoreName === metadata.name)
    return `a RaftRestore with this name has given ${cluster} its first data. This one would take the cluster back, and later writes would go`;
  if (isLaterCluster(observed)) return `${cluster} was created after this restore, which would replace all its data`;
  const last = pastRestores.at(-1);
  const { undoOf } = spec.source;
  const undone = pastRestores.findLast(({ name }) => name === undoOf);
  if (undone && undone !== last && keptAside.some(({ uid }) => uid === undone.uid))
    return `RaftRestore "${last?.name}" has replaced the data of ${cluster} again after "${undoOf}". This one would take the cluster back to before both`;
  const undoesLast = last?.lineage === lineage && last === undone;
  // The operator may have seen this restore only after the other one had begun.
  const isSame =
    lineage === status?.orderedFor?.lineage && (last?.time ?? '') <= observed.restore.metadata.creationTimestamp;
  if (isSame || undoesLast) return undefined;
  const by = last?.lineage === lineage ? `RaftRestore "${last.name}"` : 'another restore or a recovery';
  return `${by} has replaced the data of ${cluster} while this restore waited. This one would replace them again`;
}

/** Whether the cluster is so much newer than the restore that an earlier one of its name may have been meant. */
function isLaterCluster({ restore, target }: WithCluster): boolean {
  const createdAt = Date.parse(target.metadata.creationTimestamp);
  // This is when an operator first looked at the restore. If that was before this cluster, it has found none.
  const { lastTransitionTime = '' } = findCondition(restore.status?.conditions, 'Complete') ?? {};
  const lookedAt = Date.parse(lastTransitionTime);
  const orderedAt = Date.parse(restore.metadata.creationTimestamp);
  // A late look proves nothing: a user may have deleted the cluster in between.
  const hadNone = lookedAt < createdAt && lookedAt - orderedAt <= AT_ONCE_MS;
  return createdAt - orderedAt > (hadNone ? TOGETHER_MS : AT_ONCE_MS);
}
