/** Notices a second cluster that backs up under the name of one here, and keeps retention away from its archives. */
import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { KnownArchive } from '../../../archives/stores/survey-archives.ts';
import type { Unrecorded } from '../../../archives/stores/unrecorded-archives.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import type { Live } from '../../../kube/objects.ts';
import { keyOfArchive, ownsArchive } from '../../resources/backups/archive-ownership.ts';
import { describeOtherWriter, findUnrecorded } from '../../resources/stores/unrecorded.ts';
import { warning } from '../../runtime/event-words.ts';
import { nextAfter, readSchedule, ScheduleError } from '../../schedule/index.ts';

/** The next `status.unrecorded`. `snapshots`: those of this store. `recent`: see `Contents`. */
export function planUnrecorded(
  store: RaftSnapshotStore,
  found: readonly Unrecorded[],
  findCluster: (name: string) => Live<AnyCluster> | undefined,
  snapshots: readonly RaftSnapshot[],
  recent: readonly KnownArchive[] = [],
) {
  // A look does not expect the archive of a snapshot that is still being written, or whose deletion is held up.
  const recentKeys = new Set(recent.map(({ held }) => held.key));
  const unexpected = snapshots.filter(
    ({ status }) => recentKeys.has(status?.key ?? '') || findCondition(status?.conditions, 'Deleting'),
  );
  // The archives in a read-only store are expected to be another cluster's.
  const all = (store.spec.readOnly ? [] : found)
    .map(({ clusterName, earlier, newer = 0, later }) => {
      const recorded = unexpected.filter(({ spec }) => spec.clusterName === clusterName).length;
      const isOther = later && isOfOtherCluster(later, findCluster(clusterName), snapshots);
      return {
        clusterName,
        earlier,
        newer: Math.max(0, newer - recorded) || undefined,
        otherWriter: isOther ? { clusterId: later.clusterId, time: later.time } : undefined,
      };
    })
    .filter(({ earlier, newer, otherWriter }) => earlier > 0 || newer || otherWriter);
  const events = all.flatMap(({ clusterName, otherWriter }) =>
    otherWriter && otherWriter.clusterId !== findUnrecorded(store, clusterName)?.otherWriter?.clusterId
      ? [warning('PrefixShared', 'CheckStore', describeOtherWriter(store, clusterName, otherWriter))]
      : [],
  );
  return { unrecorded: all.length === 0 ? undefined : all, events };
}

/** A cluster's own archives have no record either if they were retained, and each restore gives it another ID. */
function isOfOtherCluster(
  { clusterId, time, since }: NonNullable<Unrecorded['later']>,
  cluster: Live<AnyCluster> | undefined,
  snapshots: readonly RaftSnapshot[],
): boolean {
  if (cluster === undefined || clusterId === cluster.status?.clusterId) return false;
  const created = Date.parse(cluster.metadata.creationTimestamp);
  if (Date.parse(time) <= created) return false;
  if (since !== undefined) return Date.parse(since) !== created;
  if (isExternal(cluster)) return false;
  const { lineage, restoredFrom } = cluster.status ?? {};
  const isOlder = ({ status }: RaftSnapshot) =>
    status?.clusterId === clusterId && Date.parse(status.startTime ?? '') < created;
  return lineage === undefined || (restoredFrom !== undefined && snapshots.some(isOlder));
}

/**
 * The found snapshots that retention must spare in spite of `earlierArchives: Owned`, which a rehearsal inherits with
 * production's files. Their cluster counts as gone once it has missed a scheduled snapshot by a day. Each store is
 * counted several times within that day.
 */
export function listOfOtherWriters(
  { spec }: RaftSnapshotPolicy,
  store: Live<RaftSnapshotStore> | undefined,
  made: readonly Live<RaftSnapshot>[],
  now: number,
  isStoreFull = false,
): Live<RaftSnapshot>[] {
  if (store?.spec.earlierArchives !== 'Owned') return [];
  const { otherWriter } = findUnrecorded(store, spec.clusterName) ?? {};
  // A mere doubt must not stop the backups of a rebuilt cluster.
  if (otherWriter === undefined && isStoreFull) return [];
  const lastSeen = new Date(otherWriter?.time ?? store.metadata.creationTimestamp);
  const schedule = readSchedule(spec.schedule, spec.timeZone);
  const due = (!(schedule instanceof ScheduleError) && nextAfter(schedule, lastSeen)) || lastSeen;
  if (now >= due.getTime() + DAY_MS) return [];
  return made.filter((snapshot) => ownsArchive(snapshot, store) && snapshot.status?.key !== keyOfArchive(snapshot));
}
