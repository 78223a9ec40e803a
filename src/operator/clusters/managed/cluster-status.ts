/** What a RaftCluster's status says, and which events a change of it is worth. */

import {
  type ClusterOperation,
  firstArchiveOf,
  type MemberState,
  type MemberStatus,
  type QuorumLoss,
  type RaftClusterStatus,
} from '../../../api/cluster.ts';
import {
  type Condition,
  type Observation,
  setCondition,
  setUnfinished,
  type Unfinished,
  upTo,
} from '../../../api/conditions.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { mergeReports } from '../../../base/certificate-report.ts';
import { keepsClientsOut, knowsLeader, type Member, quorumOf } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { backedUp, findDueTime, lastSnapshot, nextSnapshot } from '../../resources/backups/cluster-backups.ts';
import { staysOff } from '../../resources/clients/users-state.ts';
import { isResting, type Progress, weighProgress } from '../../resources/conditions/progress-reasons.ts';
import { lineageOn, memberSelector, RESTORE_REVISION } from '../../resources/labels.ts';
import { isCompared } from '../../resources/members/odd-members.ts';
import { findDeletedClaim } from '../../resources/members/used-claims.ts';
import { clusterNames } from '../../resources/names.ts';
import { NAMESPACE_COPY } from '../../resources/pods/brought-back.ts';
import { isOnSilentNode } from '../../resources/pods/dead-node.ts';
import { withMarksCure } from '../../resources/pods/inheritance.ts';
import { findOwn, podReady } from '../../resources/pods/pods.ts';
import type { RefusedPods } from '../../resources/scheduling/refused-pods.ts';
import { findUndersized } from '../../resources/space/undersized.ts';
import type { CertificatesReport } from '../../resources/tls/tls-state.ts';
import type { ClusterObserved } from './cluster-observe.ts';
import type { Blocked } from './cluster-step.ts';
import { isPrepared, type MemberObserved } from './members/cluster-members.ts';
import { strangerWords } from './members/listed-members.ts';
import { awaitsKubelet, isBeingReplaced, isHopeless, isStuck, judgeQuorum } from './members/quorum.ts';
import { largestDisk } from './objects/disks.ts';
import { alarmsOf, defined, evenness, leadership, roleOf, SEE_READY, type StatusReport } from './shared-status.ts';
import type { OperatorUpdate } from './updates/operator-update.ts';
import { windowProblem } from './updates/operator-update.ts';

export interface StatusInput {
  readonly observed: ClusterObserved;
  readonly members: readonly MemberObserved[];
  /** How many members the cluster has, also while it hibernates. */
  readonly size: number;
  readonly formed: boolean;
  /** The names of the voters, while a member reports them. */
  readonly voters?: readonly string[];
  /** Members on the list that do not belong to this RaftCluster. */
  readonly strangers?: readonly Member[];
  /** Members that do not run what the spec says. */
  readonly outdated: readonly string[];
  readonly blocked?: Blocked;
  readonly autoRestore?: RaftClusterStatus['autoRestore'];
  readonly firstStart?: RaftClusterStatus['firstStart'];
  /** Why the next step waits. */
  readonly waiting?: Progress;
  readonly operation?: ClusterOperation;
  /** An extra member stands in for each one that gets a new disk. */
  readonly hasExtra?: boolean;
  readonly operatorUpdate?: OperatorUpdate;
  readonly lastTemplate?: RaftClusterStatus['lastTemplate'];
  readonly openWatches?: RaftClusterStatus['openWatches'];
  /** Absent: the data that the cluster began with were never replaced. */
  readonly lineage?: number | undefined;
  readonly keptAside?: RaftClusterStatus['keptAside'];
  readonly pastRestores?: RaftClusterStatus['pastRestores'];
  /** A majority does not answer. */
  readonly loss?: QuorumLoss | undefined;
  readonly now: Date;
}

