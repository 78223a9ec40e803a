/** The service `Watch`: tells clients what happens to keys, from now on or from a past revision. */
import { etcdError } from '../../../etcd/errors.ts';
import type { ResponseHeader, WatchRequest } from '../../../etcd/gen/rpc.ts';
import { type Route, type StreamingCall, stream } from '../../../etcd/routes.ts';
import { maxMessageBytesOf, type RequestLimits } from '../../../etcd/validate.ts';
import { servedWatch, type WatchAnswer } from '../../../etcd/watch-response.ts';
import type { MemberDriver } from '../../run/member-driver.ts';
import type { KeyValues } from '../../state/kv.ts';
import { headersOf } from '../answer-headers.ts';
import type { Access } from '../user-access.ts';
import { WatchHub } from './watch-hub.ts';
import { type EventCounters, WatchStream } from './watch-stream.ts';

/** The shortest interval, as in etcd. */
const MIN_PROGRESS_MS = 100;

export interface WatchesOptions {
  readonly keyValues: Pick<KeyValues, 'store' | 'users'>;
  readonly driver: Pick<MemberDriver, 'clusterId' | 'memberId' | 'term'>;
  readonly access: Access;
  /** How often a watch is told how far it is, if its client asks for that. */
  readonly watchProgressMs: number;
  readonly limits: RequestLimits;
}

export class Watches {
  readonly routes: readonly Route[];
  readonly #options: WatchesOptions;
  readonly hub: WatchHub;
  readonly #headers: (revision: number) => ResponseHeader;
  readonly #events: EventCounters = { sent: 0, pending: 0 };
  readonly #open = new Map<StreamingCall<WatchRequest, WatchAnswer>, WatchStream>();
  /** The users by which the open watches were last checked. Turning authentication on raises no revision. */
  #checked = { revision: 0, isEnabled: false };

  constructor(options: WatchesOptions) {
    const { keyValues, driver } = options;
    this.#options = options;
    this.hub = new WatchHub(() => keyValues.store);
    this.#headers = headersOf(driver);
    this.routes = [stream(servedWatch, (call) => this.#serve(call))];
  }

  get streams(): number {
    return this.#open.size;
  }

  get watchers(): number {
    return this.hub.watchers;
  }

  get slowWatchers(): number {
    return this.hub.slowWatchers;
  }

  get eventsSent(): number {
    return this.#events.sent;
  }

  get pendingEvents(): number {
    return this.#events.pending;
  }

  /** Entries were applied, or a snapshot was installed. */
  onApplied(): void {
    const { revision, isEnabled } = this.#options.keyValues.users;
    // First, so that no watch is told of a change after the one that took its right.
    if (revision !== this.#checked.revision || isEnabled !== this.#checked.isEnabled) {
      this.#checked = { revision, isEnabled };
      for (const watches of this.#open.values()) watches.recheck();
    }
    this.hub.onApplied();
  }

  /** Whether a stream has a watch with `lastingWatchId`. */
  get hasLasting(): boolean {
    return this.#open.values().some(({ isLasting }) => isLasting);
  }

  /** Ends all other streams. Clients go on at another member, from where they were. */
  stop(): void {
    if (!this.hasLasting) this.hub.stop();
    for (const [call, { isLasting }] of this.#open) if (!isLasting) call.end(etcdError('ETCD_STOPPED'));
  }

  #serve(call: StreamingCall<WatchRequest, WatchAnswer>): void {
    const { access, keyValues, limits, watchProgressMs } = this.#options;
    const watches = new WatchStream({
      hub: this.hub,
      call,
      header: this.#headers,
      progressMs: Math.max(MIN_PROGRESS_MS, watchProgressMs),
      counters: this.#events,
      maxBytes: maxMessageBytesOf(limits),
      expectRead(range, user) {
        // A watch outlives its token, which expires, or ends with any change of the users.
        const identity =
          user === undefined ? access.identify(call.caller) : { user, revision: keyValues.users.revision };
        access.expectRead(identity, range);
        return identity?.user;
      },
    });
    this.#open.set(call, watches);
    call.listen({
      onRequest: (request) => watches.onRequest(request),
      onHalfClose: () => watches.onHalfClose(),
      onDrain: () => watches.onDrain(),
      onEnd: () => {
        this.#open.delete(call);
        watches.onEnd();
      },
    });
  }
}
