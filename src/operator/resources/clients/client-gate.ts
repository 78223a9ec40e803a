/**
 * Keeps clients out of a new RaftCluster object until its users are as spec says. It may have the CA of an earlier one,
 * and its data may have authentication off, or users that were revoked since.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import type { Pod } from '../../../kube/kinds.ts';
import { controllerOf, type KubeObject, type Live } from '../../../kube/objects.ts';
import type { ManifestOf, ServiceSpec } from '../../../kube/shapes.ts';
import { isFromVelero } from '../labels.ts';
import { podReady } from '../pods/pods.ts';
import { ENABLED, type UsersReport, wantsUsers } from './users-state.ts';

/** No pod has this label. */
const SHUT = 'raftsman.dev/awaits-users';

/** For a Service that exists already. To delete it would give up its node port and its load balancer. */
export const shutService = (service: ManifestOf<ServiceSpec>): ManifestOf<ServiceSpec> => ({
  ...service,
  spec: { ...service.spec, selector: { ...service.spec.selector, [SHUT]: 'true' } },
});

export const admitsClients = (service: KubeObject | undefined): boolean =>
  service !== undefined && (service as Partial<ManifestOf<ServiceSpec>>).spec?.selector?.[SHUT] === undefined;

interface Gate {
  readonly cluster: RaftCluster;
  readonly service: KubeObject | undefined;
  readonly pods: readonly Live<Pod>[];
  /** What this operator has seen in this object's members, not what a status says. */
  readonly users: UsersReport | undefined;
}

/** Whether clients still wait. `false`: the Service opens now. Undefined: it is open, or has never had to wait. */
export function isAwaitingUsers({ cluster, service, pods, users }: Gate): boolean | undefined {
  if (wantsUsers(cluster) !== true || cluster.status?.servedWithoutUsers) return undefined;
  if (admitsClients(service) && !isUnused(service!, pods)) return undefined;
  return users?.reason !== ENABLED;
}

/** A Service that Velero has just created has no clients before its first member is ready. */
const isUnused = (service: KubeObject, pods: readonly Live<Pod>[]): boolean =>
  isFromVelero(service) && !controllerOf(service) && !pods.some(podReady);
