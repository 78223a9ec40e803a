/**
 * The addresses of the Node on a new machine. Without `--node-ip`, the kubelet takes that of the default route, which
 * may be a public one.
 */
import { networkInterfaces } from 'node:os';
import type { ControlPlaneNode } from './read-backup.ts';
import type { Verdict } from './verdict.ts';

export interface NodeAddresses {
  /** For `--node-ip`. */
  readonly kept: readonly string[];
  /** The old Node had them, and this machine does not. */
  readonly lacking: readonly string[];
}

/**
 * `apiAddress`: that of this machine's API server. If the old Node had the address of its API server, the new one gets
 * this.
 */
export function chooseNodeAddresses(old: ControlPlaneNode | undefined, apiAddress: string): NodeAddresses {
  // The kubelet accepts only the address of an interface.
  const ofInterfaces = Object.values(networkInterfaces()).flatMap((entries = []) =>
    entries.map(({ address }) => address),
  );
  const isOwn = (address: string) => address === apiAddress || ofInterfaces.includes(address);
  const wanted = old?.nodeAddresses.map((address) => (address === old.address ? apiAddress : address)) ?? [];
  return { kept: wanted.filter(isOwn), lacking: wanted.filter((address) => !isOwn(address)) };
}

export function checkNodeAddresses({ lacking }: NodeAddresses): Verdict[] {
  if (lacking.length === 0) return [];
  const message = `the Node had ${lacking.join(' and ')}, which this machine lacks. Before kubeadm init, set the kubelet's --node-ip, as in /etc/default/kubelet`;
  return [{ label: 'node address', result: 'Warning', message }];
}
