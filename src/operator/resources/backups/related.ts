/** The objects that the findings of one cluster depend on, out of the caches. */

import { findCondition } from '../../../api/conditions.ts';
import { raftSnapshotPolicy, raftSnapshotStore } from '../../../api/kinds.ts';
import { HEARTBEAT, listStoreNames } from '../../../api/policy.ts';
import { DECRYPTS } from '../../../api/snapshot.ts';
import { type Key, keyBeside, keyOf, refOf } from '../../../kube/objects.ts';
import { same } from '../../runtime/manifests.ts';
import { type Watch, watch } from '../../runtime/runtime-types.ts';
import { type Dependencies, selections, type Views } from '../dependencies.ts';
import { FLEET } from '../labels.ts';

export function findRelated(views: Views, cluster: Key) {
  const { namespace } = refOf(cluster);
  const snapshots = views.snapshots.cache.byIndex('cluster', cluster);
  const policies = views.policies.cache.byIndex('cluster', cluster);
  const stores = new Set([...snapshots.map(({ spec }) => spec.storeName), ...policies.flatMap(listStoreNames)]);
  const found = [...stores].flatMap((name) => views.stores.get(keyOf({ namespace, name })) ?? []);
  const fleets = new Set(policies.flatMap(({ metadata }) => metadata.labels?.[FLEET] ?? []));
  return {
    runs: [
      ...views.recoveries.cache.byIndex('cluster', cluster),
      ...views.restores.cache.byIndex('target', cluster),
      ...views.compactions.cache.byIndex('cluster', cluster),
      ...snapshots,
    ],
    policies: [
      ...policies,
      ...views.compactionPolicies.cache.byIndex('cluster', cluster),
      ...[...fleets].flatMap((name) => views.fleets.get(keyOf({ namespace, name })) ?? []),
    ],
    // The namespace may have others.
    ...(found.length > 0 && { stores: found }),
  };
}

/** Wakes a cluster for the objects of `findRelated` that do not name it: stores, and policies that select it. */
export function watchRelated({ namespace, views }: Pick<Dependencies, 'namespace' | 'views'>): Watch[] {
  const selector = selections(namespace).own;
  return [
    watch({
      kind: raftSnapshotStore,
      selector,
      keys: (store) => (store.status?.unrecorded ?? []).map(({ clusterName }) => keyBeside(store, clusterName)),
      changed: (before, after) => !same(before.status?.unrecorded, after.status?.unrecorded),
    }),
    watch({
      kind: raftSnapshotStore,
      selector,
      keys: (store) =>
        views.snapshots.cache
          .byIndex('store', keyOf(store))
          .flatMap(({ spec, status }) => (status?.lackingKeyId ? [keyBeside(store, spec.clusterName)] : [])),
      changed: (before, after) =>
        !same(findCondition(before.status?.conditions, DECRYPTS), findCondition(after.status?.conditions, DECRYPTS)),
    }),
    watch({
      kind: raftSnapshotPolicy,
      selector,
      keys: (fleet) =>
        views.policies.cache.byIndex('fleet', keyOf(fleet)).map((part) => keyBeside(part, part.spec.clusterName)),
      changed: (before, after) =>
        !same(findCondition(before.status?.conditions, HEARTBEAT), findCondition(after.status?.conditions, HEARTBEAT)),
    }),
  ];
}
