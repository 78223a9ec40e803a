/** Pod settings that Kubernetes accepts, but that keep members from starting. */
import { type AnyCluster, isExternal } from '../../api/cluster.ts';
import { findWrongUnits } from '../resources/pods/wrong-units.ts';
import { kubectlCommand, namedAs } from './cluster-state.ts';
import type { Trouble } from './finding.ts';

type Mistake = Omit<Trouble, 'command'>;

export function findPodMistakes(cluster: AnyCluster): Trouble[] {
  if (isExternal(cluster)) return [];
  const command = kubectlCommand('edit', cluster.kind, namedAs(cluster));
  const units = findWrongUnits(cluster.spec.podTemplate);
  const ofUnits: Mistake | undefined = units && {
    id: 'WrongUnit',
    title: `${units.field} has a wrong unit`,
    message: units.message,
    tells: ['reason/WrongUnit'],
  };
  return [ofUnits, findTightSpread(cluster)].flatMap((mistake) => (mistake ? [{ ...mistake, command }] : []));
}

/** With fewer nodes than `minDomains`, the scheduler allows only `maxSkew` members on each. */
function findTightSpread({ spec, status }: AnyCluster): Mistake | undefined {
  const { minDomains = 1, maxSkew = 1 } =
    spec.podTemplate?.topologySpreadConstraints?.find(({ topologyKey }) => topologyKey === 'kubernetes.io/hostname') ??
    {};
  const nodes = (status?.members ?? []).flatMap(({ node }) => node ?? []);
  const used = new Set(nodes).size;
  const { replicas = 0 } = spec;
  if (minDomains <= 1 || used > minDomains || Math.min(replicas, nodes.length) <= minDomains * maxSkew)
    return undefined;
  return {
    id: 'TightSpread',
    title: 'Members could be locked out of their nodes',
    message: `spec.podTemplate.topologySpreadConstraints has minDomains: ${minDomains}, and ${nodes.length} members share ${used} nodes. If a node fails, members that restart on the others can stay Pending. Add nodes and set minDomains to ${replicas}, or remove minDomains`,
  };
}
