/** What else has to be kept if the cluster holds the data of a Kubernetes? */
import { isExternal } from '../../../api/cluster.ts';
import { areOfKubernetes } from '../../../operator/health/put-back-words.ts';
import type { CheckFacts, CheckFinding } from './finding.ts';

export const holdsKubernetes = ({ around }: CheckFacts): boolean =>
  areOfKubernetes(around.runs.filter((run) => run.kind === 'RaftSnapshot'));

export function checkControlPlaneLoss(facts: CheckFacts): CheckFinding | undefined {
  if (!holdsKubernetes(facts)) return undefined;
  return {
    result: 'Note',
    message:
      'these are the data of a Kubernetes. No backup has its CAs, its service account key or its encryption configuration, and you would need them',
    advice: isExternal(facts.cluster)
      ? 'save these files elsewhere. kubeadm: /etc/kubernetes and the file of --encryption-provider-config. k3s, RKE2: server/token. Talos: the machine configuration. To rehearse, see docs/external/kubeadm.md'
      : 'save the Secrets that its kube-apiserver mounts',
  };
}
