/** How long a state may last before it needs a person. */
import { MINUTE_MS } from '../../base/time-units.ts';

export const limitsMs = {
  /** Objects that are applied together come in any order, and a new pod waits a moment for its volume. */
  settling: MINUTE_MS / 2,
  /** An operator writes a first status within seconds. */
  firstStatus: MINUTE_MS,
  /** A restore keeps clients out for some seconds. */
  clientsOut: MINUTE_MS,
  /** A cloud may take minutes to attach a volume to another node. */
  volumeMoves: 5 * MINUTE_MS,
  /** An etcd that hangs for so long while the others serve does not come back, unless it is being defragmented. */
  hung: 5 * MINUTE_MS,
  step: 10 * MINUTE_MS,
  /** A service that takes heartbeats may be away for a while. */
  heartbeat: 15 * MINUTE_MS,
  /** As long as a Job may take. */
  transfer: 60 * MINUTE_MS,
  /** As for the alert RaftSnapshotOverdue. */
  lateSnapshot: 60 * MINUTE_MS,
  /** The age of the last snapshot at which a cluster without a schedule is due for another. */
  unscheduled: 24 * 60 * MINUTE_MS,
} as const;

/** Tells whether limits have passed, and remembers the first one that has not. */
export class Patience {
  readonly #now: number;
  /** When an answer changes by time alone, in milliseconds since 1970. */
  endsAt: number | undefined;

  constructor(now: number) {
    this.#now = now;
  }

  /** Counts from the latest of `times`. Without any, no limit passes. */
  hasRunOut(limitMs: number, ...times: readonly (string | undefined)[]): boolean {
    const known = times.map((time) => Date.parse(time ?? '')).filter(Number.isFinite);
    if (known.length === 0) return false;
    const end = Math.max(...known) + limitMs;
    if (end > this.#now) this.endsAt = Math.min(end, this.endsAt ?? end);
    return end <= this.#now;
  }
}
