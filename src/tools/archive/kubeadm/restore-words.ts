/** What `restore-kubeadm` tells a person once the data are in place. Pure. */
import { quoteWord } from '../history/typed-command.ts';
import { KUBERNETES_FOLDER, type KubeadmCommand } from '../kubeadm-flags.ts';
import { databaseOf, initFile, type RestoreRecord } from './data-folder.ts';
import { hostOf } from './old-members.ts';

const PAGE = 'docs/recover/control-plane.md';

/** Moving the old folder back would lower the revision, and the nodes would miss all changes. So an undo is a restore too. */
export function describeUndo(
  { kubernetesFolder, allowsUnreadable, allowsOtherCa }: KubeadmCommand,
  kept: string,
  { others }: RestoreRecord,
): string[] {
  const flags = [
    ...(kubernetesFolder === KUBERNETES_FOLDER ? [] : ['--kubernetes-dir', quoteWord(kubernetesFolder)]),
    ...(others.length > 0 ? ['--others-moved-away'] : []),
    ...(allowsUnreadable ? ['--allow-unreadable'] : []),
    ...(allowsOtherCa ? ['--allow-other-ca'] : []),
  ];
  return [
    'To undo this restore:',
    `  raftsman archive restore-kubeadm ${[quoteWord(databaseOf(kept)), ...flags].join(' ')} --yes`,
  ];
}

/** Without the files that were checked, kubeadm would make a new CA. */
export function describeCopy({ kubernetesFolder }: KubeadmCommand): string[] {
  if (kubernetesFolder === KUBERNETES_FOLDER) return [];
  return [
    `kubeadm reads ${KUBERNETES_FOLDER}, so copy your files there first:`,
    `  cp -a ${quoteWord(`${kubernetesFolder}/.`)} ${KUBERNETES_FOLDER}`,
  ];
}

/** The addons are in the restored data, and kubeadm would reset them. */
export function describeInit(data: string, { initConfiguration, peerUrl }: RestoreRecord): string[] {
  const rest = `--skip-phases=addon --ignore-preflight-errors=${quoteWord(`DirAvailable-${data.replaceAll('/', '-')}`)}`;
  return initConfiguration === undefined
    ? [
        `The backup's ClusterConfiguration cannot be read. Start the control plane with your own FILE, and the address ${hostOf(peerUrl)}:`,
        `  kubeadm init --config FILE ${rest}`,
      ]
    : [
        "Start the control plane with the backup's configuration:",
        `  kubeadm init --config ${quoteWord(initFile(data))} ${rest}`,
      ];
}

export function describeRest({ source }: KubeadmCommand, { others }: RestoreRecord): string[] {
  const [namespace, name] = source.kind === 'cluster' ? source.cluster.split('/').map(quoteWord) : [];
  return [
    'Left to do:',
    ...(others.length > 0
      ? [`- etcd has one member now. Join ${others.map(hostOf).join(' and ')} again, as ${PAGE} says.`]
      : []),
    '- Restart the kubelet of each node that has joined since that moment. Delete each Node whose machine is gone.',
    '- Volumes, load balancers and all else outside of etcd did not go back.',
    `- Check that backups continue: kubectl raftsman status${name ? ` ${name} -n ${namespace}` : ' -A'}`,
  ];
}
