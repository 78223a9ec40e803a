import { createHash, type Hash } from 'node:crypto';
import { checksumOf } from './checksum.ts';
import { decrypt } from './encryption.ts';
import { ArchiveError, type VerifyOptions } from './types.ts';

type Options = Pick<VerifyOptions, 'keys' | 'signal' | 'checksum'> & { readonly onBytes?: () => void };

/** Counts and hashes an archive as it arrives. */
export class Received {
  readonly #source: AsyncIterable<Uint8Array>;
  readonly #options: Options;
  readonly #hash: Hash | undefined;
  #bytes = 0;

  constructor(source: AsyncIterable<Uint8Array>, options: Options) {
    this.#source = source;
    this.#options = options;
    if (options.checksum !== false) this.#hash = createHash('sha256');
  }

  /** So far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The decrypted archive. Read either this or `raw`, and only once. */
  plain(): AsyncGenerator<Uint8Array, void, undefined> {
    return decrypt(this.raw(), this.#options.keys);
  }

  /** Call it after the archive was read to its end. Empty if no checksum was wanted. */
  checksum(): string {
    return this.#hash === undefined ? '' : checksumOf(this.#hash.digest());
  }

  /** The archive as it arrives. */
  async *raw(): AsyncGenerator<Uint8Array, void, undefined> {
    const { signal, onBytes } = this.#options;
    try {
      for await (const chunk of this.#source) {
        signal?.throwIfAborted();
        this.#hash?.update(chunk);
        this.#bytes += chunk.length;
        onBytes?.();
        yield chunk;
      }
    } catch (cause) {
      signal?.throwIfAborted();
      const reason = cause instanceof Error ? cause.message : String(cause);
      throw new ArchiveError('ARCHIVE_READ_FAILED', `failed to read after ${this.#bytes}: ${reason}`, { cause });
    }
  }
}
