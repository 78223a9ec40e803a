/** The file with which `kubeadm init` makes a new machine the backup's control plane node. */
import { fieldAt, isJsonObject } from '../../../archives/kubernetes/object-json.ts';
import { formatYaml } from '../../../archives/kubernetes/object-yaml.ts';
import { type Carried, toExtraArgs } from './carried-settings.ts';
import { hostOf } from './old-members.ts';
import type { ControlPlaneNode, KubeadmBackup } from './read-backup.ts';

/** The node of the backup that the machine with this peer URL replaces. */
export const findReplacedNode = ({ nodes }: KubeadmBackup, peerUrl: string): ControlPlaneNode | undefined =>
  nodes.find(({ address }) => address === hostOf(peerUrl)) ?? (nodes.length === 1 ? nodes[0] : undefined);

/**
 * Undefined if the backup's ClusterConfiguration cannot be read. Without the kubelet's, kubeadm would replace that with
 * its defaults.
 */
export function formatInitConfiguration(
  backup: KubeadmBackup,
  { configuration }: Carried,
  peerUrl: string,
  dataDir: string,
  nodeAddresses: readonly string[],
): string | undefined {
  const { kubeletConfiguration } = backup;
  if (configuration === undefined) return undefined;
  const node = findReplacedNode(backup, peerUrl);
  const registration = {
    ...(node && { name: node.name, taints: node.taints }),
    ...(nodeAddresses.length > 0 && {
      kubeletExtraArgs: toExtraArgs(configuration, [['node-ip', nodeAddresses.join()]]),
    }),
  };
  const init = {
    apiVersion: configuration['apiVersion'],
    kind: 'InitConfiguration',
    localAPIEndpoint: { advertiseAddress: hostOf(peerUrl), bindPort: node?.port },
    nodeRegistration: Object.keys(registration).length > 0 ? registration : undefined,
  };
  const local = fieldAt(configuration, 'etcd', 'local');
  const cluster = { ...configuration, etcd: { local: { ...(isJsonObject(local) && local), dataDir } } };
  const documents = [init, cluster, ...(kubeletConfiguration ? [kubeletConfiguration] : [])];
  return documents.map((object) => formatYaml(object, { keepsOrder: true })).join('---\n');
}
