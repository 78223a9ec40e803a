/** Simulates pods of Jobs that die or sleep at any request to their store. The bucket keeps what it got until then. */
import { createHash } from 'node:crypto';
import {
  type PutOptions,
  type Store,
  type StoreCallOptions,
  StoreError,
  type StoreSpec,
} from '../../../src/archives/stores/store.ts';
import { stream } from '../../archives/format/samples.ts';

interface Held {
  readonly bytes: Buffer;
  readonly lockedUntil?: Date | undefined;
}

/** `holds`: whether the bucket keeps locks. Some servers accept a lock and ignore it. */
export class Bucket {
  readonly objects = new Map<string, Held>();
  readonly holds: boolean;
  constructor(holds = true) {
    this.holds = holds;
  }
}

/** The stores of one pod. Requests after its death have no effect. */
export class Pod {
  /** The pod's requests, in order. */
  readonly asked: string[] = [];
  readonly #buckets: Readonly<Record<string, Bucket>>;
  readonly #last: number;
  readonly #meanwhile: (() => Promise<void>) | undefined;
  #isDead = false;

  /** `buckets`: by name. After `last` answers the pod dies, or sleeps while `meanwhile` runs. */
  constructor(
    buckets: Readonly<Record<string, Bucket>>,
    last = Number.POSITIVE_INFINITY,
    meanwhile?: () => Promise<void>,
  ) {
    this.#buckets = buckets;
    this.#last = last;
    this.#meanwhile = meanwhile;
  }

  get isDead(): boolean {
    return this.#isDead;
  }

  readonly open = ({ s3 }: StoreSpec): Store => {
    const bucket = s3?.bucket ?? '';
    const { objects, holds } = this.#buckets[bucket]!;
    const missing = (key: string) => new StoreError('STORE_KEY_MISSING', `there is no "${key}"`);
    const head = (key: string) => this.#ask(`head ${key}`, () => objects.get(key));
    const remove = (key: string) => this.#ask(`delete ${key}`, () => objects.delete(key));
    const confirmLock = async (key: string) => {
      const found = await this.#ask(`lock of ${key}`, () => objects.get(key));
      if (!found) throw missing(key);
      if (found.lockedUntil) return;
      await remove(key);
      throw new StoreError('STORE_NOT_LOCKABLE', 'the bucket does not lock archives');
    };
    return {
      location: `s3://${bucket}`,
      check: async () => this.#ask('check', () => []),
      readings: (key: string) => [key],
      head: async (key: string) => {
        const found = await head(key);
        return found && { key, sizeBytes: found.bytes.length };
      },
      get: async (key: string) => {
        const found = await this.#ask(`get ${key}`, () => objects.get(key));
        if (!found) throw missing(key);
        return { key, sizeBytes: found.bytes.length, chunks: stream(found.bytes) };
      },
      put: async (key: string, source: AsyncIterable<Uint8Array>, { lockUntil, isNew }: PutOptions = {}) => {
        const chunks: Uint8Array[] = [];
        // The upload begins with its first bytes.
        for await (const chunk of source) if (chunks.push(chunk) === 1) await this.#ask(`begin ${key}`, () => {});
        const bytes = Buffer.concat(chunks);
        await this.#ask(`put ${key}`, () => {
          if (isNew && objects.has(key)) throw new StoreError('STORE_KEY_TAKEN', `there is "${key}" already`);
          objects.set(key, { bytes, lockedUntil: holds ? lockUntil : undefined });
        });
        if (lockUntil) await confirmLock(key);
        return { key, sizeBytes: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') };
      },
      confirmLock,
      delete: async (key: string) => void (await remove(key)),
      list: (prefix: string, _options?: StoreCallOptions) => this.#list(objects, prefix),
      close: () => {},
    };
  };

  async *#list(objects: ReadonlyMap<string, Held>, prefix: string) {
    const found = await this.#ask(`list ${prefix}`, () => [...objects].filter(([key]) => key.startsWith(prefix)));
    for (const [key, { bytes }] of found.sort(([one], [other]) => (one < other ? -1 : 1)))
      yield { key, sizeBytes: bytes.length };
  }

  async #ask<T>(what: string, does: () => T): Promise<T> {
    if (this.#meanwhile) {
      if (this.asked.push(what) === this.#last + 1) await this.#meanwhile();
      return does();
    }
    this.#isDead ||= this.asked.length >= this.#last;
    if (this.#isDead) throw new Error('this pod is dead');
    this.asked.push(what);
    return does();
  }
}
