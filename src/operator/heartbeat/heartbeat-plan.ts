/** Whether a policy may tell the outside that all is well. */
import { type AnyCluster, hibernates } from '../../api/cluster.ts';
import { type AnySnapshotPolicy, isFleet } from '../../api/policy.ts';
import { listFindings } from '../health/findings/list-findings.ts';
import type { Related } from '../health/related.ts';

export interface WatchedCluster {
  readonly cluster: AnyCluster;
  readonly related: Related;
}

/** Undefined if the heartbeat is to be sent. */
export function explainSilence(
  policy: AnySnapshotPolicy,
  clusters: readonly WatchedCluster[],
  now: number,
): string | undefined {
  if (policy.spec.suspend) return 'spec.suspend is true';
  const awake = clusters.filter(({ cluster }) => !isFleet(policy) || !hibernates(cluster));
  if (awake.length === 0)
    return isFleet(policy)
      ? 'it selects no RaftCluster that runs'
      : `RaftCluster "${policy.spec.clusterName}" does not exist`;
  for (const cluster of awake) {
    const trouble = findTrouble(cluster, now);
    if (trouble !== undefined) return `RaftCluster "${cluster.cluster.metadata.name}": ${trouble}`;
  }
  return undefined;
}

/** Ignores the recorded health, so that a backup also becomes overdue while no controller writes the status. */
function findTrouble({ cluster, related }: WatchedCluster, now: number): string | undefined {
  const { health: _, ...status } = cluster.status ?? {};
  const stopping = listFindings({ ...cluster, status }, related, now).filter(
    (finding) => finding.weight.stopsHeartbeat,
  );
  return (stopping.find(({ isRepeat }) => !isRepeat) ?? stopping[0])?.title;
}
