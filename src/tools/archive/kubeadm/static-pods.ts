/**
 * The four static pods of a kubeadm control plane: what their manifests say, and parking these so that the kubelet
 * stops the pods.
 */
import { existsSync } from 'node:fs';
import { readdir, readFile, rename, rmdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { fieldAt, listAt } from '../../../archives/kubernetes/object-json.ts';
import { makeFolder, syncFolder } from '../../../base/durable-files.ts';
import { parseYaml, readSavedFile } from '../../../base/saved-yaml.ts';
import { KUBERNETES_FOLDER } from '../kubeadm-flags.ts';
import { KubeadmError } from './kubeadm-error.ts';

export const podNames = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
export type PodName = (typeof podNames)[number];

/** A folder or file of the machine, and where a container sees it. */
export interface Mount {
  /** Of the pod's volume. */
  readonly name: string;
  readonly hostPath: string;
  readonly mountPath: string;
  readonly readOnly: boolean;
  readonly pathType: string | undefined;
}

/** The name has no dashes. */
export type Flag = readonly [name: string, value: string];

/** How a program of the control plane is started. */
export interface Program {
  /** In their order. Some flags may be repeated. */
  readonly allFlags: readonly Flag[];
  /** The last value of each. */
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

/** A copy of `/etc/kubernetes` has the files that its manifests name there. */
export function inCopy(kubernetesFolder: string, path: string): string {
  const inside = relative(KUBERNETES_FOLDER, path);
  return inside.startsWith('..') ? path : join(kubernetesFolder, inside);
}

export const textAt = (value: unknown, ...path: string[]): string | undefined => {
  const text = fieldAt(value, ...path);
  return typeof text === 'string' && text !== '' ? text : undefined;
};

export async function readStaticPods(kubernetesFolder: string): Promise<StaticPods> {
  const pods: Partial<Record<PodName, StaticPod>> = {};
  for (const name of podNames) {
    const [active, parked] = [activeFolder, parkedFolder].map((of) => join(of(kubernetesFolder), `${name}.yaml`));
    for (const file of [active!, parked!]) {
      if (existsSync(file)) pods[name] ??= { ...readPod(file, name), isParked: file === parked };
    }
  }
  return pods;
}

export const isAnyParked = (pods: StaticPods): boolean => Object.values(pods).some(({ isParked }) => isParked);

export const readIfThere = (file: string): Promise<string | undefined> =>
  readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return undefined;
  });

function readManifest(file: string): unknown {
  const refuse = (problem: string) => new KubeadmError('KUBEADM_UNSUITED', `${file} ${problem}`);
  const [pod] = parseYaml(readSavedFile(file, refuse), refuse);
  return pod;
}

function readPod(file: string, name: PodName): Omit<StaticPod, 'isParked'> {
  const program = readProgram(readManifest(file), name);
  if (program === undefined)
    throw new KubeadmError('KUBEADM_UNSUITED', `${file} is not as kubeadm writes it: it has no container ${name}`);
  return program;
}

/** `pod`: a manifest, or its mirror pod. Undefined if it has no container of this name. */
export function readProgram(pod: unknown, name: PodName): Omit<StaticPod, 'isParked'> | undefined {
  const container = listAt(pod, 'spec', 'containers').find((item) => textAt(item, 'name') === name);
  if (container === undefined) return undefined;
  const allFlags = parseProgramFlags([...listAt(container, 'command'), ...listAt(container, 'args')].map(String));
  const image = textAt(container, 'image') ?? '';
  return { allFlags, flags: new Map(allFlags), mounts: readMounts(pod, container), image };
}

export const readMounts = (pod: unknown, container: unknown): Mount[] =>
  listAt(container, 'volumeMounts').flatMap((mount) => {
    const [name = '', mountPath, subPath] = ['name', 'mountPath', 'subPath'].map((field) => textAt(mount, field));
    const volume = listAt(pod, 'spec', 'volumes').find((item) => textAt(item, 'name') === name);
    const path = textAt(volume, 'hostPath', 'path');
    if (!path || !mountPath) return [];
    const pathType = subPath ? undefined : textAt(volume, 'hostPath', 'type');
    const readOnly = fieldAt(mount, 'readOnly') === true;
    return [{ name, hostPath: join(path, subPath ?? ''), mountPath, readOnly, pathType }];
  });

/** `--name=value` and `--name value`. */
export const parseProgramFlags = (words: readonly string[]): Flag[] =>
  words.flatMap((word, at): Flag[] => {
    const [, name, value] = /^--?([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    const next = words[at + 1];
    return name === undefined ? [] : [[name, value ?? (next === undefined || next.startsWith('-') ? 'true' : next)]];
  });

/** Where the machine has the file that a flag names. */
export function findHostPath(program: Program, flag: string): string | undefined {
  const path = program.flags.get(flag);
  return path ? toHostPath(program, path) : undefined;
}

export function toHostPath({ mounts }: Program, path: string): string {
  const mount = mounts
    .filter(({ mountPath }) => !relative(mountPath, path).startsWith('..'))
    .sort((a, b) => b.mountPath.length - a.mountPath.length)[0];
  return mount ? join(mount.hostPath, relative(mount.mountPath, path)) : path;
}

/** The pods that a kubelet would start from this folder. It skips hidden files, and those that it cannot read. */
export async function listPodNames(folder: string): Promise<string[]> {
  const files = (await readdir(folder).catch(() => [])).filter((name) => !name.startsWith('.'));
  const readName = async (file: string) => textAt(readManifest(join(folder, file)), 'metadata', 'name');
  const names = await Promise.all(files.map((file) => readName(file).catch(() => undefined)));
  return names.filter((name) => name !== undefined);
}

export async function parkManifests(kubernetesFolder: string): Promise<void> {
  await makeFolder(parkedFolder(kubernetesFolder));
  await moveManifests(activeFolder(kubernetesFolder), parkedFolder(kubernetesFolder), () => true);
}

export async function returnManifests(kubernetesFolder: string): Promise<void> {
  const parked = parkedFolder(kubernetesFolder);
  const active = activeFolder(kubernetesFolder);
  if (!existsSync(parked)) return;
  await makeFolder(active);
  // A manifest that kubeadm has written since is the newer one.
  await moveManifests(parked, active, (target) => !existsSync(target));
  // It may hold files of the user's.
  await rmdir(parked).catch(() => {});
}

async function moveManifests(from: string, to: string, mayWrite: (target: string) => boolean): Promise<void> {
  for (const name of podNames) {
    const source = join(from, `${name}.yaml`);
    const target = join(to, `${name}.yaml`);
    if (existsSync(source) && mayWrite(target)) await rename(source, target);
  }
  for (const folder of [to, from]) if (existsSync(folder)) await syncFolder(folder);
}
