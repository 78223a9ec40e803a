/**
 * The server's side of an HTTP/2 connection (RFC 9113). Turns frames into requests, and closes connections that break
 * the protocol.
 */
import type { Socket } from 'node:net';
import { FrameWriter } from './frame-writer.ts';
import {
  ConnectionError,
  defaultWindowSize,
  type ErrorCode,
  encodeFrame,
  errorCode,
  FrameReader,
  flag,
  frameType,
  maxWindowSize,
  readUint31,
  setting,
  settingsPayload,
  withoutPadding,
} from './frames.ts';
import { areValidTrailers, RequestDecoder, type RequestHeaders } from './request-headers.ts';
import { Http2Stream, type StreamConnection, type StreamHandler } from './stream.ts';

export interface ConnectionLimits {
  readonly maxConcurrentStreams: number;
}

/** The largest size of a request's header list (RFC 9113 §6.5.2). */
const maxHeaderListSize = 64 * 1024;
/** The smallest receive windows: for the body of one stream, and for those of all streams together. */
const minStreamWindow = 256 * 1024;
const minConnectionWindow = 8 * 1024 * 1024;
/**
 * How many cancelled requests may still be running on the member, together with answers that wait because the client
 * does not read. Beyond that, new streams get REFUSED_STREAM, and the client can send them to another member.
 */
const maxAbandoned = 10_000;
/**
 * How many useless frames in a row a client may send. While it does not read, frames that need an answer count as well.
 */
const maxFlood = 10_000;
/** How many closed streams the connection remembers. Late frames for them are no errors. */
const closedStreamsKept = 256;
/** Changing the windows of this many streams takes as long as reading one frame. */
const windowsPerFloodCount = 128;
/** How long a client has to read the GOAWAY frame before the socket is destroyed. */
const lingerMs = 1000;

/** A header block whose CONTINUATION frames are still to come. */
interface HeaderBlock {
  readonly streamId: number;
  readonly endStream: boolean;
  readonly fragments: Buffer[];
  bytes: number;
}

export interface ConnectionOptions {
  readonly socket: Socket;
  readonly limits: ConnectionLimits;
  /** The windows hold a body of this size, so that a distant client need not wait in the middle of a request. */
  readonly maxBodyBytes: number;
  /** Returns the handler that answers the request. */
  readonly onRequest: (stream: Http2Stream, headers: RequestHeaders, connection: Http2Connection) => StreamHandler;
  /** Called for each PING of the client. False: it pings too often. */
  readonly onPing: (connection: Http2Connection) => boolean;
}

