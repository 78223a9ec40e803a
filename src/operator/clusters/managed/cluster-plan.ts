/** Plans what to do for a RaftCluster, from what was observed. */

import type { ClusterOperation, RaftCluster, RaftClusterStatus } from '../../../api/cluster.ts';
import { findCondition, upTo } from '../../../api/conditions.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { Lineage } from '../../../base/lineage.ts';
import { profileOf } from '../../../engines/register.ts';
import type { EventInput } from '../../../kube/contract.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../../kube/kinds.ts';
import { type Live, type Manifest, type OwnerReference, ownedBy } from '../../../kube/objects.ts';
import type { ServerAction } from '../../archive-server/server-plan.ts';
import { recordHealth } from '../../health/health.ts';
import { shutService } from '../../resources/clients/client-gate.ts';
import {
  DATA_VERSION,
  EXTRA,
  FORMED,
  KEPT,
  LINEAGE,
  MEMBER,
  OUTDATED,
  RESTORES,
  SERVED_WITH,
  TOKEN,
} from '../../resources/labels.ts';
import { DISK, diskNames, diskOf, ordinalOf } from '../../resources/names.ts';
import { podEnded } from '../../resources/pods/pods.ts';
import { keepingOrder, keptAside, nextExpiryMs, pastRestores } from '../../resources/replacement/kept-aside.ts';
import { foreignLock } from '../../resources/replacement/lock.ts';
import { buildRestoresNote, findFirstRestore } from '../../resources/replacement/restores-note.ts';
import type { Plan } from '../../runtime/carry-out.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import type { AutoRestoreAction } from './auto-restore/auto-restore-plan.ts';
import { CLUSTER_RECHECK_MS, type Decision, decide } from './cluster-decision.ts';
import { type ClusterFacts, factsOf, objectsInput, type Start } from './cluster-facts.ts';
import { createsPodsOfLineage, superseded } from './cluster-lineage.ts';
import { type ClusterObserved, PARTS, type Part } from './cluster-observe.ts';
import type { StatusInput } from './cluster-status.ts';
import { clusterStatus, REOPENS_MS } from './cluster-status.ts';
import type { ClusterStep, ClusterWork } from './cluster-step.ts';
import { planAgreeingLabels } from './members/agreeing-members.ts';
import { mayGo, readMemberOnDisk } from './members/listed-members.ts';
import { newcomersOf } from './members/membership.ts';
import { timeUntilStuck, WAKES_MS } from './members/quorum.ts';
import type { ClusterInput } from './objects/cluster-objects.ts';
import { type ClusterObjects, clusterObjects } from './objects/cluster-objects.ts';
import { isDisk } from './objects/cluster-ownership.ts';
import { bornWith, findOutdatedMark, isBlank, isExtraDisk } from './objects/disks.ts';
import { buildServedNote } from './objects/served-with.ts';
import { clusterEvents, reportDeadNodes, type StatusReport, worthWriting } from './shared-status.ts';
import { buildVersionNote } from './updates/data-version.ts';
import type { OperatorUpdate } from './updates/operator-update.ts';
import { type LabelPod, planRevisionLabels } from './updates/revision-label.ts';

/**
 * The cluster owns the disks that are deleted with it. The StatefulSet does not, because then all disks would go when a
 * user deletes the StatefulSet alone.
 */
export interface DiskOwners {
  readonly name: string;
  readonly uid: string;
  /** The list of owners is written whole, and must not overwrite what another client has written since. */
  readonly resourceVersion: string;
  readonly ownerReferences: readonly OwnerReference[];
}

/** Deletes pods without waiting for any of them to end. */
export interface EndPods {
  readonly kind: 'endPods';
  readonly pods: readonly { readonly name: string; readonly uid: string }[];
  readonly graceSeconds: number;
  /** The time between one deletion and the next. */
  readonly apartMs: number;
}

