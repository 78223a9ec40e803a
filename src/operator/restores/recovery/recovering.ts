/**
 * A recovery that has begun. One member goes on alone with all that it has, under new IDs, and clients are let in
 * again. Each step is in the status before it is taken. If that member does not start, all are asked again where their
 * logs end. A step that does not end takes its exit (operator/resources/replacement/deadlines.ts).
 */

import type { RaftCluster } from '../../../api/cluster.ts';
import { hibernates } from '../../../api/cluster.ts';
import { findCondition, upTo } from '../../../api/conditions.ts';
import type { RaftRecovery, RaftRecoveryStatus, RecoveryStep, Survivor } from '../../../api/recovery.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { type LastWords, leaseLimitOf, parseLastWords, raisedAbove } from '../../../base/lineage.ts';
import { profileOf } from '../../../engines/register.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { adviseRestart, nameClients } from '../../resources/clients/affected-clients.ts';
import type { RunReason } from '../../resources/conditions/run-reasons.ts';
import { lineageOn } from '../../resources/labels.ts';
import { diskOf, memberNames } from '../../resources/names.ts';
import { endsOf, obstacleOf } from '../../resources/pods/pods.ts';
import { extendDeadline, recoveryDeadlinesMs } from '../../resources/replacement/deadlines.ts';
import { isOfRecovery, lastLineageOf } from '../../resources/replacement/kept-aside.ts';
import { holdsLock, lockedAgainst, releaseLock, takeLock } from '../../resources/replacement/lock.ts';
import { chooseLeaseEnds, describeEndedKeys } from '../../resources/replacement/restore-rules.ts';
import { note } from '../../runtime/event-words.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import { compareData } from '../replacement/compare-data.ts';
import { withSalt } from '../replacement/lineage-salt.ts';
import { beginningAt, countOwnRevisions, findCure, isFull, type Questions } from '../replacement/replaced-members.ts';
import { COMES_BACK, LOOK_AGAIN_MS, planQuestion, restoreInstead } from './asking.ts';
import { findEarlierData } from './earlier-data.ts';
import { planStatus } from './recovery-status.ts';
import type { RecoveryObserved, RecoveryPlan } from './recovery-types.ts';
import { acknowledgementFor, bestOf, hasDiverged, type Left, lossOf, rankOdd, saysEmpty } from './what-is-left.ts';

/** After this time the choice is made without survivors that have not said where their logs end. */
const SPEAK_MS = 60_000;
/** A recovery fails when this number of chosen members have not started. */
const MAX_ATTEMPTS = 2;
/** Ends a piece of advice, unless the recovery has failed. */
const GOES_ON = ', and the recovery goes on';
/** The member that the recovery goes on with. */
export const findChosen = ({ replacement }: RaftRecoveryStatus): string | undefined =>
  replacement?.step === 'Choosing' ? undefined : replacement?.lineage?.members?.[0];

/** What the members are asked, and told to do, in the present step. Asked only while this recovery holds the lock. */
export function questionsOf({ status }: Live<RaftRecovery>): Questions | undefined {
  const { replacement, startTime, state } = status ?? {};
  if (startTime === undefined) return { step: 'Beginning' };
  if (
    replacement === undefined ||
    replacement.step === 'Choosing' ||
    replacement.failure !== undefined ||
    state === 'Growing'
  )
    return undefined;
  const { step, since, lineage, before } = replacement;
  const needsHash = step === 'Renewing' && before.hash !== undefined;
  return {
    step: `${step} ${since}`,
    lineage: lineage?.number,
    endsLeases: leaseLimitOf(lineage) !== undefined,
    ...(needsHash && { revision: lineage?.revision, isWhole: true }),
    ...(step === 'Opening' && { move: step }),
  };
}

/** The user has accepted the loss, and this recovery holds the lock. */
export function beginRecovery(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  left: Left,
  now: Date,
): RecoveryPlan {
  const { survivors, others, lostAt } = left;
  const { member = '' } = bestOf(survivors) ?? {};
  const { lineage = 1, revision: seen = 0 } = cluster.status ?? {};
  const { revision = seen } = observed.answers.get(member) ?? {};
  const { hash } = observed;
  const unrecovered = left.disarmed ?? unrecoveredLineage(observed, cluster);
  const before = { lineage: unrecovered ?? lineage, revision, ...(hash && { hash }) };
  const facts = {
    survivors,
    others,
    lostAt,
    startTime: timestamp(now),
    acknowledge: acknowledgementFor(cluster, left),
  };
  // A member that missed the failed restore has a later lineage by now, but older data.
  const only = left.disarmed === undefined ? undefined : survivors.map((survivor) => survivor.member);
  // A silent member may have no data, or those of an earlier lineage.
  return survivors.length === 1 && observed.answers.has(member) && unrecovered === undefined
    ? goOnWith(observed, cluster, member, before, now, facts)
    : askForLogEnds(observed, cluster, before, now, facts, '', { only });
}

