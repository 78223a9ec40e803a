/** Plans what to do for a RaftCompaction, from what was observed. */

import {
  type AnyCluster,
  type ClusterOperation,
  hibernates,
  isExternal,
  productOf,
  quotaOf,
} from '../../api/cluster.ts';
import type { CompactedMember, RaftCompaction, RaftCompactionStatus } from '../../api/compaction.ts';
import { findCondition, upTo } from '../../api/conditions.ts';
import { timestamp } from '../../api/timestamp.ts';
import type { EventInput } from '../../kube/contract.ts';
import type { Live } from '../../kube/objects.ts';
import { mayHaveRun, pastOf, type RunPast } from '../resources/conditions/outcome.ts';
import type { RunExplanation, RunReason } from '../resources/conditions/run-reasons.ts';
import { listOddMembers } from '../resources/members/odd-members.ts';
import type { LockAction } from '../resources/replacement/lock.ts';
import { holdsLock, lockedAgainst, releaseLock, takeLock } from '../resources/replacement/lock.ts';
import { isCure } from '../resources/space/space.ts';
import type { Plan } from '../runtime/carry-out.ts';
import { note, warning } from '../runtime/event-words.ts';
import { same } from '../runtime/manifests.ts';
import { REQUEUE_NOW, retryDelay } from '../runtime/retry.ts';
import { isLast, type RefusalReason, type StepFailure } from './compaction-memory.ts';
import {
  compactionStatus,
  completed,
  measureFreedSpace,
  started,
  whatWasDone,
  withMembers,
} from './compaction-status.ts';
import {
  type Archiving,
  type CompactionStep,
  findMemberAtStart,
  foremost,
  type LiveView,
  nextWork,
  type Quota,
  type WorkInput,
} from './compaction-work.ts';
import type { Samples } from './revision-history.ts';

export interface CompactionObserved {
  readonly compaction: Live<RaftCompaction>;
  readonly cluster?: Live<AnyCluster>;
  /** Snapshots and restores that run, by kind and name: the history that they read must stay. */
  readonly readers: readonly string[];
  /** The RaftSnapshotPolicy that first saves the revisions that the run deletes. */
  readonly awaitedPolicy?: string | undefined;
  /** The members as they answered a moment ago, or why they cannot be asked. Absent: they were not asked. */
  readonly live?: LiveView | Unable;
  readonly quotaBounds: Quota['bounds'];
  readonly samples: Samples;
  readonly archiving?: readonly Archiving[];
  readonly inUseBefore?: ReadonlyMap<string, number>;
  /** Why the last step failed, if it did. */
  readonly failure?: StepFailure;
}

/** Why members cannot be asked, or refuse the operator. */
export interface Unable {
  readonly waitsFor: string;
  /** What would end that. Absent if the members only have to serve. */
  readonly cure?: string;
  readonly refusal?: RefusalReason;
}

export type CompactionAction =
  | LockAction
  | { readonly kind: 'step'; readonly step: CompactionStep }
  | { readonly kind: 'status'; readonly status: RaftCompactionStatus }
  | { readonly kind: 'event'; readonly event: EventInput };

export type CompactionPlan = Plan<CompactionAction>;

/**
 * How long the lock is kept while members settle. Not longer, because the cluster's controller needs it to repair them.
 */
const PATIENCE_MS = 60_000;
/** A member does not answer while it is defragmented. This is the most that it may take. */
export const DEFRAGMENT_TIMEOUT_MS = 600_000;
/** How often to ask members that cannot be worked on: no watch reports them. */
const RECHECK_MS = 5_000;
const RETRY_MS = 10_000;
/** No watch reports that a restore has kept the history for long enough. */
const READERS_RECHECK_MS = 60_000;
/** Nor that the cluster is too full to wait any longer. */
const CURE_RECHECK_MS = 2_000;

export function hasEnded({ status }: RaftCompaction): boolean {
  return status?.completionTime !== undefined;
}

/** Whether to ask its members: only they can tell what is next. */
export function wantsMembers(observed: CompactionObserved): boolean {
  const { compaction, failure } = observed;
  const over = compaction.metadata.deletionTimestamp !== undefined || pastOf(compaction) !== undefined;
  return (
    !over &&
    productOf(observed.cluster) === undefined &&
    mayHaveRun(compaction) === undefined &&
    failure === undefined &&
    obstacle(observed) === undefined
  );
}

