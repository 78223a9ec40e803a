import type { DigestedRecord } from '../digest/digest-file.ts';

/**
 * Follows which leases have keys, through changes in the order of their revisions. Only keys with a lease are kept in
 * memory.
 */
export class LeasedKeys {
  readonly #byKey = new Map<string, DigestedRecord['lease']>();

  /** The record of a deletion has no lease. */
  readonly note = (buffer: Buffer, { keyAt, keyEnd, lease }: DigestedRecord): void => {
    const hasLease = lease !== 0 && lease !== '0' && lease !== 0n;
    if (!hasLease && this.#byKey.size === 0) return;
    const key = buffer.toString('latin1', keyAt, keyEnd);
    if (hasLease) this.#byKey.set(key, lease);
    else this.#byKey.delete(key);
  };

  /** Decimal. */
  listLeases(): string[] {
    return [...new Set(Array.from(new Set(this.#byKey.values()), String))];
  }
}
