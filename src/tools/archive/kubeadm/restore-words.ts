/** What `restore-kubeadm` tells a person about a restore that it has begun. */

import { quoteWord } from '../../../base/quote-word.ts';
import { formatCommand } from '../history/typed-command.ts';
import { KUBERNETES_FOLDER, type KubeadmCommand, toRequestWords } from '../kubeadm-flags.ts';
import { databaseOf, type RestoreRecord } from './data-folder.ts';
import { describeJoin } from './other-nodes.ts';

const folderFlag = (folder: string) => (folder === KUBERNETES_FOLDER ? [] : ['--kubernetes-dir', folder]);

const formatRestore = (words: readonly string[]) => `  raftsman archive restore-kubeadm ${formatCommand(words)} --yes`;

export function describeFinish(
  { kubernetesFolder, dataFolder }: KubeadmCommand,
  { request }: RestoreRecord,
  heading = 'To finish it:',
): string[] {
  const flags = [...folderFlag(kubernetesFolder), ...(dataFolder ? ['--data-dir', dataFolder] : [])];
  return [heading, formatRestore([...toRequestWords(request), ...flags])];
}

/**
 * Moving the old folder back would lower the revision, and the nodes would miss all changes. So an undo is a restore
 * too.
 */
export function describeUndo(
  { kubernetesFolder, allowsUnreadable, allowsOtherCa }: KubeadmCommand,
  kept: string,
  { others }: RestoreRecord,
): string[] {
  const flags = [
    ...folderFlag(kubernetesFolder),
    ...(others.length > 0 ? ['--others-moved-away'] : []),
    ...(allowsUnreadable ? ['--allow-unreadable'] : []),
    ...(allowsOtherCa ? ['--allow-other-ca'] : []),
  ];
  return ['To undo this restore:', formatRestore([databaseOf(kept), ...flags])];
}

export function describeRest({ source }: KubeadmCommand, { others, replaced }: RestoreRecord): string[] {
  const [namespace, name] = source.kind === 'cluster' ? source.cluster.split('/').map(quoteWord) : [];
  return [
    'Left to do:',
    ...describeJoin(others.filter((url) => url !== replaced)),
    '- Restart the kubelet of each node that has joined since that moment. Delete each Node whose machine is gone.',
    '- Volumes, load balancers and all else outside of etcd did not go back.',
    '- Check that backups continue:',
    `  raftsman status ${name ? `${name} -n ${namespace}` : '-A'} --kubeconfig ${KUBERNETES_FOLDER}/admin.conf`,
  ];
}
