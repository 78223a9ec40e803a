/**
 * Asks for how long the leases were granted that changes name. It does so at once: most have ended by the time of the
 * next object.
 */
import type { Leases } from '../../archives/changes/change-object.ts';
import { Bell } from './waiting.ts';

const atOnce = 16;
/** How long an object waits for answers. Without one, a restore gives the lease a time of its own. */
const patienceMs = 1_000;

/** The leases of one object. */
export class LeaseTimes {
  readonly #ask: (id: bigint) => Promise<number | undefined>;
  readonly #named = new Set<bigint>();
  readonly #granted = new Map<bigint, number>();
  readonly #answered = new Bell();
  readonly #earlier: Leases;
  #unasked: bigint[] = [];
  #asking = 0;

  /**
   * `before`: those of the object before, for leases that have ended since. An ID may be used again, so they are asked
   * for all the same.
   */
  constructor(ask: (id: bigint) => Promise<number | undefined>, before?: LeaseTimes) {
    this.#ask = ask;
    this.#earlier = before === undefined ? new Map() : before.#granted;
  }

  note(id: bigint): void {
    if (this.#named.has(id)) return;
    this.#named.add(id);
    const earlier = this.#earlier.get(id);
    if (earlier !== undefined) this.#granted.set(id, earlier);
    this.#unasked.push(id);
    if (this.#asking < atOnce) void this.#work();
  }

  async finish(): Promise<Leases> {
    await this.#answered.until(() => this.#asking === 0, patienceMs);
    this.#unasked = [];
    return new Map(this.#granted);
  }

  async #work(): Promise<void> {
    this.#asking++;
    for (let id = this.#unasked.pop(); id !== undefined; id = this.#unasked.pop()) {
      const seconds = await this.#ask(id).catch(() => undefined);
      if (seconds !== undefined) this.#granted.set(id, seconds);
    }
    this.#asking--;
    this.#answered.ring();
  }
}
