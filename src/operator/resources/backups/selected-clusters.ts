/** Which clusters a policy with `clusterSelector` backs up. */
import type { AnyCluster } from '../../../api/cluster.ts';
import type { FleetPolicy } from '../../../api/policy.ts';
import { selects } from '../../../api/selector.ts';
import { SKIP_SNAPSHOTS, VERIFIED_SNAPSHOT } from '../labels.ts';

export function isSelected({ spec }: FleetPolicy, { metadata }: AnyCluster): boolean {
  const { labels, annotations, deletionTimestamp } = metadata;
  // Clusters that a proof starts are deleted within minutes.
  if (deletionTimestamp !== undefined || labels?.[VERIFIED_SNAPSHOT] !== undefined) return false;
  const skip = annotations?.[SKIP_SNAPSHOTS];
  return (skip === undefined || skip === 'false') && selects(spec.clusterSelector, labels);
}
