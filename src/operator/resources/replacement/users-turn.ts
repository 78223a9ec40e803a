/** What the controller of users may do while a RaftRestore or RaftRecovery holds the cluster's lock. */
import type { RaftCluster } from '../../../api/cluster.ts';
import { raftRecovery } from '../../../api/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { lineageOfStatus } from '../clients/users-state.ts';
import type { Views } from '../dependencies.ts';
import { holderEnded, replacementOf } from './lock.ts';

/**
 * etcd lets changes of users pass the alarm that keeps clients out. Members end one after the other, so some would have
 * such a change in the data that they go on with, and others would not.
 *
 * - `free`: no restore or recovery holds the lock.
 * - `leaving`: the members still run with the data that a restore is about to give up. Users are only read.
 * - `waiting`: the members are between two lineages, or have no majority. They are not asked.
 * - `arriving`: the members start with the new data, which are not compared yet.
 * - `opening`: the members have their final data, and clients wait for the users.
 */
export type Turn = 'free' | 'leaving' | 'waiting' | 'arriving' | 'opening';

export function turnOf(cluster: Live<RaftCluster>, views: Views): Turn {
  const { type, holder } = cluster.status?.operation ?? {};
  if (type !== 'Restore' || holder === undefined) return 'free';
  const { step, lineage } = replacementOf(cluster, views) ?? {};
  if (step === undefined && holderEnded(cluster, views)) return 'free';
  if (lineage !== undefined && lineage.number > lineageOfStatus(cluster)) return 'waiting';
  if (step === 'Opening') return 'opening';
  if (holder.startsWith(`${raftRecovery.kind}/`)) return 'waiting';
  return lineage === undefined ? 'leaving' : 'arriving';
}
