/** Decides what the operator does to a cluster now: one thing at a time, and nothing if the cluster is blocked. */

import type { QuorumLoss, RaftCluster } from '../../../api/cluster.ts';
import { keepsClientsOut, knowsLeader } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import { chooseChanges } from '../../health/changes-row.ts';
import { isSound, newestFirst } from '../../resources/backups/restorable.ts';
import type { UsersReport } from '../../resources/clients/users-state.ts';
import { isResting, type Progress, type ProgressReason } from '../../resources/conditions/progress-reasons.ts';
import { LEADER } from '../../resources/labels.ts';
import { listOddMembers } from '../../resources/members/odd-members.ts';
import { chooseSuccessor } from '../../resources/members/successor.ts';
import { hasUsedClaim } from '../../resources/members/used-claims.ts';
import { diskOf } from '../../resources/names.ts';
import { isBeingFilled, NAMESPACE_COPY } from '../../resources/pods/brought-back.ts';
import { findWrongUnits } from '../../resources/pods/wrong-units.ts';
import { foreignLock } from '../../resources/replacement/lock.ts';
import { type AutoRestorePlan, planAutoRestore } from './auto-restore/auto-restore-plan.ts';
import { type ClusterFacts, objectsInput } from './cluster-facts.ts';
import { withoutOldMarks } from './cluster-lineage.ts';
import type { ClusterObserved } from './cluster-observe.ts';
import type { Blocked, ClusterWork } from './cluster-step.ts';
import { type Bypass, findBypass, needsCure, passLearners, withCures } from './cures.ts';
import { planFirstServer, type Serving } from './first-archive-server.ts';
import type { MemberObserved } from './members/cluster-members.ts';
import { findHibernationBlock, withoutFatalRestart } from './members/deleted-claims.ts';
import { listMembers } from './members/listed-members.ts';
import { type MembershipPlan, newcomersOf, planMembership } from './members/membership.ts';
import { type NewDisks, planNewDisks, presentAsOne } from './members/new-disks.ts';
import { isFrozen, judgeQuorum, quorumLoss, unfit } from './members/quorum.ts';
import { withRemount } from './members/read-only-mount.ts';
import { foreignDisk, listKeptDisks } from './objects/cluster-ownership.ts';
import { bornWith, hasOtherMarks, planDisks } from './objects/disks.ts';
import { wantedOf } from './objects/member-template.ts';
import { planUpdate, type UpdateInput, type UpdatePlan } from './updates/cluster-update.ts';
import { readVersionNotes } from './updates/data-version.ts';
import { planEndOfWatches, type WatchesPlan } from './updates/end-watches.ts';
import { findMemoryTooSmall } from './updates/memory-change.ts';
import { planOutdatedTrust } from './updates/outdated-trust.ts';
import { findQuotaTooSmall } from './updates/quota-change.ts';
import { templateAnnotations } from './updates/template-revision.ts';
import { hasPendingChange, planWayBack } from './updates/way-back.ts';

/** How often to look again at something that no watch reports. */
export const CLUSTER_RECHECK_MS = 10_000;

export interface Decision {
  readonly autoRestore: AutoRestorePlan;
  readonly serving: Serving;
  readonly membership: MembershipPlan;
  readonly newDisks: NewDisks;
  readonly update: UpdatePlan & { readonly watches: WatchesPlan };
  /** The update goes ahead of the membership. */
  readonly bypass?: Bypass | undefined;
  /** Why the cluster cannot be made or changed at all. */
  readonly blocked?: Blocked;
  /** Whether objects are applied and steps taken: the cluster is neither blocked nor paused by spec. */
  readonly acts: boolean;
  /** The operation that is underway, its next step, or what it waits for. */
  readonly work: ClusterWork;
  /** A majority does not answer. */
  readonly loss?: QuorumLoss | undefined;
}

