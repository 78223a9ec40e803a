/**
 * Proposals under way on this member: from the moment they are handed to Raft until their entry is applied here, is
 * certain to be lost, or no caller waits for it any more. A proposal that is certainly not in the log is proposed
 * again, unseen by the client. One that may be in the log never is.
 *
 * A leader accepts a forwarded proposal only in the term in which it was sent (see Driver.receive). So once an entry of
 * a later term is applied here, a proposal that was sent in an earlier term can no longer be applied: all committed
 * entries of the earlier term come before that entry. The key-value state knows whether the proposal was applied.
 */
import { type EtcdError, etcdError } from '../../etcd/errors.ts';
import type { DropReason, Index, Term } from '../raft/types.ts';
import type { ProposedChange } from '../state/proposer.ts';

/** Proposals, and their bytes, that may be under way. New ones beyond that are refused. */
const maxProposals = 50_000;
const maxBytes = 128 << 20;

/** An entry's data, or a change of the configuration. */
export type Payload = Uint8Array | ProposedChange;

interface Waiting {
  readonly payload: Payload;
  readonly lost: (error: EtcdError) => void;
  readonly awaited: () => boolean;
  readonly deadline: number;
  id: number;
  /** The term in which it was appended, or sent to the leader; undefined until then. */
  term: Term | undefined;
  /** An installed snapshot may contain it, so only the deadline ends the wait. */
  unknown: boolean;
  /** The last time, the leader refused it because too many bytes were uncommitted. */
  crowdedOut: boolean;
  /** Where the entry is, once that is known. */
  index: Index | undefined;
}

export interface ProposalsOptions {
  readonly step: (id: number, payload: Payload) => void;
  readonly hasLeader: () => boolean;
  readonly now: () => number;
  /** How long a proposal may take, in milliseconds. */
  readonly timeoutMs: number;
  /** Ids count up from here. Default: 0. */
  readonly firstId?: number;
}

export class Proposals {
  readonly #options: ProposalsOptions;
  readonly #byId = new Map<number, Waiting>();
  readonly #byIndex = new Map<Index, Waiting>();
  /** Certainly in no log: to be proposed again when there is a leader. */
  #again: Waiting[] = [];
  #bytes = 0;
  #appliedTerm: Term | undefined;
  #lastId: number;
  #failed = 0;

  constructor(options: ProposalsOptions) {
    this.#options = options;
    this.#lastId = options.firstId ?? 0;
  }

  get count(): number {
    return this.#byId.size + this.#again.length;
  }

  /** Given up since the member started. */
  get failed(): number {
    return this.#failed;
  }

