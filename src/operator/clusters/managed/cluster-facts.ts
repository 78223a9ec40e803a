/** Facts derived from a cluster's objects and its members' answers, before anything is decided. */

import { firstArchiveOf, type RaftCluster } from '../../../api/cluster.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import {
  endLeasesUpToVariable,
  endLeasesVariable,
  type Lineage,
  leaseLimitOf,
  type RestoreRules,
} from '../../../base/lineage.ts';
import { type Member, type MemberStatus, quorumOf } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../../kube/kinds.ts';
import { type Live, ownedBy } from '../../../kube/objects.ts';
import { type ArchiveServer, nameServer, needsServer, storeBehind } from '../../archive-server/archive-server.ts';
import { RESTORE_TEMPLATE } from '../../resources/labels.ts';
import { DISK, identityOf, ordinalOf } from '../../resources/names.ts';
import { podReady } from '../../resources/pods/pods.ts';
import { chooseFirstLeaseEnds } from '../../resources/replacement/restore-rules.ts';
import { isReadable, whyNotReady } from '../../resources/stores/store-readiness.ts';
import { SILENT_AFTER } from '../../runtime/polls.ts';
import { lineageOf, superseded, variableIn, withoutOldMarks } from './cluster-lineage.ts';
import type { ClusterObserved } from './cluster-observe.ts';
import type { Blocked } from './cluster-step.ts';
import { selectAgreeing } from './members/agreeing-members.ts';
import { type MemberObserved, type MemberViews, observeMembers } from './members/cluster-members.ts';
import { holdsDeletedClaim, type MemberOnDisk, mayHold, readMemberOnDisk } from './members/listed-members.ts';
import type { ClusterInput } from './objects/cluster-objects.ts';
import { type Ownership, ownershipOf } from './objects/cluster-ownership.ts';
import { bornWith } from './objects/disks.ts';
import type { Bootstrap } from './objects/member-template.ts';
import { leadership } from './shared-status.ts';
import { beforeOf } from './updates/template-record.ts';

export interface ClusterFacts {
  readonly ownership: Ownership;
  /** The member list of a member that knows a leader. Absent while no member does. */
  readonly list?: readonly Member[];
  /** The members that any member has listed, also one that knows no leader, or that a claim notes as present. */
  readonly heardOf: readonly string[];
  /** How many ordinals have pods while the cluster runs. */
  readonly size: number;
  /** One for each of these ordinals; none while the cluster hibernates. */
  readonly members: readonly MemberObserved[];
  /** All members have served together once. From then on an empty disk means a lost member. */
  readonly formed: boolean;
  readonly leader?: string;
  /** Absent until a member has reported it. */
  readonly clusterId: string | undefined;
  readonly start: Start;
  /** Which data the members hold, or are to hold. Absent: those that the cluster began with. */
  readonly lineage?: Lineage;
}

/** What members without data start from. */
export interface Start {
  /** Absent where they start empty. */
  readonly archive?: Bootstrap;
  /** The Job that gives members the first data of their cluster, if they cannot read the store themselves. */
  readonly server?: ArchiveServer | undefined;
  /** Why the archive that spec names cannot be used. */
  readonly blocked?: Blocked;
}

export function factsOf(observed: ClusterObserved): ClusterFacts {
  const { cluster, children, disks, pods } = observed;
  const { engine, replicas } = cluster.spec;
  const ownership = ownershipOf(observed);
  const lineage = lineageOf(observed);
  const old = new Set(superseded(pods, lineage).map(({ metadata }) => metadata.name));
  const views = new Map([...observed.views].filter(([name]) => !old.has(name)));
  // Each lineage has an ID of its own.
  const knownId = cluster.status?.lineage === lineage?.number ? cluster.status?.clusterId : undefined;
  const word = authority(views, knownId);
  const list = word?.members;
  const running = children.statefulSet?.spec.replicas;
  const marked = withoutOldMarks(disks, lineage);
  const size = sizeOf({ cluster, formed: ownership.formed, list, views, disks: marked, running });
  const members = observeMembers({
    cluster,
    size: replicas === 0 ? 0 : size,
    pods,
    refusedPods: observed.refusedPods,
    views,
    disks,
    onDeletedClaims: pods.filter((pod) => holdsDeletedClaim(pod, disks)).map(({ metadata }) => metadata.name),
    missingClasses: observed.missingClasses,
    formed: ownership.formed,
    list,
    leaderId: word?.leaderId,
    crash: profileOf(engine.type).crash,
    clusterId: knownId,
  });
  const complete = children.statefulSet !== undefined && isComplete(members, replicas, list !== undefined);
  const formed = ownership.formed || (ownership.blocked === undefined && complete);
  const reported = leadership(members);
  return {
    ownership,
    list,
    heardOf: listHeardOf(cluster, views, marked).map((ordinal) => `${cluster.metadata.name}-${ordinal}`),
    size,
    members,
    formed,
    leader: reported.leader,
    clusterId: knownId ?? reported.clusterId,
    start: startOf(observed, formed),
    lineage,
  };
}

