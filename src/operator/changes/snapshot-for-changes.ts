/**
 * Decides when a policy takes a snapshot outside of its schedule, because its archived changes need one.
 *
 * A restore takes longer with each change since its snapshot. So an interim snapshot is due when those changes,
 * unpacked, exceed both the data and 64 MiB. It waits longer if its archive would stay, as with locks. Retention keeps
 * the newest three for up to `keepDays`, and earlier moments build on the regular snapshots.
 */

import { CHANGES_ARCHIVED } from '../../api/changes.ts';
import { findCondition } from '../../api/conditions.ts';
import type { RaftSnapshotPolicy, RaftSnapshotPolicyStatus } from '../../api/policy.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import { isSound } from '../resources/backups/restorable.ts';
import { continueSeries, MAX_PAUSE_MS, msSince } from '../resources/backups/snapshot-series.ts';
import { BASE } from '../resources/labels.ts';

/** The pod finds a new archive in the store within this time. */
const NOTICED_MS = 3 * MINUTE_MS;
/** The same for a pod that is told of it, or whose need is younger than the archive. */
const NOTIFIED_MS = 15_000;
/** Between any snapshot and an interim one. */
const INTERIM_PAUSE_MS = 5 * MINUTE_MS;

export interface SnapshotForChanges {
  readonly notBefore: Date;
  readonly why: string;
  /** It only makes restores shorter. */
  readonly isInterim?: boolean;
  /** The snapshot after a restore has served for it, so only `status` is written. */
  readonly isTaken?: boolean;
  /** Written once it has started. */
  readonly status: Pick<RaftSnapshotPolicyStatus, 'snapshotsForChanges'>;
}

/** `runs`: the policy's snapshots. */
export function planSnapshotForChanges(
  { spec, status }: RaftSnapshotPolicy,
  runs: readonly RaftSnapshot[],
  now: Date,
): SnapshotForChanges | undefined {
  if (spec.changes === undefined) return undefined;
  const { snapshotsForChanges: series, changes = {} } = status ?? {};
  const { needsSnapshotAfter, wantsSnapshotFor, clusterId, historyId = clusterId } = changes;
  const { status: holds, reason, lastTransitionTime = '' } = findCondition(status?.conditions, CHANGES_ARCHIVED) ?? {};
  const complete = runs
    .filter(isSound)
    .flatMap((run) => run.status ?? [])
    .filter((run) => run.clusterId === clusterId);
  // Changes may begin on an earlier snapshot, which retention does not know as their base. And a silent pod cannot ask
  // for one.
  const isFirst = series === undefined && (holds === 'True' || reason === 'PodNotAnswering');
  if (needsSnapshotAfter !== undefined || isFirst) {
    const unnoticed = complete
      .filter(({ revision = -1 }) => revision >= (needsSnapshotAfter ?? Number.POSITIVE_INFINITY))
      .map(
        ({ completionTime: time = '' }) => (time < lastTransitionTime ? NOTIFIED_MS : NOTICED_MS) - msSince(time, now),
      );
    const own = (series?.historyId ?? historyId) === historyId ? series : undefined;
    const { notBefore, next } = continueSeries(own, unnoticed, now);
    const why = 'the archived changes need a snapshot to build on';
    const isTaken = needsSnapshotAfter === undefined && hasBase(runs, status?.restoredClusterId);
    return { notBefore, why, isTaken, status: { snapshotsForChanges: { ...own, ...next, historyId } } };
  }
  if (wantsSnapshotFor === undefined || series === undefined) return undefined;
  if (wantsSnapshotFor === 'Size') return planInterim({ spec, status }, runs, now);
  // A series of its own: users that change all day must not delay the snapshot after a gap.
  const unnoticed = complete.map(({ completionTime }) => NOTIFIED_MS - msSince(completionTime, now));
  const { notBefore, next } = continueSeries(series.wanted, unnoticed, now);
  const why = wantsSnapshotFor === 'Users' ? 'users or roles have changed' : 'some archived changes lack their times';
  return { notBefore, why, status: { snapshotsForChanges: { ...series, wanted: next } } };
}

const hasBase = (runs: readonly RaftSnapshot[], clusterId: string | undefined): boolean =>
  clusterId !== undefined &&
  runs.some((run) => isSound(run) && run.status?.clusterId === clusterId && run.metadata.annotations?.[BASE]);

/** The pauses do not grow: a cluster that stays busy needs these snapshots all day. */
function planInterim(
  { spec, status }: Pick<RaftSnapshotPolicy, 'spec' | 'status'>,
  runs: readonly RaftSnapshot[],
  now: Date,
): SnapshotForChanges {
  const isLocked = [spec, ...(spec.copies ?? [])].some(({ lockDays }) => lockDays !== undefined);
  const archivesStay = isLocked || spec.deletionPolicy === 'Retain' || spec.retention.dryRun === true;
  const pauseMs = archivesStay ? MAX_PAUSE_MS : INTERIM_PAUSE_MS;
  const ends = [status?.lastFailedTime, ...runs.map((run) => run.status?.completionTime)];
  return {
    notBefore: new Date(now.getTime() + Math.max(0, ...ends.map((time) => pauseMs - msSince(time, now)))),
    why: 'the changes since the last snapshot are larger than the data',
    isInterim: true,
    status: {},
  };
}
