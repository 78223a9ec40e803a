/** The member of a restore test that keeps its data on its node's disk, and has no claim. */
import type { RaftCluster } from '../../../../api/cluster.ts';
import type { Container, PodSpec } from '../../../../kube/shapes.ts';
import { isLasting, NODE_DISK } from '../../../resources/labels.ts';
import { DISK } from '../../../resources/names.ts';
import type { Born } from './disks.ts';

const RESOURCE = 'ephemeral-storage';

interface DiskInput {
  readonly cluster: RaftCluster;
  readonly born?: Born;
}

/** How much of the node's disk the member requests. Undefined if it has a claim, as the members of users always do. */
export const findNodeDisk = ({ cluster, born }: DiskInput): string | undefined =>
  isLasting(cluster) || born ? undefined : cluster.metadata.annotations?.[NODE_DISK];

/** Returns the template of a member with a claim as it is. */
export function withNodeDisk<T extends { readonly spec: PodSpec }>(template: T, input: DiskInput): T {
  const amount = findNodeDisk(input);
  if (amount === undefined) return template;
  const { spec } = template;
  const disk = { name: DISK, emptyDir: { sizeLimit: String(input.cluster.spec.storage.size) } };
  const containers = spec.containers.map((container) => withRequest(container, amount));
  return { ...template, spec: { ...spec, containers, volumes: [...(spec.volumes ?? []), disk] } };
}

/**
 * The request keeps the pod off nodes that are too small, where it could get other pods evicted. A user's own amount
 * wins.
 */
function withRequest(container: Container, amount: string): Container {
  const { resources } = container;
  if (resources?.limits?.[RESOURCE] !== undefined) return container;
  return { ...container, resources: { ...resources, requests: { [RESOURCE]: amount, ...resources?.requests } } };
}
