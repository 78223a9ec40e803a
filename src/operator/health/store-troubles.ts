/** One broken store stops backups, snapshots and changes. Their findings name it, so that its cure is told once. */

import { findCondition } from '../../api/conditions.ts';
import type { AnySnapshotPolicy } from '../../api/policy.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { troubleOf } from '../resources/backups/cluster-backups.ts';
import { findBlamedSecret } from '../resources/stores/store-readiness.ts';
import { describeStoreCommand, kubectlCommand, namedAs } from './cluster-state.ts';
import type { Finding } from './finding.ts';

export const waitsForStore = ({ spec, status }: AnySnapshotPolicy): boolean =>
  !spec.suspend && findCondition(status?.conditions, 'Ready')?.reason === 'StoreNotReady';

/** No Job runs until the store is ready, so the command points to the store, and not to a log. */
export const blameStore = (waiting: KubeObject, name: string) => ({
  stores: [name],
  command: describeStoreCommand({ ...namedAs(waiting), name }),
});

export const nameMissingStore = (name: string): string => `Store ${name} does not exist`;

/** The cure of a store that does not exist. A command follows that edits the object which names it. */
export const MISSING_STORE_CURE = "Apply the store's manifest, or correct its name";

/** What to type about a store that is not ready. */
export function adviseOnStore(store: RaftSnapshotStore): string {
  const name = findBlamedSecret(store);
  return name ? kubectlCommand('edit', 'Secret', { ...namedAs(store), name }) : describeStoreCommand(namedAs(store));
}

/** Only a reader who sees the store knows its cure. */
export function withStoreCure(finding: Finding, stores: readonly RaftSnapshotStore[] = []): Finding {
  const store = stores.find(({ metadata }) => metadata.name === finding.stores?.[0]);
  if (store === undefined || findBlamedSecret(store) === undefined) return finding;
  const command = adviseOnStore(store);
  const words = 'To correct the Secret, add stringData to it, with the right values as plain text:';
  // Such a message leads up to commands of its own, such as a restore from another store.
  const own = finding.needsWords && finding.command ? (finding.steps ?? [{ command: finding.command }]) : [];
  return { ...finding, command, steps: [...own, { words, command }] };
}

/**
 * `message`: that of `BackedUp`. After a failed snapshot, it has the failure in place of the store's message, which is
 * the one to act on.
 */
export function blameStoresOf(policies: readonly AnySnapshotPolicy[], message: string) {
  const waiting = policies.filter(waitsForStore);
  const unquoted = waiting
    .filter((policy) => troubleOf(policy)?.reason !== 'StoreNotReady')
    .map(({ status }) => findCondition(status?.conditions, 'Ready')!.message);
  return (
    waiting[0] && {
      ...blameStore(waiting[0], waiting[0].spec.storeName),
      stores: waiting.map(({ spec }) => spec.storeName),
      message: [message, ...new Set(unquoted)].join('. '),
    }
  );
}
