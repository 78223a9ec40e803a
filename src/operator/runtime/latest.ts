/**
 * Remembers the operator's own writes until the watch shows them. A cache lags behind these by a moment. A reconcile in
 * that moment would decide by old state: write the same status again, or record the same event twice. Only the API
 * server knows of others' writes.
 */

import type { Clock } from '../../base/clock.ts';
import type { KubeClient } from '../../kube/contract.ts';
import {
  compareVersions,
  type Key,
  type KubeObject,
  keyOf,
  type Live,
  type ResourceType,
  refOf,
} from '../../kube/objects.ts';
import type { Cache } from './runtime-types.ts';

/** If the watch has not shown a write after this long, it never will: the object is gone again. */
const FORGET_MS = 30_000;

export class Latest<T extends KubeObject> {
  readonly cache: Cache<T>;
  readonly #clock: Clock;
  readonly #isIn: (object: Live<T>) => boolean;
  readonly #written = new Map<Key, { readonly object: Live<T>; readonly at: number }>();
  /**
   * When the cache lost each object, by uid: the answer to a write may come after the watch has reported the deletion.
   */
  readonly #lost = new Map<string, number>();

  /** `isIn`: which objects `cache` takes, if it is a part of another one. */
  constructor(cache: Cache<T>, clock: Clock, isIn: (object: Live<T>) => boolean = () => true) {
    this.cache = cache;
    this.#isIn = isIn;
    this.#clock = clock;
    cache.subscribe((before, after) => {
      if (after) this.#lost.delete(after.metadata.uid);
      else if (before) this.#lose(before);
    });
  }

  get(key: Key): Live<T> | undefined {
    const cached = this.cache.get(key);
    const written = this.#written.get(key);
    if (!written) return cached;
    const shown =
      cached !== undefined &&
      (compareVersions(cached.metadata.resourceVersion, written.object.metadata.resourceVersion) ?? 0) >= 0;
    if (shown || this.#clock.monotonic() - written.at > FORGET_MS) {
      this.#written.delete(key);
      return cached;
    }
    return written.object;
  }

  byIndex(index: string, value: string): readonly Live<T>[] {
    return this.cache.byIndex(index, value).map((object) => this.get(keyOf(object)) ?? object);
  }

  /** Remembers what the server answered to a write. */
  wrote(object: Live<T>): void {
    if (!this.#isIn(object) || this.#lost.has(object.metadata.uid)) return;
    this.#written.set(keyOf(object), { object: this.cache.toCached(object), at: this.#clock.monotonic() });
  }

  #lose(object: Live<T>): void {
    const { uid } = object.metadata;
    if (this.#written.get(keyOf(object))?.object.metadata.uid === uid) this.#written.delete(keyOf(object));
    const now = this.#clock.monotonic();
    for (const [earlier, at] of this.#lost) {
      if (now - at <= FORGET_MS) break;
      this.#lost.delete(earlier);
    }
    this.#lost.set(uid, now);
  }

  gone(key: Key): void {
    this.#written.delete(key);
  }
}

/**
 * Reads a cached object from the API server. Undefined if it was deleted and the cache does not show that yet. The
 * caller can then wait: the watch will report the deletion.
 */
export async function readAgain<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  cached: Live<T>,
  signal: AbortSignal,
): Promise<Live<T> | undefined> {
  const found = await client.find(type, refOf(keyOf(cached)), { signal });
  const isGoing = ({ metadata }: Live<T>) => metadata.deletionTimestamp !== undefined;
  return found?.metadata.uid === cached.metadata.uid && isGoing(found) === isGoing(cached) ? found : undefined;
}