/** Why the members need not even be asked yet, as far as the API server knows. */
function obstacle({ compaction, cluster, readers, awaitedPolicy }: CompactionObserved): RunExplanation | undefined {
  const { clusterName } = compaction.spec;
  // This operator does not know all of spec. It does not guess, because history that is compacted is gone.
  if (compaction.metadata.unknownFields !== undefined)
    return waiting('SpecNotKnown', compaction.metadata.unknownFields);
  const name = `RaftCluster "${clusterName}"`;
  if (!cluster || cluster.metadata.deletionTimestamp !== undefined)
    return waiting('ClusterNotFound', `spec.clusterName: ${name} does not exist: it is compacted once it exists`);
  if (cluster.spec.paused) return waiting('ClusterPaused', `${name} is paused: it is compacted after that`);
  if (!cluster.status?.formed) {
    const why = findCondition(cluster.status?.conditions, 'Ready')?.message ?? 'its members are being asked';
    const detail = isExternal(cluster) ? `: ${why}` : ' is still being started or restored: it is compacted after that';
    return waiting('ClusterNotReady', `${name}${detail}`);
  }
  if (hibernates(cluster))
    return waiting('ClusterHibernated', `${name} is hibernated: it is compacted when it runs again`);
  const operation = lockedAgainst(cluster, compaction);
  // The cluster passes its own lock only to a run that waits for nothing else.
  if (operation && (operation.holder !== undefined || (readers.length === 0 && !awaitedPolicy))) {
    const who = operation.holder ?? name;
    return waiting('WaitingForOperation', `${who} is in progress (${operation.type}): ${name} is compacted after that`);
  }
  if (readers.length > 0)
    return waiting(
      'WaitingForSnapshot',
      `${readers.join(', ')} must end first, since it reads old revisions that would be removed`,
    );
  if (awaitedPolicy)
    return waiting(
      'WaitingForBackup',
      `RaftSnapshotPolicy "${awaitedPolicy}" first saves the old revisions in a snapshot`,
    );
  return undefined;
}

function waiting(reason: RunReason, message: string): RunExplanation {
  return { reason, message };
}

// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
export function planCompaction(observed: CompactionObserved, now: Date): CompactionPlan {
  const { compaction, cluster, live, failure } = observed;
  const past = pastOf(compaction);
  if (compaction.metadata.deletionTimestamp !== undefined || past) {
    const unlock = releaseLock(cluster, compaction);
    return {
      actions: past && compaction.metadata.deletionTimestamp === undefined ? [...unlock, ...over(past)] : unlock,
    };
  }
  const earlierRun = mayHaveRun(compaction);
  if (earlierRun !== undefined) return fail(observed, `it may have run before: ${earlierRun}`, now, 'Rejected');
  const product = productOf(cluster);
  if (product)
    return fail(observed, `${product} keeps no old revisions, and compacts its log by itself`, now, 'Rejected');
  const { status } = compaction;
  if (status?.clusterId !== undefined) {
    const gone = !cluster || cluster.metadata.deletionTimestamp !== undefined;
    if (gone) return fail(observed, `RaftCluster "${compaction.spec.clusterName}" was deleted`, now);
    const id = cluster.status?.clusterId;
    if (id !== undefined && id !== status.clusterId)
      return fail(
        observed,
        `RaftCluster "${compaction.spec.clusterName}" was replaced by another one meanwhile: its id is now ${id}`,
        now,
      );
  }
  if (failure && isLast(failure)) return fail(observed, failure.message, now);
  const missing = obstacle(observed);
  const readersMs = isCure(compaction, cluster) ? CURE_RECHECK_MS : READERS_RECHECK_MS;
  if (missing)
    return wait(observed, missing, now, observed.readers[0] || observed.awaitedPolicy ? readersMs : undefined);
  // The lock is kept for a while: a member that was asked to defragment its data may still be busy with it.
  if (failure) {
    const why = waiting(failure.refusal ?? 'Retrying', `${failure.message}. The operator tries again`);
    return patiently(observed, why, now, failure.retryMs ?? RETRY_MS);
  }
  if (live === undefined) return { actions: [], requeueAfterMs: REQUEUE_NOW };
  if ('waitsFor' in live) {
    const why = live.refusal
      ? waiting(live.refusal, live.waitsFor)
      : waiting('MembersNotReady', `${live.waitsFor}: ${live.cure ?? 'it is compacted once its members serve'}`);
    const waitedMs = now.getTime() - Date.parse(status?.startTime ?? compaction.metadata.creationTimestamp);
    return patiently(observed, why, now, waitedMs < PATIENCE_MS ? RECHECK_MS : retryDelay(waitedMs, PATIENCE_MS));
  }
  return work(observed, live, now);
}

/**
 * The compaction has run already, perhaps as an earlier object of the same name. Its record is completed, and the
 * members are left alone.
 */
function over(past: RunPast<RaftCompactionStatus>): CompactionAction[] {
  const text =
    'this compaction ran before the object was deleted and created again. It has its status back, and nothing is done again';
  return [
    ...(past.write ? [{ kind: 'status', status: past.write } as const] : []),
    ...(past.kind === 'returned'
      ? [{ kind: 'event', event: note('CompactionReturned', 'Compact', text) } as const]
      : []),
  ];
}

