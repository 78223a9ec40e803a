/** The four static pods of a kubeadm control plane: what their manifests say, and parking these so that the kubelet stops the pods. */
import { existsSync } from 'node:fs';
import { readFile, rename, rmdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { parse } from 'yaml';
import { fieldAt, type Json } from '../../../archives/kubernetes/object-json.ts';
import { makeFolder, syncFolder } from '../../../base/durable-files.ts';
import { KubeadmError } from './kubeadm-error.ts';

export const podNames = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
export type PodName = (typeof podNames)[number];

/** A folder or file of the machine, and where a container sees it. */
interface Mount {
  readonly hostPath: string;
  readonly mountPath: string;
}

/** How a program of the control plane is started. */
export interface Program {
  /** Without their dashes. */
  readonly flags: ReadonlyMap<string, string>;
  readonly mounts: readonly Mount[];
}

export interface StaticPod extends Program {
  readonly image: string;
  readonly isParked: boolean;
}

export type StaticPods = Readonly<Partial<Record<PodName, StaticPod>>>;

export const activeFolder = (kubernetesFolder: string): string => join(kubernetesFolder, 'manifests');
export const parkedFolder = (kubernetesFolder: string): string => join(kubernetesFolder, 'manifests-parked');

export const listAt = (value: unknown, ...path: string[]): Json[] => {
  const list = fieldAt(value, ...path);
  return Array.isArray(list) ? list : [];
};

export const textAt = (value: unknown, ...path: string[]): string | undefined => {
  const text = fieldAt(value, ...path);
  return typeof text === 'string' && text !== '' ? text : undefined;
};

export async function readStaticPods(kubernetesFolder: string): Promise<StaticPods> {
  const pods: Partial<Record<PodName, StaticPod>> = {};
  for (const name of podNames) {
    const [active, parked] = [activeFolder, parkedFolder].map((of) => join(of(kubernetesFolder), `${name}.yaml`));
    for (const file of [active!, parked!]) {
      const text = await readIfThere(file);
      if (text !== undefined) pods[name] ??= { ...parsePod(file, name, text), isParked: file === parked };
    }
  }
  return pods;
}

export const readIfThere = (file: string): Promise<string | undefined> =>
  readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return undefined;
  });

function parsePod(file: string, name: PodName, text: string): Omit<StaticPod, 'isParked'> {
  let pod: unknown;
  try {
    pod = parse(text, { logLevel: 'error', uniqueKeys: false });
  } catch (error) {
    throw new KubeadmError('KUBEADM_UNSUITED', `${file} is not YAML: ${(error as Error).message.split(/:?\n/)[0]}`);
  }
  const container = listAt(pod, 'spec', 'containers').find((one) => textAt(one, 'name') === name);
  if (container === undefined)
    throw new KubeadmError('KUBEADM_UNSUITED', `${file} is not as kubeadm writes it: it has no container ${name}`);
  const mounts = listAt(container, 'volumeMounts').flatMap((mount) => {
    const volume = listAt(pod, 'spec', 'volumes').find((one) => textAt(one, 'name') === textAt(mount, 'name'));
    const [path, mountPath] = [textAt(volume, 'hostPath', 'path'), textAt(mount, 'mountPath')];
    return path && mountPath ? [{ hostPath: join(path, textAt(mount, 'subPath') ?? ''), mountPath }] : [];
  });
  const words = [...listAt(container, 'command'), ...listAt(container, 'args')].map(String);
  return { flags: parseProgramFlags(words), mounts, image: textAt(container, 'image') ?? '' };
}

/** `--name=value` and `--name value`. The last of a name counts. */
export function parseProgramFlags(words: readonly string[]): Map<string, string> {
  const flags = new Map<string, string>();
  for (const [at, word] of words.entries()) {
    const [, name, value] = /^--?([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    const next = words[at + 1];
    if (name !== undefined) flags.set(name, value ?? (next === undefined || next.startsWith('-') ? 'true' : next));
  }
  return flags;
}

/** Where the machine has the file that a flag names. */
export function findHostPath({ flags, mounts }: Program, flag: string): string | undefined {
  const path = flags.get(flag);
  if (!path) return undefined;
  const mount = mounts
    .filter(({ mountPath }) => !relative(mountPath, path).startsWith('..'))
    .sort((a, b) => b.mountPath.length - a.mountPath.length)[0];
  return mount ? join(mount.hostPath, relative(mount.mountPath, path)) : path;
}

export async function parkManifests(kubernetesFolder: string): Promise<void> {
  await makeFolder(parkedFolder(kubernetesFolder));
  await moveManifests(activeFolder(kubernetesFolder), parkedFolder(kubernetesFolder), () => true);
}

export async function returnManifests(kubernetesFolder: string): Promise<void> {
  const [parked, active] = [parkedFolder(kubernetesFolder), activeFolder(kubernetesFolder)];
  if (!existsSync(parked)) return;
  await makeFolder(active);
  // A manifest that kubeadm has written since is the newer one.
  await moveManifests(parked, active, (target) => !existsSync(target));
  // It may hold files of the user's.
  await rmdir(parked).catch(() => {});
}

async function moveManifests(from: string, to: string, mayWrite: (target: string) => boolean): Promise<void> {
  for (const name of podNames) {
    const [source, target] = [join(from, `${name}.yaml`), join(to, `${name}.yaml`)];
    if (existsSync(source) && mayWrite(target)) await rename(source, target);
  }
  for (const folder of [to, from]) if (existsSync(folder)) await syncFolder(folder);
}
