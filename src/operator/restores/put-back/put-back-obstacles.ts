/** Why keys or objects cannot be put back: for now, or by this restore at all. */

import { isExternal, productOf } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { type RaftRestore, type RaftRestoreStatus, targetName } from '../../../api/restore.ts';
import type { Live } from '../../../kube/objects.ts';
import { notFound } from '../../resources/words/not-found.ts';
import { same } from '../../runtime/manifests.ts';
import type { Obstacle } from '../existing-cluster/existing-cluster.ts';
import { suspensionOf } from '../existing-cluster/existing-cluster.ts';
import type { PutBackContext } from './put-back-types.ts';

const refuse = (message: string): Obstacle => ({ reason: 'Rejected', message, isFinal: true });

export function explainMissingCluster(restore: Live<RaftRestore>): Obstacle {
  const name = targetName(restore);
  if (restore.status?.orderedFor)
    return refuse(
      `RaftCluster "${name}" was deleted meanwhile. For a new cluster of that name, create another RaftRestore`,
    );
  const field = `spec.target.${restore.spec.target.keys ? 'keys' : 'objects'}.clusterName`;
  return { reason: 'ClusterNotFound', message: `${field}: ${notFound('RaftCluster', { ...restore.metadata, name })}` };
}

/** What is wrong with the order itself, or with its cluster as the target of this order. */
export function findOrderObstacle({ restore, cluster }: PutBackContext): Obstacle | undefined {
  const { source, target } = restore.spec;
  const { orderedFor, putBack } = restore.status ?? {};
  const { lineage = 1, clusterId } = cluster.status ?? {};
  const name = `RaftCluster "${cluster.metadata.name}"`;
  // A selector that this operator does not know would select more than the user means.
  const unknown = restore.metadata.unknownFields ?? cluster.metadata.unknownFields;
  if (unknown !== undefined) return { reason: 'SpecNotKnown', message: unknown };
  const product = productOf(cluster);
  if (product)
    return refuse(
      `${name} is a ${product}, which takes only whole archives. Use spec.target.cluster in another RaftRestore`,
    );
  if (source.undoOf !== undefined && target.objects)
    return refuse(
      `spec.source.undoOf does not work for objects: deleted in etcd, they would skip their finalizers. Delete them with kubectl. This prints the commands: kubectl raftsman undelete ${cluster.metadata.name} -n ${cluster.metadata.namespace} undo ${source.undoOf}`,
    );
  if (source.moment && source.moment.storeName === undefined && source.moment.clusterName !== cluster.metadata.name)
    return refuse(
      `spec.source.moment.storeName: the data of RaftCluster "${source.moment.clusterName}" can only come from an archive. Name the RaftSnapshotStore with its archives in another RaftRestore`,
    );
  // The members of our own clusters get another ID only with another lineage, or before they have formed a cluster.
  const isOther = isExternal(cluster) && clusterId !== undefined && clusterId !== (putBack?.clusterId ?? clusterId);
  if (isOther || lineage !== (orderedFor?.lineage ?? lineage))
    return refuse(
      `all data of ${name} were replaced meanwhile, so the plan does not fit them. If you still want it, create another RaftRestore`,
    );
  if (!isExternal(cluster) || cluster.spec.external.allowPutBack) return undefined;
  return {
    reason: 'PutBackNotAllowed',
    message: `${name} is external, and the operator writes into it only with your consent. Set spec.external.allowPutBack: true there, and the restore goes on`,
  };
}

/** Why no Job can work with the members now. */
export function findClusterObstacle({ cluster, target }: PutBackContext): Obstacle | undefined {
  const name = `RaftCluster "${cluster.metadata.name}"`;
  const { operation, conditions } = cluster.status ?? {};
  const suspended = suspensionOf(target!);
  if (suspended) return suspended;
  if (operation?.type === 'Restore')
    return {
      reason: 'WaitingForOperation',
      message: `${operation.holder ?? name} is in progress (Restore): the restore goes on after that`,
    };
  const available = findCondition(conditions, 'Available');
  if (available?.status === 'True') return undefined;
  return {
    reason: 'ClusterNotReady',
    message: `${name} does not serve, and the restore goes on once it does: ${available?.message ?? 'its members are being asked'}`,
  };
}

interface Undone extends Pick<RaftRestoreStatus, 'archive' | 'moment'> {
  readonly base: number;
}

/** What the restore in `source.undoOf` has read, and at which revision of the cluster it began. */
export function findUndone({ restore, cluster, undone }: PutBackContext): Undone | Obstacle {
  const { undoOf = '' } = restore.spec.source;
  const name = `RaftRestore "${undoOf}"`;
  if (!undone)
    return refuse(
      `spec.source.undoOf: ${notFound('RaftRestore', { ...restore.metadata, name: undoOf })}. Only its status says what it has written. Put the keys back from a moment before it, with mode Exact`,
    );
  const { completionTime, putBack, orderedFor, archive, moment } = undone.status ?? {};
  if (undone.spec.source.undoOf !== undefined)
    return refuse(
      `${name} is an undo itself. To put the keys back again, create a RaftRestore with the source of the first one`,
    );
  if (!undone.spec.target.keys)
    return refuse(`${name} has not put keys back. Give another RaftRestore the same kind of spec.target as it has`);
  if (!same(selectionOf(undone), selectionOf(restore)))
    return refuse(`spec.target.keys differs from that of ${name}. Copy it from there into another RaftRestore`);
  if (completionTime === undefined)
    return { reason: 'WaitingForRestore', message: `${name} has not ended yet: this restore goes on after that` };
  if (!putBack?.mayHaveWritten || putBack.base === undefined) return refuse(`${name} has written nothing`);
  if (orderedFor?.uid !== cluster.metadata.uid || orderedFor.lineage !== (cluster.status?.lineage ?? 1))
    return refuse(`all data of RaftCluster "${cluster.metadata.name}" were replaced after ${name}`);
  return { base: putBack.base, archive, moment };
}

function selectionOf({ spec }: RaftRestore) {
  const { clusterName, prefix, names, mode = 'Missing' } = spec.target.keys!;
  return { clusterName, prefix, names: names?.toSorted(), mode };
}
