/**
 * Plans a cluster's membership: which member is added or removed next. Every step follows from the member list and from
 * spec, so that a change of mind midway needs no undoing.
 */

import type { RaftCluster } from '../../../../api/cluster.ts';
import { type Member, quorumOf } from '../../../../engines/engine.ts';
import { namedAs, pluginCommand } from '../../../health/cluster-state.ts';
import { formatCure, recovery } from '../../../health/outage-cures.ts';
import type { Progress, ProgressReason } from '../../../resources/conditions/progress-reasons.ts';
import { TEMPLATE } from '../../../resources/labels.ts';
import { listOddMembers } from '../../../resources/members/odd-members.ts';
import { chooseAnySuccessor } from '../../../resources/members/successor.ts';
import { diskOf, identityOf } from '../../../resources/names.ts';
import { podReady } from '../../../resources/pods/pods.ts';
import type { ClusterStep, ClusterWork } from '../cluster-step.ts';
import { isExtraDisk } from '../objects/disks.ts';
import type { MemberObserved } from './cluster-members.ts';
import {
  type DiskMark,
  holdsOwn,
  type ListedMember,
  leads,
  type MembershipInput,
  type MembershipView,
  readMemberOnDisk,
  serves,
  strangersIn,
  strangerWords,
  viewOf,
  waitsForNode,
  whyKept,
} from './listed-members.ts';
import { isStuck } from './quorum.ts';

export interface MembershipPlan extends ClusterWork {
  /** Disks whose member has just become known. This is recorded before the step. */
  readonly marks: readonly DiskMark[];
  /** The members that may start on an empty disk although the cluster has formed. */
  readonly joining: readonly string[];
  /** The members by name, lowest ordinal first; absent while the list is unknown. */
  readonly names?: readonly string[];
  /** Those of them that vote. */
  readonly voters?: readonly string[];
  /** Members on the list that do not belong to this RaftCluster. */
  readonly strangers?: readonly Member[];
  /**
   * Some members left without the consent of a majority, as after `--force-new-cluster`, and their disks are still
   * there.
   */
  readonly hasForcedOutMember?: boolean;
}

/** How soon a step that the cluster refused for now is tried again, in milliseconds. Costs no API request. */
export const STEP_RETRY_MS = 200;
/** No watch reports that a pod has outlived its time. */
const ENDING_MS = 10_000;

export function planMembership(input: MembershipInput): MembershipPlan {
  const { cluster, list, clusterId, formed } = input;
  if (!formed || cluster.spec.replicas === 0) return { marks: [], joining: [] };
  if (list === undefined || clusterId === undefined) return { marks: [], joining: [], ...leaderless(input) };
  const view = viewOf(input, list, clusterId);
  const strangers = strangersIn(cluster, list);
  const work = nextWork(view, strangers);
  const joining = view.learners.filter((member) => !member.started && !holdsOwn(view, member)).map(({ name }) => name);
  const names = view.listed.map(({ name }) => name);
  const voters = view.voters.map(({ name }) => name);
  const hasForcedOutMember = input.members.some(({ name }) => view.holds.get(diskOf(name))?.as === 'apart');
  const warnings = { ...(hasForcedOutMember && { hasForcedOutMember }), ...(strangers.length > 0 && { strangers }) };
  return { ...work, marks: view.marks, names, voters, joining, ...warnings };
}

/** The members that a step adds. The configuration that they start with is written before the step. */
export function newcomersOf(step: ClusterStep | undefined): string[] {
  switch (step?.kind) {
    case 'addMember':
      return [step.member, ...(step.next ? [step.next.member] : [])];
    case 'promoteMember':
      return step.next ? [step.next.member] : [];
    default:
      return [];
  }
}

