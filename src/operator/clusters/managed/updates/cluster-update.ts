/**
 * Picks the member that is replaced next by one that runs what spec says: one at a time, followers first, the leader
 * last and only once another member leads.
 */

import type { RaftSnapshotPolicy } from '../../../../api/policy.ts';
import type { RaftSnapshot } from '../../../../api/snapshot.ts';
import type { EventInput } from '../../../../kube/contract.ts';
import type { Pod, StatefulSet } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { RESTART, RESTORE_TEMPLATE, TEMPLATE, TRUST } from '../../../resources/labels.ts';
import { listOddMembers } from '../../../resources/members/odd-members.ts';
import { chooseAnySuccessor } from '../../../resources/members/successor.ts';
import { warning } from '../../../runtime/event-words.ts';
import type { ClusterWork } from '../cluster-step.ts';
import type { MemberObserved } from '../members/cluster-members.ts';
import { isAlive, isHopeless, isStuck, LOST_AFTER_MS, quorumLost, type UnfitMember, unfit } from '../members/quorum.ts';
import { type Noted, planFirstVersion } from './data-version.ts';
import type { OperatorUpdate } from './operator-update.ts';
import { endOf, hasBegun, progressOf, type TurnInput, turnOf } from './operator-update.ts';
import { isOfOtherRevision } from './revision-label.ts';
import { hasSameSettings, imageOf, outdated, templateAnnotations, type WantedTemplate } from './template-revision.ts';
import { planVersion, type VersionPlan, type VersionRules } from './version-change.ts';
import type { WayBack } from './way-back.ts';

export interface UpdateInput extends TurnInput {
  readonly profile: VersionRules;
  readonly statefulSet?: Live<StatefulSet>;
  readonly snapshots: readonly Live<RaftSnapshot>[];
  readonly policies: readonly Live<RaftSnapshotPolicy>[];
  /** A RaftRestore replaces the data of all members, so that all get new pods at once. */
  readonly replacesData?: boolean;
  /** Why members must not get what spec says, whatever its version. */
  readonly refused?: Progress | undefined;
  readonly wayBack?: WayBack | undefined;
  /** What the disks say of versions. Absent: no disk holds data. */
  readonly noted?: Noted | undefined;
}

export interface UpdatePlan extends ClusterWork {
  /** Members that do not run what spec says. */
  readonly outdated: readonly string[];
  /** Spec asks for a version or quota that the members must not get: nothing is created with it. */
  readonly refused?: Progress;
  /** The StatefulSet keeps its present template: a member that happens to restart must not get the new one yet. */
  readonly keepsTemplate?: boolean;
  /** The version with which the StatefulSet is created, in place of that of spec. */
  readonly firstVersion?: string;
  /** How far the cluster is with an update of the operator. */
  readonly operatorUpdate?: OperatorUpdate;
  readonly wayBack?: WayBack | undefined;
}

export function planUpdate(input: UpdateInput): UpdatePlan {
  const { cluster, wayBack, now } = input;
  const refused = wayBack?.refused;
  if (!refused) return { ...planForward(input), wayBack };
  // Kubernetes would refuse an update of the operator in other clusters too.
  const operatorUpdate = progressOf(cluster.status?.operatorUpdate, { waiting: refused }, now);
  return { outdated: [], keepsTemplate: true, refused, waiting: refused, operatorUpdate, wayBack };
}

function planForward(input: UpdateInput): UpdatePlan {
  const { cluster, members, formed, statefulSet, replacesData, isFrozen } = input;
  if (input.refused) return { outdated: [], keepsTemplate: true, refused: input.refused, waiting: input.refused };
  const isAsleep = replacesData || members.every(({ pod }) => pod === undefined);
  if (formed && statefulSet && isAsleep) return planAsleep(input, statefulSet);
  const all = members.filter(({ pod }) => pod && isOld(pod, input));
  const outdated = all.map(({ name }) => name);
  const version = versionOf(input, all);
  if (version.kind === 'refused')
    return { outdated, keepsTemplate: true, refused: version.waiting, waiting: version.waiting };
  const first = planFirstStart(input);
  if (first) return first;
  // Without a majority, only members that cannot start get what spec says now: it may be what they lack.
  const old = isFrozen ? all.filter(({ pod }) => isHopeless(pod!)) : all;
  if (isFrozen && old.length === 0) {
    // Users can still delete a pod to have it run what they ask for.
    const isRequested =
      version.kind === 'free' && !version.note && all.some(({ pod }) => !hasSameSettings(pod!, input.wanted));
    return { outdated, keepsTemplate: !isRequested, operatorUpdate: cluster.status?.operatorUpdate };
  }
  if (old.length === 0) {
    const plan = version.kind === 'free' ? planEnd(input) : planVersionStep(version);
    return { outdated, ...plan, operatorUpdate: endOf(input, plan) };
  }
  const turn = turnOf(input, old);
  if (turn.waiting) return { outdated, keepsTemplate: true, ...turn };
  // If the snapshot has failed, no member is touched. That says nothing about the update, and takes no other cluster's
  // turn.
  if (version.kind === 'failed') return { outdated, ...planVersionStep(version) };
  if (version.kind !== 'free') return { outdated, ...planVersionStep(version), operatorUpdate: turn.operatorUpdate };
  const events = version.note === undefined ? [] : [warning('NoSnapshot', 'TakeSnapshot', version.note)];
  const work = replaceNext(input, old, version.note, events);
  return { outdated, ...work, operatorUpdate: progressOf(turn.operatorUpdate, work, input.now) };
}

