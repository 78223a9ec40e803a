/** Collects the bytes for one client. Everything from one turn of the event loop goes to the socket in one write. */
import type { Socket } from 'node:net';

const slabBytes = 32 * 1024;
/** Longer buffers are sent without a copy. */
const maxCopiedBytes = 8 * 1024;
/** When this many bytes wait for the socket, streams keep the rest. */
const highWaterMark = 1 << 20;
const maxDeferMs = 5;

export class WriteBuffer {
  readonly #socket: Socket;
  readonly #onDrain: () => void;
  /** The caller of `reserve` writes into it, right after the call. */
  slab: Buffer = Buffer.alloc(0);
  /** Where the current chunk begins and ends in `slab`. */
  #chunkStart = 0;
  #chunkEnd = 0;
  #chunks: Buffer[] = [];
  #bytes = 0;
  #flushListeners: (() => void)[] = [];
  #isScheduled = false;
  #deferred: Buffer[] = [];
  #deferredTimer: NodeJS.Timeout | undefined;

  /** `onDrain` is called when a full buffer has room again. */
  constructor(socket: Socket, onDrain: () => void) {
    this.#socket = socket;
    this.#onDrain = onDrain;
    socket.on('drain', onDrain);
  }

  get isFull(): boolean {
    return this.#bytes + this.#socket.writableLength >= highWaterMark;
  }

  /** Reserves `size` bytes of `slab`, and returns where they begin. */
  reserve(size: number): number {
    if (this.slab.length - this.#chunkEnd < size) {
      this.#endChunk();
      this.slab = Buffer.allocUnsafeSlow(Math.max(size, slabBytes));
      this.#chunkStart = this.#chunkEnd = 0;
    }
    const at = this.#chunkEnd;
    this.#chunkEnd += size;
    this.#bytes += size;
    this.#schedule();
    return at;
  }

  /** The bytes must not change afterwards: long buffers are not copied. */
  write(bytes: Buffer): void {
    if (bytes.length <= maxCopiedBytes) {
      const at = this.reserve(bytes.length);
      bytes.copy(this.slab, at);
      return;
    }
    this.#endChunk();
    this.#chunks.push(bytes);
    this.#bytes += bytes.length;
    this.#schedule();
  }

  /** Sends the bytes together with the next ones, or after a few milliseconds. This saves a write of their own. */
  writeWithNext(bytes: Buffer): void {
    this.#deferred.push(bytes);
    this.#deferredTimer ??= setTimeout(() => this.flush(), maxDeferMs);
  }

  /** Calls `listener` when everything up to now was sent, or when the connection is gone. */
  onFlushed(listener: () => void): void {
    this.#flushListeners.push(listener);
  }

  flush(): void {
    this.#isScheduled = false;
    if (this.#deferred.length > 0) this.#writeDeferred();
    this.#endChunk();
    const chunks = this.#chunks;
    const listeners = this.#flushListeners;
    if (chunks.length === 0) return;
    const wasFull = this.isFull;
    this.#chunks = [];
    this.#flushListeners = [];
    this.#bytes = 0;
    const onFlushed = (): void => {
      for (const listener of listeners) listener();
    };
    // The socket accepts nothing more. The listeners are called all the same, since they release memory.
    if (this.#socket.destroyed || this.#socket.writableEnded) {
      onFlushed();
      return;
    }
    const last = chunks.pop()!;
    if (chunks.length > 0) this.#socket.cork();
    for (const chunk of chunks) this.#socket.write(chunk);
    this.#socket.write(last, listeners.length === 0 ? undefined : onFlushed);
    if (chunks.length > 0) this.#socket.uncork();
    // The socket emits no 'drain' when the kernel has accepted everything at once.
    if (wasFull && !this.isFull) setImmediate(this.#onDrain);
  }

  #writeDeferred(): void {
    clearTimeout(this.#deferredTimer);
    this.#deferredTimer = undefined;
    const deferred = this.#deferred;
    this.#deferred = [];
    for (const bytes of deferred) this.write(bytes);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => this.flush());
  }

  #endChunk(): void {
    if (this.#chunkEnd === this.#chunkStart) return;
    this.#chunks.push(this.slab.subarray(this.#chunkStart, this.#chunkEnd));
    this.#chunkStart = this.#chunkEnd;
  }
}