/**
 * The lineage of the members' data, if a recovery that failed has left them saying where their logs end. Then only
 * another one starts them.
 */
export function unrecoveredLineage({ pods }: RecoveryObserved, { status }: Live<RaftCluster>): number | undefined {
  const { lineage = 1, keptAside } = status ?? {};
  const lineages = pods.flatMap((pod) => {
    const words = readLastWords(pod, lineage);
    return words && 'logEnd' in words ? [words.logEnd.lineage] : [];
  });
  if (lineages.length === 0) return undefined;
  const failed = keptAside?.find((kept) => isOfRecovery(kept) && lastLineageOf(kept) === lineage - 1);
  return failed?.lineage ?? Math.max(...lineages);
}

type Facts = Partial<RaftRecoveryStatus>;

/** Records a step. It is taken in the reconciles after that. */
function recordStep(
  observed: RecoveryObserved,
  next: Omit<RecoveryStep, 'since'>,
  message: string,
  now: Date,
  facts: Facts = {},
  reason: RunReason = next.step,
): RecoveryPlan {
  const { attempts } = observed.recovery.status?.replacement ?? {};
  const replacement = {
    ...(attempts && { attempts }),
    ...withSalt(next, observed.recovery, observed.cluster),
    since: timestamp(now),
  };
  return {
    ...planStatus(observed, { state: next.step, reason, message }, now, { ...facts, replacement }),
    requeueAfterMs: REQUEUE_NOW,
  };
}

function planWait(observed: RecoveryObserved, message: string, now: Date, reason?: RunReason): RecoveryPlan {
  const { step } = observed.recovery.status!.replacement!;
  return {
    ...planStatus(observed, { state: step, message, ...(reason && { reason }) }, now),
    requeueAfterMs: LOOK_AGAIN_MS,
  };
}

function nextNumber({ recovery }: RecoveryObserved, { status }: Live<RaftCluster>): number {
  return Math.max(status?.lineage ?? 1, recovery.status?.replacement?.lineage?.number ?? 1) + 1;
}

/** No member starts. Each says where its log ends, also one that comes back only now. */
function askForLogEnds(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  before: RecoveryStep['before'],
  now: Date,
  facts: Facts = {},
  why = '',
  { only, ...more }: Pick<RecoveryStep, 'attempts' | 'failure'> & { readonly only?: string[] | undefined } = {},
): RecoveryPlan {
  const { name } = cluster.metadata;
  const members = only ?? memberNames(name, Math.max(cluster.status?.size ?? 0, cluster.spec.replicas));
  const lineage = { number: nextNumber(observed, cluster), members, origin: { logEnd: true } };
  const message = `${why}the members say where their logs end, and the cluster goes on with the one that has most`;
  return recordStep(observed, { step: 'Choosing', lineage, before, ...more }, message, now, facts);
}

/**
 * An etcd first applies its whole log, as one that starts always does. Its data are renewed after that. The embedded
 * engine does both in one start.
 */
function goOnWith(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  member: string,
  before: RecoveryStep['before'],
  now: Date,
  facts: Facts = {},
): RecoveryPlan {
  const lineage = { number: nextNumber(observed, cluster), members: [member], origin: { survivor: member } };
  const known = { ...facts, best: member };
  if (profileOf(cluster.spec.engine.type).appliesLogFirst)
    return recordStep(
      observed,
      { step: 'Applying', lineage, before },
      `${member} starts alone, and applies its whole log`,
      now,
      known,
    );
  const revision = raisedAbove(before.revision, Math.max(before.revision, cluster.status?.revision ?? 0));
  return recordStep(
    observed,
    { step: 'Renewing', lineage: { ...lineage, revision, ...chooseLeaseEnds(cluster.spec) }, before },
    `${member} starts alone, with all that is in its log`,
    now,
    known,
  );
}

