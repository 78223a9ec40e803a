/** Asks the leader what only its clock can tell, and asks again if the leader has changed meanwhile. */

import type { Clock } from '../../../base/clock.ts';
import { type EtcdError, etcdError } from '../../../etcd/errors.ts';
import type { LeaseId } from '../../mvcc/types.ts';
import type { MemberId } from '../../raft/types.ts';
import type { MemberDriver } from '../../run/member-driver.ts';
import type { LeaseQuestion } from './lessor.ts';

export interface LeaderOptions {
  readonly driver: Pick<MemberDriver, 'memberId' | 'leaderId'>;
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Called if this member leads. */
  readonly answer: (questions: readonly LeaseQuestion[]) => void;
  /** Called if another member leads. Every question is answered, by `undefined` if that member cannot be reached. */
  readonly ask: (leader: MemberId, questions: readonly LeaseQuestion[]) => void;
}

interface Pending extends LeaseQuestion {
  readonly deadline: number;
  readonly reject: (error: EtcdError) => void;
}

/** The same pause as in etcd. */
const pauseMs = 50;

export class Leader {
  readonly #options: LeaderOptions;
  /** The questions of one turn of the event loop, which are asked together. */
  #new: Pending[] = [];
  /** To be asked again. */
  #again: Pending[] = [];
  #cancelRetry: (() => void) | undefined;
  #isStopped = false;

  constructor(options: LeaderOptions) {
    this.#options = options;
  }

  /** Seconds, or `noSuchLease`. Rejects with an `EtcdError` when no leader answers in time. */
  ask(kind: LeaseQuestion['kind'], id: LeaseId): Promise<number> {
    const { clock, timeoutMs } = this.#options;
    return new Promise((resolve, reject) => {
      if (this.#isStopped) {
        reject(etcdError('ETCD_STOPPED'));
        return;
      }
      const pending: Pending = {
        kind,
        id,
        deadline: clock.monotonic() + timeoutMs,
        answer: (seconds) => {
          if (seconds === undefined) this.#park(pending);
          else resolve(seconds);
        },
        reject,
      };
      if (this.#new.push(pending) === 1) setImmediate(() => this.#hand(this.#takeNew()));
    });
  }

  /** The leader has changed, or there is none. */
  onLeader(): void {
    if (this.#options.driver.leaderId() !== undefined) this.#retry();
  }

  stop(): void {
    this.#isStopped = true;
    for (const { reject } of [...this.#takeNew(), ...this.#takeParked()]) reject(etcdError('ETCD_STOPPED'));
  }

  #takeNew(): Pending[] {
    const taken = this.#new;
    this.#new = [];
    return taken;
  }

  #takeParked(): Pending[] {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    const taken = this.#again;
    this.#again = [];
    return taken;
  }

  #hand(questions: readonly Pending[]): void {
    if (questions.length === 0) return;
    const { driver, answer, ask } = this.#options;
    const leader = driver.leaderId();
    if (leader === undefined) for (const question of questions) this.#park(question);
    else if (leader === driver.memberId) answer(questions);
    else ask(leader as MemberId, questions);
  }

  #park(question: Pending): void {
    if (this.#isStopped) {
      question.reject(etcdError('ETCD_STOPPED'));
      return;
    }
    this.#again.push(question);
    this.#cancelRetry ??= this.#options.clock.after(pauseMs, () => this.#retry());
  }

  #retry(): void {
    const { driver, clock } = this.#options;
    const now = clock.monotonic();
    const again: Pending[] = [];
    for (const question of this.#takeParked()) {
      if (question.deadline > now) again.push(question);
      else question.reject(etcdError(driver.leaderId() === undefined ? 'ETCD_NO_LEADER' : 'ETCD_TIMEOUT'));
    }
    this.#hand(again);
  }
}
