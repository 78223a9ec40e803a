/** A stream of HTTP/2: one request and its response. */

import { countMessage } from '../../base/bulk-traffic.ts';
import { asBuffer } from '../as-buffer.ts';
import type { FrameWriter, SendingStream } from './frame-writer.ts';
import {
  errorCode,
  flag,
  frameHeaderBytes,
  frameType,
  maxFrameSize,
  maxWindowSize,
  writeFrameHeader,
} from './frames.ts';
import { prefixBytes, prefixed, writePrefix } from './grpc-messages.ts';
import type { Fields } from './hpack-encoder.ts';

/** Answers the request of one stream. */
export interface StreamHandler {
  /** A part of the body. Call `stream.consumed` when it no longer needs memory. */
  onData(bytes: Buffer): void;
  /** The client has sent its whole request. */
  onEnd(): void;
  /** The client accepts more, after `write` returned false. */
  onDrain(): void;
  /**
   * The client has cancelled the request, or the connection is gone, before everything was sent. Called once at most,
   * and last.
   */
  onAborted(): void;
}

interface QueuedData {
  readonly bytes: Buffer;
  readonly onSent: (() => void) | undefined;
}

/** The connection as its streams use it. */
export interface StreamConnection {
  readonly writer: FrameWriter;
  /** How many bytes of a body the client may send before the handler has consumed some. */
  readonly streamReceiveWindow: number;
  onStreamClosed(stream: Http2Stream): void;
}

export class Http2Stream implements SendingStream {
  readonly id: number;
  handler!: StreamHandler;
  /** How many more bytes of the response's body the client accepts. */
  sendWindow: number;
  /** How many more bytes of the request's body the client may send. */
  receiveWindow: number;
  /** The client sends no more on this stream (RFC 9113 §5.1). */
  halfClosedRemote = false;
  /** Bytes of the request's body that were received. */
  bodyBytes = 0;
  readonly contentLength: number | undefined;
  readonly #connection: StreamConnection;
  #consumedBytes = 0;
  #headersSent = false;
  #isClosed = false;
  #queue: QueuedData[] = [];
  /** How many bytes of the queue's first entry have been sent. */
  #queueOffset = 0;
  #queuedBytes = 0;
  #needsDrain = false;
  /** Set when the response is complete. Returns the trailers, if there are any. */
  #trailers: (() => Buffer | undefined) | undefined;

