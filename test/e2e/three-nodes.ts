/** For files that `ready.ts` gives three nodes, with volumes that attach to one node at a time. */
import { FurtherNode } from '../../hack/kubernetes/further-nodes.ts';
import type { Kubectl } from './kubectl.ts';
import { localName } from './namespace.ts';

/** The first node also runs the control plane, so only the other two can be switched off. */
export const threeNodes = ['node', 'node-2', 'node-3'] as const;

export const machineOf = (node: 'node-2' | 'node-3'): FurtherNode =>
  FurtherNode.ordinary(localName(), node === 'node-2' ? 2 : 3, true);

/** The nodes of a cluster's members, sorted. */
export async function nodesOfMembers(kubectl: Kubectl, cluster: string): Promise<string[]> {
  const pods = await kubectl.list('pods');
  const members = pods.filter(({ metadata }) => new RegExp(`^${cluster}-\\d+$`).test(metadata.name));
  return members.map(({ spec }) => String(spec?.['nodeName'])).sort();
}
