/** Asks the user to accept what may be lost, and says how. */

import type { RaftCluster } from '../../../api/cluster.ts';
import type { RaftRecoveryStatus } from '../../../api/recovery.ts';
import type { Live } from '../../../kube/objects.ts';
import { listOddMembers } from '../../resources/members/odd-members.ts';
import { formatRecoveryQuestion } from '../../resources/replacement/question.ts';
import { describeChoice, describeStored, formatSource, mayLoseLess } from './changes-instead.ts';
import { planStatus } from './recovery-status.ts';
import type { RecoveryObserved, RecoveryPlan } from './recovery-types.ts';
import { acknowledgementFor, bestOf, clockTime, type Facts, hasDiverged, lossOf, lossWords } from './what-is-left.ts';

/** How soon to look again at what no watch reports. */
export const LOOK_AGAIN_MS = 1_000;

interface More {
  /** The member that the cluster goes on with, if that is known. */
  readonly best?: string;
  /** Why the user is asked again. */
  readonly problem?: string;
  /** Fields of the status that stay as they are. */
  readonly facts?: Partial<RaftRecoveryStatus>;
}

/** Says what may be lost, and how to accept that. */
export function planQuestion(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  left: Facts,
  now: Date,
  more: More = {},
): RecoveryPlan {
  const { survivors, others, lostAt } = left;
  const member = more.best ?? bestOf(survivors)?.member ?? '';
  const seconds = lossOf(survivors, lostAt);
  const { mayLose } = lossWords(seconds);
  const acknowledge = acknowledgementFor(cluster, left);
  const loss =
    seconds === undefined || lostAt === undefined
      ? `${member} has data, but how much was written after them is unknown`
      : `${member} has all that was acknowledged before ${clockTime(new Date(Date.parse(lostAt) - seconds * 1000).toISOString())} UTC. Writes from then to ${clockTime(lostAt)} may be lost`;
  const running = others.filter(({ stopped }) => stopped === 'Unproven');
  const fence = running.map(({ member: fenced, node }) =>
    node === undefined ? `${fenced} may still run` : `${fenced} may still run on node ${node}`,
  );
  const off =
    fence.length === 0
      ? ''
      : ` ${fence.join(', and ')}, and serve clients that reach it: switch ${running.length === 1 ? 'that machine' : 'those machines'} off first.`;
  const blocked = cluster.status?.members?.filter(
    ({ name, obstacle, state }) => obstacle && state !== 'Lost' && others.some((other) => other.member === name),
  );
  const names = blocked?.map(({ name }) => name).join(' and ');
  const first = names
    ? ` Kubernetes cannot start ${names}, and status.others says why: if you fix that instead, their data may come back.`
    : '';
  const odd = listOddMembers(cluster).filter((name) => survivors.some((survivor) => survivor.member === name));
  const difference =
    odd.length === 0
      ? ''
      : ` The data of ${odd.join(' and ')} differed from the majority's: a restore of a backup is safer.`;
  const divergence = hasDiverged(cluster.status, member)
    ? ` ${member} has diverged: it lacks all that the others have written since, and has writes that they did not have. A backup may be newer.`
    : '';
  const { changes } = observed;
  const archivedChanges = changes && mayLoseLess(changes, survivors) ? changes : undefined;
  const best = survivors.find((survivor) => survivor.member === member);
  const choice = archivedChanges ? ` ${describeChoice(cluster.metadata.name, archivedChanges, best)}` : '';
  const message = formatRecoveryQuestion(
    observed.recovery,
    `${more.problem ?? ''}${loss}.${difference}${divergence}${first}${choice}${off}`,
    acknowledge,
  );
  const facts = { best: member, mayLose, acknowledge, survivors, others, lostAt, archivedChanges, ...more.facts };
  return {
    ...planStatus(observed, { state: 'NeedsAcknowledgement', message }, now, facts),
    requeueAfterMs: LOOK_AGAIN_MS,
  };
}

export const COMES_BACK = 'If a machine or a disk comes back, the recovery goes on';

/** The way out where no member has data that can be used. */
export function restoreInstead({
  recovery,
  cluster,
  changes = recovery.status?.archivedChanges,
}: RecoveryObserved): string {
  if (changes)
    return `${describeStored(changes)}: create a RaftRestore with spec: {${formatSource(recovery.spec.clusterName, changes)}} and a new cluster as spec.target.newCluster`;
  const { name, time, beforeRestore } = cluster?.status?.lastSnapshot ?? {};
  return name === undefined
    ? 'There is no RaftSnapshot of it either: archives in a store can be restored by spec.source.newest of a RaftRestore'
    : `Its newest backup is RaftSnapshot "${name}" of ${time}${beforeRestore ? ', from before the restore' : ''}: create a RaftRestore with spec: {source: {snapshotName: ${name}}} and a new cluster as spec.target.newCluster`;
}
