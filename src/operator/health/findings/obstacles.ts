/** Why members do not serve, and which command shows more. */

import { type AnyCluster, isExternal, type MemberStatus } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { awaitsNode, isAttachedElsewhere, releaseVolumeSteps } from '../../resources/pods/dead-node.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../cluster-state.ts';
import type { Trouble } from '../finding.ts';
import { keepsDisks, replaceDisk } from '../outage-cures.ts';
import { limitsMs, type Patience } from '../patience.ts';

/** `message` says which members are absent, and `command` shows why. */
export type Absence = Pick<Trouble, 'message' | 'command'>;

export type Obstacle = ReturnType<typeof findObstacle>;

const obstacleWords: Readonly<Record<NonNullable<MemberStatus['obstacle']>, string>> = {
  PodRefused: 'Kubernetes refuses pods',
  Unschedulable: 'Pods cannot be scheduled',
  CannotStart: 'Members cannot start',
};

/** The scheduler's words if a pod's volume belongs to a node or zone that is gone. They differ between its versions. */
const VOLUME_CONFLICT = /volume node affinity conflict|PersistentVolume's node affinity|nodeinfo not found for node/;

/** The volume's node may only be drained, away for a moment, or full. */
const NODE_MAY_RETURN = /were unschedulable|node\.kubernetes\.io\/|Insufficient/;

/** Such a pod has no logs. */
const describeAttachedVolume = (member: string) => ({
  title: `A volume of ${member} is attached to another node`,
  command: releaseVolumeSteps[0].command,
  steps: releaseVolumeSteps,
  hasCure: true,
});

export function findObstacle(cluster: AnyCluster) {
  const {
    name = '',
    message = '',
    obstacle: kind,
  } = cluster.status?.members?.find(({ obstacle }) => obstacle !== undefined) ?? {};
  if (kind === undefined) return undefined;
  const named = namedAs(cluster);
  const commands = {
    PodRefused: kubectlCommand('describe', 'StatefulSet', named),
    Unschedulable: kubectlCommand('describe', 'Pod', { ...named, name }),
    CannotStart: chooseWhereToLook(cluster),
  };
  const usual = { kind, title: obstacleWords[kind], command: commands[kind], steps: undefined, hasCure: false };
  if (kind === 'CannotStart' && isAttachedElsewhere(message)) return { kind, ...describeAttachedVolume(name) };
  // A new disk gets its data from the others, so they have to serve.
  if (kind !== 'Unschedulable' || !VOLUME_CONFLICT.test(message) || !isTrue(cluster.status?.conditions, 'Available'))
    return usual;
  const command = replaceDisk(cluster, name);
  const title = `No node fits the volume of ${name}`;
  if (!NODE_MAY_RETURN.test(message) && !keepsDisks(cluster)) return { ...usual, title, command, hasCure: true };
  const words = `If its node takes pods again, ${name} continues from its disk. Otherwise give it a new one on another node:`;
  return { ...usual, steps: [{ words, command }], hasCure: true };
}

/** Why members do not serve. Of those with the same obstacle or message, only the first is quoted. */
export function describeAbsent(members: readonly MemberStatus[] = []): string {
  const alike = new Map<string | undefined, MemberStatus[]>();
  for (const member of members.filter(({ ready, message }) => !ready && message !== undefined)) {
    const cause = member.obstacle ?? member.message;
    alike.set(cause, [...(alike.get(cause) ?? []), member]);
  }
  return [...alike.values()]
    .map(([first, ...others]) => {
      const too = others.length === 0 ? '' : ` (also ${others.map(({ name }) => name).join(', ')})`;
      return `${first!.name}${too}: ${first!.message}`;
    })
    .join('; ');
}

/**
 * The logs are the last resort. A member on a dead node has none, and the status says why one has diverged or a change
 * has stalled.
 */
export function chooseWhereToLook(cluster: AnyCluster): string {
  const { members = [], conditions } = cluster.status ?? {};
  const nodes = new Set(members.filter(awaitsNode).map(({ node }) => node));
  if (nodes.size > 0) return `kubectl get node ${[...nodes].join(' ')}`;
  const isInStatus = isExternal(cluster) || isTrue(conditions, 'Stalled') || members.some(({ diverged }) => diverged);
  return isInStatus
    ? kubectlCommand('describe', cluster.kind, namedAs(cluster))
    : pluginCommand('logs', namedAs(cluster));
}

export const hasLasted = ({ status }: AnyCluster, patience: Patience): boolean =>
  patience.hasRunOut(limitsMs.settling, findCondition(status?.conditions, 'Ready')?.lastTransitionTime);
