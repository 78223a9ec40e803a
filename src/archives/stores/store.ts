/**
 * A store for archives. A key is a path of names that are separated by `/`. An object is there whole or not at all: a
 * put that fails or is aborted changes nothing under the key.
 *
 * `get` and `head` also accept a key as the bucket or the volume lists it, with the store's own prefix or folder in
 * front. They return the store's key. If both meanings have an object, the store's key wins. `put` and `delete` accept
 * only the store's key: otherwise, a repeated deletion could delete another object.
 */

import type { AsWritten } from '../../api/schema.ts';
import type { RaftSnapshotStoreSpec } from '../../api/store.ts';

export interface StoredObject {
  readonly key: string;
  readonly sizeBytes: number;
  /** Identifies the version of the object. Opaque. */
  readonly etag?: string;
  /** When it was written, by the store's clock. Only `list` says it. */
  readonly modifiedAt?: Date;
  /**
   * It cannot be read until it is thawed, as in Glacier. `head` knows that. `list` also says it of objects that only
   * may be cold, so ask `head` or read the object before you pass over it.
   */
  readonly isCold?: boolean;
}

export interface StoreCallOptions {
  readonly signal?: AbortSignal;
}

export interface PutOptions extends StoreCallOptions {
  /** Bytes, an upper estimate: lets a store choose its part size. */
  readonly sizeHint?: number;
  /**
   * The object cannot be deleted or replaced before this time. Throws `STORE_NOT_LOCKABLE` if the store has no locks.
   */
  readonly lockUntil?: Date;
  /** Throws `STORE_KEY_TAKEN` if there is an object. Servers that do not know this condition replace it. */
  readonly isNew?: boolean;
}

/** Both options only save time: a store that cannot follow one lists more. */
export interface ListOptions extends StoreCallOptions {
  /** Keys up to this one are not needed. */
  readonly after?: string | undefined;
  /**
   * Of each folder right below the prefix, only the name is needed. It comes as a key that ends with a slash, in no
   * particular order.
   */
  readonly isShallow?: boolean;
}

export interface CheckOptions extends StoreCallOptions {
  /**
   * For callers that are about to write archives: a volume must be empty or hold archives, so that other programs' data
   * stay alone.
   */
  readonly first?: boolean;
  /** Also writes a test file to a volume: only that shows whether it is writable. */
  readonly write?: boolean;
  /** What the caller's keys begin with. */
  readonly within?: string;
  /** Also looks for things that will not work, which takes more requests. */
  readonly thorough?: boolean;
  /** Does not probe the right to write. */
  readonly readOnly?: boolean;
}

export interface Store {
  /** For people: `s3://bucket/prefix`, `/store/folder`. Bears no credentials. */
  readonly location: string;
  /** True once a deletion has only hidden its object behind a delete marker. Only S3 tells. */
  readonly keepsVersions?: boolean;
  /** Replaces what is under `key`, unless it is to be new. */
  put(key: string, source: AsyncIterable<Uint8Array>, options?: PutOptions): Promise<StoredObject>;
  /**
   * Throws `STORE_KEY_MISSING` if there is no object. `range` is in bytes, `end` inclusive as in HTTP. The returned
   * `key` is the store's.
   */
  get(
    key: string,
    options?: StoreCallOptions & { readonly range?: { readonly start: number; readonly end?: number } },
  ): Promise<{ readonly key: string; readonly sizeBytes: number; readonly chunks: AsyncIterable<Uint8Array> }>;
  /** The store's keys that `get` and `head` try for this one. Empty if it may not be read. */
  readings(key: string): readonly string[];
  /** Undefined if there is no such object. To delete an object that a user named, get the store's key here first. */
  head(key: string, options?: StoreCallOptions): Promise<StoredObject | undefined>;
  /**
   * Every object whose key begins with `prefix`, in the order of the keys' bytes. Directory buckets of S3 have no
   * order.
   */
  list(prefix: string, options?: ListOptions): AsyncIterable<StoredObject>;
  /** No error when there is none. */
  delete(key: string, options?: StoreCallOptions): Promise<void>;
  /**
   * Call it after a `put` with `lockUntil` whose result was lost. If the store says that it does not lock the archive,
   * this deletes it and throws `STORE_NOT_LOCKABLE`. If the credentials may not ask, the archive counts as locked, as
   * after a `put`.
   */
  confirmLock(key: string, options?: StoreCallOptions): Promise<void>;
  /**
   * Throws a StoreError unless the bucket or folder exists and can be used. Its message says what to do. Resolves to
   * messages about what will not work in spite of that.
   */
  check(options?: CheckOptions): Promise<readonly string[]>;
  /** Why the server is silent, if that is the lookup, the connection or TLS. A volume has no server. */
  explainSilence?(signal?: AbortSignal): Promise<string | undefined>;
  /** Closes connections. */
  close(): void;
}

