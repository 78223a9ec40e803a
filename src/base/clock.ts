/** Time and timers. Code that waits takes a clock, so that a test can give it one that moves by hand. */
export interface Clock {
  /** Wall time in milliseconds since 1970: for what is written down and shown. It may jump either way. */
  now(): number;
  /** Milliseconds on a clock that only goes forward: for every measurement and every wait. */
  monotonic(): number;
  /** Calls `wake` once after `milliseconds`; the returned function cancels it. */
  after(milliseconds: number, wake: () => void): () => void;
}

let correction: { readonly aheadMs: number } = { aheadMs: 0 };

/** From now on, the two clocks below tell another machine's time in this process. */
export function correctClocks(difference: typeof correction): void {
  correction = difference;
}

/**
 * Takes that correction back, for locks. They cannot be shortened, and a store checks only the clock of this machine.
 */
export const toMachineTime = (time: number): number => time + correction.aheadMs;

const createClock = ({ keepsAlive }: { readonly keepsAlive: boolean }): Clock => ({
  now: () => Date.now() - correction.aheadMs,
  monotonic: () => performance.now(),
  after(milliseconds, wake) {
    // setTimeout turns anything above 2^31-1 ms into 1 ms, so a longer wait is split.
    const longest = 2 ** 31 - 1;
    let timer: NodeJS.Timeout;
    const arm = (left: number): void => {
      timer = setTimeout(() => (left > longest ? arm(left - longest) : wake()), Math.min(left, longest));
      if (!keepsAlive) timer.unref();
    };
    arm(Math.max(0, milliseconds));
    return () => clearTimeout(timer);
  },
});

/** Its pending timers keep no process alive. */
export const systemClock = createClock({ keepsAlive: false });
/** Its pending timers keep the process alive. */
export const keepAliveClock = createClock({ keepsAlive: true });

/** Resolves after `milliseconds`, or as soon as `signal` aborts (it never rejects: the caller looks at the signal). */
export function pause(clock: Clock, milliseconds: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const cancel = clock.after(milliseconds, done);
    signal?.addEventListener('abort', done, { once: true });
  });
}
