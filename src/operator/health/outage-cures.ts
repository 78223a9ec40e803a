/** The one cure of each outage. `status` prints its command, and messages add the form for kubectl alone. */

import type { AnyCluster, MemberStatus, RaftCluster } from '../../api/cluster.ts';
import { quorumOf } from '../../engines/engine.ts';
import { wantsUsers } from '../resources/clients/users-state.ts';
import { CONFIRMED, REPLACE } from '../resources/labels.ts';
import { formatDiskDeletion } from '../resources/names.ts';
import { formatSteps, releaseNode } from '../resources/pods/dead-node.ts';
import { lastLineageOf } from '../resources/replacement/kept-aside.ts';
import { kubectlCommand, namedAs, pluginCommand } from './cluster-state.ts';
import type { Step, Trouble } from './finding.ts';

export interface Cure {
  readonly command: string;
  /** The object that the command creates. */
  readonly manifest: string;
}

export const recovery = (cluster: AnyCluster): Cure => ({
  command: pluginCommand('recover', namedAs(cluster)),
  manifest: `RaftRecovery with spec: {clusterName: ${cluster.metadata.name}}`,
});

const formatLast = ({ metadata }: AnyCluster, storeName = 'STORE') =>
  `source: {moment: {clusterName: ${metadata.name}, storeName: ${storeName}, last: true}}`;

/** The last moment includes archived changes, so it never loses more than a snapshot. */
export const lastMoment = (cluster: AnyCluster, storeName?: string): Cure => ({
  command: pluginCommand('restore', namedAs(cluster), 'last moment'),
  manifest: `RaftRestore with spec: {${formatLast(cluster, storeName)}, target: {cluster: {name: ${cluster.metadata.name}}}}`,
});

/** For a cluster whose member may still have its data, and so must not get others. */
export function lastMomentElsewhere(cluster: RaftCluster, storeName?: string): Cure {
  const { engine, storage } = cluster.spec;
  const enabled = wantsUsers(cluster);
  const settings = [
    `type: ${engine.type}`,
    ...(engine.quotaBytes === undefined ? [] : [`quotaBytes: ${engine.quotaBytes}`]),
    ...(enabled === undefined ? [] : [`${engine.type.toLowerCase()}: {users: {enabled: ${enabled}}}`]),
  ];
  const spec = `{replicas: 1, engine: {${settings.join(', ')}}, storage: {size: ${storage.size}}}`;
  return {
    command: pluginCommand('restore', namedAs(cluster), 'last moment --into restored'),
    manifest: `RaftRestore with spec: {${formatLast(cluster, storeName)}, target: {newCluster: {name: restored, spec: ${spec}}}}`,
  };
}

export const formatCure = ({ command, manifest }: Cure): string =>
  `type "${command}", or create in that namespace a ${manifest}`;

/** The operator deletes no disk while members keep data from before a restore or recovery, so a person has to. */
export const keepsDisks = ({ status }: AnyCluster): boolean => (status?.keptAside ?? []).length > 0;

export function giveUpKeptData({ metadata: { name, namespace }, status }: AnyCluster): string {
  const last = Math.max(...(status?.keptAside ?? []).map(lastLineageOf));
  return `kubectl annotate raftcluster ${name} --namespace ${namespace} --overwrite ${CONFIRMED}=${last}`;
}

export const replaceDisk = (cluster: AnyCluster, member: string): string =>
  keepsDisks(cluster)
    ? formatDiskDeletion(namedAs(cluster).namespace, member)
    : pluginCommand('replace', namedAs(cluster), member);

/** A volume in the network follows its pod to another node, but a local one does not. */
export function listDeadNodeSteps(cluster: AnyCluster, members: readonly MemberStatus[]): Required<Step>[] {
  const nodes = [...new Set(members.map(({ node = '' }) => node))];
  const giveUpVolumes = (dead: string) => [
    {
      words: `Only if ${dead} is off, and its volumes cannot move, as with local disks:`,
      command: `kubectl delete node ${dead}`,
    },
    ...members
      .filter(({ node = '' }) => node === dead)
      .map(({ name }) => ({
        words: `In that case, also give ${name} a new volume:`,
        command: replaceDisk(cluster, name),
      })),
  ];
  return [...nodes.map(releaseNode), ...nodes.flatMap(giveUpVolumes)];
}

/** `time`: now, as the annotation takes it. */
export function describeDeadNode(cluster: AnyCluster, member: MemberStatus, time: string): string {
  const steps = formatSteps(...listDeadNodeSteps(cluster, [member]));
  const annotate = `${kubectlCommand('annotate', cluster.kind, namedAs(cluster))} --overwrite ${REPLACE}${member.name}=${time}`;
  return `${member.name}: ${member.message}. ${steps}${keepsDisks(cluster) ? '' : `, or ${annotate}`}`;
}

/** No member joins while another is down. So all of them are ordered at once, and only the last command waits. */
export function replaceAll(cluster: AnyCluster, members: readonly string[]): Pick<Trouble, 'command' | 'steps'> {
  const waitsNot = keepsDisks(cluster) ? '' : ' --no-wait';
  const steps = members.map(
    (member, at): Step => ({ command: replaceDisk(cluster, member) + (at < members.length - 1 ? waitsNot : '') }),
  );
  return { command: steps[0]!.command, ...(steps.length > 1 && { steps }) };
}

export const nameDiverged = (members: readonly string[]): string =>
  `${members.join(' and ')} ${members.length === 1 ? 'has' : 'have'} writes that the others lack`;

/** Ends before the words for a recovery. */
export function describeDivergedLoss(diverged: readonly string[], voters: number): string {
  const cause = `${nameDiverged(diverged)}, and ${diverged.length === 1 ? 'does' : 'do'} not serve again`;
  return voters - diverged.length >= quorumOf(voters)
    ? `${cause}. Bring the others back. If that is impossible,`
    : `${cause}. The others are too few, so`;
}
