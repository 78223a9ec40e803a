/** The status of a restore while it runs, waits and ends, and the event that goes with it. */

import { productOf } from '../../api/cluster.ts';
import { findCondition, type Observation, setCondition, setRun } from '../../api/conditions.ts';
import type { PutBack } from '../../api/put-back.ts';
import {
  baseKeyOf,
  type RaftRestore,
  type RaftRestoreStatus,
  type Replacement,
  type Sending,
} from '../../api/restore.ts';
import { timestamp } from '../../api/timestamp.ts';
import type { Live } from '../../kube/objects.ts';
import { describeRestoredData } from '../health/restore-words.ts';
import type { RunReason } from '../resources/conditions/run-reasons.ts';
import { expiries } from '../resources/jobs/job-state.ts';
import { describePart } from '../resources/words/restored-part.ts';
import { counted } from '../resources/words/units.ts';
import { note, warning } from '../runtime/event-words.ts';
import { same } from '../runtime/manifests.ts';
import type { Archive, RestoreAction, RestoreObserved, RestorePlan } from './restore-types.ts';

/** Where the phases of a restore begin and end on the way from 0 to 100. */
export const VERIFIED_PERCENT = 40;
export const SERVING_PERCENT = 95;

export interface RestoreFacts {
  readonly started?: boolean;
  readonly completed?: boolean;
  readonly clusterName?: string;
  readonly archive?: RaftRestoreStatus['archive'];
  readonly moment?: RaftRestoreStatus['moment'];
  readonly notInMembers?: string;
  readonly restored?: RaftRestoreStatus['restored'];
  readonly replacement?: Replacement;
  readonly backupUsers?: RaftRestoreStatus['backupUsers'] | undefined;
  readonly endedKeys?: number | undefined;
  readonly renewed?: RaftRestoreStatus['renewed'];
  readonly sending?: Sending;
  readonly putBack?: PutBack;
  readonly orderedFor?: RaftRestoreStatus['orderedFor'];
  readonly verified?: Omit<Observation, 'type'>;
  /** Stays in the status only while the restore asks for it. */
  readonly acknowledge?: string;
  readonly percent?: number;
  readonly bytes?: number;
  readonly totalBytes?: number;
  /** The error code of its Job, or `DATA_DIFFER`. */
  readonly failureCode?: string | undefined;
}

type RestoreObservation = Observation &
  ({ readonly type: 'Complete'; readonly reason: RunReason } | { readonly type: 'Verified' });

export function restoreStatus(
  restore: Live<RaftRestore>,
  observations: readonly RestoreObservation[],
  now: Date,
  facts: RestoreFacts,
): RaftRestoreStatus {
  const { status: old, metadata } = restore;
  let conditions = old?.conditions ?? [];
  for (const observation of [...(facts.verified ? [{ type: 'Verified', ...facts.verified }] : []), ...observations]) {
    const observed = { ...observation, observedGeneration: metadata.generation };
    conditions = (
      observation.type === 'Complete'
        ? setRun(conditions, observed, facts.completed === true, now)
        : setCondition(conditions, observed, now)
    ) as typeof conditions;
  }
  const progress = progressOf(old?.progress, facts);
  const { acknowledge: _, ...lasting } = old ?? {};
  return {
    ...lasting,
    ...(facts.acknowledge && { acknowledge: facts.acknowledge }),
    observedGeneration: metadata.generation,
    conditions,
    scope: describePart(restore, facts.putBack) ?? 'all data',
    ...(facts.started && old?.startTime === undefined ? { startTime: timestamp(now) } : {}),
    ...(facts.completed ? { completionTime: timestamp(now) } : {}),
    ...(facts.clusterName === undefined ? {} : { clusterName: facts.clusterName }),
    ...(facts.archive ? { archive: facts.archive } : {}),
    ...(facts.moment ? { moment: facts.moment } : {}),
    ...(facts.notInMembers === undefined ? {} : { notInMembers: facts.notInMembers }),
    ...(facts.restored ? { restored: facts.restored } : {}),
    ...(facts.replacement ? { replacement: facts.replacement } : {}),
    ...(facts.backupUsers && { backupUsers: facts.backupUsers }),
    ...(facts.endedKeys && { endedKeys: facts.endedKeys }),
    ...(facts.renewed && { renewed: facts.renewed }),
    ...(facts.sending ? { sending: facts.sending } : {}),
    ...(facts.putBack ? { putBack: facts.putBack } : {}),
    ...(facts.orderedFor ? { orderedFor: facts.orderedFor } : {}),
    ...(progress ? { progress } : {}),
    ...(facts.failureCode === undefined ? {} : { failureCode: facts.failureCode }),
  };
}

