/**
 * Jobs and pods that were at work when a tool such as Velero saved the namespace, and that it has created again without
 * their owners. They work for an object that is gone, and hold the names that their successors need. So they are
 * deleted, not taken back.
 */
import { jobs, pods } from '../../../kube/kinds.ts';
import { type Key, keyOf, type Live, refOf } from '../../../kube/objects.ts';
import { isOrphan } from '../../runtime/adoption.ts';
import { deleteCascading } from '../../runtime/writes.ts';
import type { Dependencies } from '../dependencies.ts';
import { isFromVelero, isMember, MANAGED_BY } from '../labels.ts';

/** `owner`: the object that their label `index` names. Their names begin with one of `prefixes`. */
export async function deleteLeftWork(
  { client, views }: Pick<Dependencies, 'client' | 'views'>,
  index: 'snapshot' | 'restore' | 'proof' | 'changes',
  owner: Key,
  prefixes: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const isLeft = (object: Live) =>
    isOrphan(object, { [MANAGED_BY]: 'raftsman' }) &&
    prefixes.some((prefix) => object.metadata.name.startsWith(prefix));
  // A pod also loses its owner when a user deletes only its Job. It may then finish its work, but one that archives
  // changes never would.
  const isStray = (pod: Live) => !isMember(pod) && (index === 'changes' || isFromVelero(pod));
  for (const job of views.jobs.byIndex(index, owner).filter(isLeft))
    await deleteCascading(client, jobs, refOf(keyOf(job)), job.metadata.uid, signal);
  for (const pod of views.pods.byIndex(index, owner).filter(isLeft).filter(isStray))
    await deleteCascading(client, pods, refOf(keyOf(pod)), pod.metadata.uid, signal);
}
