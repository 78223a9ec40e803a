/**
 * Refuses writes before space runs out (RS-24). A write that would make the state larger than the quota, or that comes
 * while the versions fill their part of the heap or an alarm is active, never reaches the log. Reads, deletes,
 * compactions and changes of members go on. Entries are applied regardless, since members may have different limits.
 */

import type { Log } from '../../base/log.ts';
import { etcdError } from '../../etcd/errors.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { KeyValues } from '../state/kv.ts';

/** etcd recommends no more than this. */
export const suggestedQuotaBytes = 8 * 1024 ** 3;

export interface QuotaOptions {
  /** The most bytes that the state may have, history included; negative: no quota. */
  readonly bytes: number;
  /** The most bytes of the heap that the state may take. */
  readonly heapBytes: number;
  readonly keyValues: KeyValues;
  readonly driver: Pick<MemberDriver, 'memberId' | 'propose' | 'linearize'>;
  /** This member's log waits for room on its disk. */
  readonly isStuck: () => boolean;
  readonly log: Log;
}

export class Quota {
  readonly #options: QuotaOptions;
  #raising: Promise<void> | undefined;

  constructor(options: QuotaOptions) {
    this.#options = options;
  }

  get bytes(): number {
    return this.#options.bytes;
  }

  /** From 1 on, writes are refused. */
  get heapShare(): number {
    return this.#options.keyValues.store.heapBytes / this.#options.heapBytes;
  }

  get maxHeapBytes(): number {
    return this.#options.heapBytes;
  }

  /** The log waits for room. That counts as this member's alarm, even if the member cannot tell the others. */
  get isStuck(): boolean {
    return this.#options.isStuck();
  }

  /**
   * Undefined if a write that makes the state larger by `cost` may be proposed at once, so that it need not wait.
   * Otherwise resolves if the write may be proposed after all. If not, rejects with `ETCD_NO_SPACE`, once that alarm is
   * active, or with `ETCD_CORRUPT`.
   */
  admit(cost: number): Promise<void> | undefined {
    return this.admits(cost) ? undefined : this.#lookAgain(cost);
  }

  /** Whether such a write may be proposed at once. */
  admits(cost: number): boolean {
    if (cost === 0) return true;
    const { bytes, keyValues } = this.#options;
    if (this.isStuck || keyValues.alarms.areRaised || this.heapShare >= 1) return false;
    return bytes < 0 || keyValues.sizeBytes + cost < bytes;
  }

  /**
   * There may be room already: this member may not have applied yet that an alarm was disarmed, or that keys were
   * deleted.
   */
  async #lookAgain(cost: number): Promise<void> {
    const { driver, keyValues } = this.#options;
    // A member whose log waits for room applies nothing, so it could not tell the outcome of the write.
    if (this.isStuck) throw etcdError('ETCD_NO_SPACE');
    await driver.linearize();
    if (this.admits(cost)) return;
    const refused = keyValues.alarms.refusal(true);
    if (refused === undefined) await this.#raise();
    throw etcdError(refused ?? 'ETCD_NO_SPACE');
  }

  #raise(): Promise<void> {
    const { driver, keyValues, bytes, log } = this.#options;
    if (this.#raising === undefined && this.heapShare >= 1)
      log.warn('keys and their versions fill the heap: compact, or give Node.js more with --max-old-space-size', {
        versions: keyValues.store.versions,
      });
    // A full heap has no cause of its own: both end by a compaction, and older members could not apply another.
    this.#raising ??= keyValues
      .alarm(driver, { type: 'raise', memberId: driver.memberId, cause: 'quota' })
      .then(
        () => {},
        (error: unknown) => log.warn('could not raise the alarm of the quota', { quotaBytes: bytes, error }),
      )
      .finally(() => {
        this.#raising = undefined;
      });
    return this.#raising;
  }
}