/** The spec of a RaftSnapshotStore as people write it, whole or without what only Kubernetes needs. */
export type StoreSpec = AsWritten<RaftSnapshotStoreSpec> & {
  /** Only archives of this namespace are read: their keys begin with its name. Default: any. */
  readonly namespace?: string;
};

/** Credentials under the names that their provider's tools know, as pods get them from a Secret. */
export type Environment = Readonly<Record<string, string | undefined>>;

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export type StoreErrorCode =
  /** The spec is not one of a RaftSnapshotStore. */
  | 'STORE_SPEC_INVALID'
  /** Not a key: empty, absolute, or leaving the store. */
  | 'STORE_KEY_INVALID'
  | 'STORE_KEY_MISSING'
  /** The object exists, but cannot be read until it is thawed. */
  | 'STORE_KEY_COLD'
  /** The object was to be new, but another program has written it already. */
  | 'STORE_KEY_TAKEN'
  | 'STORE_BUCKET_MISSING'
  | 'STORE_FOLDER_MISSING'
  | 'STORE_ACCESS_DENIED'
  /** No connection, or it broke. A retry may help. */
  | 'STORE_UNREACHABLE'
  /** The volume holds files of another program. */
  | 'STORE_FOLDER_TAKEN'
  /** The store can be read, but not written to. */
  | 'STORE_NOT_WRITABLE'
  /** The store has no locks, but was asked to lock an archive. */
  | 'STORE_NOT_LOCKABLE'
  /** The key that encrypts the store's archives does not exist. */
  | 'STORE_KEY_ABSENT'
  /** No room left. */
  | 'STORE_FULL'
  /** Something else answers in place of the store. */
  | 'STORE_ANSWER_INVALID'
  /** The server redirects to another address, which is not followed. */
  | 'STORE_REDIRECTED'
  /** Anything else that the store answered. */
  | 'STORE_FAILED'
  /** The caller's signal fired. */
  | 'STORE_ABORTED';

export interface StoreErrorOptions {
  readonly cause?: unknown;
  /** The server knows the credentials, and they do not allow what was asked. */
  readonly lacksRight?: boolean;
  /** The server asked to be left alone for at least this long, which may be zero. */
  readonly retryAfterMs?: number | undefined;
  /**
   * Of `STORE_UNREACHABLE`: waiting does not help, as with a name that does not exist or a certificate that is not
   * trusted.
   */
  readonly lasting?: boolean;
  /** The server's own code and text. The error's message also has names that users chose. */
  readonly serverMessage?: string;
}

export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly code: StoreErrorCode;
  readonly lacksRight: boolean;
  readonly retryAfterMs: number | undefined;
  readonly lasting: boolean;
  readonly serverMessage: string;
  constructor(code: StoreErrorCode, message: string, options: StoreErrorOptions = {}) {
    super(message, options);
    this.code = code;
    this.lacksRight = options.lacksRight ?? false;
    this.retryAfterMs = options.retryAfterMs;
    this.lasting = options.lasting ?? false;
    this.serverMessage = options.serverMessage ?? '';
  }
}

export const isColdError = (error: unknown): error is StoreError & { readonly code: 'STORE_KEY_COLD' } =>
  error instanceof StoreError && error.code === 'STORE_KEY_COLD';

/** The server was away, or the caller did not wait. That says nothing about the server's objects or behaviour. */
export const isUnanswered = (error: unknown): boolean =>
  error instanceof StoreError && (error.code === 'STORE_UNREACHABLE' || error.code === 'STORE_ABORTED');