/**
 * Whether a cluster is complete: all members that it began with are ready. A quorum with a leader suffices if each
 * other member has lost its disk, or spec no longer asks for it. Those may never start, and the operator replaces or
 * removes them only in a formed cluster.
 */
function isComplete(members: readonly MemberObserved[], replicas: number, leads: boolean): boolean {
  const wanted = members.slice(0, replicas).filter(({ isEmpty }) => !isEmpty);
  if (wanted.length === 0 || !wanted.every(({ ready }) => ready)) return false;
  return members.every(({ ready }) => ready) || (leads && wanted.length >= quorumOf(members.length));
}

function startOf({ cluster, children, store, replacement }: ClusterObserved, formed: boolean): Start {
  const { archive: replaces, until: last } = replacement?.lineage?.origin ?? {};
  // Members read `until` from their lineage. Only the container that fetches changes needs it as a flag.
  if (replaces && store)
    return {
      archive: { store: reachStore(store, replacement?.server), ...replaces, ...(replaces.changes && { until: last }) },
    };
  const restore = firstArchiveOf(cluster);
  if (!restore || formed) return {};
  if (!store)
    return {
      blocked: {
        reason: 'StoreNotFound',
        message: `RaftSnapshotStore "${restore.storeName}" does not exist: create it, and the cluster starts from archive "${restore.key}"`,
      },
    };
  if (!isReadable(store) && children.statefulSet === undefined)
    return {
      blocked: {
        reason: 'StoreNotReady',
        message: `RaftSnapshotStore "${restore.storeName}" is not ready: ${whyNotReady(store)}`,
        advice: { about: `${store.kind}/${restore.storeName}` },
      },
    };
  const { key, checksum, until, changes, firstRevision } = restore;
  const leaseLimit = leaseLimitOf(findFirstRules(children.statefulSet) ?? chooseFirstLeaseEnds(cluster, key));
  const served = { owner: cluster, cluster, store, archive: restore };
  const server = needsServer(store) ? { ...served, name: nameServer(served) } : undefined;
  const archive = { store: reachStore(store, server?.name), key, checksum, until, changes };
  return { archive: { ...archive, leaseLimit, firstRevision }, ...(server && { server }) };
}

const reachStore = (store: RaftSnapshotStore, server: string | undefined) =>
  server === undefined ? store.spec : storeBehind(server, store);

/**
 * What the first members were told. A later change of spec must not give a late member other data than the others have.
 */
function findFirstRules(statefulSet: Live<StatefulSet> | undefined): RestoreRules | undefined {
  if (statefulSet?.spec.template?.metadata?.annotations?.[RESTORE_TEMPLATE] === undefined) return undefined;
  const upTo = variableIn(statefulSet, endLeasesUpToVariable);
  if (upTo !== undefined) return { endsLeasesUpTo: Number(upTo) };
  return { endsLeases: variableIn(statefulSet, endLeasesVariable) !== undefined };
}

/** The input for the cluster's objects, except for what the plan decides. */
export function objectsInput(observed: ClusterObserved, facts: ClusterFacts): ClusterInput {
  const { cluster, children, pods, settings, tls } = observed;
  const { ownership, list, size, formed, start } = facts;
  const running = children.statefulSet?.spec.replicas ?? 0;
  const isAbove = (pod: string) => (ordinalOf(cluster.metadata.name, pod) ?? 0) >= size;
  return {
    cluster,
    owner: ownedBy(cluster),
    settings,
    token: ownership.token,
    formed,
    size,
    shrinks: running > size || pods.some(({ metadata }) => isAbove(metadata.name)),
    list,
    hungButReady: facts.members.filter(({ state, pod }) => state === 'Hung' && pod && podReady(pod)).length,
    agreeing: selectAgreeing(cluster, pods),
    hasDeletedClaim: facts.members.some(({ isClaimDeleted }) => isClaimDeleted),
    born: bornWith(children.statefulSet),
    trust: tls?.trust,
    bootstrap: start.archive,
    before: beforeOf(children.config),
    lineage: facts.lineage,
    isForEmptyDisks: observed.replacement?.isForEmptyDisks,
    mayBeginEmpty: observed.replacement?.isForEmptyDisks && observed.replacement.step === 'Replacing',
    onlyApplies: observed.replacement?.step === 'Applying',
    isFollowed: observed.policies.some(({ spec }) => spec.changes !== undefined),
  };
}