export function decide(observed: ClusterObserved, facts: ClusterFacts, now: Date): Decision {
  const { cluster, disks } = observed;
  const { members, list, clusterId, size, formed } = facts;
  const { maxLearners } = profileOf(cluster.spec.engine.type);
  const input = {
    cluster,
    members,
    list,
    clusterId,
    disks: withoutOldMarks(disks, facts.lineage),
    size,
    formed,
    maxLearners,
    now,
  };
  const isRunning = formed && cluster.spec.replicas > 0 && list !== undefined;
  const newDisks = planNewDisks(observed, isRunning ? listMembers(input, list) : [], now);
  const membership = planMembership({ ...input, goal: newDisks.goal });
  const passing = planPassingUpdate(observed, facts, membership, now);
  const { loss, update } = passing ?? planLossAndUpdate(observed, facts, membership, now);
  const autoRestore = planAutoRestore(observed, facts.ownership, now);
  const earlier = autoRestore.blocked ?? blockedBy(observed, facts, update);
  const serving = earlier || cluster.spec.paused ? { actions: [] } : planFirstServer(observed, facts, now);
  const blocked = earlier ?? serving.blocked;
  const acts = blocked === undefined && !cluster.spec.paused;
  const decision = { autoRestore, serving, membership, newDisks, update, bypass: passing?.bypass, blocked, acts, loss };
  if (!acts) return { ...decision, work: {} };
  const filling = awaitVolumes(observed);
  if (filling) return { ...decision, work: filling };
  const work = workOf(observed, facts, decision, now);
  const known = { voters: membership.voters, outdated: update.outdated };
  const whole = withRemount(observed, members, withCures(observed, facts, known, work, now), now);
  return { ...decision, work: withoutFatalRestart(members, membership.voters, whole) };
}

/** A new pod would start on a volume that is half filled, and Velero would wait for hours for the old one. */
function awaitVolumes({ pods }: ClusterObserved): ClusterWork | undefined {
  const names = pods.filter(isBeingFilled).map(({ metadata }) => metadata.name);
  if (names.length === 0) return undefined;
  return waiting(
    'AwaitingVolumes',
    `Velero still fills the volumes of ${names.sort().join(', ')}. The operator changes no member until it is done. If this lasts, check its restore: kubectl get podvolumerestores -A`,
  );
}

function planLossAndUpdate(observed: ClusterObserved, facts: ClusterFacts, membership: MembershipPlan, now: Date) {
  const loss = lossOf(observed, facts, membership, now);
  return { loss, update: updateOf(observed, facts, isFrozen(loss) || membership.hasForcedOutMember === true, now) };
}

/** An update that does not wait for learners. One that needs a snapshot or a downgrade first is no cure. */
function planPassingUpdate(observed: ClusterObserved, facts: ClusterFacts, membership: MembershipPlan, now: Date) {
  const bypass = membership.step ? undefined : findBypass(observed, facts, now);
  if (bypass === undefined) return undefined;
  const { loss, update } = planLossAndUpdate(observed, { ...facts, members: bypass.members }, membership, now);
  return update.operation && !update.keepsTemplate ? { loss, update, bypass } : undefined;
}

/** While the data are replaced, members come and go. What was known before stays. */
function lossOf(
  { cluster, pods, disks, replacement, snapshots, policies, lastHeard = () => new Map() }: ClusterObserved,
  { members, formed, ownership }: ClusterFacts,
  { voters, strangers: listed = [] }: MembershipPlan,
  now: Date,
): QuorumLoss | undefined {
  if (cluster.spec.replicas === 0 || ownership.blocked?.reason === NAMESPACE_COPY) return undefined;
  // These members will bring their data.
  if (pods.some(isBeingFilled)) return undefined;
  if (replacement?.lineage && judgeQuorum(members) !== 'serves') return cluster.status?.quorumLoss;
  const [newest] = snapshots.filter(isSound).sort(newestFirst);
  const storeName = newest && (chooseChanges(policies, now.getTime())?.store ?? newest.spec.storeName);
  const onUsedClaims = members.map(({ name }) => name).filter((name) => hasUsedClaim(disks, name));
  const strangers = listed.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  return quorumLoss({ cluster, members, formed, voters, strangers, storeName, onUsedClaims, heard: lastHeard, now });
}

