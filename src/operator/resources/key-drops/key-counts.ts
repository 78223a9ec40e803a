/** The last counts of each cluster's keys. Only the active operator has them, in its memory. */
import type { Key } from '../../../kube/objects.ts';

export interface KeyCount {
  /** With those that have a lease. */
  readonly keys: number;
  readonly revision: number;
  /** When the cluster is known to have had that revision last, in milliseconds since 1970. */
  readonly time: number;
  /** When it was counted. */
  readonly countedTime: number;
  /** Whether the revision stayed for some seconds, so that no deletion was under way. */
  readonly isQuiet: boolean;
}

export interface CountedKeys {
  readonly clusterId: string;
  /** The oldest first. There is at least one. */
  readonly counts: readonly KeyCount[];
}

/** A quarter of an hour for a busy cluster. A longer fall is told by snapshots alone. */
const MAX_COUNTS = 60;

export class KeyCounts {
  readonly #clusters = new Map<Key, CountedKeys>();

  of(cluster: Key): CountedKeys | undefined {
    return this.#clusters.get(cluster);
  }

  /** A count of the same revision replaces the last one. Those of other data go. */
  add(cluster: Key, clusterId: string, count: KeyCount): void {
    const known = this.#clusters.get(cluster);
    const earlier =
      known?.clusterId === clusterId ? known.counts.filter(({ revision }) => revision < count.revision) : [];
    this.#clusters.set(cluster, { clusterId, counts: [...earlier.slice(1 - MAX_COUNTS), count] });
  }

  forget(cluster: Key): void {
    this.#clusters.delete(cluster);
  }
}
