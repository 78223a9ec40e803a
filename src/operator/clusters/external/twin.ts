/**
 * Finds RaftClusters with the same members: under two locks these would be compacted and defragmented at the same time.
 */
import { type AnyCluster, type ExternalCluster, isExternal } from '../../../api/cluster.ts';
import { keyOf, type Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { areSame } from '../../resources/external-members/external-answers.ts';

export interface Twin {
  /** `namespace/name` */
  readonly name: string;
  /** False while their members have not been heard often enough. */
  readonly isCertain: boolean;
}

const born = ({ metadata }: Live<AnyCluster>) => `${metadata.creationTimestamp} ${metadata.uid}`;

/** The first RaftCluster that was created for these members, unless that is `cluster` itself. */
export function twinOf(
  { views, external }: Pick<Dependencies, 'views' | 'external'>,
  cluster: Live<ExternalCluster>,
  clusterId: string | undefined,
): Twin | undefined {
  if (clusterId === undefined) return undefined;
  const all: readonly Live<AnyCluster>[] = [
    ...views.clusters.cache.byIndex('clusterId', clusterId),
    ...views.external.cache.byIndex('clusterId', clusterId),
  ];
  const earlier = all.filter((other) => born(other) < born(cluster)).sort((a, b) => (born(a) < born(b) ? -1 : 1));
  for (const other of earlier) {
    const name = keyOf(other);
    const same = !isExternal(other) || areSame(external.heard(keyOf(cluster)), external.heard(name));
    if (same !== false) return { name, isCertain: same === true };
  }
  return undefined;
}
