/** Repeats a piece of work: when it says so, when it is woken, and later and later while it fails. */
import { setTimeout } from 'node:timers/promises';
import { MINUTE_MS } from './kept-store.ts';

export interface Clock {
  now(): number;
  /** Resolves early if the signal fires. `ms` may be infinite. */
  sleep(ms: number, signal: AbortSignal): Promise<void>;
}

const LONGEST_TIMER_MS = 2 ** 31 - 1;

export const systemClock: Clock = {
  now: () => Date.now(),
  sleep: (ms, signal) => setTimeout(Math.min(ms, LONGEST_TIMER_MS), undefined, { signal }).catch(() => {}),
};

const RETRY = { firstMs: 5_000, mostMs: 15 * MINUTE_MS } as const;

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

  /** Ends when the signal fires, and never throws. `round` resolves to the wait before the next one, in milliseconds. */
  async run(round: () => Promise<number>, onError: (error: unknown) => void, signal: AbortSignal): Promise<void> {
    const stop = () => this.wake();
    signal.addEventListener('abort', stop);
    for (let retryMs: number = RETRY.firstMs; !signal.aborted; ) {
      this.#alarm = new AbortController();
      try {
        const waitMs = await round();
        retryMs = RETRY.firstMs;
        await this.#clock.sleep(waitMs, this.#alarm.signal);
      } catch (error) {
        if (!signal.aborted) onError(error);
        await this.#clock.sleep(retryMs, signal);
        retryMs = Math.min(2 * retryMs, RETRY.mostMs);
      }
    }
    signal.removeEventListener('abort', stop);
  }
}
