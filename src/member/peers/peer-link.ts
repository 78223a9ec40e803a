/**
 * A connection on which this member sends to one other. It is redialled for as long as the member exists; while it is
 * down, messages are dropped (Raft expects loss), so a dead peer costs no memory.
 */
import type { Log } from '../../base/log.ts';
import { type DialError, dial, type Meeting, RefusedError, type Welcome } from './hello.ts';
import type { ReloadingCertificates } from './member-certificates.ts';
import type { NameLookups } from './name-lookups.ts';
import type { Channel } from './peer-channel.ts';
import { InsecureError } from './tls-connections.ts';

/**
 * Short, so that this member soon learns whether a leader's process has ended: until then, no other member takes its
 * place.
 */
const firstPauseMs = 10;
const longestPauseMs = 1000;
const answerWithinMs = 2000;
/** More than this waits only if the peer does not read. */
const maxWaitingBytes = 32 << 20;

export interface LinkOptions {
  readonly meeting: Meeting;
  readonly urls: readonly string[];
  /** Where the peer itself last said that it is. Tried, too: this member's log may not have the peer's move yet. */
  readonly announced?: () => readonly string[] | undefined;
  readonly certificates: ReloadingCertificates | undefined;
  readonly log: Log;
  readonly lookups: NameLookups;
  readonly onUp?: (welcome: Welcome) => void;
  readonly onDown?: () => void;
  /** The machines of all its URLs refuse connections: no process listens there. */
  readonly onEnded?: () => void;
  /** The peer answered, and refuses this member. */
  readonly onRefused?: (error: RefusedError) => void;
}

export class Link {
  /** The URL that has answered last. */
  url: string;
  readonly #options: LinkOptions;
  #channel: Channel | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Gives up an attempt to connect. If the peer's machine is silent, that would keep the process from ending. */
  #dialling: AbortController | undefined;
  #attempts = 0;
  /** Attempts in a row that the peer's machine refused, because no process listens there. */
  #nobodyListens = 0;
  #closed = false;
  #lastComplaint = '';

  constructor(options: LinkOptions) {
    this.#options = options;
    this.url = options.urls[0]!;
    void this.#dial();
  }

  /** Whether what is sent now has a chance to arrive. */
  get takes(): boolean {
    return this.#channel !== undefined && this.#channel.waitingBytes <= maxWaitingBytes;
  }

  /** The address that it has reached, while it is up. */
  get address(): string | undefined {
    return this.#channel?.address;
  }

  send(frame: Uint8Array): void {
    this.#channel?.send(frame);
  }

  flush(): void {
    this.#channel?.flush();
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
    this.#dialling?.abort();
    this.#channel?.close();
  }

  /** Sends this as the last message, and closes. */
  closeWith(words: object): void {
    this.#channel?.sendControl(words);
    this.#channel?.end();
    this.#channel = undefined;
    this.close();
  }

  async #dial(): Promise<void> {
    const { meeting, announced, certificates, lookups, onRefused } = this.#options;
    const urls = [...new Set([...this.#options.urls, ...(announced?.() ?? [])])];
    try {
      const url = urls[this.#attempts % urls.length]!;
      this.#dialling = new AbortController();
      const { channel, welcome } = await dial(
        url,
        meeting,
        answerWithinMs,
        certificates,
        lookups,
        this.#dialling.signal,
      );
      this.#dialling = undefined;
      if (this.#closed) {
        channel.close();
        return;
      }
      this.url = url;
      this.#up(channel, welcome);
    } catch (error) {
      this.#complain(error as Error);
      this.#nobodyListens = nobodyListens(error) ? this.#nobodyListens + 1 : 0;
      if (this.#nobodyListens >= urls.length && !this.#closed) this.#options.onEnded?.();
      if (error instanceof RefusedError && !this.#closed) onRefused?.(error);
      this.#again();
    }
  }

  #up(channel: Channel, welcome: Welcome): void {
    const { log, onUp, onDown } = this.#options;
    const { to: peer, purpose } = this.#options.meeting;
    const since = performance.now();
    channel.handOver({
      onPayload: () => {},
      onClose: (error) => {
        this.#channel = undefined;
        if (this.#closed) return;
        log.info('lost the connection to a member', { peer, purpose, error });
        onDown?.();
        // If the peer closes each connection at once, the pauses must stay long.
        if (performance.now() - since > longestPauseMs) this.#attempts = 0;
        this.#again();
      },
    });
    this.#channel = channel;
    this.#nobodyListens = 0;
    this.#lastComplaint = '';
    log.info('connected to a member', { peer, purpose });
    onUp?.(welcome);
  }

  #again(): void {
    if (this.#closed) return;
    const pause = Math.min(firstPauseMs * 1.5 ** this.#attempts, longestPauseMs);
    this.#attempts++;
    this.#timer = setTimeout(() => void this.#dial(), pause);
  }

  /** Logs a reason only when it is new: peers that cannot be reached yet are normal while a cluster starts. */
  #complain(error: DialError): void {
    const { log, urls } = this.#options;
    const { to: peer, purpose } = this.#options.meeting;
    const { step, code, message } = error;
    const isInsecure = error instanceof InsecureError;
    const complaint = isInsecure ? message : `${step} ${code ?? message}`;
    if (complaint === this.#lastComplaint || this.#closed) return;
    this.#lastComplaint = complaint;
    const pairs = { peer, purpose, urls, step, error };
    if (error instanceof RefusedError) log.error('a member refuses the connection', pairs);
    else if (isInsecure) log.warn('no secure connection to a member', pairs);
    else log.info('cannot reach a member yet', pairs);
  }
}

/** Whether the machine refused the connection; for a name with several addresses, whether all machines did. */
function nobodyListens(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.length > 0 && error.errors.every(nobodyListens);
  return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
}
