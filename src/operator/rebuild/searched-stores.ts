/** The stores that may have a cluster's backups: that of `spec.autoRestore`, and those of its policies and their copies. Pure. */
import type { RaftCluster } from '../../api/cluster.ts';
import { type AnySnapshotPolicy, isFleet } from '../../api/policy.ts';
import { isSelected } from '../resources/backups/selected-clusters.ts';

export interface SearchedStore {
  readonly name: string;
  /** The field that names it, for messages. */
  readonly field: string;
  /** When the object with that field was created, in milliseconds. */
  readonly namedAt: number;
  /** For a store that only gets copies: the stores of their originals. */
  readonly copyOf?: readonly string[];
}

/** `all`: the policies of its namespace. Suspended ones count, since their stores keep their backups. */
export function listSearchedStores(cluster: RaftCluster, all: readonly AnySnapshotPolicy[]): SearchedStore[] {
  const { metadata, spec } = cluster;
  const policies = all
    .filter((one) => (isFleet(one) ? isSelected(one, cluster) : one.spec.clusterName === metadata.name))
    .sort((a, b) => a.metadata.name.localeCompare(b.metadata.name));
  const namedBy = (policy: AnySnapshotPolicy, field: string) => ({
    field: `${field} of RaftSnapshotPolicy "${policy.metadata.name}"`,
    namedAt: Date.parse(policy.metadata.creationTimestamp ?? ''),
  });
  const originalsOf = (name: string) =>
    policies.flatMap(({ spec }) => (spec.copies?.some(({ storeName }) => storeName === name) ? spec.storeName : []));
  const own = spec.autoRestore && {
    name: spec.autoRestore.storeName,
    field: 'spec.autoRestore.storeName',
    namedAt: Date.parse(metadata.creationTimestamp ?? ''),
  };
  const named: SearchedStore[] = [
    ...(own ? [own] : []),
    ...policies.map((one) => ({ name: one.spec.storeName, ...namedBy(one, 'spec.storeName') })),
    ...policies.flatMap((one) =>
      (one.spec.copies ?? []).map(({ storeName: name }) => ({
        name,
        ...namedBy(one, 'spec.copies'),
        copyOf: originalsOf(name),
      })),
    ),
  ];
  return named.filter((one) => named.find(({ name }) => name === one.name) === one);
}
