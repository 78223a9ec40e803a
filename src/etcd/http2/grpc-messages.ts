/** gRPC's messages in a body. Each has a prefix: a byte that says whether the message is compressed, and its length. */
import { gunzipSync, inflateSync } from 'node:zlib';
import { countMessage } from '../../base/bulk-traffic.ts';
import { EtcdError } from '../errors.ts';
import { tooLarge } from '../routes.ts';
import { status } from '../status.ts';

export const prefixBytes = 5;

/** Writes the prefix of an uncompressed message, and returns where the message begins. */
export function writePrefix(target: Buffer, at: number, length: number): number {
  target[at] = 0;
  return target.writeUInt32BE(length, at + 1);
}

/** A gRPC message with its prefix. `tailBytes`: how many more bytes of the message the caller sends after it. */
export function prefixed(message: Uint8Array, tailBytes = 0): Buffer {
  const bytes = Buffer.allocUnsafe(prefixBytes + message.length);
  bytes.set(message, writePrefix(bytes, 0, message.length + tailBytes));
  return bytes;
}

type Decompress = (bytes: Uint8Array, options: { readonly maxOutputLength: number }) => Buffer;
const encodings: Readonly<Record<string, Decompress | undefined>> = { gzip: gunzipSync, deflate: inflateSync };
export const acceptedEncodings = ['identity', ...Object.keys(encodings)].join(',');

const refused = (code: status, message: string): EtcdError => new EtcdError('ETCD_OTHER', code, message);

export class MessageReader {
  readonly #maxBytes: number;
  readonly #encoding: string | undefined;
  #buffered: Buffer[] = [];
  #bufferedBytes = 0;

  /** `encoding`: the header `grpc-encoding`, which says how compressed messages are compressed. */
  constructor(maxBytes: number, encoding: string | undefined) {
    this.#maxBytes = maxBytes;
    this.#encoding = encoding;
  }

  /** Bytes of a message that is not complete yet. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /**
   * Calls `onMessage` for each message that is complete now. Throws an EtcdError for one that is malformed or too
   * large.
   */
  push(bytes: Buffer, onMessage: (message: Buffer) => void): void {
    this.#buffered.push(bytes);
    this.#bufferedBytes += bytes.length;
    this.#read(onMessage);
    const last = this.#buffered.at(-1);
    // A copy: a small part that is kept would keep the whole chunk in memory.
    if (last && 2 * last.length < last.buffer.byteLength) this.#buffered[this.#buffered.length - 1] = Buffer.from(last);
  }

  /** Frees the incomplete message. */
  clear(): void {
    this.#buffered.length = 0;
    this.#bufferedBytes = 0;
  }

  #read(onMessage: (message: Buffer) => void): void {
    for (;;) {
      if (this.#bufferedBytes < prefixBytes) return;
      const first = this.#buffered[0]!.length < prefixBytes ? this.#join() : this.#buffered[0]!;
      const length = first.readUInt32BE(1);
      // Checked before the rest of the message arrives.
      if (length > this.#maxBytes) throw tooLarge(length, this.#maxBytes);
      const end = prefixBytes + length;
      if (this.#bufferedBytes < end) return;
      const all = first.length < end ? this.#join() : first;
      const message = all.subarray(prefixBytes, end);
      if (all.length > end) this.#buffered[0] = all.subarray(end);
      else this.#buffered.shift();
      this.#bufferedBytes -= end;
      countMessage(length);
      onMessage(all[0] === 0 ? message : this.#decompress(message));
    }
  }

  #join(): Buffer {
    const all = Buffer.concat(this.#buffered, this.#bufferedBytes);
    this.#buffered = [all];
    return all;
  }

  #decompress(message: Buffer): Buffer {
    const encoding = this.#encoding ?? 'identity';
    if (encoding === 'identity')
      throw refused(status.INTERNAL, 'a message says that it is compressed, and grpc-encoding does not say how');
    const decompress = encodings[encoding];
    if (decompress === undefined)
      throw refused(status.UNIMPLEMENTED, `grpc: Decompressor is not installed for grpc-encoding "${encoding}"`);
    try {
      return decompress(message, { maxOutputLength: this.#maxBytes });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE')
        throw refused(
          status.RESOURCE_EXHAUSTED,
          `grpc: received message after decompression larger than max ${this.#maxBytes}`,
        );
      throw refused(status.INTERNAL, `grpc: failed to decompress the received message: ${(error as Error).message}`);
    }
  }
}
