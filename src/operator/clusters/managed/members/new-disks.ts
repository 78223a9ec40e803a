/**
 * Gives members new disks. It has no state of its own: it asks membership.ts for one member more, and names those that
 * leave. Their places are filled like any that are missing.
 *
 * The rules that spread members do not count the extra member, so each member returns to an empty zone. A cluster of
 * one always needs the extra member. Continuous backup pauses while only that one serves. If a user takes the change
 * back, a member that has already left still needs a new disk.
 */

import { timestamp } from '../../../../api/timestamp.ts';
import { quantity } from '../../../../kube/quantity.ts';
import { giveUpKeptData } from '../../../health/outage-cures.ts';
import { limitsMs } from '../../../health/patience.ts';
import { lacksReadyStore } from '../../../health/related.ts';
import { planSnapshotFirst } from '../../../resources/backups/snapshot-first.ts';
import { advise } from '../../../resources/conditions/advice.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { isFromVelero, NO_EXTRA_MEMBER, REPLACE } from '../../../resources/labels.ts';
import { memberNames } from '../../../resources/names.ts';
import { memberPods } from '../../../resources/pods/pod-template-merge.ts';
import { obstacleOf, podReady } from '../../../resources/pods/pods.ts';
import { sizeMember } from '../../../resources/pods/sizing.ts';
import { foreignLock } from '../../../resources/replacement/lock.ts';
import { formatSize } from '../../../resources/words/units.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import type { ClusterWork } from '../cluster-step.ts';
import {
  bornWith,
  CLASS_RECHECK_MS,
  hasOtherMarks,
  hasStorageChanged,
  isAboveSpec,
  isDueToGo,
  isExtraDisk,
  isOrderedAway,
  RENEWAL_MESSAGE,
  readOrders,
  requestOf,
} from '../objects/disks.ts';
import { hasNode, type ListedMember, type MemberGoal, readMemberOnDisk, serves } from './listed-members.ts';
import { isHopeless, isStuck } from './quorum.ts';

/** A pod is unschedulable for a moment while its volume is made. */
const EXTRA_PATIENCE_MS = 60_000;
const MAX_RECHECK_MS = 3_600_000;

export interface NewDisks {
  readonly goal?: MemberGoal;
  /** The members that still have old disks. */
  readonly left: readonly string[];
  /** Those of them that a user has ordered away, and that cannot run. */
  readonly broken?: readonly string[];
  /** The extra member, while it is on the list. */
  readonly extra?: ListedMember | undefined;
  /** The member that the extra one stands in for, while its pod finds no node. */
  readonly unplaced?: ListedMember;
  /** What has to happen before the next member leaves, or why it cannot. */
  readonly before?: ClusterWork | undefined;
  /** A disk as spec says would be of no use, so repairs keep the StatefulSet's template. */
  readonly isUnusable?: boolean;
}

