/**
 * Who the members of a cluster are: their replicated list, joined with what is known of each one's pod and disk, and
 * compared with what spec asks for.
 */

import type { RaftCluster } from '../../../../api/cluster.ts';
import { type Member, quorumOf } from '../../../../engines/engine.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { MEMBER } from '../../../resources/labels.ts';
import { findDeletedClaim } from '../../../resources/members/used-claims.ts';
import { DISK, diskOf, formatDiskDeletion, identityOf, ordinalOf } from '../../../resources/names.ts';
import { formatSteps, releaseNode } from '../../../resources/pods/dead-node.ts';
import type { MemberObserved } from './cluster-members.ts';

export interface MembershipInput {
  readonly cluster: Live<RaftCluster>;
  readonly members: readonly MemberObserved[];
  /** The member list of a member that knows a leader. Absent while no such member answers. */
  readonly list?: readonly Member[];
  /** Absent until a member has reported it. */
  readonly clusterId: string | undefined;
  readonly disks: readonly Live<PersistentVolumeClaim>[];
  /** How many ordinals have pods. */
  readonly size: number;
  readonly formed: boolean;
  /** How many learners members of a version take at once. */
  readonly maxLearners: (version: string) => number;
  readonly now: Date;
  readonly goal?: MemberGoal | undefined;
}

/** What is wanted in place of `spec.replicas`, while members get new disks. */
export interface MemberGoal {
  readonly size: number;
  /** These members leave one at a time, and join again. */
  readonly leaving?: readonly string[];
  /** Those of them that cannot run, and leave at once. */
  readonly broken?: readonly string[];
  /** How many up-to-date voters have to stay when one leaves. */
  readonly minCopies?: number;
  /** The extra member leaves before the member that it stands in for votes, since that one needs its place. */
  readonly makesRoom?: boolean;
}

export interface DiskMark {
  readonly disk: string;
  /** The mark, as markFor writes it. */
  readonly member: string;
  /** Set if the mark was derived from the disk's old one: it must not overwrite a newer mark. */
  readonly resourceVersion?: string;
}

/** A member of the list, and what is known of it. */
export interface ListedMember {
  readonly id: string;
  readonly name: string;
  readonly ordinal: number;
  readonly peerUrls: readonly string[];
  readonly votes: boolean;
  /** It has started once: the list has no name for it before. */
  readonly started: boolean;
  readonly observed?: MemberObserved;
  readonly disk?: Live<PersistentVolumeClaim>;
}

/** What the next step is planned from. */
export interface MembershipView {
  readonly input: MembershipInput;
  readonly clusterId: string;
  /** Disks whose member has just become known. */
  readonly marks: readonly DiskMark[];
  /** The members of this cluster, lowest ordinal first. */
  readonly listed: readonly ListedMember[];
  readonly voters: readonly ListedMember[];
  readonly learners: readonly ListedMember[];
  /** Voters that answer, are up to date and know a leader. */
  readonly good: readonly ListedMember[];
  /**
   * Ordinals that spec asks for, and at which a member can be added: first those whose pods find a node, lowest first.
   */
  readonly missing: readonly number[];
  /** Why no members can be added at the others yet. */
  readonly kept: readonly Progress[];
  /** Members that spec does not ask for, in the order in which they are removed. */
  readonly surplus: readonly ListedMember[];
  /** What each disk holds, as its mark says or will say once this plan is recorded. */
  readonly holds: ReadonlyMap<string, MemberOnDisk>;
}

/** The members of this cluster, lowest ordinal first. */
export const listMembers = (input: MembershipInput, list: readonly Member[]): ListedMember[] =>
  list.flatMap((member) => listedMember(input, member) ?? []).sort((a, b) => a.ordinal - b.ordinal);

