/**
 * The second half of a restore into an existing cluster. Clients are kept out, every member puts its data aside and makes the new ones, and
 * clients are let in again once all members have the same, right data. Each step is in the status before it is taken, so an operator that
 * has restarted continues from there. Pure.
 *
 * There is no way back but forward: to give a cluster its old data again is one more replacement. Revisions would fall otherwise, and
 * clients that watch would wait without a word.
 */

import type { RaftCluster, RaftClusterStatus } from '../../api/cluster.ts';
import { timestamp } from '../../api/conditions.ts';
import { type RaftRestore, type Replacement, targetName } from '../../api/restore.ts';
import { expiries } from '../../controllers/job-state.ts';
import {
  holdsLock,
  isAbandonRecorded,
  isGivenUp,
  lockedAgainst,
  recordAbandon,
  releaseLock,
  takeLock,
} from '../../controllers/lock.ts';
import { DISK } from '../../controllers/names.ts';
import { counted } from '../../controllers/units.ts';
import { quorumOf } from '../../engines/engine.ts';
import { profileOf } from '../../engines/register.ts';
import type { Live } from '../../kube/objects.ts';
import { raisedAbove } from '../../lineage.ts';
import { note } from '../../runtime/event-words.ts';
import type { Questions, ReplacedMember } from '../replacement/replaced-members.ts';
import type { RestoreFacts } from '../restore-status.ts';
import { planEnd, planProgress, planWait, restoreStatus } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';
import type { InPlaceObserved } from './in-place-types.ts';

/** What the answers of members are waited for. They wake the controller. */
const LOOK_AGAIN_MS = 1_000;
/** After this time the restore goes on without members that do not answer, if the others are a quorum. They join later. */
const ABSENT_MS = 10_000;
/** After this time without success the cluster is left as it was. */
const SHUT_MS = 30_000;
const TAKEN_UP_MS = 60_000;
/** After this time the cluster gets its old data back. */
const REPLACED_MS = 600_000;

/** The state that replaces the cluster's data. */
export interface Goal {
  readonly origin: NonNullable<NonNullable<Replacement['lineage']>['origin']>;
  /** The revision of that state, in the history that it is from. */
  readonly revision: number;
  readonly keys?: number;
  readonly hash?: string;
}

/** `goal`: absent if what the cluster was to hold is not known any more, such as when the restore that it undoes was deleted. */
export function planReplacement(observed: InPlaceObserved, goal: Goal | undefined, now: Date): RestorePlan {
  const { replacement } = observed.restore.status ?? {};
  const held = acquireLock(observed, now);
  if (held) return held;
  switch (replacement?.step) {
    case 'Shutting':
      return goal
        ? shutClientsOut(observed, replacement, goal, now)
        : abandon(observed, 'what the cluster was to hold is not known any more', now);
    case 'Replacing':
    case 'Returning':
      return awaitNewData(observed, replacement, now);
    case 'Comparing':
      return compareMembers(observed, replacement, now);
    case 'Opening':
      return letClientsIn(observed, replacement, goal, now);
    default:
      return recordStep(observed, { step: 'Shutting' }, 'clients are kept out', now);
  }
}

/** Records a step. It is taken in the reconciles after that. */
function recordStep(
  observed: InPlaceObserved,
  next: Omit<Replacement, 'since'>,
  message: string,
  now: Date,
  facts: RestoreFacts = {},
): RestorePlan {
  const replacement = { ...next, since: timestamp(now) };
  const plan = planProgress(observed, next.step, message, now, { ...facts, started: true, replacement });
  return { ...plan, requeueAfterMs: 1 };
}

function waitInStep(observed: InPlaceObserved, { step }: Replacement, message: string, now: Date): RestorePlan {
  return { ...planProgress(observed, step, message, now, {}), requeueAfterMs: LOOK_AGAIN_MS };
}

/** For how long the step has been underway. After a time without an operator, members first get the time to answer. */
function ageMs({ replaced }: InPlaceObserved, { since }: Replacement, now: Date): number {
  const { askedMs = 0 } = replaced ?? {};
  return askedMs < ABSENT_MS ? askedMs : now.getTime() - Date.parse(since);
}

/** Sorted: members come in any order, and each other message would be written to the status. */
const names = (members: readonly ReplacedMember[]) =>
  members
    .map(({ name }) => name)
    .sort()
    .join(', ');

