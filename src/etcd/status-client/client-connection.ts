/** The client's side of an HTTP/2 connection (RFC 9113), for unary gRPC calls with small messages. */
import type { Socket } from 'node:net';
import {
  ConnectionError,
  defaultWindowSize,
  encodeFrame,
  errorCode,
  FrameReader,
  flag,
  frameHeaderBytes,
  frameType,
  maxFrameSize,
  preface,
  readUint31,
  setting,
  settingsPayload,
  uint32,
  withoutPadding,
  writeFrameHeader,
} from '../http2/frames.ts';
import { prefixBytes, writePrefix } from '../http2/grpc-messages.ts';
import { HpackDecoder } from '../http2/hpack-decoder.ts';
import { HpackEncoder } from '../http2/hpack-encoder.ts';
import { status } from '../status.ts';
import { CallError, type StatusCall } from './call.ts';
import { maxMessageBytes, UnaryResponse } from './response.ts';

const maxHeaderListSize = 64 * 1024;
const maxHeaderFrames = 8;
/** How many bytes of acknowledgements may wait for a server that does not read. */
const maxUnreadBytes = 64 * 1024;
/** After this many bytes of all responses together, the server gets a WINDOW_UPDATE. */
const windowUpdateBytes = defaultWindowSize >> 1;
const maxStreamId = 2 ** 31 - 1;
/** Sets the size of HPACK's table to 0. So the client need not follow the server's SETTINGS_HEADER_TABLE_SIZE. */
const noTable = Buffer.of(0x20);
const hpack = new HpackEncoder();
/** Encoded headers by scheme and path. They are the same for all servers and users. */
const cachedHeaders = new Map<string, Buffer>();

function requestHeaders(scheme: string, path: string): Buffer {
  const cached = cachedHeaders.get(scheme + path);
  if (cached) return cached;
  const headers = hpack.encode([
    [':method', 'POST'],
    [':scheme', scheme],
    [':path', path],
    ['content-type', 'application/grpc'],
    ['te', 'trailers'],
  ]);
  cachedHeaders.set(scheme + path, headers);
  return headers;
}

const settings = settingsPayload([
  [setting.enablePush, 0],
  // More than the largest response, so that no stream needs a WINDOW_UPDATE.
  [setting.initialWindowSize, maxMessageBytes + maxFrameSize],
]);
const opening = Buffer.concat([preface, encodeFrame(frameType.settings, 0, 0, settings)]);
const settingsAck = encodeFrame(frameType.settings, flag.ack, 0, Buffer.alloc(0));

export class ClientConnection {
  /** When the server last sent something, or when the client began to connect. */
  lastReadAt = performance.now();
  readonly #socket: Socket;
  readonly #scheme: string;
  /** The encoded `:authority` header of every call. A string takes less memory than a buffer. */
  readonly #authority: string;
  readonly #reader = new FrameReader((type, flags, stream, payload) => this.#onFrame(type, flags, stream, payload));
  readonly #decoder = new HpackDecoder(maxHeaderListSize);
  /** By stream id. */
  readonly #calls = new Map<number, { readonly call: StatusCall; readonly response: UnaryResponse }>();
  /** Calls that wait for the TLS handshake and the server's SETTINGS. Undefined after that. */
  #pending: StatusCall[] | undefined = [];
  /** The fragments of an incomplete header block. */
  #headerBlock: Buffer[] = [];
  /** Whether that header block ends its stream. */
  #endStream = false;
  #nextStreamId = 1;
  #sendWindow = defaultWindowSize;
  #consumedBytes = 0;
  #isClosing = false;
  #error: Error | undefined;

