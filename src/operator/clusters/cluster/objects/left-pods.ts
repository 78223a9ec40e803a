/**
 * Members' pods have no owner while the operator creates their StatefulSet again. If a user deletes the RaftCluster in
 * that moment, Kubernetes leaves them running.
 */
import { raftCluster } from '../../../../api/kinds.ts';
import { pods, services, statefulSets } from '../../../../kube/kinds.ts';
import { type Key, refOf } from '../../../../kube/objects.ts';
import type { Dependencies } from '../../../resources/dependencies.ts';
import { isMember } from '../../../resources/labels.ts';
import { clusterNames, ordinalOf } from '../../../resources/names.ts';

export async function deleteLeftPods(
  { client, views }: Dependencies,
  cluster: Key,
  signal: AbortSignal,
): Promise<void> {
  const { namespace, name } = refOf(cluster);
  const left = views.pods
    .byIndex('cluster', cluster)
    .filter((pod) => isMember(pod) && ordinalOf(name, pod.metadata.name) !== undefined)
    .filter(({ metadata }) => !metadata.ownerReferences?.length && metadata.deletionTimestamp === undefined);
  if (left.length === 0) return;
  const { peers, statefulSet } = clusterNames(name);
  // A user who wants to keep the members deletes with --cascade=orphan, which leaves their Service.
  const remains = await Promise.all([
    client.find(raftCluster, { namespace, name }, { signal }),
    client.find(services, { namespace, name: peers }, { signal }),
    client.find(statefulSets, { namespace, name: statefulSet }, { signal }),
  ]);
  if (remains.some((object) => object !== undefined)) return;
  for (const { metadata } of left) {
    const preconditions = { uid: metadata.uid, resourceVersion: metadata.resourceVersion };
    await client.delete(pods, { namespace, name: metadata.name }, { preconditions, signal });
  }
}
