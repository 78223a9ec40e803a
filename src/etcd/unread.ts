/**
 * Limits the memory for responses that clients do not read. When a connection has too many unread bytes, its next
 * responses are encoded only after the client has read some. Until then they are references to data that the member
 * holds anyway. Other connections do not wait.
 */

/** Of one connection. A single response may be larger. */
export const defaultMaxUnreadBytes = 256 << 20;

interface Reader {
  bytes: number;
  readonly waiting: (() => void)[];
}

export class Unread {
  /** The limit for the unread bytes of one connection. */
  readonly maxBytes: number;
  /** By connection. */
  readonly #readers = new Map<object, Reader>();
  #total = 0;

  constructor(maxBytes = defaultMaxUnreadBytes) {
    this.maxBytes = maxBytes;
  }

  /** Whether a connection may have to wait. */
  get isFull(): boolean {
    return this.#total >= this.maxBytes;
  }

  /** False: the response can be encoded now. Otherwise `send` is called when there is room for it. */
  postpone(connection: object, send: () => void): boolean {
    const reader = this.#readers.get(connection);
    if (reader === undefined || reader.bytes < this.maxBytes) return false;
    reader.waiting.push(send);
    return true;
  }

  /**
   * Counts an encoded response. Returns a function to call once: when the response was sent, or the client has gone.
   */
  hold(connection: object, bytes: number): () => void {
    const reader = this.#readers.get(connection) ?? { bytes: 0, waiting: [] };
    this.#readers.set(connection, reader);
    reader.bytes += bytes;
    this.#total += bytes;
    return () => {
      reader.bytes -= bytes;
      this.#total -= bytes;
      while (reader.bytes < this.maxBytes && reader.waiting.length > 0) reader.waiting.shift()!();
      if (reader.bytes === 0) this.#readers.delete(connection);
    };
  }
}