/** No member that answers knows a leader, so the membership cannot change. */
function leaderless({
  cluster,
  members,
  size,
}: MembershipInput): ClusterWork & Pick<MembershipPlan, 'strangers' | 'voters'> {
  const [newest] = members
    .flatMap(({ status }) => (status && status.members.length > 0 ? [status] : []))
    .sort((a, b) => b.appliedIndex - a.appliedIndex);
  const votes = ({ name }: MemberObserved) =>
    newest?.members.some((member) => !member.isLearner && identityOf(cluster, member)?.name === name) ?? true;
  const voters = members.filter(votes);
  const strangers = strangersIn(cluster, newest?.members ?? []);
  const listing = {
    ...(newest && { voters: voters.map(({ name }) => name) }),
    ...(strangers.length > 0 && { strangers }),
  };
  const lost = voters.filter(({ state }) => state === 'Lost');
  const before = cluster.status?.operation;
  const changes =
    before?.holder === undefined && before && ['ScaleUp', 'ScaleDown', 'ReplaceMember'].includes(before.type);
  // Until a member says which members vote, those without data may be learners that never had any.
  const unsure = newest === undefined && (changes || members.some(({ state }) => state === 'Starting'));
  if (lost.length > 0 && voters.length - lost.length < quorumOf(voters.length) && !unsure)
    return { ...listing, waiting: dataLost(cluster, lost, voters.length) };
  if (changes) {
    const { type, member } = before;
    return { ...listing, operation: { type, member, message: 'waits until the members have a leader' } };
  }
  if (lost.length > 0 && !unsure)
    return { ...listing, ...waits('MemberLost', `${lostWords(lost)}: it is replaced once the others have a leader`) };
  const away = members.some(({ state, status }) => state !== 'Starting' && status?.leaderId === undefined);
  return size !== cluster.spec.replicas && away
    ? {
        ...listing,
        ...waits('QuorumLost', 'members cannot be added or removed: none of those that answer knows a leader'),
      }
    : listing;
}

/**
 * Too few members have their data to agree on new ones, and an empty disk must not make the cluster forget acknowledged
 * writes.
 */
function dataLost(cluster: RaftCluster, lost: readonly MemberObserved[], voters: number): Progress {
  if (lost.some(({ alarmVerdict }) => alarmVerdict?.kind === 'disarmed'))
    return {
      reason: 'QuorumLost',
      message: `members keep the data of a failed restore, because a client has ended its alarm and may have written. To go on with those data, ${formatCure(recovery(cluster))}`,
    };
  const what = `${lost.length} of ${voters} members have no usable data, so the others cannot replace them`;
  const next = `For the next step: ${pluginCommand('status', namedAs(cluster))}`;
  return { reason: 'DataLost', message: `${voters === 1 ? 'the only member has no usable data' : what}. ${next}` };
}

function lostWords(lost: readonly MemberObserved[]): string {
  return lost.map(({ name, message }) => `the data of ${name} are lost${message ? ` (${message})` : ''}`).join(', ');
}