export type ClusterAction =
  /** Applies an object. The applier sends nothing if the object is already as it should be. */
  | { readonly kind: 'apply'; readonly part: Part; readonly object: Manifest }
  /** Applies the StatefulSet with fewer pods, once the member list has none of those that go. */
  | { readonly kind: 'shrink'; readonly object: Manifest; readonly replicas: number }
  /** Deletes an object of ours that the spec no longer wants. */
  | { readonly kind: 'withdraw'; readonly part: Part; readonly name: string; readonly uid: string }
  /** Deletes a claim that has never had a volume, or that of an extra member that has left. */
  | { readonly kind: 'dropClaim'; readonly name: string; readonly uid: string; readonly resourceVersion: string }
  /** Sets whether a disk is deleted with the cluster. */
  | ({ readonly kind: 'ownDisk' } & DiskOwners)
  /** Writes on a disk what is known of its data. null removes an annotation. */
  | {
      readonly kind: 'markDisk';
      readonly name: string;
      /** A later disk of this name holds other data. */
      readonly uid: string;
      readonly annotations: Readonly<Record<string, string | null>>;
      /** The API server refuses the change if the disk has changed since. */
      readonly resourceVersion?: string;
    }
  /** `events` are reported once the step is done, besides those of the step itself. */
  | { readonly kind: 'step'; readonly step: ClusterStep; readonly events?: readonly EventInput[] }
  | EndPods
  | LabelPod
  | AutoRestoreAction
  | ServerAction
  | { readonly kind: 'status'; readonly status: RaftClusterStatus }
  | { readonly kind: 'event'; readonly event: EventInput };

export interface ClusterPlan extends Plan<ClusterAction> {
  /** How far the cluster is with an update of the operator. */
  readonly operatorUpdate?: OperatorUpdate;
  /** When `status.health` may change by time alone, in milliseconds since 1970. */
  readonly healthChangesAt?: number | undefined;
}

export function planCluster(observed: ClusterObserved, now: Date): ClusterPlan {
  const { cluster } = observed;
  // Kubernetes then deletes all that the cluster owns.
  if (cluster.metadata.deletionTimestamp !== undefined) return { actions: [] };
  const facts = factsOf(observed);
  const decision = decide(observed, facts, now);
  const { acts, blocked, work } = decision;
  const { remembered, keepAside } = remember(observed, facts, decision, now);
  const reported = statusOf(observed, facts, decision, remembered, now);
  const { related = { runs: [], policies: [] } } = observed;
  const { status, changesAt } = recordHealth(cluster, reported.status, related, now.getTime(), observed.clockAheadMs);
  const report = { ...reported, status };
  const { toWrite, waitMs } = worthWriting(observed, report.status, now);
  const degraded = findCondition(status.conditions, 'Degraded')?.reason;
  const isWaking = decision.loss === undefined && degraded === 'QuorumLost';
  const isReopening = observed.replacement === undefined && degraded === 'Restoring';
  return {
    actions: [
      ...inOrder({
        owners: owners(observed, facts),
        marks: acts && facts.formed ? marks(observed, facts, decision, remembered.pastRestores) : [],
        status: toWrite ? [{ kind: 'status', status: toWrite }] : [],
        objects: acts
          ? [
              ...unbound(observed),
              ...extraDisks(observed, facts),
              ...applies(observed, objectsOf(observed, facts, decision, keepAside), decision),
              ...podsToEnd(observed, facts.lineage),
            ]
          : [],
        events: planEvents(observed, facts, decision, toWrite && { ...report, status: toWrite }, now).map((event) => ({
          kind: 'event',
          event,
        })),
        steps: work.step ? [{ kind: 'step', step: work.step, events: work.events }] : [],
        isFormedNow: facts.formed && cluster.status?.formed !== true,
        isReplaced: facts.lineage?.number !== cluster.status?.lineage,
        isChosenNow: status.firstStart !== undefined && cluster.status?.firstStart === undefined,
        isSavedNow: !same(status.lastTemplate, cluster.status?.lastTemplate),
        isRefused: observed.refused !== undefined,
      }),
      ...(cluster.spec.paused ? [] : decision.autoRestore.actions),
      ...decision.serving.actions,
      ...(acts ? planAgreeingLabels(cluster, observed.pods, observed.children.client?.spec?.selector) : []),
      ...(isUpToDate(facts, decision) && status.operation === undefined
        ? planRevisionLabels(observed.pods, observed.children.statefulSet)
        : []),
    ],
    operatorUpdate: acts ? decision.update.operatorUpdate : undefined,
    healthChangesAt: changesAt,
    requeueAfterMs: soonest(
      blocked?.recheck ? CLUSTER_RECHECK_MS : undefined,
      waitMs,
      work.recheckMs,
      decision.update.watches.recheckMs,
      decision.autoRestore.recheckMs,
      decision.serving.recheckMs,
      ...observed.pods.map((pod) => timeUntilStuck(pod, now)),
      nextExpiryMs(remembered.keptAside, now),
      isWaking ? WAKES_MS : undefined,
      isReopening ? REOPENS_MS : undefined,
    ),
  };
}

