/**
 * The two links on which this member sends to one other. On a narrow or lossy network, one entry can take longer than
 * an election timeout. So the messages that keep or elect a leader have a link of their own.
 */
import type { WireMessage } from './message-codec.ts';
import { Link, type LinkOptions } from './peer-link.ts';

/**
 * Whether a message may overtake the others. These four rely on no earlier message: a heartbeat commits only what its
 * receiver has acknowledged. `timeoutNow` keeps its place, because a successor needs the entries before it to win.
 */
export const isUrgent = (type: WireMessage['type']): boolean =>
  type === 'heartbeat' || type === 'heartbeatResponse' || type === 'vote' || type === 'voteResponse';

export class Lanes {
  readonly #main: Link;
  /**
   * Exists only while the main link is up. A leader that cannot send entries must not keep its followers from electing
   * another.
   */
  #urgent: Link | undefined;

  constructor(options: LinkOptions) {
    const { meeting, certificates, log, lookups } = options;
    this.#main = new Link({
      ...options,
      onUp: (welcome) => {
        const urls = [this.url];
        this.#urgent = new Link({ meeting: { ...meeting, purpose: 'urgent' }, urls, certificates, log, lookups });
        options.onUp?.(welcome);
      },
      onDown: () => {
        this.#closeUrgent();
        options.onDown?.();
      },
    });
  }

  /** The URL that has answered last. */
  get url(): string {
    return this.#main.url;
  }

  /** The address that the main link has reached, while it is up. */
  get address(): string | undefined {
    return this.#main.address;
  }

  linkFor(type: WireMessage['type']): Link {
    return isUrgent(type) && this.#urgent?.takes ? this.#urgent : this.#main;
  }

  close(): void {
    this.#closeUrgent();
    this.#main.close();
  }

  /** Sends this as the last message, and closes. */
  closeWith(words: object): void {
    this.#closeUrgent();
    this.#main.closeWith(words);
  }

  #closeUrgent(): void {
    this.#urgent?.close();
    this.#urgent = undefined;
  }
}