export function planNextStep(observed: RecoveryObserved, cluster: Live<RaftCluster>, now: Date): RecoveryPlan {
  const { recovery } = observed;
  const replacement = recovery.status?.replacement;
  const operation = lockedAgainst(cluster, recovery);
  if (replacement === undefined)
    return planStatus(observed, { state: 'Failed', message: 'its status was changed' }, now);
  if (operation) return planWait(observed, `${operation.holder} is in progress: the recovery goes on after that`, now);
  if (!holdsLock(cluster, recovery)) {
    const message = 'the cluster goes on with the data of a member that is left';
    return { actions: [takeLock(recovery, { type: 'Restore', message }, now)], requeueAfterMs: REQUEUE_NOW };
  }
  if (cluster.spec.paused || hibernates(cluster)) {
    const [reason, how]: [RunReason, string] = cluster.spec.paused
      ? ['ClusterPaused', 'is paused']
      : ['ClusterHibernated', 'hibernates'];
    return planWait(
      observed,
      `RaftCluster "${cluster.metadata.name}" ${how}: the recovery goes on after that`,
      now,
      reason,
    );
  }
  // The time in which the members could do nothing does not count.
  const { reason = '' } = findCondition(recovery.status?.conditions, 'Complete') ?? {};
  if (['ClusterPaused', 'ClusterHibernated'].includes(reason))
    return recordStep(observed, replacement, 'the recovery goes on', now);
  if (replacement.failure !== undefined) return failAtRest(observed, cluster, replacement, now);
  switch (replacement.step) {
    case 'Choosing':
      return chooseSurvivor(observed, cluster, replacement, now);
    case 'Applying':
    case 'Renewing':
      return awaitSurvivor(observed, cluster, replacement, now);
    case 'Opening':
      return letClientsIn(observed, cluster, replacement, now);
  }
}

/** After a time without an operator, members first get the time to answer. */
function isOverdue({ replaced, cluster }: RecoveryObserved, replacement: RecoveryStep, now: Date): boolean {
  const isHeard = replacement.step === 'Choosing' || (replaced?.pollingMs ?? 0) >= SPEAK_MS;
  const moreMs = extendDeadline(replacement.step, cluster?.status?.sizeBytes);
  return isHeard && ageMs(replacement, now) >= recoveryDeadlinesMs[replacement.step] + moreMs;
}

/**
 * The members start with their folders as they left them. So the cluster serves again by itself if a majority of them
 * comes back.
 */
function revive(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  reason: RunReason,
  failure: string,
  now: Date,
): RecoveryPlan {
  const { before } = observed.recovery.status!.replacement!;
  const lineage = { number: nextNumber(observed, cluster), origin: { untouched: before.lineage } };
  const message = `${failure}. The members start with their data as they left them`;
  return recordStep(
    observed,
    { step: 'Renewing', lineage, before, failure: upTo(2048, failure) },
    message,
    now,
    {},
    reason,
  );
}

/** A recovery that cannot succeed ends once the members' pods follow its last order. */
function failAtRest(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  replacement: RecoveryStep,
  now: Date,
): RecoveryPlan {
  const { lineage, failure = '', step } = replacement;
  const isTakenUp = cluster.status?.lineage === lineage?.number;
  if (!isTakenUp || ageMs(replacement, now) < recoveryDeadlinesMs.Reviving)
    return { actions: [], requeueAfterMs: LOOK_AGAIN_MS };
  const again =
    step === 'Choosing'
      ? 'No member starts until you create another RaftRecovery: do so once that is put right, or a machine or a disk is back'
      : 'If a majority of the members comes back, the cluster serves again by itself. If fewer do, create another RaftRecovery';
  return fail(observed, `${failure}. ${again}. ${restoreInstead(observed)}`, now);
}

function fail(observed: RecoveryObserved, message: string, now: Date): RecoveryPlan {
  const { actions } = planStatus(observed, { state: 'Failed', message }, now);
  return { actions: [...actions, ...releaseLock(observed.cluster, observed.recovery)] };
}

/** What a member said when it last ended, in a pod of this lineage or a later one. */
function readLastWords(pod: Live<Pod>, number: number): LastWords | undefined {
  if (lineageOn(pod.metadata) < number) return undefined;
  return endsOf(pod)
    .flatMap(({ message }) => parseLastWords(message) ?? [])
    .at(-1);
}

const ageMs = ({ since }: RecoveryStep, now: Date): number => now.getTime() - Date.parse(since);

