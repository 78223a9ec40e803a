/**
 * The deadlines of calls. Most calls are answered long before, so they share a timer: one for each would cost more than
 * the call.
 */

const tickMs = 50;
const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/** Reads the header `grpc-timeout`. Undefined when it is malformed. */
export function timeoutMs(text: string): number | undefined {
  const [, digits, unit] = /^(\d{1,8})([HMSmun])$/.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits) * unitMs[unit!]!;
}

export class Deadlines {
  /** The callbacks that are due in each tick. */
  readonly #ticks = new Map<number, Set<() => void>>();
  #timer: NodeJS.Timeout | undefined;

  /** Calls `onOver` after `ms`, or up to a tick later. Returns a function that cancels this. */
  add(ms: number, onOver: () => void): () => void {
    const tick = Math.ceil((performance.now() + ms) / tickMs);
    let together = this.#ticks.get(tick);
    if (together === undefined) {
      together = new Set();
      this.#ticks.set(tick, together);
    }
    together.add(onOver);
    this.#timer ??= setInterval(() => this.#look(), tickMs).unref();
    return () => {
      if (!together.delete(onOver) || together.size > 0) return;
      this.#ticks.delete(tick);
      if (this.#ticks.size === 0) this.stop();
    };
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #look(): void {
    const now = performance.now() / tickMs;
    for (const [tick, together] of this.#ticks) {
      if (tick > now) continue;
      this.#ticks.delete(tick);
      for (const onOver of together) onOver();
    }
    if (this.#ticks.size === 0) this.stop();
  }
}