/** What has to be done before anything else, so that this restore alone changes the cluster. Undefined: it does. */
function acquireLock(observed: InPlaceObserved, now: Date): RestorePlan | undefined {
  const { restore, target } = observed;
  if (holdsLock(target, restore)) return undefined;
  const operation = lockedAgainst(target, restore);
  if (operation === undefined) {
    const message = 'other data take the place of those of this cluster';
    return { actions: [takeLock(restore, { type: 'Restore', message }, now)], requeueAfterMs: 1 };
  }
  const message = `${operation.holder ?? `RaftCluster "${targetName(restore)}"`} is in progress (${operation.type}): the restore goes on after that`;
  return planWait(observed, 'WaitingForOperation', message, now);
}

/** All that clients were told is written must be in the data that are put aside. So the members first apply it, with nothing after it. */
function shutClientsOut(observed: InPlaceObserved, replacement: Replacement, goal: Goal, now: Date): RestorePlan {
  const { restore, target, replaced } = observed;
  const { lineage: current = 1 } = target?.status ?? {};
  const { members = [], shutCall } = replaced ?? {};
  const shut = members.filter(({ status }) => status?.isShut);
  const voters = Math.max(...members.map(({ status }) => status?.voters ?? 0), 1);
  const late = ageMs(observed, replacement, now);
  const enough = shut.length >= quorumOf(voters) && (shut.length === members.length || late >= ABSENT_MS);
  if (!enough) {
    const absent = members.filter((member) => !shut.includes(member));
    const why = shutCall?.error === undefined ? '' : `: ${shutCall.error}`;
    if (late < SHUT_MS) return waitInStep(observed, replacement, `clients are being kept out${why}`, now);
    return abandon(observed, `clients could not be kept out, because ${names(absent)} did not confirm it${why}`, now);
  }
  // Members compact their history at the request of clients, too, until they keep them out.
  const { aside, until } = goal.origin;
  if (aside !== undefined && aside === current) {
    const lacking = shut.find(({ data }) => data?.code === 'ENGINE_REVISION_UNAVAILABLE');
    if (lacking)
      return abandon(
        observed,
        `the history before revision ${until} was compacted meanwhile: ${lacking.data?.error}`,
        now,
      );
    if (shut.some(({ data }) => data?.hash === undefined))
      return late < REPLACED_MS
        ? waitInStep(observed, replacement, `the members are asked for their data at revision ${until}`, now)
        : abandon(observed, `the members did not tell what data they have at revision ${until}`, now);
    const contents = new Set(shut.map(({ data }) => data?.content));
    const isDoubtful = new Set(shut.map(({ data }) => data?.hash)).size > 1;
    if (isDoubtful && contents.has(undefined) && late < REPLACED_MS)
      return waitInStep(observed, replacement, `the members' data at revision ${until} are read`, now);
    if (isDoubtful && contents.size > 1)
      return abandon(observed, `the members hold different data at revision ${until}: restore an archive instead`, now);
  }
  const begin = shut.filter(({ name }) => mayHave(observed, name));
  const revision = Math.max(...shut.map(({ status }) => status?.revision ?? 0));
  const lineage = {
    number: current + 1,
    revision: raisedAbove(goal.revision, revision),
    members: begin.map(({ name }) => name),
    origin: goal.origin,
  };
  const before = { lineage: current, revision };
  const { recordsHash } = restore.status?.moment ?? {};
  const expectedHash =
    recordsHash === undefined || !target
      ? undefined
      : profileOf(target.spec.engine.type).raisedHash(recordsHash, lineage.revision);
  return recordStep(
    observed,
    { ...replacement, step: 'Replacing', lineage, before, ...(expectedHash === undefined ? {} : { expectedHash }) },
    `${names(begin)} start with the data of revision ${goal.revision}`,
    now,
    restore.status?.archive ? {} : { archive: { revision: goal.revision } },
  );
}

/** A volume that is newer than the restore to undo has none of the data of before. Its member joins the others. */
export function mayHave({ disks, undone }: Pick<InPlaceObserved, 'disks' | 'undone'>, member: string): boolean {
  const disk = disks.find(({ metadata }) => metadata.name === `${DISK}-${member}`);
  const { startTime } = undone?.status ?? {};
  return !disk || startTime === undefined || Date.parse(disk.metadata.creationTimestamp) <= Date.parse(startTime);
}