function updateOf(observed: ClusterObserved, facts: ClusterFacts, isFrozen: boolean, now: Date): Decision['update'] {
  const { cluster, children, policies, settings, snapshots } = observed;
  const { members, leader, formed } = facts;
  const profile = profileOf(cluster.spec.engine.type);
  const kept = listKeptDisks(observed);
  const wanted = wantedOf(objectsInput(observed, facts), templateAnnotations(children.statefulSet));
  const input: UpdateInput = {
    cluster,
    members,
    statefulSet: children.statefulSet,
    wanted,
    profile,
    image: profile.image(cluster.spec.engine, settings),
    leader,
    formed,
    isFrozen,
    snapshots,
    policies,
    pace: observed.pace,
    wayBack: planWayBack(observed, facts, wanted),
    refused:
      findQuotaTooSmall(cluster, children.statefulSet, members) ??
      findFatalLimit(cluster, members) ??
      findMemoryTooSmall(observed),
    noted: formed && kept.length > 0 ? readVersionNotes(profile, kept) : undefined,
    replacesData: observed.replacement?.lineage !== undefined,
    now,
  };
  const plan = { ...planUpdate(input), watches: planEndOfWatches(input) };
  // A restore gives all members new pods at once. A change that does not work would stop all of them, so it waits.
  return observed.replacement?.isRestore && hasPendingChange(observed, facts) ? { ...plan, keepsTemplate: true } : plan;
}

function blockedBy(observed: ClusterObserved, facts: ClusterFacts, update: UpdatePlan): Blocked | undefined {
  const { cluster, tls } = observed;
  const { statefulSet } = observed.children;
  // A template from before the first start lacks the backup that was chosen since, so members would start empty with
  // it.
  const startsFirst = !facts.formed && statefulSet?.spec.replicas === 0 && cluster.spec.replicas > 0;
  return (
    facts.ownership.blocked ??
    facts.start.blocked ??
    findHibernationBlock(observed, facts) ??
    // It is not known yet which CAs members have to trust.
    (tls && tls.trust === undefined ? tls.report : undefined) ??
    (statefulSet === undefined || startsFirst ? update.refused : undefined)
  );
}

function workOf(
  observed: ClusterObserved,
  facts: ClusterFacts,
  { membership, newDisks, update, bypass, loss }: Omit<Decision, 'work'>,
  now: Date,
): ClusterWork {
  const { cluster, children, disks, foreignDisks, mayGrow = new Map(), users } = observed;
  const { members, size, formed } = facts;
  const restart = planOutdatedTrust(members, children.statefulSet, now);
  if (restart) return firstWork(observed, members, {}, [restart]);
  const sight = planSight(cluster, members, users);
  // An operator that cannot see the members does not act.
  if (sight.waiting ?? sight.recheckMs) return sight;
  const reopening = planReopening(observed, facts);
  if (reopening) return reopening;
  const renewable = !update.keepsTemplate && update.refused === undefined && !newDisks.isUnusable;
  const growth = planDisks({ cluster, disks, size, formed, statefulSet: children.statefulSet, renewable, mayGrow });
  const { before = {} } = newDisks;
  const renews = before.step?.kind === 'renewStatefulSet';
  // Ahead of the membership: a learner may wait for a disk that the old template never gives it.
  if (renews && renewable && !bypass) return firstWork(observed, members, {}, [before]);
  const marksFirst = growth.step?.kind === 'renewStatefulSet' && hasOtherMarks(cluster, bornWith(children.statefulSet));
  if (marksFirst && !bypass) return firstWork(observed, members, {}, [growth]);
  const ofDisks = renews
    ? waiting(
        'UpdateFirst',
        'members get new disks after the update that waits. To begin that now, set the annotation raftsman.dev/restart',
      )
    : before;
  const planned = presentAsOne(observed, newDisks, onOwnDisks(membership, foreignDisks), now);
  const ofMembers = {
    ...planned,
    ...planSoundLeader(cluster, facts, (planned.operation ?? update.operation ?? update.watches.operation)?.member),
  };
  // A wait that calls for no action must not hide one that does.
  const rests = ({ waiting }: ClusterWork) => Number(isResting(waiting?.reason));
  const safeUpdate = withoutFatalRestart(members, membership.voters, update);
  const watches = withoutFatalRestart(members, membership.voters, update.watches);
  // The update may wait for the very member that is to get a new disk.
  const isCure = members.some(
    ({ name, isClaimDeleted }) => newDisks.left.includes(name) && (isClaimDeleted || newDisks.broken?.includes(name)),
  );
  const changes = isCure ? [ofDisks, safeUpdate] : [safeUpdate, ofDisks];
  const others = [...changes, growth, watches, planLeader(cluster, facts, now)].sort((a, b) => rests(a) - rests(b));
  const first = bypass
    ? firstWork(observed, members, {}, [passLearners(observed, facts, bypass, update)])
    : firstWork(observed, members, ofMembers, others);
  if (loss && first.waiting?.reason === 'DiskCannotGrow')
    return { ...first, ...waiting('DiskCannotGrow', CANNOT_GROW) };
  const mayPass = first.step === undefined && !foreignLock(cluster, observed.holderEnded) && needsCure(observed);
  return mayPass && growth.step?.kind === 'growDisk' ? { ...first, step: growth.step } : first;
}