export class Http2Connection implements StreamConnection {
  readonly socket: Socket;
  readonly writer: FrameWriter;
  readonly streamReceiveWindow: number;
  /** Cancelled requests that are still running on the member. */
  abandoned = 0;
  /** Answers that wait until the client has read earlier ones. */
  postponed = 0;
  /** Bytes of requests that are incomplete, or that wait for their turn. */
  heldBytes = 0;
  readonly #options: ConnectionOptions;
  readonly #reader = new FrameReader((type, flags, stream, payload) => this.#onFrame(type, flags, stream, payload));
  readonly #decoder = new RequestDecoder(maxHeaderListSize);
  readonly #streams = new Map<number, Http2Stream>();
  /**
   * The ids of the last streams that were closed. A negative one was closed before the client had finished its request,
   * so more frames may come.
   */
  readonly #closedStreams = new Int32Array(closedStreamsKept);
  #closedCount = 0;
  #lastStreamId = 0;
  /**
   * GOAWAY tells the client this id. Requests with a higher one were not processed, and the client can repeat them
   * elsewhere.
   */
  #lastProcessedStreamId = 0;
  #headerBlock: HeaderBlock | undefined;
  readonly #fullReceiveWindow: number;
  #receiveWindow: number;
  /** Bytes that were received since the last WINDOW_UPDATE. */
  #consumedBytes = 0;
  /** Useless frames since the last useful one. */
  #floodCount = 0;
  #hasReceivedSettings = false;
  #isClosing = false;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.socket = options.socket;
    this.streamReceiveWindow = Math.min(Math.max(options.maxBodyBytes, minStreamWindow), maxWindowSize >> 1);
    // Twice as large, because it is filled up only when half of it is used.
    this.#fullReceiveWindow = Math.max(2 * this.streamReceiveWindow, minConnectionWindow);
    this.#receiveWindow = this.#fullReceiveWindow;
    this.writer = new FrameWriter(this.socket);
    this.socket.setNoDelay(true);
    this.socket.on('data', (chunk: Buffer) => this.#read(chunk));
    this.socket.on('close', () => this.#abortStreams());
    this.writer.writeFrame(
      frameType.settings,
      0,
      0,
      settingsPayload([
        [setting.initialWindowSize, this.streamReceiveWindow],
        [setting.maxHeaderListSize, maxHeaderListSize],
        ...(options.limits.maxConcurrentStreams < maxWindowSize
          ? ([[setting.maxConcurrentStreams, options.limits.maxConcurrentStreams]] as const)
          : []),
      ]),
    );
    this.writer.sendWindowUpdate(0, this.#fullReceiveWindow - defaultWindowSize);
  }

  /** Whether all requests have been answered. */
  get isIdle(): boolean {
    return this.#streams.size === 0;
  }

  ping(): void {
    this.writer.writeFrame(frameType.ping, 0, 0, Buffer.alloc(8));
  }

  /** Accepts no more requests, and closes when the open ones have been answered. */
  close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    this.#sendGoaway(errorCode.noError, '');
    this.#closeIfIdle();
  }

  onStreamClosed({ id, halfClosedRemote }: Http2Stream): void {
    this.#streams.delete(id);
    this.#rememberClosed(halfClosedRemote ? id : -id);
    if (this.#isClosing) this.#closeIfIdle();
  }

  #read(chunk: Buffer): void {
    if (this.socket.writableEnded) return;
    try {
      this.#reader.push(chunk);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.destroy(error.code, error.message);
    }
  }

  /** Closes the connection at once, even if requests are open. */
  destroy(code: ErrorCode, reason: string): void {
    this.#sendGoaway(code, reason);
    this.writer.buffer.flush();
    // Bytes that still arrive are read and discarded. If they were left unread, the kernel would reset the connection,
    // and the client might lose the GOAWAY frame.
    this.socket.end();
    setTimeout(() => this.socket.destroy(), lingerMs).unref();
    this.#abortStreams();
  }

  #sendGoaway(code: ErrorCode, reason: string): void {
    const payload = Buffer.alloc(8 + Buffer.byteLength(reason));
    payload.writeUInt32BE(this.#lastProcessedStreamId);
    payload.writeUInt32BE(code, 4);
    payload.write(reason, 8);
    this.writer.writeFrame(frameType.goaway, 0, 0, payload);
  }

  #closeIfIdle(): void {
    if (!this.isIdle || this.socket.writableEnded) return;
    this.writer.buffer.flush();
    this.socket.end();
  }