function work(observed: CompactionObserved, live: LiveView, now: Date): CompactionPlan {
  const { compaction, cluster, samples, inUseBefore } = observed;
  // The first status of a run records which revision the data had when it began.
  const begun = compaction.status?.startTime !== undefined;
  const status: RaftCompactionStatus = begun ? compaction.status : beginning(live, now);
  // An urgent run that disarmed an older etcd without room would only cause the next alarm, and the next run.
  const reported = compaction.spec.urgentBecause === undefined ? undefined : cluster?.status?.quotaBytes;
  const input: WorkInput = {
    spec: compaction.spec,
    status,
    live,
    samples,
    inUseBefore,
    archiving: observed.archiving,
    oddMembers: listOddMembers(cluster!),
    quota: { bytes: reported ?? quotaOf(cluster!), bounds: observed.quotaBounds, raise: raiseOf(cluster!) },
    now,
  };
  const next = nextWork(input);
  switch (next.kind) {
    case 'wait': {
      const why = waiting(next.reason, next.message);
      // While nothing is, or has been, done to the members, other operations may go on.
      const early = status.compactedAt === undefined && !status.members?.some(({ result }) => result);
      // The look right after taking the lock always has to settle. A run that released it then would never act.
      return (early && next.reason !== 'Settling' ? wait : patiently)(
        observed,
        why,
        now,
        next.waitMs,
        begun ? {} : status,
      );
    }
    case 'skip': {
      const members = withMembers(
        status.members,
        next.members.map((member) => asFound(observed, live, member)),
      );
      return {
        actions: saying(observed, running('looks at the members'), now, { ...status, members }),
        requeueAfterMs: REQUEUE_NOW,
      };
    }
    case 'done':
      return succeed(observed, live, status, next.remarks, now);
    case 'compact':
      if (next.revision === undefined) {
        const facts = { ...status, compactedAt: timestamp(now), history: upTo(1024, next.history) };
        return { actions: saying(observed, running(next.history), now, facts), requeueAfterMs: REQUEUE_NOW };
      }
      return act(observed, status, next, { message: 'deletes old revisions' }, now);
    case 'moveLeader':
      return act(observed, status, next, { member: next.from, message: `moves the leader to ${next.to}` }, now);
    case 'defragment':
      return act(observed, status, next, { member: next.member, message: `defragments ${next.member}` }, now);
    case 'disarm':
      return act(observed, status, next, { message: 'disarms the alarm NoSpace' }, now);
  }
}

/**
 * If a member's file has shrunk while the lock names that member, it was defragmented: the operator ended before it
 * could record it.
 */
function asFound(
  { compaction, cluster }: CompactionObserved,
  { present }: LiveView,
  member: CompactedMember,
): CompactedMember {
  const found = present.find(({ name }) => name === member.name)?.status;
  const isItsTurn = holdsLock(cluster, compaction) && cluster?.status?.operation?.member === member.name;
  if (!isItsTurn || !found || found.sizeBytes >= member.sizeBytesBefore) return member;
  return {
    ...member,
    result: 'Defragmented',
    sizeBytesAfter: found.sizeBytes,
    inUseBytesAfter: found.sizeInUseBytes,
    message: 'how long it took is unknown: another operator had begun it',
  };
}

function beginning(live: LiveView, now: Date): RaftCompactionStatus {
  const { clusterId, revision } = foremost(live).status;
  return {
    ...started(now),
    clusterId,
    revision,
    members: live.present.map((member) => findMemberAtStart(member, new Map())),
  };
}

export const raiseOf = (cluster: AnyCluster): string =>
  isExternal(cluster) ? 'have its quota raised (--quota-backend-bytes)' : 'raise spec.engine.quotaBytes of the cluster';

function running(message: string): RunExplanation {
  return waiting('Running', message);
}

/** First the lock has to say what is done. Once it does, the step is taken. */
function act(
  observed: CompactionObserved,
  status: RaftCompactionStatus,
  step: CompactionStep,
  { member, message }: Pick<ClusterOperation, 'member' | 'message'>,
  now: Date,
): CompactionPlan {
  const { compaction, cluster } = observed;
  const before = cluster?.status?.operation;
  const updates = saying(observed, running(message ?? ''), now, status);
  const begins =
    compaction.status?.startTime === undefined
      ? [
          {
            kind: 'event' as const,
            event: note('CompactionStarted', 'Compact', `compacting RaftCluster "${compaction.spec.clusterName}"`),
          },
        ]
      : [];
  if (before && holdsLock(cluster, compaction) && before.member === member && before.message === message)
    return { actions: [...updates, { kind: 'step', step }], requeueAfterMs: REQUEUE_NOW };
  return {
    actions: [takeLock(compaction, { type: 'Compaction', member, message }, now), ...updates, ...begins],
    requeueAfterMs: REQUEUE_NOW,
  };
}