/** Percent never goes back, although a Job that is run again starts over. */
function progressOf(old: RaftRestoreStatus['progress'], { percent, bytes, totalBytes }: RestoreFacts) {
  if (percent === undefined && bytes === undefined) return old;
  const total = totalBytes ?? old?.totalBytes;
  return {
    percent: Math.min(100, Math.max(percent ?? 0, old?.percent ?? 0)),
    bytes: bytes ?? old?.bytes ?? 0,
    totalBytes: total,
  };
}

/** The restore makes progress. */
export function planProgress(
  observed: RestoreObserved,
  reason: RunReason,
  message: string,
  now: Date,
  facts: RestoreFacts,
): RestorePlan {
  const { restore } = observed;
  const status = restoreStatus(restore, [incomplete(reason, message)], now, facts);
  const actions: RestoreAction[] = same(status, restore.status) ? [] : [{ kind: 'status', status }];
  if (facts.started && restore.status?.startTime === undefined)
    actions.push({ kind: 'event', event: note('RestoreStarted', 'VerifyArchive', message) });
  return { actions };
}

/** The restore waits for a user or for something else. The message says for whom, and for what. */
export function planWait(
  { restore, target }: RestoreObserved,
  reason: RunReason,
  why: string,
  now: Date,
  facts: RestoreFacts = {},
): RestorePlan {
  // A user may take the wait for a refusal, and forget the restore. One into Vault and its kin asks before it changes
  // anything.
  const runsLater =
    restore.spec.target.cluster && !restore.status?.replacement && !facts.acknowledge && !productOf(target);
  const message = runsLater ? `${why}. This restore may run by itself: delete it if you do not want that` : why;
  const before = findCondition(restore.status?.conditions, 'Complete');
  const status = restoreStatus(restore, [incomplete(reason, message)], now, facts);
  const actions: RestoreAction[] = same(status, restore.status) ? [] : [{ kind: 'status', status }];
  // A snapshot that is held up has a warning of its own.
  const tell = reason === 'SnapshotNotComplete' ? note : warning;
  if (before?.reason !== reason) actions.push({ kind: 'event', event: tell(reason, 'Restore', message) });
  return { actions };
}

export function planEnd(
  observed: RestoreObserved,
  reason: 'Rejected' | 'Failed',
  message: string,
  now: Date,
  facts: RestoreFacts = {},
): RestorePlan {
  const status = restoreStatus(observed.restore, [incomplete(reason, message)], now, { ...facts, completed: true });
  const event = warning(reason === 'Rejected' ? 'RestoreRejected' : 'RestoreFailed', 'Restore', message);
  return {
    actions: [{ kind: 'status', status }, { kind: 'event', event }, ...expiries(observed.jobs, now)],
  };
}

/** Ends the restore because of the archive itself. */
export function refuseArchive(
  observed: RestoreObserved,
  reason: 'Rejected' | 'Failed',
  message: string,
  now: Date,
  failureCode?: string,
): RestorePlan {
  const verified = { status: 'False', reason: 'ArchiveRefused', message } as const;
  return planEnd(observed, reason, message, now, { verified, ...(failureCode === undefined ? {} : { failureCode }) });
}

function incomplete(reason: RunReason, message: string): RestoreObservation {
  return { type: 'Complete', status: 'False', reason, message };
}

/** All bytes of an archive that has been verified. */
export function allBytesOf({ sizeBytes }: Archive): Pick<RestoreFacts, 'bytes' | 'totalBytes'> {
  return sizeBytes === undefined ? {} : { bytes: sizeBytes, totalBytes: sizeBytes };
}

/** The beginning of the message about a moment that was verified in a store. */
export function describeFound(archive: Archive): string {
  const { changes, revision } = archive;
  const base = `archive "${baseKeyOf(archive)}"`;
  return changes
    ? `${base} and ${counted(changes.count, 'archived change')} after it are whole, and lead to revision ${revision}`
    : `${base} is whole, and contains revision ${revision}`;
}

/** The first sentence of a result: what came back, and from when. None if neither is known. */
export function describeOutcome(
  { restore, inStore = [], target }: RestoreObserved,
  keys: number | undefined,
): string[] {
  const words = describeRestoredData(restore, inStore, { status: target?.status }, keys);
  return words === undefined ? [] : [words.replace(/\.$/, '')];
}

/** A sentence for the result of a restore of a whole cluster. Empty without changes. */
export function describeAppliedChanges({ changes }: Archive = {}): string[] {
  if (!changes) return [];
  return [`The data come from archive "${changes.baseKey}" and ${counted(changes.count, 'archived change')} after it`];
}

/**
 * The end of the message of a restore that has found its moment in neither place. Empty if it has not asked the
 * members.
 */
export function describeMembersRefusal({ restore }: RestoreObserved): string {
  const { notInMembers } = restore.status ?? {};
  return notInMembers === undefined ? '' : `. The members do not have it either: ${notInMembers}`;
}
