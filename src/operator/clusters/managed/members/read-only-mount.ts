/**
 * Gives a new pod to a member whose volume has turned read-only, as after a short outage of network storage. The
 * kubelet restarts containers on the same mount, and mounts the volume again only for a new pod.
 */
import { diskOf } from '../../../resources/names.ts';
import { foreignLock } from '../../../resources/replacement/lock.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import type { ClusterWork } from '../cluster-step.ts';
import type { MemberObserved } from './cluster-members.ts';
import { isAlive } from './quorum.ts';

/** A new pod may not help. So each one stays at least as long as the kubelet's longest pause between two starts. */
const POD_STAYS_MS = 300_000;

/**
 * Adds the step to work that has none, since that work may wait for this very member. The step takes no lock: the
 * member does not serve.
 */
export function withRemount(
  { cluster, holderEnded, disks }: ClusterObserved,
  members: readonly MemberObserved[],
  work: ClusterWork,
  now: Date,
): ClusterWork {
  if (work.step || work.passedLock || foreignLock(cluster, holderEnded)) return work;
  // The member of a restore test may have its data in its pod.
  const hasClaim = ({ name }: MemberObserved) => disks.some(({ metadata }) => metadata.name === diskOf(name));
  const [next] = members
    .filter((member) => member.isReadOnly && !isAlive(member) && hasClaim(member))
    .map(({ pod }) => {
      const { metadata, status } = pod!;
      const dueAt = Date.parse(status?.startTime ?? metadata.creationTimestamp) + POD_STAYS_MS;
      return { pod: metadata.name, uid: metadata.uid, waitMs: dueAt - now.getTime() };
    })
    .sort((a, b) => a.waitMs - b.waitMs);
  if (next === undefined) return work;
  const { pod, uid, waitMs } = next;
  if (waitMs > 0) return { ...work, recheckMs: Math.min(waitMs, work.recheckMs ?? waitMs) };
  const why = 'its volume is read-only, and a new pod mounts it again';
  return { ...work, step: { kind: 'replaceMember', pod, uid, mayLead: true, why } };
}
