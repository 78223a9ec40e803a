/**
 * The leader's clock. The leader alone knows how long a lease still lives. It keeps leases alive, and ends them through
 * the log.
 *
 * No lease ends early. A leader begins only when it has applied an entry of its own term, so that it knows all leases.
 * It gives each its whole time again (or what its last checkpoint left), and an election timeout more: that is as much
 * as the leader before it can have promised without a quorum. What a deposed leader still decides does not count
 * (`leaseExpire` in kv.ts).
 *
 * While the alarm `CORRUPT` is active, no lease ends. Afterwards each has its whole time again.
 */

import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { Lease } from '../../mvcc/leases.ts';
import type { LeaseId } from '../../mvcc/types.ts';
import type { MemberDriver } from '../../run/member-driver.ts';
import type { ExpiredLeases, KeyValues } from '../../state/kv.ts';
import type { LeaseCounters } from './lease-counters.ts';
import { Ends } from './lease-ends.ts';

export const noSuchLease = -1;

/** What only the leader can answer: how long a lease lives once it is renewed, or how long it has left. */
export interface LeaseQuestion {
  readonly kind: 'renew' | 'left';
  readonly id: LeaseId;
  /** Seconds, or `noSuchLease`; undefined: this member does not lead (any more). Called once. */
  readonly answer: (seconds: number | undefined) => void;
}

export interface LessorOptions {
  readonly keyValues: Pick<KeyValues, 'store' | 'alarms' | 'appliedIndex' | 'appliedTerm' | 'propose'>;
  readonly driver: Pick<MemberDriver, 'memberId' | 'leaderId' | 'term' | 'commitIndex' | 'linearize' | 'propose'>;
  readonly clock: Clock;
  readonly counters: LeaseCounters;
  readonly log: Log;
  readonly electionMs: number;
  /** How often the remaining time of a long lease is written to the log; undefined: never. */
  readonly checkpointMs: number | undefined;
}

interface Checkpoint {
  readonly left: Readonly<Record<LeaseId, number>>;
}

/** The most leases, and keys, that one entry ends. So clients' writes have their turn in between. */
const MAX_LEASES = 100;
const MAX_KEYS = 1000;
const MAX_CHECKPOINTS = 1000;
const retryMs = 500;
/** Timers cannot wait for much longer than three weeks. */
const longestWaitMs = 3_600_000;

export class Lessor {
  readonly #options: LessorOptions;
  /** The term in which this member's clock counts. */
  #term: number | undefined;
  #ends = new Ends();
  /** When the remaining time of each lease is written to the log next. */
  #checkpoints = new Ends();
  /** Requests to renew a lease that has ended but is not deleted yet. */
  readonly #late = new Map<LeaseId, LeaseQuestion[]>();
  /** A quorum confirmed after this moment that this member led. */
  #confirmedAt = Number.NEGATIVE_INFINITY;
  #isWriting = false;
  #wakesAt = Number.POSITIVE_INFINITY;
  #cancelWake = (): void => {};

  constructor(options: LessorOptions) {
    this.#options = options;
  }