/** Nothing was replaced yet: clients are let in again, and the cluster is as it was. */
function abandon(observed: InPlaceObserved, failure: string, now: Date): RestorePlan {
  const { replacement } = observed.restore.status!;
  return recordStep(
    observed,
    { ...replacement, step: 'Opening', failure },
    `${failure}. Clients are let in again`,
    now,
  );
}

/**
 * Whether clients may be let in. The cluster's controller may be about to take up data that were given up. It writes the cluster's status
 * first, and is refused if that has changed. So the lock is written once more: then it either has taken them up, or never will.
 */
export function mayOpen(replacement: Replacement, status: RaftClusterStatus | undefined): boolean {
  return !isGivenUp(replacement) || isAbandonRecorded(status?.operation);
}

/** What the members are asked, and told to do, in the present step. */
export function questionsOf(restore: Live<RaftRestore>, target: Live<RaftCluster>): Questions | undefined {
  const { archive, replacement } = restore.status ?? {};
  if (replacement === undefined || !holdsLock(target, restore)) return undefined;
  const { step, since, lineage, expectedHash } = replacement;
  const moves = step === 'Shutting' || (step === 'Opening' && mayOpen(replacement, target.status));
  // Before members make an earlier state out of their own data, all must still have that one.
  const own = archive?.storeName === undefined ? archive?.revision : undefined;
  return {
    step: `${step} ${since}`,
    revision: step === 'Opening' ? undefined : (lineage?.revision ?? own),
    lineage: lineage?.number,
    expectedHash,
    move: moves ? step : undefined,
  };
}

/** The members that begin with the new data. */
function beginners({ replaced }: InPlaceObserved, { lineage }: Replacement): readonly ReplacedMember[] {
  return (replaced?.members ?? []).filter(({ name }) => lineage?.members?.includes(name));
}

/** Waits until the members have started with their new data. */
function awaitNewData(observed: InPlaceObserved, replacement: Replacement, now: Date): RestorePlan {
  const { target } = observed;
  const { lineage, before } = replacement;
  const all = beginners(observed, replacement);
  const there = all.filter(({ lineage: has, data }) => has === lineage?.number && data?.hash !== undefined);
  const late = ageMs(observed, replacement, now);
  const enough = there.length >= quorumOf(lineage?.members?.length ?? 1) && late >= 6 * ABSENT_MS;
  if (there.length === lineage?.members?.length || enough)
    return recordStep(observed, { ...replacement, step: 'Comparing' }, 'the data of the members are compared', now);
  const isTakenUp =
    target?.status?.lineage === lineage?.number || all.some(({ lineage: has }) => has === lineage?.number);
  if (!isTakenUp && late >= TAKEN_UP_MS && replacement.step === 'Replacing')
    return abandon(observed, `the cluster did not take up its new data: ${progressOf(observed)}`, now);
  if (late >= REPLACED_MS && replacement.step === 'Replacing' && before)
    return rollBack(observed, replacement, `${names(all.filter((one) => !there.includes(one)))} did not start`, now);
  const missing = all.filter((one) => !there.includes(one));
  return waitInStep(observed, replacement, `${names(missing) || 'the members'} start with the restored data`, now);
}

function progressOf({ target }: InPlaceObserved): string {
  return target?.status?.conditions?.find(({ type }) => type === 'Progressing')?.message ?? 'nothing is known of it';
}

