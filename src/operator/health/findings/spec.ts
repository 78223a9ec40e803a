/** Findings of settings that Kubernetes accepts, but that cannot work. */

import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { IgnoredSetting } from '../../../api/ignored-settings.ts';
import { declaredNameOf, isLasting } from '../../resources/labels.ts';
import { NAMESPACE_COPY } from '../../resources/pods/brought-back.ts';
import { findWrongUnits } from '../../resources/pods/wrong-units.ts';
import { kubectlCommand, namedAs } from '../cluster-state.ts';
import { nameWithKind } from '../related.ts';
import type { Policy } from '../rows.ts';
import { readCondition } from './conditions.ts';
import { defineTrouble, NEEDS_YOU } from './entry.ts';

export const namespaceCopy = defineTrouble({
  id: 'NamespaceCopy',
  weight: NEEDS_YOU,
  manual: 'It is [a duplicate from another namespace](../recover/rebuild.md#into-a-second-namespace).',
  find(cluster: AnyCluster) {
    const { reason, message = '' } = findCondition(cluster.status?.conditions, 'Stalled') ?? {};
    if (reason !== NAMESPACE_COPY) return undefined;
    return {
      title: 'It is a duplicate from another namespace',
      command: kubectlCommand('describe', cluster.kind, namedAs(cluster)),
      ...readCondition(cluster, { type: 'Stalled', message }),
    };
  },
});

export const wrongUnit = defineTrouble({
  id: 'WrongUnit',
  weight: { ...NEEDS_YOU, followsOutage: false },
  manual: '`spec.podTemplate` has a quantity with a wrong unit, such as `memory: 512m`.',
  find(cluster: AnyCluster) {
    const units = isExternal(cluster) ? undefined : findWrongUnits(cluster.spec.podTemplate);
    if (units === undefined) return undefined;
    const command = kubectlCommand('edit', cluster.kind, namedAs(cluster));
    return { title: `${units.field} has a wrong unit`, message: units.message, command, tells: ['reason/WrongUnit'] };
  },
});

export const tightSpread = defineTrouble({
  id: 'TightSpread',
  weight: { ...NEEDS_YOU, followsOutage: false },
  manual: '`spec.podTemplate` has [too few `minDomains`](pods.md#nodes-and-zones).',
  /** With fewer nodes than `minDomains`, the scheduler allows only `maxSkew` members on each. */
  find(cluster: AnyCluster) {
    if (isExternal(cluster)) return undefined;
    const { spec, status } = cluster;
    const { minDomains = 1, maxSkew = 1 } =
      spec.podTemplate?.topologySpreadConstraints?.find(
        ({ topologyKey }) => topologyKey === 'kubernetes.io/hostname',
      ) ?? {};
    const nodes = (status?.members ?? []).flatMap(({ node }) => node ?? []);
    const used = new Set(nodes).size;
    const { replicas = 0 } = spec;
    if (minDomains <= 1 || used > minDomains || Math.min(replicas, nodes.length) <= minDomains * maxSkew)
      return undefined;
    return {
      title: 'Members could be locked out of their nodes',
      message: `spec.podTemplate.topologySpreadConstraints has minDomains: ${minDomains}, and ${nodes.length} members share ${used} nodes. If a node fails, members that restart on the others can stay Pending. Add nodes and set minDomains to ${replicas}, or remove minDomains`,
      command: kubectlCommand('edit', cluster.kind, namedAs(cluster)),
    };
  },
});

export const settingIgnored = defineTrouble({
  id: 'SettingIgnored',
  weight: NEEDS_YOU,
  manual: 'A field of the cluster or of a policy has no effect.',
  find(object: AnyCluster | Policy, ignored: readonly IgnoredSetting[]) {
    const [first] = ignored;
    if (first === undefined || !isLasting(object)) return undefined;
    const named = { ...namedAs(object), name: declaredNameOf(object) };
    const about = object.kind === 'RaftCluster' ? undefined : nameWithKind(object);
    return {
      title: `${about ? `Policy ${named.name}: ` : ''}${first.field} has no effect`,
      message: ignored.map(({ field, why }) => `${field}: ${why}`).join('. '),
      command: kubectlCommand('edit', object.kind, named),
      ...(about && { about }),
    };
  },
});
