/** The RaftClients in a cluster's status, for readers who may not look into other namespaces. */
import { type ClientList, MAX_LISTED_CLIENTS, type RaftClient } from '../../../api/client.ts';
import type { RaftCluster } from '../../../api/cluster.ts';
import { findCondition, upTo } from '../../../api/conditions.ts';

/** It leaves out namespaces that the cluster does not allow, so that they cannot fill the list. */
export function listClients(
  { metadata, spec }: RaftCluster,
  clients: readonly RaftClient[],
  manages: (namespace: string) => boolean,
): ClientList | undefined {
  const allowed = new Set(spec.allowedClients?.map(({ namespace }) => namespace));
  const unmanaged = [...allowed].filter((namespace) => !manages(namespace));
  const all = clients
    .filter((client) => client.metadata.deletionTimestamp === undefined)
    .map(describeClient)
    .filter(({ namespace }) => namespace === metadata.namespace || allowed.has(namespace))
    .sort((a, b) => (`${a.namespace} ${a.name}` < `${b.namespace} ${b.name}` ? -1 : 1));
  if (all.length + unmanaged.length === 0) return undefined;
  const ready = all.filter(({ reason }) => !reason);
  return {
    total: all.length,
    ready: ready.length,
    listed: [...all.filter(({ reason }) => reason), ...ready].slice(0, MAX_LISTED_CLIENTS),
    ...(unmanaged.length > 0 && {
      message: `RaftClients in ${upTo(512, unmanaged.join(', '))} get no Secret: this operator must also manage each namespace in spec.allowedClients. See the chart's watchNamespaces`,
    }),
  };
}

function describeClient({ metadata: { namespace = '', name }, status }: RaftClient): ClientList['listed'][number] {
  const ready = findCondition(status?.conditions, 'Ready');
  return { namespace, name, ...(ready?.status !== 'True' && { reason: ready?.reason ?? 'ClusterNotReady' }) };
}