/** Writes a new condition, unless the status says the same already. */
function saying(
  { compaction }: CompactionObserved,
  { reason, message }: RunExplanation,
  now: Date,
  facts: Partial<RaftCompactionStatus> = {},
): CompactionAction[] {
  const status = compactionStatus(compaction, { status: 'False', reason, message }, now, facts);
  return same(status, compaction.status) ? [] : [{ kind: 'status', status }];
}

/** An event if the run now waits for something else, and for longer than a few looks. */
function telling({ compaction }: CompactionObserved, { reason, message }: RunExplanation): CompactionAction[] {
  const before = findCondition(compaction.status?.conditions, 'Complete');
  if (before?.reason === reason || reason === 'Settling') return [];
  const tell = reason.startsWith('Waiting') ? note : warning;
  return [{ kind: 'event', event: tell(reason, 'Compact', message) }];
}

/** Releases the lock, and reports what the run waits for. It goes on when that is over. */
function wait(
  observed: CompactionObserved,
  why: RunExplanation,
  now: Date,
  requeueAfterMs?: number,
  facts: Partial<RaftCompactionStatus> = {},
): CompactionPlan {
  const { compaction, cluster } = observed;
  const actions = [...saying(observed, why, now, facts), ...telling(observed, why)];
  actions.push(...releaseLock(cluster, compaction));
  return { actions, requeueAfterMs };
}

/** Keeps the lock for a while: the effects of the last step pass by themselves. */
function patiently(
  observed: CompactionObserved,
  why: RunExplanation,
  now: Date,
  requeueAfterMs: number,
  facts: Partial<RaftCompactionStatus> = {},
): CompactionPlan {
  const { compaction, cluster } = observed;
  const lock = cluster?.status?.operation;
  const patience = lock?.member === undefined ? PATIENCE_MS : DEFRAGMENT_TIMEOUT_MS + PATIENCE_MS;
  // The lock's time may be of another machine's clock, or of a clock that has been set back since.
  const lockedMs =
    lock && holdsLock(cluster, compaction)
      ? Math.abs(now.getTime() - Date.parse(lock.since))
      : Number.POSITIVE_INFINITY;
  if (lockedMs > patience) return wait(observed, why, now, requeueAfterMs, facts);
  // A wait that ends by itself is not worth an event; a failure is.
  const events = why.reason === 'Retrying' || why.reason === 'AuthenticationRequired' ? telling(observed, why) : [];
  return { actions: [...saying(observed, why, now, facts), ...events], requeueAfterMs };
}

const isUntouched = ({ compactedRevision, members }: RaftCompactionStatus = {}): boolean =>
  compactedRevision === undefined && !members?.some(({ result }) => result === 'Defragmented');

function succeed(
  observed: CompactionObserved,
  live: LiveView,
  status: RaftCompactionStatus,
  remarks: readonly string[],
  now: Date,
): CompactionPlan {
  const { compaction, cluster } = observed;
  const won = measureFreedSpace(status.members, live.present);
  const message = whatWasDone(compaction.spec, { ...status, ...won }, live, remarks);
  const facts = { ...status, ...won, ...completed(now), ...(remarks.length > 0 && { disarmed: false }) };
  const reason = isUntouched(status) && !status.disarmed ? 'NothingDone' : 'Succeeded';
  const actions: CompactionAction[] = [
    { kind: 'status', status: compactionStatus(compaction, { status: 'True', reason, message }, now, facts) },
    { kind: 'event', event: note('CompactionCompleted', 'Compact', message) },
  ];
  if (remarks.length > 0) actions.push({ kind: 'event', event: warning('AlarmStands', 'Compact', remarks.join('; ')) });
  actions.push(...releaseLock(cluster, compaction));
  return { actions };
}

function fail(observed: CompactionObserved, why: string, now: Date, wanted?: 'Rejected' | 'Failed'): CompactionPlan {
  const { compaction, cluster, failure } = observed;
  const reason = wanted ?? (failure?.isFinal && isUntouched(compaction.status) ? 'Rejected' : 'Failed');
  const message = `the compaction ${reason === 'Rejected' ? 'cannot be done' : 'failed'}: ${why}. To try again, create another RaftCompaction`;
  const actions: CompactionAction[] = [
    {
      kind: 'status',
      status: compactionStatus(compaction, { status: 'False', reason, message }, now, completed(now)),
    },
    { kind: 'event', event: warning(`Compaction${reason}`, 'Compact', message) },
  ];
  actions.push(...releaseLock(cluster, compaction));
  return { actions };
}
