/**
 * A restore into a cluster whose members have all lost their data, or whose only member has damaged data. No clients
 * have to be kept out, and there is no way back.
 */
import { storeNameIn } from '../../../api/restore.ts';
import { memberNames } from '../../resources/names.ts';
import type { Obstacle, WithCluster } from '../existing-cluster/existing-cluster.ts';
import type { RestorePlan } from '../restore-types.ts';
import type { Goal } from './goal.ts';
import { beginReplacing } from './replacement-steps.ts';

export function findSourceObstacle({ restore, target }: WithCluster): Obstacle | undefined {
  const { source } = restore.spec;
  if ((source.snapshotName ?? storeNameIn(source)) !== undefined) return undefined;
  return {
    reason: 'QuorumLost',
    message: `no member of RaftCluster "${target.metadata.name}" has its data any more, so only a store can give them. Name a snapshot, or a moment with storeName, in another RaftRestore`,
  };
}

export function beginWithoutData(observed: WithCluster, goal: Goal, now: Date, server?: string): RestorePlan {
  const { metadata, spec, status } = observed.target;
  const { lineage = 1, revision = 0, size = spec.replicas } = status ?? {};
  // The status may lag behind the last archived writes.
  const before = { lineage, revision: Math.max(revision, goal.revision), members: [] };
  return beginReplacing({ ...observed, now }, goal, memberNames(metadata.name, size), before, server);
}
