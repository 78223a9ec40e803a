/** Findings of members that do not serve, although no majority is lost. */

import { type AnyCluster, isExternal, type MemberStatus } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { allowTimeFor } from '../../../base/time-for-data.ts';
import { awaitsNode, isAttachedElsewhere } from '../../resources/pods/dead-node.ts';
import { namedAs, pluginCommand } from '../cluster-state.ts';
import type { Cause, Trouble } from '../finding.ts';
import { findCrowdedNode } from '../majority.ts';
import { listDeadNodeSteps, replaceAll } from '../outage-cures.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { nameWithKind } from '../related.ts';
import type { Run } from '../run-state.ts';
import { formatUtc } from '../time-words.ts';
import { DOWN, defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';
import { type Absence, describeAbsent, hasLasted, type Obstacle } from './obstacles.ts';

export const restoreStuck = defineTrouble({
  id: 'RestoreStuck',
  weight: DOWN,
  manual:
    'A restore has kept clients out for a minute, and 5 more per GiB of data. While a volume moves to another node, it gets 4 minutes longer.',
  /** No client can write, which is usual for some seconds. */
  find(cluster: AnyCluster, { message, command }: Absence, obstacle: Obstacle, patience: Patience) {
    const { operation, conditions, members = [], sizeBytes } = cluster.status ?? {};
    const stuck = { message, command, about: operation?.holder };
    const silent = members.find(awaitsNode);
    // Members often swap their nodes in a restore. Only the wait for a volume on a dead node does not end by itself.
    const isMoving = !silent && isAttachedElsewhere(members.find((member) => member.obstacle)?.message);
    const cause = silent ? nameNodeTrouble([silent]) : obstacle?.title;
    if (cause && !isMoving && hasLasted(cluster, patience))
      return { ...stuck, title: `The restore is stuck: ${cause.toLowerCase()}` };
    const available = findCondition(conditions, 'Available');
    const limitMs = (isMoving ? limitsMs.volumeMoves : limitsMs.clientsOut) + allowTimeFor(sizeBytes);
    if (!patience.hasRunOut(limitMs, available?.lastTransitionTime, operation?.since)) return undefined;
    const title = `The restore is stuck${cause ? `: ${cause.toLowerCase()}` : ', and keeps clients out'}`;
    return { ...stuck, title, message: describeAbsent(members) || (available?.message ?? message) };
  },
  /** Members that get their archive from a Job cannot tell why it is away, but their restore can. */
  withItsCause(stuck: Trouble, runs: readonly Run[]) {
    const run = runs.find((other) => nameWithKind(other) === stuck.about);
    if (run?.kind !== 'RaftRestore' || run.status?.replacement?.server === undefined) return stuck;
    return { ...stuck, message: findCondition(run.status.conditions, 'Complete')?.message ?? stuck.message };
  },
});

export const otherAlarm = defineTrouble({
  id: 'Alarm',
  weight: DOWN,
  manual: 'Another alarm refuses clients.',
  describe: ({ type, message }: { readonly type: string; readonly message: string }, command: string) => ({
    title: type === 'Corrupt' ? 'Members have different data' : 'Clients are kept out',
    message,
    command,
  }),
});

export const servesNoClient = defineTrouble({
  id: 'ServesNoClient',
  weight: DOWN,
  manual: 'Too few members serve.',
  describe: (cause: string | undefined, absence: Absence) => ({ title: cause ?? 'It serves no client', ...absence }),
});

export const UNSEEN_REASONS = ['CertificateRefused', 'MembersUnseen'];

export const membersUnseen = defineTrouble({
  id: 'MembersUnseen',
  weight: NEEDS_YOU,
  manual: 'The operator cannot ask the members.',
  find(cluster: AnyCluster, { message, command }: Absence, patience: Patience) {
    const { status } = cluster;
    const progressing = findCondition(status?.conditions, 'Progressing');
    const available = findCondition(status?.conditions, 'Available');
    const unseen = { title: 'The operator cannot ask its members', message, command };
    if (progressing && UNSEEN_REASONS.includes(progressing.reason)) return { ...unseen, message: progressing.message };
    if (available?.status !== 'Unknown' || available.reason === 'Asking') return undefined;
    // At the first start, Kubernetes may find the pods ready before the operator has their first answers.
    const isStarting = !isExternal(cluster) && !status?.formed;
    return isStarting && !patience.hasRunOut(limitsMs.settling, available.lastTransitionTime) ? undefined : unseen;
  },
});

export const membersNotServing = defineTrouble({
  id: 'MembersNotServing',
  weight: NEEDS_YOU,
  manual:
    'A member does not serve, or cannot start. If its volume has turned read-only, the operator deletes its pod after two restarts, and keeps the disk.',
  describe: (cluster: AnyCluster, absence: Absence, obstacle: Obstacle) => ({
    title: obstacle?.title ?? 'Not all members serve',
    ...absence,
    ...(obstacle?.steps && { steps: obstacle.steps, needsWords: true }),
    follows: listExplaining(cluster, obstacle?.hasCure),
  }),
  findDeadNodes(cluster: AnyCluster) {
    const members = cluster.status?.members?.filter(awaitsNode) ?? [];
    if (members.length === 0 || !isTrue(cluster.status?.conditions, 'Available')) return undefined;
    return {
      title: nameNodeTrouble(members),
      message: `The cluster serves without ${members.map(({ name }) => name).join(', ')}.`,
      // The taint must not appear without its words: on a node that still runs, it can damage the volumes.
      command: pluginCommand('status', namedAs(cluster)),
      steps: listDeadNodeSteps(cluster, members),
    };
  },
  findLongHang(cluster: AnyCluster, patience: Patience) {
    const hung = (cluster.status?.members ?? []).filter(({ hungSince }) =>
      patience.hasRunOut(limitsMs.hung, hungSince),
    );
    if (hung.length === 0) return undefined;
    const names = hung.map(({ name }) => name);
    const [verb, object] = names.length === 1 ? ['hangs', 'it'] : ['hang', 'them'];
    return {
      title: `${names.join(' and ')} ${verb}`,
      message: `${names[0]} has not answered since ${formatUtc(hung[0]!.hungSince!)}, while the others serve. An etcd does that after volumes return from different times, and its last writes then do not come back. Unless you are defragmenting ${object}, give ${object} the data of the others`,
      needsWords: true,
      ...replaceAll(cluster, names),
    };
  },
});

/** Only Kubernetes' mark on a pod calls a node dead. */
function nameNodeTrouble(members: readonly MemberStatus[]): string {
  const nodes = [...new Set(members.flatMap(({ node, nodeSilent }) => (nodeSilent && node) || []))];
  if (nodes.length === 0) return `The pod of ${members[0]!.name} does not end`;
  return nodes.length === 1 ? `Node ${nodes[0]} does not answer` : `Nodes ${nodes.join(', ')} do not answer`;
}

/** A stalled update tells why its member does not serve. It does not tell a cure such as a new disk. */
function listExplaining({ status }: AnyCluster, hasCure = false): Cause[] {
  const [absent, another] = status?.members?.filter((member) => !member.ready) ?? [];
  return absent && !another && !hasCure ? [`member/${absent.name}`] : [];
}

export const crowded = defineFinding({
  id: 'Crowded',
  weight: { ...NOTE, place: 'members', followsOutage: true },
  manual: 'Members share a node, and writes stop if that node fails.',
  find(cluster: AnyCluster) {
    const node = findCrowdedNode(cluster);
    return (
      node && { title: '', message: `writes stop if node ${node.name} fails: it has ${node.members.length} members` }
    );
  },
});

export const memberRemark = defineFinding({
  id: 'MemberRemark',
  weight: { ...NOTE, place: 'members' },
  manual: 'A member says why it is not ready.',
  find: ({ name, message }: MemberStatus) => (message ? { title: name, message, follows: ['trouble'] } : undefined),
});