function nextWork(view: MembershipView, strangers: readonly Member[]): ClusterWork {
  const { voters, good, missing, kept, surplus, learners, listed, input } = view;
  const lost = listed.filter(({ observed }) => observed?.state === 'Lost');
  if (strangers.length > 0) return waits('ForeignMember', strangers.map(strangerWords).join('; '));
  if (missing.length + kept.length + surplus.length + learners.length + lost.length === 0) return nextToLeave(view);
  // A learner that has got its vote but does not know it yet will know it in a moment. If it is cut off from the others
  // it never will, and can still be removed.
  const heard = voters.find((member) => member.observed?.state === 'Learning' && !surplus.includes(member));
  if (heard) {
    const operation = arrivalOf(view, heard.ordinal, heard.name, `${heard.name} votes now`);
    return { operation, recheckMs: STEP_RETRY_MS };
  }
  if (good.length < quorumOf(voters.length)) {
    const others = voters.length - lost.filter(({ votes }) => votes).length;
    if (lost.length > 0 && others < quorumOf(voters.length))
      return {
        waiting: dataLost(
          input.cluster,
          lost.flatMap(({ observed }) => observed ?? []),
          voters.length,
        ),
      };
    // A member that Kubernetes finds ready, and that does not answer the operator, may well be part of a quorum.
    const unseen = voters.some(({ observed }) => !observed?.status && observed?.pod && podReady(observed.pod));
    return waits(unseen ? 'MembersUnseen' : 'QuorumLost', `members cannot be added or removed: ${down(view, voters)}`);
  }
  // If fewer members than spec asks for would be left, no voter is removed before the missing member has joined. A
  // learner that has to go is removed first: it is in that member's way.
  const fills =
    missing.length + kept.length > 0 && listed.length <= input.cluster.spec.replicas && surplus[0]?.votes !== false;
  // The same holds until that member votes.
  const standsIn =
    surplus[0]?.votes && mayServe(surplus[0]) && learners.length > 0 && voters.length <= input.cluster.spec.replicas;
  const works = [
    ...renewals(view),
    replacement(view, lost),
    leavingAtOnce(view),
    learning(view),
    surplus.length > 0 && !fills && (!standsIn || input.goal?.makesRoom) ? scaleDown(view) : undefined,
    passing(view),
    learners[0] ? starting(view, learners[0]) : undefined,
    learners.length === 0 && missing[0] !== undefined ? arrival(view, missing[0]) : undefined,
    kept[0] && { waiting: kept[0] },
  ].filter((work) => work !== undefined);
  return works.find(({ step }) => step) ?? works[0] ?? {};
}

/** One lost request does not prove that a member holds no copy. */
const mayServe = (member: ListedMember): boolean =>
  serves(member) || (member.observed?.pod !== undefined && podReady(member.observed.pod));

function waits(reason: ProgressReason, message: string): { readonly waiting: Progress } {
  return { waiting: { reason, message } };
}

/** Which of these members do not serve, and why. */
function down({ good }: MembershipView, listed: readonly ListedMember[]): string {
  return listed
    .filter((member) => !good.includes(member))
    .map(({ name, observed }) => `${name} is ${wordOf(observed)}${observed?.message ? ` (${observed.message})` : ''}`)
    .join(', ');
}

function wordOf(observed: MemberObserved | undefined): string {
  return observed === undefined || observed.state === 'Serving' ? 'not seen' : observed.state.toLowerCase();
}

/** New disks for learners whose disks hold data of removed members. Disks of voters are never touched. */
function renewals(view: MembershipView): ClusterWork[] {
  return view.learners.flatMap((member) => renewal(view, member) ?? []);
}

function renewal(view: MembershipView, member: ListedMember): ClusterWork | undefined {
  const { clusterId, listed, holds, input } = view;
  const { name, ordinal, observed, disk } = member;
  const onDisk = holds.get(diskOf(name));
  if (!disk || onDisk === undefined) return undefined;
  const { metadata } = disk;
  const { memberId } = onDisk;
  // The disk is its own, even if it is marked as left: the member is still on the list.
  if (onDisk.clusterId === clusterId && memberId === member.id && onDisk.as !== 'apart') return undefined;
  const kept = whyKept(input.cluster, ordinal, clusterId, holds);
  if (kept) return { waiting: kept };
  if (listed.some(({ id }) => id === memberId))
    return waits(
      'DisksDiffer',
      `PersistentVolumeClaim "${metadata.name}" holds the data of member ${memberId}: delete it once that member serves, and ${name} can join`,
    );
  const operation = arrivalOf(view, ordinal, name, `the operator replaces the disk of ${name} with a new one`);
  const pod = observed?.pod?.metadata;
  if (metadata.deletionTimestamp !== undefined && (!pod || pod.deletionTimestamp !== undefined)) return { operation };
  // Before that, the disk must say that a majority removed its member. One that is being deleted gets no more marks.
  if (readMemberOnDisk(disk)?.as !== 'left' && metadata.deletionTimestamp === undefined)
    return { operation, recheckMs: STEP_RETRY_MS };
  return {
    operation,
    step: {
      kind: 'renewDisk',
      member: name,
      disk: metadata.name,
      uid: metadata.uid,
      resourceVersion: metadata.resourceVersion,
      clusterId,
      memberId,
      pod: pod && { name: pod.name, uid: pod.uid },
    },
    recheckMs: STEP_RETRY_MS,
  };
}

