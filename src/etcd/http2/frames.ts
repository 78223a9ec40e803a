/** HTTP/2's frames (RFC 9113 §4, §6, §7). `FrameReader` finds them in the bytes of a socket. */

export const frameType = {
  data: 0,
  headers: 1,
  priority: 2,
  rstStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goaway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const flag = { endStream: 0x1, ack: 0x1, endHeaders: 0x4, padded: 0x8, priority: 0x20 } as const;

export const setting = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

export const errorCode = {
  noError: 0x0,
  protocolError: 0x1,
  internalError: 0x2,
  flowControlError: 0x3,
  streamClosed: 0x5,
  frameSizeError: 0x6,
  refusedStream: 0x7,
  cancel: 0x8,
  compressionError: 0x9,
  enhanceYourCalm: 0xb,
} as const;
export type ErrorCode = (typeof errorCode)[keyof typeof errorCode];

/** An error that ends the whole connection (§5.4.1). */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';
  readonly code: ErrorCode;
  constructor(code: ErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** The first bytes that a client sends (§3.4). */
export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
export const frameHeaderBytes = 9;
/** The largest payload of a frame, unless the receiver allows more by SETTINGS_MAX_FRAME_SIZE (§4.2). We never do. */
export const maxFrameSize = 16_384;
export const maxWindowSize = 0x7fffffff;
/** The initial size of every window (§6.9.2). */
export const defaultWindowSize = 65_535;

export function writeFrameHeader(
  target: Buffer,
  at: number,
  { length, type, flags, stream }: { length: number; type: number; flags: number; stream: number },
): number {
  target[at] = length >>> 16;
  target[at + 1] = length >>> 8;
  target[at + 2] = length;
  target[at + 3] = type;
  target[at + 4] = flags;
  target[at + 5] = stream >>> 24;
  target[at + 6] = stream >>> 16;
  target[at + 7] = stream >>> 8;
  target[at + 8] = stream;
  return at + frameHeaderBytes;
}

export function encodeFrame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(frameHeaderBytes + payload.length);
  payload.copy(bytes, writeFrameHeader(bytes, 0, { length: payload.length, type, flags, stream }));
  return bytes;
}

/** The payload of a frame that has only a number. */
export function uint32(number: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(number);
  return bytes;
}

/** Reads the number of 31 bits at the beginning of a payload, such as a stream's id. The bit before it is reserved. */
export function readUint31(payload: Buffer): number {
  if (payload.length < 4) throw new ConnectionError(errorCode.frameSizeError, 'a frame ends too early');
  return payload.readUInt32BE() & 0x7fffffff;
}

/** The payload of a SETTINGS frame. */
export function settingsPayload(values: readonly (readonly [name: number, value: number])[]): Buffer {
  const bytes = Buffer.alloc(6 * values.length);
  for (const [at, [name, value]] of values.entries()) {
    bytes.writeUInt16BE(name, 6 * at);
    bytes.writeUInt32BE(value, 6 * at + 2);
  }
  return bytes;
}

/** The payload without its padding, if it has any. */
export function withoutPadding(flags: number, payload: Buffer): Buffer {
  if ((flags & flag.padded) === 0) return payload;
  const padding = payload[0] ?? Number.POSITIVE_INFINITY;
  if (padding >= payload.length) throw new ConnectionError(errorCode.protocolError, 'the padding exceeds the frame');
  return payload.subarray(1, payload.length - padding);
}

export type OnFrame = (type: number, flags: number, stream: number, payload: Buffer) => void;

export class FrameReader {
  readonly #onFrame: OnFrame;
  /** The parts of an incomplete frame or preface. */
  #buffered: Buffer[] = [];
  #bufferedBytes = 0;
  /** How many bytes the incomplete frame or preface has at least. */
  #wantedBytes = preface.length;
  #hasPreface = false;

  constructor(onFrame: OnFrame) {
    this.#onFrame = onFrame;
  }

  /** Calls `onFrame` for each frame that is complete now. Its payload may be a part of `chunk`. */
  push(chunk: Buffer): void {
    // Only the incomplete frame is copied. A long message has one at the end of every chunk.
    while (this.#bufferedBytes > 0) {
      const missing = this.#wantedBytes - this.#bufferedBytes;
      this.#buffered.push(chunk);
      this.#bufferedBytes += chunk.length;
      // Joined only when there is enough to read. Otherwise a client that sends single bytes would cause a copy for
      // each.
      if (chunk.length < missing) return;
      const joined = Buffer.concat(this.#buffered, this.#wantedBytes);
      this.#buffered = [];
      this.#bufferedBytes = 0;
      this.#read(joined);
      chunk = chunk.subarray(missing);
    }
    this.#read(chunk);
  }

  #read(chunk: Buffer): void {
    const at = this.#readFrames(chunk, this.#hasPreface ? 0 : this.#readPreface(chunk));
    if (at === chunk.length) return;
    this.#buffered.push(at === 0 ? chunk : chunk.subarray(at));
    this.#bufferedBytes = chunk.length - at;
  }

  /** Returns where the preface ends, or 0 while it is incomplete. */
  #readPreface(chunk: Buffer): number {
    const known = Math.min(chunk.length, preface.length);
    if (!chunk.subarray(0, known).equals(preface.subarray(0, known)))
      throw new ConnectionError(errorCode.protocolError, 'the connection does not begin with HTTP/2’s preface');
    this.#hasPreface = known === preface.length;
    return this.#hasPreface ? known : 0;
  }

  #readFrames(chunk: Buffer, at: number): number {
    if (!this.#hasPreface) return at;
    while (chunk.length - at >= frameHeaderBytes) {
      const length = (chunk[at]! << 16) | (chunk[at + 1]! << 8) | chunk[at + 2]!;
      if (length > maxFrameSize) throw new ConnectionError(errorCode.frameSizeError, `a frame of ${length} bytes`);
      const end = at + frameHeaderBytes + length;
      if (end > chunk.length) {
        this.#wantedBytes = end - at;
        return at;
      }
      const stream = ((chunk[at + 5]! & 0x7f) << 24) | (chunk[at + 6]! << 16) | (chunk[at + 7]! << 8) | chunk[at + 8]!;
      this.#onFrame(chunk[at + 3]!, chunk[at + 4]!, stream, chunk.subarray(at + frameHeaderBytes, end));
      at = end;
    }
    this.#wantedBytes = frameHeaderBytes;
    return at;
  }
}
