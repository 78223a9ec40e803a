/** One client's stream of watches: its requests and their answers, in etcd's order and words. */
import { EtcdError, etcdError } from '../../../etcd/errors.ts';
import type { ResponseHeader, WatchCreateRequest, WatchRequest } from '../../../etcd/gen/rpc.ts';
import { lastingWatchId } from '../../../etcd/ids.ts';
import type { CallListener, StreamingCall } from '../../../etcd/routes.ts';
import { status } from '../../../etcd/status.ts';
import type { WatchAnswer } from '../../../etcd/watch-response.ts';
import type { KeyRange } from '../../mvcc/types.ts';
import { rangeOf } from '../../state/kv-messages.ts';
import { type Events, fragmentsOf } from './watch-events.ts';
import type { WatchHub } from './watch-hub.ts';
import { type Reader, Watcher } from './watcher.ts';

/** The id in an answer that concerns no watch, or the whole stream. */
const noWatch = '-1';
/**
 * How much may be on its way to a client before it is sent no more. When half of it has left, the history is read for
 * its watches.
 */
const usualWindowBytes = 131_072;
/** About what an answer takes beside its events. */
const answerBytes = 64;

const noEvents: Events = { count: 0, bytes: new Uint8Array(0) };
/** The fields of most answers. */
const plain = { watchId: '0', created: false, canceled: false, compactRevision: 0, cancelReason: '', fragment: false };

/** Counts the events of all streams. */
export interface EventCounters {
  sent: number;
  /** Given to a stream, and not sent yet. */
  pending: number;
}

export interface WatchStreamOptions {
  readonly hub: WatchHub;
  readonly call: StreamingCall<WatchRequest, WatchAnswer>;
  readonly header: (revision: number) => ResponseHeader;
  /**
   * Returns the user who reads, or throws the `EtcdError` that says why that one may not read these keys.
   * Without `user`, it is the one whom the call names. Undefined while authentication is off.
   */
  readonly expectRead: (range: KeyRange, user?: string) => string | undefined;
  /** How often a watch is told how far it is while nothing happens, if its client asked for that. */
  readonly progressMs: number;
  readonly counters: EventCounters;
  /** The most bytes in one answer, if the client accepts fragments. */
  readonly maxBytes: number;
  readonly windowBytes?: number;
}

export class WatchStream implements Reader, CallListener<WatchRequest> {
  readonly #options: WatchStreamOptions;
  readonly #hub: WatchHub;
  readonly #watchers = new Map<string, Watcher>();
  readonly #held = new Set<Watcher>();
  readonly #windowBytes: number;
  #nextId = 0;
  /** The newest revision of which the client was told. */
  #latest = 0;
  /** Answers to be sent at the end of this turn, and the number of events in them. */
  #answers: WatchAnswer[] = [];
  #eventCount = 0;
  #unsentBytes = 0;
  /** Reads from the disk that those answers wait for. */
  #fillings: Promise<void>[] = [];
  /** The newest answers that wait for the disk. Later ones must not pass them. */
  #delayed: Promise<void> | undefined;
  #progressTimer: NodeJS.Timeout | undefined;
  /** The client has asked how far all of its watches are. */
  #isAsked = false;
  /** Watches that are to be told how far they are. */
  #due: readonly Watcher[] = [];
  isReady = true;

  constructor(options: WatchStreamOptions) {
    this.#options = options;
    this.#hub = options.hub;
    this.#windowBytes = options.windowBytes ?? usualWindowBytes;
  }

  get isLasting(): boolean {
    return this.#watchers.has(lastingWatchId);
  }

  onRequest({ requestUnion }: WatchRequest): void {
    switch (requestUnion?.$case) {
      case 'createRequest':
        this.#create(requestUnion.value);
        break;
      case 'cancelRequest':
        this.#cancel(requestUnion.value.watchId);
        break;
      case 'progressRequest':
        this.#isAsked = true;
        this.#hub.ask(this);
        break;
      case undefined:
        // etcd ignores requests that it does not know, too.
        break;
    }
  }

