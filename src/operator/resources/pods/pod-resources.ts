/**
 * Requests and limits of the containers that run beside or before members. With a quota on limits, Kubernetes refuses a
 * pod if one of its containers has none.
 */
import type { PodTemplate } from '../../../api/pod.ts';
import { memberResources } from '../../../engines/member-containers.ts';
import { quantity } from '../../../kube/quantity.ts';
import { mergePodTemplates } from './pod-template-merge.ts';

type Resources = NonNullable<PodTemplate['resources']>;
type Amounts = NonNullable<Resources['limits']>;

/**
 * The resources of a Job: `given`, with defaults for CPU and memory, so that no request is above its limit. Archives
 * stream through a Job, whatever their size. In memory it keeps a few parts of an upload (s3.ts), of 8 MiB for archives
 * of up to 80 GiB. Its temporary files are on the node's disk. It requests a tenth of the CPU that members request, so
 * that a busy node serves them first.
 *
 * `members`: the resources of the cluster's members, if the Job works for a cluster. If members have no CPU limit, no
 * quota requires one, or a LimitRange sets it: the Job then has none either, and compresses with all CPUs. If they have
 * one, a quota may leave little room beside them.
 *
 * `isUrgent`: users wait for the Job, so it gets the CPU of a member.
 */
export function jobResources(
  { requests = {}, limits = {} }: Resources = {},
  members?: Resources,
  isUrgent = false,
): Resources {
  const beside = members?.limits?.['cpu'];
  const isFree = members !== undefined && beside === undefined;
  const usual = isUrgent && beside !== undefined ? beside : smaller('500m', beside);
  const cpu = limits['cpu'] ?? (isFree ? undefined : larger(usual, requests['cpu']));
  // Kubernetes takes a limit for the request where that is missing.
  const requested = (isUrgent ? (members?.requests?.['cpu'] ?? beside) : undefined) ?? '10m';
  const memory = limits['memory'] ?? larger('512Mi', requests['memory']);
  return {
    requests: { cpu: smaller(requested, cpu), memory: smaller('128Mi', memory), ...requests },
    limits: { ...limits, ...(cpu === undefined ? {} : { cpu }), memory },
  };
}

/**
 * What a Job tries if Kubernetes refuses its `own` resources, under what a user has `given`. Those of the members come
 * first, but Kubernetes may have refused their last edit too. None come last, since a LimitRange may then reserve its
 * whole maximum.
 */
export function listNextResources(own: Resources, given: Resources | undefined, members: Resources = {}): Resources[] {
  const under = (resources: Resources, over = given) =>
    mergePodTemplates({ resources }, { resources: over }).resources ?? {};
  const tries = [
    Object.keys(members).length > 0 ? initResources({ resources: members }) : [],
    under(own, memberResources),
    memberResources,
    {},
  ].flat();
  return tries.map((resources) => under(resources));
}

/**
 * What a process of Raftsman needs to start at all, even if a member of etcd gets less. With less CPU it only takes
 * longer.
 */
const MIN_MEMORY = '256Mi';

/**
 * A container that runs before a member gets as much as the member. That costs nothing, since both never run at once.
 */
export function initResources({ resources = memberResources }: PodTemplate): Resources {
  const { limits } = resources;
  if (limits?.['memory'] === undefined) return resources;
  return { ...resources, limits: { ...limits, memory: larger(limits['memory'], MIN_MEMORY) } };
}

/** In bytes. No limit counts as an infinite one. */
export const memoryLimitOf = (resources: Resources | undefined): number =>
  quantity(resources?.limits?.['memory']) ?? Number.POSITIVE_INFINITY;

type Amount = Amounts[string];

function larger(first: Amount, other: Amount | undefined): Amount {
  return other !== undefined && (quantity(other) ?? 0) > (quantity(first) ?? 0) ? other : first;
}

function smaller(first: Amount, other: Amount | undefined): Amount {
  return other !== undefined && (quantity(other) ?? 0) < (quantity(first) ?? 0) ? other : first;
}
