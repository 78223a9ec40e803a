/**
 * What the statuses of all RaftClusters have in common, whether the operator runs their members or not, and the events
 * of a change.
 */

import type { Alarm, MemberStatus as ListedMember, RaftCluster, RaftClusterStatus } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { knowsLeader, type MemberStatus } from '../../../engines/engine.ts';
import type { EventInput } from '../../../kube/contract.ts';
import { describeDeadNode } from '../../health/outage-cures.ts';
import { isResting } from '../../resources/conditions/progress-reasons.ts';
import { awaitsNode } from '../../resources/pods/dead-node.ts';
import { MORE_HEAP } from '../../resources/pods/sizing.ts';
import { describeFullVolumes, heapPercentOf, isHeapFull } from '../../resources/space/space.ts';
import { listedMember } from '../../resources/words/units.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';

export interface StatusReport {
  readonly status: RaftClusterStatus;
  /**
   * The whole message of `Degraded`. The condition refers to `Ready` for a part of it, but an event is read without
   * conditions beside it.
   */
  readonly degraded: string;
}

/** Without the fields that are undefined, as the API server returns it. */
export function defined<T extends object>(fields: { readonly [K in keyof T]: T[K] | undefined }): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}

/**
 * What each alarm means for the member that raised it, and what ends it. `unknown`: no member says whose data are
 * wrong.
 */
export interface Cures extends Readonly<Record<Exclude<Alarm['type'], 'Shut'>, string>> {
  readonly unknown: string;
}

const ours: Cures = {
  NoSpace:
    'members refuse writes until there is space. Delete keys, compact and defragment, or raise spec.engine.quotaBytes. If the alarm stays after that, disarm it (etcdctl alarm disarm)',
  Corrupt:
    'its data differ from those of the others, and all members refuse to serve. Delete its disk and its pod, then disarm the alarm (etcdctl alarm disarm): the operator replaces the member',
  unknown:
    'members hold different data, and all refuse to serve. Compare them (etcdctl endpoint hashkv --cluster), delete the disk and the pod of the one that differs, then disarm the alarm (etcdctl alarm disarm): the operator replaces the member',
};

/** No member has raised it, and it ends with what the operator does. */
const shut =
  'the operator keeps clients out while other data take the place of this cluster’s. The operator ends this alarm itself: do not disarm it';

/** etcd 3.5 does not say whose data are wrong. */
const UNKNOWN = 'unknown';

/** The cure for the member's alarm, if its own answer shows another cause than the quota. */
function explainNoSpace(answers: readonly MemberStatus[], memberId: string): string | undefined {
  const own = answers.find((answer) => answer.memberId === memberId);
  if (own?.room?.isDiskFull) return describeFullVolumes([own.name]);
  if (own && isHeapFull(own))
    return `keys and their versions fill its heap, so members refuse writes. Delete keys and compact, or raise ${MORE_HEAP}`;
  return undefined;
}

/** Every member knows all alarms. Only answers of the newest term count. */
export function alarmsOf(
  members: readonly { readonly status?: MemberStatus }[],
  cures: Cures = ours,
): Alarm[] | undefined {
  const term = Math.max(0, ...members.map(({ status }) => status?.term ?? 0));
  const newest = members.flatMap(({ status }) => (status?.term === term ? [status] : []));
  const names = new Map(newest.flatMap((status) => status.members.map(({ id, name }) => [id, name] as const)));
  const alarms = new Map<string, Alarm>();
  for (const { alarms: raised } of newest)
    for (const { type, memberId } of raised) {
      const member = names.get(memberId) || (memberId === '0' ? UNKNOWN : memberId);
      const shown = member === memberId ? listedMember(memberId) : member;
      const isUnknown = member === UNKNOWN && type === 'Corrupt';
      const message =
        type === 'Shut'
          ? shut
          : isUnknown
            ? cures.unknown
            : `${shown}: ${(type === 'NoSpace' && explainNoSpace(newest, memberId)) || cures[type]}`;
      alarms.set(`${type} ${member}`, { type, member, message });
    }
  const sorted = [...alarms].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, alarm]) => alarm);
  return sorted.length === 0 ? undefined : sorted;
}

export function roleOf(status: MemberStatus): NonNullable<ListedMember['role']> {
  if (status.isLearner) return 'Learner';
  if (status.leaderId === undefined) return 'Candidate';
  return status.leaderId === status.memberId ? 'Leader' : 'Follower';
}

export interface Leadership {
  readonly leader?: string;
  readonly clusterId?: string;
  readonly term?: number;
  readonly revision?: number;
  readonly sizeBytes?: number;
  readonly versionsPercent?: number | undefined;
  readonly heapBytes?: number | undefined;
  readonly version?: string;
}

