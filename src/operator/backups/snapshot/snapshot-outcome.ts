/** The conditions of a snapshot that waits or runs, and the ways in which it can end. */

import { findCondition } from '../../../api/conditions.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { ArchiveResult, JobProgress } from '../../../archives/contract/job-result.ts';
import { keyOfArchive } from '../../resources/backups/archive-ownership.ts';
import type { RunReason } from '../../resources/conditions/run-reasons.ts';
import { expiries } from '../../resources/jobs/job-state.ts';
import { withFullStoreCure } from '../../resources/stores/trial-words.ts';
import { counted, entries } from '../../resources/words/units.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { lockOf } from './snapshot-jobs.ts';
import { type SnapshotFacts, snapshotStatus } from './snapshot-status.ts';
import type { SnapshotAction, SnapshotObserved, SnapshotPlan } from './snapshot-types.ts';

/** The end of the message of a failed snapshot. */
const again = 'To try again, create another RaftSnapshot';

export interface Saying {
  /** Carried out after the status is written: a snapshot is recorded as started before its Job is created. */
  readonly actions?: readonly SnapshotAction[];
  readonly progress?: JobProgress;
  readonly started?: boolean;
}

/** Reasons of a snapshot that makes progress. With any other reason it waits for something, which is worth an event. */
const goesOn = new Set(['Running', 'JobStarting', 'LookingForArchive']);

/** A snapshot that is applied together with its cluster or store waits for their start. */
function isOrdinaryWait({ cluster, store, firstStore }: SnapshotObserved, reason: string): boolean {
  if (reason === 'ClusterNotReady') return !cluster?.status?.formed;
  if (reason !== 'StoreNotReady') return reason.startsWith('Waiting');
  return [store, firstStore].every(
    (checked) => findCondition(checked?.status?.conditions, 'Ready')?.status !== 'False',
  );
}

/** Updates the condition of a snapshot that has not ended, if it says something new, and adds further actions. */
export function planCondition(
  observed: SnapshotObserved,
  reason: RunReason,
  message: string,
  now: Date,
  saying: Saying = {},
): SnapshotPlan {
  const { snapshot } = observed;
  const before = findCondition(snapshot.status?.conditions, 'Complete');
  const starts = saying.started && snapshot.status?.startTime === undefined;
  const status = snapshotStatus(snapshot, { status: 'False', reason, message }, now, {
    startedAt: starts ? now : undefined,
    key: starts ? keyOfArchive(snapshot) : undefined,
    ...(starts && snapshot.spec.lockDays !== undefined ? { lockedUntil: lockOf(snapshot, now) } : {}),
    progress: saying.progress,
  });
  const actions: SnapshotAction[] = same(status, snapshot.status) ? [] : [{ kind: 'status', status }];
  actions.push(...(saying.actions ?? []));
  if (!goesOn.has(reason) && before?.reason !== reason) {
    const tell = isOrdinaryWait(observed, reason) ? note : warning;
    actions.push({ kind: 'event', event: tell(reason, 'TakeSnapshot', message) });
  }
  if (starts) {
    const { clusterName, storeName, copyOf } = snapshot.spec;
    const text = `${copyOf === undefined ? `taking a snapshot of RaftCluster "${clusterName}"` : `copying RaftSnapshot "${copyOf}"`} into RaftSnapshotStore "${storeName}"`;
    actions.push({ kind: 'event', event: note('SnapshotStarted', 'TakeSnapshot', text) });
  }
  return { actions };
}

