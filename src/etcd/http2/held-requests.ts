/**
 * Limits the memory for requests that are incomplete or wait for their turn, over all connections. Beyond the limit, the requests that have
 * waited longest are ended. If new ones were refused instead, a few stalled clients would keep all others out.
 */

export interface Holder {
  /** Ends the request, and frees its bytes. */
  evict(): void;
}

export class HeldRequests {
  readonly #maxBytes: number;
  /** The oldest first. */
  readonly #held = new Map<Holder, number>();
  #total = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Sets how many bytes a request holds now. */
  set(holder: Holder, bytes: number): void {
    this.#total += bytes - (this.#held.get(holder) ?? 0);
    if (bytes === 0) {
      this.#held.delete(holder);
      return;
    }
    this.#held.set(holder, bytes);
    while (this.#total > this.#maxBytes) {
      const oldest = this.#held.keys().next().value!;
      this.set(oldest, 0);
      oldest.evict();
    }
  }
}