export function viewOf(input: MembershipInput, list: readonly Member[], clusterId: string): MembershipView {
  const replicas = input.goal?.size ?? input.cluster.spec.replicas;
  const listed = listMembers(input, list);
  const marks = marksOf(input, clusterId, listed);
  const voters = listed.filter(({ votes }) => votes);
  const good = voters.filter(serves);
  const holds = new Map<string, MemberOnDisk>();
  const marked = input.disks.map(({ metadata }) => ({ disk: metadata.name, member: metadata.annotations?.[MEMBER] }));
  for (const { disk, member } of [...marked, ...marks]) {
    const onDisk = parseMemberOnDisk(member);
    if (onDisk) holds.set(disk, onDisk);
  }
  const free = Array.from({ length: replicas }, (_, ordinal) => ordinal)
    .filter((ordinal) => !listed.some((member) => member.ordinal === ordinal))
    .map((ordinal) => {
      const { pod } = input.members.find((member) => member.ordinal === ordinal) ?? {};
      const why = whyKept(input.cluster, ordinal, clusterId, holds) ?? (pod && whyEnding(pod));
      return { ordinal, why, isHomeless: pod !== undefined && !hasNode(pod) };
    })
    .sort((a, b) => Number(a.isHomeless) - Number(b.isHomeless));
  // Members that do not vote go first, then those that do not serve: their leaving costs nothing.
  const cost = (member: ListedMember) => (!member.votes ? 0 : serves(member) ? 2 : 1);
  return {
    input,
    clusterId,
    marks,
    listed,
    voters,
    learners: listed.filter(({ votes }) => !votes),
    good,
    missing: free.filter(({ why }) => why === undefined).map(({ ordinal }) => ordinal),
    kept: free.flatMap(({ why }) => why ?? []),
    surplus: listed
      .filter(({ ordinal }) => ordinal >= replicas)
      .sort((a, b) => cost(a) - cost(b) || b.ordinal - a.ordinal),
    holds,
  };
}

function listedMember({ cluster, members, disks }: MembershipInput, member: Member): ListedMember | undefined {
  const identity = identityOf(cluster, member);
  if (identity === undefined) return undefined;
  const { name, ordinal } = identity;
  const observed = members.find((each) => each.name === name);
  const disk = disks.find(({ metadata }) => metadata.name === diskOf(name));
  return {
    id: member.id,
    name,
    ordinal,
    peerUrls: member.peerUrls,
    votes: !member.isLearner,
    started: member.name !== '',
    observed,
    disk,
  };
}

function marksOf(
  { cluster, disks, list = [] }: MembershipInput,
  clusterId: string,
  listed: readonly ListedMember[],
): DiskMark[] {
  const { metadata, status } = cluster;
  const own = listed.flatMap((member) => markOf(member, clusterId) ?? []);
  const ids = new Set(list.map(({ id }) => id));
  // One of two is no majority. But the operator records a removal before it, and each of two has all confirmed writes.
  const { type, member = '' } = status?.operation ?? {};
  const removed = type === 'ReplaceMember' && status?.size === 2 ? diskOf(member) : undefined;
  const hadPod = (disk: string) =>
    disk !== removed && (ordinalOf(metadata.name, disk, `${DISK}-`) ?? 0) < (status?.size ?? Number.POSITIVE_INFINITY);
  const parted = markRemovedMembers(disks, clusterId, ids, hadPod).map(({ disk: { metadata }, onDisk }) => {
    const { name: disk, resourceVersion } = metadata;
    return { disk, member: markFor(onDisk), resourceVersion };
  });
  return [...own, ...parted.filter(({ disk }) => !own.some((mark) => mark.disk === disk))];
}

/**
 * The mark for a disk whose content has become known: its pod answers as the member that the list has under that name.
 */
