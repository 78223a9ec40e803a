/** What is known of each member: from its pod, and from the member itself. */

import { firstArchiveOf, type MemberState, type QuorumLoss, type RaftCluster } from '../../../../api/cluster.ts';
import { parseFailure } from '../../../../archives/contract/job-result.ts';
import type { Unavailable } from '../../../../base/engine-error.ts';
import { type AlarmVerdict, parseAlarmVerdict } from '../../../../base/lineage.ts';
import type { Member, MemberStatus } from '../../../../engines/engine.ts';
import type { Crash, EngineProfile } from '../../../../engines/profile.ts';
import type { ContainerStatus, PersistentVolumeClaim, Pod } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { namedAs, pluginCommand } from '../../../health/cluster-state.ts';
import { replaceDisk } from '../../../health/outage-cures.ts';
import { isFromVelero } from '../../../resources/labels.ts';
import { diskOf, identityOf, memberNames } from '../../../resources/names.ts';
import { isBeingFilled } from '../../../resources/pods/brought-back.ts';
import { findOwn, lastEndOf, obstacleOf, podReady } from '../../../resources/pods/pods.ts';
import { MORE_HEAP } from '../../../resources/pods/sizing.ts';
import type { RefusedPods } from '../../../resources/scheduling/refused-pods.ts';
import { SILENT_AFTER } from '../../../runtime/polls.ts';
import { readEndOfRemoved } from './removed-data.ts';

/** The last answers of one member. */
export interface MemberView {
  /** The last good answer, of the pod that now bears the name. */
  readonly status?: MemberStatus;
  /** The last good answers took long. */
  readonly late?: boolean;
  /** When it came, in milliseconds, on a clock that is the same for all members. */
  readonly at?: number;
  /** How many polls in a row have failed since. */
  readonly failures: number;
  /** For how long, in milliseconds. */
  readonly silentMs?: number;
  readonly error?: string;
  /** In which way it failed to answer. */
  readonly reason?: Unavailable;
  /** Its own words, if it answers but refuses the operator. */
  readonly refusal?: string;
}

export type MemberViews = ReadonlyMap<string, MemberView>;

/** A member this many entries behind counts as slow: etcd itself lets no more than this wait to be applied. */
const LAG_ENTRIES = 5_000;

/**
 * A disk that could not be read after this many restarts counts as lost (the kubelet waits 10, 20, 40 seconds between
 * them). If the process did not end at once, its restarts may be years apart, or take long over a large log: then it
 * takes more of them.
 */
const TRIES_UNTIL_LOST = { atOnce: 2, ever: 4 } as const;

/** The volume may be writable again at the first restart. */
const TRIES_UNTIL_REMOUNT = 2;

/** A process that has run for this long does not end because of what it runs. */
export const STEADY_MS = 60_000;

export interface MemberObserved {
  readonly name: string;
  readonly ordinal: number;
  readonly pod?: Live<Pod>;
  /** Its pod is ready and it answers. */
  readonly ready: boolean;
  /** It is `Lost` because its disk is empty, and not because its data cannot be used. */
  readonly isEmpty?: boolean;
  /** It is `Lost` because its files are damaged. */
  readonly isDamaged?: boolean;
  /** Its last start has found no data. Without the others, it takes several more starts to count as `Lost`. */
  readonly lacksData?: boolean;
  /** It has ended several times, the last time because its volume is read-only. */
  readonly isReadOnly?: boolean;
  /** It has stopped for good, because it has writes that the others lack. It is `Dead`, and never `Lost`. */
  readonly isDiverged?: boolean;
  /** It does not serve, and nothing but a hang explains that: it hangs now, or is being restarted from outside. */
  readonly mayHang?: boolean;
  /** Its claim is being deleted, and only its pod keeps it. */
  readonly isClaimDeleted?: boolean;
  readonly state: MemberState;
  /** It is up to date, and counts as slow only because its answers take long. */
  readonly late?: boolean;
  /** Its last answer, unless it has been silent since. */
  readonly status?: MemberStatus;
  /** What keeps it from serving. */
  readonly message?: string;
  readonly alarmVerdict?: AlarmVerdict;
  /** Its own words, if it answers but refuses the operator all or some of what it asks. */
  readonly refusal?: string;
  /** It refuses the operator's certificate. */
  readonly refusedCertificate?: boolean;
  /** How long the operator has not been able to ask it, although Kubernetes finds it ready, in milliseconds. */
  readonly unseenMs?: number;
}

