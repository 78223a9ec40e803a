/** Whether the archived changes of a cluster have more than its survivors, and how a user gets them. */

import type { RaftCluster } from '../../../api/cluster.ts';
import type { ChangesInStore, Survivor } from '../../../api/recovery.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { Archived } from '../../resources/stores/archived-changes.ts';

/** The store with most of the cluster's present data. Changes that have no snapshot to build on cannot be restored. */
export function findFurthest({ status }: RaftCluster, stores: readonly Archived[]): ChangesInStore | undefined {
  return stores
    .flatMap(({ storeName, clusterId, archivedRevision: revision, safeUntil, anyMomentSince, report }) => {
      const hasBase = anyMomentSince !== undefined && report?.needsSnapshotAfter === undefined;
      if (!hasBase || revision === undefined || clusterId !== status?.clusterId) return [];
      return [{ storeName, revision, ...(safeUntil && { safeUntil: timestamp(new Date(safeUntil)) }) }];
    })
    .sort((a, b) => b.revision - a.revision)[0];
}

/** False if one of the survivors is known to have all that the store has. */
export function mayLoseLess({ revision, safeUntil }: ChangesInStore, survivors: readonly Survivor[]): boolean {
  return !survivors.some((survivor) =>
    survivor.revision === undefined
      ? Date.parse(survivor.hasAllUntil ?? '') > Date.parse(safeUntil ?? '')
      : survivor.revision >= revision,
  );
}

/** The beginning of a sentence. */
export function describeStored({ storeName, revision, safeUntil }: ChangesInStore): string {
  const until = safeUntil === undefined ? '' : `, with all writes until ${safeUntil}`;
  return `RaftSnapshotStore "${storeName}" has the cluster's changes up to revision ${revision}${until}`;
}

export const formatSource = (clusterName: string, { storeName, revision }: ChangesInStore): string =>
  `source: {moment: {clusterName: ${clusterName}, storeName: ${storeName}, revision: ${revision}}}`;

/** Whole sentences for the question. `best`: the survivor that the cluster would go on with. */
export function describeChoice(clusterName: string, changes: ChangesInStore, best: Survivor | undefined): string {
  const has = best?.revision === undefined ? '' : `, and ${best.member} has revision ${best.revision}`;
  return `A restore may lose less: ${describeStored(changes)}${has}. For that, create a RaftRestore with spec: {${formatSource(clusterName, changes)}} and a new cluster as spec.target.newCluster. To keep this cluster, recover it first, and then restore into it with spec.target.cluster.`;
}

/** A whole sentence for a cluster that has been recovered. */
export function describeLeftInStore(clusterName: string, changes: ChangesInStore): string {
  return `${describeStored(changes)}, which may be more. To have these in place of its present data, create a RaftRestore with spec: {${formatSource(clusterName, changes)}, target: {cluster: {name: ${clusterName}}}}.`;
}
