/** What a cluster's status says is wrong with its members. */

import {
  type AnyCluster,
  hibernates,
  isExternal,
  isOwn,
  type MemberStatus,
  type QuorumLoss,
  quotaOf,
  type RaftCluster,
} from '../../api/cluster.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { REPORTED_FOR_MINUTES } from '../../base/certificate-report.ts';
import { allowTimeFor } from '../../base/time-for-data.ts';
import { findDifference, listOddMembers } from '../resources/members/odd-members.ts';
import { isAttachedElsewhere, releaseNode, releaseVolumeSteps } from '../resources/pods/dead-node.ts';
import { DISARM_BELOW_PERCENT } from '../resources/space/space.ts';
import { kubectlCommand, namedAs, pluginCommand } from './cluster-state.ts';
import { describeDivergedLoss, findDivergence, findFullVolume, findLongHang, nameDiverged } from './disk-troubles.ts';
import type { Cause, Trouble } from './finding.ts';
import {
  keepsDisks,
  lastMoment,
  lastMomentElsewhere,
  listDeadNodeSteps,
  recovery,
  replaceDisk,
} from './outage-cures.ts';
import { limitsMs, type Patience } from './patience.ts';
import { formatUtc } from './time-words.ts';

const obstacleWords: Readonly<Record<NonNullable<MemberStatus['obstacle']>, string>> = {
  PodRefused: 'Kubernetes refuses pods',
  Unschedulable: 'Pods cannot be scheduled',
  CannotStart: 'Members cannot start',
};

const UNSEEN_REASONS = ['CertificateRefused', 'MembersUnseen'];

export function findMemberTrouble(cluster: AnyCluster, patience: Patience): Trouble | undefined {
  const trouble = judgeMembers(cluster, patience);
  if (trouble === undefined) return undefined;
  const { quorumLoss, conditions } = cluster.status ?? {};
  const tells: Cause[] = ['members', ...(trouble.tells ?? [])];
  if (quorumLoss) tells.push('majority');
  const { reason = '' } = findCondition(conditions, 'Progressing') ?? {};
  const quotesProgress = trouble.id === 'MembersUnseen' && UNSEEN_REASONS.includes(reason);
  if (quotesProgress || (reason === 'PodEnding' && trouble.steps)) tells.push('progress');
  return { ...trouble, tells };
}

function judgeMembers(cluster: AnyCluster, patience: Patience): Trouble | undefined {
  const { status } = cluster;
  const [available, ready, degraded] = ['Available', 'Ready', 'Degraded'].map((type) =>
    findCondition(status?.conditions, type),
  );
  if (hibernates(cluster)) return undefined;
  const obstacle = findObstacle(cluster);
  const { command = chooseWhereToLook(cluster) } = obstacle ?? {};
  const message = (!isExternal(cluster) && describeAbsent(status?.members)) || (ready?.message ?? '');
  if (available?.reason === 'Restoring') return judgeRestore(cluster, { message, command }, obstacle, patience);
  // A restore has just let clients in, and the probes have not noticed yet.
  if (degraded?.reason === 'Restoring') return undefined;
  if (status?.quorumLoss) {
    // A recovery needs new pods too, and these members return with their data.
    if (obstacle?.kind === 'PodRefused')
      return { id: 'MajorityLost', title: 'The majority is lost: Kubernetes refuses pods', message, command };
    return judgeQuorumLoss(cluster, status.quorumLoss, { message, command });
  }
  return judgeWithMajority(cluster, { message, command }, obstacle, patience);
}

/** No client can write, which is usual for some seconds. */
function judgeRestore(
  cluster: AnyCluster,
  { message, command }: Absence,
  obstacle: ReturnType<typeof findObstacle>,
  patience: Patience,
): Trouble | undefined {
  const { operation, conditions, members = [], sizeBytes } = cluster.status ?? {};
  const stuck = { id: 'RestoreStuck', message, command, about: operation?.holder } as const;
  const silent = members.find(({ nodeSilent }) => nodeSilent);
  // Members often swap their nodes in a restore. Only the wait for a volume on a dead node does not end by itself.
  const isMoving = !silent && isAttachedElsewhere(members.find((member) => member.obstacle)?.message);
  const cause = silent ? `Node ${silent.node} does not answer` : obstacle?.title;
  if (cause && !isMoving && hasLasted(cluster, patience))
    return { ...stuck, title: `The restore is stuck: ${cause.toLowerCase()}` };
  const available = findCondition(conditions, 'Available');
  const limitMs = (isMoving ? limitsMs.volumeMoves : limitsMs.clientsOut) + allowTimeFor(sizeBytes);
  if (!patience.hasRunOut(limitMs, available?.lastTransitionTime, operation?.since)) return undefined;
  const title = `The restore is stuck${cause ? `: ${cause.toLowerCase()}` : ', and keeps clients out'}`;
  return { ...stuck, title, message: describeAbsent(members) || (available?.message ?? message) };
}

