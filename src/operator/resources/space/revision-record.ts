/** The ConfigMap in which the operator keeps which revision a cluster had at what time. The plugin reads it, too. */
import type { AnyCluster } from '../../../api/cluster.ts';
import { decodeTimes, encodeTimes, type RevisionTimes } from '../../../base/revision-times.ts';
import type { ConfigMap } from '../../../kube/kinds.ts';
import { type Live, type ObjectRef, ownedBy } from '../../../kube/objects.ts';
import { mayManage } from '../../runtime/adoption.ts';
import { clusterMarks, objectLabels } from '../labels.ts';

export interface RevisionRecord {
  /** Of all lineages. Revisions rise from one to the next. */
  readonly times: RevisionTimes;
  /** The ID of the newest lineage, and the time of its first sample in milliseconds. */
  readonly clusterId: string;
  readonly since: number;
}

export const recordRefOf = ({ metadata }: AnyCluster): Required<ObjectRef> => ({
  namespace: metadata.namespace ?? '',
  name: `${metadata.name}-revision-times`,
});

/** False for a ConfigMap of a user, and for one that an earlier cluster with this name still owns. */
export const isRecordOf = (cluster: Live<AnyCluster>, map: Live<ConfigMap>): boolean =>
  mayManage(cluster, map, clusterMarks(cluster.metadata.name));

export function encodeRecord(cluster: Live<AnyCluster>, { times, clusterId, since }: RevisionRecord): ConfigMap {
  const labels = objectLabels(cluster.metadata.name, 'restore');
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { ...recordRefOf(cluster), labels, ownerReferences: [ownedBy(cluster)] },
    data: { 'cluster-id': clusterId, since: new Date(since).toISOString(), times: encodeTimes(times).join() },
  };
}

/** Undefined if the ConfigMap is not this cluster's, or cannot be read. */
export function decodeRecord(cluster: Live<AnyCluster>, map: Live<ConfigMap> | undefined): RevisionRecord | undefined {
  if (map === undefined || !isRecordOf(cluster, map)) return undefined;
  const { 'cluster-id': clusterId, since: sinceText = '', times: list = '' } = map.data ?? {};
  const since = Date.parse(sinceText);
  const times = decodeTimes(list.split(',').map(Number));
  return clusterId === undefined || Number.isNaN(since) || times.length === 0 ? undefined : { times, clusterId, since };
}
