/** Finds the backups of earlier clusters with the name of this one, which it does not continue. */
import { type AnyCluster, isExternal, productOf } from '../../api/cluster.ts';
import { isTrue } from '../../api/conditions.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { listBeforeKubernetes } from '../../archives/contract/same-kubernetes.ts';
import { quoteWord } from '../../base/quote-word.ts';
import { isRestored, takenAt } from '../resources/backups/cluster-backups.ts';
import { isSound } from '../resources/backups/restorable.ts';
import { counted } from '../resources/words/units.ts';
import { namedAs, pluginCommand } from './cluster-state.ts';
import type { LostHistoryRow, SnapshotRow } from './shown.ts';
import { formatUtc } from './time-words.ts';

const MAX_HISTORIES = 3;

/** The newest first. */
function listLost(cluster: AnyCluster, snapshots: readonly RaftSnapshot[]): readonly RaftSnapshot[] {
  const { metadata, status } = cluster;
  if (status?.clusterId === undefined || productOf(cluster) || isRestored(cluster)) return [];
  const created = Date.parse(metadata.creationTimestamp ?? '');
  const good = snapshots
    .filter((snapshot) => snapshot.status?.clusterId && isTrue(snapshot.status.conditions, 'Complete'))
    .sort((a, b) => takenAt(b) - takenAt(a));
  const own = good.filter((snapshot) => takenAt(snapshot) >= created);
  const ownIds = [status.clusterId, ...own.map((snapshot) => snapshot.status!.clusterId)];
  const earlier = good.filter((snapshot) => takenAt(snapshot) < created);
  // A cluster that is created again on its old volumes keeps its ID and its data.
  if (earlier.some((snapshot) => ownIds.includes(snapshot.status!.clusterId))) return [];
  // Copies, and some stored snapshots, do not name their Kubernetes.
  const named = good.filter((snapshot) => snapshot.status!.kubernetesId);
  const readId = ({ status }: RaftSnapshot) =>
    status!.kubernetesId ??
    named.find((snapshot) => snapshot.status!.clusterId === status!.clusterId)?.status?.kubernetesId;
  return listBeforeKubernetes(own[0] && readId(own[0]), earlier, readId);
}

/** `snapshots`: those with the cluster's name, of which `rows` were made. */
export function markLost(
  cluster: AnyCluster | undefined,
  snapshots: readonly RaftSnapshot[],
  rows: readonly SnapshotRow[],
): SnapshotRow[] {
  const lost = new Set(cluster && listLost(cluster, snapshots).map(({ metadata }) => metadata.name));
  return rows.map((row) => (lost.has(row.name) ? { ...row, isOfLostHistory: true } : row));
}

/** The newest first. `changesStore`: where a policy archives the changes under this name. */
export function listLostHistories(
  cluster: AnyCluster,
  snapshots: readonly RaftSnapshot[],
  changesStore: string | undefined,
): LostHistoryRow[] {
  const lost = listLost(cluster, snapshots).filter(isSound);
  const into = isExternal(cluster) ? ' --into restored --size 10Gi' : '';
  return [...new Set(lost.map(({ status }) => status!.clusterId!))]
    .flatMap((clusterId) => {
      const own = lost.filter(({ status }) => status!.clusterId === clusterId);
      const followed = own.find(({ spec }) => spec.storeName === changesStore);
      const newest = followed ?? own[0]!;
      const { storeName: store } = newest.spec;
      const { keys } = newest.status!;
      // All keys may have been written after the last snapshot.
      if (keys === 0 && !followed) return [];
      const time = formatUtc(new Date(takenAt(newest)).toISOString());
      const contents = keys === undefined ? '' : `, with ${counted(keys, 'key')}`;
      const message = `Store ${store} has the data of an earlier cluster with this name, which this one does not continue. Its last snapshot is of ${time}${contents}.${followed ? ' Archived changes may go further.' : ''} To restore them:`;
      const flags = `last moment --store ${store} --cluster-id ${quoteWord(clusterId)}${into}`;
      return [{ clusterId, store, message, command: pluginCommand('restore', namedAs(cluster), flags) }];
    })
    .slice(0, MAX_HISTORIES);
}
