/** The file with which `kubeadm init` makes a new machine the backup's control plane node. */
import { stringify } from 'yaml';
import { fieldAt, isJsonObject } from '../../../archives/kubernetes/object-json.ts';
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
  // kubeadm reads YAML 1.1, in which a bare `on` is no text.
  return documents.map((object) => stringify(object, { version: '1.1', lineWidth: 0 })).join('---\n');
}