function markOf({ id, name, observed, disk }: ListedMember, clusterId: string): DiskMark | undefined {
  const { pod, status, state } = observed ?? {};
  // A member that answers and counts as dead has left the others, whatever their list says.
  if (!pod || !disk || state === 'Dead' || status?.memberId !== id || status.clusterId !== clusterId) return undefined;
  if (pod.metadata.deletionTimestamp !== undefined || disk.metadata.deletionTimestamp !== undefined) return undefined;
  // If the disk is younger than the pod and than its start on the node, which has its own clock, the pod has another
  // disk.
  const made = disk.metadata.creationTimestamp;
  if (made > pod.metadata.creationTimestamp && made > (pod.status?.startTime ?? '')) return undefined;
  // The member was removed, and this answer is older than that: a removed member never comes back.
  const onDisk = readMemberOnDisk(disk);
  if (onDisk?.clusterId === clusterId && onDisk.memberId === id && onDisk.as === 'left') return undefined;
  const member = markFor({ clusterId, memberId: id, as: 'in' });
  return disk.metadata.annotations?.[MEMBER] === member ? undefined : { disk: diskOf(name), member };
}

/** Why a disk is kept although its member does not belong to this cluster: its data may exist nowhere else. */
export function whyKept(
  { metadata: { name, namespace = 'default' } }: Live<RaftCluster>,
  ordinal: number,
  clusterId: string,
  holds: ReadonlyMap<string, MemberOnDisk>,
): Progress | undefined {
  const member = `${name}-${ordinal}`;
  const disk = diskOf(member);
  const onDisk = holds.get(disk);
  if (onDisk === undefined || (onDisk.clusterId === clusterId && onDisk.as !== 'apart')) return undefined;
  const whose =
    onDisk.clusterId === clusterId
      ? `is kept. It holds the data of member ${onDisk.memberId}, which left without the consent of a majority, as after --force-new-cluster: writes that it confirmed may exist nowhere else`
      : `holds data of cluster ${onDisk.clusterId}, but this cluster is ${clusterId}`;
  const command = formatDiskDeletion(namespace, member);
  return {
    reason: 'DisksDiffer',
    message: `PersistentVolumeClaim "${disk}" ${whose}. If you do not need these data, delete them, and ${member} can join: ${command}`,
  };
}

/** Why no member can begin under the name of this pod yet. */
function whyEnding({ metadata, spec: { nodeName: node } }: Live<Pod>): Progress | undefined {
  if (metadata.deletionTimestamp === undefined) return undefined;
  const end = node === undefined ? 'has ended' : `on node "${node}" has ended. ${formatSteps(releaseNode(node))}`;
  return { reason: 'PodEnding', message: `${metadata.name} joins once its old pod ${end}` };
}

/** Whether this pod has to wait for a node, or for its own end on one that may be dead. */
export const waitsForNode = (pod: Live<Pod>): boolean => pod.metadata.deletionTimestamp !== undefined || !hasNode(pod);

export const hasNode = ({ status }: Live<Pod>): boolean =>
  !status?.conditions?.some(({ type, status: is }) => type === 'PodScheduled' && is === 'False');

/** Members on the list whose addresses do not belong to this cluster. */
export const strangersIn = (cluster: Pick<RaftCluster, 'metadata'>, list: readonly Member[]): readonly Member[] =>
  list.filter((member) => identityOf(cluster, member) === undefined);

/** Describes a member that is not this cluster's. It has no pod, so the operator cannot tell whether it runs. */
export function strangerWords({ id, name, peerUrls, isLearner }: Member): string {
  const where = `member ${id} at ${peerUrls.join(', ')}`;
  const what =
    name === '' ? `${where} was added and has never started` : `${where} (${name}) does not belong to this RaftCluster`;
  return `${what}${isLearner ? '' : ', and its vote counts'}: remove it (etcdctl member remove ${id})`;
}

/** Whether its disk is known to hold its data. */
export function holdsOwn({ holds, clusterId }: MembershipView, { name, id }: ListedMember): boolean {
  const onDisk = holds.get(diskOf(name));
  return onDisk?.clusterId === clusterId && onDisk.memberId === id && onDisk.as === 'in';
}

export function serves({ id, observed }: ListedMember): boolean {
  return (observed?.state === 'Serving' || observed?.late === true) && observed.status?.memberId === id;
}

export function leads({ id, observed }: ListedMember): boolean {
  return observed?.status?.leaderId === id && observed.status.memberId === id;
}

