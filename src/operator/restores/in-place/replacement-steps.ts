/** What the steps of a replacement share: how one is recorded, and the ways back. */

import { upTo } from '../../../api/conditions.ts';
import type { Replacement } from '../../../api/restore.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { raisedAbove } from '../../../base/lineage.ts';
import { quorumOf } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import type { ServerWait } from '../../archive-server/server-plan.ts';
import { hadNoData, type RestoreState, type StateName } from '../../resources/replacement/restore-state.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import type { WithCluster } from '../existing-cluster/existing-cluster.ts';
import { withSalt } from '../replacement/lineage-salt.ts';
import { beginningAt, countOwnRevisions, isGivenUp, type ReplacedMember } from '../replacement/replaced-members.ts';
import type { RestoreFacts } from '../restore-status.ts';
import { planProgress } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';
import { chooseRules } from './choose-rules.ts';
import type { Goal } from './goal.ts';
/** A restore that has begun. */
export interface Underway extends WithCluster {
  readonly replacement: Replacement;
  readonly state: RestoreState;
  /** For how long the step has been underway. */
  readonly ageMs: number;
  readonly now: Date;
  /** Why the archive server does not serve. */
  readonly serverWait?: ServerWait | undefined;
}

/** A step is not done yet. */
export interface Pending {
  /** What it waits for. */
  readonly message: string;
  /** What has failed if it has to wait beyond its deadline. */
  readonly failure: string;
  /** To wait does not help. */
  readonly isHopeless?: boolean;
}

/**
 * After this time the restore goes on without members that do not answer, if the others are a quorum. They join later.
 */
export const ABSENT_MS = 10_000;

/** Records a step. It is taken in the reconciles after that. */
export function recordStep(
  observed: WithCluster & { readonly now: Date },
  next: Omit<Replacement, 'since'> & { readonly state: StateName },
  message: string,
  facts: RestoreFacts = {},
): RestorePlan {
  const { now } = observed;
  const failure = next.failure === undefined ? {} : { failure: upTo(2048, next.failure) };
  const replacement = { ...withSalt(next, observed.restore, observed.target), ...failure, since: timestamp(now) };
  return {
    ...planProgress(observed, next.step, message, now, { ...facts, started: true, replacement }),
    requeueAfterMs: REQUEUE_NOW,
  };
}

/** Records another step of the same state. */
export const advance = (underway: Underway, changes: Partial<Replacement>, message: string, facts?: RestoreFacts) =>
  recordStep(underway, { ...underway.replacement, ...changes, state: underway.state.kind }, message, facts);

/**
 * `members`: those that start with the goal's data. `server`: the archive server, if no earlier step has recorded it.
 */
export function beginReplacing(
  observed: WithCluster & { readonly now: Date },
  goal: Goal,
  members: string[],
  before: NonNullable<Replacement['before']>,
  server?: string,
): RestorePlan {
  const { status } = observed.restore;
  const raised = raisedAbove(goal.revision, Math.max(before.revision, status?.archive?.highestRevision ?? 0));
  const { rules, backupUsers } = chooseRules(observed, goal);
  const logs = (observed.replaced?.members ?? []).map((member) => member.status);
  const lineage = {
    number: before.lineage + 1,
    ...beginningAt(raised, logs, observed.now),
    members,
    origin: goal.origin,
    ...rules,
  };
  const expected = expectHashAt(observed, raised);
  return recordStep(
    observed,
    {
      ...status?.replacement,
      ...(server && { server }),
      state: 'Restoring',
      step: 'Replacing',
      lineage,
      before,
      ...expected,
    },
    `${members.join(', ')} ${members.length === 1 ? 'starts' : 'start'} with the data of revision ${goal.revision}`,
    { backupUsers, ...(!status?.archive && { archive: { revision: goal.revision } }) },
  );
}

/** What members report for the restored data if they begin at this revision. Empty if the archive does not tell. */
export function expectHashAt({ restore, target }: WithCluster, revision: number): Pick<Replacement, 'expectedHash'> {
  const { recordsHash } = restore.status?.moment ?? restore.status?.archive ?? {};
  const { raisedHash } = profileOf(target.spec.engine.type);
  return recordsHash === undefined ? {} : { expectedHash: raisedHash(recordsHash, revision) };
}

/** Nothing was replaced yet: clients are let in again, and the cluster is as it was. */
export function abandon(underway: Underway, failure: string): RestorePlan {
  const { replacement } = underway;
  return recordStep(
    underway,
    { ...replacement, state: replacement.lineage ? 'Abandoned' : 'Cancelled', step: 'Opening', failure },
    `${failure}. Clients are let in again`,
  );
}

/**
 * One more replacement, by the data that each member has put aside. Their revision is raised above that of the failed
 * attempt.
 */
export function rollBack(underway: Underway, failure: string): RestorePlan {
  if (hadNoData(underway.replacement)) return revive(underway, failure);
  const { lineage, before } = underway.replacement;
  const { number = 1, revision = 0 } = lineage ?? {};
  const { lineage: aside, revision: until, members: all = lineage?.members } = before!;
  const members = all && withoutSilent(underway, all);
  const beginning = beginningAt(raisedAbove(until, revision), [lineage], underway.now);
  const next = { number: number + 1, ...beginning, members, origin: { aside, until } };
  const message = `${failure}. The members get their old data back`;
  return recordStep(
    underway,
    { state: 'RollingBack', step: 'Returning', failure, lineage: next, before, ...recordRestored(underway) },
    message,
  );
}