/**
 * Removes a member that has lost its data, once all others serve. Its place is then filled like any that is missing.
 */
function replacement(view: MembershipView, lost: readonly ListedMember[]): ClusterWork | undefined {
  const member = lost.find(({ votes }) => !votes) ?? lost[0];
  if (!member) return undefined;
  const { name, observed } = member;
  // Several lost members are replaced one after another: while a quorum serves, none of them is part of it.
  const others = view.voters.filter((voter) => !lost.includes(voter));
  if (member.votes && !others.every(serves))
    return waits(
      'MemberLost',
      `${lostWords(observed ? [observed] : [])}: it is replaced once all others serve, but ${down(view, others)}`,
    );
  const message = `the data of ${name} are lost: it is removed, and joins again as a new member`;
  return { operation: { type: 'ReplaceMember', member: name, message }, ...removal(member) };
}

/** A member that is to get a new disk, and holds no copy that counts. */
function leavingAtOnce({ listed, voters, input: { goal } }: MembershipView): ClusterWork | undefined {
  const { leaving = [], broken = [] } = goal ?? {};
  // A lost member waits for this one in turn.
  const isOut = ({ name, observed }: ListedMember) => broken.includes(name) || observed?.state === 'Lost';
  const othersServe = voters.every((voter) => serves(voter) || isOut(voter));
  const member = listed.find(({ name, votes }) =>
    votes ? othersServe && broken.includes(name) : leaving.includes(name),
  );
  return member && { operation: forNewDisk(member), ...removal(member) };
}

const forNewDisk = ({ name }: ListedMember) =>
  ({ type: 'ReplaceMember', member: name, message: `${name} leaves, and joins again on a new disk` }) as const;

/** All wanted members vote. Followers get their new disks first, and the leader last. */
function nextToLeave(view: MembershipView): ClusterWork {
  const { leaving = [], minCopies = 0 } = view.input.goal ?? {};
  const due = view.voters.filter(({ name }) => leaving.includes(name));
  const member = due.find((member) => !serves(member)) ?? due.findLast((member) => !leads(member)) ?? due[0];
  return member ? (leavingAtOnce(view) ?? handOver(view, member, forNewDisk(member), minCopies)) : {};
}

function scaleDown(view: MembershipView): ClusterWork {
  const member = view.surplus[0]!;
  const operation = { type: 'ScaleDown', member: member.name, message: `${member.name} leaves` } as const;
  const isExtra = member.votes && mayServe(member) && isExtraDisk(member.disk);
  const { cluster, goal } = view.input;
  const staying = view.voters.filter((voter) => voter !== member);
  const odd = listOddMembers(cluster).filter((name) => staying.some((voter) => voter.name === name));
  if (member.votes && odd.length > 0 && staying.length - odd.length < quorumOf(staying.length))
    return waits(
      'OddMemberStays',
      `${member.name} is not removed, since the data of ${odd.join(' and ')} differ: set spec.replicas back to ${view.voters.length}, and replace ${odd[0]} first`,
    );
  // A member that is to leave too could not be replaced.
  const doomed = staying.filter(
    ({ name, ordinal, observed }) =>
      observed?.isClaimDeleted && ordinal < cluster.spec.replicas && !goal?.leaving?.includes(name),
  );
  if (member.votes && !isExtra && doomed.length > 0 && staying.length - doomed.length < quorumOf(staying.length))
    return waits(
      'ClaimDeleted',
      `${member.name} is not removed, since the claim of ${doomed[0]!.name} is being deleted: replace that member first`,
    );
  return isExtra
    ? handOver(view, member, operation, cluster.spec.replicas - (goal?.makesRoom ? 1 : 0))
    : departure(view, member, operation);
}