/** `listed`: empty while no member tells the list. */
export function planNewDisks(observed: ClusterObserved, listed: readonly ListedMember[], now: Date): NewDisks {
  const { cluster, children } = observed;
  const { replicas } = cluster.spec;
  const born = bornWith(children.statefulSet);
  // A learner's disk may still be that of the member before it.
  const isDue = ({ id, disk, observed: member }: ListedMember) =>
    disk !== undefined &&
    (disk.metadata.deletionTimestamp === undefined || member?.isClaimDeleted === true) &&
    (readMemberOnDisk(disk)?.memberId ?? id) === id &&
    isDueToGo(cluster, born, disk, now.getTime());
  const due = listed.filter((member) => member.ordinal < replicas && isDue(member));
  const left = due.map(({ name }) => name);
  const above = listed.find(({ ordinal }) => ordinal === replicas);
  const marked = isExtraDisk(above?.disk) ? above : undefined;
  const hasChanged = hasStorageChanged(cluster, born);
  if (listed.length === 0) return { left, isUnusable: hasChanged };
  if (marked && isOnlyKeeper(observed, marked))
    return { left, extra: marked, goal: { size: replicas + 1 }, before: { waiting: findKeptData(observed) } };
  const unplaced = listed.find((member) => member.ordinal < replicas && !due.includes(member) && findsNoNode(member));
  if (marked?.votes && unplaced && !hasChanged) {
    const makesRoom = mayFreePlace(observed, unplaced, now);
    if (makesRoom) return { left, extra: marked, goal: { size: replicas, makesRoom } };
    if (serves(marked) && listed.every((member) => member === unplaced || serves(member)))
      return { left, extra: marked, unplaced, goal: { size: replicas + 1 } };
  }
  if (due.length === 0 && !hasChanged) return { left, extra: marked, before: reportOrders(observed, now.getTime()) };
  // In a cluster of one, the extra member may have the only disk.
  const unusable = findUnusable(observed, marked ? [...due, marked] : due);
  if (unusable)
    return { left, extra: marked, isUnusable: true, before: { waiting: unusable, recheckMs: CLASS_RECHECK_MS } };
  const kept = due.length > 0 && findKeptData(observed);
  if (kept || due.length === 0)
    return { left, extra: marked, before: renewTemplate(observed) ?? (kept ? { waiting: kept } : undefined) };

  const before = renewTemplate(observed) ?? waitForTurn(observed, due);
  // Such a member is no copy, and no member can be added while it is down.
  const broken = due.filter(
    (member) => isOrderedAway(cluster, member.disk!, now.getTime()) && cannotRun(observed, member, now),
  );
  const isWithout = forgoesExtra(observed, due, now.getTime());
  const hasExtra = above
    ? !isDue(above) && (above.votes || !isWithout)
    : !isWithout && !before && !unplaced && due.some((member) => member.votes && !broken.includes(member));
  const size = replicas + Number(hasExtra);
  const leaving = { leaving: left, broken: broken.map(({ name }) => name), minCopies: replicas - Number(isWithout) };
  const goal = { size, ...(!before && leaving) };
  return { left, broken: leaving.broken, extra: hasExtra ? above : marked, before, goal };
}

/** The annotation holds for all new disks, or for those of the order whose time it has. */
function forgoesExtra({ cluster }: ClusterObserved, due: readonly ListedMember[], now: number): boolean {
  const { [NO_EXTRA_MEMBER]: value, ...orders } = cluster.metadata.annotations ?? {};
  if (cluster.spec.replicas === 1 || value === undefined) return false;
  const isMeant = ({ name, disk }: ListedMember) =>
    orders[REPLACE + name] === value && isOrderedAway(cluster, disk!, now);
  return value === 'true' || due.every(isMeant);
}

const findsNoNode = ({ votes, observed }: ListedMember): boolean =>
  !votes && observed?.pod !== undefined && !hasNode(observed.pod);

const patienceLeftMs = ({ observed }: ListedMember, now: Date): number =>
  observed?.pod ? Date.parse(observed.pod.metadata.creationTimestamp) + EXTRA_PATIENCE_MS - now.getTime() : 0;

/**
 * Unasked, the extra member gives up its copy only if that frees a place. The scheduler checks the rules of other pods
 * last, so a node that fails at these has room and a volume. The extra member's own volume may never be offered again.
 */
function mayFreePlace({ cluster, settings }: ClusterObserved, unplaced: ListedMember, now: Date): boolean {
  const { metadata, spec } = cluster;
  if (spec.replicas === 1 || patienceLeftMs(unplaced, now) > 0) return false;
  if (metadata.annotations?.[NO_EXTRA_MEMBER] === 'true') return true;
  const rules = memberPods(settings, spec).affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const why = obstacleOf(unplaced.observed!.pod!) ?? '';
  return spec.replicas > 2 && Boolean(rules?.length) && why.includes('existing pods anti-affinity rules');
}

