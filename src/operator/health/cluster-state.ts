/** How clusters are named in commands and ordered in lists. */
import type { AnyCluster, MemberStatus } from '../../api/cluster.ts';
import { type KubeObject, keyOf } from '../../kube/objects.ts';
import { type ClusterRow, findGroup, groups, type Named } from './shown.ts';

export const namedAs = ({ metadata: { namespace = '', name } }: KubeObject): Named => ({ namespace, name });

/** A command of the plugin for a cluster. */
export function pluginCommand(verb: string, { namespace, name }: Named, flags = ''): string {
  return `kubectl raftsman ${verb} ${name} -n ${namespace}${flags && ` ${flags}`}`;
}

export function kubectlCommand(verb: string, kind: string, { namespace, name }: Named): string {
  return `kubectl ${verb} ${kind.toLowerCase()} ${name} -n ${namespace}`;
}

export const describeStoreCommand = (store: Named): string => kubectlCommand('describe', 'RaftSnapshotStore', store);

/** The order of a list: what matters most comes first. */
export function byUrgency(a: ClusterRow, b: ClusterRow): number {
  return groups.indexOf(findGroup(a)) - groups.indexOf(findGroup(b)) || (keyOf(a) < keyOf(b) ? -1 : 1);
}

/** `MembersStarting` becomes `Members starting`. */
export function spelledOut(reason: string): string {
  return reason.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

export const nameMembers = ({ status }: AnyCluster, holds: (member: MemberStatus) => boolean | undefined): string[] =>
  (status?.members ?? []).filter(holds).map(({ name }) => name);
