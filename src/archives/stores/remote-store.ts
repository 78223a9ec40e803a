/**
 * What all stores in the network share: the possible meanings of a key, missing objects, checks of the credentials'
 * rights, aborts, and waiting for a server that is away for a while.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { proxyFrom } from '../../base/proxy.ts';
import { NEW_POD_MS, probeServer } from '../../base/reach.ts';
import { checkKey, readFirst, readingsOf } from './archive-key.ts';
import { detectContentType } from './content-type.ts';
import { checkRights, type Probes } from './credential-rights.ts';
import { beginReading, type Read, type Reading, readOn } from './resume-reading.ts';
import {
  type CheckOptions,
  isUnanswered,
  type PutOptions,
  type Store,
  type StoreCallOptions,
  type StoredObject,
  StoreError,
} from './store.ts';
import { notLockableError, type StoreOperation, stoppedError } from './store-operation.ts';
import { silence } from './store-transfer.ts';

export interface ObjectHead {
  readonly sizeBytes: number;
  readonly etag?: string;
  readonly isCold?: boolean;
  /** The `id` of the upload that wrote it, if the server keeps it. */
  readonly upload?: string | undefined;
}

export interface UploadOptions extends PutOptions {
  /** The content type, which the server stores. */
  readonly type: string;
  /** Differs for each upload. */
  readonly id: string;
}

export type Headers = Readonly<Record<string, string>>;

/** For how long a server that does not answer is asked again. */
export interface RetryLimits {
  /** For a server that has answered before, or that asked to be called later. Milliseconds. */
  readonly awayMs?: number | undefined;
  /**
   * Also waits for a server that has never answered: see `NEW_POD_MS`. Without this, a wrong address is reported at
   * once.
   */
  readonly isNewPod?: boolean | undefined;
}

/** The store as its constructor knows it. */
export interface RemotePlace extends RetryLimits {
  readonly location: string;
  readonly prefix: string | undefined;
  /** The field of the spec that says where the server is. */
  readonly field: string;
  /** Only archives of this namespace are read. */
  readonly namespace: string | undefined;
}

/** Enough for a server to restart, or for its name to lead to another one. */
const awayMs = 60_000;
const firstPauseMs = 250;
const longestPauseMs = 10_000;

export abstract class RemoteStore implements Store {
  readonly location: string;
  /** Prefix of every key in the bucket. */
  protected readonly root: string;
  readonly #prefix: string | undefined;
  readonly #field: string;
  readonly #namespace: string | undefined;
  readonly #awayMs: number;
  /** Until when to wait for a server that has never answered. */
  readonly #settledAt: number;
  /** Whether the server has ever answered a request with success. */
  #hasServed = false;

  constructor(place: RemotePlace) {
    const { location, prefix, namespace } = place;
    this.location = prefix === undefined ? location : `${location}/${prefix}`;
    this.root = prefix === undefined ? '' : `${prefix}/`;
    this.#prefix = prefix;
    this.#namespace = namespace;
    this.#field = place.field;
    this.#awayMs = place.awayMs ?? awayMs;
    this.#settledAt = place.isNewPod === true ? performance.now() + (place.awayMs ?? NEW_POD_MS) : 0;
  }

  abstract list(prefix: string, options?: StoreCallOptions): AsyncIterable<StoredObject>;
  abstract close(): void;

  /** The URL of the server. Undefined if the spec names a proxy for it. */
  protected abstract get server(): string | undefined;

  protected abstract upload(
    key: string,
    source: AsyncIterable<Uint8Array>,
    options: UploadOptions,
  ): Promise<StoredObject>;
  /**
   * These three concern the object of `operation.key`, whose full name `nameOf` returns. Each throws the server's
   * refusal as a StoreError.
   */
  protected abstract read(operation: StoreOperation, headers: Headers): Promise<Read>;
  protected abstract readHead(operation: StoreOperation): Promise<ObjectHead>;
  protected abstract remove(operation: StoreOperation): Promise<void>;
  /** Throws unless the store can be listed below `prefix`: a key, or half of one. */
  protected abstract lookInto(operation: StoreOperation, prefix: string): Promise<unknown>;
  /** Begins an upload that is never completed. The server refuses it if it would refuse a real one. */
  protected abstract beginNothing(operation: StoreOperation): Promise<unknown>;
  /** Whether the server really locks the archive. Some servers accept the request for a lock and ignore it. */
  protected abstract isLocked(operation: StoreOperation): Promise<boolean>;
  protected abstract readonly rights: Probes['rights'];
  /** What users have to turn on if the store locks nothing. */
  protected abstract readonly lockCure: string;
  /** Whether the server may answer "denied" for a missing object, although the credentials may read and list. */
  protected readonly hidesMissing: boolean = false;