/**
 * What the members report about the cluster. Leader and cluster ID come from the newest term: older answers are of a
 * past leader.
 */
export function leadership(
  members: readonly { readonly name: string; readonly id?: string; readonly status?: MemberStatus }[],
): Leadership {
  const answers = members.flatMap(({ status }) => (status ? [status] : []));
  if (answers.length === 0) return {};
  const term = Math.max(...answers.map((status) => status.term));
  const newest = answers.filter((status) => status.term === term);
  const leaderId = newest.find(knowsLeader)?.leaderId;
  const leader = members.find(({ id, status }) => leaderId !== undefined && (status?.memberId ?? id) === leaderId);
  // If the operator cannot reach the leader, it takes the leader's name from the other members' lists.
  const listed = newest.flatMap((status) => status.members).find(({ id, name }) => id === leaderId && name !== '');
  const versions = [...new Set(answers.map(({ version }) => version))].sort();
  return {
    leader: leader?.name ?? listed?.name,
    clusterId: newest[0]?.clusterId || undefined,
    term,
    revision: Math.max(...answers.map(({ revision }) => revision)),
    sizeBytes: Math.max(...answers.map(({ sizeBytes }) => sizeBytes)),
    versionsPercent: answers.some(({ room }) => room) ? Math.ceil(Math.max(...answers.map(heapPercentOf))) : undefined,
    heapBytes: Math.max(...answers.map(({ room }) => room?.heapBytes ?? 0)) || undefined,
    version: versions.join(', '),
  };
}

/** The revision changes with every write. The status shows it with at most this delay. */
const REVISION_EVERY_MS = 60_000;

/**
 * Decides whether to write the status. If only figures have changed that always change, it waits until
 * REVISION_EVERY_MS have passed.
 */
export function worthWriting(
  {
    cluster,
    revisionWrittenAt,
  }: { readonly cluster: { readonly status?: RaftClusterStatus }; readonly revisionWrittenAt?: number | undefined },
  status: RaftClusterStatus,
  now: Date,
): { toWrite?: RaftClusterStatus; waitMs?: number } {
  const old = cluster.status;
  if (same(old, status)) return {};
  const { revision, index, sizeBytes, dataSize, versions, versionsPercent, heapBytes, term } = old ?? {};
  const figures = { revision, index, sizeBytes, dataSize, versions, versionsPercent, heapBytes, term };
  if ((old?.revision ?? old?.index) === undefined || !same(old, { ...status, ...figures })) return { toWrite: status };
  const waitMs = (revisionWrittenAt ?? 0) + REVISION_EVERY_MS - now.getTime();
  return waitMs <= 0 ? { toWrite: status } : { waitMs };
}

/** Ends the messages of the other conditions: people do not read one text three times. */
export const SEE_READY = 'condition Ready says why';

/** An even number of members needs one more to agree than the odd number below it, and survives no more failures. */
export function evenness(replicas: number): string {
  return replicas > 0 && replicas % 2 === 0
    ? `; spec.replicas is even: ${replicas} members survive no more failures than ${replicas - 1}`
    : '';
}

/** How many members spec asks for, as the status repeats it. */
function replicasOf(status: RaftClusterStatus | undefined): number {
  return Number(status?.membersReady?.split('/')[1] ?? 0);
}

/** Every event stands for a change of the status, so it is recorded once, however often the operator reconciles. */
export const clusterEvents = (before: RaftClusterStatus | undefined, report: StatusReport): EventInput[] => [
  ...reportMembers(before, report.status),
  ...reportTroubles(before, report),
];

function reportMembers(before: RaftClusterStatus | undefined, after: RaftClusterStatus): EventInput[] {
  const events: EventInput[] = [];
  const now = (type: string) => findCondition(after.conditions, type);
  const was = (type: string) => findCondition(before?.conditions, type);
  const size = replicasOf(after);
  const hasNoForeignMember = now('Degraded')?.reason !== 'ForeignMember';
  if (hasNoForeignMember && size !== replicasOf(before) && evenness(size) !== '')
    events.push(warning('EvenReplicas', 'WatchMembers', evenness(size).slice(2)));
  if (after.formed && !before?.formed) {
    const count = after.readyReplicas ?? 0;
    const counted = count < size ? `${count} of ${size}` : `all ${count}`;
    const joined = `${count === 1 ? 'the one member has' : `${counted} members have`} joined the cluster`;
    const text = count === 0 ? 'the disks hold the data of a cluster that had formed' : joined;
    events.push(note('Formed', 'FormCluster', text));
  }
  const slept = [now('Ready'), was('Ready')].map((condition) => condition?.reason === 'Hibernated');
  if (isTrue(after.conditions, 'Ready') && !slept[0] && (was('Ready')?.status !== 'True' || slept[1]))
    events.push(note('MembersReady', 'WatchMembers', now('Ready')!.message));
  // Between two leaders there is a moment without one. The leader after that gets an event, the first one of a new
  // cluster does not.
  const known = before?.formed && before.term !== undefined;
  if (known && after.leader !== undefined && before.leader !== after.leader)
    events.push(note('LeaderChanged', 'WatchMembers', `${after.leader} leads in term ${after.term}`));
  return events;
}

