/**
 * One connection between two members: frames in both directions. The writes of one turn are gathered. Both sides send a
 * sign of life every second, so that a connection to a host that vanished silently is noticed.
 */
import type { Socket } from 'node:net';
import { FrameError, FrameReader, frameOf, maxFrameBytes } from './peer-frames.ts';

const signOfLife = frameOf(Uint8Array.of(0));
export const signOfLifeEveryMs = 1000;
const silenceMs = 5000;
/** The most that the other side can make this member hold before it has said who it is. */
const maxFirstFrameBytes = 64 << 10;

export interface ChannelHandlers {
  /** A control frame (JSON object) or a message. Throwing a FrameError closes the channel. */
  readonly onPayload: (payload: Buffer) => void;
  /** Called once. `error` is undefined if either side closed the channel in good order. */
  readonly onClose: (error: Error | undefined) => void;
}

export class Channel {
  readonly #socket: Socket;
  readonly #reader: FrameReader;
  readonly #timer: NodeJS.Timeout;
  #handlers: ChannelHandlers;
  #heardAt: number;
  #corked = false;
  #closed = false;
  #error: Error | undefined;

  constructor(socket: Socket, handlers: ChannelHandlers) {
    this.#socket = socket;
    this.#handlers = handlers;
    this.#heardAt = performance.now();
    const reader = new FrameReader((payload) => {
      if (payload[0] === 0 || this.#closed) return;
      this.#handlers.onPayload(payload);
      reader.limit = maxFrameBytes;
    }, maxFirstFrameBytes);
    this.#reader = reader;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => {
      this.#heardAt = performance.now();
      try {
        reader.push(chunk);
      } catch (error) {
        // Only a FrameError is the peer's fault.
        if (!(error instanceof FrameError)) throw error;
        this.close(error);
      }
    });
    socket.on('error', (error) => {
      this.#error ??= error;
    });
    socket.on('close', () => {
      clearInterval(this.#timer);
      this.#closed = true;
      this.#handlers.onClose(this.#error);
    });
    this.#timer = setInterval(() => this.#watch(), signOfLifeEveryMs);
  }

  /** Bytes accepted by `send` that the kernel has not taken yet. */
  get waitingBytes(): number {
    return this.#socket.writableLength;
  }

  /**
   * The address of the other side. A socket that listens for both families reports IPv4 with a prefix, which is left
   * out.
   */
  get address(): string {
    return `${this.#socket.remoteAddress}`.replace(/^::ffff:(?=\d+\.)/, '');
  }

  /** When bytes last arrived, by `performance.now()`. */
  get heardAt(): number {
    return this.#heardAt;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** Replaces the handlers from here on. */
  handOver(handlers: ChannelHandlers): void {
    this.#handlers = handlers;
  }

  /** Passes frames to other handlers from here on. The earlier ones are still told of the end. */
  redirect(handlers: ChannelHandlers): void {
    const { onClose } = this.#handlers;
    this.#handlers = {
      onPayload: handlers.onPayload,
      onClose: (error) => {
        onClose(error);
        handlers.onClose(error);
      },
    };
  }

  /** Sent with the next `flush`. */
  send(frame: Uint8Array): void {
    if (this.#closed) return;
    if (!this.#corked) {
      this.#corked = true;
      this.#socket.cork();
    }
    this.#socket.write(frame);
  }

  flush(): void {
    if (!this.#corked) return;
    this.#corked = false;
    this.#socket.uncork();
  }

  sendControl(value: object): void {
    this.send(frameOf(Buffer.from(JSON.stringify(value))));
    this.flush();
  }

  /**
   * For streams: sends, and resolves when the kernel has taken all of it. `frame` may be used again then. Rejects when
   * the channel closes.
   */
  sendSlowly(frame: Uint8Array): Promise<void> {
    this.flush();
    return new Promise((resolve, reject) => {
      this.#socket.write(frame, (error) => {
        if (error) reject(this.#error ?? error);
        else resolve();
      });
    });
  }

  /** As `FrameReader.reuse`. */
  reuse(payload: Buffer): void {
    this.#reader.reuse(payload);
  }

  sendSignOfLife(): void {
    if (this.#socket.writableLength === 0) this.#socket.write(signOfLife);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#heardAt = performance.now();
    this.#socket.resume();
  }

  close(error?: Error): void {
    if (this.#closed) return;
    this.#error ??= error;
    this.#socket.destroy();
  }

  /** Closes when everything has been sent. */
  end(): void {
    this.flush();
    this.#socket.end();
  }

  #watch(): void {
    // A side that holds the other back hears nothing. It must still be heard, as that can last for a whole snapshot.
    const silent = this.#socket.isPaused() ? 0 : performance.now() - this.#heardAt;
    if (silent > silenceMs) this.close(new Error(`nothing was heard for ${Math.round(silent)} ms`));
    else this.sendSignOfLife();
  }
}

/** A control frame's content; undefined when the payload is a message. */
export function controlOf(payload: Buffer): Record<string, unknown> | undefined {
  if (payload[0] !== 0x7b) return undefined;
  try {
    return JSON.parse(payload.toString()) as Record<string, unknown>;
  } catch (error) {
    throw new FrameError('a control frame is not JSON', { cause: error });
  }
}
