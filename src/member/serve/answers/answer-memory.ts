/**
 * Lets large answers wait for memory. Values are on the disk, so a few lists together, or even one, can be larger than
 * the member's memory limit.
 */
import { totalmem } from 'node:os';
import { collectGarbage } from '../../../base/release-memory.ts';
import { EtcdError } from '../../../etcd/errors.ts';
import type { Caller } from '../../../etcd/routes.ts';
import { clientGone } from '../../../etcd/server-streaming.ts';
import { status } from '../../../etcd/status.ts';
import { defaultMaxUnreadBytes } from '../../../etcd/unread.ts';

const MIB = 1 << 20;
/** Answers up to this size wait only for their own connection. */
const SMALL_BYTES = MIB / 4;
/** A member that is short of memory still makes answers up to this size, one at a time. */
const NEVER_REFUSED_BYTES = 8 * MIB;
/** How much of its limit the member may use with several answers, and with a single one. Writes need the rest. */
const share = { together: 0.7, alone: 0.9 } as const;
/** How long other answers wait for a client to read its own. */
const READ_WITHIN_MS = 10_000;
/** V8 frees the memory of buffers in another thread, shortly after a collection. */
const FREED_WITHIN_MS = 100;

export interface MemoryGauge {
  limit(): number;
  used(): number;
  /** The part of `used` that is in buffers, which may be garbage. */
  inBuffers(): number;
  collect(): void;
}

let limitBytes: number | undefined;
const thisProcess: MemoryGauge = {
  limit: () => (limitBytes ??= Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem())),
  used: () => process.memoryUsage.rss(),
  inBuffers: () => process.memoryUsage().arrayBuffers,
  collect: collectGarbage,
};

export interface AnswerReservation {
  /** The answer is whole, and waits for its client. */
  onMade(): void;
  release(): void;
}

interface Request extends PromiseWithResolvers<AnswerReservation> {
  readonly bytes: number;
  readonly caller: Caller;
}

export function expectWaiting(caller: Caller): void {
  if (caller.isGone) throw clientGone();
}

export class AnswerMemory {
  readonly #gauge: MemoryGauge;
  readonly #waiting = new Set<Request>();
  /** Answers whose memory the gauge does not show in full yet. */
  readonly #making = new Set<Request>();
  /** Answers that will soon give their memory back. */
  readonly #passing = new Set<Request>();
  readonly #bytesByConnection = new WeakMap<object, number>();
  /** A collection stalls the member, so it is tried only once after an answer. */
  #garbage: 'likely' | 'leaving' | 'none' = 'likely';

  constructor(gauge = thisProcess) {
    this.#gauge = gauge;
  }

  /** How much a stream should read at a time. The more it is, the more values share a read. */
  get batchBytes(): number {
    const freeBytes = share.together * this.#gauge.limit() - this.#gauge.used();
    return Math.max(2 * MIB, Math.min(64 * MIB, freeBytes / 4));
  }

  /** Rejects if the client has gone meanwhile, or if the answer does not fit even alone. */
  reserve(bytes: number, caller: Caller): Promise<AnswerReservation> {
    const request = { bytes, caller, ...Promise.withResolvers<AnswerReservation>() };
    if (!this.#decide(request)) this.#waiting.add(request);
    return request.promise;
  }

  #decideAll(): void {
    for (const request of this.#waiting) if (this.#decide(request)) this.#waiting.delete(request);
  }

  /** False: the request waits. */
  #decide(request: Request): boolean {
    const verdict = this.#judge(request);
    if (verdict === 'admit') request.resolve(this.#admit(request));
    else if (verdict !== 'wait') request.reject(verdict);
    return verdict !== 'wait';
  }

  #judge({ bytes, caller }: Request): 'admit' | 'wait' | EtcdError {
    if (caller.isGone) return clientGone();
    if ((this.#bytesByConnection.get(caller.connection ?? caller) ?? 0) >= defaultMaxUnreadBytes) return 'wait';
    if (bytes <= SMALL_BYTES) return 'admit';
    const limit = this.#gauge.limit();
    const needed = [...this.#making].reduce((sum, other) => sum + other.bytes, this.#gauge.used() + bytes);
    if (needed <= share.together * limit) return 'admit';
    if (this.#passing.size > 0 || this.#garbage === 'leaving') return 'wait';
    if (needed <= share.alone * limit || bytes <= NEVER_REFUSED_BYTES) return 'admit';
    if (this.#garbage === 'none' || needed - this.#gauge.inBuffers() > share.alone * limit)
      return tooLarge(bytes, limit);
    this.#garbage = 'leaving';
    this.#gauge.collect();
    setTimeout(() => {
      this.#garbage = 'none';
      this.#decideAll();
    }, FREED_WITHIN_MS);
    return 'wait';
  }

  #admit(request: Request): AnswerReservation {
    const { bytes, caller } = request;
    const connection = caller.connection ?? caller;
    const count = (more: number) =>
      this.#bytesByConnection.set(connection, (this.#bytesByConnection.get(connection) ?? 0) + more);
    const stopWaitingForIt = (): void => {
      this.#passing.delete(request);
      this.#decideAll();
    };
    let timer: NodeJS.Timeout | undefined;
    count(bytes);
    if (bytes > SMALL_BYTES) for (const set of [this.#making, this.#passing]) set.add(request);
    return {
      onMade: () => {
        if (this.#making.delete(request)) timer = setTimeout(stopWaitingForIt, READ_WITHIN_MS).unref();
      },
      release: () => {
        clearTimeout(timer);
        count(-bytes);
        this.#making.delete(request);
        if (bytes > SMALL_BYTES && this.#garbage === 'none') this.#garbage = 'likely';
        // The caller still refers to the answer, so a collection could not free it yet.
        setImmediate(stopWaitingForIt);
      },
    };
  }
}

const tooLarge = (bytes: number, limit: number): EtcdError =>
  new EtcdError(
    'ETCD_ANSWER_TOO_LARGE',
    status.RESOURCE_EXHAUSTED,
    `raftsman: the request was performed, but its answer of ${Math.ceil(bytes / MIB)} MiB does not fit into what is left of the member's ${Math.round(limit / MIB)} MiB of memory: ask for fewer keys at a time, or raise the memory limit`,
  );