const CANNOT_GROW =
  'the volumes cannot grow, and no member gets a new one without a majority. Enlarge them by hand, or restore a backup into a new cluster with larger disks';

/**
 * A restore or recovery has ended while no majority could let clients in. The lock keeps the next one from shutting
 * them out meanwhile.
 */
function planReopening(
  { cluster, holderEnded }: ClusterObserved,
  { members, formed }: ClusterFacts,
): ClusterWork | undefined {
  const isShut = members.some(({ status }) => knowsLeader(status) && keepsClientsOut(status!));
  if (!formed || !isShut || foreignLock(cluster, holderEnded)) return undefined;
  const operation = { type: 'Restore', message: 'clients are let in again' } as const;
  return { operation, step: { kind: 'letClientsIn' }, recheckMs: 1_000 };
}

/** An update would stop a member that serves, and its new pod would never start. */
function findFatalLimit({ spec }: RaftCluster, members: readonly MemberObserved[]): Progress | undefined {
  const wrong = findWrongUnits(spec.podTemplate);
  if (!wrong?.isFatal || members.every(({ pod }) => pod === undefined)) return undefined;
  return { reason: 'WrongUnit', message: `${wrong.message}. Until then the members get no update` };
}

/**
 * Hands the lead to the member that a user has named. While a member is away, an election that fails could cost the
 * majority.
 */
function planLeader(
  cluster: ClusterObserved['cluster'],
  { members, leader, formed }: ClusterFacts,
  now: Date,
): ClusterWork {
  const wanted = members.find(({ name }) => name === cluster.metadata.annotations?.[LEADER]);
  if (wanted?.status === undefined || leader === undefined || wanted.name === leader) return {};
  if (listOddMembers(cluster).includes(wanted.name)) return {};
  if (members.some((member) => unfit(member, { cluster, members, leader, formed, now }))) return {};
  return { step: { kind: 'moveLeader', from: leader, to: wanted.name, toId: wanted.status.memberId } };
}

/** Takes the lead from a member whose data differ. `leaving` would hand the lead back. */
function planSoundLeader(cluster: RaftCluster, { members, leader }: ClusterFacts, leaving?: string): ClusterWork {
  const odd = listOddMembers(cluster);
  if (leader === undefined || !odd.includes(leader)) return {};
  const others = members.filter(({ name, state }) => state === 'Serving' && name !== leaving);
  const successor = chooseSuccessor(others, odd);
  if (successor?.status === undefined) return {};
  return { step: { kind: 'moveLeader', from: leader, to: successor.name, toId: successor.status.memberId } };
}

/** Adds no member whose disk exists already and is not this cluster's: the member would start on that disk. */
export function onOwnDisks(membership: ClusterWork, foreignDisks: readonly string[] = []): ClusterWork {
  const { step } = membership;
  const isForeign = (member: string) => foreignDisks.includes(diskOf(member));
  if (!newcomersOf(step).some(isForeign)) return membership;
  switch (step?.kind) {
    case 'addMember': {
      const { next: _, ...alone } = step;
      if (!isForeign(step.member)) return { ...membership, step: alone };
      const { step: __, operation: ___, ...rest } = membership;
      return { ...rest, waiting: foreignDisk([diskOf(step.member)]), recheckMs: CLUSTER_RECHECK_MS };
    }
    case 'promoteMember': {
      const { next: _, ...alone } = step;
      return { ...membership, step: alone };
    }
    default:
      return membership;
  }
}