export function clusterStatus(input: StatusInput): StatusReport {
  const { observed, members, formed, now } = input;
  const { cluster } = observed;
  const { metadata, spec, status: old } = cluster;
  const ready = members.filter((member) => member.ready).length;
  const reported = leadership(members);
  const { lineage } = input;
  // The members that answer may be those of an earlier cluster. With their ID, this one would reject its own.
  const ownId = input.blocked && !formed ? undefined : reported.clusterId;
  const clusterId = ownId ?? (lineage === old?.lineage ? old?.clusterId : undefined);
  const last = lastSnapshot(observed, clusterId);
  const next = nextSnapshot(observed);
  const backups = backedUp(observed, clusterId, now);
  const facts = statusFacts(input, ready, reported.leader);
  const observations = observationsOf(facts);
  const undersized = findUndersized(observed);
  // These two are absent while there is nothing to report, even if the cluster had them before.
  let seen: readonly Condition[] | undefined = old?.conditions?.filter(
    ({ type }) => (backups || type !== 'BackedUp') && (undersized || type !== 'Undersized'),
  );
  for (const observation of [...observations, backups, undersized])
    if (observation) seen = setCondition(seen, { ...observation, observedGeneration: metadata.generation }, now);
  const progress = observations.find(({ type }) => type === 'Progressing')!;
  const left = unfinished(progress, input.operation, stopping(input));
  const conditions = setUnfinished(seen, left, metadata.generation, now) as RaftClusterStatus['conditions'];
  const advice = observations.flatMap(({ type, advice: given }) =>
    given?.words || given?.about
      ? [{ ...given, condition: type, ...(given.words && { words: upTo(4096, given.words) }) }]
      : [],
  );
  const commands = advice.flatMap(({ steps = [] }) => steps.map(({ command }) => command));
  const status: RaftClusterStatus = defined({
    observedGeneration: metadata.generation,
    conditions,
    commands: commands.length === 0 ? undefined : commands,
    advice: advice.length === 0 ? undefined : advice,
    replicas: members.filter(({ pod }) => pod !== undefined).length,
    readyReplicas: ready,
    membersReady: `${ready}/${spec.replicas + votingStrangers(input).length}`,
    selector: Object.entries(memberSelector(metadata.name))
      .map(([key, value]) => `${key}=${value}`)
      .join(','),
    // While the operator cannot ask members, the last known leader counts as the leader.
    leader: reported.leader ?? (members.some(({ state }) => state === 'Unseen') ? old?.leader : undefined),
    clusterId,
    lineage,
    keptAside: input.keptAside,
    pastRestores: input.pastRestores,
    term: reported.term ?? old?.term,
    revision: reported.revision ?? old?.revision,
    sizeBytes: reported.sizeBytes ?? old?.sizeBytes,
    versions: (observed.load?.versions ?? old?.versions) || undefined,
    versionsPercent: reported.term === undefined ? old?.versionsPercent : reported.versionsPercent,
    heapBytes: reported.term === undefined ? old?.heapBytes : reported.heapBytes,
    fullTime: observed.forecast?.fullTime,
    version: reported.version ?? old?.version,
    image: listImages(members) ?? old?.image,
    formed: formed || undefined,
    servedWithoutUsers: servedWithoutUsers(facts) || undefined,
    size: input.size,
    diskSize: largestDisk(cluster, observed.disks),
    operation: input.operation,
    operatorUpdate: input.operatorUpdate,
    lastTemplate: input.lastTemplate,
    openWatches: input.openWatches,
    operator: observed.settings.operator,
    certificatesExpire: observed.tls?.report.expires,
    certificatesChecked: observed.tls?.checked,
    clientCertificates: mergeReports(members.flatMap((member) => member.status?.clientCertificates ?? [])),
    clients: observed.clients,
    alarms: isReplaced(input) || isReopening(input) ? undefined : alarmsOf(members),
    quorumLoss: input.loss,
    members: members.map((member) => memberStatus(member, input)),
    comparison: isCompared(cluster) ? old?.comparison : old?.comparison && { ...old.comparison, verdict: undefined },
    nearQuota: old?.nearQuota,
    lastSnapshot: last,
    nextSnapshotTime: next,
    snapshotDueTime: findDueTime(observed, clusterId),
    autoRestore: input.autoRestore,
    firstStart: input.firstStart,
    restoredFrom: restoredFrom(input),
  });
  return { status, degraded: degraded({ ...facts, cause: facts.why }).message };
}

/**
 * The archive that the cluster is restored from. Set as soon as a member may have data of it: from then on spec cannot
 * name another.
 */
