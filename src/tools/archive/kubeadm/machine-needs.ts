/** What a new machine needs before `kubeadm init`, since kubeadm does not make it again. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { KUBERNETES_FOLDER, type KubeadmCommand } from '../kubeadm-flags.ts';
import type { Carried } from './carried-settings.ts';
import { isKubeletConfigured } from './control-plane.ts';
import { listDefaults, ownKubeconfigs } from './kubeadm-defaults.ts';
import type { ControlPlaneNode } from './read-backup.ts';
import {
  activeFolder,
  inCopy,
  listPodNames,
  type Mount,
  type Program,
  parkedFolder,
  podNames,
  textAt,
  toHostPath,
} from './static-pods.ts';

const VERSION_MS = 10_000;

export interface MachineNeeds {
  /** Of Kubernetes, such as `v1.34.3`. */
  readonly version: string | undefined;
  /** Files and folders of the machine, beside the CAs. */
  readonly files: readonly string[];
  /** The names of static pods, beside kubeadm's four. */
  readonly pods: readonly string[];
  /** See `Carried.leftOut`. */
  readonly leftOut: readonly string[];
  /** See `Carried.unsorted`. A stored record may lack it. */
  readonly unsorted?: readonly string[];
}

/** Programs write these, or they name no file. */
const NO_INPUT = /(-path|-dir|-prefix|log-file)$/;
/** Every machine has these. A file that a flag names in one of them may still be the user's. */
const OF_SYSTEM = /^\/(proc|sys|dev|run|var\/run|var\/log|lib\/modules|etc\/(ssl\/certs|localtime|hosts))(\/|$)/;

export function listNeeds(
  { configuration, extras, leftOut, unsorted }: Carried,
  node: ControlPlaneNode | undefined,
): MachineNeeds {
  const others = node?.otherPods ?? [];
  const made = [
    ...Object.values(listDefaults(configuration)).flatMap((flags) => Object.values(flags)),
    ...ownKubeconfigs.map((name) => join(KUBERNETES_FOLDER, name)),
  ];
  const named = Object.values(extras)
    .flatMap(listInputs)
    .filter((path) => !made.includes(path));
  const mounted = [
    ...Object.values(extras).flatMap(({ mounts }) => mounts.filter((mount) => isNeeded(mount, named))),
    ...others.flatMap(({ mounts }) => mounts.filter(isInput)),
  ]
    .map(({ hostPath }) => hostPath)
    .filter((path) => !made.includes(path) && !OF_SYSTEM.test(path))
    // A copy of such a folder would bring kubeadm's own files along, so only the named files in it count.
    .filter((path) => !(holdsAny(path, made) && holdsAny(path, named)));
  return {
    version: textAt(configuration, 'kubernetesVersion'),
    files: [...new Set([...named, ...mounted])].sort(),
    pods: others.map(({ name }) => name).sort(),
    leftOut,
    unsorted,
  };
}

const holdsAny = (folder: string, paths: readonly (string | undefined)[]): boolean =>
  paths.some((path) => path?.startsWith(join(folder, '/')));

/**
 * The kubelet starts no pod without a mount of these types. And a file that a flag names may refer to others in its
 * folder.
 */
const isNeeded = ({ hostPath, pathType = '' }: Mount, named: readonly string[]): boolean =>
  /^(File|Directory)$/.test(pathType) || holdsAny(hostPath, named);

const isInput = ({ pathType = '' }: Mount): boolean => /^(|File|FileOrCreate|Directory)$/.test(pathType);

/** The machine's paths of the files that flags name. */
const listInputs = (program: Program): string[] =>
  program.allFlags
    .filter(([name, value]) => value.startsWith('/') && !NO_INPUT.test(name))
    .flatMap(([, value]) => value.split(/[,:]/).filter((path) => path.startsWith('/')))
    .map((path) => toHostPath(program, path));

/** The part of the needs that this machine lacks. */
export async function findMissing(command: KubeadmCommand, needs: MachineNeeds): Promise<MachineNeeds> {
  const present = await listPodNames(activeFolder(command.kubernetesFolder));
  const isInstalled = minorOf(needs.version) === minorOf(await askKubeadmVersion());
  const files = needs.files.filter((path) => !existsSync(inCopy(command.kubernetesFolder, path)));
  return {
    ...needs,
    version: isInstalled ? undefined : needs.version,
    // A folder brings its files along.
    files: files.filter((path) => !files.some((other) => other !== path && holdsAny(other, [path]))),
    pods: needs.pods.filter((name) => !present.includes(name)),
  };
}

/** kubeadm's own files on a machine on which kubeadm has never run. So they are copies from the old one. */
export async function listCopied({ kubernetesFolder }: KubeadmCommand): Promise<string[]> {
  if (await isKubeletConfigured(kubernetesFolder)) return [];
  return [
    ...[activeFolder, parkedFolder].flatMap((of) => podNames.map((name) => join(of(kubernetesFolder), `${name}.yaml`))),
    ...ownKubeconfigs.map((name) => join(kubernetesFolder, name)),
  ].filter((file) => existsSync(file));
}

/** Of a version or an image. */
export const minorOf = (text = ''): string | undefined => /(?:^|:)v(\d+\.\d+)\./.exec(text)?.[1];

const askKubeadmVersion = (): Promise<string> =>
  new Promise((resolve) => {
    execFile('kubeadm', ['version', '--output=short'], { timeout: VERSION_MS }, (_, said) => resolve(said));
  });
