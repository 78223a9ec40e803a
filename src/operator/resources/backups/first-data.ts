/** The RaftRestore that the operator creates for `spec.autoRestore`. */
import type { RaftCluster } from '../../../api/cluster.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { controllerOf, type Live, ownedBy } from '../../../kube/objects.ts';
import type { ManifestOf } from '../../../kube/shapes.ts';
import { hashOf } from '../../runtime/manifests.ts';

/** Each cluster of a name has another, so a RaftRestore that comes back from a backup is never in the way. */
export const automaticName = ({ metadata }: Live<RaftCluster>): string =>
  `${metadata.name}-auto-${hashOf(metadata.uid).slice(0, 6)}`;

export function automaticRestore(cluster: Live<RaftCluster>, storeName: string): ManifestOf<RaftRestore['spec']> {
  const { name, namespace = 'default' } = cluster.metadata;
  return {
    apiVersion,
    kind: 'RaftRestore',
    metadata: { name: automaticName(cluster), namespace, ownerReferences: [ownedBy(cluster)] },
    spec: { source: { moment: { clusterName: name, storeName, last: true } }, target: { cluster: { name } } },
  };
}

export const isAutomatic = (restore: RaftRestore): boolean =>
  controllerOf(restore)?.kind === 'RaftCluster' && /-auto-\w{6}$/.test(restore.metadata.name);