const isUpToDate = ({ formed }: ClusterFacts, { acts, update }: Decision): boolean =>
  acts && formed && update.outdated.length === 0;

interface Unordered {
  readonly owners: readonly ClusterAction[];
  readonly marks: readonly ClusterAction[];
  readonly status: readonly ClusterAction[];
  readonly objects: readonly ClusterAction[];
  readonly events: readonly ClusterAction[];
  readonly steps: readonly ClusterAction[];
  readonly isFormedNow: boolean;
  /** Other data take the place of the members' data from now on. */
  readonly isReplaced: boolean;
  /** The operator has just chosen the first data. Once members exist, no later plan could record that. */
  readonly isChosenNow: boolean;
  /** `status.lastTemplate` changes. Once the StatefulSet has the new template, no later plan could record the old. */
  readonly isSavedNow: boolean;
  /** The API server refused one of the cluster's objects at the last try. */
  readonly isRefused: boolean;
}

/**
 * The one place that decides the order of actions. Each disk has to say whose data it holds, and the status that the
 * cluster has formed, before the configuration no longer says "new": from then on an empty disk means a lost member. An
 * operation is recorded before it begins, and so is that the data are replaced: the write of the status is refused if
 * the restore has given that up. Otherwise objects come first: a cluster that is being created has nothing to lose, and
 * must not wait for its status. After a refusal the status comes first, because another refusal ends the run.
 */
function inOrder({
  owners,
  marks,
  status,
  objects,
  events,
  steps,
  isFormedNow,
  isReplaced,
  isChosenNow,
  isSavedNow,
  isRefused,
}: Unordered): ClusterAction[] {
  if (isRefused) return [...status, ...events, ...owners, ...marks, ...objects, ...steps];
  const recordedFirst = isFormedNow || isReplaced || isChosenNow || isSavedNow || steps.length > 0;
  const middle = recordedFirst ? [...status, ...objects] : [...objects, ...status];
  return [...owners, ...marks, ...middle, ...events, ...steps];
}