function restoredFrom({ observed, members, formed }: StatusInput): RaftClusterStatus['restoredFrom'] {
  const { metadata, status: old } = observed.cluster;
  const restore = firstArchiveOf(observed.cluster);
  const hasBegun = formed || members.some(({ pod }) => pod !== undefined && isPrepared(pod));
  if (restore === undefined || !hasBegun || old?.restoredFrom?.revision !== undefined) return old?.restoredFrom;
  const revision = old?.autoRestore?.from?.revision ?? Number(metadata.annotations?.[RESTORE_REVISION] ?? Number.NaN);
  const { storeName, key } = old?.restoredFrom ?? restore;
  return { storeName, key, ...(Number.isSafeInteger(revision) ? { revision } : {}) };
}

/** Only data that clients have used count. The status keeps this, since an operator may restart during a restore. */
function servedWithoutUsers(facts: StatusFacts): boolean {
  const { users, cluster, awaitsUsers } = facts.input.observed;
  const before = cluster.status?.servedWithoutUsers === true;
  if (users === undefined || users.status === 'Unknown') return before;
  const isShut = awaitsUsers || facts.input.members.some(({ status }) => status && keepsClientsOut(status));
  const serves = cluster.status?.operation?.type !== 'Restore' && !isShut && available(facts).status === 'True';
  return serves ? staysOff(users) : before && users.status === 'False';
}

function listImages(members: readonly MemberObserved[]): string | undefined {
  const images = members.flatMap(({ pod }) => findOwn(pod?.spec.containers)?.image ?? []);
  return upTo(1024, [...new Set(images)].sort().join(', ')) || undefined;
}

function memberStatus(member: MemberObserved, input: StatusInput): MemberStatus {
  const { name, ready, status, message, pod, isDiverged, isClaimDeleted } = member;
  const { cluster, disks, refusedPods } = input.observed;
  const node = pod?.spec.nodeName;
  const isHeld = node !== undefined && awaitsKubelet(pod!, input.now);
  const hungSince = findHungSince(member, input);
  const obstacle = pod ? findObstacle(pod, refusedPods) : refusedPods?.[name] === undefined ? undefined : 'PodRefused';
  return {
    name,
    id: status?.memberId ?? cluster.status?.members?.find((known) => known.name === name)?.id,
    role: status && roleOf(status),
    ready,
    state: chooseState(member, obstacle, input),
    message: message && upTo(1024, message),
    ...(obstacle && !ready && !isDiverged && { obstacle }),
    ...(node && { node }),
    ...(status?.room?.isDiskFull && { volumeFull: true }),
    ...(isHeld &&
      (isOnSilentNode(pod!)
        ? { nodeSilent: true, message: `its node ${node} does not answer` }
        : { podStuck: true, message: `its pod does not end on node ${node}` })),
    ...(isDiverged && { diverged: true }),
    ...(hungSince && !isHeld && { hungSince }),
    ...(isClaimDeleted && { claimDeletedTime: findDeletedClaim(disks, name)?.metadata.deletionTimestamp }),
  };
}

/**
 * An embedded member ends by itself if it cannot follow its leader. An etcd hangs, and does so again after each
 * restart.
 */
function findHungSince({ name, state, mayHang }: MemberObserved, input: StatusInput): string | undefined {
  const { spec, status } = input.observed.cluster;
  if (spec.engine.type !== 'Etcd' || !mayHang || !input.voters?.includes(name) || input.loss) return undefined;
  // A defragmentation may take ten minutes.
  if (status?.operation?.type === 'Compaction') return undefined;
  const { hungSince } = status?.members?.find((member) => member.name === name) ?? {};
  const begins = state === 'Hung' && judgeQuorum(input.members) === 'serves';
  return hungSince ?? (begins ? timestamp(input.now) : undefined);
}

function findObstacle(pod: Live<Pod>, refusedPods: RefusedPods = {}): MemberStatus['obstacle'] {
  if (refusedPods[pod.metadata.uid] !== undefined) return 'CannotStart';
  if (pod.metadata.deletionTimestamp !== undefined || !isHopeless(pod)) return undefined;
  const isUnscheduled = pod.status?.conditions?.some(
    ({ type, status }) => type === 'PodScheduled' && status === 'False',
  );
  return isUnscheduled ? 'Unschedulable' : 'CannotStart';
}

