/**
 * What `raftsman archive list` advises for the etcd of a Kubernetes. That Kubernetes may be down, so no advice needs
 * it.
 */

import { ArchiveError } from '../../archives/format/types.ts';
import { chooseHistory, findLostHistory } from '../../archives/moments/choose-history.ts';
import type { ClusterHistory } from '../../archives/moments/histories.ts';
import type { KnownArchive } from '../../archives/stores/survey-archives.ts';
import { formatCommand, toFlags } from './history/typed-command.ts';
import type { StoreFile } from './source-flags.ts';
import { reword } from './terminal-words.ts';

type Histories = readonly ClusterHistory[];

/**
 * `archives` and `histories` are of one cluster. A RaftCluster may hold a Kubernetes too, but the facts do not always
 * tell that it is one.
 */
export function isControlPlane(archives: readonly KnownArchive[], histories: Histories): boolean {
  const isExternal = archives.every(({ facts }) => facts?.engine !== 'Embedded' && facts?.descent === undefined);
  const isNoted = (noted: { readonly kubernetesId?: string | undefined } | undefined) => Boolean(noted?.kubernetesId);
  const holdsKubernetes =
    archives.some(({ facts }) => isNoted(facts)) ||
    histories.some(({ kubernetes, snapshots }) => kubernetes?.id !== undefined || snapshots.some(isNoted));
  return isExternal && holdsKubernetes;
}

/** `name`: `namespace/cluster`. `histories` is empty if the user has named one. */
export function adviseControlPlane(
  place: StoreFile & { readonly clusterId?: string | undefined },
  name: string,
  histories: Histories,
): string {
  const lost = findLostHistory(histories);
  const last = histories.length === 0 ? {} : findLast(histories);
  if (last.refusal !== undefined && lost === undefined)
    return `\n${name} is the etcd of a Kubernetes. raftsman archive restore-kubeadm needs more than its name: ${reword(last.refusal)}\n`;
  const { manifest, storeName, mount, clusterId = lost?.id === last.id ? undefined : lost?.id } = place;
  const flags = toFlags({ store: manifest, 'store-name': storeName, mount, cluster: name, 'cluster-id': clusterId });
  return `
${name} is the etcd of a Kubernetes. With kubeadm, rehearse its restore on a control plane node. To restore, add --yes:
  raftsman archive restore-kubeadm ${formatCommand(flags)}
Another distribution restores this file with its own command:
  raftsman archive export ${formatCommand(flags)} --to snapshot.db
If an operator in another Kubernetes runs this etcd as a RaftCluster, let that operator restore it instead.
`;
}

/** The history that a command reads if it names none. */
function findLast(histories: Histories): { readonly id?: string; readonly refusal?: string } {
  try {
    return { id: chooseHistory(histories, { kind: 'last' }, {})[0]!.history.id };
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    return { refusal: error.message };
  }
}