  /** Call when entries were applied, and when leader or term have changed. */
  onChange(): void {
    const { driver, keyValues } = this.#options;
    const term = driver.term();
    if (term === this.#term && driver.leaderId() === driver.memberId) return;
    this.#resign();
    if (driver.leaderId() === driver.memberId && keyValues.appliedTerm === term) this.#begin(term);
  }

  /** A lease was granted or has ended; undefined: any lease may have changed. */
  onLease(id: LeaseId | undefined): void {
    const { keyValues, clock, counters } = this.#options;
    if (id === undefined) {
      this.#resign();
      return;
    }
    const lease = keyValues.store.leases.get(id);
    if (lease !== undefined) {
      counters.onGranted(lease.ttl);
      if (this.#term !== undefined) this.#keep(lease, clock.monotonic() + lease.ttl * 1000);
      return;
    }
    counters.revoked++;
    this.#ends.delete(id);
    this.#checkpoints.delete(id);
    const late = this.#late.get(id);
    if (late === undefined) return;
    this.#late.delete(id);
    for (const { answer } of late) answer(noSuchLease);
  }

  /** Answers each question once it is certain that the next leader will keep to the answer. */
  async take(questions: readonly LeaseQuestion[]): Promise<void> {
    const leads = this.#isSureOf(questions) || (await this.#confirm());
    for (const question of questions) {
      if (leads && this.#counts) this.#answer(question);
      else question.answer(undefined);
    }
  }

  /** When a lease ends, for the list of leases; undefined on members that do not lead. */
  endOf(id: LeaseId): number | undefined {
    return this.#ends.get(id);
  }

  stop(): void {
    this.#resign();
  }

  get #counts(): boolean {
    const { driver } = this.#options;
    return this.#term !== undefined && driver.term() === this.#term && driver.leaderId() === driver.memberId;
  }

  get #isShut(): boolean {
    return this.#options.keyValues.alarms.isShut;
  }

  #begin(term: number): void {
    const { keyValues, clock, electionMs, log } = this.#options;
    this.#term = term;
    const from = clock.monotonic() + electionMs;
    for (const lease of keyValues.store.leases.values()) {
      this.#keep(lease, from + (lease.remaining > 0 ? lease.remaining : lease.ttl) * 1000);
    }
    if (this.#ends.size > 0)
      log.info('this member counts the time of all leases now, which begins again', { leases: this.#ends.size, term });
  }

  #resign(): void {
    if (this.#term === undefined) return;
    this.#term = undefined;
    this.#ends = new Ends();
    this.#checkpoints = new Ends();
    this.#cancelWake();
    this.#wakesAt = Number.POSITIVE_INFINITY;
    const late = [...this.#late.values()].flat();
    this.#late.clear();
    for (const { answer } of late) answer(undefined);
  }

  #keep(lease: Lease, end: number): void {
    this.#ends.set(lease.id, end);
    this.#planCheckpoint(lease.id, end);
    this.#wakeAt(end);
  }

  /**
   * The next leader is elected only after a quorum last confirmed this one, and gives leases an election timeout more.
   * So this leader can keep what it promises within an election timeout of that confirmation. Only a lease that is
   * unknown here may have been granted under another leader already.
   */
  #isSureOf(questions: readonly LeaseQuestion[]): boolean {
    const { keyValues, driver } = this.#options;
    if (!this.#isConfirmed() || keyValues.appliedIndex < driver.commitIndex()) return false;
    return questions.every(({ id }) => this.#ends.get(id) !== undefined);
  }

  #isConfirmed(): boolean {
    const { clock, electionMs } = this.#options;
    return clock.monotonic() - this.#confirmedAt <= electionMs;
  }

  async #confirm(): Promise<boolean> {
    const { driver, clock } = this.#options;
    try {
      do {
        const startedAt = clock.monotonic();
        await driver.linearize();
        this.#confirmedAt = startedAt;
      } while (!this.#isConfirmed());
      return true;
    } catch {
      return false;
    }
  }

  #answer(question: LeaseQuestion): void {
    const { keyValues, clock } = this.#options;
    const { id, kind, answer } = question;
    const lease = keyValues.store.leases.get(id);
    const end = this.#ends.get(id);
    if (lease === undefined || end === undefined) {
      answer(noSuchLease);
      return;
    }
    const left = end - clock.monotonic();
    if (kind === 'left') {
      answer(Math.max(0, Math.floor(left / 1000)));
    } else if (left <= 0 && !this.#isShut) {
      const late = this.#late.get(id);
      if (late === undefined) this.#late.set(id, [question]);
      else late.push(question);
    } else if (lease.remaining > 0) {
      void this.#forgetCheckpoint(question);
    } else {
      this.#renew(lease, answer);
    }
  }

  #renew(lease: Lease, answer: LeaseQuestion['answer']): void {
    const { clock, counters } = this.#options;
    const end = clock.monotonic() + lease.ttl * 1000;
    counters.renewed++;
    this.#ends.set(lease.id, end);
    this.#planCheckpoint(lease.id, end);
    answer(lease.ttl);
  }

  /** Clears the last checkpoint: the next leader would go by it, and end the lease early. */
  async #forgetCheckpoint(question: LeaseQuestion): Promise<void> {
    if ((await this.#write('leaseCheckpoint', { left: { [question.id]: 0 } })) && this.#counts) this.#answer(question);
    else question.answer(undefined);
  }

  #planCheckpoint(id: LeaseId, end: number): void {
    const { clock, checkpointMs } = this.#options;
    if (checkpointMs === undefined || this.#checkpoints.get(id) !== undefined) return;
    if (end - clock.monotonic() <= checkpointMs) return;
    const at = clock.monotonic() + checkpointMs;
    this.#checkpoints.set(id, at);
    this.#wakeAt(at);
  }

  #wakeAt(at: number): void {
    if (this.#isWriting || at >= this.#wakesAt) return;
    const { clock } = this.#options;
    this.#cancelWake();
    this.#wakesAt = at;
    const wait = Math.min(Math.max(1, Math.ceil(at - clock.monotonic())), longestWaitMs);
    this.#cancelWake = clock.after(wait, () => {
      this.#wakesAt = Number.POSITIVE_INFINITY;
      void this.#wake();
    });
  }

