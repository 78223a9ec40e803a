/** Finds how far this machine's clock is from a server's, by the header `Date` of its answers. */
import type { Clock } from './clock.ts';

/** The header has whole seconds, so a smaller difference counts as none. */
const RESOLUTION_MS = 1_000;
/** From this difference on, people are told of it. */
export const NOTABLE_SECONDS = 5;
/** If one of three servers has a wrong clock, random answers use up this many votes about once in millions. */
const MAX_VOTES = 20;

type Readings = Pick<Clock, 'now' | 'monotonic'>;

const isNotable = (ms: number) => Math.abs(ms) >= NOTABLE_SECONDS * 1000;

export class ClockDifference {
  readonly #clock: Readings;
  #aheadMs = 0;
  /** The answers that agreed with the estimate, less those that were far from it. */
  #votes = 0;
  #isContradicted = false;
  /** The wall clock less the monotonic one, at the last answer. It changes when the clock is set. */
  #origin: number;

  constructor(clock: Readings) {
    this.#clock = clock;
    this.#origin = clock.now() - clock.monotonic();
  }

  /** How far the clock was set forward since the last answer. */
  get jumpMs(): number {
    const jumpMs = this.#clock.now() - this.#clock.monotonic() - this.#origin;
    return Math.abs(jumpMs) < RESOLUTION_MS ? 0 : jumpMs;
  }

  /** Negative if this machine is behind. */
  get aheadMs(): number {
    const aheadMs = this.#estimate();
    return Math.abs(aheadMs) < RESOLUTION_MS ? 0 : Math.round(aheadMs);
  }

  /** Whether more answers may well change the estimate by much. */
  get isUncertain(): boolean {
    return this.#isContradicted || this.#votes < MAX_VOTES / 2;
  }

  /**
   * The estimate moves only as far as this answer contradicts it, so a slow answer changes nothing. It moves far only
   * once most answers say so, since one of several servers may have a wrong clock. `sentAt`: on the monotonic clock.
   */
  note(date: string | undefined, sentAt: number): void {
    const now = this.#clock.now();
    const monotonic = this.#clock.monotonic();
    const most = now - Date.parse(date ?? '');
    if (Number.isNaN(most)) return;
    const least = most - RESOLUTION_MS - (monotonic - sentAt);
    const bounded = Math.min(most, Math.max(least, this.#estimate()));
    if (this.jumpMs !== 0) this.#votes = 0;
    this.#isContradicted = this.#votes > 0 && isNotable(bounded - this.#aheadMs);
    if (this.#isContradicted) this.#votes -= 1;
    else {
      this.#aheadMs = bounded;
      // Two clocks are seldom wrong by the same amount, so this machine's own confirms an answer.
      this.#votes = isNotable(bounded) ? Math.min(MAX_VOTES, this.#votes + 1) : MAX_VOTES;
    }
    this.#origin = now - monotonic;
  }

  /**
   * A jump forward may also mean that the machine has slept. So it counts only as far as it corrects a clock that was
   * behind.
   */
  #estimate(): number {
    return this.#aheadMs + Math.min(this.jumpMs, Math.max(0, -this.#aheadMs));
  }
}

/** Such as `120 s behind`. */
export const describeLead = (seconds: number): string =>
  `${Math.abs(seconds)} s ${seconds > 0 ? 'ahead of' : 'behind'}`;
