/** The frames of one channel, in order. Holds the connection back while they are being handled. */
import type { Channel } from './peer-channel.ts';

/** How many frames may wait before the connection is held back. */
const MAX_WAITING = 4;

/** The connection ended before everything had come. What came before that is whole. */
export class ChannelEndedError extends Error {
  override readonly name = 'ChannelEndedError';
  readonly code = 'PEER_CHANNEL_ENDED';
}

export class FrameInbox {
  readonly #channel: Channel;
  readonly #frames: Buffer[] = [];
  #wake: (() => void) | undefined;
  #ended: ChannelEndedError | undefined;
  #draining = false;

  constructor(channel: Channel) {
    this.#channel = channel;
    channel.redirect({
      onPayload: (payload) => {
        if (this.#draining) return;
        this.#frames.push(payload);
        if (this.#frames.length > MAX_WAITING) channel.pause();
        this.#wake?.();
      },
      onClose: (error) => {
        const why = error === undefined ? 'the connection ended early' : error.message;
        this.#ended = new ChannelEndedError(why, { cause: error });
        this.#wake?.();
      },
    });
  }

  /** Rejects with a ChannelEndedError when there is no frame left and the connection has ended. */
  async next(): Promise<Buffer> {
    for (;;) {
      const frame = this.#frames.shift();
      if (frame) return frame;
      if (this.#ended) throw this.#ended;
      this.#channel.resume();
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      this.#wake = undefined;
    }
  }

  /**
   * Ends this side when everything has been sent, and drops what still comes. A peer that is cut off in the middle of
   * its stream would lose the answer to it.
   */
  drain(): void {
    this.#frames.length = 0;
    this.#draining = true;
    if (this.#ended) return;
    this.#channel.resume();
    this.#channel.end();
  }

  /** Whether a frame, or the end of the connection, has come for which `next` was not called yet. */
  get waiting(): boolean {
    return this.#frames.length > 0 || this.#ended !== undefined;
  }
}