/**
 * The state for people. The plans need less: to them a member is away for whatever reason, and slow without a leader.
 */
function chooseState(member: MemberObserved, obstacle: MemberStatus['obstacle'], input: StatusInput): MemberState {
  const { state, status, pod } = member;
  if (hasJustJoined(member, input)) return 'Learning';
  // The old pod of a removed member ends on its data.
  const isRejoining = input.hasExtra && input.voters?.includes(member.name) === false;
  if (isRejoining && obstacle !== 'Unschedulable' && (state === 'Dead' || state === 'Lost')) return 'Starting';
  // The operator does not ask a pod whose data are being replaced.
  if (state === 'Unseen' && pod && lineageOn(pod.metadata) < (input.lineage ?? 1)) return 'Starting';
  if (state === 'Slow' && status?.leaderId === undefined) return 'Waiting';
  const isPlanned = isReplaced(input)
    ? !(pod && isStuck(pod, input.now))
    : isBeingReplaced(member, input.operation, input.now);
  return state === 'Dead' && isPlanned && obstacle === undefined ? 'Starting' : state;
}

/**
 * Whether it has its vote, but Kubernetes has not found it ready since. Until then its status says that it is learning.
 */
function hasJustJoined({ name, ready, state, late }: MemberObserved, { observed, voters }: StatusInput): boolean {
  if (ready || !voters?.includes(name)) return false;
  const before = observed.cluster.status?.members?.find((member) => member.name === name);
  // A small member can learn and vote between two writes of the status.
  const { type, member } = observed.cluster.status?.operation ?? {};
  const wasJoining =
    before?.state === 'Learning' || (member === name && (type === 'ReplaceMember' || type === 'ScaleUp'));
  return state === 'Learning' || ((state === 'Serving' || late === true) && wasJoining);
}

type ConditionBody = Omit<Observation, 'type'>;
type ProgressBody = ConditionBody & Progress;

const votingStrangers = ({ strangers = [] }: Pick<StatusInput, 'strangers'>) =>
  strangers.filter(({ isLearner }) => !isLearner);

function statusFacts(input: StatusInput, ready: number, leader: string | undefined): StatusFacts {
  const { observed, members } = input;
  const { replicas } = observed.cluster.spec;
  const strangers = votingStrangers(input);
  const serve = `${ready} of ${replicas + strangers.length} members serve`;
  const down = [
    ...members.filter((member) => !member.ready).map(({ name, message }) => `${name}: ${message ?? 'not ready'}`),
    // Their removal needs a majority.
    ...(input.loss ? [] : strangers.map(strangerWords)),
  ];
  const quorum = quorumOf(input.formed ? (input.voters?.length ?? input.size) + strangers.length : replicas);
  const evidence = judgeQuorum(members);
  // Members that the operator cannot reach may serve all the same. If another member knows a leader, they do.
  const up = members.filter(({ pod }) => pod !== undefined && podReady(pod)).length;
  const agree = members.filter((member) => member.ready || hasJustJoined(member, input)).length;
  const writable =
    agree >= quorum || (up >= quorum && evidence === 'serves') ? 'yes' : evidence === 'unknown' ? 'unknown' : 'no';
  const why = [...(input.loss ? [input.loss.message] : []), ...down].map((cause) => `; ${cause}`).join('');
  return {
    input,
    ready,
    leader,
    serve,
    why,
    // If the cluster is blocked, Ready says that instead, and the other conditions must give the cause themselves.
    cause: why === '' || input.blocked ? why : `; ${SEE_READY}`,
    quorum,
    writable,
  };
}

function observationsOf(facts: StatusFacts): Observation[] {
  const { observed } = facts.input;
  return [
    { type: 'Available', ...available(facts) },
    { type: 'Ready', ...readyCondition(facts) },
    { type: 'Progressing', ...progressing(facts) },
    { type: 'Degraded', ...degraded(facts) },
    ...(observed.tls ? [certificatesReady(observed.tls.report)] : []),
    ...(observed.users ? [{ type: 'UsersReady', ...observed.users }] : []),
  ].map((observation) => ({ ...observation, message: upTo(4096, observation.message) }));
}