function compareMembers(observed: InPlaceObserved, replacement: Replacement, now: Date): RestorePlan {
  const { expectedHash, failure, lineage } = replacement;
  const compared = beginners(observed, replacement).filter(({ data }) => data?.hash !== undefined);
  const [late, size] = [ageMs(observed, replacement, now), lineage?.members?.length ?? 1];
  // An operator that has just begun knows no hash yet.
  if (compared.length < (late < ABSENT_MS ? size : quorumOf(size))) {
    if (late < REPLACED_MS || failure !== undefined)
      return waitInStep(observed, replacement, 'the data of the members are compared', now);
    return rollBack(observed, replacement, 'the members did not tell what data they have', now);
  }
  const first = expectedHash ?? compared[0]?.data?.hash;
  const doubtful = compared.filter(({ data }) => data?.hash !== first);
  // An etcd that has started again may have another hash for the same data. So these are read whole before they count as different.
  if (doubtful.length > 0 && compared.some(({ data }) => data?.content === undefined) && late < REPLACED_MS)
    return waitInStep(
      observed,
      replacement,
      `the data of the members are read, because ${names(doubtful)} may differ`,
      now,
    );
  const { hash: verified } = observed.restore.status?.archive ?? {};
  const [{ data: { content = '' } = {} } = {}] = compared;
  const right = failure === undefined && verified?.length === content.length ? verified : content;
  const differs = doubtful.length === 0 ? [] : compared.filter(({ data }) => !data?.content || data.content !== right);
  if (differs.length === 0)
    return recordStep(
      observed,
      { ...replacement, step: 'Opening' },
      'the data of the members are equal. Clients are let in',
      now,
    );
  const words = `the data of ${names(differs)} differ from ${expectedHash === undefined ? `those of ${compared[0]?.name}` : 'what was verified'}`;
  // Both the new and the old data differ between the members. Only a person can tell what is right.
  if (failure !== undefined)
    return waitInStep(
      observed,
      replacement,
      `${failure}. Then the data of before were put back, and ${words}. Clients are kept out: restore a snapshot into a new cluster (spec.target.newCluster)`,
      now,
    );
  return rollBack(observed, replacement, words, now);
}

/** One more replacement, by the data that each member has put aside. */
function rollBack(
  observed: InPlaceObserved,
  { lineage, before }: Replacement,
  failure: string,
  now: Date,
): RestorePlan {
  const { number = 1, revision = 0, members } = lineage ?? {};
  const { lineage: aside, revision: until } = before!;
  const next = { number: number + 1, revision: raisedAbove(until, revision), members, origin: { aside, until } };
  return recordStep(
    observed,
    { step: 'Returning', failure, lineage: next, before },
    `${failure}. The members get their old data back`,
    now,
  );
}

function letClientsIn(
  observed: InPlaceObserved,
  replacement: Replacement,
  goal: Goal | undefined,
  now: Date,
): RestorePlan {
  const { restore, replaced, target } = observed;
  const { lineage, before, failure } = replacement;
  const isAsBefore = before === undefined || isGivenUp(replacement);
  if (failure !== undefined && isGivenUp(replacement)) {
    if (target?.status?.lineage === lineage?.number) return rollBack(observed, replacement, failure, now);
    if (!mayOpen(replacement, target?.status)) return { actions: [recordAbandon(restore, now)], requeueAfterMs: 1 };
  }
  if (!replaced?.takesWrites) {
    const why = replaced?.shutCall?.error === undefined ? '' : `: ${replaced.shutCall.error}`;
    return waitInStep(observed, replacement, `clients are let in again${why}`, now);
  }
  const release = releaseLock(target, restore);
  const name = targetName(restore);
  if (failure !== undefined) {
    const state = isAsBefore ? 'Its data are as they were' : 'It has the data again that it had before';
    const plan = planEnd(observed, 'Failed', `${failure}. RaftCluster "${name}" takes writes. ${state}`, now);
    return { actions: [...plan.actions, ...release] };
  }
  const hours = restore.spec.target.cluster?.undoHours ?? 24;
  const undoUntil = timestamp(new Date(now.getTime() + hours * 3_600_000));
  const revision = lineage?.revision ?? 0;
  const { keys, hash = '' } = goal ?? {};
  const restored = goal?.revision ?? lineage?.origin?.until;
  const what = keys === undefined ? 'the data' : `the ${counted(keys, 'key')}`;
  const message = `all ${lineage?.members?.length} members of RaftCluster "${name}" hold ${what} of revision ${restored}, which is revision ${revision} now, and take writes. What was there before (up to revision ${before?.revision}) stays on their volumes until ${undoUntil}. To have it back, create a RaftRestore with spec: {source: {undoOf: ${restore.metadata.name}}, target: {cluster: {name: ${name}}}}`;
  const status = restoreStatus(restore, [{ type: 'Complete', status: 'True', reason: 'Succeeded', message }], now, {
    completed: true,
    percent: 100,
    clusterName: name,
    replacement: { ...replacement, undoUntil },
    ...(keys === undefined ? {} : { restored: { revision, keys, hash } }),
  });
  return {
    actions: [
      { kind: 'status', status },
      { kind: 'event', event: note('RestoreCompleted', 'CompareData', message) },
      ...release,
      ...expiries(observed.jobs, now),
    ],
  };
}
