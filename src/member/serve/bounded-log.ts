/**
 * Warnings that clients cause. In each period a warning is logged once, so that one client's retries do not hide other
 * clients.
 */
import type { Log } from '../../base/log.ts';

export interface LogBound {
  readonly lines: number;
  readonly periodMs: number;
}

export class BoundedLog {
  readonly #log: Log;
  readonly #bound: LogBound;
  readonly #now: () => number;
  readonly #said = new Set<string>();
  #periodEnd = Number.NEGATIVE_INFINITY;

  constructor(log: Log, bound: LogBound, now = () => performance.now()) {
    this.#log = log;
    this.#bound = bound;
    this.#now = now;
  }

  warn(message: string, pairs: Readonly<Record<string, string>>): void {
    const now = this.#now();
    if (now >= this.#periodEnd) {
      this.#periodEnd = now + this.#bound.periodMs;
      this.#said.clear();
    }
    if (this.#said.size >= this.#bound.lines) return;
    const kind = JSON.stringify([message, pairs]);
    if (this.#said.has(kind)) return;
    this.#said.add(kind);
    this.#log.warn(message, pairs);
  }
}
