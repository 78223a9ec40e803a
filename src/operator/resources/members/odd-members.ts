/** What the last comparison says of the members that a cluster has now. */
import { type AnyCluster, isOwn } from '../../../api/cluster.ts';
import type { ComparisonVerdict } from '../../../api/comparison.ts';

/** An etcd compares its members itself, and its hash can stop its writes for a minute (ADR 9). */
export const isCompared = (cluster: AnyCluster): boolean =>
  isOwn(cluster) && cluster.spec.engine.type === 'Embedded' && cluster.spec.engine.embedded.compareMembers !== false;

/**
 * The last verdict, while members that it names are still there. A new disk gives a member another ID, and a restore
 * the cluster.
 */
export function findDifference({ status }: Pick<AnyCluster, 'status'>): ComparisonVerdict | undefined {
  const { verdict } = status?.comparison ?? {};
  if (verdict === undefined || verdict.clusterId !== status?.clusterId) return undefined;
  const oddMembers = verdict.oddMembers?.filter(({ id }) => status.members?.some((member) => member.id === id));
  return oddMembers?.length ? { ...verdict, oddMembers } : undefined;
}

/** The members that a majority has outvoted. */
export function listOddMembers(cluster: Pick<AnyCluster, 'status'>): string[] {
  const { result, oddMembers = [] } = findDifference(cluster) ?? {};
  return result === 'Differ' ? oddMembers.map(({ name }) => name) : [];
}

/** Leaves out the odd ones. A spec with fewer members may name no other, and a Job needs an address. */
export function avoidOddMembers(cluster: AnyCluster, members: readonly string[]): readonly string[] {
  const odd = listOddMembers(cluster);
  const others = members.filter((name) => !odd.includes(name));
  return others.length > 0 ? others : members;
}