function damageWords(member: string, words: Extract<LastWords, { damage: unknown }>): string {
  if (saysEmpty(words)) return `the disk of ${member} is empty`;
  const { file, at, why } = words.damage;
  return `the log of ${member} is damaged (${file}${at === undefined ? '' : `, at byte ${at}`}: ${why})`;
}

type LogEnd = Extract<LastWords, { logEnd: unknown }>['logEnd'] & { readonly member: string };

/** The log of a diverged member may end last, and still lack what the others have acknowledged. */
function withoutDiverged({ status }: Live<RaftCluster>, ends: LogEnd[], lineage: number): LogEnd[] {
  const others = ends.filter(({ member }) => !hasDiverged(status, member));
  return others.some((end) => end.lineage >= lineage) ? others : ends;
}

function chooseSurvivor(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  replacement: RecoveryStep,
  now: Date,
): RecoveryPlan {
  const { recovery, pods } = observed;
  const { lineage, before } = replacement;
  const { survivors = [], others = [], lostAt } = recovery.status!;
  const lastWords = new Map(pods.map((pod) => [pod.metadata.name, readLastWords(pod, lineage!.number)]));
  const all = [...lastWords].flatMap(([member, words]): LogEnd[] =>
    words && 'logEnd' in words ? [{ member, ...words.logEnd }] : [],
  );
  const ends = withoutDiverged(cluster, all, before.lineage);
  const damaged = [...lastWords].flatMap(([member, words]) =>
    words && 'damage' in words ? [damageWords(member, words)] : [],
  );
  const silent = survivors.filter(({ member }) => lastWords.get(member) === undefined);
  if (silent.length > 0 && ageMs(replacement, now) < SPEAK_MS)
    return planWait(observed, `${joinNames(silent)} still to say where the log ends`, now);
  const odd = ({ member }: LogEnd) => rankOdd(cluster.status, member);
  const [best] = ends.sort((a, b) => b.lineage - a.lineage || b.term - a.term || b.index - a.index || odd(a) - odd(b));
  const problem = damaged.length === 0 ? '' : `${damaged.join(', and ')}. `;
  if (best === undefined) {
    const why = problem || `${joinNames(silent)} ${silent.length === 1 ? 'does' : 'do'} not start. `;
    const failure = `${why}No other member has its data`;
    if (!isOverdue(observed, replacement, now))
      return planWait(observed, `${failure}. ${restoreInstead(observed)}. ${COMES_BACK}`, now, 'NoSurvivor');
    // An etcd that has begun to go on alone cannot be taken back.
    return lineage!.number === before.lineage + 1
      ? revive(observed, cluster, 'NoSurvivor', failure, now)
      : recordStep(observed, { ...replacement, failure }, failure, now, {}, 'NoSurvivor');
  }
  if (best.lineage < before.lineage) return offerEarlierData(observed, cluster, best, problem, now);
  const left = leftWith(
    survivors,
    others,
    ends.filter((end) => end.lineage >= before.lineage),
  );
  const accepted = lossOf(survivors, lostAt);
  const seconds = lossOf(left.survivors, lostAt);
  const isMore = seconds === undefined ? accepted !== undefined : accepted !== undefined && seconds > accepted;
  const isOtherHistory =
    hasDiverged(cluster.status, best.member) && !survivors.some(({ member }) => member === best.member);
  if ((isMore || isOtherHistory) && recovery.spec.acknowledge !== acknowledgementFor(cluster, { ...left, lostAt })) {
    // The loss that was accepted is that of the survivors in the status, so these stay there.
    return planQuestion(observed, cluster, { ...left, lostAt }, now, {
      best: best.member,
      problem,
      facts: { survivors, others },
    });
  }
  const { revision = before.revision } = survivors.find(({ member }) => member === best.member) ?? {};
  // The hash is of the data of the member that seemed to have most.
  const isAsThought = best.member === bestOf(survivors)?.member;
  const known = isAsThought ? before : { lineage: before.lineage, revision };
  return goOnWith(observed, cluster, best.member, known, now, left);
}

