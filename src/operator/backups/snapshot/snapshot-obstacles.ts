/** What keeps a snapshot from being taken, and what would help. */

import { type AnyCluster, type ExternalCluster, isExternal } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { quorumOf } from '../../../engines/engine.ts';
import type { Live } from '../../../kube/objects.ts';
import type { RunExplanation } from '../../resources/conditions/run-reasons.ts';
import { whyUnreadable } from '../../resources/stores/store-access.ts';
import { type StoreFound, storeFor } from '../../resources/stores/store-readiness.ts';
import { notFound } from '../../resources/words/not-found.ts';
import type { SnapshotObserved } from './snapshot-types.ts';

export interface Missing extends RunExplanation {
  /** When to look again, if no watch would report the change. */
  readonly lookAgainMs?: number;
}

/** Two manifests that are applied together may come in either order. */
const FIRST_GRACE_MS = 60_000;

export interface CopySource {
  readonly first: Live<RaftSnapshot>;
  readonly source: Live<RaftSnapshotStore>;
}

/** The snapshot to copy and its store; or what the copy waits for; or why there can never be a copy. */
export function copySource(
  { snapshot, first, firstStore, others }: SnapshotObserved,
  now: Date,
): CopySource | Missing | { readonly failure: string } {
  const { copyOf, clusterName, storeName } = snapshot.spec;
  const name = `RaftSnapshot "${copyOf}"`;
  if (copyOf === snapshot.metadata.name) return { failure: 'spec.copyOf names this very snapshot: name another one' };
  if (!first) {
    const message = `spec.copyOf: ${notFound('RaftSnapshot', { ...snapshot.metadata, name: copyOf ?? '' }, others)}`;
    const lookAgainMs = Date.parse(snapshot.metadata.creationTimestamp) + FIRST_GRACE_MS - now.getTime();
    return lookAgainMs > 0
      ? { reason: 'SnapshotNotFound', message: `${message} yet`, lookAgainMs }
      : { failure: message };
  }
  if (first.metadata.deletionTimestamp !== undefined) return { failure: `${name} is being deleted` };
  if (first.spec.clusterName !== clusterName)
    return { failure: `${name} is of RaftCluster "${first.spec.clusterName}": name that one in spec.clusterName` };
  if (first.spec.storeName === storeName)
    return { failure: `${name} is already in RaftSnapshotStore "${storeName}": name another one in spec.storeName` };
  const complete = findCondition(first.status?.conditions, 'Complete');
  if (first.status?.completionTime === undefined)
    return { reason: 'WaitingForSnapshot', message: `${name} is copied once it is complete` };
  if (complete?.status !== 'True' || first.status.key === undefined)
    return { failure: `${name} has no archive: ${complete?.message ?? 'it did not end well'}` };
  const verified = findCondition(first.status.conditions, 'Verified');
  if (verified?.status === 'False') return { failure: `${name} does not hold what it should: ${verified.message}` };
  const found = storeFor('read', firstStore, { ...first.metadata, name: first.spec.storeName });
  if (found.reason === 'StoreNotFound')
    return { ...found, message: `${found.message}, and ${name} is stored there: create it, and the copy is made` };
  if (found.reason) return found;
  const unreadable = whyUnreadable(found.store, first.status.key);
  return unreadable === undefined ? { first, source: found.store } : { failure: unreadable };
}

/** The store for the archive, and why it cannot be written to, if so. */
export function storeOf({ snapshot, store, others }: SnapshotObserved): StoreFound {
  const found = storeFor('write', store, { ...snapshot.metadata, name: snapshot.spec.storeName }, others);
  if (found.reason !== 'StoreNotFound') return found;
  return { ...found, message: `spec.storeName: ${found.message}: create it, and the snapshot is taken` };
}

/** Why the cluster's members cannot be asked for a snapshot now. */
export function findSnapshotObstacle({ snapshot, cluster, others }: SnapshotObserved): Missing | undefined {
  const { clusterName } = snapshot.spec;
  if (!cluster || cluster.metadata.deletionTimestamp !== undefined)
    return {
      reason: 'ClusterNotFound',
      message: `spec.clusterName: ${notFound('RaftCluster', { ...snapshot.metadata, name: clusterName }, others)}: the snapshot is taken once it exists`,
    };
  const { status } = cluster;
  if (isExternal(cluster)) return externalObstacle(cluster) ?? findCompactionObstacle(cluster);
  if (cluster.spec.replicas === 0)
    return {
      reason: 'ClusterHibernated',
      message: `RaftCluster "${clusterName}" hibernates (spec.replicas is 0): the snapshot is taken once it wakes`,
    };
  if (!status?.formed)
    return {
      reason: 'ClusterNotReady',
      message: `RaftCluster "${clusterName}" is still being started or restored: the snapshot is taken when all its members have served`,
    };
  const available = findCondition(status.conditions, 'Available');
  // While a cluster grows, the members that have joined so far can be a quorum: `Available` takes that into account.
  if (available?.status === 'True' || (status.readyReplicas ?? 0) >= quorumOf(cluster.spec.replicas))
    return findCompactionObstacle(cluster);
  const before = findCondition(snapshot.status?.conditions, 'Complete');
  if (available?.reason === 'Hibernated' || before?.reason === 'ClusterHibernated')
    return {
      reason: 'ClusterHibernated',
      message: `RaftCluster "${clusterName}" wakes: the snapshot is taken once its members serve`,
    };
  return {
    reason: 'ClusterNotReady',
    message: `RaftCluster "${clusterName}" does not serve: ${findCondition(status.conditions, 'Ready')?.message ?? `${status.membersReady} members serve`}`,
  };
}

/** The status of an external cluster counts only if it describes the addresses that its spec names now. */
function externalObstacle({ metadata, status }: ExternalCluster): Missing | undefined {
  const available = findCondition(status?.conditions, 'Available');
  if (available?.status === 'True' && available.observedGeneration === metadata.generation) return undefined;
  const why = available?.status === 'True' ? undefined : findCondition(status?.conditions, 'Ready')?.message;
  return {
    reason: 'ClusterNotReady',
    message: `RaftCluster "${metadata.name}": ${why ?? 'its members are being asked'}`,
  };
}

/**
 * The stream of a snapshot would hold up the defragmentation of its member, and all requests to that member with it.
 */
function findCompactionObstacle({ status }: AnyCluster): Missing | undefined {
  if (status?.operation?.type !== 'Compaction') return undefined;
  const message = `${status.operation.holder} is in progress: the snapshot is taken after that`;
  return { reason: 'WaitingForCompaction', message };
}
