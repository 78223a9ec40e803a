/**
 * The stores that may have a cluster's backups: that of `spec.autoRestore`, those of its policies and their copies, and
 * the others of its namespace, whose policy may come late.
 */
import type { RaftCluster } from '../../api/cluster.ts';
import { type AnySnapshotPolicy, isFleet } from '../../api/policy.ts';
import { isSelected } from '../resources/backups/selected-clusters.ts';
import { declaredNameOf } from '../resources/labels.ts';

export interface SearchedStore {
  readonly name: string;
  /** The field that names it, for messages. Absent: it is *unnamed*, and only shares the cluster's namespace. */
  readonly field?: string;
  /** The policy with that field, as its user wrote it. Absent: the cluster has it. */
  readonly policyName?: string;
  /** When the object with that field was created, in milliseconds. */
  readonly namedAt?: number;
  /** It is unnamed, and a person was asked about its backup. Its silence must not answer for them. */
  readonly wasOffered?: boolean;
  /** For a store that only gets copies: the stores of their originals. */
  readonly copyOf?: readonly string[];
}

/** `all`: the policies of its namespace. Suspended ones count, since their stores keep their backups. */
export function listSearchedStores(
  cluster: RaftCluster,
  all: readonly AnySnapshotPolicy[],
  others: readonly string[] = [],
): SearchedStore[] {
  const { metadata, spec } = cluster;
  const policies = all
    .filter((policy) => (isFleet(policy) ? isSelected(policy, cluster) : policy.spec.clusterName === metadata.name))
    .sort((a, b) => a.metadata.name.localeCompare(b.metadata.name));
  const namedBy = (policy: AnySnapshotPolicy, field: string) => ({
    field: `${field} of RaftSnapshotPolicy "${policy.metadata.name}"`,
    policyName: declaredNameOf(policy),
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
    ...policies.map((policy) => ({ name: policy.spec.storeName, ...namedBy(policy, 'spec.storeName') })),
    ...policies.flatMap((policy) =>
      (policy.spec.copies ?? []).map(({ storeName: name }) => ({
        name,
        ...namedBy(policy, 'spec.copies'),
        copyOf: originalsOf(name),
      })),
    ),
  ];
  const { offeredStores = [], restoreName } = cluster.status?.autoRestore ?? {};
  const offered = restoreName === undefined ? offeredStores : [];
  const unnamed = [...offered, ...others].sort().map((name) => ({ name, wasOffered: offered.includes(name) }));
  const searched = [...named, ...unnamed];
  return searched.filter((store) => searched.find(({ name }) => name === store.name) === store);
}

export const isNamed = ({ field }: Pick<SearchedStore, 'field'>): boolean => field !== undefined;
