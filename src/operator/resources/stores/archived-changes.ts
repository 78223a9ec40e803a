/**
 * How far the changes of every cluster are archived, by the last reports of the pods. It is newer than the status of
 * policies.
 */
import type { ChangesStatus } from '../../../api/changes.ts';
import type { ClusterReport } from '../../../archives/contract/follow-report.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Key } from '../../../kube/objects.ts';

/** The changes of one cluster in one store. Without a report, the figures are those of the policy's status. */
export interface Archived
  extends Omit<ChangesStatus, 'atRisk' | 'atRiskSeconds' | 'updateTime' | 'needsSnapshotAfter'> {
  readonly storeName: string;
  /** The names of the policies that ask for it, the oldest first. */
  readonly policies: readonly string[];
  readonly everySeconds: number;
  /** As of now: it grows while the pod does not answer. */
  readonly atRiskSeconds: number;
  /** Absent while no pod answers. */
  readonly report?: ClusterReport | undefined;
}

export interface Recorded extends Omit<Archived, 'atRiskSeconds'> {
  /**
   * Writes since then are at risk. In milliseconds on the operator's monotonic clock, since the pod's clock may differ.
   */
  readonly riskSince: number;
}

/** In whole seconds. */
export function measureRisk({ riskSince }: Pick<Recorded, 'riskSince'>, monotonic: number): number {
  return Math.max(0, Math.round((monotonic - riskSince) / 1000));
}

export class ArchivedChanges {
  readonly #clock: Clock;
  /** By cluster, then by store. */
  readonly #clusters = new Map<Key, Map<Key, Recorded>>();
  readonly #clustersOfStores = new Map<Key, readonly Key[]>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Of the store in which the least is at risk. Undefined if no changes of the cluster are to be archived now: no
   * policy asks for it, the policy is suspended, or the cluster hibernates or does not exist.
   */
  of(cluster: Key): Archived | undefined {
    return this.inStores(cluster).toSorted((a, b) => a.atRiskSeconds - b.atRiskSeconds)[0];
  }

  /** One for each store. */
  inStores(cluster: Key): readonly Archived[] {
    const now = this.#clock.monotonic();
    return [...(this.#clusters.get(cluster)?.values() ?? [])].map(({ riskSince, ...known }) => ({
      ...known,
      atRiskSeconds: measureRisk({ riskSince }, now),
    }));
  }

  /** By the keys of the clusters. */
  recordedFor(store: Key): ReadonlyMap<Key, Recorded> {
    const clusters = this.#clustersOfStores.get(store) ?? [];
    return new Map(clusters.map((cluster) => [cluster, this.#clusters.get(cluster)!.get(store)!]));
  }

  /** Replaces all that is known of a store. */
  record(store: Key, clusters: ReadonlyMap<Key, Recorded>): void {
    for (const cluster of this.#clustersOfStores.get(store) ?? []) {
      const stores = this.#clusters.get(cluster)!;
      stores.delete(store);
      if (stores.size === 0) this.#clusters.delete(cluster);
    }
    for (const [cluster, known] of clusters)
      this.#clusters.set(cluster, (this.#clusters.get(cluster) ?? new Map()).set(store, known));
    if (clusters.size === 0) this.#clustersOfStores.delete(store);
    else this.#clustersOfStores.set(store, [...clusters.keys()]);
  }
}
