/**
 * Virtual time: a queue of timers. After each timer all promises run to their end, so a seed always gives the same
 * story.
 */
import type { Clock } from '../../../src/base/clock.ts';

export const [SECOND, MINUTE, HOUR, DAY] = [1_000, 60_000, 3_600_000, 86_400_000];

interface Timer {
  readonly at: number;
  readonly order: number;
  wake: (() => void) | undefined;
}

const isBefore = (one: Timer, other: Timer): boolean =>
  one.at < other.at || (one.at === other.at && one.order < other.order);

export class Time implements Clock {
  #elapsed = 0;
  #wall = Date.UTC(2030, 0, 1);
  #order = 0;
  readonly #heap: Timer[] = [];

  readonly now = (): number => Math.floor(this.#wall + this.#elapsed);
  readonly monotonic = (): number => this.#elapsed;

  readonly after = (ms: number, wake: () => void): (() => void) => {
    const timer: Timer = { at: this.#elapsed + Math.max(0, ms), order: this.#order++, wake };
    this.#push(timer);
    return () => {
      timer.wake = undefined;
    };
  };

  /** The time as Kubernetes writes it. */
  stamp(laterMs = 0): string {
    return `${new Date(this.now() + laterMs).toISOString().slice(0, 19)}Z`;
  }

  /** Moves the wall clock alone. To live through a day would take an operator's polls a minute of processor time. */
  skip(ms: number): void {
    this.#wall += ms;
  }

  /** Lets this much time pass, or less if `isDone` holds after a timer. */
  async run(ms: number, isDone?: () => boolean): Promise<void> {
    const until = this.#elapsed + ms;
    await new Promise(setImmediate);
    while ((this.#heap[0]?.at ?? Number.POSITIVE_INFINITY) <= until) {
      const { at, wake } = this.#pop();
      if (wake === undefined) continue;
      this.#elapsed = at;
      wake();
      // Node runs this tick only once no promise has work left.
      await new Promise(process.nextTick);
      if (isDone?.()) return;
    }
    this.#elapsed = until;
  }

  /** Lets time pass until the promise has settled. */
  async runUntil<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    promise.then(settle, settle);
    await this.run(0);
    if (!isSettled) await this.run(HOUR, () => isSettled);
    if (!isSettled) throw new Error('the promise has not settled within a virtual hour');
    return promise;
  }

  #push(timer: Timer): void {
    const heap = this.#heap;
    let at = heap.length;
    for (let parent = (at - 1) >> 1; at > 0 && isBefore(timer, heap[parent]!); parent = (at - 1) >> 1) {
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = timer;
  }

  #pop(): Timer {
    const heap = this.#heap;
    const [first, last] = [heap[0]!, heap.pop()!];
    if (heap.length === 0) return first;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!isBefore(heap[child]!, last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

/** The clock of one process. Its timers never fire after its end, so a process can be killed wherever it waits. */
export class Life implements Clock {
  hasEnded = false;
  readonly now: Clock['now'];
  readonly monotonic: Clock['monotonic'];
  readonly after: Clock['after'];

  /** `within`: the time, or a longer life whose end is also the end of this one. */
  constructor(within: Clock) {
    this.now = within.now;
    this.monotonic = within.monotonic;
    this.after = (ms, wake) => within.after(ms, () => this.hasEnded || wake());
  }

  pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }
}
