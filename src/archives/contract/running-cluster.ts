import type { AnyCluster } from '../../api/cluster.ts';

/** The RaftCluster whose past a user asks for. */
export interface RunningCluster {
  readonly id: string;
  /** In milliseconds. */
  readonly createdAt: number;
}

/** Undefined until the cluster has served. */
export function describeRunning(cluster: AnyCluster | undefined): RunningCluster | undefined {
  if (cluster?.status?.clusterId === undefined) return undefined;
  return { id: cluster.status.clusterId, createdAt: Date.parse(cluster.metadata.creationTimestamp ?? '') };
}