  constructor(socket: Socket, { isSecure, authority }: { readonly isSecure: boolean; readonly authority: string }) {
    this.#socket = socket;
    this.#scheme = isSecure ? 'https' : 'http';
    this.#authority = hpack.encode([[':authority', authority]]).toString('latin1');
    // The reader expects a client's preface, and servers send none.
    this.#reader.push(preface);
    socket.setNoDelay(true);
    socket.once(isSecure ? 'secureConnect' : 'connect', () => socket.write(opening));
    socket.on('error', (error) => {
      this.#error ??= error;
    });
    socket.on('close', () => this.#onClose());
  }

  /** Whether it accepts more calls. */
  get isOpen(): boolean {
    const isFull = this.#sendWindow <= defaultWindowSize >> 4 || this.#nextStreamId >= maxStreamId;
    return !this.#isClosing && !this.#socket.destroyed && !isFull;
  }

  call(call: StatusCall): void {
    if (this.#pending) this.#pending.push(call);
    else this.#send(call);
  }

  cancel(call: StatusCall): void {
    this.#pending = this.#pending?.filter((other) => other !== call);
    for (const [id, other] of this.#calls) {
      if (other.call !== call) continue;
      this.#calls.delete(id);
      this.#socket.write(encodeFrame(frameType.rstStream, 0, id, uint32(errorCode.cancel)));
    }
    this.#closeIfDone();
  }

  /** Accepts no more calls, and closes when those that were sent have their responses. */
  close(): void {
    this.#isClosing = true;
    if (this.#pending) this.#socket.destroy();
    this.#closeIfDone();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #closeIfDone(): void {
    if (this.#isClosing && this.#calls.size === 0) this.#socket.destroy();
  }

  #sendPending(): void {
    const pending = this.#pending ?? [];
    this.#pending = undefined;
    for (const call of pending) this.#send(call);
  }

  #send(call: StatusCall): void {
    const id = this.#nextStreamId;
    this.#nextStreamId += 2;
    this.#calls.set(id, { call, response: new UnaryResponse() });
    const { path, token } = call;
    const block = Buffer.concat([
      ...(id === 1 ? [noTable] : []),
      Buffer.from(this.#authority, 'latin1'),
      requestHeaders(this.#scheme, path),
      ...(token === undefined ? [] : [hpack.encode([['token', token]])]),
    ]);
    const length = prefixBytes + call.message.length;
    const bytes = Buffer.allocUnsafe(2 * frameHeaderBytes + block.length + length);
    let at = writeFrameHeader(bytes, 0, {
      length: block.length,
      type: frameType.headers,
      flags: flag.endHeaders,
      stream: id,
    });
    at += block.copy(bytes, at);
    at = writeFrameHeader(bytes, at, { length, type: frameType.data, flags: flag.endStream, stream: id });
    call.message.copy(bytes, writePrefix(bytes, at, call.message.length));
    this.#sendWindow -= length;
    this.#socket.write(bytes);
  }

  /** Called with the bytes that the socket has received. */
  read(chunk: Buffer): void {
    this.lastReadAt = performance.now();
    try {
      this.#reader.push(chunk);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.#socket.destroy(new Error('Protocol error', { cause: error }));
    }
  }

  #onFrame(type: number, flags: number, id: number, payload: Buffer): void {
    switch (type) {
      case frameType.settings:
        if ((flags & flag.ack) === 0) this.#acknowledge(settingsAck);
        this.#sendPending();
        return;
      case frameType.headers:
        this.#endStream = (flags & flag.endStream) !== 0;
        this.#onHeaders(flags, id, withoutPadding(flags, payload));
        return;
      case frameType.continuation:
        this.#onHeaders(flags, id, payload);
        return;
      case frameType.data:
        this.#onData(flags, id, payload);
        return;
      case frameType.ping:
        if ((flags & flag.ack) === 0) this.#acknowledge(encodeFrame(frameType.ping, flag.ack, 0, payload));
        return;
      case frameType.windowUpdate:
        if (id === 0) this.#sendWindow += readUint31(payload);
        return;
      case frameType.rstStream:
        this.#onRstStream(id, readUint31(payload));
        return;
      case frameType.goaway:
        this.#onGoaway(readUint31(payload));
        return;
    }
  }

  #acknowledge(bytes: Buffer): void {
    if (this.#socket.writableLength > maxUnreadBytes)
      throw new ConnectionError(errorCode.enhanceYourCalm, 'it does not read');
    this.#socket.write(bytes);
  }

  #onHeaders(flags: number, id: number, fragment: Buffer): void {
    this.#headerBlock.push(fragment);
    if (this.#headerBlock.length > maxHeaderFrames)
      throw new ConnectionError(errorCode.enhanceYourCalm, 'too many headers');
    if ((flags & flag.endHeaders) === 0) return;
    const block = this.#headerBlock.length === 1 ? fragment : Buffer.concat(this.#headerBlock);
    this.#headerBlock = [];
    // Decoded even when the call was cancelled: later header blocks refer to this one.
    const fields = this.#decoder.decode(block) ?? [];
    this.#calls.get(id)?.response.addHeaders(fields);
    if (this.#endStream) this.#onEndStream(id);
  }

  #onData(flags: number, id: number, payload: Buffer): void {
    this.#consumedBytes += payload.length;
    if (this.#consumedBytes > windowUpdateBytes) {
      this.#socket.write(encodeFrame(frameType.windowUpdate, 0, 0, uint32(this.#consumedBytes)));
      this.#consumedBytes = 0;
    }
    const pending = this.#calls.get(id);
    if (pending === undefined) return;
    const error = pending.response.add(withoutPadding(flags, payload));
    if (error) {
      this.cancel(pending.call);
      pending.call.end(error);
    } else if ((flags & flag.endStream) !== 0) this.#onEndStream(id);
  }

  #onRstStream(id: number, code: number): void {
    if (code === errorCode.refusedStream) this.#retry(id);
    else this.#finish(id, new CallError(status.INTERNAL, `Received RST_STREAM with code ${code}`));
  }

  /** The server has not processed streams after `lastStreamId`. */
  #onGoaway(lastStreamId: number): void {
    this.#isClosing = true;
    for (const id of this.#calls.keys()) if (id > lastStreamId) this.#retry(id);
    this.#closeIfDone();
  }

  #onEndStream(id: number): void {
    const pending = this.#calls.get(id);
    if (pending) this.#finish(id, pending.response.message());
  }

  #finish(id: number, outcome: Buffer | CallError): void {
    const pending = this.#calls.get(id);
    this.#calls.delete(id);
    pending?.call.end(outcome);
    this.#closeIfDone();
  }

  #retry(id: number): void {
    const pending = this.#calls.get(id);
    this.#calls.delete(id);
    pending?.call.retry(new CallError(status.UNAVAILABLE, 'Connection dropped'));
  }

  #onClose(): void {
    for (const id of [...this.#calls.keys()]) this.#retry(id);
    const pending = this.#pending ?? [];
    this.#pending = [];
    for (const call of pending) call.end(unconnected(this.#error));
  }
}

function unconnected(error: Error | undefined): CallError {
  const { syscall, message = 'Failed to connect' } = (error ?? {}) as Partial<NodeJS.ErrnoException>;
  if (syscall === 'getaddrinfo') return new CallError(status.UNAVAILABLE, `Name resolution failed: ${message}`);
  return new CallError(status.UNAVAILABLE, `No connection established. Last error: ${message}. Resolution note: `);
}