type Departure = NonNullable<ClusterWork['operation']>;

/** A departure that waits until the others hold enough copies, and the Service has them. */
function handOver(view: MembershipView, member: ListedMember, operation: Departure, minCopies: number): ClusterWork {
  const others = view.voters.filter((voter) => voter !== member);
  const late = others.find(({ observed }) => !observed?.ready);
  if (others.some((peer) => !serves(peer) && peer.observed?.state !== 'Learning'))
    return waitForOthers(view, member, others);
  if (late === undefined) return departure(view, member, operation, minCopies);
  return {
    operation: { ...operation, member: late.name, message: `${late.name} is not ready yet` },
    recheckMs: STEP_RETRY_MS,
  };
}

const waitForOthers = (view: MembershipView, { name }: ListedMember, others: readonly ListedMember[]) =>
  waits('MemberDown', `${name} is not removed while a member that stays is down: ${down(view, others)}`);

function removal({ name: member, id }: ListedMember, minCopies?: number): Pick<ClusterWork, 'step' | 'recheckMs'> {
  return { step: { kind: 'removeMember', member, id, ...(minCopies && { minCopies }) }, recheckMs: STEP_RETRY_MS };
}

/**
 * Promotes a learner that answers, once it has caught up. The next learner is added right before that, because etcd
 * adds none for five seconds after a new voter.
 */
function learning(view: MembershipView): ClusterWork | undefined {
  const { learners, surplus, missing } = view;
  const member = learners.find((each) => {
    if (surplus.includes(each) || each.observed?.state !== 'Learning') return false;
    return each.observed.status?.memberId === each.id && holdsOwn(view, each);
  });
  if (!member) return undefined;
  const ordinal = missing[0];
  const follows = learners.length === 1 && ordinal !== undefined && takesTwo(view, [member]);
  return {
    operation: arrivalOf(
      view,
      member.ordinal,
      member.name,
      `${member.name} is a learner, and votes once it has caught up`,
    ),
    step: {
      kind: 'promoteMember',
      member: member.name,
      id: member.id,
      next: follows ? newcomer(view, ordinal) : undefined,
    },
    recheckMs: STEP_RETRY_MS,
  };
}

/**
 * Whether two members may learn at once. Learners cost no quorum, but all voters must serve, and their version must
 * take two. All must run the same template, too: a member that was told to take one learner would leave the second out
 * of its list, while the others take it in.
 */
function takesTwo({ voters, good, surplus, input }: MembershipView, learners: readonly ListedMember[]): boolean {
  const all = [...voters, ...learners];
  const versions = new Set(all.map(({ observed }) => observed?.status?.version ?? ''));
  const templates = new Set(all.map(({ observed }) => observed?.pod?.metadata.annotations?.[TEMPLATE]));
  const calm = good.length === voters.length && surplus.length === 0;
  return calm && versions.size === 1 && templates.size === 1 && input.maxLearners([...versions][0]!) > 1;
}

/**
 * A learner whose node is dead does not hold up a member whose pod has a node. Members that take two learners get that
 * one as well. Others get it instead, if the first has never started: one that has may have the only copy of older data
 * on its disk.
 */
function passing(view: MembershipView): ClusterWork | undefined {
  const { learners, missing, input } = view;
  const [first, second] = learners;
  const podAt = (ordinal: number) => input.members.find((member) => member.ordinal === ordinal)?.pod;
  const next = missing.find((ordinal) => {
    const pod = podAt(ordinal);
    return pod?.spec.nodeName !== undefined && !waitsForNode(pod);
  });
  const hasToWait = ({ observed }: ListedMember) => observed?.pod !== undefined && waitsForNode(observed.pod);
  if (first === undefined || next === undefined || !learners.every(hasToWait)) return undefined;
  if (second === undefined && takesTwo(view, [])) return arrival(view, next);
  // The operator itself deletes the pod of a new learner. If that cost the learner its place, two of them would take
  // turns for ever.
  const endsInTime = ({ observed }: ListedMember) =>
    observed?.pod?.metadata.deletionTimestamp !== undefined && !isStuck(observed.pod, input.now);
  const idle = learners.find((learner) => !learner.started && !endsInTime(learner));
  if (idle === undefined) return undefined;
  const { member } = newcomer(view, next);
  return { operation: arrivalOf(view, next, member, `${member} joins before ${idle.name}`), ...removal(idle) };
}

