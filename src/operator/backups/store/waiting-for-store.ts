/**
 * Finds out which objects still need a store: a store that does not work is checked again as soon as another object
 * needs it.
 */
import { type RaftRestore, storeNameIn } from '../../../api/restore.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { type Key, keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import type { Views } from '../../resources/dependencies.ts';

export class StoreWaiters {
  readonly #views: Views;
  /** For each store: the newest object that needed it when it was last checked out of turn. */
  readonly #seen = new Map<Key, string>();

  constructor(views: Views) {
    this.#views = views;
  }

  /** The newest snapshot, restore or cluster that still needs this store; empty if there is none. */
  findNewest(key: Key): string {
    const { snapshots, clusters, restores } = this.#views;
    const own = snapshots.cache.byIndex('store', key);
    const waiting = [
      ...[...own, ...own.flatMap((snapshot) => snapshots.cache.byIndex('copyOf', keyOf(snapshot)))].filter(
        ({ status }) => status?.completionTime === undefined,
      ),
      ...clusters.cache.byIndex('store', key).filter(({ status }) => status?.formed !== true),
      ...restores.cache
        .list()
        .filter((restore) => restore.status?.completionTime === undefined && this.storeOf(restore).includes(key)),
    ];
    return waiting.reduce((newest, { metadata }) => {
      const rank = `${metadata.creationTimestamp} ${metadata.uid}`;
      return rank > newest ? rank : newest;
    }, '');
  }

  /** Whether another object has come to need the store since the last call. */
  isNewly(key: Key): boolean {
    const newest = this.findNewest(key);
    const known = this.#seen.get(key) ?? '';
    this.#seen.set(key, newest);
    return newest > known;
  }

  /** The store that a snapshot is written to and, if it is a copy, the one that it is read from. */
  storesOf(snapshot: Live<RaftSnapshot>): readonly Key[] {
    const { copyOf, storeName } = snapshot.spec;
    const first = copyOf === undefined ? undefined : this.#views.snapshots.get(keyBeside(snapshot, copyOf));
    return [storeName, ...(first ? [first.spec.storeName] : [])].map((name) => keyBeside(snapshot, name));
  }

  /** The store that a restore reads, if it is known. */
  storeOf(restore: Live<RaftRestore>): readonly Key[] {
    const { source } = restore.spec;
    const { snapshotName } = source;
    const name =
      storeNameIn(source) ??
      (snapshotName && this.#views.snapshots.get(keyBeside(restore, snapshotName))?.spec.storeName);
    return name ? [keyBeside(restore, name)] : [];
  }

  forget(key: Key): void {
    this.#seen.delete(key);
  }
}
