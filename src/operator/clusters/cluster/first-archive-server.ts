/** The archive server of a cluster that starts from an archive, until it has formed. Pure. */
import { deleteServers, planServer, type ServerPlan } from '../../archive-server/server-plan.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import type { ClusterObserved } from './cluster-observe.ts';
import type { Blocked } from './cluster-step.ts';

export interface Serving extends Pick<ServerPlan, 'actions'> {
  /** Members that started now would only fail, and then pause before their next try. */
  readonly blocked?: Blocked;
}

export function planFirstServer(observed: ClusterObserved, { start: { server } }: ClusterFacts, now: Date): Serving {
  const { cluster, serving = { jobs: [], pods: [] }, refusedPods, refused, settings } = observed;
  if (!server || cluster.spec.replicas === 0) return { actions: deleteServers(serving) };
  const plan = planServer({ ...serving, refusedPods, refused, settings }, server, now);
  const actions = [...deleteServers(serving, server.name), ...plan.actions];
  if (!plan.wait) return { actions };
  const { message, isHopeless, isRefused } = plan.wait;
  if (isRefused) return { actions, blocked: { reason: 'Refused', message } };
  if (!isHopeless) return { actions, blocked: { reason: 'AwaitingArchive', message, recheck: true } };
  const cure = cluster.spec.bootstrap
    ? '. Correct spec.bootstrap.restore.key: kubectl get raftsnapshots --output=wide lists the keys'
    : '';
  return { actions, blocked: { reason: 'ArchiveUnreadable', message: `${message}${cure}` } };
}
