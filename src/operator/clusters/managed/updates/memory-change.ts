/** Holds back a new or lower memory limit that the data do not fit. Members would crash at their next start. */
import type { Pod } from '../../../../kube/kinds.ts';
import { quantity } from '../../../../kube/quantity.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { memoryLimitOf } from '../../../resources/pods/pod-resources.ts';
import { memberPods } from '../../../resources/pods/pod-template-merge.ts';
import { endsOf, findOwn } from '../../../resources/pods/pods.ts';
import { describeLimit } from '../../../resources/pods/sizing.ts';
import { sizeMemory } from '../../../resources/space/undersized.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import { findLack } from '../members/cluster-members.ts';

const limitOf = (spec: Pod['spec'] | undefined): number => memoryLimitOf(findOwn(spec?.containers)?.resources);

export function findMemoryTooSmall({ cluster, children, pods, settings, load }: ClusterObserved): Progress | undefined {
  const wanted = memberPods(settings, cluster.spec).resources?.limits?.['memory'];
  const template = children.statefulSet?.spec.template?.spec;
  const versions = load?.versions ?? cluster.status?.versions;
  if (wanted === undefined || template === undefined || !versions) return undefined;
  // A LimitRange may have given the pods less than their template says.
  const present = Math.min(limitOf(template), ...pods.map(({ spec }) => limitOf(spec)));
  // For members that crash already, any change may be the cure.
  const crashes = pods.flatMap(endsOf).some((end) => findLack(end) === 'Memory');
  const { fits, suggested } = sizeMemory(cluster, wanted, { ...load, versions });
  if (fits || crashes || (quantity(wanted) ?? 0) >= present) return undefined;
  return {
    reason: 'MemoryTooSmall',
    message: `the data do not fit a memory limit of ${wanted}, so members could crash. They keep their pods, and get no other update meanwhile. Set spec.podTemplate.resources.limits.memory to ${describeLimit(cluster.spec, suggested)}, or delete keys and compact the cluster`,
  };
}
