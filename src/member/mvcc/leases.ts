/**
 * The leases, and the keys attached to them: part of the replicated state. Time is not: the leader decides when a lease
 * ends, and writes that into the log.
 */
import { type Key, type LeaseId, noLease } from './types.ts';

export interface Lease {
  readonly id: LeaseId;
  /** Seconds that it lives without a keep-alive. */
  readonly ttl: number;
  /** Seconds that were left at its last checkpoint; 0: all of them. A new leader gives it no more than these. */
  readonly remaining: number;
  readonly keys: ReadonlySet<Key>;
}

interface LiveLease extends Lease {
  remaining: number;
  readonly keys: Set<Key>;
}

export class Leases {
  readonly #byId = new Map<LeaseId, LiveLease>();

  get size(): number {
    return this.#byId.size;
  }

  has(id: LeaseId): boolean {
    return this.#byId.has(id);
  }

  get(id: LeaseId): Lease | undefined {
    return this.#byId.get(id);
  }

  /** In the order in which they were granted. */
  values(): IterableIterator<Lease> {
    return this.#byId.values();
  }

  add(id: LeaseId, ttl: number, remaining = 0): void {
    this.#byId.set(id, { id, ttl, remaining, keys: new Set() });
  }

  remove(id: LeaseId): void {
    this.#byId.delete(id);
  }

  /** Does nothing if the lease has ended meanwhile. */
  checkpoint(id: LeaseId, remaining: number): void {
    const lease = this.#byId.get(id);
    if (lease !== undefined) lease.remaining = remaining;
  }

  /** Detaches the key from the lease `before`, and attaches it to `after`. */
  move(key: Key, before: LeaseId, after: LeaseId): void {
    if (before === after) return;
    if (before !== noLease) this.#byId.get(before)?.keys.delete(key);
    if (after !== noLease) this.#byId.get(after)?.keys.add(key);
  }

  /** Detaches all keys. */
  detachAll(): void {
    for (const { keys } of this.#byId.values()) keys.clear();
  }

  /**
   * For a snapshot; undefined if there are no leases. Leaves out their keys, because each key's record names its lease.
   */
  encode(): Uint8Array | undefined {
    if (this.#byId.size === 0) return undefined;
    const rows = Array.from(this.#byId.values(), ({ id, ttl, remaining }) => [id, ttl, remaining]);
    return new TextEncoder().encode(JSON.stringify(rows));
  }

  /** Throws a TypeError or SyntaxError for anything that `encode` does not write. */
  decode(bytes: Uint8Array): void {
    const rows: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    if (!Array.isArray(rows)) throw new TypeError('no list of leases');
    for (const row of rows as unknown[]) {
      const [id, ttl, remaining] = Array.isArray(row) ? (row as unknown[]) : [];
      if (typeof id !== 'string' || !/^-?[1-9]\d{0,18}$/.test(id) || !isSeconds(ttl) || !isSeconds(remaining))
        throw new TypeError(`no lease: ${JSON.stringify(row)}`);
      this.add(id, ttl, remaining);
    }
  }
}

const isSeconds = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
