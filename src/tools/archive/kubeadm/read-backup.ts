/** What a backup says about the kubeadm cluster that it is of. */
import { isIP } from 'node:net';
import type { Decryption } from '../../../archives/kubernetes/decryption.ts';
import { isJsonObject, type JsonObject, listAt } from '../../../archives/kubernetes/object-json.ts';
import { findEtcdPrefixes, isLandmarkKey } from '../../../archives/kubernetes/object-keys.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { readKeysAt } from '../../../archives/state/records-at.ts';
import { parseYaml } from '../../../base/saved-yaml.ts';
import type { HistoryAtMoment } from '../history/open-source.ts';
import { KubeadmError } from './kubeadm-error.ts';
import { hostOf } from './old-members.ts';
import { type Mount, type PodName, type Program, podNames, readMounts, readProgram, textAt } from './static-pods.ts';

export interface KubeadmBackup {
  /** With a slash at both ends. */
  readonly prefix: string;
  /** PEM. Undefined if it cannot be read. */
  readonly authorities: string | undefined;
  /** The ClusterConfiguration. Undefined if it cannot be read. */
  readonly configuration: JsonObject | undefined;
  readonly kubeletConfiguration: JsonObject | undefined;
  readonly nodes: readonly ControlPlaneNode[];
}

export interface ControlPlaneNode {
  readonly name: string;
  /** Of its API server. */
  readonly address: string;
  readonly port: number;
  /** Undefined if the backup has no such Node. */
  readonly taints: readonly unknown[] | undefined;
  /** The Node's first InternalIP of each family. */
  readonly nodeAddresses: readonly string[];
  /** As its mirror pods say. */
  readonly pods: Readonly<Partial<Record<PodName, Program>>>;
  /** Static pods that kubeadm has not written, with the names of their manifests. */
  readonly otherPods: readonly { readonly name: string; readonly mounts: readonly Mount[] }[];
}

const ENDPOINT = 'kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint';
const MIRROR = 'kubernetes.io/config.mirror';
const WANTED =
  /\/(minions\/[^/]+|pods\/kube-system\/kube-apiserver-[^/]+|configmaps\/kube-system\/(kube-root-ca\.crt|kubeadm-config|kubelet-config))$/;

/**
 * Resolves to a function, since the ConfigMaps may be encrypted, and say themselves where the keys are.
 * `etcdPrefix`: the flag of this node's kube-apiserver.
 */
export async function readBackup(
  { history, revision }: HistoryAtMoment,
  etcdPrefix: string,
  signal: AbortSignal,
): Promise<(decryption?: Decryption) => KubeadmBackup> {
  const keys = await readKeysAt(history, revision, (key) => isLandmarkKey(key) || WANTED.test(key), signal);
  const prefixes = findEtcdPrefixes(keys.keys());
  const prefix = prefixes.includes(etcdPrefix) ? etcdPrefix : prefixes[0];
  if (prefix === undefined)
    throw new KubeadmError(
      'KUBEADM_UNSUITED',
      'this moment holds no Kubernetes: it lacks the namespace kube-system. raftsman archive list shows the other backups',
    );
  // A mirror pod's name ends with that of its node. A large cluster has too many pods to read them all.
  const apiServer = `${prefix}pods/kube-system/kube-apiserver`;
  const endings = [...keys.keys()].filter((key) => key.startsWith(apiServer)).map((key) => key.slice(apiServer.length));
  const mayBeMirror = (key: string) => key.startsWith(`${prefix}pods/`) && endings.some((end) => key.endsWith(end));
  const podKeys = await readKeysAt(history, revision, mayBeMirror, signal);
  return (decryption) => {
    const read = (path: string) => {
      const key = prefix + path;
      const found = keys.get(key) ?? podKeys.get(key);
      const stored = found && decodeObject(found.value, { key, decryption });
      return stored?.kind === 'object' ? stored.object : undefined;
    };
    const entry = (map: string, name: string) => textAt(read(`configmaps/kube-system/${map}`), 'data', name);
    const configuration = parseConfiguration(entry('kubeadm-config', 'ClusterConfiguration'));
    const pods = [...podKeys.keys()].map((key) => read(key.slice(prefix.length)));
    return {
      prefix,
      authorities: entry('kube-root-ca.crt', 'ca.crt'),
      configuration,
      kubeletConfiguration: parseConfiguration(entry('kubelet-config', 'kubelet')),
      nodes: pods.flatMap((pod) => toNode(pod, pods, (name) => read(`minions/${name}`))),
    };
  };
}

function parseConfiguration(text: string | undefined): JsonObject | undefined {
  try {
    const [parsed] = parseYaml(Buffer.from(text ?? ''), Error);
    return isJsonObject(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}

/** Empty unless `pod` is the mirror pod of a kube-apiserver. */
function toNode(pod: unknown, pods: readonly unknown[], readNode: (name: string) => unknown): ControlPlaneNode[] {
  const name = textAt(pod, 'spec', 'nodeName');
  const [, host, port] = /^(.+):(\d+)$/.exec(textAt(pod, 'metadata', 'annotations', ENDPOINT) ?? '') ?? [];
  if (name === undefined || host === undefined) return [];
  const node = readNode(name);
  // Kubernetes sets and removes the others by itself.
  const isOwn = (taint: unknown) => !textAt(taint, 'key')?.startsWith('node.kubernetes.io/');
  const taints = node === undefined ? undefined : listAt(node, 'spec', 'taints').filter(isOwn);
  const address = hostOf(`https://${host}`);
  return [
    { name, address, port: Number(port), taints, nodeAddresses: readAddresses(node), ...readMirrors(name, pods) },
  ];
}

function readAddresses(node: unknown): string[] {
  const internal = listAt(node, 'status', 'addresses')
    .filter((entry) => textAt(entry, 'type') === 'InternalIP')
    .map((entry) => textAt(entry, 'address') ?? '')
    .filter((address) => isIP(address) !== 0);
  return internal.filter((address) => address === internal.find((other) => isIP(other) === isIP(address)));
}

function readMirrors(node: string, all: readonly unknown[]): Pick<ControlPlaneNode, 'pods' | 'otherPods'> {
  const mirrors = all
    .filter((pod) => textAt(pod, 'spec', 'nodeName') === node && textAt(pod, 'metadata', 'annotations', MIRROR))
    .map((pod) => ({ pod, name: (textAt(pod, 'metadata', 'name') ?? '').slice(0, -`-${node}`.length) }));
  const findOwn = (own: PodName) => readProgram(mirrors.find(({ name }) => name === own)?.pod, own);
  return {
    pods: Object.fromEntries(podNames.map((name) => [name, findOwn(name)])),
    otherPods: mirrors
      .filter(({ name }) => !podNames.includes(name as PodName))
      .map(({ pod, name }) => ({
        name,
        mounts: listAt(pod, 'spec', 'containers').flatMap((item) => readMounts(pod, item)),
      })),
  };
}