export interface MembersInput {
  readonly cluster: Live<RaftCluster>;
  readonly size: number;
  readonly pods: readonly Live<Pod>[];
  readonly refusedPods?: RefusedPods;
  readonly views: MemberViews;
  readonly disks?: readonly Live<PersistentVolumeClaim>[];
  /** The members whose pods keep a claim that is being deleted. */
  readonly onDeletedClaims?: readonly string[];
  readonly missingClasses?: ReadonlySet<string> | undefined;
  /** Whether the cluster has once been complete: a member that is away is dead then, and not just starting. */
  readonly formed: boolean;
  readonly list?: readonly Member[];
  /** The leader, according to the member that `list` is from. */
  readonly leaderId?: string | undefined;
  /** How the engine reads the message that a container left when it ended. */
  readonly crash: EngineProfile['crash'];
  /** Absent until a member has reported it. */
  readonly clusterId?: string | undefined;
}

export function observeMembers(input: MembersInput): MemberObserved[] {
  const byName = new Map(input.pods.map((pod) => [pod.metadata.name, pod]));
  const newest = newestAnswer(input.views);
  const isAnyHeard = [...input.views.values()].some(answers);
  return memberNames(input.cluster.metadata.name, input.size).map((name, ordinal) => {
    const pod = byName.get(name);
    const view = input.views.get(name);
    const found = stateOf(input, name, pod, view, newest, isAnyHeard);
    const heard = view !== undefined && answers(view);
    // If only Kubernetes finds a member ready, the operator leaves it alone. A cluster forms only with members that
    // have answered it.
    const serves = found.state === 'Unseen' ? input.formed : heard && ['Serving', 'Slow'].includes(found.state);
    const ready = pod !== undefined && podReady(pod) && serves;
    const waits = found.state === 'Serving' && !ready ? 'its pod is not ready yet' : undefined;
    const said = found.message ?? waits;
    const message = said && !ready ? said + adviseOnLaterCopy(input, found.state, pod) : said;
    return {
      name,
      ordinal,
      pod,
      ready,
      state: found.state,
      late: found.late,
      isEmpty: found.isEmpty,
      isDamaged: found.isDamaged,
      isReadOnly: found.isReadOnly,
      isDiverged: found.isDiverged,
      isClaimDeleted: (input.formed && found.state !== 'Lost' && input.onDeletedClaims?.includes(name)) || undefined,
      mayHang: (!ready && mayHang(found.state, pod, view)) || undefined,
      lacksData: (pod && !heard && lacksData(input, pod, view)) || undefined,
      status: heard ? view.status : undefined,
      message,
      alarmVerdict: parseAlarmVerdict(message),
      ...refusalOf(view),
      unseenMs: found.state === 'Unseen' ? (view?.silentMs ?? 0) : undefined,
    };
  });
}

/**
 * Velero copies each volume at another time. If the older copies elect a leader, the newest one has committed entries
 * that this leader lacks, and never follows it.
 */
function adviseOnLaterCopy(
  { cluster, leaderId }: MembersInput,
  state: MemberState,
  pod: Live<Pod> | undefined,
): string {
  const runs = ['Serving', 'Slow', 'Hung'].includes(state);
  if (!runs || leaderId === undefined || !pod || !isFromVelero(pod)) return '';
  const command = pluginCommand('replace', namedAs(cluster), pod.metadata.name);
  return `. Velero may have copied its volume later than the others, which serve without its last writes. If this lasts, give it their data: ${command}`;
}

/** The exit codes of a process that its liveness probe has ended. */
const ENDED_FROM_OUTSIDE = [0, 137, 143];

function mayHang(state: MemberState, pod: Live<Pod> | undefined, view: MemberView | undefined): boolean {
  if (state !== 'Dead') return state !== 'Lost';
  if (!pod || view?.reason === 'unreachable' || view?.reason === 'tls') return false;
  const end = endOf(pod, true);
  if (end === undefined) return obstacleOf(pod) === undefined && view?.failures !== 0;
  return end.lack === undefined && ENDED_FROM_OUTSIDE.includes(end.exitCode);
}

