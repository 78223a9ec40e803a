/** Compares the clock that dates changes with the store's. A restore cannot tell which of the two was right. */
import type { Store } from '../../archives/stores/store.ts';
import type { Log } from '../../base/log.ts';

const everyMs = 3_600_000;
/** Stores tell whole seconds, and some the beginning of an upload. */
const toleranceSeconds = 30;

export class StoreClock {
  /** Undefined while the clocks agree. */
  aheadSeconds: number | undefined;
  readonly #store: Pick<Store, 'list'>;
  readonly #log: Log;
  #comparedAt = Number.NEGATIVE_INFINITY;

  constructor(store: Pick<Store, 'list'>, log: Log) {
    this.#store = store;
    this.#log = log;
  }

  /** `key` was written between these two times. */
  async noteStored(key: string, from: number, until: number, signal: AbortSignal): Promise<void> {
    if (performance.now() - this.#comparedAt < everyMs) return;
    this.#comparedAt = performance.now();
    try {
      for await (const { modifiedAt } of this.#store.list(key, { signal })) {
        if (modifiedAt === undefined) return;
        const theirs = modifiedAt.getTime();
        const seconds = Math.round((Math.min(until, Math.max(from, theirs)) - theirs) / 1000);
        this.aheadSeconds = Math.abs(seconds) < toleranceSeconds ? undefined : seconds;
        if (this.aheadSeconds !== undefined)
          this.#log.warn("the store's clock differs from the one that dates changes", {
            aheadSeconds: seconds,
          });
      }
    } catch {
      this.#comparedAt = Number.NEGATIVE_INFINITY;
    }
  }
}
