/** What a pod shows of a node that has died, and the cure. The operator may not read Nodes. */
import type { MemberStatus } from '../../../api/cluster.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';

/** When a node stops reporting, Kubernetes calls its pods unready, and leaves the rest of their status as it was. */
export function isOnSilentNode({ status }: Live<Pod>): boolean {
  const says = (type: string) => status?.conditions?.find((condition) => condition.type === type)?.status;
  return says('Ready') === 'False' && says('ContainersReady') === 'True';
}

/** Its node is dead or slow. Both have one cure, which begins with a look at the Node. */
export const awaitsNode = ({ nodeSilent, podStuck }: MemberStatus): boolean => (nodeSilent || podStuck) === true;

/** Whether these are Kubernetes' words for a volume that serves one node at a time, and has not left another one. */
export const isAttachedElsewhere = (words = ''): boolean =>
  /Multi-Attach error|Volume is already (exclusively attached|used by)/.test(words);

/**
 * The pods and volumes of a node that has died stay until a person says that it has. Deleting the Node would release
 * only its pods, and Kubernetes would wait six more minutes before it detaches the volumes.
 */
export const releaseNode = (node: string) => ({
  words: `If "kubectl get node ${node}" shows Ready, wait. Only if it stays NotReady, switch it off. Then taint it. Remove the taint once its pods have moved and the node is repaired:`,
  command: `kubectl taint node ${node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute --overwrite`,
});

/** The operator may not read attachments, so it cannot name the node that holds a volume. */
export const releaseVolumeSteps = [
  {
    words:
      'Kubernetes moves the volume once that node releases it, or six minutes after its Node was deleted. To find the node:',
    command: 'kubectl get volumeattachments',
  },
  releaseNode('NODE'),
] as const;

export const formatSteps = (...steps: readonly ReturnType<typeof releaseNode>[]): string =>
  steps.map(({ words, command }) => `${words} ${command}`).join('. ');

/** Undefined unless one of the pods is on a node that does not answer. */
export function describeSilentNode(pods: readonly Live<Pod>[]): string | undefined {
  const node = pods.find(isOnSilentNode)?.spec.nodeName;
  return node && `its pod is on node ${node}, which does not answer. ${formatSteps(releaseNode(node))}`;
}