/**
 * The status whose member list counts: of the newest term that knows a leader, if possible the leader's own. It may be
 * behind, never ahead.
 */
export function authority(views: MemberViews, clusterId?: string): MemberStatus | undefined {
  const answers = [...views.values()].flatMap(({ status, failures }) => {
    if (status?.leaderId === undefined || failures >= SILENT_AFTER || status.members.length === 0) return [];
    return clusterId === undefined || status.clusterId === clusterId ? [status] : [];
  });
  const leads = (status: MemberStatus) => (status.memberId === status.leaderId ? 1 : 0);
  return answers.sort((a, b) => b.term - a.term || leads(b) - leads(a) || b.appliedIndex - a.appliedIndex)[0];
}

/** The ordinals of the claims that stay, and whose mark fits. */
const listMarked = (
  { metadata }: Live<RaftCluster>,
  disks: SizeInput['disks'],
  fits: (mark: MemberOnDisk) => boolean,
) =>
  disks.flatMap((disk) => {
    const mark = readMemberOnDisk(disk);
    if (!mark || !fits(mark) || disk.metadata.deletionTimestamp !== undefined) return [];
    return ordinalOf(metadata.name, disk.metadata.name, `${DISK}-`) ?? [];
  });

/** The ordinals of known members. An etcd that starts without a majority may not answer, so the claims count too. */
const listHeardOf = (cluster: Live<RaftCluster>, views: MemberViews, disks: SizeInput['disks']) => [
  ...[...views.values()]
    .flatMap(({ status }) => status?.members ?? [])
    .flatMap((member) => identityOf(cluster, member)?.ordinal ?? []),
  ...listMarked(
    cluster,
    disks,
    ({ as, clusterId }) => as === 'in' && clusterId === (cluster.status?.clusterId ?? clusterId),
  ),
];

export interface SizeInput {
  readonly cluster: Live<RaftCluster>;
  readonly formed: boolean;
  readonly list?: readonly Member[];
  /** The members' answers. They count while no member knows a leader. */
  readonly views: MemberViews;
  /** Size of the StatefulSet; absent before there is one. */
  readonly running: number | undefined;
  readonly disks: readonly Live<PersistentVolumeClaim>[];
}

/**
 * How many ordinals have pods while the cluster runs: those of the listed members, and those in between that are about
 * to get a member again. A cluster that has not formed keeps the size that it began with: its members know each other
 * by it.
 */
export function sizeOf({ cluster, formed, list, views, running, disks }: SizeInput): number {
  const { metadata, spec, status } = cluster;
  // A user may have scaled the StatefulSet, and the status may be late: too many pods do no harm.
  const present = Math.max(running ?? 0, status?.size ?? 0) || spec.replicas;
  if (!formed) return present;
  if (list === undefined) {
    // No member leads. The reason may be that members which the others know of have no pod, whether spec asks for them
    // or not. None of them can be removed until one leads.
    const heardOf = listHeardOf(cluster, views, disks).map((ordinal) => ordinal + 1);
    // Spec alone starts no removed member: those that were removed by force could elect a leader of their own.
    const removed = listMarked(cluster, disks, ({ as }) => as !== 'in').filter((ordinal) => ordinal >= (running || 1));
    return Math.max(Math.min(present, ...removed), ...heardOf);
  }
  const highest = Math.max(-1, ...list.flatMap((member) => identityOf(cluster, member)?.ordinal ?? []));
  const needed = Math.max(1 + highest, Math.min(present, spec.replicas));
  for (let ordinal = present; ordinal < needed; ordinal++) {
    const member = list.find((each) => identityOf(cluster, each)?.ordinal === ordinal);
    const disk = disks.find((each) => ordinalOf(metadata.name, each.metadata.name, `${DISK}-`) === ordinal);
    // A new member gets no pod before the disk of the removed one is gone: it would start as that one. While no new
    // member has the removed one's place, that disk stays, and members of higher ordinals must not wait for it.
    if (disk && member && (disk.metadata.deletionTimestamp !== undefined || !mayHold(disk, member.id))) return ordinal;
  }
  return needed;
}