const hasLasted = ({ status }: AnyCluster, patience: Patience): boolean =>
  patience.hasRunOut(limitsMs.settling, findCondition(status?.conditions, 'Ready')?.lastTransitionTime);

function judgeWithMajority(
  cluster: AnyCluster,
  { message, command }: Absence,
  obstacle: ReturnType<typeof findObstacle>,
  patience: Patience,
): Trouble | undefined {
  const { formed, conditions, members = [] } = cluster.status ?? {};
  const cause = obstacle?.title;
  const divergence = findDivergence(cluster);
  const needsDisk = divergence ?? findLongHang(cluster, patience);
  const follows = listExplaining(cluster, obstacle?.hasCure);
  const cure = obstacle?.steps && { steps: obstacle.steps, needsWords: true };
  const title = cause ?? 'Not all members serve';
  const notServing: Trouble = { id: 'MembersNotServing', title, message, command, ...cure, follows };
  // No member is replaced while another one is down, so a dead node comes first.
  const known = findDeadNodes(cluster) ?? needsDisk;
  const fullVolume = findFullVolume(cluster);
  if (fullVolume) return fullVolume;
  if (isFull(cluster) && isBelowQuota(cluster)) {
    const isHeld = known || (members.some(({ ready }) => !ready) && hasLasted(cluster, patience));
    return isHeld ? describeHeldAlarm(known ?? notServing) : describeAlarmWithRoom(cluster);
  }
  const alarm = judgeAlarm(cluster, command);
  if (alarm) return alarm;
  if (formed && findCondition(conditions, 'Available')?.status === 'False')
    return { id: 'ServesNoClient', title: divergence?.title ?? cause ?? 'It serves no client', message, command };
  const unseen = findUnseen(cluster, { message, command }, patience);
  if (unseen) return unseen;
  const isTrouble = isTrue(conditions, 'Degraded') || needsDisk || (cause && hasLasted(cluster, patience));
  return isTrouble ? (known ?? notServing) : undefined;
}

const describeAlarmWithRoom = (cluster: AnyCluster): Trouble => ({
  id: 'Full',
  title: 'It refuses writes, although it is below its quota',
  message:
    'the alarm NoSpace is active. If it comes back at once, a volume is full: raise spec.storage.size. A compaction that keeps all old revisions ends the alarm',
  command: pluginCommand('compact', namedAs(cluster)),
});

/** While a member is down, the others do not restart for a higher quota, and a compaction leaves the alarm. */
const describeHeldAlarm = (absence: Trouble): Trouble => ({
  ...absence,
  id: 'Full',
  title: `It is full. ${absence.title}`,
  message: `It refuses writes until all members serve, even with a higher quota. ${absence.message}`,
  tells: ['heldAlarm'],
  follows: [],
});

/**
 * The logs are the last resort. A member on a dead node has none, and the status says why one has diverged or a change
 * has stalled.
 */
function chooseWhereToLook(cluster: AnyCluster): string {
  const { members = [], conditions } = cluster.status ?? {};
  const nodes = new Set(members.flatMap(({ node, nodeSilent }) => (nodeSilent && node) || []));
  if (nodes.size > 0) return `kubectl get nodes ${[...nodes].join(' ')}`;
  const isTold = isExternal(cluster) || isTrue(conditions, 'Stalled') || members.some(({ diverged }) => diverged);
  return isTold ? kubectlCommand('describe', cluster.kind, namedAs(cluster)) : pluginCommand('logs', namedAs(cluster));
}

/** A stalled update tells why its member does not serve. It does not tell a cure such as a new disk. */
function listExplaining({ status }: AnyCluster, hasCure = false): Cause[] {
  const [absent, another] = status?.members?.filter((member) => !member.ready) ?? [];
  return absent && !another && !hasCure ? [`member/${absent.name}`] : [];
}

function findUnseen(cluster: AnyCluster, { message, command }: Absence, patience: Patience): Trouble | undefined {
  const { status } = cluster;
  const progressing = findCondition(status?.conditions, 'Progressing');
  const available = findCondition(status?.conditions, 'Available');
  const unseen = { id: 'MembersUnseen', title: 'The operator cannot ask its members', message, command } as const;
  if (progressing && UNSEEN_REASONS.includes(progressing.reason)) return { ...unseen, message: progressing.message };
  if (available?.status !== 'Unknown' || available.reason === 'Asking') return undefined;
  // At the first start, Kubernetes may find the pods ready before the operator has their first answers.
  const isStarting = !isExternal(cluster) && !status?.formed;
  return isStarting && !patience.hasRunOut(limitsMs.settling, available.lastTransitionTime) ? undefined : unseen;
}

