/** A store of changes, and the times that its rules set. */
import type { Keys, Packing } from '../../../archives/format/types.ts';
import type { Store } from '../../../archives/stores/store.ts';
import { DAY_MS } from '../../../base/time-units.ts';

export interface KeepingRules {
  readonly keepDays: number;
  readonly lockDays?: number | undefined;
  /**
   * Objects that the store got before this time are not merged, and expire only in the pod's own folder. In
   * milliseconds.
   */
  readonly keepsBefore?: number | undefined;
}

export interface KeptStore extends KeepingRules {
  readonly store: Store;
  /** For objects that are encrypted. */
  readonly keys?: Keys | undefined;
  /** How new objects are written. Called for each, since the key for them may be replaced. */
  packing(): Promise<Packing>;
}

/**
 * A merged object replaces the small ones, so these need no longer lock than it takes to merge them after an outage.
 */
const SMALL_LOCK_DAYS = 2;

/** `lockUntil` for a merged object that is written at `now`. */
export function lockMergedUntil(lockDays: number | undefined, now: number): Date | undefined {
  return lockDays === undefined ? undefined : new Date(Math.ceil(now / 1000) * 1000 + lockDays * DAY_MS);
}

/** `lockUntil` for an object of the follower that is written at `now`. */
export function lockSmallUntil(lockDays: number | undefined, now: number): Date | undefined {
  return lockMergedUntil(lockDays && Math.min(lockDays, SMALL_LOCK_DAYS), now);
}
