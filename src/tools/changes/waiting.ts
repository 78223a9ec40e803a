/** How the parts of a follower wait for time, and for each other. */
import { backoffMs } from '../../base/backoff.ts';

/** Wakes those who wait for a condition. */
export class Bell {
  readonly #waiting = new Set<() => void>();

  /** Call it after a change that may have made a condition true. */
  ring(): void {
    for (const look of this.#waiting) look();
  }

  /** Resolves when the condition is true, or after `withinMs`. */
  until(isMet: () => boolean, withinMs?: number): Promise<void> {
    if (isMet()) return Promise.resolve();
    return new Promise((resolve) => {
      const end = () => {
        clearTimeout(timer);
        this.#waiting.delete(look);
        resolve();
      };
      const look = () => isMet() && end();
      const timer = withinMs === undefined ? undefined : setTimeout(end, withinMs);
      this.#waiting.add(look);
    });
  }
}

/** The pause after this many failures in a row. */
export const computePauseMs = (failures: number, longestMs: number): number => backoffMs(250, longestMs, failures - 1);