/**
 * The mark on a disk (PersistentVolumeClaim): which member's data it holds, and whether it may be deleted to make room
 * for a new member. If a majority removed the member, the history of the others has all that it acknowledged.
 * Otherwise, as after etcd's `--force-new-cluster`, the disk may hold the only copy, and only a person may delete it.
 */
export interface MemberOnDisk {
  readonly clusterId: string;
  readonly memberId: string;
  /** in: it is a member, as far as is known. left: a majority removed it. apart: it left the list in another way. */
  readonly as: 'in' | 'left' | 'apart';
}

/** The mark as it is stored on a claim. A disk marked `left` may be deleted, and one marked `apart` may not. */
export function markFor({ clusterId, memberId, as }: MemberOnDisk): string {
  return `${clusterId}${as === 'apart' ? ' apart' : ''}/${memberId}${as === 'left' ? ' left' : ''}`;
}

function parseMemberOnDisk(mark: string | undefined): MemberOnDisk | undefined {
  const [, clusterId, apart, memberId, left] = /^([^/ ]*)( apart)?\/([^/ ]*)( left)?$/.exec(mark ?? '') ?? [];
  if (clusterId === undefined || memberId === undefined) return undefined;
  return { clusterId, memberId, as: apart ? 'apart' : left ? 'left' : 'in' };
}

export const readMemberOnDisk = ({ metadata }: Live<PersistentVolumeClaim>): MemberOnDisk | undefined =>
  parseMemberOnDisk(metadata.annotations?.[MEMBER]);

/** False for the disk of a removed member, which the operator deletes itself. A pod without a node keeps no claim. */
export function holdsDeletedClaim(pod: Live<Pod> | undefined, disks?: readonly Live<PersistentVolumeClaim>[]): boolean {
  if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return false;
  const claim = findDeletedClaim(disks, pod.metadata.name);
  const isPlaced = pod.spec.nodeName !== undefined || pod.status?.phase === 'Running';
  return isPlaced && claim !== undefined && readMemberOnDisk(claim)?.as !== 'left';
}

interface Parting {
  readonly disk: Live<PersistentVolumeClaim>;
  readonly onDisk: MemberOnDisk;
}

/**
 * New marks for members that are no longer on the list while their disks still say `in`. They get `left` if a majority
 * of the members that had pods is still on the list. `members`: the IDs on the list. `hadPod`: whether the disk's
 * member had a pod at the last look. One without a pod gets `left` as well: a pod is deleted only after a majority has
 * removed its member, and a stored mark may not say so.
 */
function markRemovedMembers(
  disks: readonly Live<PersistentVolumeClaim>[],
  clusterId: string,
  members: ReadonlySet<string>,
  hadPod: (disk: string) => boolean,
): Parting[] {
  const own = disks.flatMap((disk): Parting[] => {
    const onDisk = readMemberOnDisk(disk);
    return onDisk?.clusterId === clusterId && onDisk.as === 'in' ? [{ disk, onDisk }] : [];
  });
  const last = own.filter(({ disk }) => hadPod(disk.metadata.name));
  const stay = last.filter(({ onDisk }) => members.has(onDisk.memberId));
  const isAgreed = stay.length >= quorumOf(last.length);
  return own
    .filter(({ onDisk }) => !members.has(onDisk.memberId))
    .map(({ disk, onDisk }) => ({
      disk,
      onDisk: { ...onDisk, as: isAgreed || !hadPod(disk.metadata.name) ? 'left' : 'apart' },
    }));
}

/**
 * Whether no data are lost if Kubernetes deletes a disk together with its pod. `mark`: the disk's mark, if it is newer
 * than `metadata`.
 */
export function mayGo({ metadata }: Live<PersistentVolumeClaim>, mark = metadata.annotations?.[MEMBER]): boolean {
  return mark === undefined || parseMemberOnDisk(mark)?.as === 'left';
}

export function mayHold(disk: Live<PersistentVolumeClaim>, id: string): boolean {
  const onDisk = readMemberOnDisk(disk);
  return onDisk === undefined || (onDisk.memberId === id && onDisk.as === 'in');
}
