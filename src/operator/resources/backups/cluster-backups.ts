/** What a RaftCluster's status says of its snapshots, and of the policies that take them. */

import type { AnyCluster, RaftClusterStatus } from '../../../api/cluster.ts';
import { type Explanation, findCondition, type Observation } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { givenUpBy, restoresOf } from '../../../base/given-up.ts';
import type { Live } from '../../../kube/objects.ts';
import { latestDue, nextAfter, readSchedule, ScheduleError } from '../../schedule/index.ts';
import { TAKEN_AT } from '../labels.ts';
import { STORE_READ_ONLY } from '../stores/store-readiness.ts';
import { describeState, findRestorable, newestFirst, usesOf } from './restorable.ts';

interface Observed {
  readonly cluster: Live<AnyCluster>;
  readonly policies: readonly Live<RaftSnapshotPolicy>[];
  readonly snapshots: readonly Live<RaftSnapshot>[];
}

function policiesOf({ cluster, policies }: Observed): readonly Live<RaftSnapshotPolicy>[] {
  return policies
    .filter(({ spec, metadata }) => spec.clusterName === cluster.metadata.name && !metadata.deletionTimestamp)
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
}

/**
 * The newest snapshot of this very cluster that restores. One of an earlier cluster with the same name does not protect
 * it. If policies take snapshots, only those in the policies' stores count: one made by hand in another store would
 * hide that the policies' own have stopped.
 */
export function lastSnapshot(observed: Observed, clusterId: string | undefined): RaftClusterStatus['lastSnapshot'] {
  const { cluster, snapshots } = observed;
  const stores = new Set(policiesOf(observed).map(({ spec }) => spec.storeName));
  const isOfOtherData = ({ status }: RaftSnapshot) =>
    status?.clusterId !== undefined && clusterId !== undefined && status.clusterId !== clusterId;
  // Each restore and each recovery gives the cluster another ID.
  const isOfOwnPast = ({ status }: RaftSnapshot) =>
    cluster.status?.lineage !== undefined &&
    Date.parse(status?.startTime ?? '') >= Date.parse(cluster.metadata.creationTimestamp);
  const own = [...findRestorable(snapshots).keys()]
    .filter(({ spec }) => spec.clusterName === cluster.metadata.name)
    // A copy does not count: its data are as old as the first archive, which does.
    .filter(({ spec }) => spec.copyOf === undefined)
    .filter(({ spec }) => stores.size === 0 || stores.has(spec.storeName))
    .filter((snapshot) => !isOfOtherData(snapshot) || isOfOwnPast(snapshot))
    .filter(({ status }) => status?.completionTime !== undefined)
    .sort(newestFirst);
  // Users restore this snapshot after a loss, and must not get back what they have just taken out.
  const restores = restoresOf(cluster);
  const newest = own.find(({ status }) => !givenUpBy(restores, { ...status, createdAt: status?.startTime })) ?? own[0];
  if (!newest?.status?.completionTime) return undefined;
  const { completionTime: time, revision } = newest.status;
  return { name: newest.metadata.name, time, revision, ...(isOfOtherData(newest) && { beforeRestore: true }) };
}

/** Whether a restore has given the cluster its data. One that failed or was cancelled has not. */
export const isRestored = ({ status }: { readonly status?: RaftClusterStatus }): boolean =>
  status?.restoredFrom !== undefined || (status?.pastRestores ?? []).length > 0;

export const describeTarget = ({ spec }: RaftSnapshotPolicy): string => `${spec.clusterName}/${spec.storeName}`;

/** A policy that has run without this record, as under an earlier release, needs no first snapshot. */
export function awaitsFirstSnapshot(policy: RaftSnapshotPolicy): boolean {
  const { firstSnapshotFor, lastScheduleTime } = policy.status ?? {};
  return firstSnapshotFor === undefined ? lastScheduleTime === undefined : firstSnapshotFor !== describeTarget(policy);
}

export function nextSnapshot(observed: Observed): string | undefined {
  return policiesOf(observed)
    .flatMap(({ status }) => status?.nextScheduleTime ?? [])
    .sort()[0];
}

/**
 * When the first of its policies is due for a snapshot after its last good one. In the past while that snapshot is
 * missing.
 */
export function findDueTime(observed: Observed, clusterId: string | undefined): string | undefined {
  return policiesOf(observed)
    .filter(({ spec }) => !spec.suspend)
    .flatMap((policy) => {
      const { schedule, timeZone, spreadMinutes = 0 } = policy.spec;
      const parsed = readSchedule(schedule, timeZone);
      const created = policy.metadata.creationTimestamp;
      const last = lastSnapshot({ ...observed, policies: [policy] }, clusterId)?.time ?? created;
      const after = new Date(Math.max(Date.parse(last), Date.parse(created)));
      const due = parsed instanceof ScheduleError ? undefined : nextAfter(parsed, after);
      return due ? [timestamp(new Date(due.getTime() + spreadMinutes * 60_000))] : [];
    })
    .sort()[0];
}

