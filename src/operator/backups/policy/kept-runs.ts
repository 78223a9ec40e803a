/** Converts specs and runs for retention (operator/schedule/retention.ts). */

import { fillChangesDefaults } from '../../../api/changes.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import { type FilledRetention, hasPeriods } from '../../../api/retention.ts';
import type { ScheduledRun } from '../../../api/scheduled.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import { revisionStep } from '../../../base/lineage.ts';
import type { Live } from '../../../kube/objects.ts';
import { quantity } from '../../../kube/quantity.ts';
import { type ArchiveState, judgeWithKey, lacksKey, usesWithKey } from '../../resources/backups/restorable.ts';
import { BASE, BEFORE_COMPACTION, INTERIM, SCHEDULED_AT } from '../../resources/labels.ts';
import { isAhead, type Kept, type Retention, zoneOf } from '../../schedule/index.ts';
import { good, hasEnded } from './policy-failures.ts';

/**
 * `spec`: the policy's own retention, or that of its copies. Throws `ScheduleError` if there are periods and the time
 * zone is unknown.
 */
export function toRetention(spec: FilledRetention, policy: Pick<RaftSnapshotPolicy, 'spec' | 'status'>): Retention {
  const { timeZone, failedHistoryLimit: failed, changes } = policy.spec;
  const { clusterId, lastGaps } = policy.status?.changes ?? {};
  const gapEnds = lastGaps?.map(({ nextRevision }) => ({ of: clusterId, revision: nextRevision }));
  const { last, hourly, daily, weekly, monthly, yearly, youngerThanDays, maxAgeDays, maxTotalSize } = spec;
  return {
    last,
    failed,
    periods: hasPeriods(spec) ? { zone: zoneOf(timeZone), hourly, daily, weekly, monthly, yearly } : undefined,
    ...(changes && { momentDays: fillChangesDefaults(changes).keepDays, gapEnds }),
    youngerThanDays,
    maxAgeDays,
    maxTotalBytes: quantity(maxTotalSize),
  };
}

export function keptRun(run: Live<ScheduledRun>): Kept {
  const { metadata, status } = run;
  return {
    name: metadata.name,
    outcome: good(run) ? 'succeeded' : hasEnded(run) ? 'ended' : 'active',
    at: new Date(status?.completionTime ?? metadata.creationTimestamp),
    deleting: metadata.deletionTimestamp !== undefined,
  };
}

const absences: Record<Exclude<ArchiveState, 'NoKey'>, Kept['absence']> = {
  Good: undefined,
  Unconfirmed: undefined,
  Bad: undefined,
  Unfit: undefined,
  Missing: 'missing',
  Cold: 'cold',
  Outvoted: 'outvoted',
};

/** `restores`: whether its own archive or a copy does, or would with its encryption key. */
export function keptOf(snapshot: Live<RaftSnapshot>, restores = usesWithKey(snapshot).restores): Kept {
  const state = judgeWithKey(snapshot);
  const { metadata, status } = snapshot;
  const run = keptRun(snapshot);
  const { lockedUntil } = (status ?? {}) as { readonly lockedUntil?: string };
  const verified = findCondition(status?.conditions, 'Verified')?.status;
  const due = timeOf(metadata.annotations?.[SCHEDULED_AT]);
  const at = correctCompletion(run.at, due, new Date(metadata.creationTimestamp));
  return {
    ...run,
    at,
    outcome: state !== undefined && !restores ? 'spoilt' : run.outcome,
    absence: state && absences[state],
    due: due && isAhead(due, at) ? undefined : due,
    sizeBytes: status?.sizeBytes,
    of: status?.clusterId,
    revision: status?.revision,
    raises: Math.floor((status?.revision ?? 0) / revisionStep),
    keys: status?.keys,
    lacksKey: lacksKey(snapshot),
    // Without the key, the pod that archives changes no longer tells which gaps this snapshot ends.
    isBase: metadata.annotations?.[BASE] !== undefined || lacksKey(snapshot),
    isInterim: metadata.annotations?.[INTERIM] !== undefined,
    isBeforeCompaction: metadata.annotations?.[INTERIM] === BEFORE_COMPACTION,
    proven: verified === 'True',
    // The archive is being verified.
    inUse: verified === 'Unknown',
    lockedUntil: lockedUntil === undefined ? undefined : new Date(lockedUntil),
  };
}

/**
 * No snapshot is complete before it is due and created. If its status says otherwise, the clock that wrote it was
 * behind, and today's archive would pass for an old one.
 */
function correctCompletion(complete: Date, due: Date | undefined, created: Date): Date {
  if (due === undefined) return complete;
  const begun = due < created ? due : created;
  return isAhead(begun, complete) ? begun : complete;
}