/** The member is listed, but has not begun to learn: its pod is starting, or does not exist yet. */
function starting(view: MembershipView, { name, ordinal, observed }: ListedMember): ClusterWork {
  const why = observed?.message ?? 'it has no pod yet';
  const operation = arrivalOf(view, ordinal, name, `${name} joins: ${why}`);
  if (observed?.pod?.metadata.deletionTimestamp !== undefined) return { operation, recheckMs: ENDING_MS };
  if (observed?.state !== 'Hung') return { operation };
  return { operation, step: { kind: 'wakeLearner', member: name }, recheckMs: STEP_RETRY_MS };
}

/**
 * A member that joins below a voter's ordinal replaces an earlier one. Not so while the cluster grows: of two that
 * learn at once, either may vote first.
 */
function arrivalOf({ input, voters }: MembershipView, ordinal: number, member: string, message: string) {
  const { operation } = input.cluster.status ?? {};
  const before = operation?.holder === undefined ? operation : undefined;
  const goesOn = before?.member === member && before.type === 'ReplaceMember';
  const between = before?.type !== 'ScaleUp' && voters.some((voter) => voter.ordinal > ordinal);
  return { type: goesOn || between ? 'ReplaceMember' : 'ScaleUp', member, message } as const;
}

function newcomer(
  { input, voters }: MembershipView,
  ordinal: number,
): { readonly member: string; readonly peerUrl: string } {
  const { name } = input.cluster.metadata;
  const member = `${name}-${ordinal}`;
  // Its address is like those of the other members: same scheme, domain and port.
  const { name: known = '', peerUrls = [] } = voters[0] ?? {};
  return { member, peerUrl: (peerUrls[0] ?? '').replace(known, member) };
}

function arrival(view: MembershipView, ordinal: number): ClusterWork {
  const { voters, good, missing, learners } = view;
  const { member, peerUrl } = newcomer(view, ordinal);
  if (good.length < voters.length)
    return waits('MemberDown', `${member} is not added while a member is down: ${down(view, voters)}`);
  const second = missing.find((each) => each !== ordinal);
  const next = second !== undefined && learners.length === 0 && takesTwo(view, []) ? newcomer(view, second) : undefined;
  const message = next ? `${member} and ${next.member} are added as learners` : `${member} is added as a learner`;
  return {
    operation: arrivalOf(view, ordinal, member, message),
    step: { kind: 'addMember', member, peerUrl, next },
    recheckMs: STEP_RETRY_MS,
  };
}

/** Removes a member. A leader first hands over. */
function departure(view: MembershipView, member: ListedMember, operation: Departure, minCopies?: number): ClusterWork {
  const { voters, input } = view;
  const others = voters.filter((voter) => voter !== member);
  // A member that is not part of the present quorum can always be removed. A leader is part of it, however slow.
  if (!serves(member) && !leads(member)) return { operation, ...removal(member, minCopies) };
  if (others.length === 0 || !others.every(serves)) return waitForOthers(view, member, others);
  if (!leads(member)) return { operation, ...removal(member, minCopies) };
  const successor = chooseAnySuccessor(
    others.map((peer) => ({
      ...peer,
      status: peer.observed?.status,
      goesSoon: peer.ordinal >= input.cluster.spec.replicas,
    })),
    listOddMembers(input.cluster),
  );
  return {
    operation: { ...operation, message: `${member.name} hands leadership over to ${successor.name}, and leaves` },
    step: { kind: 'moveLeader', from: member.name, to: successor.name, toId: successor.id },
    recheckMs: STEP_RETRY_MS,
  };
}
