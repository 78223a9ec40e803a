/** Gives pods of the stand-in node a Node each, so that the page has names of nodes to show. */
import type { KubeClient } from '../../../src/kube/contract.ts';
import { pods } from '../../../src/kube/kinds.ts';
import type { KubeObject, ResourceType } from '../../../src/kube/objects.ts';

const nodes: ResourceType = { group: '', version: 'v1', kind: 'Node', plural: 'nodes', namespaced: false };
const bindings: ResourceType = { group: '', version: 'v1', kind: 'Binding', plural: 'bindings', namespaced: true };
const HEARTBEAT_MS = 2_000;

export const workerOf = (member: string): string => `worker-${Number(member.split('-').at(-1)) + 1}`;

/** Binds the present pods of these members, and not their successors. Returns a function that stops the nodes. */
export async function bindToWorkers(client: KubeClient, namespace: string, members: readonly string[]) {
  // Kubernetes takes the pods of a silent node for not ready, and leaves it to the node to finish their deletion.
  const actAsKubelet = async (member: string) => {
    const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: new Date().toISOString() }];
    await client.patch(nodes, { name: workerOf(member) }, { status: { conditions } }, { subresource: 'status' });
    const pod = { namespace, name: member };
    const { uid, deletionTimestamp } = (await client.get(pods, pod)).metadata;
    if (deletionTimestamp) await client.delete(pods, pod, { preconditions: { uid }, gracePeriodSeconds: 0 });
  };
  for (const name of members) {
    await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: workerOf(name) } });
    await actAsKubelet(name);
    const target = { kind: 'Node', name: workerOf(name) };
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { namespace, name }, target };
    await client.create(bindings, binding as KubeObject);
  }
  // A pod may be absent for a moment. The next round tries again.
  const timer = setInterval(() => void Promise.allSettled(members.map(actAsKubelet)), HEARTBEAT_MS);
  return () => clearInterval(timer);
}
