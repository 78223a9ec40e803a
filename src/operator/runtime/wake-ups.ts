/**
 * One timer for each key. Unlike a requeue it can be put off or cancelled, so a time that no longer matters causes no
 * reconcile.
 */

import type { Clock } from '../../base/clock.ts';
import type { Key } from '../../kube/objects.ts';

export class WakeUps {
  readonly #clock: Clock;
  readonly #wake: (key: Key) => void;
  readonly #cancels = new Map<Key, () => void>();

  constructor(clock: Clock, wake: (key: Key) => void) {
    this.#clock = clock;
    this.#wake = wake;
  }

  /** `time`: in milliseconds since 1970. Undefined: never. */
  set(key: Key, time: number | undefined): void {
    this.#cancels.get(key)?.();
    this.#cancels.delete(key);
    if (time === undefined) return;
    const cancel = this.#clock.after(Math.max(0, time - this.#clock.now()), () => this.#wake(key));
    this.#cancels.set(key, cancel);
  }

  close(): void {
    for (const key of [...this.#cancels.keys()]) this.set(key, undefined);
  }
}