/**
 * Also true during the moment for which the kubelet runs it again. A new member of its name only waits for its own
 * disk.
 */
function hasDiverged(input: MembersInput, pod: Live<Pod>): boolean {
  const { cluster, list, crash } = input;
  const { name } = pod.metadata;
  const isListed = list?.some((member) => identityOf(cluster, member)?.name === name) ?? true;
  return isListed && !neverStarted(input, name) && crash(endOf(pod, true)?.message).isDiverged === true;
}

function ofDivergence({ cluster, leaderId }: MembersInput, name: string): MemberCondition {
  const cause = 'it has stopped with NODE_DATA_DIVERGED, since it has writes that the other members lack';
  const cure = `. Those writes do not come back. Give it the data of the others: ${replaceDisk(cluster, name)}`;
  return { state: 'Dead', isDiverged: true, message: leaderId === undefined ? cause : cause + cure };
}

function lacksData({ crash }: MembersInput, pod: Live<Pod>, view: MemberView | undefined): boolean {
  // An empty member passes its startup probe while it asks the others who it is, but it answers no call.
  const { message } = endOf(pod, view?.status === undefined) ?? {};
  const { verdict } = message === undefined ? {} : crash(message);
  return (verdict === 'lost' || verdict === 'empty') && parseAlarmVerdict(message) === undefined;
}

function refusalOf(view: MemberView | undefined): Pick<MemberObserved, 'refusal' | 'refusedCertificate'> {
  const refusal = view?.refusal ?? (view && answers(view) ? view.status?.refusal : undefined);
  if (refusal === undefined) return {};
  return { refusal, refusedCertificate: view?.refusal !== undefined && view.reason === 'tls' };
}

/** Whether its last answer still counts. */
function answers({ status, failures }: MemberView): boolean {
  return status !== undefined && failures < SILENT_AFTER;
}

/** The last answers that still count, by member. */
export function statusesIn(views: MemberViews): ReadonlyMap<string, MemberStatus> {
  return new Map([...views].flatMap(([name, view]) => (answers(view) ? [[name, view.status!] as const] : [])));
}

/** The members whose machines do not even refuse a connection. */
export function unreachableIn(views: MemberViews): ReadonlySet<string> {
  const gone = [...views].filter(([, { failures, reason }]) => failures >= SILENT_AFTER && reason === 'unreachable');
  return new Set(gone.map(([name]) => name));
}

/** Kubernetes hands a volume's files to the pod's group only when `fsGroup` changes. */
const NOT_ITS_FILES =
  '. If you have changed runAsUser, also give fsGroup and runAsGroup a new value in spec.podTemplate.securityContext. If the volume ignores fsGroup, as a hostPath does, give its folder to that user (by default: chown -R 65532)';

const READ_ONLY =
  '. Its volume is read-only, so the operator gives it a new pod, at most every five minutes. If this lasts, check the storage';

const adviseOnSpread = (obstacle: string): string =>
  obstacle.includes('topology spread constraints')
    ? '. Add nodes, or remove spec.podTemplate.topologySpreadConstraints to let members share one'
    : '';

type MemberCondition = Pick<
  MemberObserved,
  'state' | 'late' | 'isEmpty' | 'isDamaged' | 'isReadOnly' | 'isDiverged' | 'message'
>;

function stateOf(
  input: MembersInput,
  name: string,
  pod: Live<Pod> | undefined,
  view: MemberView | undefined,
  newest: (Required<Pick<MemberView, 'status'>> & MemberView) | undefined,
  /** Whether any member answers the operator. */
  isAnyHeard: boolean,
): MemberCondition {
  const away = stateIfAway(input);
  if (!pod) return { state: away, message: input.refusedPods?.[name] ?? 'it has no pod' };
  if (pod.metadata.deletionTimestamp !== undefined) return { state: away, message: 'its pod is being deleted' };
  const answered = view?.status;
  if (answered && view.failures === 0) return ofAnswer(input, name, view, answered, newest);
  if (hasDiverged(input, pod)) return ofDivergence(input, name);
  const end = endOf(pod);
  // If the process runs again and has answered since, that end does not explain why it is silent now.
  if (end && (end.waits || !answered)) return ofEnd(input, pod, end);
  const obstacle = obstacleOf(pod);
  if (obstacle !== undefined)
    return { state: away, message: `${obstacle}${withoutVolume(input, name)}${adviseOnSpread(obstacle)}` };
  const failedMount = input.refusedPods?.[pod.metadata.uid];
  if (failedMount !== undefined) return { state: away, message: failedMount };
  if (isBeingFilled(pod)) return { state: 'Starting', message: 'Velero fills its volume' };
  if ((pod.status?.phase ?? 'Pending') === 'Pending') return { state: 'Starting', message: 'its pod is starting' };
  if (answered && view.failures < SILENT_AFTER) return ofAnswer(input, name, view, answered, newest);
  return ofSilence(input, pod, view, isAnyHeard);
}

