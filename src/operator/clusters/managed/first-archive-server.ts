/** The archive server of a cluster that starts from an archive, until it has formed. */
import type { Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { deleteServers, planServer, type ServerPlan } from '../../archive-server/server-plan.ts';
import { findUnschedulable } from '../../resources/pods/pods.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import type { ClusterObserved } from './cluster-observe.ts';
import type { Blocked } from './cluster-step.ts';

export interface Serving extends Pick<ServerPlan, 'actions'> {
  /** Members that started now would only fail, and then pause before their next try. */
  readonly blocked?: Blocked;
  readonly recheckMs?: number | undefined;
}

/** Members lack a node for a moment at every start, until their volumes exist. */
const NO_NODE_MS = 60_000;

export function planFirstServer(observed: ClusterObserved, { start: { server } }: ClusterFacts, now: Date): Serving {
  const { cluster, serving = { jobs: [], pods: [] }, refusedPods, refused, settings } = observed;
  if (!server || cluster.spec.replicas === 0) return { actions: deleteServers(serving) };
  const leftMs = timeUntilUnneeded(observed.pods, now);
  if (leftMs !== undefined && leftMs <= 0) return { actions: deleteServers(serving) };
  const plan = planServer({ ...serving, refusedPods, refused, settings }, server, now);
  const actions = [...deleteServers(serving, server.name), ...plan.actions];
  if (!plan.wait) return { actions, recheckMs: leftMs };
  const { message, isHopeless, isRefused } = plan.wait;
  if (isRefused) return { actions, blocked: { reason: 'Refused', message } };
  if (!isHopeless) return { actions, blocked: { reason: 'AwaitingArchive', message, recheck: true } };
  const cure = cluster.spec.bootstrap
    ? '. Correct spec.bootstrap.restore.key: kubectl get raftsnapshots --output=wide lists the keys'
    : '';
  return { actions, blocked: { reason: 'ArchiveUnreadable', message: `${message}${cure}` } };
}

/** While no member has a node, a server would only keep the claim from the store's other Jobs. Undefined if one has. */
function timeUntilUnneeded(pods: readonly Live<Pod>[], now: Date): number | undefined {
  const since = pods.flatMap((pod) => findUnschedulable(pod)?.lastTransitionTime ?? []).map(Date.parse);
  return since.length > 0 && since.length === pods.length ? Math.max(...since) + NO_NODE_MS - now.getTime() : undefined;
}
