/** Repeats a piece of work: when it says so, when it is woken, and later and later while it fails. */

import { type Clock, pause } from '../../../base/clock.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';

const RETRY = { firstMs: 5_000, maxMs: 15 * MINUTE_MS } as const;

export class Rounds {
  readonly #clock: Clock;
  #alarm = new AbortController();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Begins the next round now, or after the present one. It does not shorten the wait after a failure. */
  wake(): void {
    this.#alarm.abort();
  }

  /**
   * Ends when the signal fires, and never throws. `round` resolves to the wait before the next one, in milliseconds.
   */
  async run(round: () => Promise<number>, onError: (error: unknown) => void, signal: AbortSignal): Promise<void> {
    const stop = () => this.wake();
    signal.addEventListener('abort', stop);
    for (let retryMs: number = RETRY.firstMs; !signal.aborted;) {
      this.#alarm = new AbortController();
      try {
        const waitMs = await round();
        retryMs = RETRY.firstMs;
        await pause(this.#clock, waitMs, this.#alarm.signal);
      } catch (error) {
        if (!signal.aborted) onError(error);
        await pause(this.#clock, retryMs, signal);
        retryMs = Math.min(2 * retryMs, RETRY.maxMs);
      }
    }
    signal.removeEventListener('abort', stop);
  }
}