function findDeadNodes(cluster: AnyCluster): Trouble | undefined {
  const members = cluster.status?.members?.filter(({ nodeSilent }) => nodeSilent) ?? [];
  if (members.length === 0 || !isTrue(cluster.status?.conditions, 'Available')) return undefined;
  const nodes = [...new Set(members.map(({ node }) => node))];
  const [title, end] =
    nodes.length === 1
      ? [`Node ${nodes[0]} does not answer`, 'the node comes']
      : [`Nodes ${nodes.join(', ')} do not answer`, 'the nodes come'];
  return {
    id: 'MembersNotServing',
    title,
    message: `The cluster serves without ${members.map(({ name }) => name).join(', ')}. If ${end} back, you need to do nothing.`,
    // The taint must not appear without its words: on a node that still runs, it can damage the volumes.
    command: pluginCommand('status', namedAs(cluster)),
    steps: listDeadNodeSteps(cluster, members),
  };
}

/** `ways`: what the operator has advised, which knows more of the pod. */
function describeOnlyMember(
  cluster: RaftCluster,
  { since, message: ways }: QuorumLoss,
  { message, command }: Absence,
): Trouble {
  const { members: [member] = [], lastSnapshot } = cluster.status ?? {};
  const restore = lastMomentElsewhere(cluster).command;
  const recover = recovery(cluster).command;
  const steps = [
    member?.nodeSilent ? releaseNode(member.node ?? '') : { command },
    lastSnapshot && { words: 'If its disk cannot come back, restore the backup into a new cluster:', command: restore },
    ways.includes(recover) && {
      words: 'Only after a rollback of Kubernetes to before this cluster grew:',
      command: recover,
    },
  ].filter((step) => !!step);
  const why = `${message}; it has not answered${since ? ` since ${since}` : ''}. Bring it back${lastSnapshot ? '' : '. The cluster has no good snapshot'}`;
  const next = member?.nodeSilent
    ? kubectlCommand('describe', 'Pod', { ...namedAs(cluster), name: member.name })
    : command;
  return { id: 'OnlyMemberDown', title: 'Its only member is down', message: why, command: next, steps };
}

/** `message` says which members are absent, and `command` shows why. */
type Absence = Pick<Trouble, 'message' | 'command'>;

function judgeQuorumLoss(cluster: AnyCluster, loss: QuorumLoss, { message, command }: Absence): Trouble {
  const { status } = cluster;
  const named = namedAs(cluster);
  const progressing = findCondition(status?.conditions, 'Progressing');
  const { lack, members, message: ways, allDataLost, damaged, since } = loss;
  const restore = lastMoment(cluster).command;
  if (damaged) {
    const why = `${message}. Restore its backup under the same name. That keeps the damaged files aside on the volume:`;
    return { id: 'AllDisksLost', title: 'Its only member has damaged data', message: why, command: restore };
  }
  if (allDataLost) {
    const why = 'no member has its data any more. Bring their volumes back, or restore its backup under the same name:';
    return { id: 'AllDisksLost', title: 'All disks are lost', message: why, command: restore };
  }
  if (lack) {
    const title = `Members ran out of ${lack === 'Memory' ? 'memory' : 'disk space'}`;
    const [cure, next] =
      lack === 'DiskSpace' && progressing?.reason === 'DiskCannotGrow'
        ? [progressing.message, pluginCommand('snapshots', named)]
        : [ways, kubectlCommand('edit', cluster.kind, named)];
    return { id: 'OutOfResources', title, message: `${cure}; ${message}`, command: next };
  }
  const lost = status?.members?.filter(({ state }) => state === 'Lost').map(({ name }) => name) ?? [];
  if (members.length === 1 && lost.length === 0 && !members[0]!.diverged && isOwn(cluster))
    return describeOnlyMember(cluster, loss, { message, command });
  const silent = members.filter(({ answers }) => !answers).map(({ name }) => name);
  const what = `${silent.join(', ')} ${silent.length === 1 ? 'does' : 'do'} not answer${since ? ` since ${formatUtc(since)}` : ''}`;
  const diverged = members.filter((member) => member.diverged).map(({ name }) => name);
  if (diverged.length > 0) {
    const title = `The majority is lost: ${nameDiverged(diverged)}`;
    const why = `${what}. ${describeDivergedLoss(diverged, members.length)} this shows what a recovery would lose, and asks before it begins:`;
    return { id: 'MajorityLost', title, message: why, command: recovery(cluster).command };
  }
  const back =
    lost.length === 0
      ? 'Bring them back: then nothing is lost'
      : `The data of ${lost.join(', ')} are gone. Bring their volumes back`;
  const why = `${what}. ${back}. If that is impossible, this shows what a recovery would lose, and asks before it begins:`;
  return { id: 'MajorityLost', title: 'The majority is lost', message: why, command: recovery(cluster).command };
}