const stateIfAway = ({ formed }: MembersInput): MemberState => (formed ? 'Dead' : 'Starting');

/** The condition of a member whose container has ended. */
function ofEnd(input: MembersInput, pod: Live<Pod>, end: End): MemberCondition {
  const { name } = pod.metadata;
  const away = stateIfAway(input);
  const isNew = neverStarted(input, name);
  const asRemoved = isNew && !end.lack ? readEndOfRemoved(pod, input.crash) : undefined;
  const { text, verdict, isReadOnly } = asRemoved ?? withoutArchive(input, end) ?? input.crash(end.message);
  const cause = end.lack
    ? `${end.lack === 'Memory' ? 'it' : `${text}. It`} ${describeLack(end.lack, input.cluster)}`
    : text;
  const words = `it ended with status ${end.exitCode}${cause === '' ? '' : `: ${cause}`}${/EACCES|permission denied/.test(cause) ? NOT_ITS_FILES : ''}`;
  const often = end.restarts >= TRIES_UNTIL_LOST[end.atOnce ? 'atOnce' : 'ever'];
  // A learner's first start may have come too early, and it has no data to lose yet.
  const isGone = verdict === 'lost' || (verdict === 'empty' && hasVoted(input, name));
  const lost = isNew ? verdict !== undefined && often : isGone || (verdict && often);
  if (lost) return { state: 'Lost', isEmpty: isGone, isDamaged: verdict === 'corrupt' || undefined, message: words };
  if (end.waits && isReadOnly && end.restarts >= TRIES_UNTIL_REMOUNT)
    return { state: away, isReadOnly, message: `${words}${READ_ONLY}` };
  if (end.waits) return { state: away, message: words };
  return { state: 'Starting', message: `it was restarted: ${words}` };
}

/** The condition of a member whose pod runs, and that does not answer the operator. */
function ofSilence(
  input: MembersInput,
  pod: Live<Pod>,
  view: MemberView | undefined,
  isAnyHeard: boolean,
): MemberCondition {
  // Kubernetes probes each member in another way, and without a certificate. If the probe succeeds while the member
  // refuses the operator, or no member answers the operator, then the operator has lost its sight, and the members are
  // well.
  if (view?.refusal !== undefined && podReady(pod))
    return { state: 'Unseen', message: `it answers, but rejects the operator: ${view.refusal}` };
  const failed = (view?.failures ?? 0) >= SILENT_AFTER;
  if (!isAnyHeard && podReady(pod) && (failed || view === undefined))
    return { state: 'Unseen', message: unseenWords(view) };
  // A member reads its log before it serves: until it has been ready or has answered once, its silence means nothing.
  // Without a leader, a probe that succeeded means nothing either: etcd keeps clients waiting for a leader then.
  const leads = input.list !== undefined;
  const started = leads && (pod.status?.containerStatuses?.every(hasStarted) ?? false);
  const wasUp = view?.status !== undefined || podReady(pod) || started;
  if (!failed || !wasUp) return { state: 'Starting', message: 'it is not ready yet' };
  const cause = view?.error ?? 'no reason given';
  switch (view?.reason) {
    case 'timeout':
    case 'noLeader':
    case 'cancelled':
    case undefined:
      return { state: 'Hung', message: `it listens on its port, but does not answer: ${cause}` };
    case 'refused':
    case 'unreachable':
    case 'interrupted':
      return { state: stateIfAway(input), message: `it cannot be reached: ${cause}` };
    case 'tls':
      return { state: 'Dead', message: `its certificates are not accepted: ${cause}` };
  }
}