function cannotRun({ cluster }: ClusterObserved, member: ListedMember, now: Date): boolean {
  const pod = member.observed?.pod;
  if (serves(member) || pod === undefined) return false;
  // The operator's own requests may have been lost, so the kubelet must agree. But the kubelet does not notice if
  // Velero has copied this volume last. While its log is longer than the leader's, etcd passes its probe and answers no
  // client.
  const hangs = member.observed?.state === 'Hung' && (!podReady(pod) || [pod, member.disk].some(isFromVelero));
  const { hungSince = '' } = cluster.status?.members?.find(({ name }) => name === member.name) ?? {};
  const hasHungForLong = now.getTime() - Date.parse(hungSince) >= limitsMs.hung;
  return hangs || hasHungForLong || member.observed?.isDiverged === true || isHopeless(pod) || isStuck(pod, now);
}

/** A restore came while the extra member was the only one. */
const isOnlyKeeper = ({ cluster }: ClusterObserved, { name }: ListedMember): boolean =>
  cluster.status?.keptAside?.some(({ members }) => members?.join() === name) ?? false;

const formatAnnotate = ({ cluster: { metadata } }: ClusterObserved, annotation: string): string =>
  `kubectl annotate raftcluster ${metadata.name} --namespace ${metadata.namespace} --overwrite ${annotation}`;

/** Orders that have no effect, or none yet. */
function reportOrders(observed: ClusterObserved, now: number): ClusterWork | undefined {
  const { cluster } = observed;
  const orders = readOrders(cluster);
  const wrong = orders.find(({ time }) => Number.isNaN(time));
  if (wrong) {
    const { name, namespace } = cluster.metadata;
    const [cure, command] = memberNames(name, cluster.spec.replicas).includes(wrong.member)
      ? [
          'its value is no valid time of the form YYYY-MM-DDThh:mm:ssZ. To replace the member now',
          `kubectl raftsman replace ${name} ${wrong.member} --namespace ${namespace}`,
        ]
      : ['it names no member. To remove it', formatAnnotate(observed, `${REPLACE}${wrong.member}-`)];
    const words = `the annotation ${REPLACE}${wrong.member} has no effect, since ${cure}`;
    return { waiting: { reason: 'ReplaceInvalid', ...advise(words, command) } };
  }
  const [next] = orders.filter(({ time }) => time > now).sort((a, b) => a.time - b.time);
  if (next === undefined) return undefined;
  const message = `${next.member} gets a new disk at ${timestamp(new Date(next.time))}`;
  return { waiting: { reason: 'ReplaceScheduled', message }, recheckMs: Math.min(next.time - now, MAX_RECHECK_MS) };
}

function findUnusable(
  { cluster, missingClasses, load }: ClusterObserved,
  leaving: readonly ListedMember[],
): Progress | undefined {
  const { size, storageClassName } = cluster.spec.storage;
  if (storageClassName !== undefined && missingClasses?.has(storageClassName))
    return {
      reason: 'StorageClassNotFound',
      message: `StorageClass "${storageClassName}" does not exist, so the members keep their disks: create it, or correct spec.storage.storageClassName (kubectl get storageclass lists them)`,
    };
  const { sizeBytes = 0 } = cluster.status ?? {};
  const needed = sizeMember(cluster.spec, { ...load, dataBytes: sizeBytes }).disk.bytes;
  const shrinks = leaving.some(({ disk }) => isAboveSpec(cluster, requestOf(disk!)));
  if (!shrinks || (quantity(size) ?? needed) >= needed) return undefined;
  return {
    reason: 'DiskTooSmall',
    message: `spec.storage.size is ${size}, but a member needs ${formatSize(needed)} for its data, snapshots and log. The members keep their disks: set a larger size, or compact the cluster`,
  };
}

function findKeptData(observed: ClusterObserved): Progress | undefined {
  const { keptAside = [] } = observed.cluster.status ?? {};
  if (keptAside.length === 0) return undefined;
  const ends = keptAside.map(({ until }) => until).sort();
  const until = ends.includes(undefined) ? 'you give those up' : ends.at(-1);
  const command = giveUpKeptData(observed.cluster);
  return {
    reason: 'DataKeptAside',
    ...advise(
      `the present disks have the data from before a restore or recovery (status.keptAside), so they stay until ${until}. To give up the undo now`,
      command,
    ),
  };
}

