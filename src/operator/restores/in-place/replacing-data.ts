/**
 * A restore into an existing cluster that has begun. Clients are kept out, every member puts its data aside and makes
 * the new ones, and clients are let in again once the members have the same, right data. Each step is in the status
 * before it is taken, so an operator that has restarted continues from there. A step that does not end takes its exit
 * (operator/resources/replacement/deadlines.ts).
 */

import type { RaftCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { type RaftRestore, storeNameOf, targetName } from '../../../api/restore.ts';
import { leaseLimitOf } from '../../../base/lineage.ts';
import { quorumOf } from '../../../engines/engine.ts';
import type { Live } from '../../../kube/objects.ts';
import { extendDeadline, restoreDeadlines } from '../../resources/replacement/deadlines.ts';
import { holdsLock, lockedAgainst, takeLock } from '../../resources/replacement/lock.ts';
import { decodeRestoreState, hadNoData, type RestoreStep } from '../../resources/replacement/restore-state.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import type { Obstacle, WithCluster } from '../existing-cluster/existing-cluster.ts';
import { isObstacle, suspensionOf } from '../existing-cluster/existing-cluster.ts';
import { compareData } from '../replacement/compare-data.ts';
import type { Questions, ReplacedMember, ReplacedMembers } from '../replacement/replaced-members.ts';
import { planProgress, planWait } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';
import { describeSilence, hasReportedData, listHopeless } from './absent-members.ts';
import { compareMembers, findExpectedData } from './comparing-members.ts';
import { goalOf } from './goal.ts';
import { endWithoutWrites, letClientsIn, mayOpen } from './letting-clients-in.ts';
import type { Pending, Underway } from './replacement-steps.ts';
import {
  ABSENT_MS,
  abandon,
  advance,
  beginReplacing,
  hasTakenWrites,
  listBeginners,
  namesOf,
  recordStep,
  revive,
  reviveDisarmed,
  reviveRefused,
  rollBack,
} from './replacement-steps.ts';

/** What the answers of members are waited for. They wake the controller. */
const LOOK_AGAIN_MS = 1_000;
/** The members confirm within this time that clients are kept out. */
const SHUT_MS = 30_000;
/** The cluster's controller takes up a lineage within this time, and pods are replaced. */
const START_MS = 60_000;

const steps: Readonly<Record<RestoreStep, (underway: Underway) => RestorePlan | Pending>> = {
  Shutting: shutClientsOut,
  Replacing: awaitNewData,
  Comparing: compareMembers,
  Returning: awaitNewData,
  Rechecking: compareMembers,
  Reviving: awaitOldData,
  Opening: letClientsIn,
};

/** `server`: the archive server of a restore that begins now. */
export function planReplacement(
  observed: WithCluster,
  now: Date,
  { server, serverWait }: Pick<Underway, 'serverWait'> & { readonly server?: string | undefined },
): RestorePlan {
  const { restore } = observed;
  const replaced = observed.replaced && withSilentNode(observed.replaced, serverWait?.silentNode);
  const { replacement, conditions } = restore.status ?? {};
  const locking = acquireLock(observed, now);
  if (locking) return locking;
  if (replacement === undefined)
    return recordStep(
      { ...observed, now },
      { state: 'Restoring', step: 'Shutting', ...(server && { server }) },
      'clients are kept out',
    );
  // After a time without an operator, members first get the time to answer.
  const { pollingMs = 0 } = replaced ?? {};
  const ageMs = pollingMs < ABSENT_MS ? pollingMs : now.getTime() - Date.parse(replacement.since);
  const state = decodeRestoreState(replacement);
  const underway = { ...observed, replaced, replacement, state, ageMs, now, serverWait };
  const { step } = state;
  const standstill = step === 'Shutting' ? undefined : standstillOf(underway);
  // The time in which the members could do nothing does not count.
  if (!standstill && findCondition(conditions, 'Complete')?.reason !== replacement.step)
    return advance(underway, {}, 'the restore goes on');
  const outcome = isWithdrawn(underway) ? withdrawal : (reviveRefused(underway, false) ?? steps[step](underway));
  if ('actions' in outcome) return outcome;
  if (outcome.isHopeless && isUntaken(underway)) return abandon(underway, outcome.failure);
  if (standstill)
    return { ...planWait(observed, standstill.reason, standstill.message, now), requeueAfterMs: LOOK_AGAIN_MS };
  const isLate = (limitMs: number) => ageMs >= limitMs && pollingMs >= START_MS;
  const yieldsLock = isLate(START_MS) && !hadNoData(replacement) && isRecoveryDue(underway);
  const moreMs = extendDeadline(step, observed.target.status?.sizeBytes, restore.status?.archive?.stateBytes);
  if (outcome.isHopeless || yieldsLock || isLate(restoreDeadlines[step].deadlineMs + moreMs))
    return takeExit(underway, outcome.failure, yieldsLock);
  return { ...planProgress(observed, replacement.step, outcome.message, now, {}), requeueAfterMs: LOOK_AGAIN_MS };
}

/** The archive server was ready, so Kubernetes has marked its pod. That tells of the members on its node too. */
function withSilentNode(replaced: ReplacedMembers, node: string | undefined): ReplacedMembers {
  if (node === undefined) return replaced;
  const members = replaced.members.map((member) =>
    member.node === node && !member.status ? { ...member, isSilent: true } : member,
  );
  return { ...replaced, members };
}

function takeExit(underway: Underway, why: string, isUrgent: boolean): RestorePlan {
  const { replacement, state } = underway;
  const { exit } = restoreDeadlines[state.step];
  const reviving = reviveRefused(underway, true);
  if (reviving) return reviving;
  if (exit === 'Failed') return endWithoutWrites(underway, why);
  if (exit === 'Opening' || isUntaken(underway)) return abandon(underway, why);
  if (hasTakenWrites(underway))
    return recordStep(
      underway,
      { ...replacement, state: state.data === 'old' ? state.kind : 'KeepingWrites', step: 'Opening', compared: 0 },
      `${why}. A client has ended the alarm, and may have written, so the members keep these data`,
    );
  const goBack = isUrgent || exit === 'Reviving' ? revive : rollBack;
  // The first failure is the one that a user has to know of.
  return reviveDisarmed(underway) ?? goBack(underway, state.failure ?? why);
}

/**
 * The lock keeps the cluster's own controller, and everything else that changes members, from doing anything meanwhile.
 */
export function acquireLock(observed: WithCluster, now: Date): RestorePlan | undefined {
  const { restore, target } = observed;
  if (holdsLock(target, restore)) return undefined;
  const operation = lockedAgainst(target, restore, now);
  if (operation === undefined) {
    const message = 'other data take the place of those of this cluster';
    return { actions: [takeLock(restore, { type: 'Restore', message }, now)], requeueAfterMs: REQUEUE_NOW };
  }
  const message = `${operation.holder ?? `RaftCluster "${targetName(restore)}"`} is in progress (${operation.type}): the restore goes on after that`;
  return planWait(observed, 'WaitingForOperation', message, now);
}

const withdrawal: Pending = {
  message: '',
  failure: 'this RaftRestore was deleted before it had ended',
  isHopeless: true,
};

/** A user who deletes the restore before its data are accepted gets the cluster back as it was. */
function isWithdrawn({ restore, state }: Underway): boolean {
  const isStoppable = state.kind === 'Restoring' && state.step !== 'Opening';
  return restore.metadata.deletionTimestamp !== undefined && isStoppable;
}

/** Whether the cluster's controller has not begun to give the members the restored data. */
function isUntaken(underway: Underway): boolean {
  const { target, replacement, state } = underway;
  const hasOldLineage = (target.status?.lineage ?? 1) === replacement.before?.lineage;
  return state.step === 'Replacing' && hasOldLineage && listBeginners(underway).length === 0;
}

/** Why the members cannot get on, until a user acts. No exit would help, since each needs new pods. */
function standstillOf(underway: Underway): Obstacle | undefined {
  const { target, replacement, state, ageMs, restore } = underway;
  if (state.kind === 'Abandoned' || isUntaken(underway)) return undefined;
  const suspension = suspensionOf(target);
  if (suspension || replacement.lineage === undefined || state.step === 'Opening') return suspension;
  const progressing = findCondition(target.status?.conditions, 'Progressing');
  const isTakenUp = target.status?.lineage === replacement.lineage.number && progressing?.reason !== 'Refused';
  const isKnown =
    ageMs >= START_MS / 2 || findCondition(restore.status?.conditions, 'Complete')?.reason === 'ClusterNotReady';
  if (isTakenUp || !isKnown || listBeginners(underway).length > 0) return undefined;
  return {
    reason: 'ClusterNotReady',
    message: `clients are kept out, and the members get no new pods: ${progressing?.message}`,
  };
}

/** A RaftRecovery waits for the lock, and the members have no majority. */
function isRecoveryDue(underway: Underway): boolean {
  const { recoveries = [], replacement, state, replaced } = underway;
  const members =
    replacement.lineage && state.kind !== 'Abandoned' ? listBeginners(underway) : (replaced?.members ?? []);
  return (
    recoveries.some(({ status }) => status?.state === 'Looking') && !members.some(({ status }) => status?.hasLeader)
  );
}

/**
 * All that clients were told is written must be in the data that are put aside. So the members first apply it, with
 * nothing after it.
 */
function shutClientsOut(underway: Underway): RestorePlan | Pending {
  const { target, replaced, ageMs } = underway;
  const goal = goalOf(underway);
  if (goal === undefined || isObstacle(goal))
    return abandon(underway, goal?.message ?? 'what the cluster was to hold is not known any more');
  const { lineage: present = 1 } = target.status ?? {};
  const { members = [], shutCall } = replaced ?? {};
  const shut = members.filter(({ status }) => status?.isShut);
  const voters = Math.max(...members.map(({ status }) => status?.voters ?? 0), 1);
  if (shut.length < quorumOf(voters) || (shut.length < members.length && ageMs < ABSENT_MS)) {
    const absent = namesOf(members.filter((member) => !shut.includes(member))).join(', ');
    const why = shutCall?.error === undefined ? '' : `: ${shutCall.error}`;
    // To raise the alarm again would hide from the later steps that a client may have written in between.
    const isDisarmed =
      shutCall !== undefined && why === '' && shut.length === 0 && members.some(({ status }) => status?.hasLeader);
    const cause = isDisarmed
      ? 'a client has ended the alarm that does so. Stop any script or CronJob that runs etcdctl alarm disarm'
      : `${absent || 'the members'} did not confirm it${why}`;
    const failure = `clients could not be kept out, because ${cause}`;
    return { message: `clients are being kept out${why}`, failure, isHopeless: ageMs >= SHUT_MS };
  }
  const unsure = goal.origin.aside === present ? checkHistory(shut, goal.revision) : undefined;
  if (unsure) return unsure;
  const begin = namesOf(shut).filter((name) => goal.members?.includes(name) ?? true);
  if (begin.length === 0)
    return abandon(underway, `only ${goal.members?.join(', ')} can give the data, and did not answer`);
  if (replaced?.isAskingUsers && ageMs < ABSENT_MS)
    return { message: 'the members are asked for their users', failure: 'the members did not tell their users' };
  const revision = Math.max(...shut.map(({ status }) => status?.revision ?? 0));
  const before = { lineage: present, revision, members: namesOf(shut), ...(replaced?.usersOn && { usersOn: true }) };
  return beginReplacing(underway, goal, begin, before);
}

/** Members compact their history at the request of clients, too, until they keep them out. */
function checkHistory(shut: readonly ReplacedMember[], until: number): Pending | undefined {
  const fail = (failure: string) => ({ message: failure, failure, isHopeless: true });
  const failure = `the members did not tell what data they have at revision ${until}`;
  const lacking = shut.find(({ data }) => data?.code === 'ENGINE_REVISION_UNAVAILABLE');
  if (lacking) return fail(`the revisions before ${until} were compacted meanwhile: ${lacking.data?.error}`);
  if (shut.some(({ data }) => data?.hash === undefined))
    return { message: `the members are asked for their data at revision ${until}`, failure };
  const { kind } = compareData(shut, {});
  if (kind === 'equal') return undefined;
  if (kind === 'unread') return { message: `the members' data at revision ${until} are read`, failure };
  return fail(`the members hold different data at revision ${until}: restore an archive instead`);
}

/**
 * Without TLS the operator needs root's password in the restored data. Clients must not wait while a person looks for
 * it.
 */
function findMissingPassword({ target: { spec, status }, replacement, state }: Underway): string | undefined {
  const users = findCondition(status?.conditions, 'UsersReady');
  const isRestored = state.data === 'restored' && status?.lineage === replacement.lineage?.number;
  const isRefused = spec.tls.mode === 'Disabled' && users?.reason === 'AuthenticationRequired';
  return isRestored && isRefused ? users.message : undefined;
}

/** Waits until the members have started with their new data. */
function awaitNewData(underway: Underway): RestorePlan | Pending {
  const { target, replacement, ageMs, serverWait } = underway;
  const { members: names = [] } = replacement.lineage ?? {};
  const members = listBeginners(underway);
  const there = members.filter(hasReportedData);
  const crashed = members.filter((member) => member.hasCrashed && !there.includes(member));
  const hopeless = listHopeless(underway);
  const isAll = there.length + hopeless.length === names.length;
  if (there.length >= quorumOf(names.length) && (isAll || ageMs >= START_MS))
    return advance(underway, { step: 'Comparing' }, 'the data of the members are compared');
  const missing = names.filter((name) => !namesOf(there).includes(name));
  // A member that cannot fetch its archive knows only that an address does not answer.
  const why = serverWait
    ? `: ${serverWait.message}`
    : (describeSilence(underway) ?? describeObstacle(crashed.length > 0 ? crashed : members));
  const message = `${missing.join(', ')} ${missing.length === 1 ? 'starts' : 'start'} with ${describeData(underway)}${why}`;
  if (isUntaken(underway)) {
    const progress = findCondition(target.status?.conditions, 'Progressing')?.message ?? 'nothing is known of it';
    return { message, failure: `the cluster did not take up its new data: ${progress}`, isHopeless: ageMs >= START_MS };
  }
  const refusal = findMissingPassword(underway);
  if (refusal) return { message, failure: `the operator could not compare the data: ${refusal}`, isHopeless: true };
  return {
    message,
    failure: `${missing.join(', ')} did not start${why}`,
    isHopeless: names.length - hopeless.length < quorumOf(names.length),
  };
}

/** The old data have the old member list, so their members decide by themselves whether they are a majority. */
function awaitOldData(underway: Underway): RestorePlan | Pending {
  const members = listBeginners(underway);
  if (members.some(({ status }) => status?.hasLeader))
    return advance(underway, { step: 'Opening' }, `the members have ${describeData(underway)}. Clients are let in`);
  const why = describeObstacle(members);
  return {
    message: `the members start with ${describeData(underway)} as they left them${describeSilence(underway) ?? why}`,
    failure: `no majority of its members runs${why}`,
    isHopeless: hadNoData(underway.replacement) && members.length > 0,
  };
}

const describeData = ({ state }: Underway): string =>
  state.data === 'restored' ? 'the restored data' : 'their old data';

function describeObstacle(members: readonly ReplacedMember[]): string {
  const [first] = members.flatMap(({ obstacle }) => obstacle ?? []).sort();
  return first === undefined ? '' : `: ${first}`;
}

/**
 * What the members are asked, and told to do, in the present step. `areUsersReady`: the users are as spec says, or
 * never will be.
 */
export function questionsOf(
  restore: Live<RaftRestore>,
  target: Live<RaftCluster>,
  areUsersReady: boolean,
): Questions | undefined {
  const { archive, moment, replacement } = restore.status ?? {};
  if (replacement === undefined || !holdsLock(target, restore)) return undefined;
  const { step, since, lineage } = replacement;
  const state = decodeRestoreState(replacement);
  const { lineage: present = 1 } = target.status ?? {};
  // Before members make an earlier state out of their present data, all must still have that one.
  const isOfPresent = storeNameOf(archive) === undefined && (moment?.lineage ?? present) === present;
  const ownRevision = isOfPresent ? archive?.revision : undefined;
  const revision = lineage ? lineage.revision : ownRevision;
  const moves =
    step === 'Shutting' ||
    (step === 'Opening' && mayOpen(state, target.status) && (areUsersReady || state.data === 'old'));
  return {
    step: `${step} ${since}`,
    revision: step === 'Opening' ? undefined : revision,
    lineage: state.kind === 'Abandoned' ? undefined : lineage?.number,
    expected: findExpectedData(restore),
    endsLeases: leaseLimitOf(lineage) !== undefined,
    move: moves ? step : undefined,
  };
}