function judgeAlarm(cluster: AnyCluster, command: string): Trouble | undefined {
  const [alarm] = cluster.status?.alarms ?? [];
  if (alarm === undefined) return undefined;
  if (alarm.type === 'NoSpace') {
    const compact = pluginCommand('compact', namedAs(cluster), '--keep 1000');
    return { id: 'Full', title: 'It is full, and refuses writes', message: alarm.message, command: compact };
  }
  const title = alarm.type === 'Corrupt' ? 'Members have different data' : 'Clients are kept out';
  return { id: 'Alarm', title, message: alarm.message, command };
}

export function findDifferenceTrouble(cluster: AnyCluster): Trouble | undefined {
  const { message } = findDifference(cluster) ?? {};
  if (message === undefined) return undefined;
  const named = namedAs(cluster);
  const odd = listOddMembers(cluster);
  if (odd[0] !== undefined) {
    const title = `The data of ${odd.join(' and ')} differ`;
    return { id: 'DataDiffer', title, message, command: pluginCommand('replace', named, odd[0]) };
  }
  const { agreedTime } = cluster.status?.comparison ?? {};
  return {
    id: 'DataDiffer',
    title: 'Data differ, and no majority agrees',
    message: `${message}. Replace no member. Restore ${agreedTime ? `the last snapshot up to ${agreedTime}, when all agreed, or else one whose data you have checked` : 'a snapshot whose data you have checked'}`,
    command: pluginCommand('snapshots', named),
  };
}

export function findRefusedClients({ status }: AnyCluster): Trouble | undefined {
  const { refused = [] } = status?.clientCertificates ?? {};
  if (refused[0] === undefined) return undefined;
  // The plugin runs this on Node.js 20, which has no `Map.groupBy`.
  const addressesOf = (reason: string) =>
    refused.flatMap((refusal) => (refusal.reason === reason ? refusal.address : []));
  const reasons = new Set(refused.map(({ reason }) => reason));
  const causes = [...reasons].map((reason) => `${addressesOf(reason).join(', ')}: ${reason}`);
  return {
    id: 'ClientsRefused',
    title: 'Members refuse client certificates',
    message: `${causes.join('; ')}. Find the client's pod, check its Secret, and restart it. This warning ends within ${REPORTED_FOR_MINUTES} minutes of the last refusal`,
    command: `kubectl get pods -A --field-selector status.podIP=${refused[0].address}`,
  };
}

export const isFull = ({ status }: AnyCluster): boolean =>
  status?.alarms?.[0]?.type === 'NoSpace' && !status.quorumLoss;

/** Also below its limit on versions. False if the size or the quota is unknown. */
export function isBelowQuota(cluster: AnyCluster): boolean {
  const { sizeBytes = Number.NaN, quotaBytes = quotaOf(cluster), versionsPercent = 0 } = cluster.status ?? {};
  if (versionsPercent > DISARM_BELOW_PERCENT) return false;
  return Number.isFinite(quotaBytes) && sizeBytes <= (quotaBytes / 100) * DISARM_BELOW_PERCENT;
}

/** The scheduler's words if a pod's volume belongs to a node or zone that is gone. They differ between its versions. */
const VOLUME_CONFLICT = /volume node affinity conflict|PersistentVolume's node affinity|nodeinfo not found for node/;
/** The volume's node may only be drained, away for a moment, or full. */
const NODE_MAY_RETURN = /were unschedulable|node\.kubernetes\.io\/|Insufficient/;

/** Such a pod has no logs. */
const describeHeldVolume = (member: string) => ({
  title: `A volume of ${member} is attached to another node`,
  command: releaseVolumeSteps[0].command,
  steps: releaseVolumeSteps,
  hasCure: true,
});

function findObstacle(cluster: AnyCluster) {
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
  if (kind === 'CannotStart' && isAttachedElsewhere(message)) return { kind, ...describeHeldVolume(name) };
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
function describeAbsent(members: readonly MemberStatus[] = []): string {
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
