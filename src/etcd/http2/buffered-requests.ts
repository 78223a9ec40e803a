/**
 * Limits the memory for requests that are incomplete or wait for their turn, over all connections. Beyond the limit,
 * the requests that have waited longest are ended. If new ones were refused instead, a few stalled clients would keep
 * all others out.
 */

export interface Holder {
  /** Ends the request, and frees its bytes. */
  evict(): void;
}

export class BufferedRequests {
  readonly #maxBytes: number;
  /** The oldest first. */
  readonly #bytesByHolder = new Map<Holder, number>();
  #total = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Sets how many bytes a request holds now. */
  set(holder: Holder, bytes: number): void {
    this.#total += bytes - (this.#bytesByHolder.get(holder) ?? 0);
    if (bytes === 0) {
      this.#bytesByHolder.delete(holder);
      return;
    }
    this.#bytesByHolder.set(holder, bytes);
    while (this.#total > this.#maxBytes) {
      const oldest = this.#bytesByHolder.keys().next().value!;
      this.set(oldest, 0);
      oldest.evict();
    }
  }
}