/** Undefined unless members are about to start on existing data, and must not do so with the version of spec. */
function planFirstStart(input: UpdateInput): UpdatePlan | undefined {
  const { cluster, profile, image, noted, statefulSet, members } = input;
  if (!noted || statefulSet || members.some(({ pod }) => pod)) return undefined;
  const { former, refused } = planFirstVersion(cluster, profile, image, noted);
  if (refused) return { outdated: [], refused, waiting: refused };
  return former === undefined ? undefined : { outdated: [], firstVersion: former };
}

/** What has to happen before any member gets another version. */
function planVersionStep(
  version: Extract<VersionPlan, { kind: 'failed' | 'snapshot' | 'downgrade' }>,
): Omit<UpdatePlan, 'outdated'> {
  switch (version.kind) {
    case 'failed':
      return { keepsTemplate: true, waiting: version.waiting };
    case 'snapshot': {
      const { message, make } = version;
      const step = make && ({ kind: 'createSnapshot', snapshot: make } as const);
      return { keepsTemplate: true, operation: { type: 'Update', message }, step };
    }
    case 'downgrade': {
      const { action, to, message } = version;
      const step = { kind: 'downgrade', action, to } as const;
      return { keepsTemplate: true, operation: { type: 'Update', message }, step, recheckMs: 1_000 };
    }
  }
}

/** An update ends only once the last replaced member has caught up: nothing else must begin before that. */
export function planEnd(input: UpdateInput): ClusterWork {
  const { operation, operatorUpdate } = input.cluster.status ?? {};
  // A compaction may have passed. Other clusters must not take an update for good that has broken the last member.
  const isUnderway = (operation?.type === 'Update' && operation.holder === undefined) || hasBegun(operatorUpdate);
  const waits = input.members.map((member) => unfit(member, input)).find((member) => member !== undefined);
  return isUnderway && waits ? waitFor(waits) : {};
}

/**
 * No member runs, as during hibernation, or all get new pods at once because their data are replaced. Members come back
 * with the version that they had, so that a snapshot can be taken before it changes. All other changes they get at
 * once.
 */
function planAsleep(input: UpdateInput, { spec }: Live<StatefulSet>): UpdatePlan {
  const image = imageOf(spec.template ?? {});
  const slept = { name: input.cluster.metadata.name, outdated: true, image };
  const version = planVersion({ ...input, quorum: false, members: [slept] });
  if (version.kind === 'refused')
    return { outdated: [], keepsTemplate: true, refused: version.waiting, waiting: version.waiting };
  const { spec: wanted, status } = input.cluster;
  const keepsTemplate = version.kind !== 'free' || version.note !== undefined;
  const asleep = { outdated: [], ...(keepsTemplate ? { keepsTemplate } : {}) };
  if (wanted.replicas === 0) return asleep;
  // A cluster of one looks the same while its member is being replaced. That is over only once the member serves.
  const { operation, operatorUpdate } = status ?? {};
  const isReplacing = operation?.type === 'Update' && operation.holder === undefined;
  return { ...asleep, operatorUpdate, ...(isReplacing ? { operation } : {}) };
}

function versionOf(input: UpdateInput, old: readonly MemberObserved[]): VersionPlan {
  return planVersion({
    ...input,
    quorum: !quorumLost(input),
    members: input.members.map((member) => {
      const image = member.pod && imageOf(member.pod);
      return {
        name: member.name,
        outdated: old.includes(member),
        version: member.status?.version,
        storageVersion: member.status?.storageVersion,
        image,
        since: member.pod?.metadata.creationTimestamp,
      };
    }),
  });
}

