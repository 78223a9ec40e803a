/** The runs and policies of one cluster, out of the caches. */
import type { Key } from '../../kube/objects.ts';
import type { Views } from './dependencies.ts';

export function findRelated(views: Views, cluster: Key) {
  return {
    runs: [
      ...views.recoveries.cache.byIndex('cluster', cluster),
      ...views.restores.cache.byIndex('target', cluster),
      ...views.compactions.cache.byIndex('cluster', cluster),
      ...views.snapshots.cache.byIndex('cluster', cluster),
    ],
    policies: [
      ...views.policies.cache.byIndex('cluster', cluster),
      ...views.compactionPolicies.cache.byIndex('cluster', cluster),
    ],
  };
}
