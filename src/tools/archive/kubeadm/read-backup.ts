/** What a backup says about the kubeadm cluster that it is of. */
import { parse } from 'yaml';
import type { Decryption } from '../../../archives/kubernetes/decryption.ts';
import { fieldAt, isJsonObject, type JsonObject } from '../../../archives/kubernetes/object-json.ts';
import { findEtcdPrefixes, isLandmarkKey } from '../../../archives/kubernetes/object-keys.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { readKeysAt } from '../../../archives/state/records-at.ts';
import type { HistoryAtMoment } from '../history/open-source.ts';
import { KubeadmError } from './kubeadm-error.ts';
import { listAt, type Program, textAt } from './static-pods.ts';

export interface KubeadmBackup {
  /** With a slash at both ends. */
  readonly prefix: string;
  /** PEM. Undefined if it cannot be read. */
  readonly authorities: string | undefined;
  /** The ClusterConfiguration. Undefined if it cannot be read. */
  readonly configuration: JsonObject | undefined;
  readonly kubeletConfiguration: JsonObject | undefined;
  /** kube-apiserver, as far as the ClusterConfiguration adds to it. */
  readonly apiServer: Program;
  readonly nodes: readonly ControlPlaneNode[];
}

export interface ControlPlaneNode {
  readonly name: string;
  /** Of its API server, as a URL has it. */
  readonly host: string;
  readonly port: number;
  /** Undefined if the backup has no such Node. */
  readonly taints: readonly unknown[] | undefined;
}

const ENDPOINT = 'kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint';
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
  return (decryption) => {
    const read = (path: string) => {
      const key = prefix + path;
      const stored = keys.has(key) ? decodeObject(keys.get(key)!.value, { key, decryption }) : undefined;
      return stored?.kind === 'object' ? stored.object : undefined;
    };
    const entry = (map: string, name: string) => textAt(read(`configmaps/kube-system/${map}`), 'data', name);
    const configuration = parseConfiguration(entry('kubeadm-config', 'ClusterConfiguration'));
    const pods = [...keys.keys()].filter((key) => key.startsWith(`${prefix}pods/`));
    return {
      prefix,
      authorities: entry('kube-root-ca.crt', 'ca.crt'),
      configuration,
      kubeletConfiguration: parseConfiguration(entry('kubelet-config', 'kubelet')),
      apiServer: readApiServer(configuration),
      nodes: pods.flatMap((key) => toNode(read(key.slice(prefix.length)), (name) => read(`minions/${name}`))),
    };
  };
}

function parseConfiguration(text: string | undefined): JsonObject | undefined {
  try {
    const parsed: unknown = parse(text ?? '', { logLevel: 'error' });
    return isJsonObject(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}

function readApiServer(configuration: JsonObject | undefined): Program {
  const extra = fieldAt(configuration, 'apiServer', 'extraArgs');
  // v1beta3 has a map, and v1beta4 a list.
  const pairs = isJsonObject(extra)
    ? Object.entries(extra)
    : listAt(configuration, 'apiServer', 'extraArgs').map((one) => [textAt(one, 'name'), textAt(one, 'value')]);
  const mounts = listAt(configuration, 'apiServer', 'extraVolumes').flatMap((one) => {
    const [hostPath, mountPath] = [textAt(one, 'hostPath'), textAt(one, 'mountPath')];
    return hostPath && mountPath ? [{ hostPath, mountPath }] : [];
  });
  return { flags: new Map(pairs.map(([name, value]) => [String(name), String(value ?? '')])), mounts };
}

/** `pod`: the mirror pod of a kube-apiserver. */
function toNode(pod: unknown, readNode: (name: string) => unknown): ControlPlaneNode[] {
  const name = textAt(pod, 'spec', 'nodeName');
  const [, host, port] = /^(.+):(\d+)$/.exec(textAt(pod, 'metadata', 'annotations', ENDPOINT) ?? '') ?? [];
  if (name === undefined || host === undefined) return [];
  const node = readNode(name);
  // Kubernetes sets and removes the others by itself.
  const isOwn = (taint: unknown) => !textAt(taint, 'key')?.startsWith('node.kubernetes.io/');
  const taints = node === undefined ? undefined : listAt(node, 'spec', 'taints').filter(isOwn);
  return [{ name, host, port: Number(port), taints }];
}