function certificatesReady({ status, reason, message }: CertificatesReport): Observation {
  return { type: 'CertificatesReady', status, reason, message };
}

interface StatusFacts {
  readonly input: StatusInput;
  readonly ready: number;
  readonly leader: string | undefined;
  /** A message: how many members serve. */
  readonly serve: string;
  /** A message: why the others do not serve. Empty if all do. */
  readonly why: string;
  /** The same for the other conditions, which refer to `Ready`. */
  readonly cause: string;
  /** Counts the members that spec asks for until the cluster has formed, and the voters from then on. */
  readonly quorum: number;
  /** Whether a quorum serves. */
  readonly writable: 'yes' | 'no' | 'unknown';
}

/** Whether a RaftRestore keeps clients out, because it replaces the data of this cluster. */
const isReplaced = ({ observed: { replacement } }: StatusInput) =>
  replacement !== undefined && replacement.step !== 'Saving' && replacement.step !== 'Verifying';

/** All conditions say the same of it: it is neither damage nor anything that a person has to end. */
const replacing = ({ observed: { cluster } }: StatusInput) =>
  ({
    reason: 'Restoring',
    message: `${cluster.status?.operation?.holder} replaces the data of this cluster: clients wait until that is done`,
  }) as const;

/** Probes and the operator's polls need some seconds to notice that a restore has let clients in. */
export const REOPENS_MS = 15_000;

/**
 * Whether a restore has just ended, and all members serve by their own word, while an old answer or a probe still says
 * otherwise.
 */
function isReopening({ observed, members, now }: StatusInput): boolean {
  const hasJustEnded = ({ status: { replacement, completionTime } = {} }: RaftRestore) =>
    replacement?.step === 'Opening' && !(now.getTime() - Date.parse(completionTime ?? '') >= REOPENS_MS);
  if (!observed.replacers?.restores.some(hasJustEnded)) return false;
  const alarms = alarmsOf(members) ?? [];
  const isBehind = alarms.length > 0 || members.some(({ ready }) => !ready);
  return isBehind && alarms.every(({ type }) => type === 'Shut') && members.every(({ status }) => knowsLeader(status));
}

const reopening = { reason: 'Restoring', message: 'a restore has ended, and clients are let in again' } as const;

/** Pods that still exist although the cluster is to hibernate. */
const stopping = (input: StatusInput) =>
  hibernates(input) && !keepsRunning(input) ? input.observed.pods.map(({ metadata }) => metadata.name).sort() : [];

const hibernates = ({ observed }: StatusInput) => observed.cluster.spec.replicas === 0;
/** The members must not end, but the operator no longer asks them. */
const keepsRunning = ({ blocked }: StatusInput) => blocked?.reason === 'ClaimDeleted';
const unasked = { reason: 'ClaimDeleted', message: `spec.replicas is 0, but the members keep running; ${SEE_READY}` };
const hibernated = 'spec.replicas is 0: the cluster hibernates, and its disks are kept';

/** Asks for a quorum of the members in spec: the first of three that starts is no cluster yet. */
function available({ input, leader, serve, cause, quorum, writable }: StatusFacts): ConditionBody {
  if (isReplaced(input)) return { status: 'False', ...replacing(input) };
  if (keepsRunning(input)) return { status: 'Unknown', ...unasked };
  if (hibernates(input)) return { status: 'False', reason: 'Hibernated', message: hibernated };
  if (writable === 'yes' && leader !== undefined)
    return { status: 'True', reason: 'QuorumServes', message: `${serve}, ${leader} leads` };
  const unseen = input.members.filter(({ state }) => state === 'Unseen');
  if (writable === 'yes' && unseen.length > 0)
    return { status: 'True', reason: 'PodsReady', message: `${serve}, according to Kubernetes: ${unseen[0]!.message}` };
  if (writable === 'yes')
    return { status: 'False', reason: 'NoLeader', message: `${serve}, but they have no leader${cause}` };
  if (writable === 'unknown')
    return {
      status: 'Unknown',
      reason: 'MembersUnseen',
      message: `${serve}, and others may that the operator cannot ask${cause}`,
    };
  const message = `${serve}, and it takes ${quorum} to read and write${cause}`;
  return { status: 'False', reason: input.formed ? 'QuorumLost' : 'MembersStarting', message };
}