  #abortStreams(): void {
    for (const stream of [...this.#streams.values()]) stream.abort();
  }

  #onFrame(type: number, flags: number, id: number, payload: Buffer): void {
    if (!this.#hasReceivedSettings && (type !== frameType.settings || (flags & flag.ack) !== 0))
      throw new ConnectionError(errorCode.protocolError, 'the first frame must be SETTINGS');
    if (this.#headerBlock !== undefined && (type !== frameType.continuation || id !== this.#headerBlock.streamId))
      throw new ConnectionError(errorCode.protocolError, 'a CONTINUATION frame is missing');
    switch (type) {
      case frameType.data:
        this.#onData(flags, id, payload);
        return;
      case frameType.headers:
        this.#onHeaders(flags, id, payload);
        return;
      case frameType.continuation:
        this.#onContinuation(flags, payload);
        return;
      case frameType.windowUpdate:
        this.#onWindowUpdate(id, payload);
        return;
      case frameType.ping:
        this.#onPing(flags, id, payload);
        return;
      case frameType.rstStream:
        this.#onRstStream(id, payload);
        return;
      case frameType.settings:
        this.#onSettings(flags, id, payload);
        return;
      case frameType.priority:
        this.#countFlood();
        requireStream(id, 'PRIORITY');
        if (payload.length !== 5) this.#resetStream(id, errorCode.frameSizeError);
        else if (readUint31(payload) === id) this.#resetStream(id, errorCode.protocolError);
        return;
      case frameType.goaway:
        requireConnection(id, 'GOAWAY');
        return;
      case frameType.pushPromise:
        throw new ConnectionError(errorCode.protocolError, 'a client cannot send PUSH_PROMISE');
      default:
        // Frames of unknown types are ignored (§5.5).
        this.#countFlood();
    }
  }

  #onData(flags: number, id: number, payload: Buffer): void {
    requireStream(id, 'DATA');
    this.#receiveWindow -= payload.length;
    if (this.#receiveWindow < 0)
      throw new ConnectionError(errorCode.flowControlError, 'DATA exceeds the connection’s window');
    this.#consumedBytes += payload.length;
    if (this.#consumedBytes >= this.#fullReceiveWindow / 2) {
      this.writer.sendWindowUpdate(0, this.#consumedBytes);
      this.#receiveWindow += this.#consumedBytes;
      this.#consumedBytes = 0;
    }
    const endStream = (flags & flag.endStream) !== 0;
    if (payload.length === 0 && !endStream) this.#countFlood();
    else this.#floodCount = 0;
    const body = withoutPadding(flags, payload);
    const stream = this.#streams.get(id);
    if (stream === undefined || stream.halfClosedRemote) {
      this.#onDataOfClosedStream(id);
      return;
    }
    stream.receiveWindow -= payload.length;
    if (stream.receiveWindow < 0) {
      this.#resetStream(id, errorCode.flowControlError);
      return;
    }
    stream.bodyBytes += body.length;
    const { contentLength = stream.bodyBytes } = stream;
    if (stream.bodyBytes > contentLength || (endStream && stream.bodyBytes < contentLength)) {
      this.#resetStream(id, errorCode.protocolError);
      return;
    }
    if (endStream) stream.halfClosedRemote = true;
    if (payload.length > body.length) stream.consumed(payload.length - body.length);
    if (body.length > 0) stream.handler.onData(body);
    if (endStream && !stream.isClosed) stream.handler.onEnd();
  }

  #onDataOfClosedStream(id: number): void {
    if (id > this.#lastStreamId) throw new ConnectionError(errorCode.protocolError, 'DATA on an idle stream');
    // The client may not know yet that the server has closed the stream.
    if (!this.#closedStreams.includes(-id)) this.#resetStream(id, errorCode.streamClosed);
  }

  #onHeaders(flags: number, id: number, payload: Buffer): void {
    requireStream(id, 'HEADERS');
    let fragment = withoutPadding(flags, payload);
    if ((flags & flag.priority) !== 0) {
      if (fragment.length < 5) throw new ConnectionError(errorCode.frameSizeError, 'HEADERS without a whole priority');
      const dependency = readUint31(fragment);
      fragment = fragment.subarray(5);
      if (dependency === id) {
        // Decoded all the same: later header blocks refer to this one.
        this.#decoder.fields(fragment);
        this.#lastStreamId = Math.max(this.#lastStreamId, id);
        this.#resetStream(id, errorCode.protocolError);
        return;
      }
    }
    const endStream = (flags & flag.endStream) !== 0;
    if ((flags & flag.endHeaders) !== 0) this.#onHeaderBlock(id, endStream, fragment);
    else this.#headerBlock = { streamId: id, endStream, fragments: [fragment], bytes: fragment.length };
  }

  #onContinuation(flags: number, payload: Buffer): void {
    const block = this.#headerBlock;
    if (block === undefined) throw new ConnectionError(errorCode.protocolError, 'CONTINUATION without HEADERS');
    if (payload.length === 0) this.#countFlood();
    block.fragments.push(payload);
    block.bytes += payload.length;
    if (block.bytes > maxHeaderListSize) throw new ConnectionError(errorCode.enhanceYourCalm, 'too many headers');
    if ((flags & flag.endHeaders) === 0) return;
    this.#headerBlock = undefined;
    this.#onHeaderBlock(block.streamId, block.endStream, Buffer.concat(block.fragments));
  }

  #onHeaderBlock(id: number, endStream: boolean, block: Buffer): void {
    this.#floodCount = 0;
    const stream = this.#streams.get(id);
    if (stream !== undefined) {
      this.#onTrailers(stream, endStream, block);
      return;
    }
    if (id <= this.#lastStreamId) {
      this.#decoder.fields(block);
      if (this.#closedStreams.includes(-id)) return;
      const code = this.#closedStreams.includes(id) ? errorCode.streamClosed : errorCode.protocolError;
      throw new ConnectionError(code, `stream ${id} comes after ${this.#lastStreamId}`);
    }
    if (id % 2 === 0) throw new ConnectionError(errorCode.protocolError, 'the ids of a client’s streams must be odd');
    const headers = this.#decoder.request(block);
    this.#lastStreamId = id;
    if (this.#isClosing) {
      this.#rememberClosed(-id);
      return;
    }
    this.#lastProcessedStreamId = id;
    if (headers === undefined || (endStream && (headers.contentLength ?? 0) > 0)) {
      this.#resetStream(id, errorCode.protocolError);
      return;
    }
    if (
      this.#streams.size >= this.#options.limits.maxConcurrentStreams ||
      this.abandoned + this.postponed >= maxAbandoned
    ) {
      this.#resetStream(id, errorCode.refusedStream);
      return;
    }
    const opened = new Http2Stream(id, this, headers.contentLength);
    opened.halfClosedRemote = endStream;
    this.#streams.set(id, opened);
    opened.handler = this.#options.onRequest(opened, headers, this);
    if (endStream && !opened.isClosed) opened.handler.onEnd();
  }

  #onTrailers(stream: Http2Stream, endStream: boolean, block: Buffer): void {
    const fields = this.#decoder.fields(block);
    const isWhole = stream.bodyBytes >= (stream.contentLength ?? 0);
    if (stream.halfClosedRemote) this.#resetStream(stream.id, errorCode.streamClosed);
    else if (!endStream || fields === undefined || !areValidTrailers(fields) || !isWhole)
      this.#resetStream(stream.id, errorCode.protocolError);
    else {
      stream.halfClosedRemote = true;
      stream.handler.onEnd();
    }
  }

  #onWindowUpdate(id: number, payload: Buffer): void {
    requireLength(payload, 4, 'WINDOW_UPDATE');
    const bytes = readUint31(payload);
    if (id > this.#lastStreamId) throw new ConnectionError(errorCode.protocolError, 'WINDOW_UPDATE on an idle stream');
    if (id === 0) {
      if (bytes === 0) throw new ConnectionError(errorCode.protocolError, 'WINDOW_UPDATE by 0 bytes');
      this.writer.onWindowUpdate(bytes);
      return;
    }
    const stream = this.#streams.get(id);
    if (stream === undefined) this.#countFlood();
    if (bytes === 0) this.#resetStream(id, errorCode.protocolError);
    else if (stream?.onWindowUpdate(bytes) === false) this.#resetStream(id, errorCode.flowControlError);
  }

  #onPing(flags: number, id: number, payload: Buffer): void {
    requireConnection(id, 'PING');
    requireLength(payload, 8, 'PING');
    if ((flags & flag.ack) !== 0) return;
    if (!this.#options.onPing(this)) throw new ConnectionError(errorCode.enhanceYourCalm, 'too_many_pings');
    this.#countIfUnread();
    this.writer.buffer.writeWithNext(encodeFrame(frameType.ping, flag.ack, 0, payload));
  }

  #onRstStream(id: number, payload: Buffer): void {
    requireStream(id, 'RST_STREAM');
    requireLength(payload, 4, 'RST_STREAM');
    if (id > this.#lastStreamId) throw new ConnectionError(errorCode.protocolError, 'RST_STREAM on an idle stream');
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    stream.halfClosedRemote = true;
    stream.abort();
  }

  #onSettings(flags: number, id: number, payload: Buffer): void {
    requireConnection(id, 'SETTINGS');
    if ((flags & flag.ack) !== 0) {
      requireLength(payload, 0, 'the acknowledgement of SETTINGS');
      return;
    }
    if (payload.length % 6 !== 0)
      throw new ConnectionError(errorCode.frameSizeError, `SETTINGS with ${payload.length} bytes`);
    this.#hasReceivedSettings = true;
    this.#countFlood();
    this.#countIfUnread();
    const before = this.writer.initialStreamWindow;
    for (let at = 0; at < payload.length; at += 6)
      this.writer.applySetting(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
    // Acknowledged before the windows grow: the client must know which settings apply to the data that they release.
    this.writer.writeFrame(frameType.settings, flag.ack, 0, Buffer.alloc(0));
    // Once, even if the frame changes the window several times: each change is a pass over all streams.
    this.#growStreamWindows(this.writer.initialStreamWindow - before);
  }

  #growStreamWindows(bytes: number): void {
    if (bytes === 0) return;
    this.#countFlood(Math.ceil(this.#streams.size / windowsPerFloodCount));
    for (const stream of this.#streams.values())
      if (!stream.onWindowUpdate(bytes))
        throw new ConnectionError(errorCode.flowControlError, 'the window of a stream is too large');
  }

  /** Resets a stream because the client broke the protocol on it, or has too many. */
  #resetStream(id: number, code: ErrorCode): void {
    this.#countIfUnread();
    this.writer.sendRstStream(id, code);
    const stream = this.#streams.get(id);
    if (stream === undefined) this.#rememberClosed(-id);
    else stream.abort();
  }

  #rememberClosed(id: number): void {
    this.#closedStreams[this.#closedCount++ % closedStreamsKept] = id;
  }

  #countFlood(frames = 1): void {
    this.#floodCount += frames;
    if (this.#floodCount > maxFlood) throw new ConnectionError(errorCode.enhanceYourCalm, 'too many useless frames');
  }

  /** Called for frames that need an answer. Answers pile up while the client does not read. */
  #countIfUnread(): void {
    if (this.writer.buffer.isFull) this.#countFlood();
  }
}

function requireStream(id: number, name: string): void {
  if (id === 0) throw new ConnectionError(errorCode.protocolError, `${name} must belong to a stream`);
}

function requireConnection(id: number, name: string): void {
  if (id !== 0) throw new ConnectionError(errorCode.protocolError, `${name} must not belong to a stream`);
}

function requireLength({ length }: Buffer, expected: number, name: string): void {
  if (length !== expected) throw new ConnectionError(errorCode.frameSizeError, `${name} with ${length} bytes`);
}
