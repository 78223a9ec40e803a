/**
 * Takes an outvoted member out of the clients' Service. A selector cannot leave a pod out, so the others get a label
 * for that time. On a healthy cluster the selector has no label that only a running operator sets.
 */
import type { RaftCluster } from '../../../../api/cluster.ts';
import type { Pod } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { listOddMembers } from '../../../resources/members/odd-members.ts';
import { podReady } from '../../../resources/pods/pods.ts';
import type { LabelPod } from '../updates/revision-label.ts';

const AGREES = 'raftsman.dev/agrees';

const isLabelled = ({ metadata }: Live<Pod>): boolean => metadata.labels?.[AGREES] !== undefined;

/**
 * What the Service selects besides. Nothing until a member that serves has the label: an admission rule may refuse it.
 */
export function selectAgreeing(cluster: RaftCluster, pods: readonly Live<Pod>[]): Record<string, string> {
  const odd = listOddMembers(cluster);
  const serves = (pod: Live<Pod>) => isLabelled(pod) && podReady(pod) && !odd.includes(pod.metadata.name);
  return odd.length > 0 && pods.some(serves) ? { [AGREES]: 'true' } : {};
}

/** `selector`: what the Service has now. The labels stay for as long as it needs them. */
export function planAgreeingLabels(
  cluster: RaftCluster,
  pods: readonly Live<Pod>[],
  selector: Readonly<Record<string, string>> = {},
): LabelPod[] {
  const odd = listOddMembers(cluster);
  const isNeeded = odd.length > 0 || AGREES in selector;
  return pods.flatMap((pod) => {
    const { name, uid } = pod.metadata;
    const agrees = isNeeded && !odd.includes(name);
    if (agrees === isLabelled(pod)) return [];
    return { kind: 'labelPod', name, metadata: { uid, labels: { [AGREES]: agrees ? 'true' : null } } };
  });
}
