/** What `restore-kubeadm` tells a person about a new machine. */

import { quoteWord } from '../../../base/quote-word.ts';
import { formatCommand } from '../history/typed-command.ts';
import { KUBERNETES_FOLDER, type KubeadmCommand } from '../kubeadm-flags.ts';
import { initFile, type RestoreRecord } from './data-folder.ts';
import type { MachineNeeds } from './machine-needs.ts';
import { hostOf } from './old-members.ts';
import type { ControlPlaneNode } from './read-backup.ts';
import { activeFolder } from './static-pods.ts';

/** For a rehearsal. `pki`: the folder that kubeadm uses. */
export function describeNeeds(needs: MachineNeeds, nodes: readonly ControlPlaneNode[], pki: string): string[] {
  const rows = {
    address: nodes.map(describeAddresses),
    version: needs.version ? [`kubeadm and kubelet ${needs.version}`] : [],
    kubelet: ['your own flags, as in /etc/default/kubelet. The backup has only its address'],
    CAs: [`${pki}/{ca,sa,front-proxy-ca,etcd/ca}.*`],
    files: needs.files,
    'static pods': needs.pods.map((name) => `the manifest of ${name}`),
    'by hand': [...needs.leftOut, ...(needs.unsorted ?? []).map((words) => `the order ${words}`)],
  };
  return [
    'A new machine would need the following. Save the files outside of this cluster:',
    ...Object.entries(rows).flatMap(([label, values]) =>
      values.map((value, at) => `    ${(at === 0 ? label : '').padEnd(14)}${value}`),
    ),
  ];
}

function describeAddresses({ address, name, nodeAddresses }: ControlPlaneNode): string {
  return `${[...new Set([address, ...nodeAddresses])].join(' and ')}, as the node ${name}`;
}

/** `files`: those of kubeadm that a user has copied from the old machine. kubeadm would refuse them. */
export function describeMoveAside(kubernetesFolder: string, files: readonly string[]): string[] {
  const aside = `${kubernetesFolder}-copied`;
  return [`  mkdir -p ${quoteWord(aside)}`, `  ${formatCommand(['mv', ...files, aside])}`];
}

interface NewMachine {
  readonly command: KubeadmCommand;
  readonly data: string;
  readonly record: RestoreRecord;
  /** Undefined for the record of a release that did not note the needs. */
  readonly missing: MachineNeeds | undefined;
  /** See `describeMoveAside`. */
  readonly copied: readonly string[];
}

/** The numbered steps that start Kubernetes. */
export function describeStart({ command: { kubernetesFolder }, data, record, missing, copied }: NewMachine): string[] {
  const { version, files = [], pods = [], leftOut = [], unsorted = [] } = missing ?? {};
  const copy = `  cp -a ${quoteWord(`${kubernetesFolder}/.`)} ${KUBERNETES_FOLDER}`;
  const steps = [
    ...(copied.length > 0
      ? [['kubeadm makes these files again, so move yours away:', ...describeMoveAside(kubernetesFolder, copied)]]
      : []),
    // Without the files that were checked, kubeadm would make a new CA.
    ...(kubernetesFolder === KUBERNETES_FOLDER
      ? []
      : [[`kubeadm reads ${KUBERNETES_FOLDER}, so copy your files there:`, copy]]),
    ...(version ? [[`Install kubeadm and the kubelet ${version}.`]] : []),
    ...files.map((path) => [`Put your saved ${path} back. The control plane needs it.`]),
    ...pods.map((name) => [
      `Put your saved manifest of the static pod ${name} into ${activeFolder(KUBERNETES_FOLDER)}.`,
    ]),
    [
      'If the old kubelet had flags of its own, as in /etc/default/kubelet, set them again. The backup does not have them.',
    ],
    describeInit(data, record),
    ...unsorted.map((words) => [`kubeadm may sort a repeated flag. In the new manifest, restore the order ${words}.`]),
    ...leftOut.map((words) => [`If you still need ${words}, add it to the new manifest. It was not carried over.`]),
  ];
  return [
    'To start Kubernetes:',
    ...steps.flatMap(([first, ...rest], at) => [`${at + 1}. ${first}`, ...rest]),
    'If kubeadm init fails, do not run kubeadm reset: that deletes the restored data and the CAs. Correct the cause, and repeat the',
    'first line with --skip-phases=preflight at its end. Then run the second.',
  ];
}

/**
 * The addons are in the restored data, and kubeadm would reset them. But it uploads skipped addons as disabled, and no
 * upgrade would update them again. So the upload is a command of its own, which skips nothing.
 */
function describeInit(data: string, { initConfiguration, peerUrl }: RestoreRecord): string[] {
  const file = initConfiguration === undefined ? 'FILE' : quoteWord(initFile(data));
  const check = quoteWord(`DirAvailable-${data.replaceAll('/', '-')}`);
  return [
    initConfiguration === undefined
      ? `The backup's ClusterConfiguration cannot be read. Start the control plane with your own FILE, and the address ${hostOf(peerUrl)}:`
      : "Start the control plane with the backup's configuration:",
    `  kubeadm init --config ${file} --skip-phases=addon,upload-config/kubeadm --ignore-preflight-errors=${check}`,
    `  kubeadm init phase upload-config kubeadm --config ${file}`,
  ];
}
