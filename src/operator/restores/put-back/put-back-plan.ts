/**
 * A restore of some keys or objects into a cluster that goes on serving. A Job compares the source with the cluster,
 * and nothing is written until a user has acknowledged that plan. A second Job writes it, while the restore holds the
 * cluster's lock.
 */

import type { AnyCluster } from '../../../api/cluster.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { Live } from '../../../kube/objects.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import { isObstacle, isOrderedFor } from '../existing-cluster/existing-cluster.ts';
import { planProgress } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';
import { planSafetySnapshot } from '../source/safety-snapshot.ts';
import { askAgain, isAcknowledged, makePreview } from './asking.ts';
import { explainMissingCluster, findClusterObstacle, findOrderObstacle, findUndone } from './put-back-obstacles.ts';
import { isWriting, stopFor } from './put-back-status.ts';
import type { PutBackContext, PutBackObserved } from './put-back-types.ts';
import { writePlan } from './writing.ts';

export function planPutBackRestore(observed: PutBackObserved, now: Date): RestorePlan {
  const { restore, target } = observed;
  const cluster = target as Live<AnyCluster> | undefined;
  if (!target || !cluster || !isOrderedFor(restore, target))
    return stopFor(observed, explainMissingCluster(restore), now);
  const context = { ...observed, cluster };
  const { putBack } = restore.status ?? {};
  if (putBack && isWriting(putBack)) return writePlan(context, putBack, now);
  const wrong = findOrderObstacle(context);
  if (wrong) return stopFor(context, wrong, now);
  if (putBack === undefined) return recordOrder(context, now);
  if (putBack.step === 'Planning') return makePreview(context, putBack, now);
  if (!isAcknowledged(context, putBack)) return askAgain(context, putBack, now);
  const storeName = restore.spec.target.keys?.safetyStoreName;
  const step = storeName === undefined || putBack.step === 'Saving' ? 'Writing' : 'Saving';
  const saving = putBack.step === 'Saving' ? planSafetySnapshot(context, storeName, now) : undefined;
  if (saving) return saving;
  const next = {
    ...putBack,
    step,
    since: timestamp(now),
    round: (putBack.round ?? 0) + (step === 'Writing' ? 1 : 0),
  } as const;
  return {
    ...planProgress(context, step, 'the plan is acknowledged', now, { putBack: next }),
    requeueAfterMs: REQUEUE_NOW,
  };
}

/**
 * The plan is made for the data that the cluster has from now on. An undo reads the source of the restore that it takes
 * back.
 */
function recordOrder(context: PutBackContext, now: Date): RestorePlan {
  const { restore, cluster } = context;
  const undone = restore.spec.source.undoOf === undefined ? undefined : findUndone(context);
  if (undone && isObstacle(undone)) return stopFor(context, undone, now);
  const obstacle = findClusterObstacle(context);
  if (obstacle) return stopFor(context, obstacle, now);
  const { clusterId, lineage = 1 } = cluster.status ?? {};
  const plan = planProgress(context, 'Planning', 'the source is compared with the cluster', now, {
    clusterName: cluster.metadata.name,
    orderedFor: { uid: cluster.metadata.uid, lineage },
    ...(undone && { archive: undone.archive, moment: undone.moment }),
    putBack: {
      step: 'Planning',
      since: timestamp(now),
      ...(clusterId !== undefined && { clusterId }),
      ...(undone && { undoBase: undone.base }),
    },
  });
  return { ...plan, requeueAfterMs: REQUEUE_NOW };
}