function unseenWords(view: MemberView | undefined): string {
  const why =
    view?.error === undefined ? 'has no certificate or address to ask it with' : `gets no answer: ${view.error}`;
  return `its pod is ready, but the operator ${why}`;
}

/**
 * It leads, and does not list the leader of the others: a user has made it a cluster of its own
 * (`--force-new-cluster`).
 */
export function leadsAlone({ memberId, leaderId, members }: MemberStatus, leader: string | undefined): boolean {
  return (
    leader !== undefined && leaderId === memberId && members.length > 0 && !members.some(({ id }) => id === leader)
  );
}

function ofAnswer(
  { cluster, list, leaderId, clusterId, views }: MembersInput,
  name: string,
  view: MemberView,
  status: MemberStatus,
  newest: MemberView | undefined,
): MemberCondition {
  const { members: before } = cluster.status ?? {};
  if (status.clusterId !== (clusterId ?? status.clusterId))
    return {
      state: 'Dead',
      message: `it belongs to another cluster, ${status.clusterId}: its disk is not one of this cluster`,
    };
  if (leadsAlone(status, leaderId))
    return {
      state: 'Dead',
      message: 'it leads a cluster of its own, as after --force-new-cluster: the other members have another history',
    };
  if (!status.isLearner && list?.some(({ id }) => id === status.memberId) === false)
    return { state: 'Dead', message: `it answers as member ${status.memberId}, which the others do not list` };
  if (status.isLearner) return { state: 'Learning', message: 'it is a learner, and votes once it has caught up' };
  if (status.leaderId === undefined)
    return {
      state: 'Slow',
      message: `it answers, but knows no leader${areApart(views, cluster.spec.replicas) ? APART : ''}`,
    };
  const unapplied = status.index - status.appliedIndex;
  if (unapplied > LAG_ENTRIES)
    return { state: 'Slow', message: 'it has not applied the newest entries of its log yet' };
  const behind = (newest?.status?.index ?? 0) - status.index;
  // Under load the later of two answers is ahead. So a member has fallen behind only if its answer is the later one,
  // and still behind.
  const comparable = (view.at ?? 0) >= (newest?.at ?? 0);
  const was = before?.find((member) => member.name === name)?.state === 'Slow';
  if (behind > LAG_ENTRIES && (comparable || was))
    return { state: 'Slow', message: 'it answers, but has fallen behind the leader' };
  if (view.late) return { state: 'Slow', late: true, message: 'it answers, but takes more than a second' };
  return { state: 'Serving' };
}

const APART =
  ". All members answer the operator, so if this lasts, none reaches another: check the cluster's DNS, and that NetworkPolicies allow their egress to ports 53 and 2380";

function areApart(views: MemberViews, replicas: number): boolean {
  const leaderless = [...views.values()].filter(
    ({ status, failures }) => status && failures === 0 && status.leaderId === undefined,
  );
  return replicas > 1 && leaderless.length >= Math.max(replicas, views.size);
}

/** The answer with the highest log index. */
function newestAnswer(views: MemberViews): (MemberView & { readonly status: MemberStatus }) | undefined {
  const answers = [...views.values()].flatMap((view) =>
    view.status === undefined || view.failures >= SILENT_AFTER ? [] : [{ ...view, status: view.status }],
  );
  return answers.sort((a, b) => b.status.index - a.status.index)[0];
}

/** Why a pod's disk has no volume: the scheduler does not say it. */
function withoutVolume({ disks, missingClasses }: MembersInput, member: string): string {
  const disk = disks?.find(({ metadata }) => metadata.name === diskOf(member));
  if (disk?.status?.phase !== 'Pending') return '';
  const { name } = disk.metadata;
  const type = disk.spec.storageClassName;
  if (type && missingClasses?.has(type))
    return `; StorageClass "${type}" does not exist: create it, or set spec.storage.storageClassName to one that exists (kubectl get storageclass lists them)`;
  const cause = type
    ? `StorageClass "${type}" has made no volume for ${name} yet`
    : `no StorageClass makes a volume for ${name}, because none is the default: set spec.storage.storageClassName`;
  return `; ${cause} (kubectl describe pvc ${name} says more)`;
}