/** The last resort. What the user has accepted was about other data, so the user is asked again. */
function offerEarlierData(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  end: LogEnd,
  problem: string,
  now: Date,
): RecoveryPlan {
  const { spec, status } = observed.recovery;
  const { survivors = [], others = [], lostAt, replacement } = status!;
  const { member, index } = end;
  const { origin, words } = findEarlierData(cluster, member, end.lineage);
  if (ageMs(replacement!, now) < SPEAK_MS)
    return planWait(observed, `${problem}${words}. The others have a minute to say what they have`, now);
  const left = { ...leftWith(survivors, others, [end]), survivors: [{ member, index }], lostAt };
  if (spec.acknowledge !== acknowledgementFor(cluster, left)) {
    const failure = upTo(2048, `${problem}${words}, and no user has accepted these in time`);
    if (isOverdue(observed, replacement!, now))
      return recordStep(observed, { ...replacement!, failure }, failure, now, {}, 'NoSurvivor');
    const more = {
      problem: `${problem}${words}. A snapshot may be newer (kubectl get raftsnapshots). `,
      facts: { survivors, others },
    };
    return planQuestion(observed, cluster, left, now, more);
  }
  const { hash: _, ...before } = replacement!.before;
  if (!origin) return goOnWith(observed, cluster, member, before, now, left);
  const revision = raisedAbove(origin.until, Math.max(origin.until, before.revision, cluster.status?.revision ?? 0));
  const beginning = beginningAt(revision, listLogEnds(observed, cluster), now);
  const lineage = {
    number: nextNumber(observed, cluster),
    ...beginning,
    members: [member],
    origin,
    ...chooseLeaseEnds(cluster.spec),
  };
  const message = `${member} starts alone, with the data that it has kept aside`;
  return recordStep(observed, { step: 'Renewing', lineage, before }, message, now, { ...left, best: member });
}

const listLogEnds = ({ recovery }: RecoveryObserved, { status }: Live<RaftCluster>) => [
  ...(recovery.status?.survivors ?? []),
  ...(status?.quorumLoss?.members ?? []),
];

const joinNames = (members: readonly Survivor[]) => members.map(({ member }) => member).join(' and ');

/** The survivors are those whose logs are whole. */
function leftWith(
  survivors: readonly Survivor[],
  others: Left['others'],
  ends: readonly { readonly member: string; readonly index: number }[],
): Pick<Left, 'survivors' | 'others'> {
  const left = ends.map(
    ({ member, index }): Survivor => ({
      ...(survivors.find((survivor) => survivor.member === member) ?? { member }),
      index,
    }),
  );
  const isLeft = (member: string) => left.some((survivor) => survivor.member === member);
  const gone = survivors.filter(({ member }) => !isLeft(member));
  return {
    survivors: left,
    others: [
      ...others.filter(({ member }) => !isLeft(member)),
      ...gone.map(({ member }) => ({ member, stopped: 'Proven' as const, message: 'its data cannot be used' })),
    ],
  };
}

/** Waits until the chosen member answers with the data of the present step. */
function awaitSurvivor(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  replacement: RecoveryStep,
  now: Date,
): RecoveryPlan {
  const { pods, replaced, recovery } = observed;
  const { lineage, before, step: present } = replacement;
  const member = findChosen(recovery.status!)!;
  const { number, revision: least = 0 } = lineage!;
  const pod = pods.find(({ metadata }) => metadata.name === member);
  const words = pod && readLastWords(pod, number);
  if (words && 'damage' in words)
    return askForLogEnds(observed, cluster, before, now, {}, `${damageWords(member, words)}. So `);
  const there = replaced?.members.find(({ name }) => name === member);
  const { status } = there ?? {};
  const isAlone = status?.isShut && status.voters === 1 && status.listed === 1;
  if (there?.lineage !== number || !status || !isAlone || status.revision < least) {
    const why =
      (pod && troubleOf(pod)) ?? (ageMs(replacement, now) < SPEAK_MS ? undefined : `kubectl logs ${member} says more`);
    const does = present === 'Applying' ? 'applies its whole log' : 'starts with its data under new IDs';
    return awaitInTime(observed, cluster, `${member} ${does}${why === undefined ? '' : `: ${why}`}`, now);
  }
  if (present === 'Applying') return renewSurvivor(observed, cluster, replacement, status.revision, now);
  const opens = `clients are let in to ${member}`;
  const { endedKeys } = there;
  if (endedKeys === undefined && leaseLimitOf(lineage) !== undefined)
    return awaitInTime(observed, cluster, `${member} is asked which leases have ended`, now);
  const facts = endedKeys ? { endedKeys } : {};
  const first = status.revision - countOwnRevisions(there, lineage);
  if (lineage?.origin?.survivor !== undefined && first > least) {
    // Its log had writes that it had not applied (`survivorRevision`), so the hash is of other data than it has now.
    const whole = { lineage: before.lineage, revision: before.revision + first - least };
    return recordStep(observed, { ...replacement, step: 'Opening', before: whole }, opens, now, facts);
  }
  const { kind } = compareData([there], { content: before.hash });
  if (kind === 'unread')
    return awaitInTime(observed, cluster, `the data of ${member} are compared with what they were before`, now);
  if (kind === 'differs')
    return revive(observed, cluster, 'DataDiffer', `the new data of ${member} differ from what they were before`, now);
  return recordStep(observed, { ...replacement, step: 'Opening' }, opens, now, facts);
}