  /** The client asks for nothing more, but goes on listening. */
  onHalfClose(): void {}

  /** Not needed: what has left is counted in bytes, not in messages. */
  onDrain(): void {}

  onEnd(): void {
    clearInterval(this.#progressTimer);
    this.#hub.forget(this);
    for (const watcher of this.#watchers.values()) this.#hub.remove(watcher);
    this.#watchers.clear();
    this.#held.clear();
  }

  /** Ends the watches whose users may no longer read their keys. */
  recheck(): void {
    for (const watcher of this.#watchers.values()) {
      const { user = watcher.user, refusal } = this.#authorize(watcher.range, watcher.user);
      watcher.user = user;
      if (refusal !== undefined && watcher.state !== 'over') this.#cancel(watcher.id, refusal);
    }
  }

  hold(watcher: Watcher): void {
    this.#held.add(watcher);
  }

  tell(watcher: Watcher, events: Events, revision: number): void {
    watcher.isQuiet = false;
    if (events.filling) this.#fillings.push(events.filling);
    const parts = watcher.isFragmented ? fragmentsOf(events, this.#options.maxBytes - answerBytes) : [events];
    for (const [n, part] of parts.entries()) {
      this.#send(revision, { watchId: watcher.id, fragment: n < parts.length - 1 }, part);
    }
  }

  tellCompacted(watcher: Watcher, compactRevision: number): void {
    this.#send(0, { watchId: watcher.id, canceled: true, compactRevision });
  }

  onUpToDate(revision: number): boolean {
    // The client was told of a newer revision already. Its watches will be up to date with that in a moment.
    if (revision < this.#latest) return false;
    for (const { id, state, startRevision } of this.#due) {
      if (state === 'current' && startRevision <= revision) this.#send(revision, { watchId: id });
    }
    this.#due = [];
    if (this.#isAsked) this.#isAsked = !this.#answerProgress(revision);
    return !this.#isAsked;
  }

  /** One answer for all watches. False: some are not up to date yet. */
  #answerProgress(revision: number): boolean {
    let isWatching = false;
    for (const { state, startRevision } of this.#watchers.values()) {
      if (state === 'over') continue;
      // etcd does not answer in this case, nor if there is no watch.
      if (startRevision > revision) return true;
      if (state !== 'current') return false;
      isWatching = true;
    }
    if (isWatching) this.#send(revision, { watchId: noWatch });
    return true;
  }

  #send(revision: number, answer: Partial<WatchAnswer>, { count, bytes: events } = noEvents): void {
    const { call, header } = this.#options;
    this.#latest = Math.max(this.#latest, revision);
    this.#unsentBytes += answerBytes + events.length;
    // The answers of one turn are sent together.
    if (this.#answers.length === 0) queueMicrotask(() => this.#flush());
    this.#answers.push({ ...plain, header: header(revision), events, ...answer });
    this.#eventCount += count;
    if (!this.isReady || this.#unsentBytes < this.#windowBytes) return;
    this.isReady = false;
    // A client that does not read could otherwise ask for answers without end.
    call.pause?.();
  }

  #flush(): void {
    const { call, counters } = this.#options;
    const answers = this.#answers;
    const bytes = answers.reduce((sum, { events }) => sum + answerBytes + events.length, 0);
    const count = this.#eventCount;
    this.#answers = [];
    this.#eventCount = 0;
    counters.pending += count;
    const onSent = (): void => {
      counters.pending -= count;
      counters.sent += count;
      this.#onSent(bytes);
    };
    if (this.#delayed === undefined && this.#fillings.length === 0) {
      this.#write(answers, onSent);
      return;
    }
    const delayed = Promise.all([this.#delayed, ...this.#fillings.splice(0)]).then(() => {
      if (this.#delayed === delayed) this.#delayed = undefined;
      this.#write(answers, onSent);
    });
    this.#delayed = delayed;
    delayed.catch((error: unknown) => call.end(error));
  }

  #write(answers: readonly WatchAnswer[], onSent: () => void): void {
    const { call } = this.#options;
    if (answers.length > 1 && call.sendAll) {
      call.sendAll(answers, onSent);
      return;
    }
    for (const answer of answers.slice(0, -1)) call.send(answer);
    call.send(answers.at(-1)!, onSent);
  }

  #onSent(bytes: number): void {
    this.#unsentBytes -= bytes;
    if (this.isReady || this.#unsentBytes > this.#windowBytes / 2) return;
    this.isReady = true;
    this.#options.call.resume?.();
    const held = [...this.#held];
    this.#held.clear();
    for (const watcher of held) this.#hub.resume(watcher);
  }

  #create(request: WatchCreateRequest): void {
    const { revision } = this.#hub;
    const range = watchedRange(request);
    const { user, refusal: denial } = this.#authorize(range);
    const refusal = this.#refusal(request, range, denial);
    if (refusal !== undefined) {
      this.#send(revision, { watchId: noWatch, created: true, canceled: true, cancelReason: refusal });
      return;
    }
    const { startRevision, progressNotify } = request;
    const id = request.watchId === '0' ? this.#freeId() : request.watchId;
    const watcher = new Watcher(this, id, range, startRevision || revision + 1, request);
    watcher.user = user;
    this.#watchers.set(id, watcher);
    if (progressNotify) this.#progressTimer ??= this.#notifyProgress();
    this.#send(revision, { watchId: id, created: true });
    this.#hub.add(watcher);
  }

  #authorize(range: KeyRange, user?: string): { readonly user?: string | undefined; readonly refusal?: string } {
    try {
      return { user: this.#options.expectRead(range, user) };
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      // Here etcd gives the error in the form in which Go's gRPC prints it.
      return { refusal: `rpc error: code = ${goCodes[error.status] ?? 'Unknown'} desc = ${error.message}` };
    }
  }

  /** Why there can be no such watch, in etcd's words; undefined if there can. */
  #refusal({ startRevision, watchId }: WatchCreateRequest, range: KeyRange, denial?: string): string | undefined {
    if (startRevision < 0) return etcdError('ETCD_COMPACTED').message;
    if (denial !== undefined) return denial;
    if (range.kind === 'span' && range.from >= range.to) return 'mvcc: watcher range is empty';
    if (watchId !== '0' && this.#watchers.has(watchId)) return 'mvcc: duplicate watch ID provided on the WatchStream';
    return undefined;
  }

  #freeId(): string {
    while (this.#watchers.has(String(this.#nextId))) this.#nextId++;
    return String(this.#nextId++);
  }

  /** etcd sends no answer for a watch that it does not know. */
  #cancel(id: string, cancelReason = ''): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return;
    this.#watchers.delete(id);
    this.#held.delete(watcher);
    this.#hub.remove(watcher);
    this.#send(this.#hub.revision, { watchId: id, canceled: true, cancelReason });
  }

  /** Tells watches how far they are, unless they were told of changes since the last time. */
  #notifyProgress(): NodeJS.Timeout {
    const notify = (): void => {
      const wanting = [...this.#watchers.values()].filter(({ progressNotify }) => progressNotify);
      this.#due = wanting.filter(({ isQuiet }) => isQuiet);
      for (const watcher of wanting) watcher.isQuiet = true;
      if (this.#due.length > 0) this.#hub.ask(this);
    };
    // Spreads the work of streams that began together.
    return setInterval(notify, this.#options.progressMs * (1 + Math.random() / 10)).unref();
  }
}

/** The codes that a check of permissions can give. */
const goCodes: Partial<Record<status, string>> = {
  [status.PERMISSION_DENIED]: 'PermissionDenied',
  [status.UNAUTHENTICATED]: 'Unauthenticated',
  [status.INVALID_ARGUMENT]: 'InvalidArgument',
};

const smallestKey = new Uint8Array(1);

/** An empty key stands for the smallest one. */
const watchedRange = ({ key, rangeEnd }: WatchCreateRequest): KeyRange =>
  rangeOf(key.length === 0 ? smallestKey : key, rangeEnd);