  constructor(id: number, connection: StreamConnection, contentLength: number | undefined) {
    this.id = id;
    this.#connection = connection;
    this.contentLength = contentLength;
    this.receiveWindow = connection.streamReceiveWindow;
    this.sendWindow = connection.writer.initialStreamWindow;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get headersSent(): boolean {
    return this.#headersSent;
  }

  /** The handler no longer needs this many bytes of the body, so the client may send as many again. */
  consumed(bytes: number): void {
    this.#consumedBytes += bytes;
    if (this.#consumedBytes < this.#connection.streamReceiveWindow / 2 || this.halfClosedRemote || this.#isClosed)
      return;
    this.receiveWindow += this.#consumedBytes;
    this.#connection.writer.sendWindowUpdate(this.id, this.#consumedBytes);
    this.#consumedBytes = 0;
  }

  /** `code`: the HTTP status. */
  sendHeaders(fields: Fields, code = 200): void {
    this.#writeHeaders(this.#connection.writer.hpack.encode(fields, code), false);
  }

  /** Whether a gRPC message of this size can be sent at once. */
  hasRoomFor(messageBytes: number): boolean {
    const { writer } = this.#connection;
    return (
      prefixBytes + messageBytes <= Math.min(maxFrameSize, this.sendWindow, writer.sendWindow) && !writer.buffer.isFull
    );
  }

  /**
   * Sends a successful gRPC response with its one message, in most cases as three frames at once. `onSent`: as for
   * `write`.
   */
  sendGrpcResponse(message: Uint8Array, onSent?: () => void): void {
    if (this.#isClosed) return;
    const { writer } = this.#connection;
    const length = prefixBytes + message.length;
    if (onSent || !this.hasRoomFor(message.length)) {
      this.sendGrpcHeaders();
      // The message is not copied, since it may have many megabytes.
      const prefix = prefixed(message.subarray(0, 0), message.length);
      this.write(message.length === 0 ? [prefix] : [prefix, asBuffer(message)], onSent);
      this.end(() => writer.hpack.grpcOkTrailers());
      return;
    }
    const stream = this.id;
    const headers = writer.hpack.grpcHeaders();
    const trailers = writer.hpack.grpcOkTrailers();
    let at = writer.buffer.reserve(3 * frameHeaderBytes + headers.length + length + trailers.length);
    const { slab } = writer.buffer;
    at = writeFrameHeader(slab, at, {
      length: headers.length,
      type: frameType.headers,
      flags: flag.endHeaders,
      stream,
    });
    at += headers.copy(slab, at);
    at = writeFrameHeader(slab, at, { length, type: frameType.data, flags: 0, stream });
    at = writePrefix(slab, at, message.length);
    slab.set(message, at);
    at += message.length;
    const flags = flag.endHeaders | flag.endStream;
    at = writeFrameHeader(slab, at, { length: trailers.length, type: frameType.headers, flags, stream });
    trailers.copy(slab, at);
    this.sendWindow -= length;
    writer.sendWindow -= length;
    this.#closeLocal();
  }

  sendGrpcHeaders(): void {
    this.#writeHeaders(this.#connection.writer.hpack.grpcHeaders(), false);
  }

  /**
   * False: the bytes wait until the client accepts them, and `onDrain` is called then. `onSent` is called when they
   * were sent.
   */
  write(parts: readonly Buffer[], onSent?: () => void): boolean {
    if (this.#isClosed) return false;
    for (const [at, bytes] of parts.entries()) {
      this.#queue.push({ bytes, onSent: at === parts.length - 1 ? onSent : undefined });
      this.#queuedBytes += bytes.length;
      countMessage(bytes.length);
    }
    this.#connection.writer.enqueue(this);
    this.#needsDrain ||= this.#queuedBytes > 0;
    return this.#queuedBytes === 0;
  }

  /** Ends the response after everything that was written. `trailers` is called when it is time to send them. */
  end(trailers: () => Buffer | undefined = () => undefined): void {
    if (this.#isClosed || this.#trailers) return;
    this.#trailers = trailers;
    if (this.#queuedBytes === 0) this.#finish();
  }

  /** Sends a response without a body. */
  sendHeadersOnly(fields: Fields): void {
    if (this.#isClosed) return;
    this.#writeHeaders(this.#connection.writer.hpack.encode(fields, 200), true);
    this.#closeLocal();
  }

  flush(): boolean {
    const { writer } = this.#connection;
    const length = Math.min(this.#queuedBytes, maxFrameSize, this.sendWindow, writer.sendWindow);
    if (length <= 0) return false;
    const at = writer.buffer.reserve(frameHeaderBytes);
    writeFrameHeader(writer.buffer.slab, at, { length, type: frameType.data, flags: 0, stream: this.id });
    this.sendWindow -= length;
    writer.sendWindow -= length;
    this.#queuedBytes -= length;
    this.#writeData(length);
    if (this.#queuedBytes > 0) return this.sendWindow > 0;
    if (this.#trailers) this.#finish();
    else if (this.#needsDrain) {
      this.#needsDrain = false;
      // Called later: the handler may write at once, which must not happen within this function.
      setImmediate(() => this.#isClosed || this.handler.onDrain());
    }
    return false;
  }

  /** The client accepts this many more bytes. False: the window would be too large. */
  onWindowUpdate(bytes: number): boolean {
    this.sendWindow += bytes;
    if (this.sendWindow > maxWindowSize) return false;
    if (this.#queuedBytes > 0 && this.sendWindow > 0) this.#connection.writer.enqueue(this);
    return true;
  }

  /** Ends a request for which the server has no memory. */
  evict(): void {
    if (this.#isClosed) return;
    this.#connection.writer.sendRstStream(this.id, errorCode.enhanceYourCalm);
    this.abort();
  }

  /** The client has cancelled the request, or its connection is gone. */
  abort(): void {
    if (this.#isClosed) return;
    this.#close();
    this.handler.onAborted();
  }

  #writeData(length: number): void {
    const { buffer } = this.#connection.writer;
    for (let rest = length; rest > 0;) {
      const { bytes, onSent } = this.#queue[0]!;
      const part = bytes.subarray(this.#queueOffset, this.#queueOffset + rest);
      buffer.write(part);
      rest -= part.length;
      this.#queueOffset += part.length;
      if (this.#queueOffset < bytes.length) continue;
      this.#queue.shift();
      this.#queueOffset = 0;
      if (onSent) buffer.onFlushed(onSent);
    }
  }

  #writeHeaders(block: Buffer, endStream: boolean): void {
    if (this.#isClosed || this.#headersSent) return;
    this.#headersSent = true;
    this.#connection.writer.writeHeaders(this.id, block, endStream);
  }

  #finish(): void {
    const { writer } = this.#connection;
    const trailers = this.#trailers!();
    if (trailers) writer.writeHeaders(this.id, trailers, true);
    else writer.writeFrame(frameType.data, flag.endStream, this.id, Buffer.alloc(0));
    this.#closeLocal();
  }

  /** The response is complete. A client that is still sending is told to stop (RFC 9113 §8.1). */
  #closeLocal(): void {
    if (!this.halfClosedRemote) this.#connection.writer.sendRstStream(this.id, errorCode.noError);
    this.#close();
  }

  #close(): void {
    this.#isClosed = true;
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#connection.writer.dequeue(this);
    this.#connection.onStreamClosed(this);
  }
}
