/** The rights of a RaftClient: those that it asks for, as far as its cluster allows them. */
import type { RaftClient } from './client.ts';
import type { RaftCluster } from './cluster.ts';

export type Right = RaftClient['spec']['access'][number];

const covers = (wider: Right, { prefix, permission }: Right): boolean =>
  prefix.startsWith(wider.prefix) && (wider.permission === 'ReadWrite' || permission === 'Read');

/** The entries of `wanted` that are not allowed in full. */
export const refusedRights = (wanted: readonly Right[], allowed: readonly Right[]): Right[] =>
  wanted.filter((right) => !allowed.some((most) => covers(most, right)));

/** Empty if the two have no key in common. */
function overlapOf(a: Right, b: Right): Right[] {
  const [shorter, longer] = a.prefix.length <= b.prefix.length ? [a, b] : [b, a];
  if (!longer.prefix.startsWith(shorter.prefix)) return [];
  return [{ prefix: longer.prefix, permission: a.permission === 'Read' ? 'Read' : b.permission }];
}

/**
 * The intersection, with each prefix once. It equals `wanted` if nothing is refused, so that the role in the members
 * stays as it is.
 */
export function commonRights(wanted: readonly Right[], allowed: readonly Right[]): Right[] {
  const parts = wanted.flatMap((right) =>
    allowed.some((most) => covers(most, right)) ? [right] : allowed.flatMap((most) => overlapOf(right, most)),
  );
  const byPrefix = new Map<string, Right>();
  for (const part of parts) if (byPrefix.get(part.prefix)?.permission !== 'ReadWrite') byPrefix.set(part.prefix, part);
  return [...byPrefix.values()];
}

/** The most that the client may have. Undefined in the cluster's own namespace, which has no limit. */
export function allowedRights({ metadata: { namespace } }: RaftClient, cluster: RaftCluster): Right[] | undefined {
  if (namespace === cluster.metadata.namespace) return undefined;
  return (cluster.spec.allowedClients ?? []).filter((entry) => entry.namespace === namespace);
}

export function grantedRights(client: RaftClient, cluster: RaftCluster): readonly Right[] {
  const allowed = allowedRights(client, cluster);
  return allowed ? commonRights(client.spec.access, allowed) : client.spec.access;
}
