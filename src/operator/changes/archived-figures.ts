/** Finds how far the changes of a cluster are archived: from the reports of pods, or from what was known before. */
import { type ChangesStatus, MAX_EARLIER_PERIODS, MAX_GAPS } from '../../api/changes.ts';
import { type AnyCluster, isExternal } from '../../api/cluster.ts';
import { upTo } from '../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import { timestamp } from '../../api/timestamp.ts';
import { parseFolder } from '../../archives/changes/change-keys.ts';
import type { ClusterReport } from '../../archives/contract/follow-report.ts';
import { timeOf } from '../../archives/stores/parse-answers.ts';
import { keyOf } from '../../kube/objects.ts';
import { isRestored } from '../resources/backups/cluster-backups.ts';
import { limitMoments } from '../resources/backups/restorable.ts';
import type { Recorded } from '../resources/stores/archived-changes.ts';
import type { ChangesObserved } from './changes-types.ts';
import type { Follower } from './followers.ts';
import type { WantedArchiving } from './wanted-changes.ts';

/** What stays true of a store while no pod reports. */
export type Figures = Pick<
  ChangesStatus,
  | 'clusterId'
  | 'archivedRevision'
  | 'safeUntil'
  | 'anyMomentSince'
  | 'earlier'
  | 'gaps'
  | 'lastGaps'
  | 'undated'
  | 'historyId'
>;

export function pickFigures({
  clusterId,
  archivedRevision,
  safeUntil,
  anyMomentSince,
  earlier,
  gaps,
  lastGaps,
  undated,
  historyId,
}: Figures = {}): Figures {
  return { clusterId, archivedRevision, safeUntil, anyMomentSince, earlier, gaps, lastGaps, undated, historyId };
}

/** Undefined if the policy had another store when it was written. */
export function readOwnStatus({ spec, status }: RaftSnapshotPolicy): ChangesStatus | undefined {
  return status?.changes?.storeName === spec.storeName ? status.changes : undefined;
}

/** The first of the pods that is in order or, if none is, the first that reports on the cluster. */
export function chooseFollower(followers: readonly Follower[], cluster: string): Follower | undefined {
  const reporting = followers.filter(({ reports }) => reports.has(cluster));
  const hasStored = reporting.filter(({ reports }) => reports.get(cluster)!.safeUntil !== undefined);
  const riskOf = ({ reports }: Follower) => reports.get(cluster)!.atRiskSeconds;
  return hasStored.toSorted((a, b) => riskOf(a) - riskOf(b))[0] ?? reporting[0];
}

/** `job`: the name of the Job that is to archive the cluster's changes. */
export function recordCluster(
  observed: ChangesObserved,
  { name, cluster, policies, everySeconds }: WantedArchiving,
  follower: Follower | undefined,
  job: string | undefined,
  now: Date,
): Recorded {
  const { storeName, monotonic } = observed;
  const before = observed.recorded.get(keyOf(cluster)) ?? recallStatus(policies, monotonic, now);
  const report = follower?.reports.get(name);
  const known = { storeName, policies: policies.map(({ metadata }) => metadata.name), everySeconds, job, report };
  const reported = readEarlier(report);
  // A pod that has just begun counts the risk from its own beginning, and knows no gaps yet.
  if (follower === undefined || report?.safeUntil === undefined || report.state === 'Starting') {
    const last = limitMoments(pickFigures(before), observed.snapshotsOf(name));
    const earlier = selectOwnPeriods(cluster, reported ?? last.earlier);
    return { ...known, ...last, earlier, riskSince: before.riskSince };
  }
  const figures = { ...readFigures(report), earlier: selectOwnPeriods(cluster, reported) };
  // The store has a mark of a cluster at rest only every few minutes. The pod before knew better.
  if (
    figures.clusterId === before.clusterId &&
    (figures.safeUntil ?? '') < (before.safeUntil ?? '') &&
    figures.archivedRevision === before.archivedRevision
  )
    return { ...known, ...figures, safeUntil: before.safeUntil, riskSince: before.riskSince };
  return { ...known, ...figures, riskSince: follower.reportedAt - report.atRiskSeconds * 1000 };
}

/** A cluster that was created again, empty, continues no earlier history. */
function selectOwnPeriods(cluster: AnyCluster, periods: ChangesStatus['earlier']): ChangesStatus['earlier'] {
  if (isRestored(cluster) || cluster.status?.lineage !== undefined) return periods;
  if (!isExternal(cluster)) return undefined;
  // Its owner restores an external etcd, and its RaftCluster outlives that, or comes back with the data.
  const created = Date.parse(cluster.metadata.creationTimestamp ?? '');
  const own = periods?.filter(({ until }) => Date.parse(until) >= created);
  return own?.length ? own : undefined;
}

/** What an earlier operator knew, or this one before a pause. */
function recallStatus(
  policies: readonly RaftSnapshotPolicy[],
  monotonic: number,
  now: Date,
): Figures & Pick<Recorded, 'riskSince'> {
  const status = policies.map(readOwnStatus).find((own) => own !== undefined);
  const { updateTime, atRiskSeconds } = status ?? {};
  const since = atRiskSeconds === undefined ? undefined : Date.parse(updateTime ?? '') - atRiskSeconds * 1000;
  return { ...pickFigures(status), riskSince: monotonic - (since ? Math.max(0, now.getTime() - since) : 0) };
}

/** In the form and within the bounds of the status. */
function readFigures(report: ClusterReport): Figures {
  const gaps = report.gaps.slice(-MAX_GAPS).map(({ afterRevision, nextRevision, from, until }) => ({
    afterRevision,
    nextRevision,
    from: formatTime(from),
    until: formatTime(until, Math.ceil),
  }));
  const newest = gaps.at(-1);
  // The condition names another trouble, so the gap itself has to say that no snapshot has closed it.
  if (newest && report.needsSnapshotAfter !== undefined && report.state !== 'NeedsSnapshot') {
    newest.nextRevision = (report.archivedRevision ?? newest.nextRevision) + 1;
    newest.until = formatTime(report.safeUntil);
  }
  const undated = report.undated?.slice(-MAX_GAPS).flatMap((stretch) => {
    const from = formatTime(stretch.from);
    const until = formatTime(stretch.until, Math.ceil);
    return from && until ? [{ from, until }] : [];
  });
  const { clusterId, beginning = 1 } = parseFolder(report.folder ?? '') ?? {};
  return {
    undated,
    historyId: beginning === 1 ? undefined : upTo(80, `${clusterId}-${beginning}`),
    clusterId: report.clusterId && upTo(64, report.clusterId),
    archivedRevision: report.archivedRevision,
    safeUntil: formatTime(report.safeUntil),
    anyMomentSince: formatTime(report.anyMomentSince, Math.ceil),
    gaps: report.gapCount,
    lastGaps: gaps.length === 0 ? undefined : gaps,
  };
}

function readEarlier(report: ClusterReport | undefined): ChangesStatus['earlier'] {
  const periods = (report?.earlier ?? []).slice(-MAX_EARLIER_PERIODS).flatMap((period) => {
    const from = formatTime(period.from, Math.ceil);
    const until = formatTime(period.until);
    return from && until && from <= until ? [{ from, until }] : [];
  });
  return periods.length === 0 ? undefined : periods;
}

/** A status has whole seconds. Each time is rounded to the side on which a restore succeeds. */
function formatTime(text: string | undefined, round = Math.floor): string | undefined {
  const time = timeOf(text);
  return time && timestamp(new Date(round(time.getTime() / 1000) * 1000));
}