/**
 * A Job's program fetches the archive that a member starts from. Its error has a form for programs, and is put into
 * words here.
 */
function withoutArchive({ cluster, formed }: MembersInput, { message }: End): Crash | undefined {
  const restore = firstArchiveOf(cluster);
  const error = parseFailure(message);
  if (formed || restore === undefined || error === undefined) return undefined;
  if (!cluster.spec.bootstrap)
    return { text: `archive "${restore.key}" in RaftSnapshotStore "${restore.storeName}": ${error.message}` };
  const cure = error.permanent ? '. Correct the key: kubectl get raftsnapshots --output=wide lists them' : '';
  return {
    text: `spec.bootstrap.restore names archive "${restore.key}" in RaftSnapshotStore "${restore.storeName}": ${error.message}${cure}`,
  };
}

/** Whether another member lists it as a voter. This works without a leader, too. */
function hasVoted({ cluster, views }: MembersInput, name: string): boolean {
  return [...views.values()].some(({ status }) =>
    status?.members.some(
      (member) => member.name !== '' && !member.isLearner && identityOf(cluster, member)?.name === name,
    ),
  );
}

function neverStarted({ cluster, list }: MembersInput, name: string): boolean {
  const listed = list?.find((member) => identityOf(cluster, member)?.name === name);
  return listed?.isLearner === true && listed.name === '';
}

export type Lack = NonNullable<QuorumLoss['lack']>;

export function describeLack(lack: Lack, { spec }: RaftCluster): string {
  if (lack === 'DiskSpace') return 'ran out of disk space. Raise spec.storage.size';
  return `ran out of memory. Raise ${spec.engine.type === 'Embedded' ? MORE_HEAP : 'spec.podTemplate.resources.limits.memory'}`;
}

/** What a container that has ended ran out of. */
export function findLack({
  reason,
  message = '',
}: {
  readonly reason?: string;
  readonly message?: string;
}): Lack | undefined {
  // V8 limits its heap to a share of the container's memory, and may give up before Linux ends the process.
  if (reason === 'OOMKilled' || message.includes('heap out of memory')) return 'Memory';
  return /ENOSPC|no space left on device/.test(message) ? 'DiskSpace' : undefined;
}

interface End {
  readonly exitCode: number;
  readonly message?: string;
  readonly lack: Lack | undefined;
  readonly restarts: number;
  /** It ended soon after its start. */
  readonly atOnce: boolean;
  /** It has not been restarted yet. */
  readonly waits: boolean;
}

/**
 * How the member's container, or one that prepares its disk, last ended. Undefined if all containers have started well
 * since.
 */
function endOf(pod: Live<Pod>, evenIfStarted = false): End | undefined {
  if (podReady(pod)) return undefined;
  const { initContainerStatuses: inits = [], containerStatuses: mains = [] } = pod.status ?? {};
  // An init container that has ended with success is done; the member's own container never is. If that one has started
  // again, its last end no longer matters.
  const unwell = [
    ...inits.filter(({ state }) => state?.terminated?.exitCode !== 0),
    ...mains.filter((main) => evenIfStarted || !hasStarted(main)),
  ];
  for (const container of unwell) {
    const { state, restartCount } = container;
    const ended = lastEndOf(container);
    if (!ended) continue;
    const { exitCode, message, startedAt = '', finishedAt = '' } = ended;
    const atOnce = Date.parse(finishedAt) - Date.parse(startedAt) < STEADY_MS;
    const waits = state?.running === undefined;
    return { exitCode, message, lack: findLack(ended), restarts: restartCount ?? 0, atOnce, waits };
  }
  return undefined;
}

/** Whether all that runs before the member has done its work on the disk. */
export function isPrepared({ status }: Live<Pod>): boolean {
  const { initContainerStatuses: inits = [], containerStatuses } = status ?? {};
  const main = findOwn(containerStatuses);
  const isDone = inits.length > 0 && inits.every(({ state }) => state?.terminated?.exitCode === 0);
  return isDone || main?.state?.running !== undefined || main?.lastState?.terminated !== undefined;
}

function hasStarted({ state, started }: ContainerStatus): boolean {
  return state?.running !== undefined && started === true;
}