  async put(key: string, source: AsyncIterable<Uint8Array>, options: PutOptions = {}): Promise<StoredObject> {
    checkKey(key);
    const { type, chunks, close } = await detectContentType(source).catch((error: unknown) => {
      throw stoppedOr({ key, signal: options.signal }, error);
    });
    const id = randomBytes(9).toString('hex');
    try {
      return await this.upload(key, chunks, { ...options, type, id });
    } catch (error) {
      if (options.isNew !== true || !(error instanceof StoreError)) throw error;
      return await this.#whatIsThere(key, id, options, error);
    } finally {
      await close();
    }
  }

  /**
   * Called after an upload with `isNew` has failed, to find out whether another program wrote the object first. Servers
   * report that in many ways, and completing the other upload may also drop the parts of this one. The object can also
   * be our own: then the answer to our first request was lost.
   */
  async #whatIsThere(key: string, id: string, options: PutOptions, error: StoreError): Promise<StoredObject> {
    const { signal, lockUntil } = options;
    const found = await this.readHead({ verb: 'look up', key, signal, now: true }).catch(() => undefined);
    if (found === undefined) throw error;
    const { upload, ...object } = found;
    if (upload !== id)
      throw new StoreError('STORE_KEY_TAKEN', `another program has written "${key}" to ${this.location}`, {
        cause: error,
      });
    if (lockUntil) await this.confirmLock(key, { signal });
    return { key, ...object };
  }

  async get(
    key: string,
    options: StoreCallOptions & { readonly range?: { readonly start: number; readonly end?: number } } = {},
  ): Promise<{ key: string; sizeBytes: number; chunks: AsyncIterable<Uint8Array> }> {
    const { range: { start = 0, end } = {}, signal } = options;
    return readFirst(key, this.readings(key), async (reading) => {
      const operation: StoreOperation = { verb: 'read', key: reading, signal };
      const again = (from: number) => {
        const headers: Headers = from === 0 && end === undefined ? {} : { range: `bytes=${from}-${end ?? ''}` };
        return this.#askForObject(operation, () => this.read(operation, headers));
      };
      const wanted: Reading = { what: `"${reading}" in ${this.location}`, field: this.#field, start, again };
      const first = await again(start);
      const { sizeBytes } = await beginReading(first, wanted);
      return { key: reading, sizeBytes, chunks: untilStopped(operation, readOn(first, wanted)) };
    });
  }

  async head(key: string, { signal }: StoreCallOptions = {}): Promise<StoredObject | undefined> {
    try {
      return await readFirst(key, this.readings(key), async (reading) => {
        const operation: StoreOperation = { verb: 'look up', key: reading, signal };
        const { sizeBytes, etag, isCold } = await this.#askForObject(operation, () => this.readHead(operation));
        return { key: reading, sizeBytes, etag, ...(isCold && { isCold }) };
      });
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    }
  }

  async #askForObject<T>(operation: StoreOperation, action: () => Promise<T>): Promise<T> {
    try {
      return await this.attempt(operation, action);
    } catch (error) {
      const mayBeMissing = this.hidesMissing && error instanceof StoreError && error.lacksRight;
      if (!mayBeMissing || !(await this.#isUnlisted(operation))) throw error;
      const message = `cannot ${operation.verb} "${operation.key}" in ${this.location}: there is no such object`;
      throw new StoreError('STORE_KEY_MISSING', message, { cause: error });
    }
  }

  /** False if the server refuses the list too. */
  async #isUnlisted({ key, signal }: StoreOperation): Promise<boolean> {
    try {
      for await (const object of this.list(key, { signal })) if (object.key === key) return false;
      return true;
    } catch (error) {
      if (isUnanswered(error)) throw error;
      return false;
    }
  }

  async delete(key: string, { signal }: StoreCallOptions = {}): Promise<void> {
    const operation: StoreOperation = { verb: 'delete', key: checkKey(key), signal };
    try {
      await this.attempt(operation, () => this.remove(operation));
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }

  async confirmLock(key: string, { signal }: StoreCallOptions = {}): Promise<void> {
    const operation: StoreOperation = { verb: 'look up', key: checkKey(key), signal };
    const holds = await this.attempt(operation, () => this.isLocked(operation)).catch((error: unknown) => {
      if (error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED') return true;
      throw error;
    });
    if (!holds) throw await this.withoutLock(key, signal);
  }

  /** The store did not lock the archive that it has stored. Deletes it, so that it is not taken for a locked one. */
  protected async withoutLock(key: string, signal: AbortSignal | undefined, cause?: unknown): Promise<StoreError> {
    const left = await this.delete(key, { signal }).then(
      () => undefined,
      () => key,
    );
    return notLockableError(this.location, this.lockCure, { cause, left });
  }

  async check(options: CheckOptions = {}): Promise<readonly string[]> {
    const requestOptions = { signal: options.signal, now: true };
    const probes: Probes = {
      list: (prefix) => this.lookInto({ verb: 'reach', key: '', ...requestOptions }, prefix),
      write: (key) => this.beginNothing({ verb: 'write', key, ...requestOptions }),
      read: (key) => this.readHead({ verb: 'look up', key, ...requestOptions }),
      listObjects: this.hidesMissing ? (prefix) => this.list(prefix, requestOptions) : undefined,
      rights: this.rights,
    };
    return checkRights(probes, options);
  }

  /** The key's full name at the server. Keys to write were checked before. Keys to read can have any name. */
  protected nameOf(key: string): string {
    return `${this.root}${key}`;
  }

  /**
   * Finds out whether "not found" means the object or the bucket. If the credentials may not list the bucket, it means
   * the object.
   */
  protected async objectOrBucket({ signal, now }: StoreOperation, error: unknown): Promise<unknown> {
    if (!isMissing(error)) return error;
    return this.lookInto({ verb: 'reach', key: '', signal, now }, '').then(
      () => error,
      (other: StoreError) => (other.code === 'STORE_ACCESS_DENIED' ? error : other),
    );
  }

  /**
   * Tries again while the server is away. Each action has its own quick tries, too. A nested attempt does not wait
   * longer, since the outer one began before it.
   */
  protected async attempt<T>(operation: StoreOperation, action: () => Promise<T>): Promise<T> {
    const until = performance.now() + (operation.now === true ? 0 : this.#awayMs);
    for (let pause = firstPauseMs; ; pause = Math.min(2 * pause, longestPauseMs)) {
      try {
        const done = await action();
        this.#hasServed = true;
        return done;
      } catch (error) {
        const leftMs = operation.signal?.aborted === true ? 0 : this.#patienceFor(error, until) - performance.now();
        if (leftMs <= 0) throw stoppedOr(operation, await this.#nameStep(error, operation));
        // The random part keeps clients that were refused together from returning together.
        const waitMs = Math.max((error as StoreError).retryAfterMs ?? 0, pause * (0.5 + Math.random()));
        await sleep(Math.min(waitMs, leftMs), undefined, { signal: operation.signal }).catch(() => {});
      }
    }
  }

  async explainSilence(signal?: AbortSignal): Promise<string | undefined> {
    const server = this.server ?? '';
    // Behind a proxy, the direct way may be closed on purpose.
    if (!URL.canParse(server) || proxyFrom(undefined, process.env, server)) return undefined;
    return probeServer(server, { triesTls: true, signal });
  }

  /** A timeout does not tell how far the request has come. */
  async #nameStep(error: unknown, { signal }: StoreOperation): Promise<unknown> {
    if (!(error instanceof StoreError) || !error.message.includes(silence) || signal?.aborted) return error;
    const step = await this.explainSilence(signal);
    if (step === undefined) return error;
    return new StoreError('STORE_UNREACHABLE', `cannot reach ${this.location} (${this.#field}): ${step}`, {
      cause: error,
    });
  }

  /**
   * Until when to try again after this error. `until` holds for a server that has answered before, or that asked to be
   * called later.
   */
  #patienceFor(error: unknown, until: number): number {
    if (!(error instanceof StoreError) || error.code !== 'STORE_UNREACHABLE') return 0;
    if (this.#hasServed) return until;
    return Math.max(error.retryAfterMs === undefined ? 0 : until, error.lasting ? 0 : this.#settledAt);
  }

  readings(key: string): readonly string[] {
    return readingsOf(key, this.#prefix, this.#namespace);
  }
}

async function* untilStopped(operation: StoreOperation, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* chunks;
  } catch (error) {
    throw stoppedOr(operation, error);
  }
}

export function stoppedOr({ signal, key }: Pick<StoreOperation, 'signal' | 'key'>, error: unknown): unknown {
  if (signal?.aborted !== true) return error;
  return stoppedError(key, signal.reason);
}

function isMissing(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'STORE_KEY_MISSING';
}
