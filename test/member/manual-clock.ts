/** A clock that only moves when a test moves it. */
import type { Clock } from '../../src/base/clock.ts';

export class ManualClock implements Clock {
  #now = 0;
  readonly #due = new Map<() => void, number>();

  after(ms: number, action: () => void): () => void {
    this.#due.set(action, this.#now + ms);
    return () => this.#due.delete(action);
  }

  /** The date stands still: a member must not measure time by it. */
  now(): number {
    return 0;
  }

  monotonic(): number {
    return this.#now;
  }

  /** The number of timers that have not run yet. */
  get pending(): number {
    return this.#due.size;
  }

  /** Lets time pass without running timers. They run late, at the next `advance`. */
  stall(ms: number): void {
    this.#now += ms;
  }

  advance(ms: number): void {
    this.#now += ms;
    for (const [action, at] of [...this.#due]) {
      if (at > this.#now) continue;
      this.#due.delete(action);
      action();
    }
  }
}
