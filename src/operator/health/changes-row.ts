/**
 * How far a policy has archived the changes of its cluster: the one answer for the web UI, the plugin, the column
 * AT-RISK and the metrics.
 */
import { CHANGES_ARCHIVED, fillChangesDefaults, STATUS_EVERY_SECONDS } from '../../api/changes.ts';
import type { AnyCluster } from '../../api/cluster.ts';
import { findCondition } from '../../api/conditions.ts';
import type { AnySnapshotPolicy, RaftSnapshotPolicy } from '../../api/policy.ts';
import type { Archived } from '../resources/stores/archived-changes.ts';
import { findOpenGap } from './changes-words.ts';
import type { ChangesRow } from './shown.ts';

/** Reasons of the condition for which no changes are expected. */
const PAUSES: Readonly<Record<string, string>> = {
  Suspended: 'the policy is suspended',
  StoreReadOnly: 'the store is read-only',
  ClusterHibernated: 'the cluster hibernates',
  ClusterNotFound: 'the cluster does not exist',
};

/** After this time, a working operator would have written the status again. */
const STALE_SECONDS = STATUS_EVERY_SECONDS.atRest + STATUS_EVERY_SECONDS.busy;

/**
 * Twice the interval is promised. The rest is for a slow store, and for the way of the pod's report to the operator.
 */
const limitRisk = (everySeconds: number) => Math.max(60, 2 * everySeconds + 40);

export const findPause = ({ spec, status }: AnySnapshotPolicy): string | undefined =>
  PAUSES[spec.suspend ? 'Suspended' : (findCondition(status?.conditions, CHANGES_ARCHIVED)?.reason ?? '')];

interface Known {
  readonly cluster?: AnyCluster | undefined;
  /** What the active operator knows of the cluster now. Without it, the status counts. */
  readonly reported?: readonly Archived[] | undefined;
  readonly isUnattended?: boolean;
}

/** Undefined for a policy without `spec.changes`, and for Vault, Nomad and Consul. */
export function changesRow(policy: RaftSnapshotPolicy, now: number, known: Known = {}): ChangesRow | undefined {
  const row = readRow(policy, now, known);
  return row && known.cluster ? stopWithMajority(row, known.cluster, now) : row;
}

function readRow(
  policy: RaftSnapshotPolicy,
  now: number,
  { reported = [], isUnattended = false }: Known,
): ChangesRow | undefined {
  const { metadata, spec, status } = policy;
  const condition = findCondition(status?.conditions, CHANGES_ARCHIVED);
  if (spec.changes === undefined || condition?.reason === 'NotSupported') return undefined;
  const pause = findPause(policy);
  const live = pause === undefined ? reported.find(({ storeName }) => storeName === spec.storeName) : undefined;
  const { archivedRevision, safeUntil, anyMomentSince, gaps: gapCount, lastGaps = [] } = live ?? status?.changes ?? {};
  const gaps = lastGaps.toSorted((a, b) => b.afterRevision - a.afterRevision);
  const row: ChangesRow = {
    policy: metadata.name,
    store: spec.storeName,
    pause,
    ...(pause === undefined &&
      (live ? { atRiskSeconds: live.atRiskSeconds } : estimateRisk(policy, now, isUnattended))),
    limitSeconds: limitRisk(live?.everySeconds ?? fillChangesDefaults(spec.changes).everySeconds),
    archivedRevision,
    safeUntil,
    anyMomentSince,
    earlier: status?.changes?.earlier,
    gapCount,
    gaps,
    undated: (live ?? status?.changes)?.undated,
  };
  const open = condition?.status === 'False' ? findOpenGap(row) : undefined;
  if (pause !== undefined || (!open && condition?.reason !== 'NeedsSnapshot')) return row;
  // Changes behind a gap are in the store, but no restore reaches them before the next snapshot.
  const since = (anyMomentSince && (open ?? gaps[0])?.from) || condition!.lastTransitionTime;
  return { ...row, needsSnapshot: true, atRiskSeconds: Math.max(row.atRiskSeconds ?? 0, countSeconds(since, now)) };
}

const countSeconds = (since: string, now: number) => Math.max(0, Math.round((now - Date.parse(since)) / 1000));

/**
 * The status of a cluster at rest is written rarely, so its age alone is no risk. But its figure holds only while the
 * condition is true and an operator keeps it up to date. Otherwise all the time since then counts.
 */
function estimateRisk(
  { status }: RaftSnapshotPolicy,
  now: number,
  isUnattended: boolean,
): Pick<ChangesRow, 'atRiskSeconds' | 'reportedAt' | 'isStale'> {
  const condition = findCondition(status?.conditions, CHANGES_ARCHIVED);
  const { atRiskSeconds, updateTime } = status?.changes ?? {};
  if (atRiskSeconds === undefined || updateTime === undefined)
    return condition?.status === 'False' ? { atRiskSeconds: countSeconds(condition.lastTransitionTime, now) } : {};
  const age = countSeconds(updateTime, now);
  const isStale = isUnattended || age > STALE_SECONDS;
  if (isStale || condition?.status !== 'True') return { atRiskSeconds: atRiskSeconds + age, isStale };
  return { atRiskSeconds, reportedAt: updateTime };
}

/** The times of a status are rounded, and those of two statuses in different directions. */
const ROUNDING_SECONDS = 2;

/** A cluster without a majority takes no writes, so the time since then adds no risk. In doubt, the figure stays. */
function stopWithMajority(row: ChangesRow, { status }: AnyCluster, now: number): ChangesRow {
  const { atRiskSeconds, reportedAt, isStale } = row;
  const stoppedAt = status?.quorumLoss?.since;
  if (stoppedAt === undefined || atRiskSeconds === undefined || isStale) return row;
  // Members that the operator merely cannot see may still take writes.
  if (status?.members?.some(({ state }) => state === 'Unseen')) return row;
  const before = atRiskSeconds - countSeconds(stoppedAt, reportedAt ? Date.parse(reportedAt) : now);
  // The pod has read the cluster after that time, so it did serve.
  if (before < -ROUNDING_SECONDS) return row;
  return { ...row, atRiskSeconds: Math.max(0, before), stoppedAt };
}

/** Of a cluster's policies, the one that leaves the least at risk. */
export function chooseChanges(
  policies: readonly RaftSnapshotPolicy[],
  now: number,
  known?: Known,
): ChangesRow | undefined {
  const rank = ({ atRiskSeconds = Number.MAX_SAFE_INTEGER }: ChangesRow) => atRiskSeconds;
  return policies
    .flatMap((policy) => changesRow(policy, now, known) ?? [])
    .sort((a, b) => rank(a) - rank(b) || (b.safeUntil ?? '').localeCompare(a.safeUntil ?? ''))[0];
}
