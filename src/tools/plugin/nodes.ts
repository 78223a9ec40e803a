/** Where Kubernetes can run a member. */
import type { Node, Scheduling, Taint } from '../../kube/kinds.ts';

export const ZONE_LABEL = 'topology.kubernetes.io/zone';

/** By cordons, taints and the node selector. Affinities, free memory and volumes may rule out further nodes. */
export function acceptsPod(
  { metadata, spec }: Node,
  { nodeSelector = {}, tolerations = [] }: Scheduling = {},
): boolean {
  const isTolerated = (taint: Taint) =>
    tolerations.some(
      ({ key, operator, value = '', effect }) =>
        (!key || key === taint.key) &&
        (!effect || effect === taint.effect) &&
        (operator === 'Exists' || value === (taint.value ?? '')),
    );
  return (
    !spec?.unschedulable &&
    (spec?.taints ?? []).every((taint) => taint.effect === 'PreferNoSchedule' || isTolerated(taint)) &&
    Object.entries(nodeSelector).every(([label, value]) => metadata.labels?.[label] === value)
  );
}
