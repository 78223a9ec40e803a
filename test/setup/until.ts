/** The one way in which tests wait for something to become true. */
import { setTimeout as delay } from 'node:timers/promises';

/** How long tests wait. It is long, since a machine may be busy. runner/suites.ts shortens it for quick tests. */
export const patienceMs = Number(process.env['RAFTSMAN_TEST_PATIENCE_MS'] ?? 300_000);

export interface Waiting {
  /** Only for a time that the product promises, or that a step needs beyond the usual patience. */
  readonly withinMs?: number | undefined;
  /**
   * The pause between two looks. By default it grows with the wait, since looks take processor time from what they wait
   * for.
   */
  readonly everyMs?: number;
  /** Runs before each look, and throws if waiting has become useless: a process has ended, for example. */
  readonly check?: () => void;
  /** What was seen instead, for the message of a failure. */
  readonly seen?: () => string | Promise<string>;
}

type Look<T> = () => T | undefined | false | Promise<T | undefined | false>;

/**
 * Resolves to the first result of `look` that is neither undefined nor false. A look that throws counts as "not yet",
 * and its error is the cause of a failure. Without `what`, a failure quotes the code of `look`.
 */
export function until<T>(look: Look<T>, waiting?: Waiting): Promise<T>;
export function until<T>(what: string, look: Look<T>, waiting?: Waiting): Promise<T>;
export async function until<T>(
  ...given: [Look<T>, (Waiting | undefined)?] | [string, Look<T>, (Waiting | undefined)?]
): Promise<T> {
  const [what, look, waiting = {}] = (typeof given[0] === 'string' ? given : [String(given[0]), ...given]) as [
    string,
    Look<T>,
    Waiting?,
  ];
  const { withinMs = patienceMs, everyMs, check, seen } = waiting;
  const began = performance.now();
  for (;;) {
    check?.();
    // A look that began in time may be stale if this process stood still. So the last look begins after the deadline.
    const isLast = performance.now() - began > withinMs;
    let cause: unknown;
    try {
      const value = await look();
      if (value !== undefined && value !== false) return value;
    } catch (error) {
      cause = error;
    }
    if (isLast) {
      const more = [await seen?.(), cause instanceof Error ? cause.message : undefined].filter(Boolean);
      throw new Error([`${what}: not within ${withinMs / 1000} s`, ...more].join('\n'), { cause });
    }
    await delay(everyMs ?? Math.min(250, 5 + (performance.now() - began) / 10));
  }
}
