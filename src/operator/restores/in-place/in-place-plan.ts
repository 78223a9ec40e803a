/**
 * A restore into an existing cluster, until it begins: what the cluster is to hold is found and verified, all that
 * could keep the restore from ending is asked, and a snapshot is taken of what the cluster holds. Until then clients
 * notice nothing, and nothing has changed.
 */

import { hasLostAllData, type RaftCluster } from '../../../api/cluster.ts';
import { storeNameOf, targetName } from '../../../api/restore.ts';
import { profileOf } from '../../../engines/register.ts';
import type { Live } from '../../../kube/objects.ts';
import { releaseLock } from '../../resources/replacement/lock.ts';
import { findSmallestDisk } from '../../resources/space/restore-disk.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import type { ExistingObserved, Obstacle, WithCluster } from '../existing-cluster/existing-cluster.ts';
import { isObstacle, isOrderedFor } from '../existing-cluster/existing-cluster.ts';
import { planEnd, planWait, restoreStatus } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';
import { phrasesOfExisting } from '../restore-types.ts';
import { planSafetySnapshot } from '../source/safety-snapshot.ts';
import { planSource } from '../source/verifying-archive.ts';
import { goalOf } from './goal.ts';
import { isSeenLate, noteWait } from './long-wait.ts';
import { beginWithoutData } from './lost-disks.ts';
import { findMomentInMembers } from './moment-in-members.ts';
import { findInPlaceObstacle, goalObstacle } from './obstacles.ts';
import { explainMissingCluster, outdatedOrder, questionOf } from './order.ts';
import { acquireLock, planReplacement } from './replacing-data.ts';
import { afterServerStart, keepServer } from './served-archive.ts';

/** No watch reports that an operation of the cluster is overdue. */
const RECHECK_MS = 30_000;

export function planInPlace(observed: ExistingObserved, now: Date): RestorePlan {
  const { target, restore } = observed;
  const { status } = restore;
  const isThere = target !== undefined && isOrderedFor(restore, target);
  // The restore would hold up the deletion of its namespace.
  if (status?.replacement && !isThere)
    return planEnd(
      observed,
      'Failed',
      `RaftCluster "${targetName(restore)}" was deleted while its data were replaced`,
      now,
    );
  if (!isThere) return stop(observed, explainMissingCluster(restore), now);
  const seen = { ...observed, target };
  if (status?.replacement) return keepServer(seen, now, (serverWait) => planReplacement(seen, now, { serverWait }));
  return status?.orderedFor ? noteWait(seen, planBeginning(seen, now), now) : recordOrder(seen, now);
}

function planBeginning(seen: WithCluster, now: Date): RestorePlan {
  const { restore, target } = seen;
  const early = outdatedOrder(seen, now) ?? findInPlaceObstacle(seen, now) ?? questionOf(seen);
  if (early) return stop(seen, early, now);
  const goal = goalOf(seen);
  if (goal === undefined) return readSource(seen, now);
  if (seen.volumes?.isPending) return { actions: [] };
  if (isObstacle(goal)) return stop(seen, goal, now);
  const late = goalObstacle(seen, goal);
  if (late) return stop(seen, late, now);
  if (hasLostAllData(target))
    return afterServerStart(seen, now, (server) => acquireLock(seen, now) ?? beginWithoutData(seen, goal, now, server));
  return (
    planSafetySnapshot(seen, restore.spec.target.cluster?.safetyStoreName, now) ??
    afterServerStart(seen, now, (server) => planReplacement(seen, now, { server }))
  );
}

function recordOrder(observed: WithCluster, now: Date): RestorePlan {
  const { restore, target, replacedLineage } = observed;
  const isLate = isSeenLate(observed, now);
  const { lineage = 1, revision } = target.status ?? {};
  const orderedFor = {
    uid: target.metadata.uid,
    lineage: replacedLineage ?? lineage,
    revision: isLate ? undefined : revision,
  };
  const message = `RaftCluster "${target.metadata.name}" is looked at`;
  const verifying = { type: 'Complete', status: 'False', reason: 'Verifying', message } as const;
  const status = restoreStatus(restore, restore.status?.conditions ? [] : [verifying], now, { orderedFor });
  const waited = isLate && { longWaitSince: restore.metadata.creationTimestamp };
  return { actions: [{ kind: 'status', status: { ...status, ...waited } }], requeueAfterMs: REQUEUE_NOW };
}

function stop(observed: ExistingObserved, { reason, message, isFinal, acknowledge }: Obstacle, now: Date): RestorePlan {
  const { actions } = isFinal
    ? planEnd(observed, 'Rejected', `${message}. Nothing was changed`, now)
    : planWait(observed, reason, message, now, { ...(acknowledge && { acknowledge }) });
  return {
    actions: [...actions, ...releaseLock(observed.target, observed.restore)],
    ...(reason === 'WaitingForOperation' && { requeueAfterMs: RECHECK_MS }),
  };
}

function readSource(observed: WithCluster, now: Date): RestorePlan {
  const { restore, target } = observed;
  const { moment } = restore.spec.source;
  if (moment && (moment.storeName ?? storeNameOf(restore.status?.archive)) === undefined)
    return findMomentInMembers(observed, moment, now);
  const disk = findSmallestDisk(target, observed.disks);
  return planSource(
    observed,
    { name: targetName(restore), spec: specInForce(target), disk, isInPlace: true, phrases: phrasesOfExisting },
    now,
  );
}

/** The members start with the version that they run, also if spec asks for another one. */
function specInForce({ spec, status }: Live<RaftCluster>): RaftCluster['spec'] {
  const { version = '' } = status ?? {};
  if (spec.engine.type !== 'Etcd' || !profileOf('Etcd').isVersion(version)) return spec;
  return { ...spec, engine: { ...spec.engine, version } };
}
