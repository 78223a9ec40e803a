/** Decides when a policy takes a snapshot outside of its schedule, because its archived changes need one to build on. Pure. */
import { CHANGES_ARCHIVED } from '../../api/changes.ts';
import { findCondition, isTrue, timestamp } from '../../api/conditions.ts';
import type { RaftSnapshotPolicy, RaftSnapshotPolicyStatus } from '../../api/policy.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';

const MINUTE_MS = 60_000;
const [LEAST_PAUSE_MS, MOST_PAUSE_MS] = [MINUTE_MS, 60 * MINUTE_MS];
/** The pod finds a new archive in the store within this time. */
const NOTICED_MS = 3 * MINUTE_MS;
/** A series has ended if no snapshot was needed for this long after its pause. */
const CALM_MS = 30 * MINUTE_MS;

export interface SnapshotForChanges {
  readonly notBefore: Date;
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
  const { snapshotsForChanges: series, changes: { needsSnapshotAfter, clusterId } = {} } = status ?? {};
  const { status: holds, reason } = findCondition(status?.conditions, CHANGES_ARCHIVED) ?? {};
  // Changes may begin on an earlier snapshot, which retention does not know as their base. And a silent pod cannot ask for one.
  const isFirst = series === undefined && (holds === 'True' || reason === 'PodNotAnswering');
  if (needsSnapshotAfter === undefined && !isFirst) return undefined;
  const elapsed = (time: string | undefined) =>
    time === undefined ? Number.POSITIVE_INFINITY : Math.abs(now.getTime() - Date.parse(time));
  // As long as the series has lasted, so that the pauses double.
  const lastedMs = series ? Date.parse(series.lastTime) - Date.parse(series.firstTime) : 0;
  const pauseMs = Math.min(MOST_PAUSE_MS, Math.max(LEAST_PAUSE_MS, lastedMs));
  const unnoticed = runs
    .filter((run) => isTrue(run.status?.conditions, 'Complete') && run.status?.clusterId === clusterId)
    .filter((run) => (run.status?.revision ?? -1) >= (needsSnapshotAfter ?? Number.POSITIVE_INFINITY))
    .map((run) => NOTICED_MS - elapsed(run.status?.completionTime));
  const waitMs = Math.max(0, pauseMs - elapsed(series?.lastTime), ...unnoticed);
  const goesOn = series !== undefined && elapsed(series.lastTime) < pauseMs + CALM_MS;
  return {
    notBefore: new Date(now.getTime() + waitMs),
    status: {
      snapshotsForChanges: { firstTime: goesOn ? series.firstTime : timestamp(now), lastTime: timestamp(now) },
    },
  };
}
