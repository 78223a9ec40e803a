/** Which members are left when a majority is lost, and what may be lost if the cluster goes on with one of them. */

import type { QuorumLoss, RaftCluster } from '../../../api/cluster.ts';
import type { OtherMember, RaftRecoveryStatus, Survivor } from '../../../api/recovery.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { type LastWords, parseAlarmVerdict, parseLastWords } from '../../../base/lineage.ts';
import { quorumOf } from '../../../engines/engine.ts';
import type { EngineProfile } from '../../../engines/profile.ts';
import { profileOf } from '../../../engines/register.ts';
import type { PersistentVolumeClaim, Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { MEMBER } from '../../resources/labels.ts';
import { hasUsedClaim } from '../../resources/members/used-claims.ts';
import { diskOf } from '../../resources/names.ts';
import { endsOf, findOwn, podReady, runsUnready } from '../../resources/pods/pods.ts';
import { hashOf } from '../../runtime/manifests.ts';
import type { RecoveryObserved } from './recovery-types.ts';

export interface Left extends Required<Pick<RaftRecoveryStatus, 'survivors' | 'others'>> {
  /** Until when writes may have been acknowledged. Absent: unknown. */
  readonly lostAt?: string | undefined;
  /** Members that do not answer although Kubernetes finds them ready: they may serve clients. */
  readonly unseen: readonly string[];
  /** Members with a new pod, which may have their data. */
  readonly starting: readonly string[];
  /** Survivors on claims from which no member has answered yet. Only their own report can prove that they are empty. */
  readonly unheard: readonly string[];
  /** Members whose volumes still have their data, and whose pods Kubernetes refuses to create. */
  readonly refused: readonly OtherMember[];
  /** The lineage of a failed restore, if the survivors refuse to leave it. */
  readonly disarmed?: number;
  /** Only diverged members are left. They never elect a leader. */
  readonly areDiverged?: boolean;
}

/** So long a new pod may take to say whether it has data. */
const STARTS_MS = 30_000;
/** A member without data runs for a minute, in which it asks the others who it is. Only then does it end. */
const ASKS_MS = 90_000;

/** Undefined while the status of the cluster does not say that a majority is lost. */
export function whatIsLeft(
  { spec, status }: Live<RaftCluster>,
  {
    pods,
    disks = [],
    answers: statuses,
    unreachable,
  }: Pick<RecoveryObserved, 'pods' | 'disks' | 'answers' | 'unreachable'>,
  now: Date,
): Left | undefined {
  const { quorumLoss, members: states = [] } = status ?? {};
  if (quorumLoss === undefined) return undefined;
  const survivors: Survivor[] = [];
  const others: OtherMember[] = [];
  const unseen: string[] = [];
  const starting: string[] = [];
  const unheard: string[] = [];
  const lastResort: Survivor[] = [];
  const { crash } = profileOf(spec.engine.type);
  for (const recorded of quorumLoss.members.toSorted((a, b) => rankOdd(status, a.name) - rankOdd(status, b.name))) {
    const { name, answers, diverged } = recorded;
    const disk = disks.find(({ metadata }) => metadata.name === diskOf(name));
    const pod = pods.find(({ metadata }) => metadata.name === name);
    const { state, message } = states.find((known) => known.name === name) ?? {};
    const { isSeenWithData = false, hasEnded = false } = pod ? seenOf(pod, crash, unreachable?.has(name)) : {};
    const isUndecided = isSeenWithData && mayBeEmpty(pod!, disk, now);
    if (diverged && isSeenWithData) lastResort.push({ member: name });
    if (answers || (state !== 'Lost' && isSeenWithData && !isUndecided && !diverged)) {
      survivors.push(describeSurvivor(recorded, disk, statuses.get(name)?.revision));
      if (!answers && lacksMark(disk)) unheard.push(name);
      continue;
    }
    if (pod && podReady(pod)) unseen.push(name);
    else if (!diverged && (isUndecided || (pod && !hasEnded && isNew(pod, now)))) starting.push(name);
    others.push(describeOther(recorded, state === 'Lost' || hasEnded, pod, message));
  }
  const isRefused = (member: string) =>
    states.some(({ name, obstacle }) => name === member && obstacle === 'PodRefused');
  const refused = others.filter(
    ({ member }) => isRefused(member) && hasUsedClaim(disks, member) && !hasDiverged(status, member),
  );
  const reached = pods.filter(({ metadata }) => !unreachable?.has(metadata.name));
  const left = { survivors, others, unseen, starting, unheard, refused, lostAt: quorumLoss.since };
  return orDiverged(preferDisarmed(left, reached), lastResort);
}

function describeOther(
  { name, lastSeen, diverged }: QuorumLoss['members'][number],
  hasEnded: boolean,
  pod: Live<Pod> | undefined,
  message: string | undefined,
): OtherMember {
  return {
    member: name,
    stopped: hasEnded || diverged ? 'Proven' : 'Unproven',
    ...(lastSeen && { lastSeen }),
    ...(pod?.spec.nodeName && { node: pod.spec.nodeName }),
    ...(message && { message }),
  };
}

const isNew = ({ metadata }: Live<Pod>, now: Date): boolean =>
  now.getTime() - Date.parse(metadata.creationTimestamp) < STARTS_MS;

/** The record of the loss stays during a recovery, whose pods no longer tell. */
export const hasDiverged = (status: RaftCluster['status'], member: string): boolean =>
  status?.quorumLoss?.members.some(({ name, diverged }) => name === member && diverged) ?? false;

/** A diverged member lacks all that the cluster has acknowledged since, however long its log is. */
function orDiverged(left: Left, diverged: readonly Survivor[]): Left {
  if (left.survivors.length > 0 || diverged.length === 0) return left;
  const others = left.others.filter(({ member }) => !diverged.some((survivor) => survivor.member === member));
  return { ...left, survivors: [...diverged], others, areDiverged: true };
}

/**
 * Members refuse to leave the data of a failed restore if a client has ended their alarm (settle-data.ts). If most
 * members do, no later data can have served, so these have the last writes. Fewer of them are the last resort.
 */
function preferDisarmed(left: Left, pods: readonly Live<Pod>[]): Left {
  const { survivors, others } = left;
  const kept = new Map(pods.map((pod) => [pod.metadata.name, readKeptLineages(pod)]));
  const keepers = others.filter(({ member }) => kept.get(member)?.length);
  if (keepers.length < (survivors.length === 0 ? 1 : quorumOf(survivors.length + others.length))) return left;
  const behind = survivors.map(({ member }): OtherMember => ({ member, stopped: 'Unproven' }));
  return {
    ...left,
    survivors: keepers.map(({ member }) => ({ member })),
    others: [...others.filter((other) => !keepers.includes(other)), ...behind],
    disarmed: Math.max(...keepers.flatMap(({ member }) => kept.get(member)!)),
  };
}

const readKeptLineages = (pod: Live<Pod>): number[] =>
  endsOf(pod).flatMap(({ message }) => parseAlarmVerdict(message)?.keptLineage ?? []);

type Disk = Live<PersistentVolumeClaim> | undefined;

/** What a member had when it last answered says nothing of a claim that was created since. */
function describeSurvivor(recorded: QuorumLoss['members'][number], disk: Disk, revision: number | undefined): Survivor {
  const { name: member, index, hasAllUntil, lastSeen } = recorded;
  if (disk && lastSeen !== undefined && disk.metadata.creationTimestamp > lastSeen) return { member };
  return {
    member,
    ...(index !== undefined && { index }),
    ...(revision !== undefined && { revision }),
    ...(hasAllUntil && { hasAllUntil }),
  };
}

/** No member has answered from this claim yet. It may have data all the same: a user can bind it to an old volume. */
const lacksMark = (disk: Disk): boolean => disk !== undefined && !disk.metadata.annotations?.[MEMBER];

function mayBeEmpty(pod: Live<Pod>, disk: Disk, now: Date): boolean {
  if (!lacksMark(disk) || endsOf(pod).some(({ exitCode }) => exitCode !== 0)) return false;
  const { startedAt = pod.metadata.creationTimestamp } = findOwn(pod.status?.containerStatuses)?.state?.running ?? {};
  return now.getTime() - Date.parse(startedAt) < ASKS_MS;
}

/** A member with an empty disk says this when it is asked where its log ends. */
export const saysEmpty = (words: LastWords | undefined): boolean =>
  words !== undefined && 'damage' in words && words.damage.why === 'it holds no data';

/** What the kubelet has said of a member. */
interface Seen {
  /**
   * It runs and only waits for the others, or is restarted and has data. An etcd that has started without a majority
   * does not answer.
   */
  readonly isSeenWithData: boolean;
  /** Its process has ended, or could not start for lack of data. */
  readonly hasEnded: boolean;
}

/**
 * When a node dies, its pods stay as the kubelet last reported them. So a report on a member that is unreachable proves
 * neither that the member waits nor that it has ended: the kubelet may have started it again.
 */
function seenOf(pod: Live<Pod>, crash: EngineProfile['crash'], isUnreachable = false): Seen {
  const { metadata, status } = pod;
  const ends = endsOf(pod);
  const main = findOwn(status?.containerStatuses);
  const runs = main?.state?.running !== undefined;
  const lacksData = (message?: string) => crash(message).verdict !== undefined || saysEmpty(parseLastWords(message));
  // A member that is ready has data, however an earlier start ended.
  const isEmpty = !main?.ready && ends.some(({ exitCode, message }) => exitCode !== 0 && lacksData(message));
  if (isUnreachable) return { isSeenWithData: false, hasEnded: isEmpty && !runs };
  const restarts = !runs && ends.some(({ exitCode }) => exitCode !== 0);
  return {
    isSeenWithData: metadata.deletionTimestamp === undefined && !isEmpty && (runsUnready(pod) || restarts),
    hasEnded: isEmpty || restarts,
  };
}

/** What a value to acknowledge stands for. */
export type Facts = Omit<Left, 'unseen' | 'starting' | 'unheard' | 'refused' | 'areDiverged'>;

/**
 * Between equal logs, a member whose data have differed comes last. The verdict is read as it is, since a recovery
 * voids it.
 */
export const rankOdd = (status: RaftCluster['status'], member: string): number =>
  Number(status?.comparison?.verdict?.oddMembers?.some(({ name }) => name === member) ?? false);

/** The member that is known to have most. */
export function bestOf(survivors: readonly Survivor[]): Survivor | undefined {
  return survivors.toSorted((a, b) => (b.index ?? 0) - (a.index ?? 0))[0];
}

/**
 * For how many seconds acknowledged writes may be lost at most. The member whose log ends last has all that any
 * survivor has. Undefined: unknown.
 */
export function lossOf(survivors: readonly Survivor[], lostAt: string | undefined): number | undefined {
  const known = survivors.flatMap(({ hasAllUntil }) => (hasAllUntil === undefined ? [] : [Date.parse(hasAllUntil)]));
  if (lostAt === undefined || known.length === 0) return undefined;
  return Math.max(1, Math.ceil((Date.parse(lostAt) - Math.max(...known)) / 1000));
}

/** In words, and as a part of the value to acknowledge. */
export function lossWords(seconds: number | undefined): { readonly mayLose: string; readonly short: string } {
  if (seconds === undefined) return { mayLose: 'unknown', short: 'unknown' };
  const [count, unit, sign] =
    seconds < 120
      ? [seconds, 's', 's']
      : seconds < 7_200
        ? [Math.ceil(seconds / 60), 'min', 'm']
        : [Math.ceil(seconds / 3_600), 'h', 'h'];
  return { mayLose: `writes of ${count} ${unit}`, short: `${count}${sign}` };
}

/**
 * What a user has to acknowledge. It is another value as soon as any of these facts is another, so that one from
 * yesterday accepts nothing today.
 */
export function acknowledgementFor(cluster: Live<RaftCluster>, { survivors, others, lostAt }: Facts): string {
  const { short } = lossWords(lossOf(survivors, lostAt));
  const running = others.filter(({ stopped }) => stopped === 'Unproven').map(({ member }) => member);
  const facts = [cluster.metadata.uid, lostAt, survivors.map(({ member, index }) => [member, index]), running];
  return `lose-${short}-${hashOf(facts).slice(0, 6)}`;
}

/** The time of day, for messages. */
export const clockTime = (time: string): string => timestamp(new Date(time)).slice(11, 19);
