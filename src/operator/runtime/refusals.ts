/** Refusals of the API server: how they are recognized, remembered and tried again. */

import { type Clock, systemClock } from '../../base/clock.ts';
import { ApiError } from '../../kube/errors.ts';
import type { Key } from '../../kube/objects.ts';
import { messageOf } from './event-words.ts';
import { MAX_REFUSED_MS, REQUEUE_NOW, retryDelay } from './retry.ts';
import type { ReconcileResult } from './runtime-types.ts';
import { NameTakenError } from './writes.ts';

/** Whether the API server refuses an object: it is invalid, forbidden by admission, or over a quota. */
export function isApiRefusal(error: unknown): boolean {
  return error instanceof ApiError && [400, 403, 413, 422].includes(error.status);
}

interface RefusedWrite {
  readonly reason: string;
  /** On the monotonic clock. */
  readonly since: number;
}

/** Why something could not be created for an object, until it is created or no longer wanted. */
export class Refusals {
  readonly #refusals = new Map<Key, RefusedWrite>();
  readonly #clock: Clock;

  constructor(clock: Clock = systemClock) {
    this.#clock = clock;
  }

  /** In the form that plans read. */
  of(key: Key): { readonly refused?: string } {
    return { refused: this.#refusals.get(key)?.reason };
  }

  /**
   * Notes a refusal, and returns when to look again: at once, so that the plan can report it, then less and less often.
   * Throws any other error. `refusedMs`: how long the refusal had already lasted when this operator began.
   */
  note(key: Key, error: unknown, refusedMs = 0): Required<ReconcileResult> {
    if (!(error instanceof NameTakenError) && !isApiRefusal(error)) throw error;
    const before = this.#refusals.get(key);
    const now = this.#clock.monotonic();
    const reason = messageOf(error);
    this.#refusals.set(key, {
      // A new text would be written into the status, and that write would wake the controller for another try, without
      // end.
      reason: before && withoutIds(before.reason) === withoutIds(reason) ? before.reason : reason,
      since: before?.since ?? now - refusedMs,
    });
    return { requeueAfterMs: before ? retryDelay(now - before.since, MAX_REFUSED_MS) : REQUEUE_NOW };
  }

  forget(key: Key): void {
    this.#refusals.delete(key);
  }
}

/** A webhook may put the number of each request into its message. */
const withoutIds = (words: string): string => words.replace(/[0-9a-f-]{8,}|\d+/gi, '');