function soonest(...waits: readonly (number | undefined)[]): number | undefined {
  const known = waits.filter((wait) => wait !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}

/** What the status says of replaced data from now on, and which of these the members are told to keep. */
function remember(
  { cluster, children, replacers, clockAheadMs }: ClusterObserved,
  facts: ClusterFacts,
  { acts }: Decision,
  now: Date,
) {
  // Once the status says so, the restore relies on it that the members get the new data.
  const lineage = acts ? facts.lineage?.number : cluster.status?.lineage;
  const config = profileOf(cluster.spec.engine.type).readConfig(children.config?.data ?? {});
  const input = { cluster, lineage, configured: config, clockAheadMs, restores: [], recoveries: [], ...replacers };
  const remembered = { lineage, keptAside: keptAside(input, now), pastRestores: pastRestores(input) };
  return { remembered, keepAside: keepingOrder(input, remembered.keptAside) };
}

function statusOf(
  observed: ClusterObserved,
  facts: ClusterFacts,
  decision: Decision,
  remembered: Pick<StatusInput, 'lineage' | 'keptAside' | 'pastRestores'>,
  now: Date,
): StatusReport {
  const { members, size, formed } = facts;
  const { acts, blocked, loss, membership, update, work } = decision;
  return clusterStatus({
    observed,
    members,
    size,
    formed,
    voters: membership.voters,
    strangers: membership.strangers,
    outdated: acts ? update.outdated : [],
    blocked,
    waiting: work.waiting,
    autoRestore: decision.autoRestore.record,
    firstStart: decision.autoRestore.firstStart,
    hasExtra: decision.newDisks.extra !== undefined,
    operation: operationOf(observed, loss ? { step: work.step } : work, now),
    loss,
    operatorUpdate: acts ? update.operatorUpdate : undefined,
    lastTemplate: acts ? update.wayBack?.record : observed.cluster.status?.lastTemplate,
    openWatches: update.watches.record,
    ...remembered,
    now,
  });
}

/**
 * The lock from now on: another object's until that one ends, else the operator's own operation. Without a majority
 * that one cannot go on, and a RaftRecovery needs the lock.
 */
function operationOf(
  { cluster, holderEnded, waitsFor }: ClusterObserved,
  work: ClusterWork,
  now: Date,
): ClusterOperation | undefined {
  const old = cluster.status?.operation;
  const foreign = foreignLock(cluster, holderEnded) ?? work.passedLock;
  if (foreign) return foreign;
  if (work.operation === undefined) return undefined;
  const { type, message = `${type} is in progress` } = work.operation;
  const waits = waitsFor === undefined || work.step === undefined ? '' : `; waits: ${waitsFor}`;
  // Each member's new disk has a deadline of its own.
  const isNext = type === 'ReplaceMember' && old?.member !== work.operation.member;
  const goesOn = old !== undefined && old.holder === undefined && old.type === type && !isNext;
  // The schema limits the message, and the last words of members can be longer.
  return {
    ...work.operation,
    message: upTo(1024, `${message}${waits}`),
    since: goesOn ? old.since : timestamp(now),
  };
}

/**
 * New members read in the configuration who the others are, and that they may start on an empty disk. So it is written
 * before they start.
 */
function objectsOf(
  observed: ClusterObserved,
  facts: ClusterFacts,
  { membership, update, work, bypass }: Decision,
  keepAside: ClusterInput['keepAside'],
): ClusterObjects {
  const kept = update.keepsTemplate ? observed.children.statefulSet?.spec.template : undefined;
  const comes = newcomersOf(work.step);
  const names = facts.formed ? (membership.names ?? namesWithoutLeader(observed, facts)) : undefined;
  const input = objectsInput({ ...observed, cluster: withVersion(observed.cluster, update.firstVersion) }, facts);
  const goes = observed.disks
    .filter(({ metadata }) => (ordinalOf(observed.cluster.metadata.name, metadata.name, `${DISK}-`) ?? 0) >= facts.size)
    .every((disk) => mayGo(disk, membership.marks.find((mark) => mark.disk === disk.metadata.name)?.member));
  return clusterObjects({
    ...input,
    keepAside,
    shrinks: input.shrinks && goes && bypass === undefined,
    names: names && [...names, ...comes],
    joining: [...membership.joining, ...comes],
    isMet: facts.members.some(({ pod }) => pod !== undefined) && update.outdated.length === 0,
    keptTemplate: update.wayBack?.refused ? JSON.parse(update.wayBack.saved) : kept,
    lastTemplate: update.wayBack?.saved,
  });
}

/**
 * A list without a leader may be behind, so it takes no name out of the configuration. But it adds those that a
 * rollback of Kubernetes has taken out: these members get pods, and one that does not find its name cannot even report
 * that its disk is empty.
 */
function namesWithoutLeader({ cluster, children }: ClusterObserved, { heardOf }: ClusterFacts): string[] | undefined {
  const { members } = profileOf(cluster.spec.engine.type).readConfig(children.config?.data ?? {});
  return members && [...new Set([...members, ...heardOf])];
}

function withVersion(cluster: Live<RaftCluster>, version: string | undefined): Live<RaftCluster> {
  const { spec } = cluster;
  return version === undefined ? cluster : { ...cluster, spec: { ...spec, engine: { ...spec.engine, version } } };
}

function applies(
  { cluster: { metadata }, children, awaitsUsers }: ClusterObserved,
  objects: ClusterObjects,
  { bypass }: Decision,
): ClusterAction[] {
  return PARTS.flatMap((part): ClusterAction[] => {
    const there = children[part];
    const object = objects[part];
    if (part === 'client' && awaitsUsers)
      return there ? [{ kind: 'apply', part, object: shutService(objects.client) }] : [];
    // Spec has fields that this operator does not know. They may let fewer clients in, so the existing policy stays.
    if (part === 'networkPolicy' && there && metadata.unknownFields !== undefined) return [];
    if (object === undefined)
      return there ? [{ kind: 'withdraw', part, name: there.metadata.name, uid: there.metadata.uid }] : [];
    // The learners stay on the list, and keep their disks.
    if (part === 'statefulSet' && bypass)
      return [
        {
          kind: 'apply',
          part,
          object: { ...object, spec: { ...objects.statefulSet.spec, replicas: bypass.replicas } },
        },
      ];
    const { replicas = 0 } = objects.statefulSet.spec;
    // Hibernation (0 replicas) is no shrinking: it keeps every member and every disk.
    if (part === 'statefulSet' && replicas > 0 && (children.statefulSet?.spec.replicas ?? 0) > replicas)
      return [{ kind: 'shrink', object, replicas }];
    return [{ kind: 'apply', part, object }];
  });
}

/**
 * Deletes claims that an earlier StatefulSet or cluster left without a volume. What they wait for, such as a
 * StorageClass, may never come.
 */
function unbound({ cluster, children, disks }: ClusterObserved): ClusterAction[] {
  if (children.statefulSet !== undefined) return [];
  return disks
    .filter((disk) => isDisk(cluster, disk.metadata.name) && isBlank(disk))
    .map(({ metadata: { name, uid, resourceVersion } }) => ({ kind: 'dropClaim', name, uid, resourceVersion }));
}

/** Deletes the disk of an extra member that a majority has removed, whatever `retention` says: no user asked for it. */
function extraDisks({ cluster, children, disks }: ClusterObserved, { size, list }: ClusterFacts): ClusterAction[] {
  const running = children.statefulSet?.spec.replicas;
  if (list === undefined || running === undefined || cluster.status?.keptAside?.length) return [];
  const inUse = diskNames(cluster.metadata.name, Math.max(size, running, cluster.spec.replicas));
  const hasLeft = (disk: Live<PersistentVolumeClaim>) => isExtraDisk(disk) && readMemberOnDisk(disk)?.as === 'left';
  return disks
    .filter(({ metadata }) => isDisk(cluster, metadata.name) && !inUse.includes(metadata.name))
    .filter((disk) => disk.metadata.deletionTimestamp === undefined && (hasLeft(disk) || isBlank(disk)))
    .map(({ metadata: { name, uid, resourceVersion } }) => ({ kind: 'dropClaim', name, uid, resourceVersion }));
}

/** Also done while the cluster is blocked for other reasons: a user who deletes it next means what spec says now. */
function owners({ cluster, disks }: ClusterObserved, { ownership }: ClusterFacts): ClusterAction[] {
  if (ownership.blocked !== undefined || cluster.spec.paused) return [];
  return diskOwners(cluster, disks, ownership.token).map((disk) => ({ kind: 'ownDisk', ...disk }));
}

/**
 * The annotations that disks still lack. A claim without a volume holds no data to mark. To write to it now would
 * conflict with Kubernetes' own writes. Kubernetes then tries again so late that the kubelet finds the claim unbound,
 * and waits ten seconds more.
 */
function marks(
  { cluster, disks, children, replacers }: ClusterObserved,
  { ownership: { token }, lineage, members }: ClusterFacts,
  { membership: { marks: known }, newDisks: { extra } }: Decision,
  past: StatusInput['pastRestores'] = [],
): ClusterAction[] {
  const restores = buildRestoresNote(disks, [...findFirstRestore(cluster, replacers?.restores), ...past]);
  const born = bornWith(children.statefulSet);
  const regular = diskNames(cluster.metadata.name, cluster.spec.replicas);
  return disks
    .filter(({ metadata }) => isDisk(cluster, metadata.name) && metadata.deletionTimestamp === undefined)
    .flatMap((claim): ClusterAction[] => {
      const { name, uid, annotations, resourceVersion: seen } = claim.metadata;
      const outdated = findOutdatedMark(cluster, born, claim);
      const isNews = outdated !== annotations?.[OUTDATED];
      if (claim.status?.phase === 'Pending' && !isNews) return [];
      const wasExtra = isExtraDisk(claim);
      const isExtra = !regular.includes(name) && (wasExtra || name === extra?.disk?.metadata.name);
      const { member, resourceVersion = isNews ? seen : undefined } = known.find(({ disk }) => disk === name) ?? {};
      const kept = Object.keys(KEPT).every((name) => annotations?.[name] !== undefined);
      const version = buildVersionNote(
        cluster,
        profileOf(cluster.spec.engine.type),
        members,
        annotations?.[DATA_VERSION],
      );
      const user = members.find((candidate) => diskOf(candidate.name) === name);
      const served = buildServedNote(cluster, user, annotations?.[SERVED_WITH]);
      const added: Record<string, string | null> = {
        ...(isNews && { [OUTDATED]: outdated ?? null }),
        ...(isExtra !== wasExtra && { [EXTRA]: isExtra ? 'true' : null }),
        ...(kept ? {} : KEPT),
        ...(annotations?.[FORMED] === token ? {} : { [FORMED]: token }),
        ...(version !== undefined && { [DATA_VERSION]: version }),
        ...(served !== undefined && { [SERVED_WITH]: served }),
        ...(restores !== undefined && restores !== annotations?.[RESTORES] && { [RESTORES]: restores }),
        ...(member === undefined ? {} : { [MEMBER]: member, ...(lineage && { [LINEAGE]: String(lineage.number) }) }),
      };
      return Object.keys(added).length === 0
        ? []
        : [{ kind: 'markDisk', name, uid, annotations: added, ...(resourceVersion && { resourceVersion }) }];
    });
}

/** The events of this plan. `report`: set if its status is written. */
function planEvents(
  observed: ClusterObserved,
  { start, members }: ClusterFacts,
  { acts }: Decision,
  report: StatusReport | undefined,
  now: Date,
): EventInput[] {
  const { cluster, children, pods } = observed;
  const { metadata, status: before } = cluster;
  const creates = acts && children.statefulSet === undefined && pods.length === 0;
  return [
    ...(creates ? [createdEvent(members.length, start)] : []),
    ...(report && before?.observedGeneration !== metadata.generation ? engineWarnings(observed) : []),
    ...(report ? [...clusterEvents(before, report), ...reportDeadNodes(cluster, report.status, now)] : []),
  ];
}

/** Warnings about engine settings that are valid. Reported once for each change of spec. */
function engineWarnings({ cluster }: ClusterObserved): EventInput[] {
  const { engine } = cluster.spec;
  return profileOf(engine.type)
    .warnings(engine)
    .map((text) => warning('EngineWarning', 'ReadSpec', text));
}

function createdEvent(replicas: number, { archive }: Start): EventInput {
  const from = archive
    ? ` from archive ${archive.key}${archive.changes ? ` and its changes up to revision ${archive.until}` : ''}`
    : '';
  return note('Created', 'CreateMembers', `creating ${replicas} member${replicas === 1 ? '' : 's'}${from}`);
}

/** The disks of this very cluster whose owners are not what `spec.storage.retention.whenDeleted` asks for. */
export function diskOwners(
  cluster: Live<RaftCluster>,
  disks: readonly Live<PersistentVolumeClaim>[],
  token: string,
): DiskOwners[] {
  const goes = cluster.spec.storage.retention.whenDeleted === 'Delete';
  const { controller: _, blockOwnerDeletion: __, ...owner } = ownedBy(cluster);
  return disks
    .filter(({ metadata }) => isDisk(cluster, metadata.name) && metadata.deletionTimestamp === undefined)
    .filter(({ metadata }) => metadata.annotations?.[TOKEN] === token)
    .flatMap(({ metadata: { name, uid, resourceVersion, ownerReferences = [] } }) => {
      const others = ownerReferences.filter((other) => other.uid !== owner.uid);
      if (goes === others.length < ownerReferences.length) return [];
      return { name, uid, resourceVersion, ownerReferences: goes ? [...others, owner] : others };
    });
}

/**
 * etcd's leader first hands over to another member. If that one ends as well, the leader waits for it for seven
 * seconds. Everything that clients were told is written is on the disks by then, so the leader can be killed.
 */
export const graceSeconds = 2;

/**
 * An etcd hands over and leaves within this time. So each leader finds a successor that still runs, and the last one
 * looks for none.
 */
export const etcdApartMs = 200;

/** Pods that all end together, and whose members therefore get less time than usual. */
function podsToEnd(observed: ClusterObserved, lineage: Lineage | undefined): EndPods[] {
  const { origin = {} } = lineage ?? {};
  const old = replaced(observed, lineage);
  const isOver = ({ metadata }: Live<Pod>) => metadata.deletionTimestamp !== undefined;
  // A cluster that is being recovered has no leader.
  const handsOver = observed.cluster.spec.engine.type === 'Etcd' && ('aside' in origin || 'archive' in origin);
  const running = old.filter((pod) => !isOver(pod));
  // Clients wait for the new pods, and the kubelet would take up to another second to remove these.
  const ended = old.filter((pod) => isOver(pod) && isSeenEnded(pod) && pod.metadata.deletionGracePeriodSeconds !== 0);
  return [
    ...ending(ended, 0),
    ...ending(running, graceSeconds, handsOver ? etcdApartMs : 0),
    ...ending(asleep(observed), graceSeconds),
  ];
}

function ending(all: readonly Live<Pod>[], graceSeconds: number, apartMs = 0): EndPods[] {
  const pods = all.map(({ metadata: { name, uid } }) => ({ name, uid }));
  return pods.length === 0 ? [] : [{ kind: 'endPods', pods, graceSeconds, apartMs }];
}

/**
 * The pods of members whose data are replaced. They go once the StatefulSet makes pods that have the new data. No
 * client writes meanwhile, so they need not wait for each other.
 */
function replaced({ children, pods }: ClusterObserved, lineage: Lineage | undefined): readonly Live<Pod>[] {
  return lineage && children.statefulSet && createsPodsOfLineage(children.statefulSet, lineage)
    ? superseded(pods, lineage)
    : [];
}

/**
 * Whether the pod's own kubelet has seen its member end, and will not start it again. The phase alone does not prove
 * that: Kubernetes also calls a pod failed whose node it has given up. Such a member may still run, and its pod is
 * never removed by force.
 */
function isSeenEnded(pod: Live<Pod>): boolean {
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  if (!podEnded(pod) || containerStatuses.length === 0) return false;
  return [...initContainerStatuses, ...containerStatuses].every(({ state }) => state?.terminated !== undefined);
}

/**
 * The pods of an etcd cluster that begins to hibernate. The StatefulSet deletes them with the time that their template
 * gives them. To delete them again makes it shorter.
 */
function asleep({ cluster, children, pods }: ClusterObserved): readonly Live<Pod>[] {
  const { replicas, engine } = cluster.spec;
  if (replicas > 0 || engine.type !== 'Etcd' || !children.statefulSet || !makesNone(children.statefulSet)) return [];
  return pods.filter(({ metadata }) => (metadata.deletionGracePeriodSeconds ?? graceSeconds + 1) > graceSeconds);
}

const makesNone = ({ metadata, spec, status }: Live<StatefulSet>): boolean =>
  spec.replicas === 0 && (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
