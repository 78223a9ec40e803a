/** The keys of a cluster that goes on serving its clients. Keys and prefixes are bytes as latin1, as in `StoredKey`. */
import type { StoredKey } from '../archives/state/records-at.ts';

/** The empty prefix means all keys. */
export type KeyRange = { readonly key: string } | { readonly prefix: string };

export interface ReadOptions {
  /** Default: the present one. */
  readonly revision?: number;
  /** All values are empty then. */
  readonly keysOnly?: boolean;
}

export interface KeyChange {
  readonly key: string;
  /** Undefined deletes the key. */
  readonly value: Buffer | undefined;
  /** The change is made only if the key has this revision. 0: only if the key does not exist. */
  readonly ifModRevision: number;
}

/** `instead` is undefined if the key does not exist. */
export type Found =
  { readonly isWritten: true } | { readonly isWritten: false; readonly instead: StoredKey | undefined };

export interface Changed {
  /** The revision of the changes that were made. */
  readonly revision: number;
  /** For each change, in their order. */
  readonly found: readonly Found[];
}

/** A field is undefined if the cluster does not tell it. */
export interface QuotaUsage {
  /** How many more bytes the cluster can store before it refuses all writes. Infinite without a quota. */
  readonly freeBytes: number | undefined;
  readonly usedBytes: number | undefined;
}

/**
 * When a member goes away, calls are repeated with the others for up to a minute. Every call rejects with an
 * `EngineError`.
 */
export interface LiveKeys {
  /** Linearizable. */
  revision(): Promise<number>;
  readQuotaUsage(): Promise<QuotaUsage>;
  /** In the order of keys, in pages, and all at one revision. `ENGINE_REVISION_UNAVAILABLE` if that is compacted. */
  read(range: KeyRange, options?: ReadOptions): AsyncIterable<StoredKey>;
  /**
   * One transaction, in which each change has its own condition. If an answer is lost, the transaction is repeated. So
   * what is there `instead` may be our own value. `ENGINE_TOO_LARGE`: send fewer changes. `ENGINE_NOT_WRITABLE`: the
   * cluster has an alarm.
   */
  change(changes: readonly KeyChange[]): Promise<Changed>;
}