  /** Writes one entry at a time, so that clients' writes come in between. */
  async #wake(): Promise<void> {
    this.#isWriting = true;
    let isWritten: boolean | undefined = true;
    while (isWritten === true && this.#counts && !this.#isShut)
      isWritten = await (this.#endSome() ?? this.#checkpointSome());
    this.#isWriting = false;
    // When the alarm ends, every lease gets its whole time again.
    if (!this.#counts || this.#isShut) return;
    const pause = isWritten === false ? this.#options.clock.monotonic() + retryMs : 0;
    const next = Math.min(
      this.#ends.next ?? Number.POSITIVE_INFINITY,
      this.#checkpoints.next ?? Number.POSITIVE_INFINITY,
    );
    if (next < Number.POSITIVE_INFINITY) this.#wakeAt(Math.max(next, pause));
  }

  /** Undefined: no lease has ended. */
  #endSome(): Promise<boolean> | undefined {
    const { keyValues, clock, counters } = this.#options;
    const due = this.#ends.due(clock.monotonic(), MAX_LEASES);
    let keys = 0;
    const ids = due.filter((id, n) => {
      keys += keyValues.store.leases.get(id)?.keys.size ?? 0;
      return n === 0 || keys <= MAX_KEYS;
    });
    if (ids.length === 0) return undefined;
    return this.#write('leaseExpire', { term: this.#term!, ids }).then((isWritten) => {
      counters.expired += ids.filter((id) => !keyValues.store.leases.has(id)).length;
      return isWritten;
    });
  }

  /** Undefined: there is nothing to write yet. */
  #checkpointSome(): Promise<boolean> | undefined {
    const { keyValues, clock } = this.#options;
    const now = clock.monotonic();
    const ids = this.#checkpoints.due(now, MAX_CHECKPOINTS);
    if (ids.length === 0) return undefined;
    const left: Record<LeaseId, number> = {};
    for (const id of ids) {
      const end = this.#ends.get(id)!;
      this.#checkpoints.delete(id);
      this.#planCheckpoint(id, end);
      const seconds = Math.ceil((end - now) / 1000);
      if (seconds > 0 && seconds < (keyValues.store.leases.get(id)?.ttl ?? 0)) left[id] = seconds;
    }
    return this.#write('leaseCheckpoint', { left });
  }

  async #write(...[kind, request]: ['leaseExpire', ExpiredLeases] | ['leaseCheckpoint', Checkpoint]): Promise<boolean> {
    const { keyValues, driver, log } = this.#options;
    try {
      const bytes = Buffer.from(JSON.stringify(request));
      if (kind === 'leaseExpire') await keyValues.propose(driver, kind, request, bytes);
      else await keyValues.propose(driver, kind, request, bytes);
      return true;
    } catch (error) {
      log.warn('could not end leases or record their remaining time; trying again', { error });
      return false;
    }
  }
}
