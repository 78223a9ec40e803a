/** Whether an extra member would take the only place that keeps a replaced member apart from the others. */
import type { RaftCluster } from '../../api/cluster.ts';
import type { Node, PersistentVolume } from '../../kube/kinds.ts';
import { quantity } from '../../kube/quantity.ts';
import { diskOf } from '../../operator/resources/names.ts';
import { acceptsPod, ZONE_LABEL } from './nodes.ts';

const zoneOf = ({ metadata }: Node) => metadata.labels?.[ZONE_LABEL];

export function hasOnePlace(
  cluster: RaftCluster,
  member: string,
  nodes: readonly Node[],
  volumes: readonly PersistentVolume[],
): boolean {
  const membersOn = ({ metadata }: Node) => cluster.status?.members?.filter(({ node }) => node === metadata.name) ?? [];
  const taken = nodes.filter((node) => membersOn(node).some(({ name }) => name !== member));
  const spare = listSpareVolumes(cluster, member, volumes);
  // Without spare volumes, a provisioner has to make one.
  const hasVolume = (node: Node) => spare.length === 0 || spare.some((volume) => isOn(volume, node));
  const free = nodes.filter(
    (node) => !taken.includes(node) && acceptsPod(node, cluster.spec.podTemplate) && hasVolume(node),
  );
  const inEmptyZones = free.filter((node) => !taken.some((other) => zoneOf(other) === zoneOf(node)));
  const best = inEmptyZones.length > 0 ? inEmptyZones : free;
  if (spare.filter((volume) => best.some((node) => isOn(volume, node))).length === 1) return true;
  // The extra member's own rule would send the member to a worse node. Without such a node, the operator makes room.
  const rules = cluster.spec.podTemplate?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  return Boolean(rules?.length) && best.length === 1 && membersOn(best[0]!).length === 0 && free.length > 1;
}

/** Provisioners pin a volume with the operator `In`. */
const isOn = ({ spec }: PersistentVolume, { metadata }: Node): boolean =>
  spec.nodeAffinity?.required?.nodeSelectorTerms.some(({ matchExpressions = [] }) =>
    matchExpressions.every(
      ({ key, operator, values }) => operator !== 'In' || values?.includes(metadata.labels?.[key] ?? ''),
    ),
  ) ?? true;

/** The volumes that the member's new claim can bind. */
function listSpareVolumes(
  { metadata, spec: { storage } }: RaftCluster,
  member: string,
  volumes: readonly PersistentVolume[],
): PersistentVolume[] {
  const own = volumes.find(
    ({ spec: { claimRef }, status }) =>
      status?.phase === 'Bound' && claimRef?.namespace === metadata.namespace && claimRef?.name === diskOf(member),
  );
  return volumes
    .filter(({ spec, status }) => status?.phase === 'Available' && spec.claimRef === undefined)
    .filter(({ spec }) => spec.storageClassName === (storage.storageClassName ?? own?.spec.storageClassName))
    .filter(({ spec }) => spec.volumeMode !== 'Block' && spec.accessModes?.includes('ReadWriteOnce'))
    .filter(({ spec }) => (quantity(spec.capacity?.['storage']) ?? 0) >= (quantity(storage.size) ?? 0));
}