/** Whether the snapshots that policies take of the cluster are good. Undefined: no policy takes any. */
export function backedUp(observed: Observed, clusterId: string | undefined, now: Date): Observation | undefined {
  const policies = policiesOf(observed).filter(({ spec }) => !spec.suspend);
  if (policies.length === 0) return undefined;
  const outcomes = policies.map((policy) => {
    const last = lastSnapshot({ ...observed, policies: [policy] }, clusterId);
    const byRuns = outcomeOf(policy, last, now);
    const outcome = (byRuns.status !== 'False' && findLoss(policy, observed.snapshots, last)) || byRuns;
    return { ...outcome, message: `RaftSnapshotPolicy "${policy.metadata.name}": ${outcome.message}` };
  });
  const status =
    (['False', 'Unknown'] as const).find((wanted) => outcomes.some((outcome) => outcome.status === wanted)) ?? 'True';
  const all = outcomes.filter((outcome) => outcome.status === status);
  return { type: 'BackedUp', status, reason: all[0]!.reason, message: all.map(({ message }) => message).join('; ') };
}

/** The reason of a policy's condition `Heartbeat` while the operator keeps silent on purpose. */
export const HEARTBEAT_WITHHELD = 'HeartbeatWithheld';

export const BACKUP_LOST = 'BackupLost';

/** A snapshot that has succeeded protects the cluster only while its archive restores. */
function findLoss(
  { spec }: RaftSnapshotPolicy,
  snapshots: readonly RaftSnapshot[],
  last: RaftClusterStatus['lastSnapshot'],
): Omit<Observation, 'type'> | undefined {
  const [lost] = snapshots
    .filter((snapshot) => snapshot.spec.clusterName === spec.clusterName && snapshot.spec.storeName === spec.storeName)
    .filter((snapshot) => usesOf(snapshot).isReplaced && snapshot.spec.copyOf === undefined)
    .sort(newestFirst);
  if (lost === undefined || (lost.status?.completionTime ?? '') <= (last?.time ?? '')) return undefined;
  const message = `the archive of the newest snapshot, ${lost.metadata.name}, is ${describeState(lost)}. The policy takes another while the cluster runs`;
  return { status: 'False', reason: BACKUP_LOST, message };
}

function outcomeOf(
  policy: Live<RaftSnapshotPolicy>,
  last: RaftClusterStatus['lastSnapshot'],
  now: Date,
): Omit<Observation, 'type'> {
  const good = { status: 'True', reason: 'SnapshotsGood' } as const;
  const trouble = troubleOf(policy);
  // The archives of deleted RaftSnapshots may still be in the store, but nothing looks for them.
  if (trouble === undefined && last === undefined)
    return {
      status: 'Unknown',
      reason: 'NoSnapshotLeft',
      message: 'its store has no good RaftSnapshot of this cluster',
    };
  if (trouble === undefined) return { ...good, message: 'the last snapshot was good' };
  const { reason, message } = trouble;
  const { lastScheduleTime, nextScheduleTime, active = [] } = policy.status ?? {};
  const isDue = lastScheduleTime !== undefined && active.length === 0;
  if (reason !== NONE_YET || isDue) return { status: 'False', reason, message };
  const { schedule, timeZone } = policy.spec;
  const parsed = readSchedule(schedule, timeZone);
  // A snapshot as recent as the schedule asks for protects the cluster, whether a policy or a person took it.
  const isNew = last && !(parsed instanceof ScheduleError) && latestDue(parsed, new Date(last.time), now) === undefined;
  if (isNew && !last.beforeRestore)
    return {
      ...good,
      message: `RaftSnapshot "${last.name}" is good. The first snapshot of this policy is due at ${nextScheduleTime}`,
    };
  return { status: 'Unknown', reason, message };
}

const NONE_YET = 'NoSnapshotYet';

/** Why a policy's cluster is not backed up. */
export function troubleOf({ status }: Pick<RaftSnapshotPolicy, 'status'>): Explanation | undefined {
  const degraded = findCondition(status?.conditions, 'Degraded');
  if (degraded?.status === 'True' && degraded.reason === 'RunsFail') return degraded;
  const ready = findCondition(status?.conditions, 'Ready');
  if (ready?.status === 'False' || ready?.reason === STORE_READ_ONLY) return ready;
  if (status?.lastSuccessfulTime !== undefined) return undefined;
  return {
    reason: NONE_YET,
    message: `no snapshot yet: ${ready?.message ?? 'the operator has not looked at the policy yet'}`,
  };
}

/** The time of its data: it has all writes from before then. */
export const takenAt = ({ metadata, status }: RaftSnapshot): number =>
  Date.parse(metadata.annotations?.[TAKEN_AT] ?? '') || Date.parse(status?.startTime ?? '');
