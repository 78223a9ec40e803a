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

/** A quarter of an hour for a busy cluster. */
const MAX_COUNTS = 60;
/**
 * Of a fall that goes on, the first count stays, and this many of the last. So a slow one adds up, and keeps its
 * beginning.
 */
const LAST_OF_FALL = 4;

function thinFall(counts: readonly KeyCount[]): readonly KeyCount[] {
  const end = counts.slice(-LAST_OF_FALL - 2);
  const falls = end.every(({ keys }, at) => at === 0 || keys < end[at - 1]!.keys);
  return falls && end.length > LAST_OF_FALL + 1 ? counts.filter((count) => count !== end[1]) : counts;
}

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
    this.#clusters.set(cluster, { clusterId, counts: thinFall([...earlier, count]).slice(-MAX_COUNTS) });
  }

  forget(cluster: Key): void {
    this.#clusters.delete(cluster);
  }
}
