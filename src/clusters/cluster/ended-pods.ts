/** When all pods of a cluster end together: its data are replaced, or it hibernates. Their members get less time than usual. Pure. */
import type { Pod, StatefulSet } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import type { Lineage } from '../../lineage.ts';
import { makes, superseded } from './cluster-lineage.ts';
import type { ClusterObserved } from './cluster-observe.ts';

/** Deletes pods without waiting for any of them to end. */
export interface EndPods {
  readonly kind: 'endPods';
  readonly pods: readonly { readonly name: string; readonly uid: string }[];
  readonly graceSeconds: number;
  /** The time between one deletion and the next. */
  readonly apartMs: number;
}

/**
 * etcd's leader first hands over to another member. If that one ends as well, the leader waits for it for seven seconds. Everything that
 * clients were told is written is on the disks by then, so the leader can be killed.
 */
export const graceSeconds = 2;

/** An etcd hands over and leaves within this time. So each leader finds a successor that still runs, and the last one looks for none. */
export const etcdApartMs = 200;

export function podsToEnd(observed: ClusterObserved, lineage: Lineage | undefined): EndPods[] {
  const { origin = {} } = lineage ?? {};
  const old = replaced(observed, lineage);
  const isOver = ({ metadata }: Live<Pod>) => metadata.deletionTimestamp !== undefined;
  // A cluster that is being recovered has no leader.
  const handsOver = observed.cluster.spec.engine.type === 'Etcd' && ('aside' in origin || 'archive' in origin);
  const running = old.filter((pod) => !isOver(pod));
  // Clients wait for the new pods, and the kubelet would take up to another second to remove these.
  const ended = old.filter((pod) => isOver(pod) && hasEnded(pod) && pod.metadata.deletionGracePeriodSeconds !== 0);
  return [
    ...ending(ended, 0),
    ...ending(running, graceSeconds, handsOver ? etcdApartMs : 0),
    ...ending(asleep(observed), graceSeconds),
  ];
}

function ending(all: readonly Live<Pod>[], graceSeconds: number, apartMs = 0): EndPods[] {
  const pods = all.map(({ metadata: { name, uid } }) => ({ name, uid }));
  return pods.length === 0 ? [] : [{ kind: 'endPods', pods, graceSeconds, apartMs }];
}

/**
 * The pods of members whose data are replaced. They go once the StatefulSet makes pods that have the new data. No client writes meanwhile, so
 * they need not wait for each other.
 */
function replaced({ children, pods }: ClusterObserved, lineage: Lineage | undefined): readonly Live<Pod>[] {
  return lineage && children.statefulSet && makes(children.statefulSet, lineage) ? superseded(pods, lineage) : [];
}

/**
 * Whether the pod's own kubelet has seen its member end, and will not start it again. The phase alone does not prove that: Kubernetes also
 * calls a pod failed whose node it has given up. Such a member may still run, and its pod is never removed by force.
 */
function hasEnded({ status }: Live<Pod>): boolean {
  const { phase, containerStatuses = [], initContainerStatuses = [] } = status ?? {};
  if ((phase !== 'Succeeded' && phase !== 'Failed') || containerStatuses.length === 0) return false;
  return [...initContainerStatuses, ...containerStatuses].every(({ state }) => state?.terminated !== undefined);
}

/**
 * The pods of an etcd cluster that begins to hibernate. The StatefulSet deletes them with the time that their template gives them. To delete
 * them again makes it shorter.
 */
function asleep({ cluster, children, pods }: ClusterObserved): readonly Live<Pod>[] {
  const { replicas, engine } = cluster.spec;
  if (replicas > 0 || engine.type !== 'Etcd' || !children.statefulSet || !makesNone(children.statefulSet)) return [];
  return pods.filter(({ metadata }) => (metadata.deletionGracePeriodSeconds ?? graceSeconds + 1) > graceSeconds);
}

const makesNone = ({ metadata, spec, status }: Live<StatefulSet>): boolean =>
  spec.replicas === 0 && (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