/** `found`: the archive was found in the store, and was taken at `endedAt`. */
export function succeed(
  observed: SnapshotObserved,
  result: ArchiveResult,
  endedAt: Date,
  now: Date,
  { found = false } = {},
): SnapshotPlan {
  const { snapshot } = observed;
  const startedAt = found ? endedAt : now;
  const contents = result.revision === undefined ? '' : ` at revision ${result.revision}`;
  const keys =
    result.keys === undefined ? '' : ` with ${result.kinds ? entries(result.keys) : counted(result.keys, 'key')}`;
  const taken = found ? `. It was found there, and was taken at ${timestamp(endedAt)}` : '';
  const message = `RaftCluster "${snapshot.spec.clusterName}"${contents}${keys} is stored in RaftSnapshotStore "${snapshot.spec.storeName}" as ${result.key}${taken}`;
  return end(
    observed,
    ['Succeeded', message],
    note(found ? 'SnapshotFound' : 'SnapshotCompleted', 'TakeSnapshot', message),
    now,
    {
      startedAt: snapshot.status?.startTime === undefined ? startedAt : undefined,
      completedAt: endedAt,
      ...(found && snapshot.spec.lockDays !== undefined ? { lockedUntil: lockOf(snapshot, endedAt) } : {}),
      ...(result.lockedUntil === undefined ? {} : { lockedUntil: new Date(result.lockedUntil) }),
      progress: { phase: 'Done', bytes: result.sizeBytes, totalBytes: result.sizeBytes, percent: 100 },
      result,
    },
  );
}

/**
 * The Job has succeeded, so the archive is complete. Its contents are unknown, since the store lets the operator read
 * nothing.
 */
export function succeedUnread(observed: SnapshotObserved, why: string, endedAt: Date, now: Date): SnapshotPlan {
  const { clusterName, storeName } = observed.snapshot.spec;
  const message = `RaftCluster "${clusterName}" is stored in RaftSnapshotStore "${storeName}" as ${keyOfArchive(observed.snapshot)}. Its revision and keys are unknown, since the result of the Job was lost and the archive cannot be read: ${why}`;
  const event = note('SnapshotCompleted', 'TakeSnapshot', message);
  return end(observed, ['Succeeded', message], event, now, { completedAt: endedAt, clusterId: clusterIdOf(observed) });
}

/** Undefined if the cluster was created again after the snapshot began. */
function clusterIdOf({ snapshot, cluster, first }: SnapshotObserved): string | undefined {
  if (snapshot.spec.copyOf !== undefined) return first?.status?.clusterId;
  const begun = Date.parse(snapshot.status?.startTime ?? '');
  return cluster && Date.parse(cluster.metadata.creationTimestamp) <= begun ? cluster.status?.clusterId : undefined;
}

/** `code`: what its Job failed with. */
export function fail(
  observed: SnapshotObserved,
  why: string,
  now: Date,
  { code, completedAt = now }: { readonly code?: string; readonly completedAt?: Date } = {},
): SnapshotPlan {
  const { copyOf } = observed.snapshot.spec;
  const what = copyOf === undefined ? 'the snapshot' : `the copy of RaftSnapshot "${copyOf}"`;
  const message = `${what} failed: ${withFullStoreCure(why, code, { namespace: observed.snapshot.metadata.namespace, trial: observed.store?.status?.trial })}. ${again}`;
  const event = warning('SnapshotFailed', 'TakeSnapshot', message);
  // There is no archive that a lock could protect.
  const unlocked = observed.snapshot.status?.lockedUntil === undefined ? {} : { lockedUntil: undefined };
  const { actions } = end(observed, ['Failed', message], event, now, { completedAt, failureCode: code, ...unlocked });
  return { actions: [...actions, { kind: 'recheckStore' }] };
}

/**
 * The snapshot may have been taken before, and the operator cannot know which archive is its own: today's data must not
 * get the old name.
 */
export function reject(observed: SnapshotObserved, why: string, now: Date): SnapshotPlan {
  const { storeName } = observed.snapshot.spec;
  const cure = `for a new snapshot, create a RaftSnapshot with another name; to restore one that exists, create a RaftRestore whose spec.source.archive has storeName ${storeName} and its key`;
  const message = `${why}. Nothing was taken: ${cure}`;
  return end(observed, ['Rejected', message], warning('SnapshotRejected', 'TakeSnapshot', message), now, {
    completedAt: now,
  });
}

function end(
  observed: SnapshotObserved,
  [reason, message]: readonly [RunReason, string],
  event: ReturnType<typeof note>,
  now: Date,
  facts: SnapshotFacts,
): SnapshotPlan {
  const { snapshot, jobs } = observed;
  const condition = { status: reason === 'Succeeded' ? 'True' : 'False', reason, message } as const;
  const status = snapshotStatus(snapshot, condition, now, facts);
  return { actions: [{ kind: 'status', status }, { kind: 'event', event }, ...expiries(jobs, now)] };
}
