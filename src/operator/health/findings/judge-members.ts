/** Decides which one trouble of its members a cluster has. */

import { type AnyCluster, hibernates, isExternal, type QuorumLoss } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { Cause, Trouble } from '../finding.ts';
import type { Patience } from '../patience.ts';
import { diverged } from './agreement.ts';
import { allDisksLost, majorityLost, onlyMemberDown, outOfResources } from './lost-majority.ts';
import {
  membersNotServing,
  membersUnseen,
  otherAlarm,
  restoreStuck,
  servesNoClient,
  UNSEEN_REASONS,
} from './members.ts';
import {
  type Absence,
  chooseWhereToLook,
  describeAbsent,
  findObstacle,
  hasLasted,
  type Obstacle,
} from './obstacles.ts';
import { full, isBelowQuota, isFull } from './space.ts';

export function findMemberTrouble(cluster: AnyCluster, patience: Patience): Trouble | undefined {
  const trouble = judgeMembers(cluster, patience);
  if (trouble === undefined) return undefined;
  const { quorumLoss, conditions } = cluster.status ?? {};
  const tells: Cause[] = ['members', ...(trouble.tells ?? [])];
  if (quorumLoss) tells.push('majority');
  const { reason = '' } = findCondition(conditions, 'Progressing') ?? {};
  const quotesProgress = trouble.id === membersUnseen.id && UNSEEN_REASONS.includes(reason);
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
  if (available?.reason === 'Restoring') return restoreStuck.find(cluster, { message, command }, obstacle, patience);
  // A restore has just let clients in, and the probes have not noticed yet.
  if (degraded?.reason === 'Restoring') return undefined;
  if (status?.quorumLoss) return judgeQuorumLoss(cluster, status.quorumLoss, { message, command }, obstacle);
  return judgeWithMajority(cluster, { message, command }, obstacle, patience);
}

function judgeQuorumLoss(cluster: AnyCluster, loss: QuorumLoss, absence: Absence, obstacle: Obstacle): Trouble {
  if (obstacle?.kind === 'PodRefused') return majorityLost.byRefusedPods(absence);
  return (
    allDisksLost.find(cluster, loss, absence) ??
    outOfResources.find(cluster, loss, absence) ??
    onlyMemberDown.find(cluster, loss, absence) ??
    majorityLost.describe(cluster, loss)
  );
}

function judgeWithMajority(
  cluster: AnyCluster,
  absence: Absence,
  obstacle: Obstacle,
  patience: Patience,
): Trouble | undefined {
  const { formed, conditions, members = [], alarms: [alarm] = [] } = cluster.status ?? {};
  const divergence = diverged.find(cluster);
  const needsDisk = divergence ?? membersNotServing.findLongHang(cluster, patience);
  const notServing = membersNotServing.describe(cluster, absence, obstacle);
  // No member is replaced while another one is down, so a dead node comes first.
  const known = membersNotServing.findDeadNodes(cluster) ?? needsDisk;
  const fullVolume = full.findFullVolume(cluster);
  if (fullVolume) return fullVolume;
  if (isFull(cluster) && isBelowQuota(cluster)) {
    const lacksMember = known || (members.some(({ ready }) => !ready) && hasLasted(cluster, patience));
    return lacksMember ? full.untilAllServe(known ?? notServing) : full.belowQuota(cluster);
  }
  if (alarm?.type === 'NoSpace') return full.atQuota(cluster, alarm.message);
  if (alarm) return otherAlarm.describe(alarm, absence.command);
  if (formed && findCondition(conditions, 'Available')?.status === 'False')
    return servesNoClient.describe(divergence?.title ?? obstacle?.title, absence);
  const unseen = membersUnseen.find(cluster, absence, patience);
  if (unseen) return unseen;
  const isTrouble =
    isTrue(conditions, 'Degraded') || needsDisk || ((known ?? obstacle) && hasLasted(cluster, patience));
  return isTrouble ? (known ?? notServing) : undefined;
}