function reportTroubles(
  before: RaftClusterStatus | undefined,
  { status: after, degraded: inFull }: StatusReport,
): EventInput[] {
  const events: EventInput[] = [];
  const now = (type: string) => findCondition(after.conditions, type);
  const was = (type: string) => findCondition(before?.conditions, type);
  const degraded = now('Degraded');
  const progressing = now('Progressing');
  const wakes = [undefined, 'Hibernated'].includes(was('Degraded')?.reason);
  const loss = after.quorumLoss;
  // Its message has the cure, so the conditions add no events of their own.
  const isOfLoss = (reason = '') => loss !== undefined && ['QuorumLost', 'DataLost', 'MemberLost'].includes(reason);
  if (loss && loss.message !== before?.quorumLoss?.message)
    events.push(warning(loss.allDataLost ? 'DataLost' : 'QuorumLost', 'WatchMembers', loss.message));
  if (
    degraded?.status === 'True' &&
    degraded.reason !== was('Degraded')?.reason &&
    !wakes &&
    !isOfLoss(degraded.reason)
  )
    events.push(warning(degraded.reason, 'WatchMembers', inFull));
  const certificates = now('CertificatesReady');
  if (certificates?.status === 'False' && certificates.reason !== was('CertificatesReady')?.reason)
    events.push(warning(certificates.reason, 'WatchCertificates', certificates.message));
  // Any other trouble of backups has an event on its store or its snapshot.
  const backedUp = now('BackedUp');
  if (after.formed && backedUp?.reason === 'StoreNotFound' && was('BackedUp')?.reason !== backedUp.reason)
    events.push(warning(backedUp.reason, 'WatchBackups', backedUp.message));
  const undersized = now('Undersized');
  if (undersized && undersized.reason !== was('Undersized')?.reason)
    events.push(warning(undersized.reason, 'WatchMembers', undersized.message));
  const blocked = progressing?.status === 'False' && !isResting(progressing.reason);
  // Another condition or event has reported this already.
  const isReported =
    isOfLoss(progressing?.reason) ||
    progressing?.reason === 'AutoRestoring' ||
    [certificates, now('UsersReady'), degraded].some((condition) => condition?.reason === progressing?.reason);
  // A cluster that wakes from hibernation has no leader yet.
  const starts = was('Ready')?.reason === 'Hibernated' && progressing?.reason === 'QuorumLost';
  const isNew = progressing?.reason !== was('Progressing')?.reason || awaitsStore(before);
  if (blocked && !isReported && !starts && isNew && !awaitsStore(after))
    events.push(warning(progressing.reason, 'CreateMembers', progressing.message));
  return events;
}

/** Without a majority, no member can be replaced, and the loss has its own cure. */
export function reportDeadNodes(cluster: RaftCluster, after: RaftClusterStatus, now: Date): EventInput[] {
  const before = isTrue(cluster.status?.conditions, 'Available') ? cluster.status?.members : [];
  const wasKnown = (name: string) => before?.some((known) => known.name === name && awaitsNode(known));
  const describe = (member: ListedMember) => describeDeadNode({ ...cluster, status: after }, member, timestamp(now));
  return (isTrue(after.conditions, 'Available') ? (after.members ?? []) : [])
    .filter((member) => awaitsNode(member) && !wasKnown(member.name))
    .map((member) => warning(member.nodeSilent ? 'NodeSilent' : 'PodStuck', 'WatchMembers', describe(member)));
}

/** A sound first start waits a little for its store, which often comes in the same file. */
function awaitsStore(status: RaftClusterStatus | undefined): boolean {
  const { reason = '' } = findCondition(status?.conditions, 'Progressing') ?? {};
  return (
    status?.health?.state === 'Changing' &&
    ['StoreNotFound', 'StoreNotReady', 'LookingForBackup', 'AwaitingArchive'].includes(reason)
  );
}