/** A StatefulSet's template for disks cannot change. */
function renewTemplate({ cluster, children: { statefulSet } }: ClusterObserved): ClusterWork | undefined {
  const operation = { type: 'ReplaceMember', message: RENEWAL_MESSAGE } as const;
  if (statefulSet === undefined || statefulSet.metadata.deletionTimestamp !== undefined) return { operation };
  const born = bornWith(statefulSet);
  const isOther = hasStorageChanged(cluster, born) || quantity(born?.size) !== quantity(cluster.spec.storage.size);
  return isOther || hasOtherMarks(cluster, born)
    ? { operation, step: { kind: 'renewStatefulSet', uid: statefulSet.metadata.uid } }
    : undefined;
}

/** The lock, and then the snapshot. */
function waitForTurn(observed: ClusterObserved, due: readonly ListedMember[]): ClusterWork | undefined {
  const { cluster, holderEnded, related } = observed;
  const lock = foreignLock(cluster, holderEnded);
  if (lock) return { waiting: { reason: 'Locked', message: `waits for ${lock.holder} (${lock.type})` } };
  // To stay on a claim that is being deleted is the greater risk.
  if (related && lacksReadyStore(cluster, related) && due.some((member) => member.observed?.isClaimDeleted))
    return undefined;
  const id = JSON.stringify([cluster.status?.lineage, readOrders(cluster)]);
  const first = planSnapshotFirst({ ...observed, quorum: true }, { id, title: 'the change of disks' });
  if (first.kind !== 'snapshot') return first.kind === 'failed' ? { waiting: first.waiting } : undefined;
  const { message, make } = first;
  return { operation: { type: 'ReplaceMember', message }, step: make && { kind: 'createSnapshot', snapshot: make } };
}

/** Presents the steps of the membership as one operation, with its progress. */
export function presentAsOne(
  observed: ClusterObserved,
  { goal, left, extra, unplaced }: NewDisks,
  work: ClusterWork,
  now: Date,
): ClusterWork {
  if (work.operation === undefined || (goal?.leaving === undefined && extra === undefined)) return work;
  const progress = left.length === 0 ? 'no old disk is left' : `still on old disks: ${left.join(', ')}`;
  const message = `${work.operation.message}; ${progress}`;
  const operation = { ...work.operation, type: 'ReplaceMember', message } as const;
  if (extra && unplaced && !work.step) return { ...work, operation, ...explainNoPlace(observed, unplaced, extra, now) };
  return { ...work, operation, ...(extra?.votes === false && !work.step && explainAbsence(observed, extra, now)) };
}

function explainAbsence(observed: ClusterObserved, extra: ListedMember, now: Date): ClusterWork {
  const { name, observed: member } = extra;
  const { pod, message } = member ?? {};
  if (pod ? !isHopeless(pod) : observed.refusedPods?.[name] === undefined) return {};
  const waitMs = patienceLeftMs(extra, now);
  if (waitMs > 0) return { recheckMs: waitMs };
  const cause = `the extra member ${name} does not start, so the others keep their disks: ${message}. Fix that, or take your change back`;
  const advice =
    observed.cluster.spec.replicas > 1
      ? advise(
          `${cause}. If only room for one more is missing, you can continue with one member fewer for a while`,
          formatAnnotate(observed, `${NO_EXTRA_MEMBER}=true`),
        )
      : advise(`${cause}. A cluster of one cannot continue without it`);
  return { waiting: { reason: 'NoExtraMember', ...advice } };
}

function explainNoPlace(observed: ClusterObserved, member: ListedMember, extra: ListedMember, now: Date): ClusterWork {
  const waitMs = patienceLeftMs(member, now);
  if (waitMs > 0) return { recheckMs: waitMs };
  const cause = `${member.name} finds no place for its new disk, so the extra member ${extra.name} stays: ${member.observed?.message}. Add a node or a volume`;
  const advice =
    observed.cluster.spec.replicas > 1
      ? advise(
          `${cause}. Or let ${extra.name} leave, and continue with one member fewer until its volume is wiped and offered again`,
          formatAnnotate(observed, `${NO_EXTRA_MEMBER}=true`),
        )
      : advise(cause);
  return { waiting: { reason: 'NoPlaceForMember', ...advice } };
}