const AWAITING_USERS =
  'The Service admits clients once authentication is on, and the users of deleted RaftClients are gone: see the condition UsersReady';

function readyCondition(facts: StatusFacts): ConditionBody {
  const { input, ready, leader, serve, why } = facts;
  const { blocked, formed, members, observed } = input;
  const { replicas } = observed.cluster.spec;
  // These messages end with a command, and no member is asked.
  if (blocked && ((input.autoRestore && !formed) || blocked.reason === NAMESPACE_COPY || keepsRunning(input)))
    return { status: 'False', reason: blocked.reason, message: blocked.message };
  if (blocked) return { status: 'False', reason: blocked.reason, message: `${blocked.message} (${serve})` };
  if (isReplaced(input)) return { status: 'False', ...replacing(input) };
  // The cluster is as spec says once the last pod is gone.
  if (hibernates(input))
    return { status: stopping(input).length === 0 ? 'True' : 'False', reason: 'Hibernated', message: hibernated };
  if (facts.writable === 'yes' && observed.awaitsUsers !== undefined && observed.refused === undefined)
    return { status: 'False', reason: 'AwaitingUsers', message: `${serve}${why}. ${AWAITING_USERS}` };
  if (ready === replicas && observed.children.client === undefined) {
    const missing = `Service "${clusterNames(observed.cluster.metadata.name).client}" for clients does not exist`;
    const cause = observed.refused === undefined ? '' : `: ${observed.refused}`;
    return { status: 'False', reason: 'ServiceMissing', message: `${serve}, but ${missing}${cause}` };
  }
  if (ready === replicas && members.length === replicas && votingStrangers(input).length === 0)
    return {
      status: 'True',
      reason: 'MembersReady',
      message: `${serve}${leader === undefined ? '' : `, ${leader} leads`}${evenness(replicas)}`,
    };
  if (input.loss) return { status: 'False', reason: 'QuorumLost', message: `${serve}${why}` };
  // All existing members serve, so what keeps others from joining keeps the cluster from being ready.
  const { reason, message } = progressing(facts);
  // No pod is ready while clients are kept out, so the pods are not the cause.
  const isShut = members.every(({ status }) => knowsLeader(status) && keepsClientsOut(status!));
  const rest = formed && (why === '' || isShut) && reason !== 'UpToDate' ? `; ${message}` : why;
  const missing = reason === 'ForeignMember' ? reason : 'MembersNotReady';
  return { status: 'False', reason: formed ? missing : 'MembersStarting', message: `${serve}${rest}` };
}

const blockedBy = ({ reason, message, advice }: Progress): ProgressBody => ({
  status: 'False',
  reason,
  message,
  advice,
});

function progressing({ input, serve, why }: StatusFacts): ProgressBody {
  const { blocked, formed, waiting, observed, operation, outdated, loss } = input;
  const { refused, cluster } = observed;
  if (blocked) return blockedBy(blocked);
  if (isReplaced(input) && refused === undefined) return { status: 'True', ...replacing(input) };
  if (cluster.spec.paused)
    return {
      status: 'False',
      reason: 'Paused',
      message: 'spec.paused is true: the operator changes nothing until it is false',
    };
  if (refused !== undefined)
    return {
      status: 'False',
      reason: 'Refused',
      message: `Kubernetes refuses what spec asks for, and the operator tries again: ${withMarksCure(refused)}`,
    };
  if (isReopening(input)) return { status: 'True', ...reopening };
  if (loss && (waiting === undefined || isResting(waiting.reason)))
    return {
      status: 'False',
      reason: 'QuorumLost',
      message: `the operator changes no member before a majority answers; ${SEE_READY}`,
    };
  if (waiting) return blockedBy(waiting);
  if (!formed && !hibernates(input)) return { status: 'True', reason: 'StartingMembers', message: `${serve}${why}` };
  if (operation) {
    const reason = operation.type === 'Update' ? 'ReplacingMembers' : operation.type;
    return { status: 'True', reason, message: operation.message ?? `${operation.type} is in progress` };
  }
  if (outdated.length > 0)
    return { status: 'True', reason: 'ReplacingMembers', message: `still to be replaced: ${outdated.join(', ')}` };
  const { engine, maintenanceWindow } = cluster.spec;
  const window = maintenanceWindow && windowProblem(maintenanceWindow);
  const warnings = [...profileOf(engine.type).warnings(engine), ...(window === undefined ? [] : [window])];
  return { status: 'False', reason: 'UpToDate', message: ['all members run what spec says', ...warnings].join('; ') };
}

