/** The commands that a person types on the other control plane nodes. That person may have no manual. */

import { quoteWord } from '../../../base/quote-word.ts';
import { KUBERNETES_FOLDER } from '../kubeadm-flags.ts';
import { hostOf } from './old-members.ts';
import { activeFolder, parkedFolder, podNames } from './static-pods.ts';

const active = activeFolder(KUBERNETES_FOLDER);
const parked = parkedFolder(KUBERNETES_FOLDER);

/** `data`: etcd's folder on this node, which kubeadm gives to all of them. */
export const describeMoveAway = (data: string): string[] => [
  'To stop another node, and move its data away, run this there. The third line waits until the kubelet has stopped etcd and kube-apiserver:',
  `  mkdir -p ${parked}`,
  `  mv ${active}/{${podNames.join()}}.yaml ${parked}`,
  "  while pgrep -f '^(etcd --|kube-apiserver )' > /dev/null; do sleep 1; done",
  `  mv ${quoteWord(`${data}/member`)} ${quoteWord(`${data}-before-`)}$(date +%s)`,
];

/** With `-T`, mv refuses a `member` that has data. */
export const describeMoveBack = (data: string): string[] => [
  'If you have moved the data away on the other nodes, Kubernetes needs them back. Run this on each:',
  `  mv -T "$(ls -d ${quoteWord(`${data}-before-`)}* | tail -n 1)" ${quoteWord(`${data}/member`)} && mv -n ${parked}/*.yaml ${active}`,
];

const OTHER_PHASES =
  'preflight,control-plane-prepare,kubelet-start,kubelet-wait-bootstrap,control-plane-join,wait-control-plane';

/**
 * Without the address, kubeadm takes that of the default route. Each node may have another kubeadm, so the lines try
 * three ways. Before 1.33, it has only the second. Early releases of 1.33 and 1.34 hide `etcd-join`, and run it only
 * within a whole join.
 */
export function describeJoin(others: readonly string[]): string[] {
  if (others.length === 0) return [];
  const onNode = (address: string) => {
    const flags = `--control-plane --apiserver-advertise-address ${quoteWord(address)}`;
    const hasEtcd = `test -e ${active}/etcd.yaml`;
    const fail =
      "echo 'kubeadm has not written etcd.yaml, so the manifests stay parked. See its errors above' >&2; false";
    return [
      `  On ${address}:`,
      `    kubeadm join phase etcd-join ${flags}`,
      `    ${hasEtcd} || kubeadm join phase control-plane-join etcd ${flags}`,
      `    ${hasEtcd} || kubeadm join --discovery-file ${KUBERNETES_FOLDER}/admin.conf ${flags} --skip-phases=${OTHER_PHASES}`,
      `    if ${hasEtcd}; then mv -n ${parked}/kube-*.yaml ${active}; else ${fail}; fi`,
    ];
  };
  return [
    '- etcd has one member now. Join the other nodes within five minutes, one after the other. Replace a lost one with kubeadm join.',
    '  Each version of kubeadm needs another of the first three lines, and may refuse those before it. The last line fails if none has worked.',
    ...others.map(hostOf).flatMap(onNode),
    `- If you had edited a node's etcd.yaml by hand, repeat that in its new one. Then delete ${parked} there.`,
  ];
}
