/**
 * Stops the members of a copy from another namespace. Velero creates them before their RaftCluster, so this needs none.
 */
import { isConflict, isNotFound } from '../../../kube/errors.ts';
import { statefulSets } from '../../../kube/kinds.ts';
import { type Key, keyOf, refOf } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { clusterNames } from '../../resources/names.ts';
import type { ReconcileContext } from '../../runtime/runtime-types.ts';
import { planCopyStop } from './objects/namespace-copy.ts';
import { endPods } from './perform-step.ts';

export async function stopCopy(
  deps: Dependencies,
  cluster: Key,
  { log, signal }: Pick<ReconcileContext, 'log' | 'signal'>,
): Promise<void> {
  const { client, views } = deps;
  const { namespace = '', name } = refOf(cluster);
  const ref = { namespace, name: clusterNames(name).statefulSet };
  const { statefulSet, pods } = planCopyStop({
    name,
    hasCluster: views.clusters.get(cluster) !== undefined,
    statefulSet: views.statefulSets.get(keyOf(ref)),
    pods: views.pods.byIndex('cluster', cluster),
    disks: views.disks.byIndex('cluster', cluster),
  });
  if (!statefulSet && pods.length === 0) return;
  const ended = pods.map(({ metadata: { name, uid } }) => ({ name, uid }));
  log.warn('stopping a duplicate from another namespace', { cluster, pods: ended.map(({ name }) => name).join(', ') });
  try {
    if (statefulSet) {
      // The backup may have caught the original while it shrank, when Kubernetes deletes claims together with their
      // pods.
      const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Retain', whenDeleted: 'Retain' };
      const metadata = { uid: statefulSet.metadata.uid };
      const patch = { metadata, spec: { replicas: 0, persistentVolumeClaimRetentionPolicy } };
      views.statefulSets.wrote(await client.patch(statefulSets, ref, patch, { signal }));
    }
  } catch (error) {
    // Another client has deleted or replaced it, and the watch reports that.
    if (!isConflict(error) && !isNotFound(error)) throw error;
  } finally {
    // A member that ends in order would first talk to the original's leader.
    await endPods(deps, namespace, { kind: 'endPods', pods: ended, graceSeconds: 1, apartMs: 0 }, signal);
  }
}