/** Waits for the chosen member until the step's deadline. Then all members are asked again what they have. */
function awaitInTime(observed: RecoveryObserved, cluster: Live<RaftCluster>, message: string, now: Date): RecoveryPlan {
  const status = observed.recovery.status!;
  const replacement = status.replacement!;
  if (!isOverdue(observed, replacement, now)) return planWait(observed, message, now);
  const attempts = (replacement.attempts ?? 0) + 1;
  const failure =
    attempts < MAX_ATTEMPTS
      ? {}
      : { failure: upTo(2048, `no chosen member has started. Last: ${message.replace(GOES_ON, '')}`) };
  const why = `${findChosen(status)} has not started in time. So `;
  return askForLogEnds(observed, cluster, replacement.before, now, {}, why, { attempts, ...failure });
}

/** Why the pod does not start, and what to do if its disk is full. */
function troubleOf(pod: Live<Pod>): string | undefined {
  const why = obstacleOf(pod);
  if (why === undefined || !/ENOSPC|no space left/i.test(why)) return why;
  return `${why}. Its volume has no room for the new data beside the old ones: make it larger (kubectl edit pvc ${diskOf(pod.metadata.name)}), set spec.storage.size of the RaftCluster to the same size${GOES_ON}`;
}

/**
 * The log may have had more than the member had applied. So the data are those at the revision that it has now. The
 * member compares its new data with them itself, on its disk: clients would wait much longer while the operator reads
 * all keys.
 */
function renewSurvivor(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  replacement: RecoveryStep,
  revision: number,
  now: Date,
): RecoveryPlan {
  const { lineage, before } = replacement;
  const [member = ''] = lineage?.members ?? [];
  const number = lineage?.number ?? 1;
  const raised = raisedAbove(revision, Math.max(revision, cluster.status?.revision ?? 0));
  const next = {
    number: number + 1,
    ...beginningAt(raised, listLogEnds(observed, cluster), now),
    members: [member],
    origin: { aside: number, until: revision },
    ...chooseLeaseEnds(cluster.spec),
  };
  const message = `${member} gets new IDs, so that members that come back do not take it for one of theirs`;
  return recordStep(
    observed,
    { step: 'Renewing', lineage: next, before: { lineage: before.lineage, revision } },
    message,
    now,
  );
}

function letClientsIn(
  observed: RecoveryObserved,
  cluster: Live<RaftCluster>,
  replacement: RecoveryStep,
  now: Date,
): RecoveryPlan {
  const { replaced, recovery } = observed;
  const { lineage } = replacement;
  const member = findChosen(recovery.status!)!;
  if (!replaced?.takesWrites) {
    const why = replaced?.shutCall?.error === undefined ? '' : `: ${replaced.shutCall.error}`;
    const { name } = cluster.metadata;
    const refuses = `RaftCluster "${name}" has the data of ${member}, but takes no writes${why}`;
    if ((replaced && isFull(replaced)) || isOverdue(observed, replacement, now)) {
      const cure =
        findCure(replaced, name) ?? `The operator lets clients in once ${member} runs. ${restoreInstead(observed)}`;
      return fail(observed, `${refuses}. ${cure}`, now);
    }
    return planWait(observed, `clients are let in to ${member}${why}`, now);
  }
  const { mayLose, endedKeys } = recovery.status!;
  const leases = describeEndedKeys(endedKeys, lineage ?? {});
  const message = `RaftCluster "${cluster.metadata.name}" takes writes again, with the data of ${member} from revision ${lineage?.revision} on (may have lost: ${mayLose}). The other members join it next. ${[...leases, adviseRestart(nameClients(cluster.status?.clients))].join('. ')}`;
  const plan = planStatus(observed, { state: 'Growing', message }, now);
  return {
    actions: [
      ...plan.actions,
      { kind: 'event', event: note('TakesWrites', 'Recover', message) },
      ...releaseLock(cluster, recovery),
    ],
    requeueAfterMs: LOOK_AGAIN_MS,
  };
}
