/** The objects beside a cluster that its findings depend on. */
import type { AnyCluster } from '../../api/cluster.ts';
import { listStoreNames } from '../../api/policy.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import { isLasting } from '../resources/labels.ts';
import { isUsable } from '../resources/stores/store-readiness.ts';
import type { Policy } from './rows.ts';
import { clusterOf, type Run } from './run-state.ts';

/** Objects in the cluster's namespace, as far as the caller may list them. Those of other clusters are ignored. */
export interface Related {
  /** Snapshots are among them. */
  readonly runs: readonly Run[];
  /** Those that select many clusters are among them. */
  readonly policies: readonly Policy[];
  /** If the list is empty, the caller has found none in the namespace. */
  readonly stores?: readonly RaftSnapshotStore[];
  /** Since when no operator has worked for the cluster. Only the plugin can know that. */
  readonly unattendedSince?: string | undefined;
}

/** A cluster's own runs and policies, and the stores that these use. */
export type Own = Required<Pick<Related, 'runs' | 'policies' | 'stores'>>;

export const nameWithKind = ({ kind, metadata }: Run | Policy | RaftSnapshotStore): string =>
  `${kind}/${metadata.name}`;

export function selectOwn({ metadata: { name } }: AnyCluster, related: Related): Own {
  const runs = related.runs.filter((run) => clusterOf(run) === name && isLasting(run));
  const policies = related.policies.filter(({ spec }) => 'clusterName' in spec && spec.clusterName === name);
  const used = new Set([
    ...runs.flatMap((run) => (run.kind === 'RaftSnapshot' ? run.spec.storeName : [])),
    ...policies.flatMap((policy) => (policy.kind === 'RaftSnapshotPolicy' ? listStoreNames(policy) : [])),
  ]);
  return { runs, policies, stores: (related.stores ?? []).filter(({ metadata }) => used.has(metadata.name)) };
}

/** Whether the cluster has stores, and none of them could take a snapshot now. */
export function lacksReadyStore(cluster: AnyCluster, related: Related): boolean {
  const { stores } = selectOwn(cluster, related);
  return stores.length > 0 && !stores.some(isUsable);
}
