/** Transfers of leadership under way, and the callers that wait for their outcome. */
import type { MemberId, TransferFailure } from '../raft/types.ts';

type Settle = (failure: TransferFailure | null) => void;

export class Transfers {
  readonly counters = { done: 0, failed: 0 };
  readonly #step: (to: MemberId) => void;
  readonly #waiting = new Map<MemberId, Settle[]>();

  constructor(step: (to: MemberId) => void) {
    this.#step = step;
  }

  /** Resolves within an election timeout: with the reason for a failure, or null. */
  handOver(to: MemberId): Promise<TransferFailure | null> {
    return new Promise((resolve) => {
      this.#waiting.set(to, [...(this.#waiting.get(to) ?? []), resolve]);
      this.#step(to);
    });
  }

  onEnded(to: MemberId, failure: TransferFailure | null): void {
    this.counters[failure === null ? 'done' : 'failed']++;
    const waiting = this.#waiting.get(to) ?? [];
    this.#waiting.delete(to);
    for (const settle of waiting) settle(failure);
  }

  /** The member stops, so no outcome will be known. */
  abandon(): void {
    for (const to of [...this.#waiting.keys()]) this.onEnded(to, 'deposed');
  }
}
