/** etcd checks a watch only when it begins. So its members restart after a user has lost a right to read. */
import type { RaftClusterStatus } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { raftCluster } from '../../../api/kinds.ts';
import { keyOf } from '../../../kube/objects.ts';
import { ENABLED, wantsUsers } from '../../resources/clients/users-state.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { isMember } from '../../resources/labels.ts';
import { writeStatus } from '../../runtime/writes.ts';
import type { UsersTarget } from '../users-actions.ts';

/** The users of a backup have never been let in. And without users, every client may read all keys. */
export function keepsWatches({ cluster, isRenewed }: UsersTarget): boolean {
  const users = findCondition(cluster.status?.conditions, 'UsersReady');
  const hasServed = users !== undefined && (users.reason === ENABLED || users.status !== 'True') && !isRenewed;
  return cluster.spec.engine.type === 'Etcd' && wantsUsers(cluster) !== false && hasServed;
}

/** Call it before the right ends: after that, nothing would tell an operator that has restarted. */
export async function recordOpenWatches(
  { client, views }: Pick<Dependencies, 'client' | 'views'>,
  target: UsersTarget,
): Promise<void> {
  const key = keyOf(target.cluster);
  const cluster = views.clusters.get(key);
  if (!cluster || !keepsWatches(target)) return;
  const { openWatches } = cluster.status ?? {};
  const members = views.pods.byIndex('cluster', key).filter(isMember);
  const pods = members.map(({ metadata }) => metadata.uid);
  if (pods.every((uid) => openWatches?.pods.includes(uid))) return;
  const status: RaftClusterStatus = { ...cluster.status, openWatches: { ...openWatches, pods } };
  await writeStatus(client, raftCluster, views.clusters, cluster, status);
}
