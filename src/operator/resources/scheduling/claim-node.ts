/**
 * Brings pods that need one claim to one node. A volume that is not ReadWriteMany attaches to a single node at a time,
 * and Kubernetes' scheduler does not take that into account.
 */
import { type Job, jobs, type Pod, persistentVolumeClaims, pods } from '../../../kube/kinds.ts';
import { keyOf, type Live, type Manifest } from '../../../kube/objects.ts';
import type { PodSpec } from '../../../kube/shapes.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { isApiRefusal } from '../../runtime/refusals.ts';
import { createOnce } from '../../runtime/writes.ts';
import type { Dependencies } from '../dependencies.ts';
import { ARCHIVE_SERVER, CLAIM_NODE, MANAGED_BY } from '../labels.ts';
import { ASIDE_VOLUME } from '../names.ts';
import { isOnSilentNode } from '../pods/dead-node.ts';
import { listClaims, podEnded } from '../pods/pods.ts';
import { readAccessMode } from '../stores/store-access.ts';
import { makeNextTry } from './next-try.ts';

type Looking = Pick<Dependencies, 'client' | 'views'>;

/** Creates a Job once. Its pods go to the node of a live pod that has one of their claims. */
export async function createJob(deps: Looking, owner: Live, job: Manifest, signal?: AbortSignal): Promise<void> {
  try {
    await createOnce<Job>(deps.client, jobs, deps.views.jobs, owner, await placeJob(deps, job as Job, signal));
  } catch (error) {
    // An admission policy may judge the Job itself.
    const next = isApiRefusal(error) ? makeNextTry(job as Job, messageOf(error)) : undefined;
    if (!next) throw error;
    await createJob(deps, owner, next, signal);
  }
}

export async function placeJob(deps: Looking, job: Job, signal?: AbortSignal): Promise<Job & Manifest> {
  const { metadata, spec = {} } = job.spec.template ?? {};
  // The next try of a Job has its node already.
  const isPinned = metadata?.annotations?.[CLAIM_NODE] !== undefined;
  const holder = isPinned ? undefined : await findHolder(deps, job.metadata.namespace ?? '', spec, signal);
  return (holder ? pinJob(job, holder.spec.nodeName!) : job) as Job & Manifest;
}

/**
 * A live pod that has one of the claims in `spec`, which other nodes then cannot mount. A running pod comes before one
 * that may wait in vain.
 */
export async function findHolder(
  { client, views }: Looking,
  namespace: string,
  spec: Pick<PodSpec, 'volumes'>,
  signal?: AbortSignal,
): Promise<Live<Pod> | undefined> {
  // A Job that reads a member's disk has no choice of nodes.
  const claims = spec.volumes?.some(({ name }) => name === ASIDE_VOLUME) ? [] : listClaims(spec);
  const found = await Promise.all(
    claims.map((name) => client.find(persistentVolumeClaims, { namespace, name }, { signal })),
  );
  const single = found.flatMap((claim) =>
    claim && readAccessMode(claim) !== 'ReadWriteMany' ? claim.metadata.name : [],
  );
  if (single.length === 0) return undefined;
  const own = single.flatMap((name) => views.pods.byIndex('claim', keyOf({ namespace, name }))).filter(isLive);
  const running = own.find(hasMounted);
  if (running) return running;
  // The caches lack the pods of users.
  const selection = { namespace, labelSelector: `${MANAGED_BY}!=raftsman`, fieldSelector: 'status.phase=Running' };
  const { items } = await client.listAll(pods, { ...selection, signal });
  return items.find((pod) => isLive(pod) && listClaims(pod.spec).some((claim) => single.includes(claim))) ?? own[0];
}

/** The kubelet starts a pod's first container only after it has mounted all volumes. */
export const hasMounted = ({ status }: Live<Pod>): boolean =>
  status?.phase === 'Running' ||
  (status?.initContainerStatuses ?? []).some(({ state, lastState }) => state?.running ?? lastState?.terminated);

function isLive(pod: Live<Pod>): boolean {
  const { metadata, spec } = pod;
  return (
    spec.nodeName !== undefined && metadata.deletionTimestamp === undefined && !podEnded(pod) && !isOnSilentNode(pod)
  );
}

/** The scheduler still checks the node, and says why it does not fit. */
function pinJob(job: Job, node: string): Job {
  const { metadata, spec } = job.spec.template!;
  const { affinity, tolerations = [] } = spec!;
  const { nodeSelectorTerms = [{}] } = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? {};
  const here = { key: 'metadata.name', operator: 'In', values: [node] };
  const requiredDuringSchedulingIgnoredDuringExecution = {
    nodeSelectorTerms: nodeSelectorTerms.map((term) => ({ ...term, matchFields: [...(term.matchFields ?? []), here] })),
  };
  // Backups go on while the node is cordoned. But a pod that does not end by itself must not return to a node that is
  // drained.
  const ends = job.spec.activeDeadlineSeconds !== undefined && job.metadata.labels?.[ARCHIVE_SERVER] === undefined;
  const cordon = { key: 'node.kubernetes.io/unschedulable', operator: 'Exists', effect: 'NoSchedule' };
  const pinned: PodSpec = {
    ...spec!,
    affinity: {
      ...affinity,
      nodeAffinity: { ...affinity?.nodeAffinity, requiredDuringSchedulingIgnoredDuringExecution },
    },
    ...(ends && { tolerations: [...tolerations, cordon] }),
  };
  const annotations = { ...metadata?.annotations, [CLAIM_NODE]: node };
  return { ...job, spec: { ...job.spec, template: { metadata: { ...metadata, annotations }, spec: pinned } } };
}
