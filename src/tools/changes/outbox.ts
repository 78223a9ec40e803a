/** Stores the objects of one cluster in their order. While the store is slow or away, they wait in the spool. */
import { randomBytes } from 'node:crypto';
import { formatChangeKey } from '../../archives/changes/change-keys.ts';
import { type ChangeBatch, writeChanges } from '../../archives/changes/change-object.ts';
import { type StoredObject, StoreError } from '../../archives/stores/store.ts';
import { systemClock, toMachineTime } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { type KeptStore, lockSmallUntil } from './keeping/keeping.ts';
import type { Cut } from './ledger.ts';
import type { SpooledObject, SpoolFolder } from './spool-folder.ts';
import { describeTrouble, type ReportedTrouble } from './trouble.ts';
import { Bell, computePauseMs } from './waiting.ts';

export type Parcel = Cut & ChangeBatch;
export type Delivered = Pick<Cut, 'folder' | 'last' | 'safe'> & Pick<StoredObject, 'key' | 'sizeBytes'>;

export interface OutboxOptions {
  readonly home: KeptStore;
  readonly spool: SpoolFolder;
  /** Between two tries. */
  readonly longestPauseMs: number;
  /** What has not been stored by then is given up. */
  readonly signal: AbortSignal;
  readonly log: Log;
  /** `since`: when the first try began. */
  readonly onStored: (object: Delivered, since: number) => void;
  /** Called after each try that found no room. */
  readonly onFull?: () => void;
}

/**
 * A request that hangs would hold up all later objects. Each try that ends for this reason doubles the time of the
 * next.
 */
const firstPutMs = 10_000;
const bytesPerMs = 1_000;

export class Outbox {
  /** Why the store fails at present. */
  trouble: ReportedTrouble | undefined;
  /** Of the packed objects that are not stored yet. */
  waitingBytes = 0;
  readonly #options: OutboxOptions;
  readonly #changed = new Bell();
  readonly #queue: (Delivered & { readonly waiting: SpooledObject })[] = [];
  #adding = Promise.resolve();
  #unfinished = 0;
  #putMs = firstPutMs;

  constructor(options: OutboxOptions) {
    this.#options = options;
    options.signal.addEventListener('abort', () => this.#changed.ring());
  }

  get isEmpty(): boolean {
    return this.#unfinished === 0;
  }

  /**
   * Resolves when the object is packed, and is on its way or in the spool. While the spool is full, that takes until
   * the store is back.
   */
  add(parcel: Promise<Parcel>): Promise<void> {
    this.#unfinished++;
    this.#adding = this.#adding.then(async () => this.#enqueue(await parcel)).catch(this.#ignoreEnd);
    return this.#adding;
  }

  /** Resolves when all is stored, or given up. */
  emptied(): Promise<void> {
    return this.#changed.until(() => this.isEmpty || this.#options.signal.aborted);
  }

  /** Repeats work with the store until it succeeds. Rejects only when `signal` has fired. */
  async persist<T>(work: () => Promise<T>, signal = this.#options.signal): Promise<T> {
    const { longestPauseMs, log } = this.#options;
    const wake = () => this.#changed.ring();
    for (let failures = 1; ; failures++) {
      signal.throwIfAborted();
      try {
        const result = await work();
        if (failures > 1 && this.trouble !== undefined) log.info('the store works again');
        if (failures > 1) this.trouble = undefined;
        return result;
      } catch (error) {
        signal.throwIfAborted();
        const trouble = describeTrouble(error);
        if (trouble.code !== this.trouble?.code) log.warn('the store fails: changes wait', { ...trouble });
        this.trouble = trouble;
        if (trouble.code === 'STORE_FULL') this.#options.onFull?.();
      }
      signal.addEventListener('abort', wake);
      await this.#changed.until(() => signal.aborted, computePauseMs(failures, longestPauseMs));
      signal.removeEventListener('abort', wake);
    }
  }

  /** `persist` has given up. */
  readonly #ignoreEnd = (error: unknown): void => {
    if (!this.#options.signal.aborted) throw error;
  };

  async #enqueue(parcel: Parcel): Promise<void> {
    const { home, spool, signal } = this.#options;
    const { folder, last, safe } = parcel;
    // The key for encryption may be missing for a while.
    const bytes = await this.persist(async () => {
      const chunks: Buffer[] = [];
      for await (const chunk of writeChanges(parcel, await home.packing()).chunks) chunks.push(Buffer.from(chunk));
      return Buffer.concat(chunks);
    });
    this.waitingBytes += bytes.length;
    let waiting = this.#queue.length === 0 ? undefined : await spool.write(bytes);
    if (waiting === undefined) {
      await this.#changed.until(() => this.#queue.length === 0 || signal.aborted);
      waiting = { read: async () => bytes, remove: async () => {} };
    }
    const key = formatChangeKey({ ...parcel, random: randomBytes(4).toString('hex') });
    if (this.#queue.push({ key, folder, last, safe, sizeBytes: bytes.length, waiting }) === 1)
      this.#deliver().catch(this.#ignoreEnd);
  }

  async #deliver(): Promise<void> {
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      const { waiting, ...object } = next;
      const since = systemClock.now();
      await this.persist(async () => this.#put(object.key, await waiting.read()));
      await waiting.remove();
      this.#queue.shift();
      this.#unfinished--;
      this.waitingBytes -= object.sizeBytes;
      this.#options.onStored(object, since);
      this.#changed.ring();
    }
  }

  async #put(key: string, bytes: Buffer): Promise<void> {
    const { home, signal: ended } = this.#options;
    const withinMs = this.#putMs + bytes.length / bytesPerMs;
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), withinMs);
    const signal = AbortSignal.any([ended, late.signal]);
    const lockUntil = lockSmallUntil(home.lockDays, toMachineTime(systemClock.now()));
    const began = performance.now();
    async function* source() {
      yield bytes;
    }
    try {
      await home.store.put(key, source(), { signal, lockUntil, sizeHint: bytes.length, isNew: true });
      this.#putMs = Math.max(firstPutMs, 2 * (performance.now() - began));
    } catch (error) {
      // No other pod writes this key, so the answer to an earlier try was lost. A locked object could not be replaced.
      if (error instanceof StoreError && error.code === 'STORE_KEY_TAKEN')
        return lockUntil && (await home.store.confirmLock(key, { signal }));
      if (!late.signal.aborted) throw error;
      this.#putMs *= 2;
      const message = `${home.store.location} has not taken ${bytes.length} bytes within ${Math.round(withinMs / 1000)} s`;
      throw new StoreError('STORE_UNREACHABLE', message, { cause: error });
    } finally {
      clearTimeout(timer);
    }
  }
}
