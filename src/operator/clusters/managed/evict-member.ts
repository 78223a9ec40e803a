/**
 * Ends the pod of a member that serves, through its disruption budget. A drain waits for the same moment as an update,
 * when the last member is ready again, and only the API server can let just one of them pass.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import type { KubeClient } from '../../../kube/contract.ts';
import { ApiError, isNotFound } from '../../../kube/errors.ts';
import { type Pod, podDisruptionBudgets, pods } from '../../../kube/kinds.ts';
import { type KubeObject, keyOf, type Live } from '../../../kube/objects.ts';
import type { PodDisruptionBudgetSpec } from '../../../kube/shapes.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { memberSelector } from '../../resources/labels.ts';
import { clusterNames } from '../../resources/names.ts';
import { isApiRefusal } from '../../runtime/refusals.ts';

/** By then, the budget's status has counted a pod that has become ready. */
const SETTLED_MS = 30_000;

/** `delete`: no eviction can succeed, so the caller deletes the pod. */
export type Eviction = 'done' | 'delete' | { readonly waitsFor: string };

interface BudgetStatus {
  readonly observedGeneration?: number;
  readonly disruptedPods?: object;
}

export async function evictMember(
  { client, clock, views }: Pick<Dependencies, 'client' | 'clock' | 'views'>,
  cluster: Live<RaftCluster>,
  pod: { readonly name: string; readonly uid: string },
  signal: AbortSignal,
): Promise<Eviction> {
  const { namespace = '', name } = cluster.metadata;
  const ref = { namespace, name: clusterNames(name).disruptionBudget };
  const budget = views.disruptionBudgets.get(keyOf(ref));
  const { observedGeneration } = (budget?.status ?? {}) as BudgetStatus;
  // Such a budget lets no drain pass either.
  if (observedGeneration === undefined || (budget!.spec as PodDisruptionBudgetSpec).maxUnavailable === 0)
    return 'delete';
  const waiting = { waitsFor: `the PodDisruptionBudget allows no eviction of ${pod.name} now` };
  const answer =
    observedGeneration === budget?.metadata.generation ? await ask(client, namespace, pod, signal) : 'refused';
  if (answer !== 'refused') return answer;
  // In this order: an evicted pod is first in the budget's status, and then terminating.
  const { disruptedPods = {} } = ((await client.find(podDisruptionBudgets, ref, { signal }))?.status ??
    {}) as BudgetStatus;
  const labelSelector = Object.entries(memberSelector(name))
    .map((pair) => pair.join('='))
    .join();
  const { items } = await client.listAll(pods, { namespace, labelSelector, signal });
  // A pod that never gets ready, such as a learner's, would hold the update up for ever. It keeps drains away too.
  return Object.keys(disruptedPods).length === 0 && items.every((other) => isSettled(other, clock.now()))
    ? 'delete'
    : waiting;
}

async function ask(
  client: KubeClient,
  namespace: string,
  { name, uid }: { readonly name: string; readonly uid: string },
  signal: AbortSignal,
): Promise<'done' | 'delete' | 'refused'> {
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name, namespace },
    deleteOptions: { preconditions: { uid } },
  };
  try {
    await client.create<KubeObject>(pods, eviction, { subresource: 'eviction', signal });
    return 'done';
  } catch (error) {
    if (isNotFound(error)) return 'done';
    if (!(error instanceof ApiError)) throw error;
    if (error.status === 429) return 'refused';
    // A Role or an admission rule can forbid evictions, and Kubernetes evicts no pod that a user's budget selects too.
    if (isApiRefusal(error) || error.message.includes('more than one PodDisruptionBudget')) return 'delete';
    throw error;
  }
}

function isSettled({ metadata, status }: Live<Pod>, now: number): boolean {
  const since =
    status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? metadata.creationTimestamp;
  return metadata.deletionTimestamp === undefined && Math.abs(now - Date.parse(since)) >= SETTLED_MS;
}
