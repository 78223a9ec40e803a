/** Completes a ClusterConfiguration with what users have added to a node's manifests by hand. */
import { fieldAt, isJsonObject, type Json, type JsonObject, listAt } from '../../../archives/kubernetes/object-json.ts';
import { flagsOfMachine, isOwnVolume, listDefaults } from './kubeadm-defaults.ts';
import { hostOf } from './old-members.ts';
import type { ControlPlaneNode } from './read-backup.ts';
import { type Flag, type Mount, type PodName, type Program, podNames, textAt } from './static-pods.ts';

const sections: Readonly<Record<PodName, readonly string[]>> = {
  etcd: ['etcd', 'local'],
  'kube-apiserver': ['apiServer'],
  'kube-controller-manager': ['controllerManager'],
  'kube-scheduler': ['scheduler'],
};

/** Even a ClusterConfiguration must not give these to the restored member. */
const ofOldMembers = (name: string): boolean => /^(force-new-cluster|initial-cluster(-state)?)$/.test(name);

export interface Carried {
  /** Undefined if the backup's cannot be read. */
  readonly configuration: JsonObject | undefined;
  /** What each program gets beyond kubeadm's own flags and mounts. */
  readonly extras: Readonly<Record<PodName, Program>>;
  /** What the node had, and the configuration cannot or must not have. In words. */
  readonly leftOut: readonly string[];
  /** Repeated flags in the node's order, which kubeadm 1.31 to 1.34 lose, since they sort them by value. In words. */
  readonly unsorted: readonly string[];
  /**
   * The backup finds a node by the mirror pod of its kube-apiserver. Without one, all that was added by hand is
   * unknown.
   */
  readonly hasMirror: boolean;
}

/** A program without a mirror pod stays as the configuration has it. */
export function carrySettings(configuration: JsonObject | undefined, node: ControlPlaneNode | undefined): Carried {
  const parts = podNames.map((name) => ({ name, ...carryProgram(name, configuration, node) }));
  return {
    configuration: configuration && parts.reduce((all, part) => withExtras(all, part.name, part.extra), configuration),
    extras: Object.fromEntries(parts.map(({ name, extra }) => [name, extra])) as Carried['extras'],
    leftOut: parts.flatMap(({ leftOut }) => leftOut),
    unsorted: parts.flatMap(({ unsorted }) => unsorted),
    hasMirror: node !== undefined,
  };
}

function carryProgram(name: PodName, configuration: JsonObject | undefined, node: ControlPlaneNode | undefined) {
  const declared = readDeclared(fieldAt(configuration, ...sections[name]));
  const ran = node?.pods[name];
  const chosen = ran
    ? chooseFlags(name, configuration, node.address, ran, declared.flags)
    : { flags: declared.flags, dropped: [] };
  // It would win over the address that kubeadm init is given.
  const isOldAddress = ([flag, value]: Flag) => flag === 'advertise-address' && value === node?.address;
  const allFlags = chosen.flags.filter((flag) => !ofOldMembers(flag[0]) && !isOldAddress(flag));
  const flags = new Map(allFlags);
  const overwritten = hasMapOfFlags(configuration) ? allFlags.filter(([flag, value]) => flags.get(flag) !== value) : [];
  const added =
    ran?.mounts.filter(
      (mount) => !isOwnVolume(mount.name) || declared.mounts.some((other) => other.name === mount.name),
    ) ?? declared.mounts;
  // kubeadm has no extraVolumes for etcd.
  const [mounts, lost] = name === 'etcd' ? [[], added] : [added, []];
  const leftOut = [
    ...[...chosen.dropped, ...chosen.flags.filter(isOldAddress), ...overwritten].map(
      ([flag, value]) => `--${flag}=${value}`,
    ),
    ...lost.map(({ hostPath }) => `the mount of ${hostPath}`),
  ];
  const extra: Program = { allFlags, flags, mounts };
  const unsorted = ran && !hasMapOfFlags(configuration) ? listUnsorted(allFlags) : [];
  const withName = (words: string) => `${words} of ${name}`;
  return { extra, leftOut: leftOut.map(withName), unsorted: unsorted.map(withName) };
}