  /**
   * `awaited` returns whether a caller still waits for the entry; none does once this member has applied it. This class
   * cannot always know that by itself: a leader may append the entry, send it to its followers, and end before it has
   * told the entry's index.
   */
  propose(payload: Payload, lost: (error: EtcdError) => void, awaited: () => boolean): void {
    const bytes = sizeOf(payload);
    if (this.count >= maxProposals || this.#bytes + bytes > maxBytes) throw etcdError('ETCD_TOO_MANY_REQUESTS');
    this.#bytes += bytes;
    const deadline = this.#options.now() + this.#options.timeoutMs;
    this.#hand({
      payload,
      lost,
      awaited,
      deadline,
      id: 0,
      term: undefined,
      unknown: false,
      crowdedOut: false,
      index: undefined,
    });
  }

  /** These proposals were sent to the leader of this term. */
  onForwarded(ids: readonly number[], term: Term): void {
    for (const id of ids) {
      const waiting = this.#byId.get(id);
      if (waiting) waiting.term = term;
    }
  }

  onAccepted(ids: readonly number[], term: Term, firstIndex: Index, applied: Index): void {
    ids.forEach((id, i) => {
      const waiting = this.#byId.get(id);
      const index = (firstIndex + i) as Index;
      // Applied already: it was either answered or lost, and only the deadline can tell which.
      if (!waiting || index <= applied) return;
      waiting.index = index;
      waiting.term = term;
      this.#byIndex.set(index, waiting);
    });
  }

  onDropped(ids: readonly number[], reason: DropReason): void {
    for (const id of ids) {
      const waiting = this.#byId.get(id);
      if (!waiting) continue;
      const final = finalError(reason);
      if (final === undefined) {
        waiting.crowdedOut = reason === 'tooManyUncommitted';
        this.#lost(waiting);
      } else {
        this.#byId.delete(id);
        this.#giveUp(waiting, final);
      }
    }
    if (reason === 'notLeader') this.retry();
  }

  /** Proposes again what was lost. Call this when a leader is known, and from time to time. */
  retry(): void {
    if (this.#again.length === 0 || !this.#options.hasLeader()) return;
    const again = this.#again;
    this.#again = [];
    for (const waiting of again) {
      if (waiting.awaited()) this.#hand(waiting);
      else this.#bytes -= sizeOf(waiting.payload);
    }
  }

  /** The entry at this position was applied. */
  onApplied(index: Index, term: Term): void {
    const waiting = this.#byIndex.size > 0 ? this.#byIndex.get(index) : undefined;
    if (waiting?.term === term) {
      this.#byIndex.delete(index);
      this.#byId.delete(waiting.id);
      this.#bytes -= sizeOf(waiting.payload);
    } else if (waiting) {
      this.#lost(waiting);
    }
    if (term === this.#appliedTerm) return;
    this.#appliedTerm = term;
    for (const waiter of this.#byId.values()) {
      if (waiter.term !== undefined && waiter.term < term && !waiter.unknown) this.#lost(waiter);
    }
    this.retry();
  }

  /** A snapshot has replaced the log. It may contain proposals that were appended. */
  onInstalled(): void {
    this.#byIndex.clear();
    for (const waiting of this.#byId.values()) waiting.unknown = waiting.term !== undefined;
  }

  /**
   * Gives up proposals that have waited too long (GR-20). Only `ETCD_NO_LEADER` and `ETCD_TOO_MANY_REQUESTS` mean that
   * the entry is not in the log. After a timeout, it may be.
   */
  expire(): void {
    const now = this.#options.now();
    const error = ({ term, crowdedOut }: Waiting): EtcdError => {
      if (term === undefined && crowdedOut) return etcdError('ETCD_TOO_MANY_REQUESTS');
      if (this.#options.hasLeader()) return etcdError('ETCD_TIMEOUT');
      return etcdError(term === undefined ? 'ETCD_NO_LEADER' : 'ETCD_TIMEOUT_LEADER_LOST');
    };
    for (const waiting of this.#byId.values()) {
      if (waiting.deadline > now) continue;
      this.#byId.delete(waiting.id);
      if (waiting.index !== undefined) this.#byIndex.delete(waiting.index);
      this.#giveUp(waiting, error(waiting));
    }
    const late = this.#again.filter(({ deadline }) => deadline <= now);
    if (late.length === 0) return;
    this.#again = this.#again.filter(({ deadline }) => deadline > now);
    for (const waiting of late) this.#giveUp(waiting, error(waiting));
  }

  /** The member stops. */
  failAll(error: EtcdError): void {
    const all = [...this.#byId.values(), ...this.#again];
    this.#byId.clear();
    this.#byIndex.clear();
    this.#again = [];
    for (const waiting of all) this.#giveUp(waiting, error);
  }

  #lost(waiting: Waiting): void {
    this.#byId.delete(waiting.id);
    if (waiting.index !== undefined) this.#byIndex.delete(waiting.index);
    waiting.term = undefined;
    this.#again.push(waiting);
  }

  #hand(waiting: Waiting): void {
    waiting.index = undefined;
    waiting.term = undefined;
    waiting.crowdedOut = false;
    waiting.id = ++this.#lastId;
    this.#byId.set(waiting.id, waiting);
    this.#options.step(waiting.id, waiting.payload);
  }

  #giveUp(waiting: Waiting, error: EtcdError): void {
    this.#bytes -= sizeOf(waiting.payload);
    this.#failed++;
    waiting.lost(error);
  }
}

const sizeOf = (payload: Payload): number => ('change' in payload ? payload.context.length : payload.length);

/**
 * The error for a reason that ends a proposal before its deadline. Undefined for reasons after which it is proposed
 * again.
 */
function finalError(reason: DropReason): EtcdError | undefined {
  switch (reason) {
    case 'learnerBehind':
      return etcdError('ETCD_LEARNER_NOT_READY');
    case 'changePending':
      return etcdError('ETCD_CHANGE_PENDING');
    case 'changeInvalid':
      return etcdError('ETCD_CHANGE_OVERTAKEN');
    case 'noLeader':
    case 'notLeader':
    case 'tooManyUncommitted':
    case 'transferring':
    case 'termNotCommitted':
      return undefined;
  }
}