/**
 * Picks the first work that is underway. Later work waits for it, with one exception: while the membership only waits,
 * a member that cannot start because of what it runs is replaced by one as spec says now. Work that is blocked does not
 * hold up later work, because that may fix what it waits for. No step is taken while another object holds the cluster's
 * lock, except that the cluster heals while keys are put back.
 */
export function firstWork(
  { cluster, holderEnded }: Pick<ClusterObserved, 'cluster' | 'holderEnded'>,
  members: readonly Pick<MemberObserved, 'name' | 'ready'>[],
  membership: ClusterWork,
  others: readonly ClusterWork[],
): ClusterWork {
  const all = [membership, ...others];
  const underway = all.find(({ operation, step }) => operation ?? step);
  const away = (pod: string) => members.some(({ name, ready }) => name === pod && !ready);
  const mended = others.find(({ step }) => step?.kind === 'replaceMember' && away(step.pod));
  const onlyWaits = membership.step === undefined || membership.step.kind === 'wakeLearner';
  const first: ClusterWork =
    underway === membership && onlyWaits && mended?.step !== undefined
      ? { ...membership, step: mended.step }
      : (underway ?? all.find(({ waiting }) => waiting) ?? {});
  const lock = foreignLock(cluster, holderEnded);
  if (lock === undefined || first.step === undefined) return first;
  const heals = first.step === mended?.step || (underway === membership && membership.operation?.type !== 'ScaleDown');
  if (lock.type === 'PutBack' && heals) return first;
  const { step: _, operation: __, ...waits } = first;
  return { ...waits, waiting: { reason: 'Locked', message: `waits for ${lock.holder} (${lock.type})` } };
}

/**
 * Kubernetes finds a dead pod ready for some seconds more, and for a minute if its node has died. Until then this is no
 * blindness.
 */
const UNSEEN_AFTER_MS = 60_000;

/**
 * Detects that the operator cannot see a cluster's members although they run. It then leaves them alone, and says what
 * would let it see them again.
 */
function planSight(cluster: RaftCluster, members: readonly MemberObserved[], users?: UsersReport): ClusterWork {
  const named = (some: readonly MemberObserved[]) => some.map(({ name }) => name).join(', ');
  const refusing = members.filter(({ refusal }) => refusal !== undefined);
  const [first] = refusing;
  if (first?.refusedCertificate)
    return waiting(
      'CertificateRefused',
      `the operator's certificate is not accepted by ${named(refusing)} (${first.refusal}), so the operator changes nothing there. Check the CAs in the Secrets of this cluster`,
    );
  if (first) {
    const reason = 'AuthenticationRequired';
    // The controller of users knows the command that fixes this.
    if (users?.reason === reason) return waiting(reason, users.message);
    return waiting(
      reason,
      `the operator is rejected by ${named(refusing)} (${first.refusal}), so it changes nothing there`,
    );
  }
  const unseen = members.filter(({ state }) => state === 'Unseen');
  const longestMs = Math.max(0, ...unseen.map(({ unseenMs = 0 }) => unseenMs));
  if (unseen.length === 0) return {};
  if (longestMs < UNSEEN_AFTER_MS) return { recheckMs: UNSEEN_AFTER_MS - longestMs };
  return waiting(
    'MembersUnseen',
    `Kubernetes finds ${named(unseen)} ready, but the operator cannot ask them (${unseen[0]!.message}), so it changes nothing there. Let the operator reach port ${profileOf(cluster.spec.engine.type).ports.client} of the pods of RaftCluster "${cluster.metadata.name}": check NetworkPolicies and certificates`,
  );
}

function waiting(reason: ProgressReason, message: string): ClusterWork {
  return { waiting: { reason, message } };
}