function listUnsorted(flags: readonly Flag[]): string[] {
  return [...Map.groupBy(flags, ([name]) => name).values()]
    .map((repeated) => repeated.map(([name, value]) => `--${name}=${value}`))
    .filter((words) => words.toSorted().some((word, at) => word !== words[at]))
    .map((words) => words.join(' '));
}

/** `dropped`: the flags of the user's that are not among `flags`. */
function chooseFlags(
  name: PodName,
  configuration: JsonObject | undefined,
  address: string,
  ran: Program,
  declared: readonly Flag[],
): { flags: Flag[]; dropped: Flag[] } {
  const defaults = listDefaults(configuration)[name];
  const isDeclared = ([flag, value]: Flag) => declared.some((other) => other[0] === flag && other[1] === value);
  // kubeadm drops its own value of a flag that extraArgs has, so a repeated flag needs all its values there.
  const isUsual = ([flag]: Flag) => ran.allFlags.every((other) => other[0] !== flag || other[1] === defaults[flag]);
  const isAdded = (flag: Flag) => !isUsual(flag) && !flagsOfMachine[name].includes(flag[0]);
  const namesNode = ([flag, value]: Flag) =>
    /(address|urls)$/.test(flag) && value.split(',').some((url) => (hostOf(url) || url) === address);
  const flags = ran.allFlags.filter((flag) => isDeclared(flag) || (isAdded(flag) && !namesNode(flag)));
  const unused = declared.filter(([flag]) => !ran.flags.has(flag) && !ofOldMembers(flag));
  return { flags, dropped: [...ran.allFlags.filter((flag) => isAdded(flag) && !flags.includes(flag)), ...unused] };
}

/** Such a map has only one value for each flag. */
const hasMapOfFlags = (configuration: JsonObject | undefined): boolean =>
  textAt(configuration, 'apiVersion')?.endsWith('/v1beta3') ?? false;

export const toExtraArgs = (configuration: JsonObject, flags: readonly Flag[]): Json =>
  hasMapOfFlags(configuration) ? Object.fromEntries(flags) : flags.map(([name, value]) => ({ name, value }));

function readDeclared(section: unknown): { flags: Flag[]; mounts: Mount[] } {
  const extra = fieldAt(section, 'extraArgs');
  // v1beta3 has a map, and v1beta4 a list.
  const pairs = isJsonObject(extra)
    ? Object.entries(extra)
    : listAt(section, 'extraArgs').map((item) => [textAt(item, 'name'), textAt(item, 'value')]);
  const mounts = listAt(section, 'extraVolumes').flatMap((item) => {
    const [name = '', hostPath, mountPath, pathType] = ['name', 'hostPath', 'mountPath', 'pathType'].map((field) =>
      textAt(item, field),
    );
    const readOnly = fieldAt(item, 'readOnly') === true;
    return hostPath && mountPath ? [{ name, hostPath, mountPath, readOnly, pathType }] : [];
  });
  return { flags: pairs.map(([name, value]) => [String(name), String(value ?? '')]), mounts };
}

function withExtras(configuration: JsonObject, name: PodName, { allFlags, mounts }: Program): JsonObject {
  // A pod may mount one volume twice, but each of kubeadm's entries makes a volume.
  const isRepeated = (at: number) => mounts.slice(0, at).some((mount) => mount.name === mounts[at]!.name);
  const extraVolumes = mounts.map(({ name, hostPath, mountPath, readOnly, pathType }, at) => ({
    ...{ name: isRepeated(at) ? `${name}-${at}` : name, hostPath, mountPath },
    ...(readOnly && { readOnly }),
    ...(pathType && { pathType }),
  }));
  const rewrite = (parent: JsonObject, [field, ...below]: readonly string[]): JsonObject => {
    if (field === undefined) {
      const { extraArgs: _flags, extraVolumes: _mounts, ...rest } = parent;
      return {
        ...rest,
        ...(allFlags.length > 0 && { extraArgs: toExtraArgs(configuration, allFlags) }),
        ...(mounts.length > 0 && { extraVolumes }),
      };
    }
    const child = rewrite(isJsonObject(parent[field]) ? parent[field] : {}, below);
    return field in parent || Object.keys(child).length > 0 ? { ...parent, [field]: child } : parent;
  };
  return rewrite(configuration, sections[name]);
}