function degraded({ input, serve, cause, quorum, writable }: StatusFacts): ConditionBody {
  const { formed, members, now, operation, voters } = input;
  if (!formed) return { status: 'False', reason: 'NotFormed', message: 'the members have not yet served together' };
  if (isReplaced(input)) return { status: 'False', ...replacing(input) };
  if (keepsRunning(input)) return { status: 'True', ...unasked };
  if (hibernates(input)) return { status: 'False', reason: 'Hibernated', message: hibernated };
  if (isReopening(input)) return { status: 'False', ...reopening };
  const alarms = alarmsOf(members) ?? [];
  // A member that knows of differing data is not ready, so the quorum seems to be lost: the alarm is the real reason.
  const [first] = alarms;
  if (first && (first.type === 'Corrupt' || writable === 'yes')) {
    const message = `${alarms.map((alarm) => `${alarm.type}: ${alarm.message}`).join('; ')}. ${serve}${cause}`;
    return { status: 'True', reason: first.type, message };
  }
  // A member that is added or removed on purpose is no damage.
  const scales = input.hasExtra || operation?.type === 'ScaleUp' || operation?.type === 'ScaleDown';
  const grows = input.hasExtra || operation?.type !== 'ReplaceMember';
  // A removed member ends at once, and the others may list it for a moment more.
  const leaves = operation?.type === 'ScaleDown' && writable === 'yes' ? operation.member : undefined;
  const expected = members
    .filter(({ name }) => name !== leaves && (!scales || (voters?.includes(name) ?? true)))
    .filter((member) => !grows || !hasJustJoined(member, input));
  if (writable === 'yes' && votingStrangers(input).length > 0)
    return { status: 'True', reason: 'ForeignMember', message: `${serve}${cause}` };
  if (expected.every((member) => member.ready)) return { status: 'False', reason: 'MembersReady', message: serve };
  const down = expected.filter((member) => !member.ready);
  if (down.every((member) => isBeingReplaced(member, operation, now))) {
    // A cluster of one or two members can spare none.
    const rest =
      writable === 'yes' ? 'which is enough to read and write' : 'and clients wait for the one that is being replaced';
    return { status: 'False', reason: 'ReplacingMembers', message: `${serve}, ${rest}${cause}` };
  }
  // A dead member may come back with its data, unless they are known to be lost: an empty one in its place would be the
  // greater risk.
  const dead = down.filter(({ state, isDiverged }) => state === 'Dead' && !isDiverged).map(({ name }) => name);
  const waits =
    dead.length === 0 ? '' : `. The operator does not replace ${dead.join(', ')}, since the data may come back`;
  return writable !== 'no'
    ? {
        status: 'True',
        reason: 'MembersNotReady',
        message: `${serve}, which ${writable === 'yes' ? 'is' : 'may be'} enough to read and write${waits}${cause}`,
      }
    : {
        status: 'True',
        reason: 'QuorumLost',
        message: `${serve}, and it takes ${quorum} to read and write${waits}${cause}`,
      };
}

/**
 * Why a cluster is not as its spec says, for programs that know none of Raftsman's kinds. `stopping`: pods that still
 * exist although the cluster is to hibernate.
 */
function unfinished(
  { status, reason, message }: Omit<Observation, 'type'>,
  operation: ClusterOperation | undefined,
  stopping: readonly string[],
): Unfinished | undefined {
  if (stopping.length > 0)
    return { type: 'Reconciling', reason: 'Hibernating', message: `still being stopped: ${stopping.join(', ')}` };
  // A compaction holds the lock, but changes nothing that spec asks for.
  if (status === 'True') return operation?.holder === undefined ? { type: 'Reconciling', reason, message } : undefined;
  if (isResting(reason)) return undefined;
  return { type: weighProgress(reason).state === 'stalls' ? 'Stalled' : 'Reconciling', reason, message };
}
