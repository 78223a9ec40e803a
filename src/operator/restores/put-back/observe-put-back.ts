/** Collects what a restore of keys or objects needs to know, also of an external cluster. It asks no member. */

import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import { listClients } from '../../clusters/managed/list-clients.ts';
import type { RevisionMemory } from '../../compaction/revision-history.ts';
import { nameClients, selectsKeysOf } from '../../resources/clients/affected-clients.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import type { ExistingFacts } from '../existing-cluster/existing-cluster.ts';
import { observeSafety } from '../source/safety-snapshot.ts';
import type { PutBackFacts } from './put-back-types.ts';

export function observePutBack(
  { views, manages }: Dependencies,
  revisions: Pick<RevisionMemory, 'ofAllLineages'>,
  restore: Live<RaftRestore>,
  cluster: Live<AnyCluster>,
): ExistingFacts & PutBackFacts {
  const { undoOf, moment } = restore.spec.source;
  const undone = undoOf === undefined ? undefined : views.restores.get(keyBeside(restore, undoOf));
  const used = views.policies.byIndex('cluster', keyOf(cluster)).map(({ spec }) => spec.storeName);
  const nearby = views.stores.cache.list().filter(({ metadata }) => metadata.namespace === cluster.metadata.namespace);
  const [storeName, another] = new Set(used.length > 0 ? used : nearby.map(({ metadata }) => metadata.name));
  const affected = views.clients
    .byIndex('cluster', keyOf(cluster))
    .filter((client) => selectsKeysOf(restore.spec.target, client, isExternal(cluster) ? undefined : cluster));
  return {
    affectedClients: isExternal(cluster) ? '' : nameClients(listClients(cluster, affected, manages)),
    snapshots: moment ? views.snapshots.byIndex('cluster', keyBeside(restore, moment.clusterName)) : [],
    usualStoreName: another === undefined ? storeName : undefined,
    undone,
    undoneSafety: undone && observeSafety(views, undone),
    // Only the search for a moment reads them, and there can be thousands.
    revisions: restore.status?.moment ? [] : revisions.ofAllLineages(cluster),
    compactionPolicies: views.compactionPolicies.cache.byIndex('cluster', keyOf(cluster)),
  };
}