/**
 * The way back waits for no member that is given up. A write of a client that has ended the alarm is on a majority of
 * all, so the others must be enough that each majority of them has one of those members.
 */
function withoutSilent({ replaced }: Underway, all: readonly string[]): string[] {
  const others = all.filter(
    (name) => !replaced?.members.some((member) => member.name === name && isGivenUp(member, all)),
  );
  return others.length > 0 && quorumOf(others.length) + quorumOf(all.length) > all.length ? others : [...all];
}

/**
 * The last way back. The members start with their old folders as they left them, which needs no room, no store and no
 * alarm.
 */
export function revive(underway: Underway, failure: string): RestorePlan {
  const { lineage, before } = underway.replacement;
  const next = { number: lineage!.number + 1, origin: { untouched: before!.lineage } };
  const message = `${failure}. The members start with their old data as they left them`;
  return recordStep(
    underway,
    { state: 'FallingBack', step: 'Returning', failure, lineage: next, before, ...recordRestored(underway) },
    message,
  );
}

/** The first way back records the restored data, and later ones keep that record. */
function recordRestored({ replacement, state }: Underway): Pick<Replacement, 'returnsFrom'> {
  const { returnsFrom, lineage } = replacement;
  if (state.data === 'old' && state.kind !== 'Abandoned') return returnsFrom ? { returnsFrom } : {};
  return { returnsFrom: { lineage: lineage!.number, members: lineage!.members ?? [] } };
}

/**
 * A client may end the alarm just as the members leave the data of this restore for one more lineage
 * (comparing-members.ts). Only their disks then show it. They start with those data again, since every other way would
 * lose the client's writes.
 */
export function reviveDisarmed(underway: Underway): RestorePlan | undefined {
  const { lineage, before } = underway.replacement;
  const { aside = 0 } = lineage?.origin ?? {};
  const isDisarmed = listBeginners(underway).some(({ alarmVerdict }) => alarmVerdict?.kind === 'notShut');
  if (!isDisarmed || aside <= before!.lineage) return undefined;
  return reviveWritten(underway, aside, underway.state.failure);
}

/**
 * The same can happen on a way back, and the members then refuse to leave their data (settle-data.ts). If most of them
 * have left, no write was acknowledged, and the way back goes on. `isLastChance`: members that have not started yet
 * count as still having those data.
 */
export function reviveRefused(underway: Underway, isLastChance: boolean): RestorePlan | undefined {
  const { state, replacement } = underway;
  const { before, returnsFrom } = replacement;
  if (state.data === 'restored' || state.step === 'Opening' || hasTakenWrites(underway)) return undefined;
  const beginners = listBeginners(underway);
  const kept = Math.max(0, ...beginners.map(({ alarmVerdict }) => alarmVerdict?.keptLineage ?? 0));
  if (kept === 0) return undefined;
  // A stored status may lack `returnsFrom`.
  const isRestored = kept <= (returnsFrom?.lineage ?? before!.lineage + 1);
  const { members: names = namesOf(beginners) } = (kept === returnsFrom?.lineage ? returnsFrom : before) ?? {};
  const holders = names.filter((name) => {
    const { alarmVerdict, status, hasCrashed } = beginners.find((member) => member.name === name) ?? {};
    return alarmVerdict?.keptLineage === kept || (isLastChance && !status && !hasCrashed);
  });
  if (holders.length < quorumOf(names.length)) return undefined;
  return reviveWritten(underway, kept, isRestored ? undefined : state.failure);
}

/** Without `failure`, the restore ends as one whose members hold the restored data, and can be undone. */
function reviveWritten(underway: Underway, untouched: number, failure: string | undefined): RestorePlan {
  const { lineage, before } = underway.replacement;
  const next = { number: lineage!.number + 1, origin: { untouched } };
  const course =
    failure === undefined ? { state: 'KeepingWrites' as const } : { state: 'FallingBack' as const, failure };
  return recordStep(
    underway,
    { ...course, step: 'Returning', lineage: next, before, compared: 0 },
    'a client has ended the alarm, and may have written, so the members start with those data again',
  );
}

/** The members whose pods are of the lineage that is wanted now, and that begin it. */
export function listBeginners({ replaced, replacement: { lineage } }: Underway): readonly ReplacedMember[] {
  const members = replaced?.members ?? [];
  return members.filter(
    (member) => member.lineage === lineage?.number && (lineage.members?.includes(member.name) ?? true),
  );
}

/** After `etcdctl alarm disarm`. To take these data back would lose what clients were told is written. */
export function hasTakenWrites(underway: Underway): boolean {
  const { lineage } = underway.replacement;
  const { revision = Number.POSITIVE_INFINITY } = lineage ?? {};
  const isWritten = (present: number, member: ReplacedMember) =>
    present - countOwnRevisions(member, lineage) > revision;
  // Clients may reach a member that the operator cannot ask.
  return listBeginners(underway).some((member) => {
    const { status, isReady } = member;
    return status ? status.hasLeader && (!status.isShut || isWritten(status.revision, member)) : isReady;
  });
}

/** Sorted: members come in any order, and each other message would be written to the status. */
export const namesOf = (members: readonly ReplacedMember[]): string[] => members.map(({ name }) => name).sort();