export function replaceNext(
  input: UpdateInput,
  old: readonly MemberObserved[],
  note: string | undefined,
  events: readonly EventInput[],
): ClusterWork {
  const { members, statefulSet, wanted, leader } = input;
  const left = `still to be replaced: ${old.map(({ name }) => name).join(', ')}${note === undefined ? '' : ` (${note})`}`;
  if (!hasTemplate(statefulSet, wanted)) return { operation: { type: 'Update', message: left } };
  const troubles = members.map((member) => unfit(member, input));
  const isGone = ({ member: { pod } }: UnfitMember) =>
    input.isFrozen === true && pod !== undefined && isStuck(pod, input.now);
  const away = troubles.find((member) => member?.kind === 'away' && !isGone(member));
  if (away) return waitFor(away, left);
  const next = firstOf(old, input);
  const hinders = hindrance(input, next, old, troubles);
  if (hinders) return waitFor(hinders, left);
  const operation = { type: 'Update', member: next.name, message: left } as const;
  const mayLead = members.length === 1 || !isAlive(next) || quorumLost(input);
  if (mayLead || next.name !== leader)
    return {
      operation,
      step: { kind: 'replaceMember', pod: next.name, uid: next.pod!.metadata.uid, mayLead },
      events,
    };
  const others = members
    .filter((member) => member !== next)
    .map((member) => ({ ...member, goesSoon: isOld(member.pod!, input) }));
  const successor = chooseAnySuccessor(others, listOddMembers(input.cluster));
  return {
    operation,
    step: { kind: 'moveLeader', from: next.name, to: successor.name, toId: successor.status!.memberId },
  };
}

/**
 * Members that do not serve go first, so that one which a bad template broke is the first to get the corrected one.
 * Then come followers, the highest ordinal first, and the leader last.
 */
function firstOf(old: readonly MemberObserved[], input: UpdateInput): MemberObserved {
  const rank = (member: MemberObserved) =>
    !isAlive(member) ? 0 : unfit(member, input) ? 1 : member.name === input.leader ? 3 : 2;
  return old.toSorted((a, b) => rank(a) - rank(b) || b.ordinal - a.ordinal)[0]!;
}

/**
 * Which other member keeps `next` from being replaced, if any. A member that serves is replaced only while all others
 * serve. One that does not serve is no loss, but waits for the members that were replaced before it: a bad template
 * stops after one member. Without a quorum, members cannot get ready before most of them are fixed: then only a
 * replaced member that cannot start holds up the next.
 */
function hindrance(
  input: UpdateInput,
  next: MemberObserved,
  old: readonly MemberObserved[],
  troubles: readonly (UnfitMember | undefined)[],
): UnfitMember | undefined {
  const others = troubles.filter((member) => member !== undefined).filter(({ member }) => member !== next);
  const replaced = others.filter(({ member }) => !old.includes(member));
  const broken = replaced.find(({ kind }) => kind === 'broken');
  if (broken) return broken;
  if (quorumLost(input)) return undefined;
  return replaced[0] ?? (isAlive(next) ? others[0] : undefined);
}

function waitFor({ member, kind, why }: UnfitMember, left?: string): ClusterWork {
  const obstacle = `${member.name}: ${why}`;
  const message = left === undefined ? `waits for ${obstacle}` : `${left}; waits for ${obstacle}`;
  const operation = { type: 'Update', member: member.name, message } as const;
  // No watch reports that a cluster has been without a quorum for long.
  const recheck = { recheckMs: LOST_AFTER_MS };
  // No spec brings a diverged member back.
  if (kind !== 'broken' || member.isDiverged) return { operation, ...recheck };
  const rest = left === undefined ? '' : `; the others stay as they are (${left})`;
  return {
    operation,
    waiting: {
      reason: 'MemberNotReady',
      message: `${member.name} was replaced and does not serve: ${why}${rest}. Correct spec, or change it back`,
    },
    ...recheck,
  };
}

/**
 * Whether the pod does not run what it should. If it does not start, any difference may be the reason, such as how its
 * image is pulled, or what runs before the member.
 */
function isOld(pod: Live<Pod>, { wanted, formed, statefulSet }: UpdateInput): boolean {
  return outdated(pod, wanted, formed) || (isOfOtherRevision(pod, statefulSet) && isHopeless(pod));
}

/** Whether the StatefulSet controller has seen the template: a member that is deleted now comes back with it. */
function hasTemplate(statefulSet: Live<StatefulSet> | undefined, { annotations }: WantedTemplate): boolean {
  const seen = statefulSet?.status?.observedGeneration;
  if (seen === undefined || seen !== statefulSet?.metadata.generation) return false;
  const has = templateAnnotations(statefulSet);
  return [TEMPLATE, RESTORE_TEMPLATE, TRUST, RESTART].every((name) => has[name] === annotations[name]);
}
